"""Read and write JSON without rounding its numbers.

`loads` keeps each float as a string: a random marker followed by the original digits. `dumps` removes the marker and
the quotes again. The `json` module has no other way to write a number from its text. msgspec has one, but it rejects
lone surrogates.
"""

from __future__ import annotations

import json
import re
import secrets
from typing import Any

_MARK = secrets.token_hex()


def loads(text: bytes) -> Any:  # noqa: ANN401 - any JSON value
    return json.loads(text, parse_float=lambda digits: _MARK + digits)


def dumps(value: object, *, indent: int | None = None, ensure_ascii: bool = True) -> str:
    return re.sub(f'"{_MARK}([^"]+)"', r"\1", json.dumps(value, indent=indent, ensure_ascii=ensure_ascii))
