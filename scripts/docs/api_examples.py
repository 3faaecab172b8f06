"""Generate the curl examples of the API reference."""

from collections.abc import Mapping
from typing import Any

from relay.gateway.api.openapi.examples import curl
from relay.gateway.api.openapi.sections import SECTIONS


def reference(document: Mapping[str, Any]) -> str:
    """Return the commands for all operations as Markdown."""
    lines: list[str] = []
    for section in SECTIONS:
        lines += [f"### {section.title}", "", section.description, "", "```sh"]
        for method, path, operation in section.operations(document):
            lines += [f"# {operation['summary']}: {method} {path}", curl(method, path, operation)]
        lines += ["```", ""]
    return "\n".join(lines)
