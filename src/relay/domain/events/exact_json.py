"""Parse JSON without rounding its numbers, for payloads that Relay writes out again, such as catalog examples."""

from __future__ import annotations

from typing import Any

import msgspec

_decoder = msgspec.json.Decoder(float_hook=msgspec.Raw)


def decode_exact(text: bytes | str) -> Any:  # noqa: ANN401 - any JSON value
    """Parse like `msgspec.json.decode`, but return each float as a `msgspec.Raw`, which msgspec encodes as written."""
    msgspec.json.decode(text)  # Rejects numbers beyond a float's range, which most readers cannot parse.
    return _decoder.decode(text)
