"""A Svix message's `transformationsParams`, which only the organization's scripts can read.

They are stored among the event's forwarded headers, so they are erased with the payload. They are never forwarded.
"""

from collections.abc import Iterable, Mapping

import msgspec

from relay.domain.events import marks
from relay.domain.transformations.script import FailureKind, Script, ScriptFailure

HEADER = marks.SCRIPT_PARAMS
MAX_BYTES = 32 * 1024

_OMITTED = b"null"
"""Stored instead of parameters that exceed the limit. The message is accepted, and only a script fails on it."""

_TOO_LARGE = ScriptFailure(
    FailureKind.INVALID_PAYLOAD,
    f"The message's transformationsParams exceed {MAX_BYTES >> 10} KiB. Send it again with smaller ones.",
)


def params_as_headers(params: Mapping[str, object] | None) -> tuple[tuple[str, str], ...]:
    if not params:
        return ()
    try:
        encoded = msgspec.json.encode(params)
    except RecursionError:
        encoded = _OMITTED
    stored = encoded if len(encoded) <= MAX_BYTES else _OMITTED
    return ((HEADER, stored.decode()),)


def find_params(forwarded: Iterable[tuple[str, str]]) -> bytes | None:
    return next((value.encode() for name, value in forwarded if name == HEADER), None)


def params_for(script: Script, stored: bytes | None) -> bytes | ScriptFailure:
    """Return the JSON that a script receives, or a failure if it needs parameters that were too large to store."""
    if stored is None or script.by_customer:
        return b"{}"
    return _TOO_LARGE if stored == _OMITTED and "transformationsParams" in script.code else stored
