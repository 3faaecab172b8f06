"""Options and help formatting that several commands share."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from copy import copy
from functools import reduce
from math import isfinite
from pathlib import Path
from typing import Any, TypeVar

import click

from relay.cli.output.streams import Streams
from relay.cli.spellings import OLD_SPELLINGS

F = TypeVar("F", bound=Callable[..., Any])


TYPED_ARGUMENTS = "relay.typed_arguments"
"""The key in a context's `meta` for the arguments after the command's name."""


class Command(click.Command):
    """A command whose help omits old spellings of options. The options in `common` come first."""

    common: Sequence[str] = ()

    def parse_args(self, ctx: click.Context, args: list[str]) -> list[str]:
        ctx.meta[TYPED_ARGUMENTS] = tuple(args)
        return super().parse_args(ctx, args)

    def format_options(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:
        rows = {}
        for each in map(copy, self.get_params(ctx)):
            each.opts = [flag for flag in each.opts if flag not in OLD_SPELLINGS]
            if isinstance(each, click.Option) and (row := each.get_help_record(ctx)):
                rows[each.opts[0]] = row
        common = [rows.pop(flag) for flag in self.common]
        for title, listed in (("Common options", common), ("More options" if common else "Options", rows.values())):
            if listed:
                with formatter.section(title):
                    formatter.write_dl(list(listed))


class FiniteFloat(click.FloatRange):
    """A `FloatRange` that also rejects `nan` and `inf`."""

    def convert(self, value: float, param: click.Parameter | None, ctx: click.Context | None) -> float:
        number: float = super().convert(value, param, ctx)
        if not isfinite(number):
            self.fail(f"{value} is not a finite number.", param, ctx)
        return number


def json_option(command: F) -> F:
    """Add `--json`, which forces JSON output on a terminal."""
    return _format_option("json", "Print JSON, even on a terminal.")(command)


def text_option(command: F) -> F:
    """Add `--text`, which forces human-readable output when stdout is not a terminal."""
    return _format_option("text", "Print text, even when piped. The width is COLUMNS, or 80 by default.")(command)


def add_text_option(command: click.Command) -> None:
    """Add `--text` to a command that has `--json`."""
    flags = {flag for each in command.params for flag in each.opts}
    if "--json" in flags and "--text" not in flags:
        text_option(command)


def _format_option(name: str, help_text: str) -> Callable[[F], F]:
    def choose(ctx: click.Context, _: click.Parameter, enabled: bool) -> None:
        if enabled:
            setattr(ctx.find_object(Streams), f"{name}_requested", True)

    return click.option(f"--{name}", is_flag=True, expose_value=False, is_eager=True, callback=choose, help=help_text)


def endpoint_option(help_text: str) -> Callable[[F], F]:
    """Add `--endpoint` as the argument `consumer`, which is the API's name for the filter."""
    return click.option("--endpoint", "--consumer", "consumer", metavar="ID|NAME", help=help_text)


def options(*decorators: Callable[[Any], Any]) -> Callable[[F], F]:
    """Combine options into one decorator. The help lists them in this order."""
    return lambda command: reduce(lambda function, each: each(function), reversed(decorators), command)


yes_option = click.option("--yes", is_flag=True, help="Skip the confirmation prompt.")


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
