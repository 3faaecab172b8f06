"""One consumer's part of an event's story: what happened and what it waited for, in order of time.

Owns the steps of a lane. Pure: made of the JSON of the API, with times in milliseconds since the request reached the
gateway. Invariant: a lane's steps never run backwards, even where two clocks disagree, and nothing is told that was not
recorded.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, replace
from datetime import datetime
from enum import StrEnum
from typing import Any

from relay.domain.delivery.lifecycle import DeadReason
from relay.web.story.durations import between, read_instant, span

Json = Mapping[str, Any]


class Line(StrEnum):
    """How time passed."""

    NOTHING = "nothing"
    ON_ITS_WAY = "on its way"
    BACKOFF = "backoff"
    GATE = "behind a gate"
    AWAITED = "until its ack"


class Mark(StrEnum):
    """What happened at an instant."""

    FAILED = "failed attempt"
    RECEIVED = "2xx"
    ACKED = "acked"
    DEAD = "dead letter"
    REDRIVEN = "sent again"
    NEXT = "next attempt"
    NOW = "now"


_WAITS = {Line.BACKOFF: "backoff", Line.GATE: "gate", Line.AWAITED: "until its ack"}
_MARKS = {"acked": Mark.ACKED, "dead_lettered": Mark.DEAD, "redriven": Mark.REDRIVEN}
_AFTER = {
    Mark.ACKED: Line.NOTHING,
    Mark.DEAD: Line.NOTHING,
    Mark.REDRIVEN: Line.ON_ITS_WAY,
    Mark.FAILED: Line.BACKOFF,
    Mark.RECEIVED: Line.AWAITED,
}


CLOCKS_DISAGREE_MS = 100.0
"""What the clocks of processes on one machine may differ by."""


@dataclass(frozen=True, slots=True)
class Step:
    """Something that took from `start` to `end`, which passed like `line`, with `mark` at its end if there is one.

    `then` is how the time passes that follows it; `facts` tell it in words; `attempt` is the attempt that it was.
    """

    start: float
    end: float
    line: Line
    mark: Mark | None
    then: Line
    facts: tuple[str, ...] = ()
    attempt: Json | None = None


def steps(receipt: Json, delivery: Json, attempts: Iterable[Json], now: datetime) -> list[Step]:
    """What happened to a delivery and what it waits for now, the first first, without the waits between."""
    received_at = read_instant(receipt["received_at"])
    moments = list(_moments(receipt, delivery))
    tried = (_before_its_end(step, moments) for step in _attempts(attempts, received_at))
    told = sorted((*(moment for _, moment in moments), *tried), key=_order)
    begun = max(_begin(receipt), 0.0)
    made = [Step(begun, begun, Line.ON_ITS_WAY, None, Line.ON_ITS_WAY)]
    for step in told:
        if _is_judged_dead(made[-1], step, delivery):
            # between the two stands the record of it, and no backoff
            made[-1] = replace(made[-1], then=Line.ON_ITS_WAY)
        made.append(_not_before(step, made[-1].end))
    made += _tail(delivery, made[-1], received_at, now)
    return made


def _is_judged_dead(attempt: Step, step: Step, delivery: Json) -> bool:
    """Whether it was that attempt which made a dead letter of the delivery, and not the removal of its endpoint."""
    is_removal = delivery["reason"] == DeadReason.ENDPOINT_REMOVED
    return attempt.mark is Mark.FAILED and step.mark is Mark.DEAD and not is_removal


def waits(told: Iterable[Step]) -> Iterator[tuple[Step, float, str]]:
    """Each step with how long nothing happened before it, and why; the why is empty where that is no wait."""
    before: Step | None = None
    for step in told:
        gap = step.start - before.end if before else 0.0
        why = _WAITS.get(before.then, "") if before and gap > 0 else ""
        yield step, gap, why
        before = step


def _order(step: Step) -> tuple[float, bool, bool]:
    """By time; of one instant first what came back, then what that led to, a re-drive last."""
    return step.end, step.mark in (Mark.ACKED, Mark.DEAD), step.mark is Mark.REDRIVEN


def _begin(receipt: Json) -> float:
    """When it was owed: at its routing, or where nothing matched then, when the event had been looked at."""
    for what in ("routed", "committed", "receipt_assigned"):
        for entry in receipt["timeline"]:
            if entry["what"] == what:
                return float(entry["at_ms"])
    return 0.0


def _not_before(step: Step, limit: float) -> Step:
    return replace(step, start=max(step.start, limit), end=max(step.end, limit))


def _before_its_end(step: Step, moments: Iterable[tuple[int, Step]]) -> Step:
    """An attempt that by the clocks went on when what it led to was on record, cut there.

    How long an attempt took is measured where it was made, and when its record was written is PostgreSQL's clock. What
    an ack leaves over by more than clocks disagree is told as it is: it came while the attempt was under way.
    """
    if step.attempt is None or step.mark is None:
        return step
    for generation, moment in moments:
        if generation == step.attempt["generation"] and _is_cut_by(step, moment):
            return replace(step, start=min(step.start, moment.end), end=moment.end)
    return step


def _is_cut_by(step: Step, moment: Step) -> bool:
    over = step.end - moment.end
    if moment.mark not in (Mark.ACKED, Mark.DEAD) or over <= 0 or step.start - moment.end >= CLOCKS_DISAGREE_MS:
        return False
    return over < CLOCKS_DISAGREE_MS or (moment.mark is Mark.DEAD and step.mark is Mark.FAILED)


def _is_about(entry: Json, delivery: Json) -> bool:
    """Whether a line of the timeline is this delivery's. A gateway of the version before names the consumer alone."""
    return entry["consumer"] == delivery["consumer"] and entry.get("delivery_id") in (None, delivery["id"])


