"""What is said of an endpoint: how it stands in a word, how it does in numbers, why attempts failed.

Owns the words and the numbers' form. Works on the JSON of the API. Pure. Invariant: whatever colour says, a word or a
mark says as well.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any
from urllib.parse import quote, urlencode

from relay.console.pages.events.routes import State, receipt_url
from relay.domain.endpoints.config import Transport
from relay.store.endpoints.health import MOST_COUNTED
from relay.transports.http import display_url
from relay.web.story.limits import gate_words
from relay.web.story.signals import whole
from relay.web.story.timeline import what_came

PATH = "/console/endpoints"

Json = Mapping[str, Any]

NOTHING = "\N{EN DASH}"

_GATES: Mapping[str, State] = {
    "breaker": State("✗ active, breaker open", "bad"),
    "retry_after": State("… active, held by its answer", "warn"),
    "rate_limit": State("… active, rate limit", "wait"),
    "endpoint_concurrency": State("… active, all slots taken", "wait"),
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
    """An endpoint in the list. `health` is empty for one that came or went while the page was made."""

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
    """The failures of one cause."""

    cause: str
    outcome: State
    count: int
    last_at: str
    href: str


@dataclass(frozen=True, slots=True)
class DeliveryRow:
    """A delivery to the endpoint."""

    receipt_id: str
    href: str
    state: State
    attempts: int
    said: str
    at: str | None
    at_means: str


def endpoint_url(endpoint_id: str, action: str = "") -> str:
    """The page of an endpoint, or of something to do about it."""
    return f"{PATH}/{quote(endpoint_id, safe='')}" + (f"/{action}" if action else "")


def dead_letters_url(consumer: str) -> str:
    """The dead letters of an endpoint."""
    return f"/console/dead-letters?{urlencode({'consumer': consumer})}"


def shown_url(endpoint: Json) -> str:
    """Where it is sent to, without what may be a credential."""
    url = str(endpoint["url"])
    return display_url(url) if endpoint["transport"] == Transport.HTTP else url


def state_of(endpoint: Json) -> State:
    """How it stands, in a word."""
    if endpoint["state"] == "disabled":
        return State("✗ disabled", "bad")
    if endpoint["state"] == "paused":
        return State("‖ paused", "warn")
    gate = endpoint["closed_by"]
    return State("✓ active", "good") if gate is None else _GATES.get(gate, State("… active, closed", "wait"))


def why_of(endpoint: Json) -> str:
    """Why nothing goes out now, in a sentence; empty where everything does."""
    if endpoint["state"] == "paused":
        return "A person paused it: deliveries are held until it is resumed."
    if endpoint["state"] == "disabled":
        return f"Its own answer disabled it ({endpoint['state_reason']}): deliveries are held until it is resumed."
    gate = endpoint["closed_by"]
    return "" if gate is None else f"Nothing goes out now: {gate_words(gate)}."


def counted(number: int) -> str:
    """A count that ends at a most."""
    return f"{whole(MOST_COUNTED)} or more" if number >= MOST_COUNTED else whole(number)


def milliseconds(value: float | None) -> str:
    """How long something took."""
    if value is None:
        return NOTHING
    return f"{value / 1000:.2f} s" if value >= 1000 else f"{value:.0f} ms" if value >= 10 else f"{value:.1f} ms"


def success_of(attempts: int, succeeded: int) -> State:
    """How many of the attempts succeeded."""
    if not attempts:
        return State("none within a day", "wait")
    share = succeeded / attempts
    words = f"{succeeded} of {attempts}"
    if share >= _ALL_WELL:
        return State(f"✓ {words}", "good")
    return State(f"! {words}", "warn") if share >= _HALF else State(f"✗ {words}", "bad")


def rate_words(share: float | None) -> str:
    """A success rate; what is not quite all is never said to be."""
    if share is None:
        return NOTHING
    return f"{min(share * 100, 99.9) if share < 1 else 100:.3g} %"


def row_of(endpoint: Json, health: Json | None) -> EndpointRow:
    """An endpoint and how it does, as a row."""
    return EndpointRow(
        id=endpoint["id"],
        name=endpoint["name"],
        href=endpoint_url(endpoint["id"]),
        url=shown_url(endpoint),
        event_types=", ".join(endpoint["event_types"]),
        state=state_of(endpoint),
        why=why_of(endpoint),
        pending=counted(health["pending"]) if health else NOTHING,
        dead=counted(health["dead"]) if health else NOTHING,
        dead_href=dead_letters_url(endpoint["name"]),
        success=success_of(health["attempts"], health["succeeded"]) if health else State(NOTHING, "wait"),
        times=f"{milliseconds(health['p50_ms'])} / {milliseconds(health['p95_ms'])}" if health else NOTHING,
        last_at=health["last_attempt_at"] if health else None,
    )


def failure_of(group: Json) -> FailureRow:
    """The failures of one cause, in words."""
    is_final = group["outcome_class"] == "permanent"
    return FailureRow(
        cause=what_came(group) or "failed",
        outcome=State("✗ permanent", "bad") if is_final else State("! retryable", "warn"),
        count=group["count"],
        last_at=group["last_at"],
        href=receipt_url(group["receipt_id"]),
    )


def delivery_of(delivery: Json) -> DeliveryRow:
    """A delivery as a row."""
    at, means = delivery["acked_at"], "acked"
    if at is None and delivery["status"] in {"pending", "in_flight"}:
        at, means = delivery["next_attempt_at"], "due"
    waits = delivery["waiting_for"]
    said = delivery["last_error"] or delivery["reason"] or ""
    return DeliveryRow(
        receipt_id=delivery["receipt_id"],
        href=receipt_url(delivery["receipt_id"]),
        state=State("✗ given up", "bad") if delivery["discarded_at"] else _STATUSES[delivery["status"]],
        attempts=delivery["attempts"],
        said=f"waits for: {waits}{f'; {said}' if said else ''}" if waits else said,
        at=at,
        at_means=means if at else "",
    )


def facts_of(endpoint: Json) -> Sequence[tuple[str, str]]:
    """The configuration, in the order of the form: a name and what is set."""
    headers = "; ".join(f"{name}: {value}" for name, value in endpoint["headers"].items())
    timeout = endpoint["timeout_seconds"]
    return [
        ("Sends to", shown_url(endpoint)),
        ("Transport", endpoint["transport"]),
        ("Event types", ", ".join(endpoint["event_types"])),
        ("Rate", f"{endpoint['rate_per_second']:g} per second, {endpoint['burst']} at once after a pause"),
        ("In flight", f"at most {endpoint['max_in_flight']} per dispatcher"),
        ("Retry", retry_words(endpoint["retry"])),
        ("Ack", "a call of its own" if endpoint["ack"] == "explicit" else "its 2xx"),
        ("Signature", endpoint["signature"]),
        ("Headers", headers or "none of its own"),
        ("Timeout", "the installation's" if timeout is None else f"{timeout:g} s"),
    ]


def retry_words(rule: Json | None) -> str:
    """When deliveries are tried again."""
    if rule is None:
        return "the installation's rule"
    return ", ".join(f"{name.replace('_', ' ')} {value}" for name, value in rule.items())


def breaker_words(breaker: Json) -> str:
    """What the breaker says, as a sentence."""
    failed = breaker["failures"]
    if breaker["state"] == "open":
        return (
            "Open: attempts failed in a row (no answer, or 5xx), so nothing is sent until a probe gets another answer."
        )
    if breaker["state"] == "half_open":
        return "Half open: one delivery is under way to see whether the endpoint answers again."
    if not failed:
        return "Closed: the endpoint answers, or was not tried yet."
    return f"Closed: the last {f'{failed} attempts' if failed > 1 else 'attempt'} failed (no answer, or 5xx)."
