"""Check a JSON Schema against Relay's limits before it is compiled, and estimate its validation cost.

A schema must not have external references, or reference cycles that would validate the same value forever. It must also
stay small when all references are expanded. The schema compiler, not this module, checks that each keyword is valid.

A schema's size is its number of keywords and values after references are expanded. Its weight is its size plus the
cost of its patterns. No schema is rejected for its weight, which only decides where validation runs. For most schemas,
validation costs at most the weight times the data size; `SchemaCost` lists the exceptions.

See JSON Schema 2020-12 Core, sections 8.2, 10.2 and 10.3.
"""

from collections.abc import Iterator
from dataclasses import dataclass
from typing import NamedTuple

from relay.domain.schemas.patterns import pattern_weight
from relay.domain.schemas.references import InvalidSchema, References
from relay.domain.schemas.subschemas import SUBSCHEMA_KEYWORDS, Child, children, walk_schema

MAX_JSON_DEPTH = 64

MAX_SCHEMA_DEPTH = 128
"""Maximum nesting depth of subschemas after references are expanded."""

MAX_KEYWORDS = 100_000
"""Maximum number of keywords and values after references are expanded."""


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


class _Cost(NamedTuple):
    """The cost of a subschema with its references expanded. `depth` counts the levels of subschemas below it."""

    size: int
    weight: int
    depth: int
    is_bounded: bool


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
        self._references = References(root)
        self._pointers = self._references.pointers
        self._costs: dict[int, _Cost] = {}
        # The subschemas that are being weighed. Meeting one of them again means recursion.
        self._in_progress: set[int] = set()

    def run(self) -> SchemaCost:
        if self._references.errors:
            raise self._references.errors[0]
        self._reject_cycles()
        for pointer, schema in walk_schema("", self._root):
            self._weigh(pointer, schema, depth=0)
        cost = self._costs[id(self._root)]
        return SchemaCost(cost.weight, cost.is_bounded and self._references.is_static)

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

    def _in_place_children(self, pointer: str, schema: dict[str, object]) -> Iterator[Child]:
        return (child for child in self._applied_children(pointer, schema) if child.in_place)

    def _applied_children(self, pointer: str, schema: dict[str, object]) -> Iterator[Child]:
        """Yield the direct subschemas and `$ref` targets that validation uses. Entries of `$defs` are skipped."""
        yield from (child for child in children(pointer, schema) if child.in_place is not None)
        for keyword in self._references.keywords(schema):
            yield Child(f"{pointer}/{keyword}", self._references.resolve(schema, keyword), in_place=True)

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


def _json_children(value: object) -> Iterator[object]:
    if isinstance(value, dict):
        yield from value.values()
    elif isinstance(value, list):
        yield from value


def _own_size(schema: dict[str, object]) -> int:
    """Count a schema's own keywords and values, excluding its subschemas and patterns."""
    size = 1
    for keyword, value in schema.items():
        if keyword == "dependencies" and isinstance(value, dict):
            size += sum(len(names) for names in value.values() if isinstance(names, list))
        elif keyword != "pattern" and keyword not in SUBSCHEMA_KEYWORDS:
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
