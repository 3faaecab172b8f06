"""Write a notification email. It masks URLs and contains no payload or response, because each can hold a secret."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from datetime import datetime, timedelta
from typing import NamedTuple

from relay.domain import ids
from relay.domain.delivery.lifecycle import DeadReason
from relay.domain.egress.masking import mask_endpoint_url
from relay.domain.endpoints.error_labels import SIGNING_FAILED, error_label
from relay.domain.notices.changes import Change, Item, WatchedEndpoint
from relay.domain.notices.widespread import Stage, WidespreadFailure
from relay.domain.telemetry.customers import CustomerActivity

MAX_LISTED = 20

_MAX_FIELD_LENGTH = 300
"""A URL or description is cut to this length, because mail servers reject lines of 1,000 bytes."""

_DETECTION_MARGIN = timedelta(hours=1)
"""How far a suggested recovery reaches back, because the first failures come before the failure is widespread."""

_HEADLINES = {
    Change.DISABLED: ("A webhook endpoint was disabled", "webhook endpoints were disabled"),
    Change.UNDELIVERED: (
        "A webhook endpoint has undelivered vendor events",
        "webhook endpoints have undelivered vendor events",
    ),
    Change.FAILING: ("A webhook endpoint is failing", "webhook endpoints are failing"),
    Change.RECOVERED: ("A webhook endpoint has recovered", "webhook endpoints have recovered"),
}
_ADVICE = {
    Change.DISABLED: (
        "A disabled endpoint receives no events. Fix the cause, then choose Recover in your webhook settings "
        "to re-enable it and get the events that it missed."
    ),
    Change.UNDELIVERED: (
        "These events are in the dead-letter queue, and the vendor will not send them again. "
        "Fix the cause, then resend the failed events."
    ),
    Change.FAILING: "Check that your server is reachable and responds with a 2xx status.",
    Change.RECOVERED: "Deliveries succeed again. To get missed events, choose Recover in your webhook settings.",
}
_RECOVER_ADVICE = (
    "run this command with the organization's key to send the events that your customers missed. "
    "Use an earlier time if the failures began before this one."
)


class Email(NamedTuple):
    """A plain-text email. `sender_name` and `subject` are safe to put in a header."""

    sender_name: str
    subject: str
    text: str


def compose(organization: str, tenant: str, items: Sequence[Item]) -> Email:
    """Write one email for the items. `organization` and `tenant` are names."""
    organization, tenant = _one_line(organization), _one_line(tenant)
    groups = {change: [each.endpoint for each in items if each.change is change] for change in Change}
    sections = [(change, endpoints) for change, endpoints in groups.items() if endpoints]
    paragraphs = [paragraph for section in sections for paragraph in _section(*section)]
    paragraphs.append(f"{organization} sent you this email about the webhooks of {tenant}.\n")
    return Email(organization, f"[{organization}] {_headline(*sections[0])} for {tenant}", "\n\n".join(paragraphs))


def compose_widespread(
    organization: str, stage: Stage, failure: WidespreadFailure, current: CustomerActivity, remedy: str
) -> Email:
    """Write an email about a widespread failure. `remedy` says what to check, and has no final period."""
    organization = _one_line(organization)
    facts = [f"  Detected: {_minute(failure.since)}", f"  At the peak: {_counts(failure.peak)}"]
    if not current.is_widespread:
        facts += [f"  Widespread until: {_minute(failure.until)}", f"  Now: {_counts(current)}"]
    if stage is Stage.STARTED:
        headline = "A widespread webhook failure has started"
        advice = f"{remedy}. `relay doctor` shows the current state. Relay will email you when the failure has ended."
        when = "Once the cause is fixed"
    else:
        headline = "The widespread webhook failure has ended"
        advice = "Endpoints that were paused, were disabled by a user or have failed for a week are not counted."
        when = "If you have not recovered yet"
    paragraphs = (
        f"{headline} for the customers of {organization}:",
        "\n".join(facts),
        advice,
        f"{when}, {_RECOVER_ADVICE}",
        f"  relay recover --since {failure.since - _DETECTION_MARGIN:%Y-%m-%dT%H:%M}:00Z\n",
    )
    return Email(organization, f"[{organization}] {headline}", "\n\n".join(paragraphs))


def _counts(activity: CustomerActivity) -> str:
    counts, error = (
        f"{activity.failing:,} of {activity.active:,} recently active customers failing",
        activity.common_error,
    )
    return counts if error is None else f"{counts}\n    Most common error: {error_label(error)} ({error})"


def _minute(time: datetime) -> str:
    return f"{time:%Y-%m-%d %H:%M} UTC"


def _headline(change: Change, endpoints: Sequence[WatchedEndpoint]) -> str:
    one, several = _HEADLINES[change]
    return one if len(endpoints) == 1 else f"{len(endpoints):,} {several}"


def _section(change: Change, endpoints: Sequence[WatchedEndpoint]) -> Iterator[str]:
    yield f"{_headline(change, endpoints)}:"
    yield from map(_describe, endpoints[:MAX_LISTED])
    if len(endpoints) > MAX_LISTED:
        yield f"  and {len(endpoints) - MAX_LISTED:,} more"
    yield from dict.fromkeys(_advice(change, each) for each in endpoints)


def _advice(change: Change, endpoint: WatchedEndpoint) -> str:
    if change is Change.FAILING and endpoint.last_error == DeadReason.TRANSFORMATION_FAILED:
        return "An event is not sent if its transformation fails. Fix the script, then resend the failed events."
    if change is Change.FAILING and endpoint.last_error == SIGNING_FAILED:
        return "An event is not sent without its vendor's signature. The delivery's last error names the remedy."
    return _ADVICE[change]


def _describe(endpoint: WatchedEndpoint) -> str:
    # A pull endpoint has no URL.
    title = mask_endpoint_url(endpoint.url) or endpoint.description or endpoint.name
    lines = [f"  {_shorten(title)}"]
    if endpoint.url and endpoint.description:
        lines.append(f"  Description: {_shorten(endpoint.description)}")
    lines.append(f"  ID: {ids.write(ids.ENDPOINT, endpoint.id)}")
    if endpoint.customer is not None:
        lines.append(f"  Customer: {_one_line(endpoint.customer)}")
    if endpoint.failing_since is not None:
        lines.append(f"  First failure: {_minute(endpoint.failing_since)}")
    if endpoint.last_error is not None:
        lines.append(f"  Last error: {error_label(endpoint.last_error)}")
    return "\n".join(lines)


def _shorten(text: str) -> str:
    return _one_line(text if len(text) <= _MAX_FIELD_LENGTH else f"{text[:_MAX_FIELD_LENGTH]}...")


def _one_line(name: str) -> str:
    """Replace control characters, and break up `=?`, which starts an encoded word that could hide them (RFC 2047)."""
    return "".join(each if each.isprintable() else " " for each in name).replace("=?", "= ?")
