"""Check a JSON Schema against Relay's limits before it is compiled, and estimate its validation cost.

A schema must not have external references, or reference cycles that would validate the same value forever. It must also
stay small when all references are expanded. The schema compiler, not this module, checks that each keyword is valid.

A schema's size is its number of keywords and values after references are expanded. Its weight is its size plus the
cost of its patterns. No schema is rejected for its weight, which only decides where validation runs. For most schemas,
validation costs at most the weight times the data size; `SchemaCost` lists the exceptions.

See JSON Schema 2020-12 Core, sections 8.2, 10.2 and 10.3.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from typing import NamedTuple
from urllib.parse import unquote, urljoin, urlsplit

from relay.domain.schemas.dialects import DEFAULT_DIALECT, Dialect, dialect_of
from relay.domain.schemas.patterns import pattern_weight

MAX_JSON_DEPTH = 64

MAX_SCHEMA_DEPTH = 128
"""Maximum nesting depth of subschemas after references are expanded."""

MAX_KEYWORDS = 100_000
"""Maximum number of keywords and values after references are expanded."""


class InvalidSchema(ValueError):
    """The schema was rejected. `pointer` is the JSON Pointer to the problem."""

    def __init__(self, pointer: str, detail: str) -> None:
        super().__init__(f"{pointer}: {detail}")
        self.pointer = pointer
        self.detail = detail


@dataclass(frozen=True, slots=True)
class SchemaCost:
    """The estimated cost of validating data against a schema.

    If `is_bounded` is true, validation visits each part of the data at most `weight` times. `is_bounded` is false if
    the schema is recursive or uses `unevaluatedItems` or `unevaluatedProperties`. It is also false if the schema embeds
    a resource with its own `$id` or repeats an anchor, because the target of a reference can then depend on the path
    that validation took, or on how the compiler normalizes URIs.
    """

    weight: int
    is_bounded: bool


class _Child(NamedTuple):
    """A subschema of another schema. `in_place` says what the subschema validates:

    - True: the same value as its parent, as in `allOf`.
    - False: a property or item of that value.
    - None: nothing unless it is referenced, as in `$defs` or `definitions`.
    """

    pointer: str
    schema: object
    in_place: bool | None


class _Resource(NamedTuple):
    """The root schema, or a subschema with its own `$id`. References inside it are relative to `uri`."""

    root: dict[str, object]
    uri: str
    dialect: Dialect
    anchors: dict[str, object]


class _Cost(NamedTuple):
    """The cost of a subschema with its references expanded. `depth` counts the levels of subschemas below it."""

    size: int
    weight: int
    depth: int
    is_bounded: bool


# The keywords whose value is one subschema, an array of them or an object of them, each with its `_Child.in_place`.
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
_SUBSCHEMA_KEYWORDS = frozenset({*_SINGLE_KEYWORDS, *_ARRAY_KEYWORDS, *_OBJECT_KEYWORDS})
_REFERENCES = {
    Dialect.DRAFT_07: ("$ref",),
    Dialect.DRAFT_2019_09: ("$ref", "$recursiveRef"),
    Dialect.DRAFT_2020_12: ("$ref", "$dynamicRef"),
}
_DEFAULT_URI = "json-schema://document/"
_UNEVALUATED = frozenset({"unevaluatedItems", "unevaluatedProperties"})

_LEAF = _Cost(size=1, weight=1, depth=0, is_bounded=True)
_RECURSIVE = _Cost(size=1, weight=1, depth=0, is_bounded=False)


def analyze_schema(schema: object) -> SchemaCost:
    """Check a parsed schema and return its cost, or raise `InvalidSchema`."""
    if not isinstance(schema, dict):
        if isinstance(schema, bool):
            return SchemaCost(1, is_bounded=True)
        raise InvalidSchema("", "a schema must be a JSON object or a boolean")
    _check_depth(schema)
    return _Analysis(schema).run()


class _Analysis:
    """The state for analyzing one schema.

    Subschemas are keyed by `id()`. This is safe because parsed JSON never contains the same Python dict twice.
    """

    def __init__(self, root: dict[str, object]) -> None:
        self._root = root
        self._pointers: dict[int, str] = {}
        self._resource_of: dict[int, _Resource] = {}
        self._resources: dict[str, _Resource] = {}
        # False if a reference's target can depend on the path that validation took. See `SchemaCost`.
        self._has_static_references = True
        self._costs: dict[int, _Cost] = {}
        # The subschemas that are being weighed. Meeting one of them again means recursion.
        self._in_progress: set[int] = set()

    def run(self) -> SchemaCost:
        self._index_subschemas()
        self._reject_cycles()
        for pointer, schema in walk_schema("", self._root):
            self._weigh(pointer, schema, depth=0)
        cost = self._costs[id(self._root)]
        return SchemaCost(cost.weight, cost.is_bounded and self._has_static_references)

    def _index_subschemas(self) -> None:
        """Record the JSON Pointer and the resource of every subschema, and the subschema that each anchor names."""
        stack: list[tuple[str, object, _Resource | None]] = [("", self._root, None)]
        while stack:
            pointer, schema, parent = stack.pop()
            if not isinstance(schema, dict):
                continue
            self._pointers[id(schema)] = pointer
            resource = self._resource_of[id(schema)] = self._enter(pointer, schema, parent)
            for name in _anchor_names(schema, resource.dialect):
                if resource.anchors.setdefault(name, schema) is not schema:  # The anchor is repeated.
                    self._has_static_references = False
            stack += [(child.pointer, child.schema, resource) for child in _children(pointer, schema)]

    def _enter(self, pointer: str, schema: dict[str, object], parent: _Resource | None) -> _Resource:
        """Return the resource that a schema belongs to: a new one if it has an `$id`, or else its parent's."""
        dialect = dialect_of(schema, parent.dialect if parent else DEFAULT_DIALECT)
        if dialect is None:
            raise InvalidSchema(
                f"{pointer}/$schema",
                "only JSON Schema 2020-12, 2019-09 and draft-07 are supported; declare one of them",
            )
        identifier = _identifier(schema, dialect)
        if parent is not None and identifier is None:
            if dialect is not parent.dialect:
                raise InvalidSchema(f"{pointer}/$schema", "a subschema needs its own $id to declare another dialect")
            return parent
        uri = _join(f"{pointer}/$id", parent.uri if parent else _DEFAULT_URI, (identifier or "").partition("#")[0])
        resource = _Resource(schema, uri, dialect, {})
        # Tools that inline references copy a resource together with its $id, so an identical copy is allowed.
        if self._resources.setdefault(uri, resource).root != schema:
            raise InvalidSchema(f"{pointer}/$id", "a different schema has the same $id; give each one its own")
        if parent is not None:
            self._has_static_references = False
        return resource

    def _reject_cycles(self) -> None:
        """Raise `InvalidSchema` if a cycle of references would validate the same value forever."""
        done: set[int] = set()
        for start, schema in walk_schema("", self._root):
            if id(schema) in done:
                continue
            visiting = {id(schema)}
            # A depth-first search. Each entry has a schema and an iterator over its unvisited children.
            path = [(schema, self._in_place_children(start, schema))]
            while path:
                current, unvisited = path[-1]
                child = next(unvisited, None)
                if child is None:
                    path.pop()
                    visiting.discard(id(current))
                    done.add(id(current))
                elif id(child.schema) in visiting:
                    raise InvalidSchema(
                        child.pointer,
                        "the schema refers to itself in an infinite loop; remove the circular reference",
                    )
                elif isinstance(child.schema, dict) and id(child.schema) not in done:
                    visiting.add(id(child.schema))
                    location = self._pointers[id(child.schema)]
                    path.append((child.schema, self._in_place_children(location, child.schema)))

    def _in_place_children(self, pointer: str, schema: dict[str, object]) -> Iterator[_Child]:
        return (child for child in self._applied_children(pointer, schema) if child.in_place)

    def _applied_children(self, pointer: str, schema: dict[str, object]) -> Iterator[_Child]:
        """Yield the direct subschemas and `$ref` targets that validation uses. Entries of `$defs` are skipped."""
        yield from (child for child in _children(pointer, schema) if child.in_place is not None)
        resource = self._resource_of[id(schema)]
        for keyword in _REFERENCES[resource.dialect]:
            if keyword in schema:
                location = f"{pointer}/{keyword}"
                yield _Child(location, self._resolve(location, schema[keyword], resource), in_place=True)

    def _resolve(self, pointer: str, reference: object, source: _Resource) -> object:
        """Return the subschema that a reference inside `source` points to, or raise `InvalidSchema`."""
        if not isinstance(reference, str):
            raise InvalidSchema(pointer, "a reference must be a string")
        address, _, fragment = reference.partition("#")
        resource = self._resources.get(_join(pointer, source.uri, address)) if address else source
        if resource is None:
            raise InvalidSchema(pointer, "external references are not supported: move the referenced schema into $defs")
        fragment = unquote(fragment)
        target: object
        if fragment and not fragment.startswith("/"):
            target = resource.anchors.get(fragment)
        else:
            target = resource.root
            for part in fragment.split("/")[1:]:
                target = _step(target, part.replace("~1", "/").replace("~0", "~"))
        if isinstance(target, bool) or id(target) in self._pointers:
            return target
        raise InvalidSchema(
            pointer, "the reference does not resolve to a schema: use an anchor or a pointer such as #/$defs/address"
        )

    def _weigh(self, pointer: str, schema: object, depth: int) -> _Cost:
        """Return the cost of a schema at the given nesting depth, with its references expanded."""
        if not isinstance(schema, dict):
            return _LEAF
        known = self._costs.get(id(schema))
        if known is None and id(schema) in self._in_progress:
            return _RECURSIVE
        if depth + (known.depth if known else 0) > MAX_SCHEMA_DEPTH:
            raise InvalidSchema(
                pointer, f"schemas are nested more than {MAX_SCHEMA_DEPTH} levels deep after references are expanded"
            )
        if known is not None:
            return known
        self._in_progress.add(id(schema))
        pointer = self._pointers[id(schema)]
        size = _own_size(schema)
        depth_below = 0
        is_bounded = _UNEVALUATED.isdisjoint(schema)
        weight = size + sum(map(pattern_weight, own_patterns(schema)))
        for child in self._applied_children(pointer, schema):
            cost = self._weigh(child.pointer, child.schema, depth + 1)
            size += cost.size
            weight += cost.weight
            depth_below = max(depth_below, cost.depth + 1)
            is_bounded = is_bounded and cost.is_bounded
        self._in_progress.discard(id(schema))
        if size > MAX_KEYWORDS:
            raise InvalidSchema(
                pointer, f"the schema has more than {MAX_KEYWORDS:,} keywords after references are expanded"
            )
        result = self._costs[id(schema)] = _Cost(size, weight, depth_below, is_bounded)
        return result


