"""What a receipt's page says: the story in words and in a picture, from the JSON of the API.

Owns these words. Pure. Invariants: the page says in words whatever the picture shows; and it is bounded, however many
consumers and attempts there are.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime
from typing import Any
from urllib.parse import quote, urlencode

from relay.console.pages.events.routes import State, receipt_url, state_of
from relay.console.pages.receipts.diagram import PHASES, Drawing, Told, draw
from relay.console.pages.receipts.loader import ROWS, SHOWS, Seen, Selection
from relay.console.pages.receipts.payloads import visible
from relay.web import timestamps
from relay.web.story.durations import between, read_instant, span
from relay.web.story.explanation import why
from relay.web.story.limits import PAUSED, gate_words
from relay.web.story.stages import has_no_endpoint, is_dead, is_missing
from relay.web.story.timeline import steps, what_came

Json = Mapping[str, Any]

MOST_MOMENTS = 200
"""Moments of the story that are told in words."""

FIRST_ATTEMPTS, LAST_ATTEMPTS = 4, 12
FIRST_OF_ONE, LAST_OF_ONE = 20, 80
"""Attempts of a lane that are told: the first and the last, more of them where one consumer is looked at alone."""

STRIP = 120.0
"""How wide the longest attempt's phases are drawn."""

_GENTLE = {None, "retry", "ack"}
_SHOWN = {"missing": "not acked", "dead": "dead letters", "acked": "acked"}


@dataclass(frozen=True, slots=True)
class Way:
    """A link to a part of the consumers, with how many there are; the one that is looked at has no url."""

    name: str
    count: int
    url: str | None


@dataclass(frozen=True, slots=True)
class ConsumerRow:
    """A consumer in the table; `url` leads to it alone."""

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
    """A phase of an attempt, drawn from `x` on; `words` say how long it took."""

    kind: str
    words: str
    x: float
    width: float
    height: float


@dataclass(frozen=True, slots=True)
class AttemptRow:
    """An attempt, or a wait behind a gate (`is_wait`)."""

    number: int
    generation: int
    at: str
    after: str
    state: State
    is_wait: bool
    said: str
    phases: tuple[Phase, ...]
    total: str
    snippet: str | None
    display_url: str | None


@dataclass(frozen=True, slots=True)
class LaneView:
    """A consumer's attempts, the first and the last of them; `left_out` counts those between, after `before` rows."""

    consumer: str
    delivery_id: str
    state: State
    rows: tuple[AttemptRow, ...]
    before: int
    left_out: int
    is_open: bool


@dataclass(frozen=True, slots=True)
class MomentRow:
    """A line of the story."""

    boundary: str
    what: str
    after: str
    consumer: str


@dataclass(frozen=True, slots=True)
class Field:
    """A field of the envelope, with who set it and what for."""

    name: str
    value: str
    who: str
    note: str


@dataclass(frozen=True, slots=True)
class StoryView:
    """What changes while the receipt is open."""

    url: str
    state: State
    why: str
    is_stopped: bool
    is_open: bool
    as_of: str
    drawing: Drawing
    described: str
    moments: tuple[MomentRow, ...]
    moments_left_out: int
    ways: tuple[Way, ...]
    consumers: tuple[ConsumerRow, ...]
    consumer: str | None
    newer: str | None
    older: str | None
    lanes: tuple[LaneView, ...]
    lanes_left_out: int
    can_redrive: bool
    can_discard: bool


class Buttons:
    """What a person does, by the names of the buttons on the page."""

    def redrive(self, _: Json, consumer: str | None) -> str:
        """To send an event again."""
        return f"\N{LEFT DOUBLE QUOTATION MARK}{redrive_button(consumer)}\N{RIGHT DOUBLE QUOTATION MARK}"

    def discard(self, _: Json) -> str:
        """To give a dead letter up."""
        return "\N{LEFT DOUBLE QUOTATION MARK}Discard\N{RIGHT DOUBLE QUOTATION MARK}"

    def resume(self, delivery: Json) -> str:
        """To let an endpoint go on."""
        of = delivery["consumer"]
        return f"\N{LEFT DOUBLE QUOTATION MARK}Resume\N{RIGHT DOUBLE QUOTATION MARK} on the page of the endpoint {of}"


