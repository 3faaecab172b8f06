"""Parse the `--where OPTION=VALUE` conditions of `relay endpoints update --all`.

OPTION is a field such as `retry`, or a part of one such as `retry.preset`. An empty value means unset, and becomes
None. A condition that no endpoint could meet, such as a misspelled one, is an error.
"""

from __future__ import annotations

import json
from collections.abc import Callable, Iterable, Mapping
from difflib import get_close_matches
from functools import partial
from typing import Any

import click

from relay.cli.input.endpoint_options import FIELD_FLAGS, RETRY_NUMBERS, value_type
from relay.domain.delivery.backoff import PRESETS
from relay.domain.delivery.headers import is_credential
from relay.domain.endpoints.config import OPTIONS, EndpointState
from relay.domain.endpoints.selection import Condition
from relay.domain.vendors.option_fields import ENDPOINT_HMAC_FIELDS
from relay.transports.registry import DRIVERS


def _json(text: str) -> object:
    try:
        return json.loads(text)
    except (ValueError, RecursionError):
        raise click.BadParameter("The value is not valid JSON.") from None


def _list(element: Callable[[str], object], text: str) -> list[object]:
    """Parse a JSON array or a comma-separated list."""
    items: Any = _json(text) if text.startswith("[") else text.split(",")
    return [element(str(item).strip()) for item in items]


def _object(name: str, text: str) -> dict[str, object]:
    value = _json(text) if text.startswith("{") else None
    if not isinstance(value, dict):
        raise click.BadParameter("Give a JSON object, or test one part, as in retry.preset=patient.")
    if name == "filter":
        return value
    parts = {}
    for part, given in value.items():
        parsed = _read_value(f"{name}.{part}", str(given))
        parts[part] = parsed or given
    return parts


def _only_unset(_: str) -> None:
    raise click.BadParameter("You can test only that this option is unset. Leave the value empty.")


# The parser for the value of each OPTION.
_PARSERS: Mapping[str, Callable[[str], object]] = {
    **{option.name: click.types.convert_type(value_type(option)) for option in OPTIONS},
    **dict.fromkeys(("name", "url", "uid", "source"), click.STRING),
    "transport": click.Choice(list(DRIVERS)),
    "state": click.Choice([state.value for state in EndpointState]),
    "sign_as_vendor": click.BOOL,
    "event_types": partial(_list, str),
    "channels": partial(_list, str),
    "success_statuses": partial(_list, click.INT),
    **{name: partial(_object, name) for name in ("retry", "hmac", "filter", "metadata", "headers")},
    **dict.fromkeys(("transformation", "tls", "oauth2"), _only_unset),
    "retry.preset": click.Choice(list(PRESETS)),
    **{f"retry.{name}": parse for name, parse in RETRY_NUMBERS.items()},
    **{
        f"hmac.{field.name}": click.Choice(field.choices) if field.choices else click.STRING
        for field in ENDPOINT_HMAC_FIELDS
    },
}
_ALWAYS_SET = {"name", "transport", "state", "sign_as_vendor", "event_types"} | {
    option.name for option in OPTIONS if not option.nullable
}


def read_conditions(texts: Iterable[str]) -> list[Condition]:
    conditions: dict[str, object] = {}
    for text in texts:
        path, equals, given = text.partition("=")
        if not equals:
            raise click.BadParameter("Use OPTION=VALUE, or OPTION= for an unset option.", param_hint="--where")
        try:
            value = _read_value(path, given)
        except click.BadParameter as error:
            raise click.BadParameter(f"{path}: {error.message}", param_hint="--where") from None
        if conditions.setdefault(path, value) != value:
            detail = f"{path} cannot have two values at once. Run the command once for each."
            raise click.BadParameter(detail, param_hint="--where")
    return list(conditions.items())


def _read_value(path: str, text: str) -> object:
    name, _, part = path.partition(".")
    if name == "headers" and part and text and is_credential(part, text):
        raise click.BadParameter("Relay hides this header's value, so you can test only that it is unset.")
    if name in ("headers", "metadata") and part:
        return text or None
    if path not in _PARSERS:
        with_this_flag = [option for option in _PARSERS if FIELD_FLAGS.get(option) == f"--{path}"]
        similar = with_this_flag or get_close_matches(path, _PARSERS)
        hint = f"Did you mean {similar[0]}?" if similar else "Use a name from `relay endpoints show NAME --json`."
        raise click.BadParameter(f"Unknown option. {hint}")
    if text not in ("", "null"):
        return _PARSERS[path](text)
    if path in _ALWAYS_SET:
        raise click.BadParameter("Every endpoint has a value for this option. Give one.")
    return None