def _moments(receipt: Json, delivery: Json) -> Iterator[tuple[int, Step]]:
    """Acks, dead letters and re-drives, which are on record with the receipt, each with the generation that it ends or
    begins."""
    generation = 0
    for entry in receipt["timeline"]:
        mark = _MARKS.get(entry["what"])
        if mark is None or not _is_about(entry, delivery):
            continue
        if mark is Mark.REDRIVEN:
            generation += 1
        words = {
            Mark.ACKED: "acked",
            Mark.DEAD: "dead letter",
            Mark.REDRIVEN: f"sent again: generation {generation}",
        }[mark]
        yield generation, Step(entry["at_ms"], entry["at_ms"], Line.NOTHING, mark, _AFTER[mark], (words,))


def _attempts(attempts: Iterable[Json], received_at: datetime) -> Iterator[Step]:
    for each in attempts:
        at = between(received_at, read_instant(each["at"]))
        if each["outcome_class"] == "deferred":
            waited = float(each["deferred_for_ms"] or 0)
            words = (f"waited {span(waited)}: {each['reason']}",)
            yield Step(at - waited, at, Line.GATE, None, Line.ON_ITS_WAY, words, each)
        else:
            mark = Mark.RECEIVED if each["outcome_class"] == "success" else Mark.FAILED
            claimed, ended = at - (each["wait_ms"] or 0.0), at + (each["total_ms"] or 0.0)
            yield Step(claimed, ended, Line.ON_ITS_WAY, mark, _AFTER[mark], tuple(_facts(each)), each)


def what_came(attempt: Json) -> str:
    """An attempt's status, error and reason, each said once: a reason mostly names the other two."""
    reason = attempt["reason"] or ""
    facts = (str(each) for each in (attempt["status_code"], attempt["error_class"]) if each is not None)
    return ", ".join(filter(None, [*(each for each in facts if each not in reason), reason]))


def _facts(attempt: Json) -> Iterator[str]:
    """An attempt in words: its number, what came, and where its time went."""
    yield f"attempt {attempt['attempt']}"
    yield what_came(attempt)
    yield str(attempt["outcome_class"])
    phases = (
        *(("claimed for", "wait_ms"), ("connect", "connect_ms"), ("send", "send_ms")),
        *(("first byte", "first_byte_ms"), ("total", "total_ms")),
    )
    for name, field in phases:
        if attempt[field] is not None:
            yield f"{name} {span(attempt[field])}"


def _tail(delivery: Json, last: Step, received_at: datetime, now: datetime) -> Iterator[Step]:
    """What it waits for now."""
    here = max(between(received_at, now), last.end)
    if delivery["status"] == "in_flight":
        awaits = delivery["waiting_for"] == "ack"
        words = "its ack is awaited" if awaits else "an attempt is under way"
        yield Step(last.end, here, Line.AWAITED if awaits else Line.ON_ITS_WAY, Mark.NOW, Line.NOTHING, (words,))
    elif delivery["status"] == "pending":
        line = {"retry": Line.BACKOFF, None: Line.ON_ITS_WAY}.get(delivery["waiting_for"], Line.GATE)
        why = delivery["waiting_for"] or "due"
        at = delivery["next_attempt_at"]
        if at is None:
            words = (
                "no next attempt until it is resumed" if why == "paused" else "the next attempt comes when that ends"
            )
            yield Step(last.end, here, line, Mark.NOW, Line.NOTHING, (f"waits: {why}", words))
        else:
            due = max(between(received_at, read_instant(at)), last.end)
            yield Step(last.end, due, line, Mark.NEXT, Line.NOTHING, (f"waits: {why}", "next attempt at", at))
