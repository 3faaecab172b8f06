"""Real GitHub webhook payloads from the npm package `@octokit/webhooks-examples`.

Each payload keeps its exact bytes from the package's file, including indentation, escapes and number formats.
"""

from dataclasses import dataclass

import msgspec

from tests.support.tools import node_modules

_FILE = "@octokit/webhooks-examples/api.github.com/index.json"


class _Event(msgspec.Struct):
    name: str
    examples: list[msgspec.Raw]


@dataclass(frozen=True, slots=True)
class Payload:
    """One payload. `event` is GitHub's event name, such as `pull_request`."""

    event: str
    body: bytes


def read_payloads():
    """Return all payloads, in the order of the file."""
    file = node_modules() / _FILE
    events = msgspec.json.decode(file.read_bytes(), type=list[_Event])
    return [Payload(event.name, bytes(body)) for event in events for body in event.examples]
