"""Accept an assistant's usual spellings of a tool's arguments.

A value is rewritten only if it has one possible meaning. Any other value stays as it is, so that validation rejects it.
"""

import json
from contextlib import suppress

from relay.extras.mcp.responses import Json

_FREE_TEXT = ("search", "customer", "endpoint")
"""These parameters can contain any character, so their text is never changed."""

_NAMES = (*_FREE_TEXT, "source", "event_type")
"""These parameters hold names. For them, the text `null` is a name, and the number 1042 becomes the name "1042"."""

# Words that mean "not set". Those in `_EVERYTHING` do so only for a parameter with fixed choices.
_NOTHING = ("null", "none", "undefined")
_EVERYTHING = ("all", "any", "*")

_MAX_EXACT_INTEGER = 2**53 - 1
"""A client that is written in JavaScript has already rounded a larger number."""


class InvalidArgument(ValueError):
    """An argument is unknown or ambiguous. The message tells the assistant how to repeat the call."""


def normalize_arguments(arguments: Json, parameters: Json) -> Json:
    """Return the arguments that are set, as the JSON Schemas in `parameters` spell them. Raises `InvalidArgument`."""
    names = {_fold(name): name for name in parameters}
    normalized: Json = {}
    for spelling, given in arguments.items():
        name = names.get(_fold(spelling))
        if name is None:
            raise InvalidArgument(f"Unknown parameter {spelling!r}. Allowed: {', '.join(parameters)}.")
        value = _normalize_value(name, _single_value(name, given), parameters[name])
        if value is not None and normalized.setdefault(name, value) != value:
            raise InvalidArgument(f"{name} was given twice, with different values. Pass it once.")
    return normalized


def _fold(name: str) -> str:
    return name.lower().replace("_", "").replace("-", "")


def _single_value(name: str, value: object) -> object:
    """Unwrap a list of up to one value, even if it was sent as JSON text. No parameter takes a list."""
    if isinstance(value, str) and name not in _FREE_TEXT and value.lstrip().startswith("["):
        with suppress(ValueError, RecursionError):  # Text that is not JSON is validated as text.
            value = json.loads(value)
    if not isinstance(value, list):
        return value
    if len(value) > 1:
        raise InvalidArgument(f"{name} takes one value. Make one call for each.")
    return value[0] if value else None


def _normalize_value(name: str, value: object, schema: Json) -> object:
    """Return the value as its schema spells it, or None if it means "not set".

    Numbers and booleans that were sent as text stay text, because the MCP SDK converts them.
    """
    if type(value) is int and name in _NAMES and abs(value) <= _MAX_EXACT_INTEGER:
        return str(value)
    if not isinstance(value, str):
        return value
    if name in _FREE_TEXT:
        return value or None
    text = value.strip()
    if name in _NAMES:
        return text or None
    word, choices = text.lower(), _choices(schema)
    if word in choices:
        return word
    is_unset = not word or word in _NOTHING or (bool(choices) and word in _EVERYTHING)
    return None if is_unset else text


def _choices(schema: Json) -> list[str]:
    choices: list[str] = []
    for variant in schema.get("anyOf", [schema]):
        choices += variant.get("enum", ())
    return choices
