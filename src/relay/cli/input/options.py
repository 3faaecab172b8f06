"""Options and help formatting that several commands share."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from math import isfinite
from pathlib import Path
from typing import Any, TypeVar

import click

from relay.cli.output.streams import Streams

F = TypeVar("F", bound=Callable[..., Any])


class FiniteFloat(click.FloatRange):
    """A `FloatRange` that also rejects `nan` and `inf`."""

    def convert(self, value: float, param: click.Parameter | None, ctx: click.Context | None) -> float:
        number: float = super().convert(value, param, ctx)
        if not isfinite(number):
            self.fail(f"{value} is not a finite number.", param, ctx)
        return number


def json_option(command: F) -> F:
    """Add `--json`, which forces JSON output on a terminal."""

    def choose(ctx: click.Context, _: click.Parameter, enabled: bool) -> None:
        if enabled:
            ctx.find_object(Streams).json_requested = True  # type: ignore[union-attr] # main() always provides it

    option = click.option(
        "--json",
        is_flag=True,
        expose_value=False,
        is_eager=True,
        callback=choose,
        help="Print JSON, even on a terminal.",
    )
    return option(command)


def text_option(command: F) -> F:
    """Add `--text`, which forces human-readable output when stdout is not a terminal."""

    def choose(ctx: click.Context, _: click.Parameter, enabled: bool) -> None:
        if enabled:
            ctx.find_object(Streams).text_requested = True  # type: ignore[union-attr] # main() always provides it

    option = click.option(
        "--text",
        is_flag=True,
        expose_value=False,
        is_eager=True,
        callback=choose,
        help="Print text, even when piped. The width is COLUMNS, or 80 by default.",
    )
    return option(command)


def data_option(command: F) -> F:
    """Add `--data`, which overrides RELAY_DATA_DIR."""
    return click.option(
        "--data",
        type=click.Path(path_type=Path, file_okay=False),
        metavar="DIR",
        help="Data directory of the embedded database [RELAY_DATA_DIR].",
    )(command)


def example(*lines: str) -> str:
    """Format example commands as a help epilog that click does not rewrap."""
    return "\b\nExample:\n" + "\n".join(f"  {line}" for line in lines)


def parse_pairs(texts: Iterable[str], separator: str, expected_form: str) -> dict[str, str]:
    """Parse `NAME<separator>VALUE` strings. Raise `click.BadParameter` if the name or separator is missing."""
    parsed = {}
    for text in texts:
        name, found, value = text.partition(separator)
        if not found or not name.strip():
            raise click.BadParameter(f"{text!r} is not of the form {expected_form}.")
        parsed[name.strip()] = value.strip()
    return parsed


workers_option = click.option(
    "--workers", type=click.IntRange(1, 64), metavar="N", help="Worker processes per service [RELAY_WORKERS]."
)
