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

from relay.cli.output.blocked import next_commands
from relay.cli.output.receipts import headline, status
from relay.cli.output.suggestions import suggest
from relay.cli.output.tables import escaped_text
from relay.wording import exclusions
from relay.wording.disk import HISTORY_OMITTED
from relay.wording.durations import TICKS, format_duration, milliseconds_between, parse_timestamp, with_countdowns
from relay.wording.limits import wait_label
from relay.wording.stages import StageStatus, stages, state_of, timeline_deliveries
from relay.wording.timeline import Interval, Milestone, Step, steps, waits

Json = Mapping[str, Any]

MAX_STEPS = 24
_FIRST_STEPS = 6
"""How many of a delivery's earliest steps are shown if it has more than `MAX_STEPS`. The remaining lines show its
latest steps.
"""

_MIN_DESCRIBED_WAIT_MS = 50.0
"""The shortest wait that gets its own line of text. Shorter waits are only drawn on the timeline."""

_INDENT = 2
_MIN_WIDTH = 20
_STAGE_SYMBOLS = {
    StageStatus.PASSED: ("*", "green"),
    StageStatus.STOPPED: ("!", "bold red"),
    StageStatus.AHEAD: ("o", "dim"),
}

_CHARACTERS: dict[Interval | Milestone, str] = {
    Interval.IN_PROGRESS: "-",
    Interval.BACKOFF: ".",
    Interval.BLOCKED: "~",
    Interval.AWAITING_ACK: ":",
    Milestone.FAILED: "x",
    Milestone.RECEIVED: "o",
    Milestone.ACKED: "*",
    Milestone.CANCELED: "/",
    Milestone.DEAD: "!",
    Milestone.REDRIVEN: "R",
    Milestone.NEXT: ">",
    Milestone.NOW: "|",
}
"""The character for each timeline cell. All are distinguishable without color."""

_STYLES: dict[Interval | Milestone, str] = {
    Milestone.FAILED: "yellow",
    Milestone.ACKED: "green",
    Milestone.DEAD: "bold red",
    Milestone.REDRIVEN: "magenta",
    Milestone.NEXT: "cyan",
    Interval.BLOCKED: "yellow",
}

_Cell = Interval | Milestone


@dataclass(frozen=True)
class ReceiptView:
    """A printable view of a receipt. `attempts` is keyed by delivery ID. An older server gives no `excluded`."""

    receipt: Json
    now: datetime
    attempts: Mapping[str, Sequence[Json]] = field(default_factory=dict)
    excluded: Json | None = None

    def __rich_console__(self, _: Console, options: ConsoleOptions) -> RenderResult:
        """Yield lines that fit the terminal, and prevent the console from wrapping them."""
        for line in render_receipt(self, options.max_width):
            line.no_wrap, line.overflow = True, "ignore"
            yield line


def diagnosis_text(receipt: Json, now: datetime) -> str:
    """Return a receipt's diagnosis and the commands to run, or "" if the server is too old to diagnose."""
    if "diagnosis" not in receipt:
        return ""
    times = (each["next_attempt_at"] for each in receipt["deliveries"])
    text = "".join(part for part, _ in with_countdowns(receipt["diagnosis"]["text"], times, now))
    commands = ", then ".join(next_commands(receipt))
    return f"{text} Run {commands}." if commands else text


def render_receipt(view: ReceiptView, width: int) -> Iterator[Text]:
    width = max(width, _MIN_WIDTH)
    if diagnosis := diagnosis_text(view.receipt, view.now):
        yield from _wrap(escaped_text(diagnosis).split(" "), width, gap=" ")
        yield Text("")
    if view.excluded and not view.receipt["deliveries"]:
        yield from _render_excluded(view.excluded, width)
        yield Text("")
    yield from _wrap(headline(view.receipt).split("  "), width, gap="  ")
    if query := view.receipt.get("query"):
        text = f"query  {query}"
        yield from (escaped_text(text[start : start + width]) for start in range(0, len(text), width))
    yield from _render_stages(view.receipt, width)
    deliveries = timeline_deliveries(view.receipt)
    if deliveries:
        steps_by_delivery = {
            each["id"]: steps(view.receipt, each, view.attempts.get(each["id"], ()), view.now) for each in deliveries
        }
        scale = _Scale(
            width - _INDENT, [step.end for steps in steps_by_delivery.values() for step in steps] + _now(view)
        )
        yield Text("")
        yield from _legend(
            scale, width, {cell for steps in steps_by_delivery.values() for cell in _strip(steps, scale, view)}
        )
        for delivery in deliveries:
            yield Text("")
            yield from _render_delivery(delivery, steps_by_delivery[delivery["id"]], scale, view, width)
    yield from _summarize_rest(view.receipt, deliveries, width)
    if view.excluded and view.excluded["total"] and view.receipt["deliveries"]:
        yield Text("")
        yield from _render_excluded(view.excluded, width)


