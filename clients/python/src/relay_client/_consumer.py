"""The loop of `consume`."""

from __future__ import annotations

import logging
import time
from collections.abc import Callable
from functools import partial

from relay_client._errors import RelayError
from relay_client._models import Message
from relay_client._operations import MAX_RETRY_AFTER_SECONDS, Operation, Operations

log = logging.getLogger("relay_client")


def consume(
    operations: Operations,
    endpoint_id: str,
    handler: Callable[[Message], object],
    stopped: Callable[[], bool],
    limit: int,
    wait: float,
    visibility: float,
) -> Operation[None]:
    while not stopped():
        try:
            messages = yield from operations.receive(endpoint_id, limit, wait, visibility)
            yield from _handle(operations, endpoint_id, handler, messages, visibility)
        except RelayError as error:
            if not error.retryable:
                raise
            log.warning("Could not pull from %s, and will try again: %s", endpoint_id, error)
            yield min(error.retry_after or 1.0, MAX_RETRY_AFTER_SECONDS)


def _handle(
    operations: Operations,
    endpoint_id: str,
    handler: Callable[[Message], object],
    messages: list[Message],
    visibility: float,
) -> Operation[None]:
    leased_at = time.monotonic()
    for index, message in enumerate(messages):
        if time.monotonic() - leased_at > visibility / 10:
            leased_at = time.monotonic()
            yield from operations.update_leases(endpoint_id, "extend", messages[index:], visibility_seconds=visibility)
        action = "ack"
        try:
            yield partial(handler, message)
        except Exception:
            log.exception("The handler failed on delivery %s.", message.delivery_id)
            action = "nack"
        yield from operations.update_leases(endpoint_id, action, [message])
