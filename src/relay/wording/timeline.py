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
from relay.wording.durations import format_duration, milliseconds_between, parse_timestamp
from relay.wording.limits import PAUSED, deferral_reason, wait_label
from relay.wording.stages import is_canceled_by_script

Json = Mapping[str, Any]


class Interval(StrEnum):
    """The state of a delivery during a period of time."""

    NOTHING = "nothing"
    IN_PROGRESS = "in progress"
    BACKOFF = "backoff"
    BLOCKED = "endpoint blocked"
    AWAITING_ACK = "waiting for ack"


class Milestone(StrEnum):
    """An instantaneous event on a delivery's timeline, such as a failure or an acknowledgment."""

    FAILED = "failed attempt"
    RECEIVED = "received"
    ACKED = "acked"
    CANCELED = "canceled, not sent"
    DEAD = "dead letter"
    REDRIVEN = "resent"
    NEXT = "next attempt"
    NOW = "now"


_WAITS = (Interval.BACKOFF, Interval.BLOCKED, Interval.AWAITING_ACK)
_MARKS = {
    "acked": Milestone.ACKED,
    "dead_lettered": Milestone.DEAD,
    "redriven": Milestone.REDRIVEN,
    "canceled": Milestone.CANCELED,
    "replaced": Milestone.CANCELED,
}
_CANCELLATIONS = {"canceled": "canceled by a user", "replaced": "replaced by a newer event"}
_AFTER = {
    Milestone.ACKED: Interval.NOTHING,
    Milestone.CANCELED: Interval.NOTHING,
    Milestone.DEAD: Interval.NOTHING,
    Milestone.REDRIVEN: Interval.IN_PROGRESS,
    Milestone.FAILED: Interval.BACKOFF,
    Milestone.RECEIVED: Interval.AWAITING_ACK,
}


MAX_CLOCK_SKEW_MS = 100.0
"""Maximum expected difference between the clocks of processes on one machine."""


@dataclass(frozen=True, slots=True)
class Step:
    """A period of a delivery's timeline, from `start` to `end`."""

    start: float
    end: float
    line: Interval
    """The delivery's state during the period."""
    mark: Milestone | None
    """What happened at the end of the period, such as a failure or an acknowledgment."""
    then: Interval
    """The delivery's state after the period."""
    facts: tuple[str, ...] = ()
    """Phrases that describe the step to the user."""
    attempt: Json | None = None
    """The attempt made during the period, if any."""


def steps(receipt: Json, delivery: Json, attempts: Iterable[Json], now: datetime) -> list[Step]:
    """Return a delivery's attempts, outcomes and current wait, oldest first. Use `waits` for the gaps between them."""
    received_at = parse_timestamp(receipt["received_at"])
    attempts = list(attempts)
    canceled = {each["generation"] for each in attempts if is_cancellation(each)}
    if is_canceled_by_script(delivery):
        canceled.add(delivery["generation"])
    attempts = [each for each in attempts if not is_cancellation(each)]
    milestones = list(_milestones(receipt, delivery, canceled))
    attempted = ((redrives, _clip_attempt(step, milestones)) for redrives, step in _attempts(attempts, received_at))
    ordered = sorted((*milestones, *attempted), key=lambda each: _order(*each))
    begun = max(_start_ms(receipt), 0.0)
    result = [Step(begun, begun, Interval.IN_PROGRESS, None, Interval.IN_PROGRESS)]
    for _, step in ordered:
        if _caused_dead_letter(result[-1], step, delivery):
            # The gap is the time taken to record the dead letter, not a backoff.
            result[-1] = replace(result[-1], then=Interval.IN_PROGRESS)
        result.append(_not_before(step, result[-1].end))
    result += _current_wait(delivery, result[-1], received_at, now)
    return result


def is_cancellation(attempt: Json) -> bool:
    """Return whether an attempt only records that a script canceled the delivery."""
    run = attempt.get("transformation")
    return bool(run and run["result"] == "canceled")


def _caused_dead_letter(attempt: Step, step: Step, delivery: Json) -> bool:
    """Return whether `step` is a dead letter caused by the failed `attempt`, rather than one that ended a wait."""
    was_waiting = delivery["reason"] in (
        DeadReason.ENDPOINT_REMOVED,
        DeadReason.SOURCE_CHANGED,
        DeadReason.ENDPOINT_DISABLED,
        DeadReason.TOO_OLD,
    )
    return attempt.mark is Milestone.FAILED and step.mark is Milestone.DEAD and not was_waiting


def waits(ordered: Iterable[Step]) -> Iterator[tuple[Step, float, str]]:
    """Yield each step, the time since the previous step, and the reason for that wait ("" if there is none)."""
    before: Step | None = None
    for step in ordered:
        gap = step.start - before.end if before else 0.0
        why = before.then.value if before and gap > 0 and before.then in _WAITS else ""
        yield step, gap, why
        before = step


def _order(redrives: int, step: Step) -> tuple[float, int, bool, bool]:
    """Return a sort key that orders steps by end time. `redrives` is the number of re-drives up to the step.

    Steps that end at the same time follow the order of events: a re-drive, its attempts, their outcome, and then the
    next re-drive.
    """
    return step.end, redrives, step.mark is not Milestone.REDRIVEN, step.mark in (Milestone.ACKED, Milestone.DEAD)


def _start_ms(receipt: Json) -> float:
    """Return when the event was routed or, if no endpoint matched it, when it was accepted."""
    for what in ("routed", "committed", "receipt_assigned"):
        for entry in receipt["timeline"]:
            if entry["what"] == what:
                return float(entry["at_ms"])
    return 0.0


def _not_before(step: Step, limit: float) -> Step:
    return replace(step, start=max(step.start, limit), end=max(step.end, limit))


