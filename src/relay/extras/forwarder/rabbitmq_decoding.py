"""Make pamqp decode the binary names and out-of-range timestamps that RabbitMQ accepts.

Its own decoders would drop the connection at each delivery of such a message. Like them, each decoder here returns
the number of bytes that it consumed, and the value.
"""

from __future__ import annotations

from hashlib import sha256

from pamqp import decode
from pamqp.common import FieldTable, FieldValue


def install() -> None:
    decode.METHODS["shortstr"] = _short_string
    decode.METHODS["table"] = decode.TABLE_MAPPING[b"F"] = _table
    decode.METHODS["timestamp"] = decode.TABLE_MAPPING[b"T"] = _timestamp


def _short_string(data: bytes) -> tuple[int, str]:
    """Decode a length byte and that many bytes of text. Replace text that is not UTF-8 with its hash."""
    end = 1 + data[0]
    try:
        return end, data[1:end].decode()
    except UnicodeDecodeError:
        return end, sha256(data[1:end]).hexdigest()


def _table(data: bytes) -> tuple[int, FieldTable]:
    offset, length = decode.long_uint(data)
    end, table = offset + length, {}
    while offset < end:
        name_size, name = _short_string(data[offset:end])
        value_size, table[name] = decode.embedded_value(data[offset + name_size : end])
        offset += name_size + value_size
    return end, table


def _timestamp(data: bytes) -> tuple[int, FieldValue]:
    try:
        return decode.timestamp(data)
    except (ValueError, OverflowError, OSError):  # Some publishers send microseconds or nanoseconds.
        return 8, None
