"""Options and pagination that list commands share. A truncated list is always reported as truncated."""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping, Sequence
from datetime import UTC, datetime, timedelta
from itertools import islice
from typing import Any, TypeVar

import click

from relay.cli.api.client import Client
from relay.cli.output.streams import Streams

F = TypeVar("F", bound=Callable[..., Any])

USUAL_LENGTH = 50

_AGO = re.compile(r"(\d{1,6})([smhdw])")
_UNITS = {"s": "seconds", "m": "minutes", "h": "hours", "d": "days", "w": "weeks"}


def length_options(command: F) -> F:
    """Add `--limit` and `--all` as a single `limit` argument, which is None for no limit."""

    def decide(ctx: click.Context, _: click.Parameter, everything: bool) -> None:
        if everything:
            if ctx.get_parameter_source("limit") is click.core.ParameterSource.COMMANDLINE:
                raise click.UsageError("--all and --limit cannot be used together.", ctx)
            ctx.params["limit"] = None

    whole = click.option("--all", is_flag=True, expose_value=False, callback=decide, help="List all results.")
    length = click.option(
        "--limit",
        type=click.IntRange(1),
        default=USUAL_LENGTH,
        show_default=True,
        metavar="N",
        is_eager=True,
        help="Maximum number of results.",
    )
    return length(whole(command))


def listed(
    relay: Client, path: str, query: Mapping[str, str | None], limit: int | None, streams: Streams
) -> Sequence[dict[str, Any]]:
    """Return up to `limit` items, with a note on stderr if there are more. Raise `CommandFailed`."""
    if limit is None:
        return list(relay.pages(path, query))
    found = list(islice(relay.pages(path, query, size=limit + 1), limit + 1))
    if len(found) > limit:
        streams.note(
            f"Showing the first {limit} {'result' if limit == 1 else 'results'}. Use --limit or --all to see more."
        )
    return found[:limit]


class Instant(click.ParamType[str]):
    """An RFC 3339 timestamp with a time zone, or an age such as `90s`, `15m`, `2h`, `3d` or `1w`."""

    name = "instant"

    def convert(self, value: str, param: click.Parameter | None, ctx: click.Context | None) -> str:
        """Return the time in RFC 3339 format. Raise `click.BadParameter`."""
        try:
            instant = _read(value)
        except (ValueError, OverflowError):
            self.fail(f"{value!r} is not a valid time. Use 2026-11-30T12:00:00Z, or an age such as 15m.", param, ctx)
        return instant.isoformat().replace("+00:00", "Z")


def _read(text: str) -> datetime:
    ago = _AGO.fullmatch(text)
    instant = datetime.now(UTC) - timedelta(**{_UNITS[ago[2]]: int(ago[1])}) if ago else datetime.fromisoformat(text)
    if instant.tzinfo is None:
        raise ValueError("the timestamp has no time zone")
    return instant.astimezone(UTC)


INSTANT = Instant()
WHEN = "2026-11-30T12:00:00Z, or an age such as 15m, 2h or 3d"
