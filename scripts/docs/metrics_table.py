"""Generate the tables of the metrics reference."""

from relay.observability.metrics.definitions import ALL_METRICS, Process
from relay.observability.metrics.model import Label, Metric

_LONG_LIST = 10


def reference() -> str:
    """Return a Markdown table of each process's own metrics, and one of those that both export."""
    groups = [*([process] for process in Process), list(Process)]
    return "\n".join(line for processes in groups for line in _section(processes)).strip() + "\n"


def _section(processes: list[Process]) -> list[str]:
    title = " and ".join(process.value for process in processes).capitalize()
    head = ["", f"### {title}", "", "| metric | kind | labels | meaning |", "|---|---|---|---|"]
    return head + [
        f"| `{metric.name}` | {metric.kind} | {_labels(metric)} | {metric.description}. |"
        for metric in ALL_METRICS
        if set(metric.processes) == set(processes)
    ]


def _labels(metric: Metric) -> str:
    return "; ".join(_label(metric, label) for label in metric.labels)


def _label(metric: Metric, label: Label) -> str:
    """List a label's values, unless a long list already stands elsewhere."""
    if label.values is None:
        return f"`{label.name}`"
    if label.name == "provider":
        return "[`provider`](providers.md)"
    first = next(each for each in ALL_METRICS if label in each.labels)
    if first is not metric and len(label.values) > _LONG_LIST:
        return f"`{label.name}`: as for `{first.name}`"
    return f"`{label.name}`: " + ", ".join(f"`{value}`" for value in label.values)
