"""Draw a receipt as text: its progress through the stages, and a timeline for each endpoint. This module does no I/O.

The output is readable without color and is ASCII except for names. Untrusted text is escaped. The length is bounded
regardless of the number of endpoints and attempts. Values that users copy, such as IDs, are never split across lines.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime
from math import log10
from typing import Any

from rich.console import Console, ConsoleOptions, RenderResult
from rich.text import Text

from relay.cli.output.blocked import Commands
from relay.cli.output.receipts import headline, status
from relay.cli.output.tables import words
from relay.web.story.durations import TICKS, between, read_instant, span
from relay.web.story.explanation import why
from relay.web.story.stages import Passage, boundaries, with_lanes
from relay.web.story.timeline import Line, Mark, Step, steps, waits

Json = Mapping[str, Any]

MOST_STEPS = 24
_FIRST_STEPS = 6
"""Maximum lines per delivery, and how many of them show its first steps."""

_WORTH_TELLING = 50.0
"""Waits shorter than this are drawn but not described."""

_INDENT = 2
_NARROWEST = 20
_PASSAGES = {Passage.PASSED: ("*", "green"), Passage.STOPPED: ("!", "bold red"), Passage.AHEAD: ("o", "dim")}

_CHARACTERS: dict[Line | Mark, str] = {
    Line.ON_ITS_WAY: "-",
    Line.BACKOFF: ".",
    Line.GATE: "~",
    Line.AWAITED: ":",
    Mark.FAILED: "x",
    Mark.RECEIVED: "o",
    Mark.ACKED: "*",
    Mark.DEAD: "!",
    Mark.REDRIVEN: "R",
    Mark.NEXT: ">",
    Mark.NOW: "|",
}
"""The character for each timeline cell. All are distinguishable without color."""

_STYLES: dict[Line | Mark, str] = {
    Mark.FAILED: "yellow",
    Mark.ACKED: "green",
    Mark.DEAD: "bold red",
    Mark.REDRIVEN: "magenta",
    Mark.NEXT: "cyan",
    Line.GATE: "yellow",
}

_Cell = Line | Mark


@dataclass(frozen=True)
class Story:
    """A renderable receipt, with the attempts of its displayed deliveries and any fetched endpoints, both by ID."""

    receipt: Json
    now: datetime
    attempts: Mapping[str, Sequence[Json]] = field(default_factory=dict)
    endpoints: Mapping[str, Json] = field(default_factory=dict)

    def __rich_console__(self, _: Console, options: ConsoleOptions) -> RenderResult:
        """Yield lines that fit the terminal, and prevent the console from wrapping them."""
        for line in drawn(self, options.max_width):
            line.no_wrap, line.overflow = True, "ignore"
            yield line


def drawn(story: Story, width: int) -> Iterator[Text]:
    """Yield the receipt's lines for a terminal of the given width."""
    width = max(width, _NARROWEST)
    yield from _packed(headline(story.receipt).split("  "), width, gap="  ")
    yield from _packed(words(why(story.receipt, story.endpoints, story.now, Commands())).split(" "), width, gap=" ")
    yield Text("")
    yield from _boundaries(story.receipt, width)
    lanes = with_lanes(story.receipt)
    if lanes:
        told = {each["id"]: steps(story.receipt, each, story.attempts.get(each["id"], ()), story.now) for each in lanes}
        scale = _Scale(width - _INDENT, [step.end for lane in told.values() for step in lane] + _now(story))
        yield Text("")
        yield from _legend(scale, width, {cell for lane in told.values() for cell in _strip(lane, scale, story)})
        for lane in lanes:
            yield Text("")
            yield from _lane(lane, told[lane["id"]], scale, story, width)
    yield from _rest(story.receipt, lanes, width)


@dataclass(frozen=True)
class _Scale:
    """A logarithmic scale from milliseconds to columns, so that both short requests and long waits are visible."""

    width: int
    moments: Sequence[float]

    def column(self, milliseconds: float) -> int:
        last = max([10.0, *self.moments])
        return round((self.width - 1) * log10(max(milliseconds, 1.0)) / log10(last))

    def ticks(self) -> str:
        """Return the axis labels, skipping any that would overlap."""
        line = ""
        for milliseconds, name in TICKS:
            column = self.column(milliseconds)
            if column + len(name) < self.width and (not line or column > len(line)):
                line = f"{line:<{column}}|{name}"
        return line


def _now(story: Story) -> list[float]:
    return [_here(story)] if story.receipt["state"] == "open" else []


def _here(story: Story) -> float:
    return between(read_instant(story.receipt["received_at"]), story.now)


def _boundaries(receipt: Json, width: int) -> Iterator[Text]:
    """Render the four stages, side by side if they fit."""
    cells = [
        (f"{each.code} {each.name}", f"{_PASSAGES[each.passage][0]} {each.said}", _PASSAGES[each.passage][1])
        for each in boundaries(receipt)
    ]
    wide = width // len(cells)
    if max(len(text) for name, said, _ in cells for text in (name, said)) + 2 > wide:
        for name, said, style in cells:
            yield Text.assemble(words(f"{name:<11}", "bold cyan"), words(said, style))
        return
    last = cells[-1]
    names = (Text.assemble(words(name, "bold cyan"), f" {'-' * (wide - len(name) - 2)} ") for name, _, _ in cells[:-1])
    yield Text.assemble(*names, words(last[0], "bold cyan"))
    yield Text.assemble(
        *(words(f"{said:<{wide}}", style) for _, said, style in cells[:-1]),
        words(last[1], last[2]),
    )


