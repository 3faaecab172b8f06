"""Build the receipt page's view model.

Everything in the diagram also appears as text. The page's size is bounded, however many deliveries and attempts there
are.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime
from typing import Any
from urllib.parse import quote, urlencode

from relay.console.pages.events.routes import State, receipt_url, state_of
from relay.console.pages.receipts.diagram import PHASES, Drawing, Told, draw
from relay.console.pages.receipts.loader import ROWS, SHOWS, Seen, Selection
from relay.console.pages.receipts.payloads import visible
from relay.console.rendering import as_json
from relay.services.receipts.models import AttemptShown, DeliveryShown, ReceiptShown
from relay.web import timestamps
from relay.web.story.durations import between, read_instant, span
from relay.web.story.explanation import due_time, why
from relay.web.story.limits import PAUSED, gate_words
from relay.web.story.stages import has_no_endpoint, is_dead, is_missing
from relay.web.story.timeline import steps, what_came

Json = Mapping[str, Any]

MOST_MOMENTS = 200

FIRST_ATTEMPTS, LAST_ATTEMPTS = 4, 12
FIRST_OF_ONE, LAST_OF_ONE = 20, 80
"""The number of first and last attempts listed per delivery. More are listed if a single endpoint is selected."""

STRIP = 120.0
"""Width of the phase bar of the longest attempt."""

_GENTLE = {"retry", "ack"}
_SHOWN = {"missing": "not acked", "dead": "dead letters", "acked": "acked"}


@dataclass(frozen=True, slots=True)
class Way:
    """A link that filters the deliveries. The active filter has no URL."""

    name: str
    count: int
    url: str | None


@dataclass(frozen=True, slots=True)
class ConsumerRow:
    """A row in the table of deliveries. `url` selects only this delivery."""

    consumer: str
    url: str
    endpoint_url: str
    delivery_id: str
    state: State
    attempts: int
    generation: int
    acked: str
    acked_at: str | None
    next_attempt_at: str | None
    waits: str
    error: str
    can_redrive: bool
    can_discard: bool
    can_ack: bool


@dataclass(frozen=True, slots=True)
class Phase:
    """A phase of an attempt, drawn as a bar that starts at `x`."""

    kind: str
    label: str
    x: float
    width: float
    height: float


@dataclass(frozen=True, slots=True)
class AttemptRow:
    """An attempt, or a deferral if `is_wait` is true."""

    number: int
    generation: int
    at: str
    after: str
    state: State
    is_wait: bool
    summary: str
    phases: tuple[Phase, ...]
    total: str
    snippet: str | None
    display_url: str | None


@dataclass(frozen=True, slots=True)
class LaneView:
    """A delivery's first and last attempts. `left_out` attempts are omitted after the first `before` rows."""

    consumer: str
    delivery_id: str
    state: State
    rows: tuple[AttemptRow, ...]
    before: int
    left_out: int
    is_open: bool


@dataclass(frozen=True, slots=True)
class MomentRow:
    """A row in the timeline table."""

    boundary: str
    what: str
    after: str
    consumer: str


@dataclass(frozen=True, slots=True)
class Field:
    """An envelope field, with its origin and purpose."""

    name: str
    value: str
    set_by: str
    note: str


@dataclass(frozen=True, slots=True)
class StoryView:
    """The part of the page that changes while the receipt is open."""

    url: str
    state: State
    why: tuple[tuple[str, str | None], ...]
    is_stopped: bool
    is_open: bool
    as_of: str
    drawing: Drawing
    text_alternative: str
    moments: tuple[MomentRow, ...]
    timeline_left_out: int
    links: tuple[Way, ...]
    consumers: tuple[ConsumerRow, ...]
    consumer: str | None
    newer: str | None
    older: str | None
    swimlanes: tuple[LaneView, ...]
    swimlanes_left_out: int
    can_redrive: bool
    can_discard: bool