def redrive_button(consumer: str | None) -> str:
    """The name of the button that sends an event again."""
    return "Re-drive" if consumer is None else f"Re-drive to {consumer}"


def story(seen: Seen, selection: Selection, now: datetime) -> StoryView:
    """What a look saw, as it is told at that moment."""
    receipt = seen.receipt
    received_at = read_instant(receipt["received_at"])
    chosen = selection.page(receipt)
    laned = [each for each in chosen if each["id"] in seen.attempts]
    acked = {each["delivery_id"]: f"+{span(each['at_ms'])}" for each in receipt["timeline"] if each["what"] == "acked"}
    told = [
        Told(each, steps(receipt, each, seen.attempts[each["id"]], now), standing(each, acked.get(each["id"])))
        for each in laned
    ]
    drawing = draw(receipt, told, between(received_at, now))
    total = len(selection.of(receipt))
    moments = list(_moments(receipt, {each["consumer"] for each in chosen}))
    url = receipt_url(receipt["receipt_id"])
    return StoryView(
        url=url,
        state=state_of(receipt),
        why=why(receipt, seen.endpoints, now, Buttons()),
        is_stopped=_is_stopped(receipt),
        is_open=receipt["state"] == "open",
        as_of=timestamps.write(now),
        drawing=drawing,
        described=_described(drawing),
        moments=tuple(moments[:MOST_MOMENTS]),
        moments_left_out=max(len(moments) - MOST_MOMENTS, 0),
        ways=tuple(_ways(receipt, selection, url)),
        consumers=tuple(_consumer(each, acked.get(each["id"]), url) for each in chosen),
        consumer=selection.consumer,
        newer=_place(url, selection, selection.start - ROWS) if selection.start else None,
        older=_place(url, selection, selection.start + ROWS) if selection.start + ROWS < total else None,
        lanes=tuple(_lanes(laned, seen, selection, received_at)),
        lanes_left_out=total - len(laned),
        can_redrive=not receipt["deliveries"] or any(map(can_redrive, receipt["deliveries"])),
        can_discard=_waits_for_somebody(receipt),
    )


def _waits_for_somebody(receipt: Json) -> bool:
    """Whether anything of it is a dead letter, the event itself included."""
    is_unrouted = not receipt["deliveries"] and receipt["state"] == "open"
    return is_unrouted or any(map(is_dead, receipt["deliveries"]))


def can_redrive(delivery: Json) -> bool:
    """Whether a re-drive of its receipt would send it again."""
    if delivery["acked_at"] is not None or has_no_endpoint(delivery):
        return False
    match delivery["status"]:
        case "in_flight":
            return bool(delivery["waiting_for"] == "ack")
        case "pending":
            return bool(delivery["attempts"] > 0)
        case status:
            return bool(status == "dead")


def standing(delivery: Json, acked: str | None) -> str:
    """How a delivery stands, in a few words; `acked` is when it was, after the request."""
    match delivery["status"], delivery["waiting_for"]:
        case "delivered", _:
            return "acked" if acked is None else f"acked {acked}"
        case "dead", _:
            return f"{'given up' if delivery['discarded_at'] else 'dead letter'}: {delivery['reason']}"
        case "in_flight", "ack":
            return "its ack is awaited"
        case "in_flight", _:
            return f"attempt {delivery['attempts']} is under way"
        case _, None:
            return "on its way"
        case _, gate:
            due = delivery["next_attempt_at"]
            return f"waits: {gate}" + (f", next attempt at {due[11:19]}" if due else "")


