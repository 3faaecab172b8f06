"""Generate the list of routes in the API reference."""

from collections.abc import Mapping
from typing import Any

from relay.gateway.api.openapi.sections import SECTIONS


def reference(document: Mapping[str, Any]) -> str:
    """Return each operation's route and summary as Markdown."""
    lines: list[str] = []
    for section in SECTIONS:
        lines += [f"### {section.title}", "", section.description, ""]
        for method, path, operation in section.operations(document):
            lines.append(f"- `{method} {path}`: {operation['summary']}")
        lines.append("")
    return "\n".join(lines)
