"""Find the series that a PromQL expression refers to.

This is not a full parser. It removes strings, label matchers and label lists, and treats every remaining word that is
not a function, operator or duration as a series name. Prometheus itself validates the syntax.
"""

import re

from relay.observability.metrics.definitions import ALL_METRICS
from relay.observability.metrics.model import MetricType

BUILT_IN_SERIES = frozenset({"up", "ALERTS"})
"""Series that Prometheus generates itself."""

_MATCHERS = r"\{[^{}]*\}"
_STRING = re.compile(r"\"(?:[^\"\\]|\\.)*\"|'(?:[^'\\]|\\.)*'")
_LABELS = re.compile(r"\b(?:by|without|on|ignoring|group_left|group_right)\s*\([^()]*\)")
_WINDOW = re.compile(r"\[[^\]]*\]|\boffset\s+\S+")
_OPERATORS = frozenset({"and", "or", "unless", "bool", "inf", "nan"})
_SELECTOR = re.compile(r"([a-zA-Z_:][\w:]*)\s*(?:\{(\d+)\})?(\s*\()?")


def series_in(expression: str) -> set[str]:
    """Return the names of the series that the expression selects."""
    return {name for name, _ in selectors_in(expression)}


def selectors_in(expression: str) -> set[tuple[str, str]]:
    """Return each selector as a name and its label matchers, including the braces. The matchers may be empty."""
    kept: list[str] = []

    def keep(found: re.Match[str]) -> str:
        kept.append(found.group())
        return f"{{{len(kept) - 1}}}"

    text = re.sub(_MATCHERS, keep, expression)
    text = _WINDOW.sub(" ", _LABELS.sub(" ", _STRING.sub(" ", text)))
    selectors = set()
    for found in _SELECTOR.finditer(text):
        name, matchers, is_call = found.groups()
        if not is_call and name not in _OPERATORS:
            selectors.add((name, "" if matchers is None else kept[int(matchers)]))
    return selectors


def known_series() -> set[str]:
    """Return every series name that Relay or Prometheus exports."""
    known = set(BUILT_IN_SERIES)
    for metric in ALL_METRICS:
        if metric.kind is MetricType.HISTOGRAM:
            known.update(f"{metric.name}_{part}" for part in ("bucket", "sum", "count"))
        else:
            known.add(metric.name)
    return known
