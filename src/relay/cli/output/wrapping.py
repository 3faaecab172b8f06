"""Break text into lines, without changing what a pasted command does.

A shell runs each line as its own command, and the first line of a command can be valid without its `--tenant`. So a
command either stays on one line, or continues after a backslash.
"""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass

from rich.console import Console, ConsoleOptions, RenderResult
from rich.text import Text

from relay.cli.output.escaping import printable
from relay.wording.commands import PROSE_WORD, shell_words

INDENT = 2
_CONTINUATION = " \\"


def words(prose: Text) -> list[Text]:
    """Split prose at its spaces, except those within a command."""
    return [prose[word.start() : word.end()] for word in PROSE_WORD.finditer(prose.plain)]


def wrap(pieces: Iterable[Text], width: int, gap: str = " ", indent: int = 0) -> Iterator[Text]:
    """Wrap pieces into lines without splitting any of them, and indent continuation lines."""
    line, has_pieces = Text(" " * indent), False
    for piece in pieces:
        if has_pieces and line.cell_len + len(gap) + piece.cell_len > width:
            yield line
            line, has_pieces = Text(" " * (indent + INDENT)), False
        line = Text.assemble(line, gap if has_pieces else "", piece)
        has_pieces = True
    yield line


def no_wrap(line: Text) -> Text:
    line.no_wrap, line.overflow = True, "ignore"
    return line


@dataclass(frozen=True)
class ShellCommand:
    """A command that wraps with backslashes, so that it still runs when it is copied from a narrow terminal."""

    command: str

    def __rich_console__(self, _: Console, options: ConsoleOptions) -> RenderResult:
        arguments = map(Text, shell_words(printable(self.command)))
        lines = wrap(arguments, options.max_width - len(_CONTINUATION), indent=INDENT)
        yield no_wrap(Text(f"{_CONTINUATION}\n").join(lines))


@dataclass(frozen=True)
class ScreenText:
    """Prose for a full-screen view, which cuts off a line that is too long."""

    prose: Text

    def __rich_console__(self, _: Console, options: ConsoleOptions) -> RenderResult:
        if self.prose.cell_len <= options.max_width:
            yield self.prose
            return
        for line in wrap(words(self.prose), options.max_width):
            is_long_command = line.cell_len > options.max_width and line.plain.lstrip().startswith("`")
            yield ShellCommand(line.plain.strip()) if is_long_command else line
