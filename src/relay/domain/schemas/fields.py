"""Summarize a JSON Schema as a table of fields.

A row merges a field's alternatives, and a definition that contains itself is listed once. The number of rows, their
depth and their text are bounded, because a small schema can describe a huge table.
"""

import json
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from itertools import islice
from typing import NamedTuple

import msgspec

from relay.domain.schemas.alternatives import TYPES, Alternative, Reader, TooComplex
from relay.domain.schemas.references import References
from relay.domain.schemas.values import parse_schema

MAX_FIELDS = 200
MAX_DEPTH = 8
MAX_VALUES = 20

_MAX_STEPS = 100_000
_MAX_TEXT_LENGTH = 80


@dataclass(frozen=True, slots=True)
class Field:
    """A row of the table. `parent` is the path up to the name, such as `lines[].`.

    If the field has the same definition as an object that encloses it, `repeats` is that object's path.
    """

    parent: str
    name: str
    type: str
    format: str
    is_required: bool
    is_deprecated: bool
    description: str  # Markdown.
    values: Sequence[str]
    repeats: str | None

    @property
    def path(self) -> str:
        return self.parent + self.name


class FieldTable(NamedTuple):
    """The rows of a schema. `is_whole` is false if a limit left something out."""

    fields: Sequence[Field]
    is_whole: bool


def field_table(schema: bytes) -> FieldTable:
    root = parse_schema(schema)
    table = _Table(Reader(References(root), _MAX_STEPS))
    fields: list[Field] = []
    try:
        for field in table.fields(table.read([root]), path="", enclosing={}, depth=0):
            if len(fields) == MAX_FIELDS:
                return FieldTable(fields, is_whole=False)
            fields.append(field)
    except TooComplex:
        return FieldTable(fields, is_whole=False)
    return FieldTable(fields, table.is_whole)


def field_paths(schema: bytes) -> str:
    """List a schema's fields on one line."""
    fields, is_whole = field_table(schema)
    return ", ".join([field.path for field in fields] + ([] if is_whole else ["…"])) or "no fields"


class _Table:
    """The rows of one schema. `is_whole` becomes false once a limit or a bad reference leaves something out."""

    def __init__(self, reader: Reader) -> None:
        self._reader = reader
        self.is_whole = True

    def read(self, schemas: Sequence[object]) -> list[Alternative]:
        alternatives = self._reader.read(schemas)
        if any(each.unread for each in alternatives):
            self.is_whole = False
        return alternatives

    def fields(
        self, value: Sequence[Alternative], path: str, enclosing: Mapping[frozenset[int], str], depth: int
    ) -> Iterator[Field]:
        """Yield the fields of a value, and of its array items.

        `enclosing` maps the `_identity` of each object around the value to its path, in order to detect recursion.
        """
        members, items = self._members(value), self._items(value)
        if depth == MAX_DEPTH:
            if members or items:
                self.is_whole = False
            return
        enclosing = {**enclosing, _identity(value): path} if members else enclosing
        parent = f"{path}." if path else ""
        objects = [each for each in value if each.can_be("object")]
        for name, definitions in members.items():
            own = [each for schemas in definitions for each in self.read(schemas)]
            own_items = self._items(own)
            field = Field(
                parent=parent,
                name=_shorten(name),
                type=_type(own, own_items),
                format=_shorten(_first_text(own, "format")),
                is_required=all(name in each.required for each in objects),
                is_deprecated=any(any(each.all("deprecated", bool)) for each in own),
                description=_first_text(own, "description"),
                values=_values(own) or _values(own_items),
                repeats=enclosing.get(_identity(own) or _identity(own_items)),
            )
            yield field
            if field.repeats is None:
                yield from self.fields(own, parent + field.name, enclosing, depth + 1)
        if items and _identity(items) not in enclosing:
            yield from self.fields(items, f"{path}[]", enclosing, depth + 1)

    def _members(self, value: Sequence[Alternative]) -> dict[str, list[list[object]]]:
        """Return each field's schemas in each alternative. A map's values are one field, named `*`."""
        members: dict[str, list[list[object]]] = {}
        for alternative in value:
            self._reader.spend(len(alternative.fields))
            for name, schemas in alternative.fields.items():
                members.setdefault(name, []).append(schemas)
        map_values = [schemas for each in value for schemas in each.map_values.values() if schemas != [{}]]
        return members or ({"*": map_values} if map_values else {})

    def _items(self, value: Sequence[Alternative]) -> list[Alternative]:
        """Return the alternatives of an array's items, at any position."""
        definitions = (each.item(index) for each in value for index in range(each.positions + 1))
        return [each for schemas in definitions if schemas for each in self.read(schemas)]


def _identity(value: Sequence[Alternative]) -> frozenset[int]:
    """Identify an object by the subschemas that give it fields."""
    keywords = ("properties", "patternProperties", "additionalProperties")
    return frozenset(id(found) for each in value for keyword in keywords for found in each.all(keyword, dict))


def _type(value: Sequence[Alternative], items: Sequence[Alternative] = ()) -> str:
    """Describe a value's types, such as "array of string or null"."""
    types = {each.type for each in value}
    names = [name for name in TYPES if name in types]
    item_type = _type(items) if items else ""
    if "array" in names and item_type in TYPES:
        names[names.index("array")] = f"array of {item_type}"
    return " or ".join(names)


def _first_text(value: Sequence[Alternative], keyword: str) -> str:
    return next((text for each in value for text in each.all(keyword, str) if text), "")


def _values(value: Sequence[Alternative]) -> list[str]:
    """Return the first values that `const` and `enum` list, and an ellipsis if there are more."""
    values = {key: listed for each in value for key, listed in islice((each.values or {}).items(), MAX_VALUES + 1)}
    literals = [_literal(listed) for listed in islice(values.values(), MAX_VALUES)]
    return [*literals, "…"] if len(values) > MAX_VALUES else literals


def _literal(value: object) -> str:
    if isinstance(value, dict | list):
        return "{…}" if isinstance(value, dict) else "[…]"
    return _shorten(bytes(value).decode() if isinstance(value, msgspec.Raw) else json.dumps(value, ensure_ascii=False))


def _shorten(text: str) -> str:
    return text if len(text) <= _MAX_TEXT_LENGTH else f"{text[:_MAX_TEXT_LENGTH]}…"
