"""Send many events from a JSON array or a JSON lines file, split across requests.

Each event is sent byte for byte. The command fails unless every event is accepted.
"""

from __future__ import annotations

import json
from collections.abc import Iterator, Sequence
from typing import Any

import click
import msgspec

from relay.cli.api.client import ApiClient
from relay.cli.errors import CommandFailed
from relay.cli.output.progress import ProgressBar
from relay.cli.output.streams import Streams

PATH = "/v1/events/batch"

MAX_EVENTS = 1_000

MAX_BYTES = 8 * 1024 * 1024
"""The maximum size of a request, unless a single event is larger. The gateway's default limit is twice this size."""

_HEADERS = {"content-type": "application/json"}
_MAX_ERRORS_SHOWN = 20
_WHITESPACE = b" \t\r\n"

_array = msgspec.json.Decoder(list[msgspec.Raw])


def send_batch(relay: ApiClient, text: bytes, streams: Streams) -> None:
    """Send the events in order. Raise `UsageError` for invalid JSON, or `CommandFailed` if an event is not accepted."""
    requests = list(_requests(_split_events(text)))
    total = sum(len(events) for events in requests)
    results: list[dict[str, Any]] = []
    with ProgressBar(streams, "sent", total, threshold=MAX_EVENTS) as progress:
        for events in requests:
            body = b"[" + b",".join(events) + b"]"
            try:
                results += relay.send("POST", PATH, content=body, headers=_HEADERS).json()["data"]
            except CommandFailed as error:
                if not results:
                    raise
                accepted = sum("error" not in result for result in results)
                message = f"Stopped after {len(results)} of {total} events ({accepted} accepted): {error}"
                raise CommandFailed(message) from error
            progress.update(len(results))
    _print_results(results, streams)


def _split_events(text: bytes) -> Sequence[bytes]:
    """Return the raw bytes of each event. Raise `UsageError` for invalid JSON."""
    if text.lstrip(_WHITESPACE).startswith(b"["):
        try:
            return [bytes(event) for event in _array.decode(text)]
        except (msgspec.DecodeError, RecursionError) as error:
            raise click.UsageError(f"The file is not a valid JSON array: {error}.") from error
    events = []
    for number, line in enumerate(text.split(b"\n"), start=1):
        event = line.strip(_WHITESPACE)
        if event:
            try:
                json.loads(event)  # One invalid line would make the whole request invalid.
            except (ValueError, RecursionError) as error:
                raise click.UsageError(f"Line {number} is not valid JSON ({error}). Nothing was sent.") from error
            events.append(event)
    return events


def _requests(events: Sequence[bytes], *, max_bytes: int = MAX_BYTES) -> Iterator[list[bytes]]:
    request: list[bytes] = []
    size = 0
    for event in events:
        if request and (len(request) == MAX_EVENTS or size + len(event) > max_bytes):
            yield request
            request, size = [], 0
        request.append(event)
        size += len(event) + 1
    if request:
        yield request


def _print_results(results: list[dict[str, Any]], streams: Streams) -> None:
    rejected = [(number, each["error"]) for number, each in enumerate(results, start=1) if "error" in each]
    accepted = len(results) - len(rejected)
    if not rejected:
        streams.mark_done(f"{accepted} events were accepted")
    streams.result({"data": results}, f"{accepted} accepted, {len(rejected)} rejected")
    if rejected:
        messages = [f"event {number}: {_describe_error(error)}" for number, error in rejected[:_MAX_ERRORS_SHOWN]]
        if len(rejected) > _MAX_ERRORS_SHOWN:
            messages.append(f"and {len(rejected) - _MAX_ERRORS_SHOWN} more. Use --json to see all of them.")
        raise CommandFailed("\n".join(messages))


def _describe_error(error: dict[str, Any]) -> str:
    return f"{error.get('detail') or error.get('title')} ({error['code']})"
