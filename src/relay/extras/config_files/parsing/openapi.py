"""Convert an OpenAPI document's `webhooks` and `x-webhooks` to an `event_types` section.

Schemas are not imported, because Relay would start to reject events with them, and a stored version cannot change.
"""

from __future__ import annotations

from typing import Any
from urllib.parse import unquote

from relay.domain.files.text import InvalidFile
from relay.extras.config_files.parsing.yaml_text import Document, Path, parse_pointer

_MAX_REFERENCES = 20
_SECTIONS = ("x-webhooks", "webhooks")  # The later one wins if both have a name.
_METHODS = ("post", "put", "patch", "get", "delete")


def is_openapi(document: Document) -> bool:
    return "openapi" in document.value or "swagger" in document.value


def read_webhooks(document: Document) -> Document:
    sections = [section for section in _SECTIONS if isinstance(document.value.get(section), dict)]
    section_of_webhook = {name: section for section in sections for name in document.value[section]}
    if not section_of_webhook:
        detail = "The document has no `webhooks` or `x-webhooks`. Describe your events there, as OpenAPI 3.1 defines."
        raise InvalidFile(detail, document.line(("webhooks",)) or 1)
    entries = {}
    lines: dict[Path, int] = {}
    for name, section in section_of_webhook.items():
        line = document.line((section, name)) or 1
        lines["event_types", name] = line
        try:
            entries[name] = _entry(document, _resolve(document, document.value[section][name]))
        except InvalidFile as error:
            raise InvalidFile(error.detail, line) from None
    return Document({"event_types": entries}, lines)


def _entry(document: Document, item: dict[str, Any]) -> dict[str, Any]:
    """Convert a webhook's OpenAPI path item to an event type's description and example."""
    method = next((method for method in _METHODS if method in item), None)
    if method is None:
        raise InvalidFile("This webhook has no operation. Add `post`.")
    operation = _resolve(document, item[method])
    body = _resolve(document, operation.get("requestBody", {}))
    content = _resolve(document, body.get("content", {}))
    media: object = next((value for media_type, value in content.items() if "json" in media_type.lower()), {})
    entry = {
        "description": _first_description(operation, item, body),
        "example": _example(document, _resolve(document, media)),
    }
    return {field: value for field, value in entry.items() if value is not None}


def _first_description(*parts: dict[str, Any]) -> object:
    for part in parts:
        if text := part.get("description") or part.get("summary"):
            return text
    return None


def _example(document: Document, media: dict[str, Any]) -> object:
    if "example" in media:
        return media["example"]
    if named := _resolve(document, media.get("examples", {})):
        return _resolve(document, next(iter(named.values()))).get("value")
    schema = _resolve(document, media["schema"]) if isinstance(media.get("schema"), dict) else {}
    examples = schema.get("examples")
    return examples[0] if examples and isinstance(examples, list) else schema.get("example")


def _resolve(document: Document, value: object) -> dict[str, Any]:
    """Follow an object's `$ref` within the document. Fields beside a `$ref` override those of its target."""
    overrides: dict[str, Any] = {}
    for _ in range(_MAX_REFERENCES):
        if not isinstance(value, dict):
            raise InvalidFile("Part of this webhook is not an object, or a `$ref` has no target. Check the document.")
        overrides = value | overrides
        reference = overrides.pop("$ref", None)
        if reference is None:
            return overrides
        if not (isinstance(reference, str) and reference.startswith("#/")):
            raise InvalidFile("A `$ref` in this webhook does not start with `#/`. Bundle the document into one file.")
        value = document.value
        for key in parse_pointer(unquote(reference)):
            value = value.get(key) if isinstance(value, dict) else None
    raise InvalidFile("This webhook's references form a cycle. Remove one `$ref`.")
