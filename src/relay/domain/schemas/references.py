"""Resolve a JSON Schema's references as the validator does: by JSON Pointer, `$id` or anchor.

Subschemas are keyed by `id()`, so a schema must not change while its `References` are in use.

See JSON Schema 2020-12 Core, section 8.2.
"""

import re
from typing import Any, NamedTuple
from urllib.parse import unquote, urljoin, urlsplit

from relay.domain.schemas.dialects import DEFAULT_DIALECT, Dialect, dialect_of
from relay.domain.schemas.subschemas import children

_REFERENCES = {
    Dialect.DRAFT_07: ("$ref",),
    Dialect.DRAFT_2019_09: ("$ref", "$recursiveRef"),
    Dialect.DRAFT_2020_12: ("$ref", "$dynamicRef"),
}
_DEFAULT_URI = "json-schema://document/"
_NO_TARGET = "the reference does not resolve to a schema: use an anchor or a pointer such as #/$defs/address"


class InvalidSchema(ValueError):
    """The schema was rejected. `pointer` is the JSON Pointer to the problem."""

    def __init__(self, pointer: str, detail: str) -> None:
        super().__init__(f"{pointer}: {detail}")
        self.pointer = pointer
        self.detail = detail


class _Resource(NamedTuple):
    """The root schema, or a subschema with its own `$id`. References inside it are relative to `uri`."""

    root: dict[str, object]
    uri: str
    dialect: Dialect
    anchors: dict[str, object]
    by_uri: dict[str, _Resource]  # All resources of the same root schema.


class References:
    """The subschemas of one schema, and the targets of their references.

    A schema that only describes a payload need not be valid, so `errors` lists the problems of its `$id`s and dialects.
    `is_static` is false if a reference's target can depend on the path that validation took.
    """

    def __init__(self, root: object) -> None:
        self.pointers: dict[int, str] = {}
        self.errors: list[InvalidSchema] = []
        self.is_static = True
        self._root = root
        self._resource_of: dict[int, _Resource] = {}
        self.add(root)

    def add(self, root: object, pointer: str = "", parent: _Resource | None = None) -> None:
        """Record the JSON Pointer and the resource of every subschema, and the subschema that each anchor names."""
        stack = [(pointer, root, parent)]
        while stack:
            pointer, schema, parent = stack.pop()
            if not isinstance(schema, dict) or id(schema) in self.pointers:
                continue
            self.pointers[id(schema)] = pointer
            resource = self._resource_of[id(schema)] = self._enter(pointer, schema, parent)
            for name in _anchor_names(schema, resource.dialect):
                if resource.anchors.setdefault(name, schema) is not schema:  # The anchor is repeated.
                    self.is_static = False
            stack += [(child.pointer, child.schema, resource) for child in children(pointer, schema)]

    def _enter(self, pointer: str, schema: dict[str, object], parent: _Resource | None) -> _Resource:
        """Return the resource that a schema belongs to: a new one if it has an `$id`, or else its parent's."""
        inherited = parent.dialect if parent else DEFAULT_DIALECT
        dialect = dialect_of(schema, inherited)
        if dialect is None:
            detail = "only JSON Schema 2020-12, 2019-09 and draft-07 are supported; declare one of them"
            self.errors.append(InvalidSchema(f"{pointer}/$schema", detail))
            dialect = inherited
        identifier = _identifier(schema, dialect)
        if parent is not None and identifier is None:
            if dialect is not parent.dialect:
                detail = "a subschema needs its own $id to declare another dialect"
                self.errors.append(InvalidSchema(f"{pointer}/$schema", detail))
            return parent
        uri = parent.uri if parent else _DEFAULT_URI
        try:
            uri = _join(f"{pointer}/$id", uri, (identifier or "").partition("#")[0])
        except InvalidSchema as error:
            self.errors.append(error)
        resource = _Resource(schema, uri, dialect, {}, parent.by_uri if parent else {})
        # Tools that inline references copy a resource together with its $id, so an identical copy is allowed.
        if resource.by_uri.setdefault(uri, resource).root != schema:
            detail = "a different schema has the same $id; give each one its own"
            self.errors.append(InvalidSchema(f"{pointer}/$id", detail))
        if parent is not None:
            self.is_static = False
        return resource

    def dialect(self, schema: dict[str, object]) -> Dialect:
        return self._resource_of[id(schema)].dialect

    def keywords(self, schema: dict[str, object]) -> list[str]:
        """Return the keywords with which a subschema refers to others."""
        return [keyword for keyword in _REFERENCES[self.dialect(schema)] if keyword in schema]

    def resolve(self, schema: dict[str, object], keyword: str) -> object:
        """Return the subschema that a reference points to, or raise `InvalidSchema`."""
        pointer = f"{self.pointers[id(schema)]}/{keyword}"
        target, _ = self._look_up(pointer, schema[keyword], self._resource_of[id(schema)])
        if isinstance(target, bool) or id(target) in self.pointers:
            return target
        raise InvalidSchema(pointer, _NO_TARGET)

    def find(self, schema: dict[str, object], reference: object) -> object:
        """Return the target of a reference in `schema`, or None. Unlike `resolve`, look under unknown keywords too."""
        try:
            target, resource = self._look_up("", reference, self._resource_of[id(schema)])
        except InvalidSchema:
            return None
        self.add(target, str(reference).partition("#")[2], resource)
        return target if isinstance(target, dict | bool) else None

    def targets(self, schema: dict[str, Any]) -> dict[str, object]:
        """Return the target of each reference of a subschema by its keyword. It is None if there is none."""
        found = {keyword: self.find(schema, schema[keyword]) for keyword in self.keywords(schema)}
        # The outermost resource can override a dynamic reference. This follows only the root's overrides.
        for keyword, anchor in (("$dynamicRef", "$dynamicAnchor"), ("$recursiveRef", "$recursiveAnchor")):
            target = found.get(keyword)
            if isinstance(target, dict) and target.get(anchor) and isinstance(self._root, dict):
                outer = self._resource_of[id(self._root)].anchors.get(str(target[anchor]), self._root)
                found[keyword] = outer if isinstance(outer, dict) and outer.get(anchor) == target[anchor] else target
        return found

    def _look_up(self, pointer: str, reference: object, source: _Resource) -> tuple[object, _Resource]:
        """Return the value that a reference inside `source` points to, if any, and the resource that it names."""
        if not isinstance(reference, str):
            raise InvalidSchema(pointer, "a reference must be a string")
        address, _, fragment = reference.partition("#")
        resource = source.by_uri.get(_join(pointer, source.uri, address)) if address else source
        if resource is None:
            raise InvalidSchema(pointer, "external references are not supported: move the referenced schema into $defs")
        if fragment and not unquote(fragment).startswith("/"):
            return resource.anchors.get(unquote(fragment)), resource
        return follow(resource.root, pointer_steps(fragment)), resource


