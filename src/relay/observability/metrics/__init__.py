"""Prometheus metrics, aggregated across the worker processes of one instance.

Every label value comes from an enum or is an endpoint's name. Recording a metric never blocks.
"""

from relay.observability.metrics.registry import Metrics, record_worker_lost
from relay.observability.metrics.slots import MetricsSlot

__all__ = ["Metrics", "MetricsSlot", "record_worker_lost"]
