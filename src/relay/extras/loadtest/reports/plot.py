"""Draw bar charts and latency charts as SVG.

Colors follow the reader's light or dark theme, and each chart has its own background so that it is readable on any
page. The output is deterministic.
"""

import math
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from html import escape

WIDTH = 720
LEFT, RIGHT, TOP, BOTTOM = 64, 24, 58, 46  # The margins around the plot, in pixels.
_LABEL_WIDTH, _LABEL_HEIGHT = 110, 15  # The space for the name at the end of a line.

_STYLE = """
  .background { fill: #fcfcfb; }
  text { font: 13px system-ui, -apple-system, "Segoe UI", sans-serif; fill: #52514e; }
  .title { font-size: 15px; font-weight: 600; fill: #0b0b0b; }
  .value { fill: #0b0b0b; }
  .grid { stroke: #e4e3df; stroke-width: 1; }
  .axis { stroke: #b4b2ab; stroke-width: 1; }
  .bar { fill: #a9bdd6; }
  .bar.chosen { fill: #2a5fa5; }
  .line { fill: none; stroke-width: 2; stroke-linejoin: round; }
  .s0 { stroke: #2a5fa5; } .s1 { stroke: #1b7f6b; } .s2 { stroke: #b3541e; } .s3 { stroke: #7b4ea3; }
  .t0 { fill: #2a5fa5; } .t1 { fill: #1b7f6b; } .t2 { fill: #b3541e; } .t3 { fill: #7b4ea3; }
  @media (prefers-color-scheme: dark) {
    .background { fill: #1a1a19; }
    text { fill: #c3c2b7; }
    .title, .value { fill: #ffffff; }
    .grid { stroke: #33332f; }
    .axis { stroke: #65645d; }
    .bar { fill: #4a5d78; }
    .bar.chosen { fill: #6ea5ee; }
    .s0 { stroke: #6ea5ee; } .s1 { stroke: #4cc3a6; } .s2 { stroke: #ee9a61; } .s3 { stroke: #bd93e4; }
    .t0 { fill: #6ea5ee; } .t1 { fill: #4cc3a6; } .t2 { fill: #ee9a61; } .t3 { fill: #bd93e4; }
  }
"""
MAX_SERIES = 4
"""The number of distinct line colors."""


@dataclass(frozen=True, slots=True)
class Bar:
    """A labeled bar, optionally highlighted."""

    name: str
    value: float
    highlighted: bool = False


@dataclass(frozen=True, slots=True)
class LineSeries:
    """A labeled line. Each point is a quantile below 1 and a latency in milliseconds."""

    name: str
    points: tuple[tuple[float, float], ...]

    @property
    def last_quantile(self) -> float:
        return self.points[-1][0]

    @property
    def last_latency(self) -> float:
        return self.points[-1][1]


def bar_chart(title: str, x_label: str, values: Sequence[Bar], *, height: int = 280) -> str:
    """Draw a bar chart that starts at zero, with each value above its bar."""
    axis_y, plot_height = height - BOTTOM, height - BOTTOM - TOP
    axis_max = _round_up(max((bar.value for bar in values), default=1.0))
    column_width = (WIDTH - LEFT - RIGHT) / max(1, len(values))
    bar_width = min(72.0, column_width * 0.62)
    grid = [axis_max * quarter / 4 for quarter in range(5)]
    parts = _grid_lines(grid, lambda value: axis_y - plot_height * value / axis_max)
    for index, bar in enumerate(values):
        middle = LEFT + column_width * (index + 0.5)
        bar_height = plot_height * bar.value / axis_max
        kind = "bar chosen" if bar.highlighted else "bar"
        size = f'width="{bar_width:.1f}" height="{bar_height:.1f}" rx="2"'
        parts += [
            f'<rect class="{kind}" x="{middle - bar_width / 2:.1f}" y="{axis_y - bar_height:.1f}" {size}/>',
            _text(middle, axis_y - bar_height - 6, f"{bar.value:,.0f}", "value", anchor="middle"),
            _text(middle, axis_y + 18, bar.name, anchor="middle"),
        ]
    parts.append(_text((LEFT + WIDTH - RIGHT) / 2, height - 10, x_label, anchor="middle"))
    return _svg(title, height, parts)


