"""The Svix-compatible API under `/api/v1`. An application is a customer, and a message is an event."""

from relay.svix.app import PREFIX, SvixApi

__all__ = ["PREFIX", "SvixApi"]
