"""The one description of an event type's payload, whichever API wrote it.

A catalog entry's schema describes the payload, and is never enforced. It is stored as the newest of the schemas that
the Svix API keys by version. Without one, the newest enforced version describes the payload.
"""

from typing import Any, NamedTuple

import msgspec

from relay.domain.events.exact_json import decode_exact
from relay.domain.schemas.bundling import extract
from relay.domain.schemas.examples import example_of
from relay.domain.schemas.references import References
from relay.domain.schemas.values import parse_schema

MAX_DESCRIPTION_LENGTH = 65_536
MAX_EXAMPLE_BYTES = 64 * 1024
MAX_PAYLOAD_SCHEMA_BYTES = 256 * 1024
MAX_NESTING = 64
MAX_FLAGS = 1_000
MAX_FLAG_LENGTH = 256


class Payload(NamedTuple):
    """A payload's schema and example, as JSON values. Either can be None.

    If the example was assembled, it is usable only if it is valid against `must_match`.
    """

    schema: Any
    example: Any
    must_match: bytes | None = None


def describe(event_type: str, example: bytes | None, entry_schemas: bytes | None, enforced: bytes | None) -> Payload:
    schema = describing_schema(entry_schemas, enforced)
    if example is not None:
        return Payload(schema, decode_exact(example))
    found = example_of(schema, event_type)
    if not found.is_assembled:
        return Payload(schema, found.value)
    if enforced is not None and payload_schema(entry_schemas) is None:
        return Payload(schema, found.value, enforced)
    # An entry's schema can have keywords of OpenAPI 3.0, which the validator does not know.
    return Payload(schema, found.value, msgspec.json.encode(extract(References(schema), schema).schema))


def describing_schema(entry_schemas: bytes | None, enforced: bytes | None) -> object:
    schema = payload_schema(entry_schemas)
    return parse_schema(enforced) if schema is None and enforced is not None else schema


def payload_schema(entry_schemas: bytes | None) -> dict[str, Any] | None:
    schemas = decode_exact(entry_schemas or "{}")
    schema = schemas.get(_newest(schemas))
    return schema if isinstance(schema, dict) else None


def with_payload_schema(entry_schemas: bytes | None, schema: dict[str, Any] | msgspec.Raw | None) -> bytes | None:
    """Replace the newest of an entry's schemas. None removes them all."""
    schemas = decode_exact(entry_schemas or "{}")
    return None if schema is None else msgspec.json.encode(schemas | {_newest(schemas): schema})


def _newest(schemas: dict[str, Any]) -> str:
    return max(schemas, key=lambda version: (len(version), version), default="1")


def is_deeper_than(value: object, levels: int) -> bool:
    containers = [value] if isinstance(value, dict | list) else []
    for _ in range(levels):
        next_level = []
        for container in containers:
            children = container.values() if isinstance(container, dict) else container
            next_level += [child for child in children if isinstance(child, dict | list)]
        containers = next_level
    return bool(containers)


def fits(value: object, max_bytes: int) -> bool:
    """Return whether an example or a schema is small enough to store."""
    return not is_deeper_than(value, MAX_NESTING) and len(msgspec.json.encode(value)) <= max_bytes
