"""Claim due deliveries, send them, record the outcomes, and run background maintenance.

A delivery passes through `Claimer`, `Executor`, the sender, `Executor.on_results` and `Recorder`, in that order.
Building the request (`relay.transports`) and classifying the response (`relay.domain.delivery.outcome`) are pure steps.
Each loop has its own module, and `Dispatcher` starts and stops them all.
"""

from relay.dispatcher.config import BrokerDependencies, DispatcherConfig, DispatcherStores
from relay.dispatcher.dispatcher import Dispatcher
from relay.dispatcher.pipeline.claimer import ClaimConfig
from relay.dispatcher.pipeline.endpoint_cache import EndpointCache
from relay.dispatcher.pipeline.in_flight import InFlightDelivery

__all__ = [
    "BrokerDependencies",
    "ClaimConfig",
    "Dispatcher",
    "DispatcherConfig",
    "DispatcherStores",
    "EndpointCache",
    "InFlightDelivery",
]
