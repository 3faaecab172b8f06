"""A scale of time for a picture: from milliseconds since the request to a place, and round times along it.

Owns the choice between a linear and a logarithmic scale. Pure. Invariant: it never runs back, and stays between its
ends.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from math import floor, log1p, log10

from relay.web.story.durations import TICKS

LEFT, RIGHT = 26.0, 974.0
"""Where time begins and ends in the picture."""

LINEAR_WITHIN = 50.0
"""Time is drawn linear where the way to B3 has at least one part in so many of the whole."""

_LOG_UNIT_MS = 1.0
_SHORTEST_MS = 1.0
_TICKS_WANTED = 8
_TICK_ROOM = 64.0


@dataclass(frozen=True, slots=True)
class Tick:
    """A round time on the scale."""

    x: float
    name: str


@dataclass(frozen=True, slots=True)
class Scale:
    """From milliseconds since the request to a place, linear or logarithmic; `last` is at the right end."""

    last: float
    is_linear: bool

    def x(self, milliseconds: float) -> float:
        """Where that time is; what is before the request or after the end is put there."""
        at = min(max(milliseconds, 0.0), self.last)
        part = at / self.last if self.is_linear else log1p(at / _LOG_UNIT_MS) / log1p(self.last / _LOG_UNIT_MS)
        return round(LEFT + (RIGHT - LEFT) * part, 2)

    @property
    def words(self) -> str:
        """What the scale is, as the picture says it."""
        kind = "linear" if self.is_linear else "logarithmic: a long wait looks shorter than it was"
        return f"time since the request reached the gateway, {kind}"

    def ticks(self) -> tuple[Tick, ...]:
        """Round times, as many as have room."""
        kept: list[Tick] = [Tick(self.x(0.0), "0")]
        for at, name in self._round():
            tick = Tick(self.x(at), name)
            if tick.x - kept[-1].x >= _TICK_ROOM and at <= self.last:
                kept.append(tick)
        return tuple(kept)

    def _round(self) -> Iterator[tuple[float, str]]:
        if not self.is_linear:
            yield from TICKS
            return
        rough = self.last / _TICKS_WANTED
        power = 10.0 ** floor(log10(rough))
        step = next(power * times for times in (1, 2, 5, 10) if power * times >= rough)
        for number in range(1, int(self.last / step) + 1):
            yield number * step, f"{number * step:g} ms" if self.last < 1000 else f"{number * step / 1000:g} s"


def fitting(begin: float, last: float) -> Scale:
    """The scale for a story whose first part ends at `begin` and whose last moment is `last`."""
    last = max(last, _SHORTEST_MS)
    return Scale(last, last <= LINEAR_WITHIN * max(begin, _SHORTEST_MS))