class Buttons:
    """Names the console's buttons in explanations."""

    def redrive(self, _: Json, consumer: str | None) -> str:
        return f"\N{LEFT DOUBLE QUOTATION MARK}{redrive_button(consumer)}\N{RIGHT DOUBLE QUOTATION MARK}"

    def discard(self, _: Json) -> str:
        return "\N{LEFT DOUBLE QUOTATION MARK}Discard\N{RIGHT DOUBLE QUOTATION MARK}"

    def resume(self, delivery: Json) -> str:
        of = delivery["consumer"]
        return f"\N{LEFT DOUBLE QUOTATION MARK}Resume\N{RIGHT DOUBLE QUOTATION MARK} on the endpoint page for {of}"


def redrive_button(consumer: str | None) -> str:
    return "Re-drive" if consumer is None else f"Re-drive to {consumer}"


def story(seen: Seen, selection: Selection, now: datetime) -> StoryView:
    receipt = seen.receipt
    document = as_json(receipt)
    endpoints = {key: as_json(each) for key, each in seen.endpoints.items()}
    received_at = read_instant(receipt.received_at)
    chosen = selection.page(receipt)
    laned = [each for each in chosen if each.id in seen.attempts]
    acked = {each.delivery_id: f"+{span(each.at_ms)}" for each in receipt.timeline if each.what == "acked"}
    told = [
        Told(
            as_json(each),
            steps(document, as_json(each), map(as_json, seen.attempts[each.id]), now),
            status_text(each, acked.get(each.id)),
        )
        for each in laned
    ]
    drawing = draw(document, told, between(received_at, now))
    total = len(selection.of(receipt))
    moments = list(_moments(receipt, {each.consumer for each in chosen}))
    url = receipt_url(receipt.receipt_id)
    return StoryView(
        url=url,
        state=state_of(receipt),
        why=tuple(_with_countdowns(why(document, endpoints, now, Buttons()), receipt, now)),
        is_stopped=_is_stopped(receipt),
        is_open=receipt.state == "open",
        as_of=timestamps.write(now),
        drawing=drawing,
        text_alternative=_described(drawing),
        moments=tuple(moments[:MOST_MOMENTS]),
        timeline_left_out=max(len(moments) - MOST_MOMENTS, 0),
        links=tuple(_ways(receipt, selection, url)),
        consumers=tuple(_consumer(each, acked.get(each.id), url) for each in chosen),
        consumer=selection.consumer,
        newer=_place(url, selection, selection.start - ROWS) if selection.start else None,
        older=_place(url, selection, selection.start + ROWS) if selection.start + ROWS < total else None,
        swimlanes=tuple(_lanes(laned, seen, selection, received_at)),
        swimlanes_left_out=total - len(laned),
        can_redrive=not receipt.deliveries or any(map(can_redrive, receipt.deliveries)),
        can_discard=_waits_for_somebody(receipt),
    )


def _with_countdowns(explanation: str, receipt: ReceiptShown, now: datetime) -> Iterator[tuple[str, str | None]]:
    """Split the explanation into `(text, due time)` parts, so that the browser can count the relative times down."""
    times = {each.next_attempt_at for each in receipt.deliveries if each.next_attempt_at}
    phrases = {phrase: at for at in times if (phrase := ", ".join(due_time(at, now))) in explanation}
    for part in re.split(f"({'|'.join(map(re.escape, phrases))})", explanation) if phrases else [explanation]:
        if part in phrases:
            absolute, relative = due_time(phrases[part], now)
            yield f"{absolute}, ", None
            yield relative, phrases[part]
        else:
            yield part, None


def _waits_for_somebody(receipt: ReceiptShown) -> bool:
    """Return whether the event or any of its deliveries is in the dead-letter queue."""
    is_unrouted = not receipt.deliveries and receipt.state == "open"
    return is_unrouted or any(is_dead(as_json(each)) for each in receipt.deliveries)


def can_redrive(delivery: DeliveryShown) -> bool:
    """Return whether re-driving the receipt would send this delivery again."""
    if delivery.acked_at is not None or has_no_endpoint(as_json(delivery)):
        return False
    match delivery.status:
        case "in_flight":
            return delivery.waiting_for == "ack"
        case "pending":
            return delivery.attempts > 0
        case status:
            return status == "dead"


