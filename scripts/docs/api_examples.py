"""Generate the curl examples of the API reference."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from relay.gateway.api.openapi.page import curl, operations


def reference(document: Mapping[str, Any]) -> str:
    """Return the commands for all operations as Markdown."""
    lines: list[str] = []
    for tag in document["tags"]:
        lines += [f"### {tag['name'].capitalize()}", "", "```sh"]
        for method, path, operation in operations(document):
            if operation["tags"] == [tag["name"]]:
                lines += [f"# {operation['summary']}: {method} {path}", curl(method, path, operation)]
        lines += ["```", ""]
    return "\n".join(lines)
