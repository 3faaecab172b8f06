"""Filter a schema for a reader who may not see every event type. The stored schema stays as it is."""

from typing import Any

import msgspec

from relay.domain.schemas.bundling import extract
from relay.domain.schemas.flagged_names import FlaggedNames
from relay.domain.schemas.references import References
from relay.domain.schemas.subschemas import map_subschemas
from relay.domain.schemas.values import parse_schema

_DOCUMENT_KEYS = ("openapi", "swagger")


def filter_schema(text: bytes, hidden: FlaggedNames | None) -> bytes:
    """Remove whole OpenAPI documents and the hidden types, if any. Return `text` itself if it has neither."""
    if hidden is None and not any(key.encode() in text for key in _DOCUMENT_KEYS):
        return text
    stored = parse_schema(text)
    schema = _without_documents(stored)
    if hidden is not None and isinstance(schema, dict):
        narrowed = hidden.remove_from(_without_unused_definitions(schema), set())
        schema = _without_unused_definitions(hidden.remove_mentions(narrowed))
    return text if schema == stored else msgspec.json.encode(schema)


def _without_documents(schema: object) -> object:
    """Empty each subschema that is a whole document, which describes an application's private routes too."""
    if not isinstance(schema, dict):
        return schema
    if any(key in schema for key in _DOCUMENT_KEYS):
        return {}
    return map_subschemas(schema, lambda _, subschema: _without_documents(subschema))


def _without_unused_definitions(schema: Any) -> object:  # noqa: ANN401 - a JSON object
    """Drop the definitions that nothing refers to. A generator can put every type's models in each schema."""
    used = extract(References(schema), schema).schema
    has_components = used.pop("components", None) is not None
    groups = [schema.get("$defs"), schema.get("definitions")]
    defined = sum(len(group) for group in groups if isinstance(group, dict))
    return used if has_components or len(used.get("$defs", ())) != defined else schema