def _state(delivery: Json) -> State:
    if delivery["status"] == "delivered":
        return State("✓ acked", "good")
    if delivery["status"] == "dead":
        return State("✗ given up" if delivery["discarded_at"] else "✗ dead letter", "bad")
    if delivery["waiting_for"] == PAUSED:
        return State("‖ held", "warn")
    waits = delivery["waiting_for"]
    return State(f"… waits: {waits}", "warn") if waits else State("… on its way", "wait")


def _is_stopped(receipt: Json) -> bool:
    if receipt["state"] == "closed":
        return not str(receipt["outcome"]).startswith("delivered")
    held = (is_dead(each) or each["waiting_for"] == PAUSED for each in receipt["deliveries"])
    return not receipt["deliveries"] or any(held)


def _consumer(delivery: Json, acked: str | None, url: str) -> ConsumerRow:
    waits = delivery["waiting_for"]
    dead = f"{delivery['reason']} at {delivery['boundary']}" if delivery["status"] == "dead" else ""
    is_done = delivery["status"] == "delivered"
    return ConsumerRow(
        consumer=delivery["consumer"],
        url=f"{url}?{urlencode({'consumer': delivery['consumer']})}",
        endpoint_url=f"/console/endpoints/{quote(delivery['endpoint_id'], safe='')}",
        delivery_id=delivery["id"],
        state=_state(delivery),
        attempts=delivery["attempts"],
        generation=delivery["generation"],
        acked=acked if is_done and acked is not None else "",
        acked_at=delivery["acked_at"],
        next_attempt_at=delivery["next_attempt_at"],
        waits=dead or str(waits or "") + ("" if waits in _GENTLE else f": {_gate(waits)}"),
        error="" if is_done else visible(delivery["last_error"] or ""),
        can_redrive=can_redrive(delivery),
        can_discard=is_dead(delivery),
        can_ack=not is_done and waits == "ack",
    )


def _gate(gate: str) -> str:
    return "a person holds it, or its own answer disabled it" if gate == PAUSED else gate_words(gate)


def _ways(receipt: Json, selection: Selection, url: str) -> Iterator[Way]:
    plain = selection == Selection(start=selection.start)
    yield Way("all", len(receipt["deliveries"]), None if plain else url)
    for show, holds in SHOWS.items():
        is_here = selection.show == show and selection.consumer is None
        count = sum(map(holds, receipt["deliveries"]))
        yield Way(_SHOWN[show], count, None if is_here else f"{url}?{urlencode({'show': show})}")


def _place(url: str, selection: Selection, start: int) -> str:
    asked = {"consumer": selection.consumer, "show": selection.show, "start": str(max(start, 0))}
    return f"{url}?{urlencode({name: value for name, value in asked.items() if value})}#consumers"


def _moments(receipt: Json, consumers: set[str]) -> Iterator[MomentRow]:
    """The story, of the event as a whole and of these consumers."""
    for entry in receipt["timeline"]:
        if entry["consumer"] is None or entry["consumer"] in consumers:
            what = str(entry["what"]).replace("_", " ")
            yield MomentRow(entry["boundary"], what, f"+{span(entry['at_ms'])}", entry["consumer"] or "")


def _described(drawing: Drawing) -> str:
    """The picture in a paragraph, for those who do not see it."""
    passed = (f"{each.name}: {each.passage}, {each.said}" for each in drawing.stations)
    lanes = (f"{each.full_name}: {each.standing}" for each in drawing.lanes)
    return ". ".join([*passed, *lanes]) + ". The tables below say the same."


def _lanes(laned: Sequence[Json], seen: Seen, selection: Selection, received_at: datetime) -> Iterator[LaneView]:
    first, last = (FIRST_OF_ONE, LAST_OF_ONE) if selection.consumer else (FIRST_ATTEMPTS, LAST_ATTEMPTS)
    longest = max((_length(each) for lane in laned for each in seen.attempts[lane["id"]]), default=0.0)
    for delivery in laned:
        attempts = seen.attempts[delivery["id"]]
        left_out = max(len(attempts) - first - last, 0)
        kept = attempts if not left_out else [*attempts[:first], *attempts[-last:]]
        yield LaneView(
            consumer=delivery["consumer"],
            delivery_id=delivery["id"],
            state=_state(delivery),
            rows=tuple(_attempt(each, received_at, longest) for each in kept),
            before=first,
            left_out=left_out,
            is_open=is_missing(delivery) or len(laned) == 1,
        )


