"""The types that describe a metric."""

from dataclasses import dataclass
from enum import StrEnum

from relay.domain.telemetry.events import Process, TelemetryEvent


class MetricType(StrEnum):
    """A Prometheus metric type."""

    COUNTER = "counter"
    GAUGE = "gauge"
    HISTOGRAM = "histogram"


class Merge(StrEnum):
    """How the values from the worker processes of one gateway or dispatcher are combined into one value."""

    SUM = "sum"
    MAX = "max"
    LATEST = "latest"
    """The most recently set value."""
    REPORT = "report"
    """The value from the one dispatcher process that is currently elected to measure the delivery queue."""


@dataclass(frozen=True, slots=True)
class Label:
    """A label and its possible values. `values` is None for `consumer`, whose values are endpoint names."""

    name: str
    values: tuple[str, ...] | None


@dataclass(frozen=True, slots=True)
class Trigger:
    """The telemetry event that updates a metric, and the field that holds the value.

    A counter without a field counts the events. A counter's labels come from the fields with the same names.
    """

    event: type[TelemetryEvent]
    field: str = ""


@dataclass(frozen=True, slots=True)
class Metric:
    """A metric definition. `description` is its help text, without a final period."""

    name: str
    kind: MetricType
    description: str
    processes: frozenset[Process]
    labels: tuple[Label, ...] = ()
    merge: Merge = Merge.SUM
    # A histogram's finite upper bounds.
    bounds: tuple[float, ...] = ()
    # The label values of additional series that `labels` does not generate.
    extra: tuple[tuple[str, ...], ...] = ()
    # The value of a `Merge.REPORT` gauge on dispatchers that are not currently measuring the queue.
    unreported: float = 0.0
    # None if `MetricsListener` computes the value.
    trigger: Trigger | None = None

    @property
    def has_consumer(self) -> bool:
        """Whether the metric has separate series for each endpoint."""
        return bool(self.labels) and self.labels[0].values is None
