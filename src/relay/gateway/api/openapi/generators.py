"""Adjust the OpenAPI document for client generators, so that a generated client sends only the values that were set.

Relay treats an omitted field differently from any value: a new resource gets its tenant's default, and an existing one
keeps its value. Two rules therefore apply to every schema that a request body or a parameter can contain:

- It has no `default`, because generators send it. The description states the built-in default instead.
- Each optional field has `x-omitempty`. Without it, oapi-codegen sends null for a nullable field and resets it.

A map also repeats its value schema in `additionalProperties`, because most generators ignore `patternProperties`.
"""

import json
from collections.abc import Iterator
from copy import deepcopy
from typing import Any

_Json = dict[str, Any]


def for_generators(document: _Json) -> _Json:
    """Return a copy of the document that follows these rules."""
    document = deepcopy(document)
    unvisited = dict(document["components"]["schemas"])
    for operations in document["paths"].values():
        for operation in operations.values():
            parameters = operation.get("parameters", ())
            for parameter in parameters:
                _move_default(parameter["schema"], described=parameter)
            bodies = operation.get("requestBody", {}).get("content", {}).values()
            for parameter_or_body in (*parameters, *bodies):
                for schema in _walk(parameter_or_body["schema"], unvisited):
                    _move_default(schema, described=schema)
                    _omit_unset_fields(schema)
                    _declare_map_values(schema)
    return document


def _walk(schema: object, unvisited: _Json) -> Iterator[_Json]:
    """Yield a schema and those inside it. Remove each named schema from `unvisited` when following its reference."""
    if not isinstance(schema, dict):
        return
    yield schema
    referenced_name = schema.get("$ref", "").rpartition("/")[2]
    children = [unvisited.pop(referenced_name, None), schema.get("items"), schema.get("additionalProperties")]
    for keyword in ("properties", "patternProperties"):
        children.extend(schema.get(keyword, {}).values())
    for keyword in ("anyOf", "oneOf", "allOf", "prefixItems"):
        children.extend(schema.get(keyword, ()))
    for child in children:
        yield from _walk(child, unvisited)


def _move_default(schema: _Json, described: _Json) -> None:
    """Remove the schema's default, and state it in the description of `described`.

    An empty default is not stated. Neither is an object, because its fields state their own defaults.
    """
    default = schema.pop("default", None)
    if default not in (None, "", []) and not isinstance(default, dict):
        text = default if isinstance(default, str) else json.dumps(default).removesuffix(".0")
        described["description"] = f"{described.get('description', '')} Built-in default: `{text}`.".lstrip()


def _omit_unset_fields(schema: _Json) -> None:
    for name, field in schema.get("properties", {}).items():
        if name not in schema.get("required", ()):
            field["x-omitempty"] = True


def _declare_map_values(schema: _Json) -> None:
    for values in schema.get("patternProperties", {}).values():
        schema.setdefault("additionalProperties", values)
