"""Lay out the diagram of an event: its four stages, and one timeline per delivery, drawn to scale.

Time runs from left to right, every shape stays within its row, and the diagram's size is bounded. The input has the
JSON shape that `relay.web.story` uses. Coordinates are in SVG units.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from itertools import pairwise
from typing import Any

from relay.console.pages.receipts.time_scale import LEFT, RIGHT, Scale, Tick, fitting
from relay.web.story.durations import span
from relay.web.story.stages import Boundary, Passage, boundaries
from relay.web.story.timeline import Line, Mark, Step

Json = Mapping[str, Any]

WIDTH = 1000.0

STATIONS = (40.0, 280.0, 520.0, 760.0)
STATION_Y, LEADER_Y, AXIS_Y, LANES_Y = 66.0, 158.0, 196.0, 214.0
LANE_HEIGHT, LANE_LINE, LANE_NAME, LANE_WORDS = 70.0, 50.0, 20.0, 40.0
BELOW = 44.0

_LETTER = 7.8
"""Width of one character of small text."""

_NEAR, _ATTEMPT_WIDTH = 9.0, 3.0
"""Markers of one kind closer than the first value are merged. The second is an attempt's minimum width."""

_SIGN, _MOST_MOVED = 15.0, 30.0
"""A marker's width, and how far it may be shifted to avoid an overlap."""

_NAME_LETTER, _FEWEST_LETTERS, _GAP = 8.8, 12, 9.0
"""Character width, minimum length and left margin of an endpoint's name."""

PHASES = (
    ("wait", "claimed for", "wait_ms", 4.0),
    ("connect", "connect", "connect_ms", 9.0),
    ("send", "send", "send_ms", 14.0),
    ("first-byte", "first byte", "first_byte_ms", 20.0),
)
"""The CSS class, label, field and bar height of each phase of an attempt."""

_LINES = {
    Line.ON_ITS_WAY: "went",
    Line.BACKOFF: "backoff",
    Line.GATE: "gate",
    Line.AWAITED: "awaited",
}
_SIGNS = {
    Mark.FAILED: "failed",
    Mark.RECEIVED: "received",
    Mark.ACKED: "acked",
    Mark.DEAD: "dead",
    Mark.REDRIVEN: "redriven",
    Mark.NEXT: "next",
}
_COVERED = {("received", "acked"), ("failed", "dead")}
"""Pairs of markers in which the second replaces the first at the same position."""

_PASSAGES = {Passage.PASSED: "passed", Passage.STOPPED: "stopped", Passage.AHEAD: "ahead"}
_DOES = {
    "B1": "Gateway authenticates the sender",
    "B2": "Journal stores the event",
    "B3": "Dispatcher sends it",
    "B4": "Receipt collects the acks",
}


@dataclass(frozen=True, slots=True)
class Station:
    """A stage at the top of the diagram.

    `passage` is passed, stopped or ahead, and `reached` is the same for the line leading to it. `at_x` is its position
    on the time axis.
    """

    x: float
    name: str
    role: str
    passage: str
    reached: str
    summary: str
    detail: str
    at_x: float | None


@dataclass(frozen=True, slots=True)
class Piece:
    """A line (`height` 0) or a phase of an attempt. `label` is empty if it would not fit."""

    x: float
    width: float
    height: float
    kind: str
    title: str
    label: str = ""

    @property
    def end(self) -> float:
        return self.x + self.width


@dataclass(frozen=True, slots=True)
class Sign:
    """An icon for something that happened at one point in time."""

    x: float
    kind: str
    title: str


@dataclass(frozen=True, slots=True)
class Swimlane:
    """One delivery's row. `top` is its upper edge and `y` is the position of its line."""

    top: float
    y: float
    name_x: float
    name: str
    full_name: str
    status_text: str
    is_stopped: bool
    segments: tuple[Piece, ...]
    markers: tuple[Sign, ...]

    def kinds(self) -> Iterator[str]:
        """Yield the kind of every segment and marker."""
        yield from (each.kind for each in self.segments)
        yield from (each.kind for each in self.markers)


@dataclass(frozen=True, slots=True)
class Told:
    """A delivery with its steps and a short status."""

    delivery: Json
    steps: Sequence[Step]
    status_text: str


@dataclass(frozen=True, slots=True)
class Drawing:
    """The complete layout. The line branches into the rows at `trunk_x`, and they rejoin at `closed_x`."""

    height: float
    scale: Scale
    ticks: tuple[Tick, ...]
    stations: tuple[Station, ...]
    swimlanes: tuple[Swimlane, ...]
    swimlanes_end: float
    routed_x: float | None
    accepted_x: float | None
    trunk_x: float | None
    closed_x: float | None
    is_whole: bool
    now_x: float | None
    redriven: int
    kinds: frozenset[str]

    @property
    def shows_phases(self) -> bool:
        """Return whether any attempt is wide enough to show its phases."""
        return any(kind in self.kinds for kind, *_ in PHASES)


