"""The ingest routes: validate an event, build its envelope, route it, and store it durably.

This package serves `POST /v1/events`, `POST /v1/events/batch` and `/in/<token>`. It reports success only after the
event and all its deliveries are durable. A request that fails validation stores nothing.
"""

from relay.gateway.ingest.append.appender import APPEND_SECONDS
from relay.gateway.ingest.gateway import Gateway, IngestLimits, IngestRules, create_gateway
from relay.gateway.ingest.routes.senders import IngestAuth

__all__ = ["APPEND_SECONDS", "Gateway", "IngestAuth", "IngestLimits", "IngestRules", "create_gateway"]
