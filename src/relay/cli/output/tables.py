"""Render tables and colored text on a terminal.

Untrusted text is escaped and never interpreted as markup. Terminals without color or UTF-8 show the same words. IDs,
URLs, names and times are never split across lines, so that users can copy them.

A list that is too wide keeps one row per item by shortening and omitting columns. An ID that Relay generated is never
shortened. If a name identifies the item too, the ID column is omitted before any name, URL or state is shortened.
"""

from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from rich import box
from rich.console import Console, ConsoleOptions, RenderableType, RenderResult
from rich.table import Table
from rich.text import Text

from relay.cli.output.escaping import printable
from relay.cli.output.streams import Streams
from relay.cli.output.wrapping import no_wrap

type Columns[Item: Mapping[str, object]] = Mapping[str, Callable[[Item], object]]
"""The title of each column, with the function that returns an item's value in it."""

EMPTY_CELL = "-"

_GAP = 2
"""Spaces between table columns."""

FITTED_WIDTH = 100
"""The narrowest terminal in which a list's columns are shortened and omitted. A narrower one gets a block per item."""

_MIN_SHORTENED = 14
"""Columns are omitted before any is shortened to less than this width."""


def show(streams: Streams, *renderables: RenderableType) -> None:
    """Print renderables to stdout, leaving it to the terminal to wrap long lines."""
    with streams.writing() as out:
        console = Console(file=out, highlight=False, markup=False, emoji=False)
        for renderable in renderables:
            if isinstance(renderable, Text):
                console.print(renderable, soft_wrap=True)
            else:
                console.print(renderable, crop=False)


def escaped_text(text: object, style: str = "") -> Text:
    return Text(printable(str(text)), style=style)


@dataclass(frozen=True)
class ResponsiveTable:
    """A table that adapts to the terminal's width. If its columns cannot fit, each row becomes a `KeyValueList`.

    The docstring of the function `table` explains the fields from `wrappable` on.
    """

    columns: Sequence[str]
    rows: Sequence[Sequence[Text]]
    wrappable: Collection[str]
    fallback: RenderableType | None
    shorten: Collection[str] = ()
    omit: Sequence[str] = ()
    ids: Sequence[str] = ()

    def __rich_console__(self, _: Console, options: ConsoleOptions) -> RenderResult:
        if self.shorten and options.max_width >= FITTED_WIDTH:
            yield self._fitted(options.max_width, ellipsis="..." if options.ascii_only else "…")._table()
        elif self._min_width() <= options.max_width:
            yield self._table()
        elif self.fallback is not None:
            yield self.fallback
        else:
            for row in self.rows:
                yield KeyValueList([(name, cell) for name, cell in zip(self.columns, row, strict=True) if cell.plain])
                yield Text("")

    def _fitted(self, width: int, ellipsis: str) -> ResponsiveTable:
        """Return a table with one line per row, whose cells are cut to the fitted widths."""
        widths = self._fitted_widths(width)
        rows = []
        for row in self.rows:
            cells = dict(zip(self.columns, row, strict=True))
            rows.append([_shortened(cells[name], limit, ellipsis) for name, limit in widths.items()])
        return ResponsiveTable(list(widths), rows, wrappable=(), fallback=None)

    def _fitted_widths(self, available: int) -> dict[str, int]:
        """Return the width of each column that is kept. Each step below stops as soon as the table can fit."""
        widths = self._full_widths()
        # A minor column is one that may be both shortened and omitted.
        minor = [name for name in self.omit if name in self.shorten]

        # Drop ID columns, unless shortening the minor columns would be enough.
        spare = sum(_spare_width(name, widths[name]) for name in minor if name in widths)
        for name in self.ids:
            if _total_width(widths) - spare > available:
                widths.pop(name, None)

        # Drop the columns that may be omitted, unless shortening all columns would be enough.
        for name in self.omit:
            if _total_width(self._capped(widths, _MIN_SHORTENED)) > available:
                widths.pop(name, None)

        # The first step assumed that the minor columns shrink, so shorten them before names, URLs and states.
        if self.ids:
            for name in minor:
                excess = _total_width(widths) - available
                if name in widths and excess > 0:
                    widths[name] -= min(_spare_width(name, widths[name]), excess)

        # Shorten the widest columns.
        for cap in range(available, 0, -1):
            capped = self._capped(widths, cap)
            if _total_width(capped) <= available:
                return capped
        return self._capped(widths, _MIN_SHORTENED)

    def _full_widths(self) -> dict[str, int]:
        widths = {}
        for number, name in enumerate(self.columns):
            widths[name] = max([len(name), *(row[number].cell_len for row in self.rows)])
        return widths

    def _capped(self, widths: Mapping[str, int], cap: int) -> dict[str, int]:
        """Limit the columns that may be shortened to `cap`, or to the width of their title if that is more."""
        capped = dict(widths)
        for name, width in widths.items():
            if name in self.shorten:
                capped[name] = min(width, max(cap, len(name)))
        return capped

    def _min_width(self) -> int:
        """Return the minimum width at which no value has to be split."""
        widths = []
        for number, column in enumerate(self.columns):
            cells = [Text(column), *(row[number] for row in self.rows)]
            if column in self.wrappable:
                cells = [Text(word) for cell in cells for word in cell.plain.split()]
            widths.append(max((cell.cell_len for cell in cells), default=0))
        return sum(widths) + _GAP * (len(widths) - 1)

    def _table(self) -> Table:
        padding = (0, _GAP - 1, 0, 0)  # The box style adds one more space between columns.
        rich_table = Table(box=box.SIMPLE_HEAD, show_edge=False, pad_edge=False, padding=padding, header_style="bold")
        for column in self.columns:
            rich_table.add_column(column, no_wrap=column not in self.wrappable)
        for row in self.rows:
            rich_table.add_row(*(cell if cell.plain else _cell(None) for cell in row))
        return rich_table


