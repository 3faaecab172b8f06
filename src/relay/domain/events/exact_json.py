"""Parse JSON that can contain any number. A number beyond a float's range raises `msgspec.ValidationError`.

Python converts the floats, because msgspec is 30 times slower on some, such as 1e300. A body full of them would block
the event loop for seconds.
"""

import math
from typing import Any

import msgspec


def _finite(digits: str) -> float:
    if math.isinf(number := float(digits)):
        raise ValueError("Number out of range")
    return number


def _as_written(digits: str) -> msgspec.Raw:
    _finite(digits)
    return msgspec.Raw(digits)


_rounding = msgspec.json.Decoder(float_hook=_finite)
_exact = msgspec.json.Decoder(float_hook=_as_written)


def decode_rounded(text: bytes) -> Any:  # noqa: ANN401 - any JSON value
    """Parse like `msgspec.json.decode`."""
    return _rounding.decode(text)


def decode_exact(text: bytes | str) -> Any:  # noqa: ANN401 - any JSON value
    """Return each float as a `msgspec.Raw`, which msgspec encodes as written. Use it for payloads, such as examples."""
    return _exact.decode(text)
