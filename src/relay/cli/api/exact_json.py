"""Read and write JSON without rounding its numbers.

`loads` keeps each float as a string: a random marker followed by the original digits. `dumps` removes the marker and
the quotes again. The `json` module has no other way to write a number from its text. msgspec has one, but it rejects
lone surrogates.
"""

import json
import re
import secrets
from typing import Any, Literal

_MARK = secrets.token_hex()
_MAX_INDENT = 32


def loads(text: bytes) -> Any:  # noqa: ANN401 - any JSON value
    return json.loads(text, parse_float=lambda digits: _MARK + digits)


def dumps(value: object, *, indent: Literal[2] | None = None, ensure_ascii: bool = True) -> str:
    """Write JSON. Indentation stops growing after `_MAX_INDENT` levels, because it would cost depth times width."""
    if indent and _is_deep(value):
        from relay.domain.events.readable_json import indent_json  # noqa: PLC0415 - it would slow every command

        return indent_json(dumps(value, ensure_ascii=ensure_ascii), _MAX_INDENT)
    return re.sub(f'"{_MARK}([^"]+)"', r"\1", json.dumps(value, indent=indent, ensure_ascii=ensure_ascii))


def _is_deep(value: object) -> bool:
    level = [value]
    for _ in range(_MAX_INDENT + 1):
        containers = (each for each in level if isinstance(each, dict | list))
        level = [child for each in containers for child in (each.values() if isinstance(each, dict) else each)]
        if not level:
            return False
    return True