def _legend(scale: _Scale, width: int, drawn_as: set[_Cell]) -> Iterator[Text]:
    """Render the axis and a legend of the symbols in use."""
    yield words("time since the request, log scale", "dim")
    yield words(" " * _INDENT + scale.ticks(), "dim")
    pieces = [
        Text(f"{sign} {each}", _STYLES.get(each, "dim")) for each, sign in _CHARACTERS.items() if each in drawn_as
    ]
    yield from _packed(pieces, width, gap="  ", indent=_INDENT)


def _lane(delivery: Json, told: Sequence[Step], scale: _Scale, story: Story, width: int) -> Iterator[Text]:
    made = f"{delivery['attempts']} attempt{'' if delivery['attempts'] == 1 else 's'}"
    about = [words(delivery["consumer"], "bold"), status(delivery), Text(made)]
    if delivery["generation"]:
        about.append(Text(f"generation {delivery['generation']}"))
    yield from _packed([*about, words(delivery["id"], "dim")], width, gap="  ")
    cells = _strip(told, scale, story)
    while cells and cells[-1] is Line.NOTHING:
        cells.pop()
    yield Text.assemble(" " * _INDENT, *(Text(_CHARACTERS.get(cell, " "), _STYLES.get(cell, "")) for cell in cells))
    yield from _told(told, delivery, width)
    if delivery["reason"]:
        said = f"{delivery['reason']} at {delivery['boundary']}"
        yield from _packed([Text("dead-letter reason"), words(said, "red")], width, gap="  ", indent=_INDENT)
    if delivery["last_error"] and delivery["status"] != "delivered":
        pieces = [Text("last error "), *words(delivery["last_error"]).split(" ")]
        yield from _packed(pieces, width, gap=" ", indent=_INDENT)


def _strip(told: Sequence[Step], scale: _Scale, story: Story) -> list[_Cell]:
    """Lay out a delivery's timeline. Marks overwrite lines, and a later mark overwrites an earlier one."""
    cells: list[_Cell] = [Line.NOTHING] * scale.width
    for number, step in enumerate(told):
        if number:
            _fill(cells, scale, told[number - 1].end, step.start, told[number - 1].then)
        _fill(cells, scale, step.start, step.end, step.line)
    if told[-1].mark is Mark.NEXT:
        cells[min(scale.column(_here(story)), scale.width - 1)] = Mark.NOW
    for step in told:
        if step.mark:
            cells[scale.column(step.end)] = step.mark
    return cells


def _fill(cells: list[_Cell], scale: _Scale, start: float, end: float, line: Line) -> None:
    if line is not Line.NOTHING and end > start:
        for column in range(scale.column(start), scale.column(end) + 1):
            cells[column] = line


def _told(told: Sequence[Step], delivery: Json, width: int) -> Iterator[Text]:
    """Describe each step and wait on its own line. If there are too many, omit the middle."""
    lines: list[tuple[str, float, tuple[str, ...], str]] = []
    for step, gap, reason in waits(told):
        if reason and gap >= _WORTH_TELLING:
            lines.append((" ", step.start, (f"after {span(gap)} ({reason})",), "dim"))
        if step.facts:
            cell: _Cell = step.mark or step.line
            lines.append((_CHARACTERS.get(cell, " "), step.end, step.facts, _STYLES.get(cell, "")))
    left = len(lines) - MOST_STEPS
    for number, (mark, at, facts, style) in enumerate(lines):
        if left > 0 and number == _FIRST_STEPS:
            yield from _packed([Text(f"... {left} more:"), words(f"relay deliveries {delivery['id']}")], width, " ", 2)
        if left <= 0 or number < _FIRST_STEPS or number >= _FIRST_STEPS + left:
            pieces = [Text(f"{mark} {'+' + span(at):<10}", style), *(words(fact, style) for fact in facts if fact)]
            yield from _packed(pieces, width, gap="  ", indent=_INDENT)


def _rest(receipt: Json, lanes: Sequence[Json], width: int) -> Iterator[Text]:
    """Count the deliveries that have no timeline of their own."""
    shown = {each["id"] for each in lanes}
    rest = [each for each in receipt["deliveries"] if each["id"] not in shown]
    if rest:
        kinds = Counter((each["status"], each["waiting_for"]) for each in rest)
        said = ", ".join(f"{count} {kind}" + (f" ({gate})" if gate else "") for (kind, gate), count in kinds.items())
        yield Text("")
        yield from _packed(words(f"and {len(rest)} more endpoints: {said}").split(" "), width, gap=" ")


def _packed(pieces: Iterable[Text], width: int, gap: str, indent: int = 0) -> Iterator[Text]:
    """Wrap pieces into lines without splitting any of them, and indent continuation lines."""
    line, used = Text(" " * indent), False
    for piece in pieces:
        if used and line.cell_len + len(gap) + piece.cell_len > width:
            yield line
            line, used = Text(" " * (indent + _INDENT)), False
        line = Text.assemble(line, gap if used else "", piece)
        used = True
    yield line