def _length(attempt: Json) -> float:
    return float((attempt["wait_ms"] or 0.0) + (attempt["total_ms"] or 0.0))


_OUTCOMES = {
    "success": State("✓ 2xx", "good"),
    "retryable": State("✗ failed, to be sent again", "warn"),
    "permanent": State("✗ failed for good", "bad"),
    "deferred": State("‖ waited", "wait"),
}


def _attempt(attempt: Json, received_at: datetime, longest: float) -> AttemptRow:
    is_wait = attempt["outcome_class"] == "deferred"
    said = what_came(attempt)
    if is_wait:
        said = f"{attempt['reason']} for {span(float(attempt['deferred_for_ms'] or 0))}"
    return AttemptRow(
        number=attempt["attempt"],
        generation=attempt["generation"],
        at=attempt["at"],
        after=f"+{span(max(between(received_at, read_instant(attempt['at'])), 0.0))}",
        state=_OUTCOMES.get(attempt["outcome_class"], State(str(attempt["outcome_class"]), "wait")),
        is_wait=is_wait,
        said=visible(said),
        phases=tuple(_phases(attempt, longest)),
        total="" if attempt["total_ms"] is None else span(float(attempt["total_ms"])),
        snippet=None if attempt["snippet"] is None else visible(attempt["snippet"]),
        display_url=attempt["display_url"],
    )


def _phases(attempt: Json, longest: float) -> Iterator[Phase]:
    """Its phases side by side, as long as they took beside the longest attempt."""
    x = 0.0
    for kind, name, field, height in PHASES:
        if attempt[field] is None:
            continue
        took = float(attempt[field])
        width = round(STRIP * took / longest, 2) if longest else 0.0
        yield Phase(kind, f"{name} {span(took)}", round(x, 2), width, height)
        x += width


def envelope(receipt: Json) -> list[Field]:
    """What the event carries, and who set it. It is fixed since its commit."""
    return [
        Field("receipt_id", receipt["receipt_id"], "B1", "assigns it: Relay's own identity of the event"),
        Field("event_id", receipt["event_id"], "sender", "its own id; made by Relay where it named none"),
        Field("type", receipt["type"], "sender", "B3 routes on this"),
        Field("schema", receipt["schema"] or "none", "B1", "checks the payload against it"),
        Field("tenant", receipt["tenant"], "B1", "from the credential; B3 routes on this"),
        Field("source", receipt["source"], "B1", "from the credential"),
        Field("received_at", receipt["received_at"], "B1", "the gateway's clock"),
        Field("journal_pos", receipt["journal_pos"], "B2", "assigns it at the commit: partition and number"),
        Field("content_type", receipt["content_type"], "sender", "goes out unchanged"),
        Field("payload_sha256", receipt["payload_sha256"], "B1", "computes it; receivers can verify"),
        Field("payload", f"{receipt['payload_bytes']:,} bytes".replace(",", " "), "sender", "opaque to Relay"),
    ]


def durability(receipt: Json) -> str:
    """Since when the event is safe, as far as that is on record."""
    at = {entry["what"]: span(entry["at_ms"]) for entry in receipt["timeline"]}
    if "committed" not in at:
        return "not on record"
    if "confirmed" in at:
        return f"on disk +{at['committed']} after the request; with one copy of the journal its commit is the proof"
    return (
        f"committed +{at['committed']} after the request; confirmed by the quorum before any 202 and before its first"
        " attempt, at a moment that is written down nowhere"
    )
