"""An event's line as a picture: through the four boundaries, and to scale in time to each of its consumers.

Owns where everything lies, in the units of the picture; how it looks is the style sheet's. Pure: from the story to
numbers and words. Invariants: time runs from left to right and never back; whatever belongs to a lane lies inside of
it; and the picture is bounded, however many consumers and attempts there are.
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
"""How wide the picture is."""

STATIONS = (40.0, 280.0, 520.0, 760.0)
STATION_Y, LEADER_Y, AXIS_Y, LANES_Y = 66.0, 158.0, 196.0, 214.0
LANE_HEIGHT, LANE_LINE, LANE_NAME, LANE_WORDS = 70.0, 50.0, 20.0, 40.0
BELOW = 44.0

_LETTER = 7.8
"""How wide a letter of the small writing is."""

_NEAR, _ATTEMPT_WIDTH = 9.0, 3.0
"""Signs of one kind that are nearer than this are one sign; an attempt is at least so wide."""

_SIGN, _MOST_MOVED = 15.0, 30.0
"""How wide a sign is, and how far from its time it may stand so that the next one does not cover it."""

_NAME_LETTER, _FEWEST_LETTERS, _GAP = 8.8, 12, 9.0
"""How wide a letter of a consumer's name is, how many of them stand there at least, and how far from the line."""

PHASES = (
    ("wait", "claimed for", "wait_ms", 4.0),
    ("connect", "connect", "connect_ms", 9.0),
    ("send", "send", "send_ms", 14.0),
    ("first-byte", "first byte", "first_byte_ms", 20.0),
)
"""The phases of an attempt: their class, name and field, and how high they are drawn: they are told apart by that."""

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
"""Signs of which the second says enough where both stand in one place."""

_PASSAGES = {Passage.PASSED: "passed", Passage.STOPPED: "stopped", Passage.AHEAD: "ahead"}
_DOES = {
    "B1": "Gateway checks the sender",
    "B2": "Journal keeps the event",
    "B3": "Dispatcher sends it on",
    "B4": "Receipt collects the acks",
}


@dataclass(frozen=True, slots=True)
class Station:
    """A boundary on the line at the top: `passage` is passed, stopped or ahead, `reached` the same of the way to it;
    `at_x` is its place in time."""

    x: float
    name: str
    does: str
    passage: str
    reached: str
    said: str
    detail: str
    at_x: float | None


@dataclass(frozen=True, slots=True)
class Piece:
    """A stretch of a lane: a line (`height` 0) or a phase of an attempt; `words` stand above where there is room."""

    x: float
    width: float
    height: float
    kind: str
    title: str
    words: str = ""

    @property
    def end(self) -> float:
        """Where it ends."""
        return self.x + self.width


@dataclass(frozen=True, slots=True)
class Sign:
    """What happened at an instant."""

    x: float
    kind: str
    title: str


@dataclass(frozen=True, slots=True)
class Lane:
    """One consumer's part; `top` is its upper edge, `y` the height of its line."""

    top: float
    y: float
    name_x: float
    name: str
    full_name: str
    standing: str
    is_stopped: bool
    pieces: tuple[Piece, ...]
    signs: tuple[Sign, ...]

    def kinds(self) -> Iterator[str]:
        """What occurs in it."""
        yield from (each.kind for each in self.pieces)
        yield from (each.kind for each in self.signs)


@dataclass(frozen=True, slots=True)
class Told:
    """A delivery with the steps of its lane, and how it stands in a few words."""

    delivery: Json
    steps: Sequence[Step]
    standing: str


@dataclass(frozen=True, slots=True)
class Drawing:
    """The picture. `trunk_x` is where the line goes down to the lanes, `closed_x` where they meet again."""

    height: float
    scale: Scale
    ticks: tuple[Tick, ...]
    stations: tuple[Station, ...]
    lanes: tuple[Lane, ...]
    lanes_end: float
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
        """Whether the phases of any attempt are long enough to be seen."""
        return any(kind in self.kinds for kind, *_ in PHASES)


def draw(receipt: Json, told: Sequence[Told], now_ms: float) -> Drawing:
    """The picture of a receipt with the lanes that are told."""
    at = {entry["what"]: float(entry["at_ms"]) for entry in reversed(receipt["timeline"])}
    is_moving = any(_is_moving(each.steps) for each in told)
    begin = at.get("routed", at.get("committed", 0.0))
    moments = [*(step.end for each in told for step in each.steps), *at.values(), *([now_ms] if is_moving else ())]
    scale = fitting(begin, max(moments, default=0.0))
    closed_x = scale.x(at["closed"]) if "closed" in at else None
    lanes = tuple(_lane(each, number, scale, closed_x) for number, each in enumerate(told))
    lanes_end = LANES_Y + LANE_HEIGHT * len(lanes)
    return Drawing(
        height=lanes_end + BELOW,
        scale=scale,
        ticks=scale.ticks(),
        stations=tuple(_stations(receipt, scale)),
        lanes=lanes,
        lanes_end=lanes_end,
        routed_x=_place(scale, at, "routed", "committed"),
        accepted_x=_place(scale, at, "accepted"),
        trunk_x=scale.x(told[0].steps[0].end) if told else None,
        closed_x=closed_x,
        is_whole=str(receipt["outcome"]).startswith("delivered"),
        now_x=scale.x(now_ms) if is_moving else None,
        redriven=len({entry["at_ms"] for entry in receipt["timeline"] if entry["what"] == "redriven"}),
        kinds=frozenset(kind for lane in lanes for kind in lane.kinds()),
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
        "B3": f"rules v{receipt['rules_version']}, {count} consumer{'' if count == 1 else 's'}",
        "B4": str(receipt["outcome"] or (f"closes at {count}/{count} acks" if count else "open")),
    }
    for x, boundary in zip(STATIONS, boundaries(receipt), strict=True):
        # a dead letter stops at B3, but the event has come there if it was routed to anybody
        was_reached = boundary.code == "B3" and count > 0
        yield _station(x, boundary, details[boundary.code], scale, was_reached=was_reached)