def percentile_chart(title: str, x_label: str, lines: Sequence[LineSeries], *, height: int = 320) -> str:
    """Draw latency by percentile on logarithmic axes. Up to `MAX_SERIES` lines are drawn, each labeled at its end."""
    points = [point for line in lines for point in line.points]
    max_nines = max((_nines(quantile) for quantile, _ in points), default=3.0)
    ticks = [quantile for quantile in (0.0, 0.5, 0.9, 0.99, 0.999, 0.9999) if _nines(quantile) <= max_nines]
    axis_y, plot_height = height - BOTTOM, height - BOTTOM - TOP
    latencies = [latency for _, latency in points] or [1.0]
    # The latency axis runs between two powers of ten. The factor 1.001 keeps them apart if all latencies are equal.
    low = 10.0 ** math.floor(math.log10(min(latencies)))
    high = 10.0 ** math.ceil(math.log10(max(latencies) * 1.001))
    plot_width = WIDTH - LEFT - RIGHT - _LABEL_WIDTH

    def x(quantile: float) -> float:
        return LEFT + plot_width * _nines(quantile) / max_nines

    def y(latency: float) -> float:
        return axis_y - plot_height * math.log10(latency / low) / math.log10(high / low)

    decades = range(round(math.log10(low)), round(math.log10(high)) + 1)
    steps = (1, 2, 5) if len(decades) <= 4 else (1,)
    grid = [step * 10.0**decade for decade in decades[:-1] for step in steps]
    parts = _grid_lines([*grid, high], y, right=LEFT + plot_width)
    for tick in ticks:
        parts.append(f'<line class="grid" x1="{x(tick):.1f}" x2="{x(tick):.1f}" y1="{TOP}" y2="{axis_y}"/>')
        parts.append(_text(x(tick), axis_y + 18, f"{tick * 100:g} %", anchor="middle"))
    label_y = -math.inf
    colored_lines = list(enumerate(lines[:MAX_SERIES]))
    colored_lines.sort(key=lambda colored: colored[1].last_latency, reverse=True)  # Place the labels from the top down.
    for color, line in colored_lines:
        coordinates = " ".join(f"{x(quantile):.1f},{y(latency):.1f}" for quantile, latency in line.points)
        label_y = max(label_y + _LABEL_HEIGHT, y(line.last_latency))  # Stay below the previous label.
        parts.append(f'<polyline class="line s{color}" points="{coordinates}"/>')
        parts.append(_text(x(line.last_quantile) + 8, label_y + 4, line.name, f"t{color}"))
    parts.append(_text(LEFT + plot_width / 2, height - 10, x_label, anchor="middle"))
    return _svg(title, height, parts)


def _nines(quantile: float) -> float:
    """Return a quantile's position on the logarithmic axis, in nines: 0.9 maps to 1, 0.99 to 2, and 0 to 0."""
    return -math.log10(1 - quantile)


def _round_up(value: float) -> float:
    """Round up to an axis maximum that divides into four round intervals."""
    if value <= 0:
        return 1.0
    unit = 10.0 ** math.floor(math.log10(value))
    return next(step * unit for step in (1, 1.2, 1.6, 2, 2.4, 3.2, 4, 6, 8, 10) if step * unit >= value)


def _grid_lines(values: Sequence[float], y: Callable[[float], float], right: int = WIDTH - RIGHT) -> list[str]:
    """Draw labeled horizontal grid lines. The first one is the axis."""
    parts = []
    for index, value in enumerate(values):
        height, kind = f"{y(value):.1f}", "grid" if index else "axis"
        parts.append(f'<line class="{kind}" x1="{LEFT}" x2="{right}" y1="{height}" y2="{height}"/>')
        parts.append(_text(LEFT - 8, y(value) + 4, f"{value:,.10g}", anchor="end"))
    return parts


def _text(x: float, y: float, text: str, kind: str = "", anchor: str = "start") -> str:
    class_attribute = f' class="{kind}"' if kind else ""
    return f'<text{class_attribute} x="{x:.1f}" y="{y:.1f}" text-anchor="{anchor}">{escape(text)}</text>'


def _svg(title: str, height: int, parts: Sequence[str]) -> str:
    opening_tag = (
        f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {WIDTH} {height}" width="{WIDTH}" height="{height}"'
        f' role="img" aria-label="{escape(title)}">'
    )
    background = f'<rect class="background" width="{WIDTH}" height="{height}" rx="6"/>'
    inner = [f"<style>{_STYLE}</style>", background, _text(LEFT - 44, 28, title, "title"), *parts]
    return "\n".join([opening_tag, *inner, "</svg>", ""])
