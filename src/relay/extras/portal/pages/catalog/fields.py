"""Summarize a JSON Schema as a table of fields.

Only references that are JSON pointers into the same document are followed. A definition that contains itself is listed
once. The number of rows, their depth and their text are bounded, because a small schema can describe a huge table.
"""

from __future__ import annotations

import json
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from itertools import islice
from typing import Any, NamedTuple
from urllib.parse import unquote

from markupsafe import Markup

from relay.extras.ui import markdown

MAX_FIELDS = 200
MAX_DEPTH = 8
MAX_VALUES = 20

_MAX_PARTS = 100
"""The most subschemas that are read for one value."""

_MAX_TEXT_LENGTH = 80
_MAX_REFERENCE_LENGTH = 500
_MAX_DESCRIPTION_LENGTH = 500
_TYPES = ("object", "array", "string", "integer", "number", "boolean", "null")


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
    description: Markup
    values: Sequence[str]
    repeats: str | None


class FieldTable(NamedTuple):
    """The rows of a schema. `is_whole` is false if a limit left something out."""

    fields: Sequence[Field]
    is_whole: bool


class _Number(NamedTuple):
    """A JSON number as it was written."""

    text: str


class _Part(NamedTuple):
    """One of the subschemas that describe a value. It is an alternative if it is under `anyOf` or `oneOf`."""

    schema: Any
    is_alternative: bool = False

    def get(self, keyword: str, kind: type) -> Any:  # noqa: ANN401 - an instance of `kind`
        """Return a keyword's value, or an empty one if it is missing or of another kind."""
        value = self.schema.get(keyword)
        return value if isinstance(value, kind) else kind()


def field_table(schema: bytes) -> FieldTable:
    root = json.loads(schema, parse_int=_Number, parse_float=_Number)
    reader = _Reader(root)
    all_fields = reader.fields(reader.expand([_Part(root)]), path="", enclosing={}, depth=0)
    fields = list(islice(all_fields, MAX_FIELDS + 1))  # One extra field shows that there are too many.
    return FieldTable(fields[:MAX_FIELDS], reader.is_whole and len(fields) <= MAX_FIELDS)


class _Reader:
    """A walk through one schema. `is_whole` becomes false once a limit or a bad reference leaves something out."""

    def __init__(self, root: object) -> None:
        self._root = root
        self.is_whole = True

    def fields(
        self, parts: Sequence[_Part], path: str, enclosing: Mapping[frozenset[int], str], depth: int
    ) -> Iterator[Field]:
        """Yield the fields of the value that `parts` describe, and of its array items.

        `enclosing` maps the `_identity` of each object around the value to its path, in order to detect recursion.
        """
        properties, items = _properties(parts), self._items(parts)
        if depth == MAX_DEPTH:
            if properties or items:
                self.is_whole = False
            return
        if not properties:  # Descend into the items. If there are none, this yields nothing.
            yield from self.fields(items, f"{path}[]", enclosing, depth + 1)
            return
        enclosing = {**enclosing, _identity(parts): path}
        parent = f"{path}." if path else ""
        required = _required_names(parts)
        for name, definitions in properties.items():
            field_parts = self.expand(definitions)
            item_parts = self._items(field_parts)
            field = Field(
                parent=parent,
                name=_shorten(name),
                type=_type(field_parts, item_parts),
                format=_shorten(_first_text(field_parts, "format")),
                is_required=name in required,
                description=markdown.to_html(_first_text(field_parts, "description"), _MAX_DESCRIPTION_LENGTH),
                values=_values(field_parts) or _values(item_parts),
                repeats=enclosing.get(_identity(field_parts) or _identity(item_parts)),
            )
            yield field
            if field.repeats is None:
                yield from self.fields(field_parts, parent + field.name, enclosing, depth + 1)

    def expand(self, parts: Sequence[_Part]) -> list[_Part]:
        """Return the parts, and the subschemas that they refer to or combine."""
        queue = list(parts)
        visited: dict[int, _Part] = {}
        for part in islice(queue, _MAX_PARTS):  # The queue grows during the loop.
            if not isinstance(part.schema, dict) or id(part.schema) in visited:
                continue
            visited[id(part.schema)] = part
            if reference := part.get("$ref", str):
                queue.append(part._replace(schema=self._resolve(reference)))
            for keyword in ("allOf", "anyOf", "oneOf"):
                branches = part.get(keyword, list)[:_MAX_PARTS]
                # "This or null" makes a value nullable. It does not make the value's own fields optional.
                non_null_count = len(branches) - branches.count({"type": "null"})
                is_choice = keyword != "allOf" and non_null_count > 1
                queue.extend(_Part(branch, part.is_alternative or is_choice) for branch in branches)
            del queue[_MAX_PARTS + 1 :]  # One extra part shows that there are too many.
        if len(queue) > _MAX_PARTS:
            self.is_whole = False
        return list(visited.values())

    def _items(self, parts: Sequence[_Part]) -> list[_Part]:
        """Return the parts that describe an array's items, or an empty list if there are none."""
        return self.expand([part._replace(schema=part.schema.get("items")) for part in parts])

    def _resolve(self, reference: str) -> object:
        """Follow a JSON Pointer such as `#/$defs/address`. Return None if it leads nowhere in this document."""
        start, *steps = unquote(reference[:_MAX_REFERENCE_LENGTH]).split("/")
        target: Any = self._root if start == "#" else None
        try:
            for step in steps:
                key = int(step) if isinstance(target, list) else step.replace("~1", "/").replace("~0", "~")
                target = target[key]
        except (LookupError, TypeError, ValueError):
            target = None
        if target is None:
            self.is_whole = False
        return target


