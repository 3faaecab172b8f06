"""Format endpoints, their health and their deliveries for display. Color is never the only indicator of a status."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from urllib.parse import quote, urlencode

from relay.console.pages.events.routes import State, receipt_url
from relay.console.rendering import as_json
from relay.domain.endpoints.config import OPTIONS, Transport
from relay.domain.endpoints.options import format_value
from relay.services.endpoints.health import BreakerShown, EndpointHealthListed, FailuresShown
from relay.services.endpoints.models import EndpointShown
from relay.services.receipts.models import DeliveryListed
from relay.store.endpoints.health import MOST_COUNTED
from relay.transports.http.redaction import display_url
from relay.web.story.limits import gate_words
from relay.web.story.signals import whole
from relay.web.story.timeline import what_came

PATH = "/console/endpoints"


NOTHING = "\N{EN DASH}"

_GATES: Mapping[str, State] = {
    "breaker": State("✗ active, circuit breaker open", "bad"),
    "retry_after": State("… active, held by Retry-After", "warn"),
    "rate_limit": State("… active, rate limited", "wait"),
    "endpoint_concurrency": State("… active, at concurrency limit", "wait"),
}
_STATUSES: Mapping[str, State] = {
    "delivered": State("✓ delivered", "good"),
    "pending": State("… pending", "wait"),
    "in_flight": State("… in flight", "wait"),
    "dead": State("✗ dead", "bad"),
}
_ALL_WELL, _HALF = 1.0, 0.5


@dataclass(frozen=True, slots=True)
class EndpointRow:
    """A row in the list of endpoints."""

    id: str
    name: str
    href: str
    url: str
    event_types: str
    state: State
    why: str
    pending: str
    dead: str
    dead_href: str
    success: State
    times: str
    last_at: str | None


@dataclass(frozen=True, slots=True)
class FailureRow:
    """The failed attempts that share a cause."""

    cause: str
    outcome: State
    count: int
    last_at: str
    href: str


@dataclass(frozen=True, slots=True)
class DeliveryRow:
    """A row in an endpoint's list of deliveries."""

    receipt_id: str
    href: str
    state: State
    attempts: int
    summary: str
    at: str | None
    time_label: str


def endpoint_url(endpoint_id: str, action: str = "") -> str:
    return f"{PATH}/{quote(endpoint_id, safe='')}" + (f"/{action}" if action else "")


def dead_letters_url(consumer: str) -> str:
    """Return the URL of an endpoint's dead letters."""
    return f"/console/dead-letters?{urlencode({'consumer': consumer})}"


def shown_url(endpoint: EndpointShown) -> str:
    """Return the endpoint's URL without anything that may be a credential."""
    url = endpoint.url
    return display_url(url) if endpoint.transport == Transport.HTTP else url


def state_of(endpoint: EndpointShown) -> State:
    if endpoint.state == "disabled":
        return State("✗ disabled", "bad")
    if endpoint.state == "paused":
        return State("‖ paused", "warn")
    gate = endpoint.closed_by
    return State("✓ active", "good") if gate is None else _GATES.get(gate, State("… active, blocked", "wait"))


def why_of(endpoint: EndpointShown) -> str:
    """Explain why the endpoint receives no deliveries, or return "" if it does."""
    if endpoint.state == "paused":
        return "This endpoint is paused. Its deliveries are on hold until you resume it."
    if endpoint.state == "disabled":
        return (
            f"Relay disabled this endpoint because of its response ({endpoint.state_reason}). Its deliveries "
            "are on hold until you resume it."
        )
    gate = endpoint.closed_by
    return "" if gate is None else f"Deliveries are waiting because {gate_words(gate)}."


def counted(number: int) -> str:
    return f"{whole(MOST_COUNTED)} or more" if number >= MOST_COUNTED else whole(number)


def milliseconds(value: float | None) -> str:
    if value is None:
        return NOTHING
    return f"{value / 1000:.2f} s" if value >= 1000 else f"{value:.0f} ms" if value >= 10 else f"{value:.1f} ms"


