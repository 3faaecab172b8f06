"""Routes, parameters, fields, status codes and headers, as `/openapi.json` describes them."""

from collections.abc import Iterator
from typing import Any

from tests.released.interface.facts import Fact
from tests.released.interface.instance import Relay

_PROSE = {"description", "title", "summary", "example", "examples", "deprecated"}
_GENERATOR_HINTS = {"x-omitempty"}
_STRUCTURE = {"properties", "required", "items", "enum", "anyOf", "oneOf", "allOf", "$defs"}


def collect(relay: Relay) -> Iterator[Fact]:
    return document_facts(relay.openapi)


def collect_schema_names(relay: Relay) -> Iterator[Fact]:
    """Yield the component names, which client generators turn into class names."""
    for name in relay.openapi["components"]["schemas"]:
        yield name, True


def document_facts(document: dict[str, Any]) -> Iterator[Fact]:
    schemas = document["components"]["schemas"]
    for name, scheme in document["components"].get("securitySchemes", {}).items():
        yield f"security scheme {name}", {key: value for key, value in scheme.items() if key not in _PROSE}
    for path, operations in document["paths"].items():
        for method, operation in operations.items():
            route = f"{path} {method.upper()}"
            yield f"{route} operationId", operation["operationId"]
            for tag in operation.get("tags", []):
                yield f"{route} tag {tag}", True
            yield from _request_facts(route, operation, schemas)
            for status, response in operation["responses"].items():
                yield from _response_facts(f"{route} response {status}", response, schemas)


def _request_facts(route: str, operation: dict[str, Any], schemas: dict[str, Any]) -> Iterator[Fact]:
    for alternative in operation.get("security") or [{}]:
        accepted = " + ".join(f"{name}({', '.join(scopes)})" for name, scopes in sorted(alternative.items()))
        yield f"{route} security {accepted or 'none'}", True
    parameters = {f"{each['in']} {each['name']}": each for each in operation.get("parameters", [])}
    yield f"{route} required parameters", sorted(name for name, each in parameters.items() if each.get("required"))
    for name, parameter in parameters.items():
        yield from schema_facts(f"{route} parameter {name}", parameter["schema"], schemas, is_request=True)
    body = operation.get("requestBody", {})
    yield f"{route} requires a body", body.get("required", False)
    for media_type, content in body.get("content", {}).items():
        yield from schema_facts(f"{route} request {media_type} $", content.get("schema", {}), schemas, is_request=True)


def _response_facts(label: str, response: dict[str, Any], schemas: dict[str, Any]) -> Iterator[Fact]:
    yield label, True
    for name, header in response.get("headers", {}).items():
        yield from schema_facts(f"{label} header {name.lower()}", header["schema"], schemas, is_request=False)
    for media_type, content in response.get("content", {}).items():
        root = f"{label} {media_type} $"
        if media_type == "application/problem+json":
            # Hundreds of responses share this schema, so its fields are listed once.
            root = f"{media_type} $"
            for example in content.get("examples", {}).values():
                yield f"{label} problem {example['value']['code']}", True
        yield from schema_facts(root, content.get("schema", {}), schemas, is_request=False)


def schema_facts(path: str, schema: dict[str, Any], schemas: dict[str, Any], *, is_request: bool) -> Iterator[Fact]:
    """Yield one fact per field, with all of its constraints, so that a new limit counts as a change."""
    schema = _resolve(schema, schemas)
    children = {f"{path}.{name}": field for name, field in schema.get("properties", {}).items()}
    constraints = {}
    for keyword, value in schema.items():
        if keyword == "items":
            children[f"{path}[]"] = value
        elif keyword in {"additionalProperties", "propertyNames"} and isinstance(value, dict):
            children[f"{path}.<{keyword}>"] = value
        elif keyword in {"anyOf", "oneOf", "allOf"}:
            children |= {f"{path}<{keyword} {index}>": variant for index, variant in enumerate(value)}
        elif keyword not in _PROSE | _STRUCTURE | _GENERATOR_HINTS:
            constraints[keyword] = value
    if "enum" in schema:
        constraints["enum"] = True
        yield from ((f"{path} enum {value}", True) for value in schema["enum"])
    # A response may gain required fields. A request may not.
    if not is_request:
        yield from ((f"{path}.{name} required", True) for name in schema.get("required", []))
    elif schema.get("required"):
        constraints["required"] = sorted(schema["required"])
    yield path, constraints
    for child_path, child in children.items():
        yield from schema_facts(child_path, child, schemas, is_request=is_request)


def _resolve(schema: dict[str, Any], schemas: dict[str, Any]) -> dict[str, Any]:
    """Inline a `$ref`, and reduce "X or null" to a nullable X."""
    schema = dict(schema)
    if "$ref" in schema:
        target = schemas[schema.pop("$ref").rpartition("/")[2]]
        return _resolve(target | schema, schemas)
    if {"type": "null"} in schema.get("anyOf", []):
        variants = [variant for variant in schema.pop("anyOf") if variant != {"type": "null"}]
        inner = variants[0] if len(variants) == 1 else {"anyOf": variants}
        return _resolve(inner | schema | {"nullable": True}, schemas)
    return schema
