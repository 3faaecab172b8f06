"""Read a webhook's JSON Schema from an OpenAPI document, by the same rules as `relay apply`."""

from collections.abc import Iterator
from typing import Any
from urllib.parse import unquote

_BY_NAME = {"properties", "patternProperties", "dependentSchemas", "dependencies"}
_SUBSCHEMAS = {
    *("allOf", "anyOf", "oneOf", "not", "if", "then", "else"),
    *("items", "prefixItems", "additionalItems", "unevaluatedItems", "contains"),
    *("additionalProperties", "unevaluatedProperties", "propertyNames"),
}
_DROPPED = {"$schema", "$id", "$anchor", "$dynamicAnchor", "$recursiveAnchor", "$defs", "definitions"}
_REFERENCES = ("$ref", "$dynamicRef", "$recursiveRef")
_DEFINITIONS = "#/$defs/"

_Scope = tuple[dict[str, Any], ...]
"""The top-level schema around a subschema, followed by the schemas in between that have their own `$id`."""


def standalone(document: dict[str, Any], schema: Any, *, is_strict: bool) -> dict[str, Any]:
    """Return a self-contained copy of one of the document's schemas, in JSON Schema 2020-12.

    A reference without a target raises `ValueError` if `is_strict`. Otherwise it allows any value.
    """
    bundle = _Bundle(document, is_strict=is_strict)
    return {"$ref": bundle.add(schema, ()), "$defs": bundle.definitions}


class _Bundle:
    """The copies of a schema and of all that it refers to."""

    def __init__(self, document: dict[str, Any], *, is_strict: bool) -> None:
        self._document = document
        self._is_strict = is_strict
        self.definitions: dict[str, Any] = {}

    def add(self, schema: Any, scope: _Scope) -> str:
        name = str(id(schema))
        if name not in self.definitions:
            self.definitions[name] = True  # The schema can refer to itself.
            self.definitions[name] = self._copy(schema, scope)
        return _DEFINITIONS + name

    def _copy(self, schema: Any, scope: _Scope) -> Any:
        if isinstance(schema, list):
            return [self._copy(each, scope) for each in schema]
        if not isinstance(schema, dict):
            return schema
        scope = _entered(scope, schema)
        if "$ref" in schema and "draft-07" in _dialect(scope):  # That draft ignores the keywords beside `$ref`.
            schema = {"$ref": schema["$ref"], "nullable": schema.get("nullable")}
        copied: dict[str, Any] = {}
        for keyword, value in schema.items():
            if keyword in _REFERENCES:
                found = self._resolve(str(value), scope)
                if found is None and self._is_strict:
                    raise ValueError(f"The catalog refers to {value}, which it does not have. Bundle it into one file.")
                copied["$ref"] = self.add(*(found or (True, ())))
            elif keyword in _BY_NAME and isinstance(value, dict):
                copied[keyword] = {name: self._copy(each, scope) for name, each in value.items()}
            elif keyword not in _DROPPED:
                copied[keyword] = self._copy(value, scope) if keyword in _SUBSCHEMAS else value
        _update_keywords(copied)
        return {"if": {"type": "null"}, "else": copied} if copied.get("nullable") is True else copied

    def _resolve(self, reference: str, scope: _Scope) -> tuple[Any, _Scope] | None:
        """Find a reference's target within its own top-level schema, or else among the document's other schemas."""
        address, _, fragment = reference.partition("#")
        if address:
            named = (each for each in self._all_schemas(scope) if _has_id(each[0], address))
            resource, outer = next(named, (None, ()))
            if resource is None:
                return None
            scope = _entered(outer, resource)
        if fragment and not fragment.startswith("/"):
            anchored = (each for each in self._all_schemas(scope[-1:]) if _has_anchor(each[0], fragment))
            return next(anchored, None)
        steps = pointer_steps(fragment)
        if (found := _descend(scope[-1], steps, scope)) is not None:
            return found
        length = _top_level_length(steps)
        top_level = None if address or length is None else follow(self._document, steps[:length])
        return _descend(top_level, steps[length:], ())

    def _all_schemas(self, scope: _Scope) -> Iterator[tuple[dict[str, Any], _Scope]]:
        for top_level in (scope[0], *(follow(self._document, ["components", "schemas"]) or {}).values()):
            yield from _walk(top_level, ())


def _entered(scope: _Scope, schema: dict[str, Any]) -> _Scope:
    is_resource = not scope or not str(schema.get("$id", "#")).startswith("#")
    return (*scope, schema) if is_resource and not (scope and scope[-1] is schema) else scope


