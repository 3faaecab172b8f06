"""The HTTP API, except for event ingest. Each route parses a request, calls one use case and renders the result."""

from relay.gateway.api.app import create_api

__all__ = ["create_api"]