def _clip_attempt(step: Step, milestones: Iterable[tuple[int, Step]]) -> Step:
    """Correct for clock skew by shortening an attempt that appears to end after its outcome was recorded.

    The dispatcher's clock times the attempt, but PostgreSQL's clock timestamps the outcome.
    """
    if step.attempt is None or step.mark is None:
        return step
    for generation, milestone in milestones:
        if generation == step.attempt["generation"] and _is_clipped_by(step, milestone):
            return replace(step, start=min(step.start, milestone.end), end=milestone.end)
    return step


def _is_clipped_by(step: Step, milestone: Step) -> bool:
    over = step.end - milestone.end
    if (
        milestone.mark not in (Milestone.ACKED, Milestone.DEAD)
        or over <= 0
        or step.start - milestone.end >= MAX_CLOCK_SKEW_MS
    ):
        return False
    # An acknowledgment that precedes the attempt's end by `MAX_CLOCK_SKEW_MS` or more is not clock skew. It really
    # arrived during the attempt, so the attempt keeps its length.
    return over < MAX_CLOCK_SKEW_MS or (milestone.mark is Milestone.DEAD and step.mark is Milestone.FAILED)


def _belongs_to(entry: Json, delivery: Json) -> bool:
    """Return whether a timeline entry belongs to the delivery. Older gateways omit `delivery_id`."""
    return entry["consumer"] == delivery["consumer"] and entry.get("delivery_id") in (None, delivery["id"])


def _milestones(receipt: Json, delivery: Json, canceled_generations: set[int]) -> Iterator[tuple[int, Step]]:
    """Yield the delivery's acks, dead letters and re-drives, each with the number of re-drives up to that point."""
    generation = 0
    for entry in receipt["timeline"]:
        mark = _MARKS.get(entry["what"])
        if mark is None or not _belongs_to(entry, delivery):
            continue
        if mark is Milestone.REDRIVEN:
            generation += 1
        elif mark is Milestone.ACKED and generation in canceled_generations:
            mark = Milestone.CANCELED
        text = f"resend #{generation}" if mark is Milestone.REDRIVEN else mark.value
        if entry["what"] in _CANCELLATIONS:
            text = _CANCELLATIONS[entry["what"]]
        yield generation, Step(entry["at_ms"], entry["at_ms"], Interval.NOTHING, mark, _AFTER[mark], (text,))


def _attempts(attempts: Iterable[Json], received_at: datetime) -> Iterator[tuple[int, Step]]:
    """Yield a step for each attempt or deferral, with the number of re-drives before it."""
    for each in attempts:
        at = milliseconds_between(received_at, parse_timestamp(each["at"]))
        if each["outcome_class"] == "deferred":
            waited = float(each["deferred_for_ms"] or 0)
            text = (f"waited {format_duration(waited)}: {deferral_reason(each['reason'])}",)
            yield each["generation"], Step(at - waited, at, Interval.BLOCKED, None, Interval.IN_PROGRESS, text, each)
        else:
            mark = Milestone.RECEIVED if each["outcome_class"] == "success" else Milestone.FAILED
            claimed, ended = at - (each["wait_ms"] or 0.0), at + (each["total_ms"] or 0.0)
            yield (
                each["generation"],
                Step(claimed, ended, Interval.IN_PROGRESS, mark, _AFTER[mark], tuple(_facts(each)), each),
            )


def attempt_result(attempt: Json) -> str:
    """Format an attempt's status code, error and reason, omitting any that the reason already contains."""
    if attempt["status_code"] is None and attempt["outcome_class"] == "success" and attempt["snippet"]:
        return f"confirmed: {attempt['snippet']}"
    reason = attempt["reason"] or ""
    facts = (str(each) for each in (attempt["status_code"], attempt["error_class"]) if each is not None)
    return ", ".join(filter(None, [*(each for each in facts if each not in reason), reason]))


def _facts(attempt: Json) -> Iterator[str]:
    yield f"attempt {attempt['attempt']}"
    yield attempt_result(attempt)
    yield str(attempt["outcome_class"])
    phases = (
        *(("claimed for", "wait_ms"), ("connect", "connect_ms"), ("send", "send_ms")),
        *(("first byte", "first_byte_ms"), ("total", "total_ms")),
    )
    for name, field in phases:
        if attempt[field] is not None:
            yield f"{name} {format_duration(attempt[field])}"


def _current_wait(delivery: Json, last: Step, received_at: datetime, now: datetime) -> Iterator[Step]:
    here = max(milliseconds_between(received_at, now), last.end)
    if delivery["status"] == "in_flight":
        awaits = delivery["waiting_for"] == "ack"
        text = "waiting for ack" if awaits else "attempt in progress"
        line = Interval.AWAITING_ACK if awaits else Interval.IN_PROGRESS
        yield Step(last.end, here, line, Milestone.NOW, Interval.NOTHING, (text,))
    elif delivery["status"] == "pending":
        lines = {"scheduled": Interval.BACKOFF, "retry": Interval.BACKOFF, None: Interval.IN_PROGRESS}
        line = lines.get(delivery["waiting_for"], Interval.BLOCKED)
        why = wait_label(delivery) or "due"
        at = delivery["next_attempt_at"]
        if at is None:
            text = "next attempt once unblocked" if line is Interval.BLOCKED else "next attempt in its turn"
            if delivery["waiting_for"] == PAUSED:
                text = "on hold until resumed"
            yield Step(last.end, here, line, Milestone.NOW, Interval.NOTHING, (f"waiting: {why}", text))
        else:
            due = max(milliseconds_between(received_at, parse_timestamp(at)), last.end)
            yield Step(
                last.end, due, line, Milestone.NEXT, Interval.NOTHING, (f"waiting: {why}", "next attempt at", at)
            )