def _check_depth(schema: dict[str, object]) -> None:
    stack: list[tuple[object, int]] = [(schema, 1)]
    while stack:
        value, depth = stack.pop()
        if depth > MAX_JSON_DEPTH:
            raise InvalidSchema("", f"the schema's JSON is nested more than {MAX_JSON_DEPTH} levels deep")
        stack += [(child, depth + 1) for child in _json_children(value) if isinstance(child, dict | list)]


def _identifier(schema: dict[str, object], dialect: Dialect) -> str | None:
    """Return the schema's `$id` if it starts a new resource."""
    identifier = schema.get("$id")
    if not isinstance(identifier, str):
        return None
    # In draft-07, an $id such as "#address" is an anchor, and an $id beside $ref is ignored.
    if dialect is Dialect.DRAFT_07 and (identifier.startswith("#") or "$ref" in schema):
        return None
    return identifier


def _anchor_names(schema: dict[str, object], dialect: Dialect) -> list[str]:
    if dialect is Dialect.DRAFT_07:
        identifier = schema.get("$id")
        return [identifier[1:]] if isinstance(identifier, str) and identifier.startswith("#") else []
    return [name for name in (schema.get("$anchor"), schema.get("$dynamicAnchor")) if isinstance(name, str)]


def _join(pointer: str, base: str, address: str) -> str:
    """Resolve a URI reference that has no fragment (RFC 3986, section 5)."""
    scheme, _, rest = base.partition(":")
    try:
        if urlsplit(address).scheme:
            return address
        # urljoin() ignores a base whose scheme it does not know.
        return scheme + urljoin(f"http:{rest}", address).removeprefix("http")
    except ValueError:
        raise InvalidSchema(pointer, "the value is not a valid URI") from None