def _render_excluded(excluded: Json, width: int) -> Iterator[Text]:
    """Render the endpoints that did not get the event, each with its reason."""
    endpoints, total = excluded["data"], excluded["total"]
    if total:
        yield from _wrap(Text(exclusions.heading(total), "bold").split(" "), width, gap=" ")
    for endpoint in endpoints:
        name = escaped_text(f"{endpoint['name']}:", "bold")
        words = escaped_text(exclusions.describe_row(endpoint)).split(" ")
        yield from _wrap([name, *words], width, gap=" ", indent=_INDENT)
    yield from _wrap(Text(exclusions.footnote(len(endpoints), total), "dim").split(" "), width, gap=" ")


@dataclass(frozen=True)
class _Scale:
    """A logarithmic scale from milliseconds to columns, so that both short requests and long waits are visible."""

    width: int
    times_ms: Sequence[float]

    def column(self, milliseconds: float) -> int:
        last = max([10.0, *self.times_ms])
        return round((self.width - 1) * log10(max(milliseconds, 1.0)) / log10(last))

    def ticks(self) -> str:
        """Return the axis labels, skipping any that would overlap."""
        line = ""
        for milliseconds, name in TICKS:
            column = self.column(milliseconds)
            if column + len(name) < self.width and (not line or column > len(line)):
                line = f"{line:<{column}}|{name}"
        return line


def _now(view: ReceiptView) -> list[float]:
    return [_elapsed_ms(view)] if view.receipt["state"] == "open" else []


def _elapsed_ms(view: ReceiptView) -> float:
    return milliseconds_between(parse_timestamp(view.receipt["received_at"]), view.now)


def _render_stages(receipt: Json, width: int) -> Iterator[Text]:
    """Render the event's four stages (B1 to B4), side by side if they fit."""
    cells = [
        (
            f"{each.code} {each.name}",
            f"{_STAGE_SYMBOLS[each.passage][0]} {each.summary}",
            _STAGE_SYMBOLS[each.passage][1],
        )
        for each in stages(receipt)
    ]
    column_width = width // len(cells)
    if max(len(text) for name, summary, _ in cells for text in (name, summary)) + 2 > column_width:
        for name, text, style in cells:
            yield Text.assemble(escaped_text(f"{name:<13}", "bold cyan"), escaped_text(text, style))
        return
    last = cells[-1]
    names = (
        Text.assemble(escaped_text(name, "bold cyan"), f" {'-' * (column_width - len(name) - 2)} ")
        for name, _, _ in cells[:-1]
    )
    yield Text.assemble(*names, escaped_text(last[0], "bold cyan"))
    yield Text.assemble(
        *(escaped_text(f"{text:<{column_width}}", style) for _, text, style in cells[:-1]),
        escaped_text(last[1], last[2]),
    )


def _legend(scale: _Scale, width: int, used_cells: set[_Cell]) -> Iterator[Text]:
    """Render the axis and a legend of the symbols in use."""
    yield escaped_text("time since the request, log scale", "dim")
    yield escaped_text(" " * _INDENT + scale.ticks(), "dim")
    pieces = [
        Text(f"{sign} {each}", _STYLES.get(each, "dim")) for each, sign in _CHARACTERS.items() if each in used_cells
    ]
    yield from _wrap(pieces, width, gap="  ", indent=_INDENT)