def _properties(parts: Sequence[_Part]) -> dict[str, list[_Part]]:
    """Map each field's name to its definitions in `parts`. Omit those that are `false`, which forbids a field."""
    properties: dict[str, list[_Part]] = {}
    for part in parts:
        for name, schema in islice(part.get("properties", dict).items(), MAX_FIELDS + 1):
            if schema is not False:
                properties.setdefault(name, []).append(part._replace(schema=schema))
    return properties


def _required_names(parts: Sequence[_Part]) -> set[str]:
    """Return the fields that are always required, and not only by one alternative."""
    names: set[str] = set()
    for part in parts:
        if not part.is_alternative:
            names.update(str(name) for name in part.get("required", list))
    return names


def _identity(parts: Sequence[_Part]) -> frozenset[int]:
    """Identify an object by the subschemas that give it fields."""
    return frozenset(id(part.schema) for part in parts if part.get("properties", dict))


def _type(parts: Sequence[_Part], items: Sequence[_Part] = ()) -> str:
    """Describe a value's types, such as "array of string or null"."""
    declared: list[object] = []
    for part in parts:
        declared += part.get("type", list) or [part.get("type", str)]
    names = [name for name in _TYPES if name in declared]
    item_type = _type(items) if items else ""
    if "array" in names and item_type in _TYPES:
        names[names.index("array")] = f"array of {item_type}"
    return " or ".join(names)


def _first_text(parts: Sequence[_Part], keyword: str) -> str:
    return next(filter(None, (part.get(keyword, str) for part in parts)), "")


def _values(parts: Sequence[_Part]) -> list[str]:
    """Return the first values that `const` and `enum` list, and an ellipsis if there are more."""
    values: list[object] = []
    for part in parts:
        allowed = [part.schema["const"]] if "const" in part.schema else part.get("enum", list)
        values += allowed[: MAX_VALUES + 1]
    literals = list(dict.fromkeys(_literal(value) for value in values[:MAX_VALUES]))
    if len(values) > MAX_VALUES:
        literals.append("…")
    return literals


def _literal(value: object) -> str:
    if isinstance(value, dict | list):
        return "{…}" if isinstance(value, dict) else "[…]"
    return _shorten(value.text if isinstance(value, _Number) else json.dumps(value, ensure_ascii=False))


def _shorten(text: str) -> str:
    return text if len(text) <= _MAX_TEXT_LENGTH else f"{text[:_MAX_TEXT_LENGTH]}…"
