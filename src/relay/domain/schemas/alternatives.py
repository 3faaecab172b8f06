"""Read a JSON Schema as the alternatives that it allows a value to be. Everything that describes a payload uses this.

`anyOf`, `oneOf` and a list of types add alternatives. `allOf` and a reference narrow each of them. An alternative has
one type, and the subschemas that all apply to it. Its fields and items are read on demand, which allows recursion.

A small schema can have a huge number of alternatives. A choice that would add too many stays unread, and a reader stops
after `MAX_STEPS`. That can still take a second, so never read on the event loop.
"""

from collections.abc import Hashable, Iterable, Sequence
from dataclasses import dataclass
from functools import cached_property
from typing import Any, NamedTuple

from relay.domain.schemas.dialects import in_2020_12
from relay.domain.schemas.references import References
from relay.domain.schemas.values import key_of, type_of

TYPES = ("object", "array", "string", "integer", "number", "boolean", "null")
ANY_TYPE = ""

MAX_ALTERNATIVES = 1_000
MAX_STEPS = 500_000
_MAX_NESTING = 64

Part = dict[str, Any]
"""A subschema's own keywords, in the forms of JSON Schema 2020-12."""

Values = dict[Hashable, object]
"""JSON values by their `key_of`."""

_LONG_KEYWORDS = ("type", "enum", "required", "properties", "patternProperties", "prefixItems")
_NULL: Part = {"type": "null"}


class TooComplex(Exception):
    """The reader has reached a limit."""


class Unread(NamedTuple):
    """A reference without a target, or a choice with too many alternatives."""

    schema: dict[str, Any]
    keyword: str


class _Branch(NamedTuple):
    """One way through a schema's choices."""

    parts: tuple[Part, ...] = ()
    unread: tuple[Unread, ...] = ()


@dataclass(frozen=True, eq=False)
class Alternative:
    """One thing that a value can be. All of `parts` apply to it. `values` is None unless the schema lists them."""

    type: str
    values: Values | None
    parts: tuple[Part, ...]
    unread: tuple[Unread, ...]

    def all(self, keyword: str, kind: Any = object) -> list[Any]:  # noqa: ANN401 - a class, or a union of classes
        """Return each part's value for a keyword, outermost first. Skip those of another kind, which are invalid."""
        return [part[keyword] for part in self.parts if keyword in part and isinstance(part[keyword], kind)]

    def can_be(self, type_name: str) -> bool:
        return includes(self.type, type_name)

    @cached_property
    def title(self) -> str:
        """The title of the model that has the fields, if any."""
        return next((str(part.get("title", "")) for part in self.parts if "properties" in part), "")

    @cached_property
    def required(self) -> dict[str, None]:
        """The names of the required fields, in order."""
        lists = self.all("required", list) if self.can_be("object") else []
        return {name: None for names in lists for name in names if isinstance(name, str)}

    @cached_property
    def fields(self) -> dict[str, list[object]]:
        """The schemas that all apply to each named field. A field that is `false` is forbidden, and so is left out."""
        found: dict[str, list[object]] = {}
        for properties in self.all("properties", dict) if self.can_be("object") else ():
            for name, schema in properties.items():
                found.setdefault(name, []).append(schema)
        found |= {name: [] for name in self.required if name not in found}
        for part in self.parts:
            others, named = part.get("additionalProperties"), part.get("properties")
            if isinstance(others, dict) and "patternProperties" not in part:
                for name in found.keys() - (named if isinstance(named, dict) else {}).keys():
                    found[name].append(others)
        return {name: schemas for name, schemas in found.items() if not any(each is False for each in schemas)}

    @cached_property
    def map_values(self) -> dict[str | None, list[object]]:
        """The schemas of a map's values, by the pattern of their keys. None stands for all other keys."""
        found: dict[str | None, list[object]] = {}
        if not self.can_be("object"):
            return found
        for patterns in self.all("patternProperties", dict):
            for pattern, schema in patterns.items():
                found.setdefault(pattern, []).append(schema)
        if others := self.all("additionalProperties", dict) or self.all("unevaluatedProperties", dict):
            found[None] = others
        return found

    @cached_property
    def positions(self) -> int:
        """The number of a tuple's items that have their own schemas."""
        return max(map(len, self.all("prefixItems", list)), default=0) if self.can_be("array") else 0

    def item(self, index: int) -> list[object]:
        """Return the schemas that all apply to an array's item. They include `false` if it cannot be so long."""
        schemas: list[object] = [False for most in self.all("maxItems", int) if 0 < self.positions >= most <= index]
        for part in self.parts if self.can_be("array") else ():
            own = part.get("prefixItems")
            if isinstance(own, list) and index < len(own):
                schemas.append(own[index])
            elif "items" in part:
                schemas.append(part["items"])
        return schemas or self.all("unevaluatedItems")


def includes(wide: str, narrow: str) -> bool:
    """Return whether every value of the type `narrow` also has the type `wide`."""
    return wide in (ANY_TYPE, narrow) or (wide, narrow) == ("number", "integer")