def _dialect(scope: _Scope) -> str:
    return next((str(each["$schema"]) for each in reversed(scope) if "$schema" in each), "")


def _walk(schema: Any, scope: _Scope) -> Iterator[tuple[dict[str, Any], _Scope]]:
    if isinstance(schema, list):
        for each in schema:
            yield from _walk(each, scope)
    elif isinstance(schema, dict):
        yield schema, scope
        for keyword, value in schema.items():
            if keyword in (*_BY_NAME, "$defs", "definitions") and isinstance(value, dict):
                yield from _walk(list(value.values()), _entered(scope, schema))
            elif keyword in _SUBSCHEMAS:
                yield from _walk(value, _entered(scope, schema))


def _has_id(schema: dict[str, Any], address: str) -> bool:
    return f"/{schema.get('$id', '')}".removesuffix("#").endswith(f"/{address.lstrip('./')}")


def _has_anchor(schema: dict[str, Any], name: str) -> bool:
    return name in (schema.get("$anchor"), schema.get("$dynamicAnchor")) or schema.get("$id") == f"#{name}"


def _top_level_length(steps: list[str]) -> int | None:
    """Return how many steps of a pointer into the document lead to a top-level schema, if any do."""
    if steps[:2] == ["components", "schemas"] and len(steps) > 2:
        return 3
    if steps[0] in ("definitions", "$defs") and len(steps) > 1:
        return 2
    return steps.index("schema", 3) + 1 if "schema" in steps[3:] else None


def _descend(schema: Any, steps: list[str], scope: _Scope) -> tuple[Any, _Scope] | None:
    for step in steps:
        scope = _entered(scope, schema) if isinstance(schema, dict) else scope
        schema = follow(schema, [step])
    return (schema, scope) if isinstance(schema, dict | bool) else None


def _update_keywords(schema: dict[str, Any]) -> None:
    """Replace draft-07's tuples and OpenAPI 3.0's exclusive bounds with their forms in JSON Schema 2020-12."""
    if isinstance(schema.get("items"), list):
        schema["prefixItems"] = schema.pop("items") or [True]
        schema["items"] = schema.pop("additionalItems", True)
    for flag, bound in (("exclusiveMinimum", "minimum"), ("exclusiveMaximum", "maximum")):
        if isinstance(schema.get(flag), bool) and schema.pop(flag) and bound in schema:
            schema[flag] = schema.pop(bound)


def constant_type(schema: dict[str, Any]) -> str | None:
    """Return the text that the payload's `type` field always has, if a `standalone` schema fixes one."""
    values = _listed(schema, schema["$defs"], "type", ())
    texts = [value for value in values or () if value is not None]
    return texts[0] if texts and isinstance(texts[0], str) and texts.count(texts[0]) == len(texts) else None


def _listed(schema: Any, definitions: dict[str, Any], field: str | None, seen: tuple[int, ...]) -> list[Any] | None:
    """Return the values that a schema lists for one of its fields, or for itself. None means that it lists none."""
    if not isinstance(schema, dict):
        return None if schema else []
    if id(schema) in seen or schema.get("type") == "null":
        return []
    seen = (*seen, id(schema))
    members = list(schema.get("allOf", []))
    if "$ref" in schema:
        members.append(definitions[schema["$ref"].removeprefix(_DEFINITIONS)])
    if schema.get("if") == {"type": "null"}:
        members.append(schema.get("else", True))
    lists = [_listed(member, definitions, field, seen) for member in members]
    for keyword in ("anyOf", "oneOf"):
        choices = [_listed(member, definitions, field, seen) for member in schema.get(keyword, [])]
        if choices and None not in choices:
            lists.append([value for choice in choices for value in choice or ()])
    if field is not None:
        lists.append(_listed(schema.get("properties", {}).get(field, True), definitions, None, ()))
    else:
        lists += [[schema["const"]] if "const" in schema else None, schema.get("enum")]
    known = [each for each in lists if each is not None]
    return [value for value in known[0] if all(value in each for each in known)] if known else None


def pointer_steps(fragment: str) -> list[str]:
    return [step.replace("~1", "/").replace("~0", "~") for step in unquote(fragment).split("/")[1:]]


def follow(value: Any, steps: list[str]) -> Any:
    """Follow the steps of a JSON Pointer. Return None if they lead nowhere."""
    for step in steps:
        if isinstance(value, list):
            value = value[int(step)] if step.isdecimal() and int(step) < len(value) else None
        else:
            value = value.get(step) if isinstance(value, dict) else None
    return value
