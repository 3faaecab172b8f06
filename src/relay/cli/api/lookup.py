"""Find an API resource by its ID or name.

An ID takes precedence over a name. A name that several resources share is an error.
"""

from __future__ import annotations

from typing import Any

from relay.cli.api.client import Client
from relay.cli.errors import CommandFailed


def find(relay: Client, path: str, kind: str, wanted: str) -> str:
    """Return the ID of the resource with this ID or name. Raise `CommandFailed`."""
    found: str = find_whole(relay, path, kind, wanted)["id"]
    return found


def find_whole(relay: Client, path: str, kind: str, wanted: str) -> dict[str, Any]:
    """Return the list item with this ID or name. Raise `CommandFailed`."""
    called = []
    for each in relay.pages(path):
        if each["id"] == wanted:
            return each
        if each["name"] == wanted:
            called.append(each)
    if len(called) > 1:
        named = ", ".join(each["id"] for each in called)
        raise CommandFailed(f"{len(called)} {kind}s are named {wanted!r}. Use one of their IDs: {named}")
    if not called:
        raise CommandFailed(f"No {kind} is named {wanted!r}. Run `relay {kind}s list` to see them.")
    return called[0]
