"""The types of every option that takes seconds. They also accept a duration such as `30s` or `3d`."""

from __future__ import annotations

import click

from relay.cli.input.options import FiniteFloat
from relay.domain.durations import parse_seconds


class AnySeconds(click.types.FloatParamType):
    """A duration whose range the API checks."""

    name = "duration"

    def convert(self, value: object, param: click.Parameter | None, ctx: click.Context | None) -> float:
        try:
            return parse_seconds(str(value))
        except ValueError as error:
            self.fail(f"{error}.", param, ctx)


SECONDS = AnySeconds()


class Seconds(FiniteFloat):
    """A duration within a range."""

    name = "duration"

    def convert(self, value: object, param: click.Parameter | None, ctx: click.Context | None) -> float:
        return super().convert(SECONDS.convert(value, param, ctx), param, ctx)


class WholeSeconds(click.IntRange):
    """A duration within a range, without a fraction of a second."""

    name = "duration"

    def convert(self, value: object, param: click.Parameter | None, ctx: click.Context | None) -> int:
        seconds = SECONDS.convert(value, param, ctx)
        if not seconds.is_integer():
            self.fail(f"{value} is not a whole number of seconds.", param, ctx)
        return super().convert(int(seconds), param, ctx)
