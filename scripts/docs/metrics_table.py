"""Generate the tables of the metrics reference."""

from __future__ import annotations

from relay.observability.metrics.definitions import Metric, Process, exported_by


def reference() -> str:
    """Return one Markdown table of metrics per process, for the documentation."""
    return "\n".join(line for process in Process for line in _section(process)).strip() + "\n"


def _section(process: Process) -> list[str]:
    head = ["", f"### {process.value.capitalize()}", "", "| metric | kind | labels | meaning |", "|---|---|---|---|"]
    return head + [
        f"| `{metric.name}` | {metric.kind} | {_labels(metric)} | {metric.description}. |"
        for metric in exported_by(process)
    ]


def _labels(metric: Metric) -> str:
    return "; ".join(
        f"`{label.name}`" + ("" if label.values is None else ": " + ", ".join(f"`{value}`" for value in label.values))
        for label in metric.labels
    )
