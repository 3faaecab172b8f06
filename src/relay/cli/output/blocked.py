"""Why something waits, and which command opens the way: an endpoint's lane in a sentence.

Owns the commands in it and the looking. Works on the JSON of the API. Invariant: where only a person can help, the
sentence says with which command.
"""

from __future__ import annotations

import shlex
from collections.abc import Iterable, Iterator, Mapping
from contextlib import contextmanager
from typing import Any
from urllib.parse import quote

from relay.cli.api.client import Client, Refused
from relay.cli.errors import CommandFailed
from relay.cli.output.streams import Streams
from relay.web.story.limits import lane_note

MOST_LANES = 5
"""How many endpoints are looked at; of more the rest is passed over."""

_MOVES_BY_ITSELF = (None, "retry", "ack")
_NOT_FOUND = 404


class Commands:
    """What a person does, as commands."""

    def redrive(self, receipt: Mapping[str, Any], consumer: str | None) -> str:
        """To send an event again, to one consumer or (None) to all who have not acked it."""
        to = "" if consumer is None else f" --consumer {shlex.quote(consumer)}"
        return f"`relay redrive {receipt['receipt_id']}{to}`"

    def discard(self, delivery: Mapping[str, Any]) -> str:
        """To give a dead letter up, with those like it; the command asks first where there are several."""
        return f"`relay dlq discard --consumer {shlex.quote(delivery['consumer'])} --reason {delivery['reason']}`"

    def resume(self, delivery: Mapping[str, Any]) -> str:
        """To let the endpoint of a delivery go on."""
        return resume_command(delivery["consumer"])


def resume_command(name: str) -> str:
    """What resumes an endpoint."""
    return f"`relay endpoints resume {shlex.quote(name)}`"


def note_of(endpoint: Mapping[str, Any]) -> str | None:
    """What keeps everything for this endpoint waiting, until when or until which command; None if nothing does."""
    return lane_note(endpoint, resume_command(endpoint["name"]))


def lane_notes(relay: Client, deliveries: Iterable[Mapping[str, Any]]) -> Iterator[str]:
    """What keeps those of the deliveries waiting that stand before a closed gate, a sentence for each endpoint."""
    waiting = [each for each in deliveries if each["status"] == "pending"]
    lanes = dict.fromkeys(each["endpoint_id"] for each in waiting if each["waiting_for"] not in _MOVES_BY_ITSELF)
    for lane in list(lanes)[:MOST_LANES]:
        endpoint = find_endpoint(relay, lane)
        note = None if endpoint is None else note_of(endpoint)
        if note is not None:
            yield note


@contextmanager
def in_passing(streams: Streams) -> Iterator[None]:
    """Look at what something waits for after it is done: if that cannot be seen, it is said, and done is done."""
    try:
        yield
    except CommandFailed as trouble:
        streams.note(f"done, but what it waits for could not be looked at: {trouble}")


def find_endpoint(relay: Client, endpoint_id: str) -> dict[str, Any] | None:
    """The endpoint; None if it was removed. Raises `CommandFailed`."""
    try:
        found: dict[str, Any] = relay.call("GET", f"/v1/endpoints/{quote(endpoint_id, safe='')}")
    except Refused as refusal:
        if refusal.status != _NOT_FOUND:
            raise
        return None
    return found
