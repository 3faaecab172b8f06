"""Build a delivery's timeline of attempts and waits.

Times are in milliseconds since the request reached the gateway. Steps never go backward, even if clocks disagree.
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
    """The state of a delivery during a period of time."""

    NOTHING = "nothing"
    ON_ITS_WAY = "in progress"
    BACKOFF = "backoff"
    GATE = "endpoint blocked"
    AWAITED = "waiting for ack"


class Mark(StrEnum):
    """Something that happened at one point in time."""

    FAILED = "failed attempt"
    RECEIVED = "2xx"
    ACKED = "acked"
    DEAD = "dead letter"
    REDRIVEN = "re-driven"
    NEXT = "next attempt"
    NOW = "now"


_WAITS = {Line.BACKOFF: "backoff", Line.GATE: "gate", Line.AWAITED: "waiting for ack"}
_MARKS = {"acked": Mark.ACKED, "dead_lettered": Mark.DEAD, "redriven": Mark.REDRIVEN}
_AFTER = {
    Mark.ACKED: Line.NOTHING,
    Mark.DEAD: Line.NOTHING,
    Mark.REDRIVEN: Line.ON_ITS_WAY,
    Mark.FAILED: Line.BACKOFF,
    Mark.RECEIVED: Line.AWAITED,
}


CLOCKS_DISAGREE_MS = 100.0
"""Maximum expected difference between the clocks of processes on one machine."""


@dataclass(frozen=True, slots=True)
class Step:
    """A period from `start` to `end` in the state `line`, which may end with `mark`.

    `then` is the state that follows, `facts` describe the step, and `attempt` is its attempt, if any.
    """

    start: float
    end: float
    line: Line
    mark: Mark | None
    then: Line
    facts: tuple[str, ...] = ()
    attempt: Json | None = None


def steps(receipt: Json, delivery: Json, attempts: Iterable[Json], now: datetime) -> list[Step]:
    """Return a delivery's history and its current wait, oldest first. The gaps between steps are omitted."""
    received_at = read_instant(receipt["received_at"])
    moments = list(_moments(receipt, delivery))
    tried = (_before_its_end(step, moments) for step in _attempts(attempts, received_at))
    told = sorted((*(moment for _, moment in moments), *tried), key=_order)
    begun = max(_begin(receipt), 0.0)
    made = [Step(begun, begun, Line.ON_ITS_WAY, None, Line.ON_ITS_WAY)]
    for step in told:
        if _is_judged_dead(made[-1], step, delivery):
            # The gap is the time taken to record the dead letter, not a backoff.
            made[-1] = replace(made[-1], then=Line.ON_ITS_WAY)
        made.append(_not_before(step, made[-1].end))
    made += _tail(delivery, made[-1], received_at, now)
    return made


def _is_judged_dead(attempt: Step, step: Step, delivery: Json) -> bool:
    """Return whether this attempt caused the dead letter, as opposed to the endpoint's removal."""
    is_removal = delivery["reason"] == DeadReason.ENDPOINT_REMOVED
    return attempt.mark is Mark.FAILED and step.mark is Mark.DEAD and not is_removal


def waits(told: Iterable[Step]) -> Iterator[tuple[Step, float, str]]:
    """Yield each step with the length of the gap before it and the reason, which is empty if it was not a wait."""
    before: Step | None = None
    for step in told:
        gap = step.start - before.end if before else 0.0
        why = _WAITS.get(before.then, "") if before and gap > 0 else ""
        yield step, gap, why
        before = step


def _order(step: Step) -> tuple[float, bool, bool]:
    """Sort by time. On a tie, a response comes before its consequence, and a re-drive comes last."""
    return step.end, step.mark in (Mark.ACKED, Mark.DEAD), step.mark is Mark.REDRIVEN


def _begin(receipt: Json) -> float:
    """Return the time of routing or, if no endpoint matched then, of acceptance."""
    for what in ("routed", "committed", "receipt_assigned"):
        for entry in receipt["timeline"]:
            if entry["what"] == what:
                return float(entry["at_ms"])
    return 0.0


def _not_before(step: Step, limit: float) -> Step:
    return replace(step, start=max(step.start, limit), end=max(step.end, limit))


def _before_its_end(step: Step, moments: Iterable[tuple[int, Step]]) -> Step:
    """Shorten an attempt that appears to end after its outcome was recorded.

    The dispatcher measures the duration, but PostgreSQL timestamps the outcome. An ack that is earlier by more than the
    clock skew did arrive during the attempt, so that attempt is left unchanged.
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
    """Return whether a timeline entry belongs to the delivery. Older gateways omit `delivery_id`."""
    return entry["consumer"] == delivery["consumer"] and entry.get("delivery_id") in (None, delivery["id"])


def _moments(receipt: Json, delivery: Json) -> Iterator[tuple[int, Step]]:
    """Yield the acks, dead letters and re-drives, each with the generation that it ends or begins."""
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
            Mark.REDRIVEN: f"re-driven: generation {generation}",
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
    """Format an attempt's status code, error and reason, omitting any that the reason already contains."""
    reason = attempt["reason"] or ""
    facts = (str(each) for each in (attempt["status_code"], attempt["error_class"]) if each is not None)
    return ", ".join(filter(None, [*(each for each in facts if each not in reason), reason]))


def _facts(attempt: Json) -> Iterator[str]:
    """Yield an attempt's number, result and timings."""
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
    here = max(between(received_at, now), last.end)
    if delivery["status"] == "in_flight":
        awaits = delivery["waiting_for"] == "ack"
        words = "waiting for ack" if awaits else "attempt in progress"
        yield Step(last.end, here, Line.AWAITED if awaits else Line.ON_ITS_WAY, Mark.NOW, Line.NOTHING, (words,))
    elif delivery["status"] == "pending":
        line = {"retry": Line.BACKOFF, None: Line.ON_ITS_WAY}.get(delivery["waiting_for"], Line.GATE)
        why = delivery["waiting_for"] or "due"
        at = delivery["next_attempt_at"]
        if at is None:
            words = "on hold until resumed" if why == "paused" else "next attempt once unblocked"
            yield Step(last.end, here, line, Mark.NOW, Line.NOTHING, (f"waiting: {why}", words))
        else:
            due = max(between(received_at, read_instant(at)), last.end)
            yield Step(last.end, due, line, Mark.NEXT, Line.NOTHING, (f"waiting: {why}", "next attempt at", at))
