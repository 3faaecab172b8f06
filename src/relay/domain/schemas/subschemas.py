"""The positions in a JSON Schema that hold other schemas. Anything else is data, even if it looks like a schema."""

from collections.abc import Callable, Iterator, Mapping
from typing import Any, NamedTuple


class Child(NamedTuple):
    """A subschema of another schema. `in_place` says what the subschema validates:

    - True: the same value as its parent, as in `allOf`.
    - False: a property or item of that value.
    - None: nothing unless it is referenced, as in `$defs` or `definitions`.
    """

    pointer: str
    schema: object
    in_place: bool | None


# The keywords whose value is one subschema, an array of them or an object of them, each with its `Child.in_place`.
# These tables cover all dialects. Counting a keyword that a dialect ignores can only overestimate the cost.
_SINGLE_KEYWORDS: Mapping[str, bool] = {
    "not": True,
    "if": True,
    "then": True,
    "else": True,
    "items": False,
    "additionalItems": False,
    "contains": False,
    "additionalProperties": False,
    "propertyNames": False,
    "unevaluatedItems": False,
    "unevaluatedProperties": False,
    "contentSchema": False,
}
_ARRAY_KEYWORDS: Mapping[str, bool] = {
    "allOf": True,
    "anyOf": True,
    "oneOf": True,
    "prefixItems": False,
    "items": False,
}
_OBJECT_KEYWORDS: Mapping[str, bool | None] = {
    "dependentSchemas": True,
    "dependencies": True,  # The compiler enforces this draft-07 keyword in every dialect.
    "properties": False,
    "patternProperties": False,
    "$defs": None,
    "definitions": None,
}
SUBSCHEMA_KEYWORDS = frozenset({*_SINGLE_KEYWORDS, *_ARRAY_KEYWORDS, *_OBJECT_KEYWORDS})


def children(pointer: str, schema: dict[str, object]) -> Iterator[Child]:
    """Yield the direct subschemas, skipping keywords whose values have the wrong type."""
    for keyword, value in schema.items():
        location = f"{pointer}/{keyword}"
        if keyword in _ARRAY_KEYWORDS and isinstance(value, list):
            for number, subschema in enumerate(value):
                yield Child(f"{location}/{number}", subschema, _ARRAY_KEYWORDS[keyword])
        elif keyword in _SINGLE_KEYWORDS:
            yield Child(location, value, _SINGLE_KEYWORDS[keyword])
        elif keyword in _OBJECT_KEYWORDS and isinstance(value, dict):
            for name, subschema in value.items():
                yield Child(
                    f"{location}/{name.replace('~', '~0').replace('/', '~1')}", subschema, _OBJECT_KEYWORDS[keyword]
                )


def walk_schema(pointer: str, schema: dict[str, object]) -> Iterator[tuple[str, dict[str, object]]]:
    """Yield a schema and then all of its subschemas, each with its JSON Pointer."""
    yield pointer, schema
    for child in children(pointer, schema):
        if isinstance(child.schema, dict):
            yield from walk_schema(child.pointer, child.schema)


def map_subschemas(schema: dict[str, Any], convert: Callable[[str, object], object]) -> dict[str, Any]:
    """Copy a schema, replacing each direct subschema with `convert(keyword, subschema)`."""
    copied = dict(schema)
    for keyword, value in schema.items():
        if keyword in _ARRAY_KEYWORDS and isinstance(value, list):
            copied[keyword] = [convert(keyword, each) for each in value]
        elif keyword in _SINGLE_KEYWORDS:
            copied[keyword] = convert(keyword, value)
        elif keyword in _OBJECT_KEYWORDS and isinstance(value, dict):
            copied[keyword] = {name: convert(keyword, each) for name, each in value.items()}
    return copied
