"""Lay out an event's timeline: its four stages, and one swimlane per delivery.

In a swimlane, time runs from left to right, to scale. Positions are percentages of its width, and the number of
shapes is bounded. The input is the API's JSON.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from itertools import pairwise, zip_longest
from typing import Any

from relay.extras.ui.timeline.time_scale import LEFT, TimeScale, fit_scale
from relay.wording.durations import format_duration
from relay.wording.stages import (
    Stage,
    is_canceled_by_script,
    is_complete,
    is_dead,
    is_outstanding,
    is_unsent,
    stages,
    state_of,
)
from relay.wording.timeline import Interval, Milestone, Step

Json = Mapping[str, Any]

MIN_WIDTH = 0.4
"""Segments that fit within this width are merged."""

MARKER_WIDTH = 3.2

_LINES = {
    Interval.IN_PROGRESS: ("went", "Queued"),
    Interval.BACKOFF: ("backoff", "Waiting to retry"),
    Interval.BLOCKED: ("blocked", "Waiting for the endpoint"),
    Interval.AWAITING_ACK: ("awaited", "Waiting for an acknowledgment"),
}
_MARKERS = {
    Milestone.FAILED: ("failed", "Attempt failed"),
    Milestone.RECEIVED: ("received", "Received"),
    Milestone.ACKED: ("acked", "Delivered"),
    Milestone.CANCELED: ("canceled", "Canceled"),
    Milestone.DEAD: ("dead", "Became a dead letter"),
    Milestone.REDRIVEN: ("redriven", "Resent"),
    Milestone.NEXT: ("next", "Next attempt"),
}
_RECORDING_MS = 2000.0
"""An attempt and the outcome that follows it within this time share one marker."""

_OUTCOMES = {(Milestone.RECEIVED, Milestone.ACKED), (Milestone.FAILED, Milestone.DEAD)}


@dataclass(frozen=True, slots=True)
class Station:
    """A stage in plain words. `passage` is `passed`, `retrying`, `stopped` or `ahead`."""

    stage: Stage
    title: str
    passage: str
    summary: str


@dataclass(frozen=True, slots=True)
class Segment:
    """A period in a delivery's swimlane: an attempt or a wait."""

    x: float
    end: float
    kind: str
    title: str


@dataclass(frozen=True, slots=True)
class Marker:
    """An icon for something that happened at one point in time."""

    x: float
    kind: str
    title: str


@dataclass(frozen=True, slots=True)
class Swimlane:
    """One delivery's history."""

    segments: tuple[Segment, ...]
    markers: tuple[Marker, ...]


def stations(receipt: Json, retrying: int = 0) -> list[Station]:
    """Describe the four stages. `retrying` is the number of deliveries that failed and will be retried."""
    accept, store, route, prove = stages(receipt)
    sent = [each for each in receipt["deliveries"] if not is_unsent(each)]
    return [
        Station(accept, "Accepted", accept.passage.name.lower(), _after(accept.at_ms)),
        Station(store, "Stored", store.passage.name.lower(), _after(store.at_ms)),
        Station(route, *_describe_sending(receipt, sent, retrying)),
        Station(prove, "Confirmed", *_describe_confirmation(receipt, sent)),
    ]


def _after(milliseconds: float | None) -> str:
    return "time not recorded" if milliseconds is None else f"after {format_duration(milliseconds)}"


def _was_requested(canceled: Json) -> bool:
    """Return whether a canceled delivery made a request. A script's cancellation counts as an attempt without one."""
    return bool(canceled["attempts"] > is_canceled_by_script(canceled))