def success_of(attempts: int, succeeded: int) -> State:
    if not attempts:
        return State("no attempts in 24 h", "wait")
    share = succeeded / attempts
    label = f"{succeeded} of {attempts}"
    if share >= _ALL_WELL:
        return State(f"✓ {label}", "good")
    return State(f"! {label}", "warn") if share >= _HALF else State(f"✗ {label}", "bad")


def rate_words(share: float | None) -> str:
    """Format a success rate without ever rounding it up to 100%."""
    if share is None:
        return NOTHING
    return f"{min(share * 100, 99.9) if share < 1 else 100:.3g} %"


def row_of(endpoint: EndpointShown, health: EndpointHealthListed | None) -> EndpointRow:
    """Build a row. `health` is None if the endpoint was created or removed between the two queries."""
    return EndpointRow(
        id=endpoint.id,
        name=endpoint.name,
        href=endpoint_url(endpoint.id),
        url=shown_url(endpoint),
        event_types=", ".join(endpoint.event_types),
        state=state_of(endpoint),
        why=why_of(endpoint),
        pending=counted(health.pending) if health else NOTHING,
        dead=counted(health.dead) if health else NOTHING,
        dead_href=dead_letters_url(endpoint.name),
        success=success_of(health.attempts, health.succeeded) if health else State(NOTHING, "wait"),
        times=f"{milliseconds(health.p50_ms)} / {milliseconds(health.p95_ms)}" if health else NOTHING,
        last_at=health.last_attempt_at if health else None,
    )


def failure_of(group: FailuresShown) -> FailureRow:
    is_final = group.outcome_class == "permanent"
    return FailureRow(
        cause=what_came(as_json(group)) or "failed",
        outcome=State("✗ permanent", "bad") if is_final else State("! retryable", "warn"),
        count=group.count,
        last_at=group.last_at,
        href=receipt_url(group.receipt_id),
    )


def delivery_of(delivery: DeliveryListed) -> DeliveryRow:
    at, means = delivery.acked_at, "acked"
    if at is None and delivery.status in {"pending", "in_flight"}:
        at, means = delivery.next_attempt_at, "due"
    waits = delivery.waiting_for
    summary = delivery.last_error or delivery.reason or ""
    return DeliveryRow(
        receipt_id=delivery.receipt_id,
        href=receipt_url(delivery.receipt_id),
        state=State("✗ discarded", "bad") if delivery.discarded_at else _STATUSES[delivery.status],
        attempts=delivery.attempts,
        summary=f"waiting for {waits}{f'; {summary}' if summary else ''}" if waits else summary,
        at=at,
        time_label=means if at else "",
    )


def facts_of(endpoint: EndpointShown) -> Sequence[tuple[str, str]]:
    """Return the label and value of each setting, in the order of the form."""
    headers = "; ".join(f"{name}: {value}" for name, value in endpoint.headers.items())
    return [
        ("URL", shown_url(endpoint)),
        ("Transport", endpoint.transport),
        ("Event types", ", ".join(endpoint.event_types)),
        *((option.label, format_value(getattr(endpoint, option.name)) or "default") for option in OPTIONS),
        ("Retry", retry_words(endpoint.retry)),
        ("Headers", headers or "none"),
    ]


def retry_words(rule: Mapping[str, object] | None) -> str:
    if rule is None:
        return "default"
    return ", ".join(f"{name.replace('_', ' ')} {value}" for name, value in rule.items())


def breaker_words(breaker: BreakerShown) -> str:
    failed = breaker.failures
    if breaker.state == "open":
        return "Open. Consecutive attempts got a 5xx or no response, so deliveries wait until a probe gets through."
    if breaker.state == "half_open":
        return "Half open. One delivery is probing whether the endpoint has recovered."
    if not failed:
        return "Closed. The endpoint is responding or has not been tried yet."
    return f"Closed. The last {f'{failed} attempts' if failed > 1 else 'attempt'} got a 5xx or no response."
