"""Find an API resource by its ID or name.

An ID takes precedence over a name. A name that several resources share is an error.
"""

from __future__ import annotations

from typing import Any

from relay.cli.api.client import ApiClient
from relay.cli.errors import CommandFailed


def find_id(relay: ApiClient, path: str, kind: str, id_or_name: str) -> str:
    """Return the ID of the resource with this ID or name. Raise `CommandFailed` if a name is unknown or ambiguous."""
    found: str = find_resource(relay, path, kind, id_or_name)["id"]
    return found


def find_resource(relay: ApiClient, path: str, kind: str, id_or_name: str) -> dict[str, Any]:
    """Return the resource with this ID or name. Raise `CommandFailed` unless exactly one resource matches."""
    matches = []
    for each in relay.pages(path):
        if each["id"] == id_or_name:
            return each
        if each["name"] == id_or_name:
            matches.append(each)
    if len(matches) > 1:
        match_ids = ", ".join(each["id"] for each in matches)
        raise CommandFailed(f"{len(matches)} {kind}s are named {id_or_name!r}. Use one of their IDs: {match_ids}")
    if not matches:
        raise CommandFailed(f"No {kind} is named {id_or_name!r}. Run `relay {kind}s list` to see them.")
    return matches[0]