def _station(x: float, boundary: Boundary, detail: str, scale: Scale, *, was_reached: bool) -> Station:
    is_time = boundary.passage is Passage.PASSED and boundary.at_ms is not None
    return Station(
        x=x,
        name=f"{boundary.code} {boundary.name}",
        does=_DOES[boundary.code],
        passage=_PASSAGES[boundary.passage],
        reached="passed" if was_reached else _PASSAGES[boundary.passage],
        said=f"+{boundary.said}" if is_time else boundary.said,
        detail=_cut(detail, 28),
        at_x=None if boundary.at_ms is None else scale.x(boundary.at_ms),
    )


def _cut(text: str, most: int) -> str:
    return text if len(text) <= most else text[: most - 1] + "\N{HORIZONTAL ELLIPSIS}"


def _lane(told: Told, number: int, scale: Scale, closed_x: float | None) -> Lane:
    top = LANES_Y + LANE_HEIGHT * number
    name = str(told.delivery["consumer"])
    pieces = list(_merged(_pieces(told.steps, scale)))
    last = told.steps[-1]
    trunk_x = scale.x(told.steps[0].end)
    name_x = trunk_x + _GAP if trunk_x < WIDTH / 2 else LEFT + _GAP
    room = (RIGHT - _LETTER * (len(told.standing) + 3) if trunk_x < WIDTH / 2 else trunk_x) - name_x
    if last.mark is Mark.ACKED and closed_x is not None and closed_x > scale.x(last.end):
        at = scale.x(last.end)
        pieces.append(Piece(at, closed_x - at, 0.0, "proved", "acked; the receipt waits for the others"))
    return Lane(
        top=top,
        y=top + LANE_LINE,
        name_x=name_x,
        name=_cut(name, max(int(room / _NAME_LETTER), _FEWEST_LETTERS)),
        full_name=name,
        standing=told.standing,
        is_stopped=told.delivery["status"] == "dead",
        pieces=tuple(pieces),
        signs=tuple(_thinned(_signs(told.steps, scale))),
    )


def _pieces(steps: Sequence[Step], scale: Scale) -> Iterator[Piece]:
    for before, step in pairwise(steps):
        if before.mark is Mark.FAILED and before.then is Line.ON_ITS_WAY:
            # no backoff follows a last attempt, only the record of its dead letter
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
    """What a delivery waits for now, which its last step says first."""
    return step.facts[0].removeprefix("waits: ") if step.line is Line.GATE and step.facts else ""


def _stretch(start: float, end: float, line: Line, why: str, scale: Scale) -> Iterator[Piece]:
    kind = _LINES.get(line)
    x, width = scale.x(start), scale.x(end) - scale.x(start)
    if kind is None or width <= 0:
        return
    words = f"{why or line.value} {span(end - start)}"
    shown = words if kind != "went" and width > _LETTER * (len(words) + 2) else ""
    yield Piece(x, width, 0.0, kind, words, shown)


def _phases(step: Step, attempt: Json, scale: Scale) -> Iterator[Piece]:
    """An attempt's phases one after the other; as one where they are too short to be seen."""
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


def _merged(pieces: Iterable[Piece]) -> Iterator[Piece]:
    """Pieces that lie in the same place as one, so that there are no more of them than can be seen."""
    kept: Piece | None = None
    for piece in pieces:
        if kept is not None and piece.end - kept.x < _ATTEMPT_WIDTH + 1:
            end = max(kept.end, piece.end)
            stronger = piece if piece.height > kept.height else kept
            kept = Piece(kept.x, end - kept.x, stronger.height, stronger.kind, stronger.title, stronger.words)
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


def _thinned(signs: Iterable[Sign]) -> list[Sign]:
    """Of signs in one place the first of each kind, and none that another one covers."""
    kept: list[Sign] = []
    for sign in signs:
        near = [each for each in kept[-len(_SIGNS) :] if sign.x - each.x < _NEAR]
        if any(each.kind == sign.kind for each in near):
            continue
        if near and (near[-1].kind, sign.kind) in _COVERED:
            kept.pop()
        kept.append(sign)
    return _side_by_side(kept)


def _side_by_side(signs: list[Sign]) -> list[Sign]:
    """Signs of different kinds that would cover each other, the earlier one moved to the left by its width."""
    moved = signs[-1:]
    for sign in reversed(signs[:-1]):
        follower = moved[0]
        is_covered = follower.x - sign.x < _SIGN and follower.kind != sign.kind
        x = max(follower.x - _SIGN, LEFT) if is_covered else min(sign.x, follower.x)
        if sign.x - x > _MOST_MOVED:
            x = sign.x
        x = min(x, follower.x)
        moved.insert(0, Sign(x, sign.kind, sign.title))
    return moved
