"""Real payloads: what GitHub sent to its users' webhooks, as `@octokit/webhooks-examples` publishes it on npm.

Each payload is the exact bytes
of its place in the file: pretty-printed, with the escapes and the numbers as they were found there.
"""

from __future__ import annotations

from dataclasses import dataclass

import msgspec

from tests.support.tools import node_modules

_FILE = "@octokit/webhooks-examples/api.github.com/index.json"


class _Event(msgspec.Struct):
    name: str
    examples: list[msgspec.Raw]


@dataclass(frozen=True, slots=True)
class Payload:
    """One payload. `event` is GitHub's name for what happened, like `pull_request`."""

    event: str
    body: bytes


def read_payloads():
    """Return all payloads, in the order of the file."""
    file = node_modules() / _FILE
    events = msgspec.json.decode(file.read_bytes(), type=list[_Event])
    return [Payload(event.name, bytes(body)) for event in events for body in event.examples]