def draw(receipt: Json, told: Sequence[Told], now_ms: float) -> Drawing:
    at = {entry["what"]: float(entry["at_ms"]) for entry in reversed(receipt["timeline"])}
    is_moving = any(_is_moving(each.steps) for each in told)
    begin = at.get("routed", at.get("committed", 0.0))
    moments = [*(step.end for each in told for step in each.steps), *at.values(), *([now_ms] if is_moving else ())]
    scale = fitting(begin, max(moments, default=0.0))
    closed_x = scale.x(at["closed"]) if "closed" in at else None
    swimlanes = tuple(_lane(each, number, scale, closed_x) for number, each in enumerate(told))
    swimlanes_end = LANES_Y + LANE_HEIGHT * len(swimlanes)
    return Drawing(
        height=swimlanes_end + BELOW,
        scale=scale,
        ticks=scale.ticks(),
        stations=tuple(_stations(receipt, scale)),
        swimlanes=swimlanes,
        swimlanes_end=swimlanes_end,
        routed_x=_place(scale, at, "routed", "committed"),
        accepted_x=_place(scale, at, "accepted"),
        trunk_x=scale.x(told[0].steps[0].end) if told else None,
        closed_x=closed_x,
        is_whole=str(receipt["outcome"]).startswith("delivered"),
        now_x=scale.x(now_ms) if is_moving else None,
        redriven=len({entry["at_ms"] for entry in receipt["timeline"] if entry["what"] == "redriven"}),
        kinds=frozenset(kind for swimlane in swimlanes for kind in swimlane.kinds()),
    )


def _is_moving(steps: Sequence[Step]) -> bool:
    return steps[-1].mark in (Mark.NEXT, Mark.NOW)


def _place(scale: Scale, at: Mapping[str, float], *whats: str) -> float | None:
    return next((scale.x(at[what]) for what in whats if what in at), None)


def _stations(receipt: Json, scale: Scale) -> Iterator[Station]:
    count = receipt["delivery_count"]
    details = {
        "B1": str(receipt["source"]),
        "B2": str(receipt["journal_pos"]),
        "B3": f"rules v{receipt['rules_version']}, {count} endpoint{'' if count == 1 else 's'}",
        "B4": str(receipt["outcome"] or (f"closes at {count}/{count} acks" if count else "open")),
    }
    for x, boundary in zip(STATIONS, boundaries(receipt), strict=True):
        # A dead letter stops at B3, but any routed event has reached that stage.
        was_reached = boundary.code == "B3" and count > 0
        yield _station(x, boundary, details[boundary.code], scale, was_reached=was_reached)


def _station(x: float, boundary: Boundary, detail: str, scale: Scale, *, was_reached: bool) -> Station:
    is_time = boundary.passage is Passage.PASSED and boundary.at_ms is not None
    return Station(
        x=x,
        name=f"{boundary.code} {boundary.name}",
        role=_DOES[boundary.code],
        passage=_PASSAGES[boundary.passage],
        reached="passed" if was_reached else _PASSAGES[boundary.passage],
        summary=f"+{boundary.said}" if is_time else boundary.said,
        detail=_cut(detail, 28),
        at_x=None if boundary.at_ms is None else scale.x(boundary.at_ms),
    )


def _cut(text: str, most: int) -> str:
    return text if len(text) <= most else text[: most - 1] + "\N{HORIZONTAL ELLIPSIS}"


def _lane(told: Told, number: int, scale: Scale, closed_x: float | None) -> Swimlane:
    top = LANES_Y + LANE_HEIGHT * number
    name = str(told.delivery["consumer"])
    segments = list(_merged(_pieces(told.steps, scale)))
    last = told.steps[-1]
    trunk_x = scale.x(told.steps[0].end)
    name_x = trunk_x + _GAP if trunk_x < WIDTH / 2 else LEFT + _GAP
    room = (RIGHT - _LETTER * (len(told.status_text) + 3) if trunk_x < WIDTH / 2 else trunk_x) - name_x
    if last.mark is Mark.ACKED and closed_x is not None and closed_x > scale.x(last.end):
        at = scale.x(last.end)
        segments.append(Piece(at, closed_x - at, 0.0, "proved", "acked; waiting for the other endpoints"))
    return Swimlane(
        top=top,
        y=top + LANE_LINE,
        name_x=name_x,
        name=_cut(name, max(int(room / _NAME_LETTER), _FEWEST_LETTERS)),
        full_name=name,
        status_text=told.status_text,
        is_stopped=told.delivery["status"] == "dead",
        segments=tuple(segments),
        markers=tuple(_thinned(_signs(told.steps, scale))),
    )


