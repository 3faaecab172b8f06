"""Retry POST requests under one idempotency key, so that a lost response never causes a duplicate change."""

from __future__ import annotations

import time
from typing import Any
from uuid import uuid4

from relay.cli.api.client import Client, NotReached, Refused, Unanswered
from relay.cli.errors import CommandFailed

PAUSES_SECONDS = (0.5, 1.0, 2.0, 4.0)

_COMES_BACK = frozenset({502, 503, 504})


def call_once(relay: Client, path: str, body: object) -> Any:  # noqa: ANN401 - the result is arbitrary JSON
    """POST with a new idempotency key, and retry transient failures with the same key. Raise `CommandFailed`.

    If the first attempt cannot connect, fail immediately.
    """
    key = f"relay-cli-{uuid4().hex}"
    for number, pause in enumerate(PAUSES_SECONDS):
        try:
            return relay.call("POST", path, body=body, key=key)
        except CommandFailed as fault:
            if not _may_pass(fault) or (number == 0 and isinstance(fault, NotReached)):
                raise
        time.sleep(pause)
    return relay.call("POST", path, body=body, key=key)


def _may_pass(fault: CommandFailed) -> bool:
    return isinstance(fault, Unanswered) or (isinstance(fault, Refused) and fault.status in _COMES_BACK)
