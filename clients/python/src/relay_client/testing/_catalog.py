"""Check recorded events against an OpenAPI document, without a network."""

import json
import os
from collections.abc import Iterable, Iterator, Mapping
from pathlib import Path
from typing import Any

from relay_client.testing._events import RecordedEvent
from relay_client.testing._schemas import constant_type, follow, pointer_steps, standalone

_MAX_REFERENCES = 20
_METHODS = ("post", "put", "patch", "get", "delete")


def check_events(events: Iterable[RecordedEvent], catalog: Mapping[str, Any] | str | os.PathLike[str]) -> None:
    """Raise `AssertionError` unless the catalog has each event's type, and the payload matches that type's schema.

    `catalog` is an OpenAPI document with `webhooks` or `x-webhooks`, or the path of one in JSON. Pass the document that
    you apply: the output of `relay event-types export` allows unknown fields. This function needs the extra `testing`.
    """
    __tracebackhide__ = True  # pytest then shows the caller's line.
    document = dict(catalog) if isinstance(catalog, Mapping) else json.loads(Path(catalog).read_bytes())
    sections = [follow(document, [name]) for name in ("x-webhooks", "webhooks")]
    if not any(isinstance(section, dict) for section in sections):
        raise ValueError("The catalog has no `webhooks`. Pass the OpenAPI document that you give to `relay apply`.")
    webhooks = {key: item for section in sections if isinstance(section, dict) for key, item in section.items()}
    problems = [problem for event in events for problem in _problems(event, document, webhooks)]
    if problems:
        raise AssertionError("\n".join(problems))


def _problems(event: RecordedEvent, document: dict[str, Any], webhooks: dict[str, Any]) -> Iterator[str]:
    import jsonschema_rs  # noqa: PLC0415 - only the extra `testing` installs it

    key = _webhook_key(document, webhooks, event.type)
    if key is None:
        yield f"{event.type} is not in the catalog."
        return
    schema = _schema(document, webhooks[key])
    if schema is None:
        return
    try:
        payload = event.json()
    except ValueError:
        yield f"{event.type}: the payload is not JSON."
        return
    for error in jsonschema_rs.Draft202012Validator(schema).iter_errors(payload):
        yield f"{event.type} at /{'/'.join(map(str, error.instance_path))}: {error.message}"


def _webhook_key(document: dict[str, Any], webhooks: dict[str, Any], event_type: str) -> str | None:
    """Find the type's webhook. As in `relay apply`, a unique constant `type` names a webhook whose key has no dot.

    The key itself is accepted too, because a type that the catalog already has keeps its name.
    """
    if event_type in webhooks:
        return event_type
    keys = [key for key, webhook in webhooks.items() if _constant_type(document, webhook) == event_type]
    return keys[0] if len(keys) == 1 and "." not in keys[0] else None


def _constant_type(document: dict[str, Any], webhook: Any) -> str | None:
    try:
        schema = _schema(document, webhook, is_strict=False)
    except ValueError:  # `relay apply` also leaves out an entry that it cannot read.
        return None
    return None if schema is None else constant_type(schema)


def _schema(document: dict[str, Any], webhook: Any, *, is_strict: bool = True) -> dict[str, Any] | None:
    """Return a webhook's JSON Schema, or None if it has none."""
    item = _resolve(document, webhook)
    method = next((method for method in _METHODS if method in item), None)
    if method is None:
        raise ValueError("One of the catalog's webhooks has no operation. Add `post`.")
    body = _resolve(document, _resolve(document, item[method]).get("requestBody", {}))
    content = _resolve(document, body.get("content", {}))
    media = _resolve(document, next((value for kind, value in content.items() if "json" in kind.lower()), {}))
    return standalone(document, media["schema"], is_strict=is_strict) if "schema" in media else None


def _resolve(document: dict[str, Any], value: Any) -> dict[str, Any]:
    """Follow the `$ref` of an object that is not a schema."""
    for _ in range(_MAX_REFERENCES):
        if not isinstance(value, dict):
            raise ValueError("Part of a webhook in the catalog is not an object, or a `$ref` has no target.")  # noqa: TRY004 - a file's content
        if "$ref" not in value:
            return value
        if not str(value["$ref"]).startswith("#/"):
            raise ValueError(f"The catalog refers to {value['$ref']}. Bundle it into one file.")
        value = follow(document, pointer_steps(value["$ref"][1:]))
    raise ValueError("The catalog's references form a loop.")
