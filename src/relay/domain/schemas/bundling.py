"""Copy a JSON Schema from one document to another, together with the definitions that it refers to.

Every reference has to move, and the copy is JSON Schema 2020-12, as OpenAPI 3.1 requires. A copy for receivers also
accepts unknown fields, so that the models that they generate keep working when a field is added.
"""

import re
from collections.abc import Container, Iterator
from functools import partial
from itertools import chain, count, islice
from typing import Any, NamedTuple

from relay.domain.schemas.alternatives import Reader, TooComplex
from relay.domain.schemas.dialects import in_2020_12
from relay.domain.schemas.references import DocumentReferences, References, pointer_steps
from relay.domain.schemas.subschemas import map_subschemas

_COMPONENTS = "#/components/schemas/"
_DEFINITIONS = "#/$defs/"
_CONTAINERS = ("schemas", "$defs", "definitions")
_DROPPED = {"$schema", "$id", "$anchor", "$dynamicAnchor", "$recursiveAnchor", "$vocabulary", "$defs", "definitions"}


class Extracted(NamedTuple):
    """A self-contained schema, and the references that had to be left out."""

    schema: Any
    unresolved: list[str]


class _Bundle:
    """A copy of one schema. A copied reference is `location` and a definition's name."""

    def __init__(self, references: References, root: object, location: str, prefix: str = "") -> None:
        self._references = references
        self._reader = Reader(references)
        self._root = root
        self._location = location
        self._prefix = prefix
        self._moved: dict[int, str] = {}  # The new reference to each target.
        self._targets: list[tuple[str, object]] = []  # The targets to copy, with their new names.
        self._taken: set[str] = set()
        self._discriminators: list[tuple[dict[str, Any], dict[str, Any]]] = []  # Each schema, with its copy's.
        self.unresolved: list[str] = []

    def extract(self) -> Any:  # noqa: ANN401 - any JSON value
        self._moved[id(self._root)] = "#"
        copied = self._copy(self._root, is_open=False)
        definitions = self._definitions(is_open=False)
        return copied | {"$defs": definitions} if definitions else copied

    def embed(self, root_name: str) -> tuple[dict[str, Any], dict[str, Any]]:
        """Return a reference to a copy for receivers, and its definitions by name."""
        root = self._root
        if isinstance(root, dict) and root.keys() - _DROPPED == {"$ref"}:  # It only names a definition.
            reference = self._copy(root, is_open=True)
        else:
            reference = {"$ref": self._add(root, root_name)}
        return reference, self._definitions(is_open=True)

    def _definitions(self, *, is_open: bool) -> dict[str, Any]:
        # Copying a definition can add more targets to the list.
        definitions = {name: self._copy(target, is_open=is_open) for name, target in self._targets}
        for schema, discriminator in self._discriminators:
            if mapping := self._mapping(schema, discriminator):
                discriminator["mapping"] = mapping
            else:
                discriminator.pop("mapping", None)
        return definitions

    def _add(self, target: object, name: str) -> str:
        if id(target) not in self._moved:
            name = _unused(name, self._taken)
            self._taken.add(name)
            self._targets.append((name, target))
            self._moved[id(target)] = self._location + name
        return self._moved[id(target)]

    def _name(self, target: object, reference: str) -> str:
        """Return a target's name in its source: its key among the definitions, or else the end of the reference."""
        *path, key = ["", *pointer_steps(self._references.pointers.get(id(target), ""))]
        name = key if path and path[-1] in _CONTAINERS else re.split("[/#]", reference)[-1].removesuffix(".json")
        return name or "Schema"

    def _copy(self, schema: object, *, is_open: bool) -> Any:  # noqa: ANN401 - any JSON value
        if not isinstance(schema, dict):
            return schema
        part = in_2020_12(schema, self._references.dialect(schema))
        kept = {keyword: value for keyword, value in part.items() if keyword not in _DROPPED}
        copied = map_subschemas(kept, partial(self._copy_child, is_open=is_open))
        for keyword, target in self._references.targets(schema).items():
            reference = str(copied.pop(keyword))
            if target is None:
                self.unresolved.append(reference)
                copied["$comment"] = f"The reference {reference} was left out."
            else:
                name = re.sub(r"[^A-Za-z0-9._-]", "_", self._name(target, reference))
                _add_rule(copied, "$ref", self._add(target, self._prefix + name))
        if discriminator := _discriminator(copied.pop("discriminator", None)):
            copied["discriminator"] = discriminator
            self._discriminators.append((schema, discriminator))
        if is_open:
            self._open(part, copied)
        return _allow_null(copied) if copied.pop("nullable", None) is True else copied

    def _copy_child(self, keyword: str, schema: object, *, is_open: bool) -> object:
        # Opening a condition would change which payloads meet it.
        return self._copy(schema, is_open=is_open and keyword not in ("not", "if"))

    def _open(self, part: dict[str, Any], copied: dict[str, Any]) -> None:
        """Accept unknown fields. A payload can then fit several members of a `oneOf`, unless a tag tells them apart."""
        for keyword in ("additionalProperties", "unevaluatedProperties"):
            if copied.get(keyword) is False:
                del copied[keyword]
        if isinstance(part.get("oneOf"), list) and "discriminator" not in copied and not self._is_tagged(part["oneOf"]):
            _add_rule(copied, "anyOf", copied.pop("oneOf"))

    def _is_tagged(self, members: list[object]) -> bool:
        try:
            alternatives = [each for member in members for each in self._reader.read([member])]
            tag = self._reader.tag(alternatives) if alternatives else None
            if tag is None or not all(tag in each.required for each in alternatives):
                return False
            values = [key for each in alternatives for key in self._reader.field_values(each, tag) or ()]
        except TooComplex:
            return False
        return len(values) == len(set(values))

    def _mapping(self, schema: dict[str, Any], discriminator: dict[str, Any]) -> dict[str, str]:
        """Map each tag to its copied target. Write out the implicit tags, which are names that the copy may change.

        A mapping adds no definition, because a shared base schema lists every event's payload, including hidden ones.
        """
        given = discriminator.get("mapping")
        targets: dict[str, object] = {}
        for tag, to in given.items() if isinstance(given, dict) else ():
            places = [to, *(f"{location}{to}" for location in (_COMPONENTS, _DEFINITIONS, "#/definitions/"))]
            found = [self._references.find(schema, place) for place in places]
            targets[tag] = next((each for each in found if isinstance(each, dict)), None)
        members = [target for keyword in ("oneOf", "anyOf") for target in self._referenced(schema, keyword)]
        if self._prefix and not members:  # The schemas that extend a base schema are its members.
            members = [
                each for _, each in self._targets if any(base is schema for base in self._referenced(each, "allOf"))
            ]
        mapped = set(map(id, targets.values()))
        for member in members:
            if id(member) not in mapped:
                targets = dict.fromkeys(self._tags(member, discriminator.get("propertyName")), member) | targets
        return {tag: self._moved[id(target)] for tag, target in targets.items() if id(target) in self._moved}

    def _referenced(self, schema: object, keyword: str) -> list[object]:
        """Return the targets of the references that are listed under a keyword."""
        listed = schema.get(keyword) if isinstance(schema, dict) else None
        members = [each for each in listed if isinstance(each, dict)] if isinstance(listed, list) else []
        targets = [self._references.targets(each).get("$ref") for each in members]
        return [target for target in targets if isinstance(target, dict)]

    def _tags(self, member: object, field: object) -> list[str]:
        """Return the constant that selects a member. Without one, OpenAPI uses the member's name."""
        try:
            lists = [self._reader.field_values(each, str(field)) for each in self._reader.read([member])]
        except TooComplex:
            lists = []
        texts = [value for values in lists for value in (values or {}).values() if isinstance(value, str)]
        name = self._name(member, "")
        return texts if texts and name not in texts else [name]


