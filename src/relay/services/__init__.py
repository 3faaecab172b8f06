"""Relay's use cases, shared by the HTTP API and the console.

A use case is an async function that takes a `Client` and typed arguments, and returns a typed result. It raises
`ProblemError` if the request is rejected. `relay.services.context` applies the rules that all use cases share.
"""

from relay.services.context import Client
from relay.services.deps import EndpointLimits, ServiceDeps

__all__ = ["Client", "EndpointLimits", "ServiceDeps"]
