"""The extensions with which an author hides part of an OpenAPI document from its public documentation."""

from collections.abc import Mapping
from typing import Any

from relay.domain.schemas.subschemas import children, walk_schema

HIDING_MARKS = ("x-internal", "x-hidden", "x-excluded", "x-scalar-ignore", "x-fern-ignore")


def hiding_mark(part: object) -> str | None:
    """Return the mark that hides an operation, a tag or a schema, if it has one."""
    if not isinstance(part, Mapping):
        return None
    return next((mark for mark in HIDING_MARKS if part.get(mark) in (True, "true")), None)


def marked_fields(schema: dict[str, Any]) -> list[str]:
    """Return the names of the fields that have a mark. A mark on a definition hides only that definition's own page."""
    names = []
    for _, subschema in walk_schema("", schema):
        if isinstance(properties := subschema.get("properties"), dict):
            names += [name for name, field in properties.items() if _is_marked(field)]
    return list(dict.fromkeys(names))


def _is_marked(field: object) -> bool:
    """Return whether a field's schema has a mark, itself or in a member such as those of its `anyOf`."""
    if not isinstance(field, dict):
        return False
    members = [child.schema for child in children("", field) if child.in_place]
    return hiding_mark(field) is not None or any(map(_is_marked, members))
