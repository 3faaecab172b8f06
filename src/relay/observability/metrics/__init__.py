"""Prometheus metrics, aggregated across the worker processes of one instance.

Every label value comes from an enum or is an endpoint's name. Recording a metric never blocks.
"""

from relay.observability.metrics.definitions import reference
from relay.observability.metrics.registry import Metrics, bury, expose
from relay.observability.metrics.slots import Slot, prepare

__all__ = ["Metrics", "Slot", "bury", "expose", "prepare", "reference"]
