"""Find the JSON types that a field of a configuration accepts, from the API's request models."""

from collections.abc import Iterator
from functools import cache
from typing import Any

from pydantic import BaseModel

from relay.extras.config_files.parsing.yaml_text import Path
from relay.services.auth.tenant_models import TenantChange
from relay.services.catalog.event_types import EventTypeGiven
from relay.services.endpoints.models import EndpointNew
from relay.services.sources.models import SourceNew

_ENTRIES: dict[str, type[BaseModel]] = {"endpoints": EndpointNew, "sources": SourceNew, "event_types": EventTypeGiven}


def accepted_types(path: Path) -> set[str]:
    """Return the JSON types of the field at a path such as `("endpoints", "ledger", "url")`.

    The types have names such as `string` and `number`. The set is empty in free-form JSON, and for an unknown field.
    """
    match path:
        case (_,) | ("schemas", _):
            return {"object"}
        case ("settings", "endpoint_defaults", *fields):
            return _types_in_model(EndpointNew, fields)
        case ("settings", *fields):
            return _types_in_model(TenantChange, fields)
        case (section, _, *fields) if section in _ENTRIES:
            return _types_in_model(_ENTRIES[section], fields)
        case _:
            return set()


def _types_in_model(model: type[BaseModel], fields: list[str]) -> set[str]:
    root = _schema(model)
    return set(_types(root, root, fields))


@cache
def _schema(model: type[BaseModel]) -> dict[str, Any]:
    return model.model_json_schema()


def _types(root: dict[str, Any], schema: dict[str, Any], fields: list[str]) -> Iterator[str]:
    """Yield the types at the path `fields` below a JSON Schema. `root` has the definitions that `$ref` names."""
    if "$ref" in schema:
        schema = root["$defs"][schema["$ref"].rpartition("/")[2]]
    for alternative in schema.get("anyOf", ()):
        yield from _types(root, alternative, fields)
    if fields:
        child = schema.get("properties", {}).get(fields[0]) or schema.get("items") or schema.get("additionalProperties")
        for subschema in (child, *schema.get("patternProperties", {}).values()):
            if isinstance(subschema, dict):
                yield from _types(root, subschema, fields[1:])
    elif "type" in schema:
        yield schema["type"]