def _render_delivery(
    delivery: Json, timeline: Sequence[Step], scale: _Scale, view: ReceiptView, width: int
) -> Iterator[Text]:
    attempts_label = f"{delivery['attempts']} attempt{'' if delivery['attempts'] == 1 else 's'}"
    heading = [escaped_text(delivery["consumer"], "bold"), status(delivery), Text(attempts_label)]
    if delivery["generation"]:
        heading.append(Text(f"resend #{delivery['generation']}"))
    yield from _wrap([*heading, escaped_text(delivery["id"], "dim")], width, gap="  ")
    cells = _strip(timeline, scale, view)
    while cells and cells[-1] is Interval.NOTHING:
        cells.pop()
    yield Text.assemble(" " * _INDENT, *(Text(_CHARACTERS.get(cell, " "), _STYLES.get(cell, "")) for cell in cells))
    yield from _describe_steps(timeline, delivery, width)
    if delivery.get("history_omitted"):
        yield from _wrap(Text(HISTORY_OMITTED, "yellow").split(" "), width, gap=" ", indent=_INDENT)
    if delivery["reason"]:
        text = f"{delivery['reason']} at {delivery['boundary']}"
        yield from _wrap([Text("dead-letter reason"), escaped_text(text, "red")], width, gap="  ", indent=_INDENT)
    if delivery["last_error"] and delivery["status"] != "delivered":
        pieces = [Text("last error "), *escaped_text(delivery["last_error"]).split(" ")]
        yield from _wrap(pieces, width, gap=" ", indent=_INDENT)


def _strip(timeline: Sequence[Step], scale: _Scale, view: ReceiptView) -> list[_Cell]:
    """Return the symbol for each column of a delivery's timeline. If several steps end in one column, the latest is
    shown.
    """
    cells: list[_Cell] = [Interval.NOTHING] * scale.width
    for number, step in enumerate(timeline):
        if number:
            _fill(cells, scale, timeline[number - 1].end, step.start, timeline[number - 1].then)
        _fill(cells, scale, step.start, step.end, step.line)
    if timeline[-1].mark is Milestone.NEXT:
        cells[min(scale.column(_elapsed_ms(view)), scale.width - 1)] = Milestone.NOW
    for step in timeline:
        if step.mark:
            cells[scale.column(step.end)] = step.mark
    return cells


def _fill(cells: list[_Cell], scale: _Scale, start: float, end: float, line: Interval) -> None:
    if line is not Interval.NOTHING and end > start:
        for column in range(scale.column(start), scale.column(end) + 1):
            cells[column] = line


def _describe_steps(timeline: Sequence[Step], delivery: Json, width: int) -> Iterator[Text]:
    """Describe each step and wait of a delivery on its own line. If there are too many lines, omit the middle ones."""
    lines: list[tuple[str, float, tuple[str, ...], str]] = []
    for step, gap, reason in waits(timeline):
        if reason and gap >= _MIN_DESCRIBED_WAIT_MS:
            lines.append((" ", step.start, (f"after {format_duration(gap)} ({reason})",), "dim"))
        if step.facts:
            cell: _Cell = step.mark or step.line
            lines.append((_CHARACTERS.get(cell, " "), step.end, step.facts, _STYLES.get(cell, "")))
    omitted = len(lines) - MAX_STEPS
    for number, (mark, at, facts, style) in enumerate(lines):
        if omitted > 0 and number == _FIRST_STEPS:
            yield from _wrap(
                [Text(f"... {omitted} more:"), escaped_text(suggest("deliveries", "show", delivery["id"]))],
                width,
                " ",
                2,
            )
        if omitted <= 0 or number < _FIRST_STEPS or number >= _FIRST_STEPS + omitted:
            pieces = [
                Text(f"{mark} {'+' + format_duration(at):<10}", style),
                *(escaped_text(fact, style) for fact in facts if fact),
            ]
            yield from _wrap(pieces, width, gap="  ", indent=_INDENT)


def _summarize_rest(receipt: Json, deliveries: Sequence[Json], width: int) -> Iterator[Text]:
    """Summarize, by state, the receipt's deliveries that are not drawn with a timeline."""
    shown = {each["id"] for each in deliveries}
    rest = [each for each in receipt["deliveries"] if each["id"] not in shown]
    if rest:
        kinds = Counter((state_of(each), wait_label(each)) for each in rest)
        text = ", ".join(
            f"{count} {kind}" + (f" ({reason})" if reason else "") for (kind, reason), count in kinds.items()
        )
        yield Text("")
        yield from _wrap(escaped_text(f"and {len(rest)} more endpoints: {text}").split(" "), width, gap=" ")


def _wrap(pieces: Iterable[Text], width: int, gap: str, indent: int = 0) -> Iterator[Text]:
    """Wrap pieces into lines without splitting any of them, and indent continuation lines."""
    line, used = Text(" " * indent), False
    for piece in pieces:
        if used and line.cell_len + len(gap) + piece.cell_len > width:
            yield line
            line, used = Text(" " * (indent + _INDENT)), False
        line = Text.assemble(line, gap if used else "", piece)
        used = True
    yield line