def status_text(delivery: DeliveryShown, acked: str | None) -> str:
    """Return a short status. `acked` is the formatted time from the request to the acknowledgment."""
    match delivery.status, delivery.waiting_for:
        case "delivered", _:
            return "acked" if acked is None else f"acked {acked}"
        case "dead", _:
            return f"{'given up' if delivery.discarded_at else 'dead letter'}: {delivery.reason}"
        case "in_flight", "ack":
            return "waiting for ack"
        case "in_flight", _:
            return f"attempt {delivery.attempts} in progress"
        case _, None:
            return "in progress"
        case _, gate:
            due = delivery.next_attempt_at
            return f"waiting: {gate}" + (f", next attempt at {due[11:19]}" if due else "")


def _state(delivery: DeliveryShown) -> State:
    if delivery.status == "delivered":
        return State("✓ acked", "good")
    if delivery.status == "dead":
        return State("✗ discarded" if delivery.discarded_at else "✗ dead letter", "bad")
    if delivery.waiting_for == PAUSED:
        return State("‖ held", "warn")
    waits = delivery.waiting_for
    return State(f"… waiting: {waits}", "warn") if waits else State("… in progress", "wait")


def _is_stopped(receipt: ReceiptShown) -> bool:
    if receipt.state == "closed":
        return not str(receipt.outcome).startswith("delivered")
    held = (is_dead(as_json(each)) or each.waiting_for == PAUSED for each in receipt.deliveries)
    return not receipt.deliveries or any(held)


def _consumer(delivery: DeliveryShown, acked: str | None, url: str) -> ConsumerRow:
    waits = delivery.waiting_for
    dead = f"{delivery.reason} at {delivery.boundary}" if delivery.status == "dead" else ""
    is_done = delivery.status == "delivered"
    return ConsumerRow(
        consumer=delivery.consumer,
        url=f"{url}?{urlencode({'consumer': delivery.consumer})}",
        endpoint_url=f"/console/endpoints/{quote(delivery.endpoint_id, safe='')}",
        delivery_id=delivery.id,
        state=_state(delivery),
        attempts=delivery.attempts,
        generation=delivery.generation,
        acked=acked if is_done and acked is not None else "",
        acked_at=delivery.acked_at,
        next_attempt_at=delivery.next_attempt_at,
        waits=dead or str(waits or "") + ("" if waits is None or waits in _GENTLE else f": {_gate(waits)}"),
        error="" if is_done else visible(delivery.last_error or ""),
        can_redrive=can_redrive(delivery),
        can_discard=is_dead(as_json(delivery)),
        can_ack=not is_done and waits == "ack",
    )


def _gate(gate: str) -> str:
    return "the endpoint is paused or disabled" if gate == PAUSED else gate_words(gate)


def _ways(receipt: ReceiptShown, selection: Selection, url: str) -> Iterator[Way]:
    plain = selection == Selection(start=selection.start)
    yield Way("all", len(receipt.deliveries), None if plain else url)
    for show, holds in SHOWS.items():
        is_here = selection.show == show and selection.consumer is None
        count = sum(map(holds, receipt.deliveries))
        yield Way(_SHOWN[show], count, None if is_here else f"{url}?{urlencode({'show': show})}")


def _place(url: str, selection: Selection, start: int) -> str:
    asked = {"consumer": selection.consumer, "show": selection.show, "start": str(max(start, 0))}
    return f"{url}?{urlencode({name: value for name, value in asked.items() if value})}#consumers"


def _moments(receipt: ReceiptShown, consumers: set[str]) -> Iterator[MomentRow]:
    """Yield the timeline entries of the event itself and of the given endpoints."""
    for entry in receipt.timeline:
        if entry.consumer is None or entry.consumer in consumers:
            what = str(entry.what).replace("_", " ")
            yield MomentRow(entry.boundary, what, f"+{span(entry.at_ms)}", entry.consumer or "")


def _described(drawing: Drawing) -> str:
    """Describe the diagram for screen readers."""
    passed = (f"{each.name}: {each.passage}, {each.summary}" for each in drawing.stations)
    swimlanes = (f"{each.full_name}: {each.status_text}" for each in drawing.swimlanes)
    return ". ".join([*passed, *swimlanes]) + ". The tables below contain the same information."


