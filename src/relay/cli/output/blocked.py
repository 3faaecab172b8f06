"""Explain why Relay is not sending to an endpoint, for example because the endpoint is paused.

The explanation is based on the API's JSON. If an operator must act, the explanation includes the command to run.
"""

from __future__ import annotations

import shlex
from collections.abc import Iterable, Iterator, Mapping
from contextlib import contextmanager
from typing import Any
from urllib.parse import quote

from relay.cli.api.client import ApiClient, ApiError
from relay.cli.errors import CommandFailed
from relay.cli.output.streams import Streams
from relay.web.story.limits import blocked_note

MAX_ENDPOINTS = 5
"""Maximum number of blocked endpoints to fetch and explain. An endpoint is blocked while Relay is not sending to it."""

_UNBLOCKED_REASONS = (None, "retry", "ack")
_NOT_FOUND = 404


class CommandHints:
    """Builds the CLI commands that are suggested when Relay explains why a receipt is still open."""

    def redrive(self, receipt: Mapping[str, Any], consumer: str | None) -> str:
        """Return the command that re-drives an event to the endpoint named `consumer`. If `consumer` is None, the
        command re-drives all unacknowledged deliveries.
        """
        option = "" if consumer is None else f" --consumer {shlex.quote(consumer)}"
        return f"`relay redrive {receipt['receipt_id']}{option}`"

    def discard(self, delivery: Mapping[str, Any]) -> str:
        """Return the command that discards dead letters with this delivery's endpoint and reason."""
        return f"`relay dlq discard --consumer {shlex.quote(delivery['consumer'])} --reason {delivery['reason']}`"

    def resume(self, delivery: Mapping[str, Any]) -> str:
        """Return the command that resumes this delivery's endpoint."""
        return resume_command(delivery["consumer"])


def resume_command(name: str) -> str:
    """Return the command that resumes an endpoint."""
    return f"`relay endpoints resume {shlex.quote(name)}`"


def endpoint_note(endpoint: Mapping[str, Any]) -> str | None:
    """Explain why Relay is not sending to the endpoint and when sending resumes. Return None if nothing prevents
    sending.
    """
    return blocked_note(endpoint, resume_command(endpoint["name"]))


def blocked_notes(relay: ApiClient, deliveries: Iterable[Mapping[str, Any]]) -> Iterator[str]:
    """Yield an explanation for each endpoint that has one of these deliveries pending but cannot be sent to now."""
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
    """Report a failed API call in the block as a note instead of an error. Use this after the command's change has
    succeeded.
    """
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