def _discriminator(given: object) -> dict[str, Any] | None:
    """Return a discriminator as OpenAPI 3.1 writes it. Swagger 2 has only a name, and 3.2 adds `defaultMapping`."""
    if isinstance(given, str):
        return {"propertyName": given}
    if not isinstance(given, dict):
        return None
    return {
        name: value for name, value in given.items() if name in ("propertyName", "mapping") or name.startswith("x-")
    }


def _add_rule(schema: dict[str, Any], keyword: str, value: object) -> None:
    """Add a keyword to a schema. If it already has one, both apply."""
    if keyword not in schema:
        schema[keyword] = value
        return
    others = schema.get("allOf")
    schema["allOf"] = [*(others if isinstance(others, list) else []), {keyword: value}]


def _allow_null(schema: dict[str, Any]) -> dict[str, Any]:
    narrowing = ("$ref", "allOf", "anyOf", "oneOf", "enum", "const")
    if isinstance(schema.get("type"), str) and schema["type"] != "null" and schema.keys().isdisjoint(narrowing):
        return schema | {"type": [schema["type"], "null"]}
    return {"anyOf": [schema, {"type": "null"}]}


def _unused(name: str, taken: Container[str]) -> str:
    numbered = (f"{name}{number}" for number in count(2))
    return next(each for each in numbered if each not in taken) if name in taken else name


def extract(references: References, schema: object) -> Extracted:
    """Make a schema self-contained. `references` are its own, or those of its OpenAPI document."""
    references.add(schema)
    bundle = _Bundle(references, schema, _DEFINITIONS)
    return Extracted(bundle.extract(), bundle.unresolved)


def embed(components: dict[str, Any], event_type: str, schema: object) -> dict[str, Any]:
    """Add a schema for receivers to an OpenAPI document's `components.schemas`, and return its reference.

    Types share equal definitions. If a name already has another meaning, this type's definitions get a prefix.
    """
    copies = _copies(event_type, schema, components)
    while True:
        reference, definitions = next(copies)
        if all(components.get(name, each) == each for name, each in definitions.items()):
            components.update(definitions)
            return reference


def _copies(event_type: str, schema: object, taken: Container[str]) -> Iterator[tuple[dict[str, Any], dict[str, Any]]]:
    """Yield a schema's reference and components, first under their own names and then with each prefix in turn."""
    type_name = re.sub(r"[^A-Za-z0-9]", "", event_type.title())
    root_name = _unused(f"{type_name}Payload", taken)
    references = References(schema)
    prefixes = chain(("", type_name), (f"{type_name}{number}" for number in count(2)))
    while True:
        yield _Bundle(references, schema, _COMPONENTS, next(prefixes)).embed(root_name)


def is_export_of(event_type: str, imported: dict[str, Any], original: object) -> bool:
    """Return whether a schema is `original` after an export and an import."""
    for reference, components in islice(_copies(event_type, original, ()), 2):  # Without and with the type's prefix.
        if extract(DocumentReferences({"components": {"schemas": components}}), reference).schema == imported:
            return True
    return False
