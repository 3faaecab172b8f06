"""Map milliseconds since the request to positions on a linear or logarithmic time axis."""

from collections.abc import Iterator
from dataclasses import dataclass
from math import floor, log1p, log10

from relay.wording.durations import TICKS

LEFT, RIGHT = 2.0, 98.0
"""The two ends of the time axis, as percentages of its width."""

MAX_LINEAR_RATIO = 50.0
"""The axis is logarithmic if the event's total duration divided by its routing time exceeds this ratio."""

_LOG_UNIT_MS = 1.0
_MIN_SPAN_MS = 1.0
_TARGET_TICKS = 6
_MIN_TICK_GAP = 12.0


@dataclass(frozen=True, slots=True)
class Tick:
    """A labeled position on the axis."""

    x: float
    name: str


@dataclass(frozen=True, slots=True)
class TimeScale:
    """A time axis whose right end is at `last` milliseconds."""

    last: float
    is_linear: bool

    def x(self, milliseconds: float) -> float:
        """Return the position of a time, clamped to the axis."""
        at = min(max(milliseconds, 0.0), self.last)
        fraction = at / self.last if self.is_linear else log1p(at / _LOG_UNIT_MS) / log1p(self.last / _LOG_UNIT_MS)
        return round(LEFT + (RIGHT - LEFT) * fraction, 2)

    def ticks(self) -> tuple[Tick, ...]:
        """Return tick marks at round time values, as many as fit on the axis."""
        kept: list[Tick] = [Tick(self.x(0.0), "0")]
        for at, name in self._round_times():
            tick = Tick(self.x(at), name)
            if tick.x - kept[-1].x >= _MIN_TICK_GAP and at <= self.last:
                kept.append(tick)
        return tuple(kept)

    def _round_times(self) -> Iterator[tuple[float, str]]:
        if not self.is_linear:
            yield from TICKS
            return
        # Round the distance between ticks up to 1, 2 or 5 times a power of ten.
        rough = self.last / _TARGET_TICKS
        power = 10.0 ** floor(log10(rough))
        step = next(power * times for times in (1, 2, 5, 10) if power * times >= rough)
        for number in range(1, int(self.last / step) + 1):
            at = number * step
            label = f"{at:g} ms" if self.last < 1000 else f"{at / 1000:g} s"
            yield at, label


def fit_scale(begin: float, last: float) -> TimeScale:
    """Choose a linear or logarithmic axis.

    `begin` is when the event was routed, and `last` is its latest change. Both are in milliseconds since the request.
    """
    last = max(last, _MIN_SPAN_MS)
    return TimeScale(last, is_linear=last <= MAX_LINEAR_RATIO * max(begin, _MIN_SPAN_MS))
