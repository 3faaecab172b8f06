"""Options and help that several commands share.

Owns `--json`, `--text`, numbers and the shape of an example in a command's help.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from math import isfinite
from typing import Any, TypeVar

import click

from relay.cli.output.streams import Streams

F = TypeVar("F", bound=Callable[..., Any])


class Finite(click.FloatRange):
    """A number in a range. Click's own lets `nan` into every range, and `inf` into one without an end."""

    def convert(self, value: float, param: click.Parameter | None, ctx: click.Context | None) -> float:
        """The number. Raises `click.BadParameter`."""
        number: float = super().convert(value, param, ctx)
        if not isfinite(number):
            self.fail(f"{value} is not a finite number.", param, ctx)
        return number


def json_option(command: F) -> F:
    """Add `--json`: output for a program although stdout is a terminal."""

    def choose(ctx: click.Context, _: click.Parameter, wanted: bool) -> None:
        if wanted:
            ctx.find_object(Streams).json_asked = True  # type: ignore[union-attr]  # main puts it there

    option = click.option(
        "--json", is_flag=True, expose_value=False, is_eager=True, callback=choose, help="Print JSON on a terminal too."
    )
    return option(command)


def text_option(command: F) -> F:
    """Add `--text`: output for a person although stdout is no terminal."""

    def choose(ctx: click.Context, _: click.Parameter, wanted: bool) -> None:
        if wanted:
            ctx.find_object(Streams).text_asked = True  # type: ignore[union-attr]  # main puts it there

    option = click.option(
        "--text",
        is_flag=True,
        expose_value=False,
        is_eager=True,
        callback=choose,
        help="Draw on a pipe too, in plain lines of 80 columns, or as many as COLUMNS says.",
    )
    return option(command)


def example(*lines: str) -> str:
    """The end of a command's help. Lines stay as they are, ready to be pasted."""
    return "\b\nExample:\n" + "\n".join(f"  {line}" for line in lines)


def pairs(texts: Iterable[str], separator: str, what: str) -> dict[str, str]:
    """Read `NAME<separator>VALUE` texts. Raises `click.BadParameter` for one without the separator."""
    read = {}
    for text in texts:
        name, found, value = text.partition(separator)
        if not found or not name.strip():
            raise click.BadParameter(f"{text!r} is not of the form {what}.")
        read[name.strip()] = value.strip()
    return read


def workers_option(command: F) -> F:
    """Add `--workers`: how many processes of a kind."""
    option = click.option(
        "--workers", type=click.IntRange(1, 64), metavar="N", help="Worker processes of each kind [RELAY_WORKERS]."
    )
    return option(command)
