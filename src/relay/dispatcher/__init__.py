"""Claim due deliveries, send them, record the outcomes, and run background maintenance.

A delivery passes through `Claimer`, `Launcher`, the sender, `Launcher.landed` and `Recorder`, in that order. Building
the request (`relay.transports`) and classifying the response (`relay.domain.delivery.outcome`) are pure steps. Each
loop has its own module, and `Dispatcher` starts and stops them all.
"""

from relay.dispatcher.dispatcher import Dispatcher, Fleet, Stores, Tuning
from relay.dispatcher.pipeline.claimer import ClaimTuning
from relay.dispatcher.pipeline.endpoint_cache import Directory
from relay.dispatcher.pipeline.in_flight import Flight

__all__ = ["ClaimTuning", "Directory", "Dispatcher", "Fleet", "Flight", "Stores", "Tuning"]
