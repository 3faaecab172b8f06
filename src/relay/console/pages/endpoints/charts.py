"""An endpoint's gates and its attempts over time as small pictures.

Owns where everything lies, in the units of each picture; how it looks is the style sheet's. Pure. Invariant: what lies
in a picture stands in words beside it as well.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

Json = Mapping[str, Any]

WIDTH, HEIGHT = 600.0, 96.0
CLASSES = ("success", "deferred", "retryable", "permanent")
"""From below to above: what went, what waited, what stopped."""

_GAP, _LEAST = 3.0, 2.0
_BUCKET = 200.0


@dataclass(frozen=True, slots=True)
class Bar:
    """A part of a bar; `kind` is its class in the style sheet."""

    x: float
    y: float
    width: float
    height: float
    kind: str


@dataclass(frozen=True, slots=True)
class Chart:
    """The attempts over time, how many the highest bar stands for, and all of it in words."""

    bars: Sequence[Bar]
    most: int
    words: str


def chart_of(slots: Sequence[Json]) -> Chart:
    """The attempts of each part of the time, one bar each."""
    totals = {kind: sum(slot[kind] for slot in slots) for kind in CLASSES}
    most = max((sum(slot[kind] for kind in CLASSES) for slot in slots), default=0)
    said = ", ".join(f"{totals[kind]} {kind}" for kind in CLASSES)
    bars = [bar for place, slot in enumerate(slots) for bar in _bars(slot, place, WIDTH / len(slots), most)]
    return Chart(bars, most, f"Attempts over time: {said}")


def _bars(slot: Json, place: int, pitch: float, most: int) -> Iterator[Bar]:
    y = HEIGHT
    for kind in CLASSES:
        if slot[kind]:
            height = max(HEIGHT * slot[kind] / most, _LEAST)
            y = max(y - height, 0.0)
            yield Bar(round(place * pitch, 1), round(y, 1), round(pitch - _GAP, 1), round(height, 1), kind)


def bucket_width(bucket: Json) -> float:
    """How far the bucket is filled, of `_BUCKET`."""
    share: float = bucket["tokens"] / bucket["burst"]
    return round(_BUCKET * min(max(share, 0.0), 1.0), 1)