def _describe_sending(receipt: Json, deliveries: Sequence[Json], retrying: int) -> tuple[str, str, str]:
    total = len(deliveries)
    if not total:
        is_unrouted = receipt["state"] == "open" and receipt["reason"]
        label = "Not delivered" if any(map(_was_requested, receipt["deliveries"])) else "Not sent"
        return label, "stopped" if is_unrouted else "ahead", "canceled" if receipt["deliveries"] else "no endpoint"
    unsent = [each for each in deliveries if each["boundary"] == "B3" and each["status"] != "delivered"]
    dead = sum(map(is_dead, unsent))
    for passage, count, state in (
        ("stopped", dead + retrying if dead else 0, "failed"),
        ("retrying", retrying, "will retry"),
        ("ahead", sum(map(is_outstanding, unsent)), "pending"),
        ("ahead", len(unsent), "abandoned"),
    ):
        if count:
            return "Sending", passage, f"{count:,} of {total:,} {state}" if total > 1 else state
    return "Sent", "passed", f"to {total:,} endpoint{'' if total == 1 else 's'}"


def _describe_confirmation(receipt: Json, deliveries: Sequence[Json]) -> tuple[str, str]:
    if deliveries and is_complete(receipt):
        acks = (each["at_ms"] for each in receipt["timeline"] if each["what"] == "acked")
        return "passed", _after(max(acks, default=None))
    passage = "stopped" if any(each["boundary"] == "B4" and is_dead(each) for each in deliveries) else "ahead"
    if acked := sum(state_of(each) == "delivered" for each in deliveries):
        return passage, f"by {acked:,} of {len(deliveries):,}"
    return passage, "not yet" if receipt["state"] == "open" else "by no endpoint"


def scale_for(receipt: Json, histories: Iterable[Sequence[Step]]) -> TimeScale:
    """Choose the axis that all of an event's swimlanes share."""
    at = {entry["what"]: float(entry["at_ms"]) for entry in reversed(receipt["timeline"])}
    last = max((steps[-1].end for steps in histories), default=0.0)
    return fit_scale(at.get("routed", at.get("committed", 0.0)), last)


def swimlane(steps: Sequence[Step], scale: TimeScale) -> Swimlane:
    segments = (each for each in _segments(steps, scale) if each.end > each.x)
    return Swimlane(tuple(_merged(segments)), tuple(_spread_out(list(_markers(steps, scale)))))


def _segments(steps: Sequence[Step], scale: TimeScale) -> Iterator[Segment]:
    for before, step in pairwise(steps):
        yield from _wait(before.end, step.start, before.then, scale)
        if step.attempt is not None and step.mark is not None:
            title = f"Attempt {step.attempt['attempt']} took {format_duration(step.end - step.start)}"
            yield Segment(scale.x(step.start), scale.x(step.end), "attempt", title)
        else:
            yield from _wait(step.start, step.end, step.line, scale)


def _wait(start: float, end: float, line: Interval, scale: TimeScale) -> Iterator[Segment]:
    if line in _LINES:
        kind, label = _LINES[line]
        yield Segment(scale.x(start), scale.x(end), kind, f"{label} for {format_duration(end - start)}")


def _merged(segments: Iterable[Segment]) -> list[Segment]:
    """Merge segments that are too short to see."""
    kept: list[Segment] = []
    for piece in segments:
        if kept and piece.end - kept[-1].x < MIN_WIDTH:
            kept[-1] = replace(piece, x=kept[-1].x)
        else:
            kept.append(piece)
    return kept


def _markers(steps: Sequence[Step], scale: TimeScale) -> Iterator[Marker]:
    for step, after in zip_longest(steps, steps[1:]):
        is_covered = after and (step.mark, after.mark) in _OUTCOMES and after.end - step.end < _RECORDING_MS
        if step.mark in _MARKERS and not is_covered:
            kind, label = _MARKERS[step.mark]
            yield Marker(scale.x(step.end), kind, f"{label} {_after(step.end)}")


def _spread_out(markers: Sequence[Marker]) -> list[Marker]:
    """Move the earlier of two overlapping markers to the left, and drop it if it would have to move far."""
    kept: list[Marker] = []
    for marker in reversed(markers):
        x = min(marker.x, kept[-1].x - MARKER_WIDTH) if kept else marker.x
        if x >= max(marker.x - 1.5 * MARKER_WIDTH, LEFT):
            kept.append(replace(marker, x=round(x, 2)))
    return kept[::-1]
