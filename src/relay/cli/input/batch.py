"""Send many events, split across requests. The command fails unless every event is accepted."""

from __future__ import annotations

import json
from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING, cast

from relay.api_client import ApiClient
from relay.cli.api.customers import warn_if_no_customer
from relay.cli.output.progress import ProgressBar
from relay.cli.output.streams import Streams
from relay.command_errors import CommandFailed

if TYPE_CHECKING:
    from relay.api_responses import EventAccepted, EventRefused, PostBatchResponse, Problem

    Result = EventAccepted | EventRefused

PATH = "/v1/events/batch"

MAX_EVENTS = 1_000

MAX_BYTES = 8 * 1024 * 1024
"""The maximum size of a request, unless a single event is larger. The gateway's default limit is twice this size."""

_HEADERS = {"content-type": "application/json"}
_MAX_ERRORS_SHOWN = 20


def send_batch(relay: ApiClient, batch: Sequence[bytes], streams: Streams) -> None:
    """Send the events in order. Raise `CommandFailed` if an event is not accepted."""
    if not batch:
        streams.warn("The input has no events, so nothing was sent.")
    requests = list(_requests(batch))
    total = sum(len(events) for events in requests)
    results: list[Result] = []
    with ProgressBar(streams, "sent", total, threshold=MAX_EVENTS) as progress:
        for events in requests:
            body = b"[" + b",".join(events) + b"]"
            try:
                results += _post(relay, body, len(events))
            except CommandFailed as error:
                if not results:
                    raise
                accepted = sum("error" not in result for result in results)
                message = f"Stopped after {len(results)} of {total} events ({accepted} accepted): {error}"
                raise CommandFailed(message) from error
            progress.update(len(results))
    _warn_of_missing_customer(batch, results, streams)
    _print_results(results, streams)


def _warn_of_missing_customer(batch: Sequence[bytes], results: list[Result], streams: Streams) -> None:
    """Check the first event that reached no endpoint and named no tenant. It may have been meant for a customer."""
    for number, (event, result) in enumerate(zip(batch, results, strict=True), start=1):
        if "error" in result or result.get("deliveries") != []:
            continue
        if "tenant" not in json.loads(event, parse_int=str):
            remedy = f'set "tenant" in event {number} and in any others without one'
            warn_if_no_customer(streams, result["receipt_id"], remedy)
            break


def _post(relay: ApiClient, body: bytes, count: int) -> list[Result]:
    response: PostBatchResponse = relay.send("POST", PATH, content=body, headers=_HEADERS).json()
    results = response.get("data") or []
    if len(results) != count:
        raise CommandFailed("The response does not have a result for each event. Check that RELAY_URL points to Relay.")
    return results


def _requests(events: Sequence[bytes], *, max_bytes: int = MAX_BYTES) -> Iterator[list[bytes]]:
    """Split the events into groups that each fit in one request."""
    request: list[bytes] = []
    size = 0
    for event in events:
        if request and (len(request) == MAX_EVENTS or size + len(event) > max_bytes):
            yield request
            request, size = [], 0
        request.append(event)
        size += len(event) + 1  # A comma follows each event.
    if request:
        yield request


def _print_results(results: list[Result], streams: Streams) -> None:
    rejected = []
    for number, result in enumerate(results, start=1):
        if "error" in result:
            rejected.append((number, cast("EventRefused", result)["error"]))
    accepted = len(results) - len(rejected)
    if not rejected:
        streams.mark_done(f"{accepted} events were accepted")
    streams.result({"data": results}, f"{accepted} accepted, {len(rejected)} rejected")
    if rejected:
        messages = [f"event {number}: {_describe_error(error)}" for number, error in rejected[:_MAX_ERRORS_SHOWN]]
        if len(rejected) > _MAX_ERRORS_SHOWN:
            messages.append(f"and {len(rejected) - _MAX_ERRORS_SHOWN} more. Use --json to see all of them.")
        raise CommandFailed("\n".join(messages))


def _describe_error(error: Problem) -> str:
    return f"{error.get('detail') or error.get('title')} ({error['code']})"
