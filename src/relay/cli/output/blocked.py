"""Explain why Relay is not sending to an endpoint, for example because the endpoint is paused.

The explanation is based on the API's JSON. If an operator must act, the explanation includes the command to run.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from contextlib import contextmanager
from typing import Any
from urllib.parse import quote

from relay.cli.api.client import ApiClient, ApiError
from relay.cli.errors import CommandFailed
from relay.cli.output.streams import Streams
from relay.cli.output.suggestions import suggest
from relay.web.story.limits import blocked_note

MAX_ENDPOINTS = 5
"""The maximum number of endpoints to fetch when explaining why deliveries are waiting."""

_UNBLOCKED_REASONS = (None, "retry", "ack")
_NOT_FOUND = 404


class CommandHints:
    """The CLI commands to suggest when explaining why a receipt is still open."""

    def redrive(self, receipt: Mapping[str, Any], consumer: str | None) -> str:
        """Return the command that re-drives an event. `consumer` limits it to the endpoint with that name."""
        option = () if consumer is None else ("--consumer", consumer)
        return f"`{suggest('redrive', receipt['receipt_id'], *option)}`"

    def discard(self, delivery: Mapping[str, Any]) -> str:
        """Return the command that discards dead letters with this delivery's endpoint and reason."""
        return f"`{suggest('dlq', 'discard', '--consumer', delivery['consumer'], '--reason', delivery['reason'])}`"

    def resume(self, delivery: Mapping[str, Any]) -> str:
        return resume_command(delivery["consumer"])


def resume_command(name: str) -> str:
    return f"`{suggest('endpoints', 'resume', name)}`"


def endpoint_note(endpoint: Mapping[str, Any]) -> str | None:
    """Explain why Relay is not sending to the endpoint, or return None if nothing prevents sending."""
    return blocked_note(endpoint, resume_command(endpoint["name"]))


def blocked_notes(relay: ApiClient, deliveries: Iterable[Mapping[str, Any]]) -> Iterator[str]:
    """Explain why the pending deliveries cannot be sent now. Yield one message per endpoint."""
    waiting = [each for each in deliveries if each["status"] == "pending"]
    endpoint_ids = dict.fromkeys(
        each["endpoint_id"] for each in waiting if each["waiting_for"] not in _UNBLOCKED_REASONS
    )
    for endpoint_id in list(endpoint_ids)[:MAX_ENDPOINTS]:
        endpoint = find_endpoint(relay, endpoint_id)
        note = None if endpoint is None else endpoint_note(endpoint)
        if note is not None:
            yield note


@contextmanager
def best_effort(streams: Streams) -> Iterator[None]:
    """Print a note instead of failing if an optional API call in the block fails."""
    try:
        yield
    except CommandFailed as error:
        streams.note(f"The command succeeded, but a follow-up status check failed: {error}")


def find_endpoint(relay: ApiClient, endpoint_id: str) -> dict[str, Any] | None:
    """Return the endpoint, or None if it was removed. Raise `CommandFailed` on any other error."""
    try:
        endpoint: dict[str, Any] = relay.call("GET", f"/v1/endpoints/{quote(endpoint_id, safe='')}")
    except ApiError as error:
        if error.status != _NOT_FOUND:
            raise
        return None
    return endpoint
