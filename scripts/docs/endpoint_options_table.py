"""Generate the table of endpoint options from the API's schema, which derives from their declarations."""

from typing import Any

from relay.cli.input.endpoint_options import FIELD_FLAGS
from relay.domain.endpoints.options import format_value
from relay.services.endpoints.models import EndpointNew

Schema = dict[str, Any]

_FLAGS = {**FIELD_FLAGS, "oauth2": "--oauth2-*"}

_GUIDES = {
    "event_types": "publishing.md",
    "source": "vendor-webhooks.md",
    "sign_as_vendor": "vendor-webhooks.md",
    "filter": "filters.md",
    "transformation": "transformations.md",
    "channels": "change-a-payload.md",
    "retry": "retries.md",
    "ack": "acks.md",
    "signature": "verify-webhooks.md",
    "aws": "queues-and-buckets.md",
    "gcp": "queues-and-buckets.md",
    "login": "queues-and-buckets.md",
    "tls": "receiver-authentication.md",
    "oauth2": "receiver-authentication.md",
    "retry_on": "retries.md",
    "max_age_seconds": "retries.md#failing-endpoints",
    "disable_after_seconds": "retries.md#failing-endpoints",
    "when_disabled": "retries.md#failing-endpoints",
    "breaker_holds": "retries.md",
    "ordering": "ordering.md",
    "on_dead_letter": "ordering.md",
    "delay_seconds": "scheduling.md",
    "latest_only": "scheduling.md",
}


def reference() -> str:
    """Return a Markdown table with one row for each field of `POST /v1/endpoints`."""
    schema = EndpointNew.model_json_schema()
    rows = (_row(name, _resolve(field, schema["$defs"])) for name, field in schema["properties"].items())
    return "\n".join(["| Field | Flag | Default | Values | Meaning |", "|---|---|---|---|---|", *rows, ""])


def _resolve(field: Schema, schemas: Schema) -> Schema:
    """Merge a field with the schema of its value, ignoring the alternative of null."""
    value = field.get("anyOf", [field])[0]
    if "$ref" in value:
        value = schemas[value["$ref"].rpartition("/")[2]]
    return {**value, **field}


def _row(name: str, field: Schema) -> str:
    label = f"[`{name}`](../guides/{_GUIDES[name]})" if name in _GUIDES else f"`{name}`"
    flag = f"`{_FLAGS[name]}`" if name in _FLAGS else ""
    return f"| {label} | {flag} | {_default(field.get('default'))} | {_values(field)} | {field['description']} |"


def _default(value: object) -> str:
    if value in (None, {}):
        return ""
    return ", ".join(f"`{format_value(each)}`" for each in (value if isinstance(value, list) else [value]))


def _values(field: Schema) -> str:
    if "enum" in field:
        return ", ".join(f"`{each}`" for each in field["enum"])
    if "properties" in field:
        return "An object with " + ", ".join(f"`{each}`" for each in field["properties"])
    if "minimum" in field:
        low = _number(field["minimum"])
        return f"{low} to {_number(field['maximum'])}" if "maximum" in field else f"At least {low}"
    for keyword, unit in (("maxLength", "characters"), ("maxItems", "items"), ("maxProperties", "names")):
        if keyword in field:
            return f"Up to {field[keyword]:,} {unit}"
    return {"boolean": "`true`, `false`", "object": "An object", "string": "Text"}[field["type"]]


def _number(value: float) -> str:
    return f"{value:,}".removesuffix(".0")