def _total_width(widths: Mapping[str, int]) -> int:
    return sum(widths.values()) + _GAP * (len(widths) - 1)


def _spare_width(title: str, width: int) -> int:
    """Return by how much a column can be shortened."""
    return max(width - max(_MIN_SHORTENED, len(title)), 0)


@dataclass(frozen=True)
class KeyValueList:
    """A list of names and values, one pair per line. A value that does not fit moves to its own line."""

    pairs: Sequence[tuple[str, Text]]

    def __rich_console__(self, _: Console, options: ConsoleOptions) -> RenderResult:
        width = max((Text(name).cell_len for name, _ in self.pairs), default=0)
        for name, value in self.pairs:
            label = escaped_text(name.ljust(width), "dim")
            if width + _GAP + value.cell_len <= options.max_width:
                yield no_wrap(Text.assemble(label, " " * _GAP, value))
            else:
                yield no_wrap(escaped_text(name, "dim"))
                yield no_wrap(Text.assemble(" " * _GAP, value))


def table(
    columns: Sequence[str],
    rows: Iterable[Sequence[object]],
    *,
    wrappable: Collection[str] = (),
    optional: Collection[str] = (),
    fallback: RenderableType | None = None,
    shorten: Collection[str] = (),
    omit: Sequence[str] = (),
    ids: Sequence[str] = (),
) -> ResponsiveTable:
    """Build a table. Cells that are already `Text` keep their style.

    Columns in `wrappable` may wrap between words. Columns in `optional` are omitted if they are empty in every row.
    `fallback` replaces the default layout for narrow terminals.

    To keep each row on one line, name the columns whose values may be cut in `shorten`, and the columns that may be
    left out in `omit`, least important first. The columns in `ids` are left out before a name or URL is cut.
    """
    cells = [_row_cells(row) for row in rows]
    kept = []
    for number, column in enumerate(columns):
        has_values = any(row[number].plain for row in cells)
        if has_values or column not in optional:
            kept.append(number)
    return ResponsiveTable(
        [columns[number] for number in kept],
        [[row[number] for number in kept] for row in cells],
        wrappable,
        fallback,
        shorten,
        omit,
        ids,
    )


def show_list[Item: Mapping[str, object]](
    streams: Streams,
    items: Sequence[Item],
    empty: str,
    columns: Columns[Item],
    **layout: Any,  # noqa: ANN401 - the options of `table`
) -> None:
    """Print the items as JSON or as a table. Instead of a table without rows, print the message `empty`."""
    if streams.json:
        streams.document(items)
    elif not items:
        streams.hint(empty)
    else:
        rows = [_row_values(item, columns) for item in items]
        show(streams, table(list(columns), rows, **layout))


def _row_values[Item: Mapping[str, object]](item: Item, columns: Columns[Item]) -> list[object]:
    return [value_of(item) for value_of in columns.values()]


def show_fields(streams: Streams, document: object, fields: Mapping[str, object]) -> None:
    """Print `document` as JSON, or `fields` as text."""
    if streams.json:
        streams.document(document)
    else:
        show(streams, key_values(fields.items()))


def key_values(pairs: Iterable[tuple[str, object]]) -> KeyValueList:
    return KeyValueList([(printable(name), _cell(None if value == "" else value)) for name, value in pairs])


def _row_cells(row: Sequence[object]) -> list[Text]:
    """Convert a row's values to cells. None stays blank until rendering, so that empty cells can be left out."""
    return [_cell("" if value is None else value) for value in row]


def _cell(value: object) -> Text:
    if isinstance(value, Text):
        return value
    if isinstance(value, bool):
        return Text("true" if value else "false")
    return escaped_text(EMPTY_CELL if value is None else value)


def _shortened(cell: Text, width: int, ellipsis: str) -> Text:
    if cell.cell_len <= width:
        return cell
    start = cell.copy()
    start.truncate(max(width - len(ellipsis), 0), overflow="crop")
    return start.append(ellipsis)