def _pieces(steps: Sequence[Step], scale: Scale) -> Iterator[Piece]:
    for before, step in pairwise(steps):
        if before.mark is Mark.FAILED and before.then is Line.ON_ITS_WAY:
            # The last attempt is followed by the dead-letter record, not by a backoff.
            until_dead = _stretch(before.end, step.start, before.then, "stopped; recorded after", scale)
            yield from (replace(piece, kind="stopped") for piece in until_dead)
        else:
            yield from _stretch(before.end, step.start, before.then, "", scale)
        if step.attempt is not None and step.mark is not None:
            yield from _phases(step, step.attempt, scale)
        else:
            why = str(step.attempt["reason"]) if step.attempt is not None else ""
            yield from _stretch(step.start, step.end, step.line, why or _why(step), scale)


def _why(step: Step) -> str:
    """Return the reason for the current wait, which is the step's first fact."""
    return step.facts[0].removeprefix("waiting: ") if step.line is Line.GATE and step.facts else ""


def _stretch(start: float, end: float, line: Line, why: str, scale: Scale) -> Iterator[Piece]:
    kind = _LINES.get(line)
    x, width = scale.x(start), scale.x(end) - scale.x(start)
    if kind is None or width <= 0:
        return
    label = f"{why or line.value} {span(end - start)}"
    shown = label if kind != "went" and width > _LETTER * (len(label) + 2) else ""
    yield Piece(x, width, 0.0, kind, label, shown)


def _phases(step: Step, attempt: Json, scale: Scale) -> Iterator[Piece]:
    """Yield an attempt's phases in order, or one segment if they are too short to see."""
    title = ", ".join(fact for fact in step.facts if fact)
    start, end = scale.x(step.start), scale.x(step.end)
    if end - start < _ATTEMPT_WIDTH:
        begin = min(start, RIGHT - _ATTEMPT_WIDTH)
        yield Piece(begin, _ATTEMPT_WIDTH, PHASES[-1][3], "attempt", title)
        return
    at = step.start
    for kind, name, field, height in PHASES:
        took = float(attempt[field] or 0.0)
        x, until = scale.x(at), scale.x(min(at + took, step.end))
        if until > x:
            yield Piece(x, until - x, height, kind, f"attempt {attempt['attempt']}: {name} {span(took)}")
        at = min(at + took, step.end)
    if (x := scale.x(at)) < end:
        yield Piece(x, end - x, PHASES[1][3], "rest", title)


def _merged(segments: Iterable[Piece]) -> Iterator[Piece]:
    """Merge overlapping segments, which bounds their number."""
    kept: Piece | None = None
    for piece in segments:
        if kept is not None and piece.end - kept.x < _ATTEMPT_WIDTH + 1:
            end = max(kept.end, piece.end)
            stronger = piece if piece.height > kept.height else kept
            kept = Piece(kept.x, end - kept.x, stronger.height, stronger.kind, stronger.title, stronger.label)
            continue
        if kept is not None:
            yield kept
        kept = piece
    if kept is not None:
        yield kept


def _signs(steps: Sequence[Step], scale: Scale) -> Iterator[Sign]:
    for step in steps:
        kind = _SIGNS.get(step.mark) if step.mark is not None else None
        if kind is not None:
            title = ", ".join((*(fact for fact in step.facts if fact), f"+{span(step.end)}"))
            yield Sign(scale.x(step.end), kind, title)


def _thinned(markers: Iterable[Sign]) -> list[Sign]:
    """Keep the first marker of each kind at each position, and drop superseded markers."""
    kept: list[Sign] = []
    for sign in markers:
        near = [each for each in kept[-len(_SIGNS) :] if sign.x - each.x < _NEAR]
        if any(each.kind == sign.kind for each in near):
            continue
        if near and (near[-1].kind, sign.kind) in _COVERED:
            kept.pop()
        kept.append(sign)
    return _side_by_side(kept)


def _side_by_side(markers: list[Sign]) -> list[Sign]:
    """Shift the earlier of two overlapping markers to the left."""
    moved = markers[-1:]
    for sign in reversed(markers[:-1]):
        follower = moved[0]
        is_covered = follower.x - sign.x < _SIGN and follower.kind != sign.kind
        x = max(follower.x - _SIGN, LEFT) if is_covered else min(sign.x, follower.x)
        if sign.x - x > _MOST_MOVED:
            x = sign.x
        x = min(x, follower.x)
        moved.insert(0, Sign(x, sign.kind, sign.title))
    return moved
