"""Lay out an endpoint's attempts chart and rate limit gauge, in SVG units."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass

from relay.services.endpoints.health import BucketShown, SlotShown

WIDTH, HEIGHT = 600.0, 96.0
OUTCOME_CLASSES = ("success", "deferred", "retryable", "permanent")
"""The order of the segments in each stacked bar, from bottom to top."""

_GAP, _MIN_HEIGHT = 3.0, 2.0
_BUCKET_WIDTH = 200.0


@dataclass(frozen=True, slots=True)
class Bar:
    """A segment of a stacked bar. `kind` is its CSS class."""

    x: float
    y: float
    width: float
    height: float
    kind: str


@dataclass(frozen=True, slots=True)
class Chart:
    """A chart of attempts over time, with the value of its tallest bar and a description for screen readers."""

    bars: Sequence[Bar]
    peak: int
    label: str


def attempts_chart(slots: Sequence[SlotShown]) -> Chart:
    counts = [{kind: getattr(slot, kind) for kind in OUTCOME_CLASSES} for slot in slots]
    peak = max((sum(each.values()) for each in counts), default=0)
    totals = ", ".join(f"{sum(each[kind] for each in counts)} {kind}" for kind in OUTCOME_CLASSES)
    bars = [bar for index, each in enumerate(counts) for bar in _bars(each, index, WIDTH / len(slots), peak)]
    return Chart(bars, peak, f"Attempts over time: {totals}")


def _bars(slot: Mapping[str, int], index: int, pitch: float, peak: int) -> Iterator[Bar]:
    y = HEIGHT
    for kind in OUTCOME_CLASSES:
        if slot[kind]:
            height = max(HEIGHT * slot[kind] / peak, _MIN_HEIGHT)
            y = max(y - height, 0.0)
            yield Bar(round(index * pitch, 1), round(y, 1), round(pitch - _GAP, 1), round(height, 1), kind)


def bucket_width(bucket: BucketShown) -> float:
    """Return the width of the filled part of the rate limit gauge, which shows the tokens left in the bucket."""
    share = bucket.tokens / bucket.burst
    return round(_BUCKET_WIDTH * min(max(share, 0.0), 1.0), 1)