def _lanes(
    laned: Sequence[DeliveryShown], seen: Seen, selection: Selection, received_at: datetime
) -> Iterator[LaneView]:
    first, last = (FIRST_OF_ONE, LAST_OF_ONE) if selection.consumer else (FIRST_ATTEMPTS, LAST_ATTEMPTS)
    longest = max((_length(each) for swimlane in laned for each in seen.attempts[swimlane.id]), default=0.0)
    for delivery in laned:
        attempts = seen.attempts[delivery.id]
        left_out = max(len(attempts) - first - last, 0)
        kept = attempts if not left_out else [*attempts[:first], *attempts[-last:]]
        yield LaneView(
            consumer=delivery.consumer,
            delivery_id=delivery.id,
            state=_state(delivery),
            rows=tuple(_attempt(each, received_at, longest) for each in kept),
            before=first,
            left_out=left_out,
            is_open=is_missing(as_json(delivery)) or len(laned) == 1,
        )


def _length(attempt: AttemptShown) -> float:
    return float((attempt.wait_ms or 0.0) + (attempt.total_ms or 0.0))


_OUTCOMES = {
    "success": State("✓ 2xx", "good"),
    "retryable": State("✗ failed, retryable", "warn"),
    "permanent": State("✗ failed permanently", "bad"),
    "deferred": State("‖ deferred", "wait"),
}


def _attempt(attempt: AttemptShown, received_at: datetime, longest: float) -> AttemptRow:
    is_wait = attempt.outcome_class == "deferred"
    summary = what_came(as_json(attempt))
    if is_wait:
        summary = f"{attempt.reason} for {span(float(attempt.deferred_for_ms or 0))}"
    return AttemptRow(
        number=attempt.attempt,
        generation=attempt.generation,
        at=attempt.at,
        after=f"+{span(max(between(received_at, read_instant(attempt.at)), 0.0))}",
        state=_OUTCOMES.get(attempt.outcome_class, State(str(attempt.outcome_class), "wait")),
        is_wait=is_wait,
        summary=visible(summary),
        phases=tuple(_phases(attempt, longest)),
        total="" if attempt.total_ms is None else span(float(attempt.total_ms)),
        snippet=None if attempt.snippet is None else visible(attempt.snippet),
        display_url=attempt.display_url,
    )


def _phases(attempt: AttemptShown, longest: float) -> Iterator[Phase]:
    """Yield the attempt's phases, scaled to the longest attempt."""
    x = 0.0
    for kind, name, field, height in PHASES:
        took = getattr(attempt, field)
        if took is None:
            continue
        width = round(STRIP * took / longest, 2) if longest else 0.0
        yield Phase(kind, f"{name} {span(took)}", round(x, 2), width, height)
        x += width


def envelope(receipt: ReceiptShown) -> list[Field]:
    return [
        Field("receipt_id", receipt.receipt_id, "B1", "Relay's unique id for the event"),
        Field("event_id", receipt.event_id, "sender", "The sender's id, or one that Relay generated"),
        Field("type", receipt.type, "sender", "Used for routing"),
        Field("schema", receipt.schema_ or "none", "B1", "Used to validate the payload"),
        Field("tenant", receipt.tenant, "B1", "Taken from the credential and used for routing"),
        Field("source", receipt.source, "B1", "Taken from the credential"),
        Field("received_at", receipt.received_at, "B1", "Time on the gateway's clock"),
        Field("journal_pos", receipt.journal_pos, "B2", "Partition and sequence number, assigned at commit"),
        Field("content_type", receipt.content_type, "sender", "Forwarded unchanged"),
        Field("payload_sha256", receipt.payload_sha256, "B1", "Lets receivers verify the payload"),
        Field("payload", f"{receipt.payload_bytes:,} bytes".replace(",", " "), "sender", "Opaque to Relay"),
    ]


def durability(receipt: ReceiptShown) -> str:
    """Describe when the event became durable."""
    at: dict[str, str] = {entry.what: span(entry.at_ms) for entry in receipt.timeline}
    if "committed" not in at:
        return "Not recorded."
    if "confirmed" in at:
        return f"On disk {at['committed']} after the request. With one journal copy, the commit confirms it."
    return (
        f"Committed {at['committed']} after the request. The quorum confirmed it before the 202 response and "
        "the first attempt. The time of confirmation is not recorded."
    )