class DocumentReferences(References):
    """The references of the schemas in an OpenAPI document. `add` each inline schema before you read it.

    Generators write each schema as if it stood alone, so a reference is first resolved within its own top-level schema.
    Otherwise it can lead to another of the document's schemas, but never to any other part of the document.
    """

    def __init__(self, document: dict[str, Any]) -> None:
        super().__init__(None)
        self._document = document
        components = follow(document, ["components", "schemas"])
        for name, schema in components.items() if isinstance(components, dict) else ():
            self.add(schema, f"/components/schemas/{name}")
        self._shared = _Resource({}, _DEFAULT_URI, DEFAULT_DIALECT, {}, {})
        for resource in {id(each): each for each in self._resource_of.values()}.values():
            self._shared.by_uri[resource.uri] = resource
            self._shared.anchors.update(resource.anchors)
        self._shared.by_uri.pop(_DEFAULT_URI, None)

    def find(self, schema: dict[str, object], reference: object) -> object:
        target = super().find(schema, reference)
        if target is not None:
            return target
        if str(reference).startswith("#/"):
            return self._in_document(pointer_steps(str(reference)[1:]))
        try:
            target, _ = self._look_up("", reference, self._shared._replace(uri=self._resource_of[id(schema)].uri))
        except InvalidSchema:
            return None
        return target if id(target) in self.pointers else None

    def _in_document(self, steps: list[str]) -> object:
        if steps[:2] == ["components", "schemas"]:
            length = 3
        elif steps[0] in ("definitions", "$defs"):
            length = 2
        elif "schema" in steps[3:]:  # A bundler can point at the schema of another body or parameter.
            length = steps.index("schema", 3) + 1
        else:
            return None
        if len(steps) < length:
            return None
        self.add(follow(self._document, steps[:length]), "/".join(["", *steps[:length]]))
        target = follow(self._document, steps)
        return target if isinstance(target, bool) or id(target) in self.pointers else None


def pointer_steps(fragment: str) -> list[str]:
    """Split the JSON Pointer of a URI's fragment, such as `/$defs/address`."""
    return [step.replace("~1", "/").replace("~0", "~") for step in unquote(fragment).split("/")[1:]]


def follow(value: object, steps: list[str]) -> object:
    """Follow the steps of a JSON Pointer. Return None if they lead nowhere."""
    for step in steps:
        if isinstance(value, list) and re.fullmatch(r"0|[1-9][0-9]{0,5}", step) and int(step) < len(value):
            value = value[int(step)]
        elif isinstance(value, dict):
            value = value.get(step)
        else:
            return None
    return value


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