class Reader:
    """Reads the subschemas that `references` knows. Its methods can raise `TooComplex`."""

    def __init__(self, references: References, max_steps: int = MAX_STEPS) -> None:
        self.references = references
        self._steps_left = max_steps
        self._branches: dict[int, list[_Branch]] = {}
        self._listed: dict[int, list[Values]] = {}  # The `enum` and `const` of each part.
        self._read: dict[tuple[int, ...], list[Alternative]] = {}
        self._alternatives: dict[tuple[int, ...], list[Alternative]] = {}

    def spend(self, steps: int) -> None:
        """Count work toward the reader's limit. Callers count their own work too."""
        self._steps_left -= steps
        if self._steps_left < 0:
            raise TooComplex

    def read(self, schemas: Sequence[object]) -> list[Alternative]:
        """Return the alternatives of a value to which all of the schemas apply. There are none if no value can fit."""
        self.spend(1 + len(schemas))
        key = tuple(map(id, schemas))
        if key not in self._read:
            branches = [_Branch()]
            for schema in schemas:
                branches = self._narrow(branches, self._expand(schema, enclosing=()))
            self._read[key] = [each for branch in branches for each in self._by_type(branch)]
        self.spend(len(self._read[key]))
        return self._read[key]

    def field_values(self, alternative: Alternative, name: str) -> Values | None:
        """Return the values that a field can have, or None if the schema does not list them."""
        values: Values = {}
        for each in self.read(alternative.fields.get(name, [])):
            if each.values is None and each.type != "null":
                return None
            self.spend(len(each.values or ()))
            values |= each.values or {key_of(None): None}
        return values

    def tag(self, alternatives: Sequence[Alternative]) -> str | None:
        """Return the field whose listed values best tell the alternatives apart, if any does."""
        best, most = None, 1
        for name in alternatives[0].fields:
            lists = [self.field_values(each, name) for each in alternatives]
            distinct = len({frozenset(values or ()) for values in lists})
            if all(lists) and distinct > most:
                best, most = name, distinct
        return best

    def _expand(self, schema: object, enclosing: tuple[int, ...]) -> list[_Branch]:
        """Multiply out a schema's references and choices. `enclosing` has the schemas that led to this one."""
        if schema is False or id(schema) in enclosing:
            return []
        if not isinstance(schema, dict):
            return [_Branch()]
        if len(enclosing) > _MAX_NESTING:
            raise TooComplex
        if id(schema) not in self._branches:
            self._branches[id(schema)] = self._combine(schema, (*enclosing, id(schema)))
        return self._branches[id(schema)]

    def _combine(self, schema: dict[str, Any], enclosing: tuple[int, ...]) -> list[_Branch]:
        part = in_2020_12(schema, self.references.dialect(schema))
        self.spend(1 + len(part))
        self._listed[id(part)] = _listed_values(part)
        branches = [_Branch((part,))]
        for keyword, target in self.references.targets(schema).items():
            found = [_Branch(unread=(Unread(schema, keyword),))] if target is None else self._expand(target, enclosing)
            branches = self._narrow(branches, found)
        for keyword in ("allOf", "anyOf", "oneOf"):
            if not isinstance(part.get(keyword), list):
                continue
            members = [self._expand(member, enclosing) for member in part[keyword]]
            factors: Iterable[list[_Branch]] = members if keyword == "allOf" else [_one_of(members)]
            for factor in factors:
                if len(branches) * len(factor) > MAX_ALTERNATIVES:
                    branches = self._narrow(branches, [_Branch(unread=(Unread(schema, keyword),))])
                else:
                    branches = self._narrow(branches, factor)
        return [*branches, _Branch((_NULL,))] if part.get("nullable") is True else branches

    def _narrow(self, branches: list[_Branch], others: list[_Branch]) -> list[_Branch]:
        """Return the branches of a value that fits one of `branches` and one of `others`."""
        narrowed = []
        for branch in branches:
            for other in others:
                self.spend(1 + len(branch.parts) + len(other.parts) + len(branch.unread) + len(other.unread))
                parts = {id(part): part for part in branch.parts + other.parts}
                narrowed.append(_Branch(tuple(parts.values()), branch.unread + other.unread))
        return narrowed

    def _by_type(self, branch: _Branch) -> list[Alternative]:
        """Split a branch by type. References to one definition share its alternatives, which reveals recursion."""
        parts = tuple(part for part in branch.parts if part.keys() != {"$ref"})
        key = (*map(id, parts), *(id(each.schema) for each in branch.unread))
        if key not in self._alternatives:
            lists = [part.get(keyword) for part in parts for keyword in _LONG_KEYWORDS]
            self.spend(sum(len(each) for each in lists if isinstance(each, dict | list)))
            values = _common([listed for part in parts for listed in self._listed.get(id(part), ())])
            self._alternatives[key] = []
            for type_name in _types(parts, values):
                own = values and {key: each for key, each in values.items() if includes(type_name, type_of(each))}
                if own != {}:
                    self._alternatives[key].append(Alternative(type_name, own, parts, branch.unread))
        return self._alternatives[key]


def _one_of(members: list[list[_Branch]]) -> list[_Branch]:
    """Return the members' branches. One more than the limit shows that there are too many."""
    branches: list[_Branch] = []
    for member in members:
        branches += member[: MAX_ALTERNATIVES + 1 - len(branches)]
    return branches


def _listed_values(part: Part) -> list[Values]:
    lists = [part["enum"]] if isinstance(part.get("enum"), list) else []
    if "const" in part:
        lists.append([part["const"]])
    return [{key_of(value): value for value in listed} for listed in lists]


def _common(lists: Sequence[Values]) -> Values | None:
    if not lists:
        return None
    return {key: value for key, value in lists[0].items() if all(key in other for other in lists[1:])}


def _types(parts: Sequence[Part], values: Values | None) -> list[str]:
    """Return the types that all parts allow. Without a `type`, they are those of the listed values."""
    given = [part["type"] if isinstance(part["type"], list) else [part["type"]] for part in parts if "type" in part]
    declared = [[name for name in TYPES if name in names] for names in given]
    declared = [names for names in declared if names]  # Ignore a type that JSON Schema lacks, such as `file`.
    if not declared and values is None:
        return [ANY_TYPE]
    types = list(TYPES)
    for names in declared or [list({type_of(value) for value in (values or {}).values()})]:
        types = [each for each in types if any(includes(name, each) for name in names)]
    return [each for each in types if each != "integer" or "number" not in types]