def _json_children(value: object) -> Iterator[object]:
    if isinstance(value, dict):
        yield from value.values()
    elif isinstance(value, list):
        yield from value


def _children(pointer: str, schema: dict[str, object]) -> Iterator[_Child]:
    """Yield the direct subschemas, skipping keywords whose values have the wrong type."""
    for keyword, value in schema.items():
        location = f"{pointer}/{keyword}"
        if keyword in _ARRAY_KEYWORDS and isinstance(value, list):
            for number, subschema in enumerate(value):
                yield _Child(f"{location}/{number}", subschema, _ARRAY_KEYWORDS[keyword])
        elif keyword in _SINGLE_KEYWORDS:
            yield _Child(location, value, _SINGLE_KEYWORDS[keyword])
        elif keyword in _OBJECT_KEYWORDS and isinstance(value, dict):
            for name, subschema in value.items():
                yield _Child(
                    f"{location}/{name.replace('~', '~0').replace('/', '~1')}", subschema, _OBJECT_KEYWORDS[keyword]
                )


def walk_schema(pointer: str, schema: dict[str, object]) -> Iterator[tuple[str, dict[str, object]]]:
    """Yield a schema and then all of its subschemas, each with its JSON Pointer."""
    yield pointer, schema
    for child in _children(pointer, schema):
        if isinstance(child.schema, dict):
            yield from walk_schema(child.pointer, child.schema)


def _step(value: object, part: str) -> object:
    """Follow one step of a JSON Pointer. Return None if it leads nowhere."""
    if isinstance(value, dict):
        return value.get(part)
    if isinstance(value, list) and re.fullmatch(r"0|[1-9][0-9]{0,5}", part) and int(part) < len(value):
        return value[int(part)]
    return None


def _own_size(schema: dict[str, object]) -> int:
    """Count a schema's own keywords and values, excluding its subschemas and patterns."""
    size = 1
    for keyword, value in schema.items():
        if keyword == "dependencies" and isinstance(value, dict):
            size += sum(len(names) for names in value.values() if isinstance(names, list))
        elif keyword != "pattern" and keyword not in _SUBSCHEMA_KEYWORDS:
            size += _count_values(value)
    return size


def own_patterns(schema: dict[str, object]) -> Iterator[str]:
    """Yield a schema's patterns, without those of its subschemas."""
    if isinstance(pattern := schema.get("pattern"), str):
        yield pattern
    if isinstance(properties := schema.get("patternProperties"), dict):
        yield from properties


def _count_values(value: object) -> int:
    count, stack = 0, [value]
    while stack:
        count += 1
        stack += _json_children(stack.pop())
    return count
