"""Make pamqp decode the binary names, deep nesting and out-of-range timestamps that RabbitMQ accepts.

Its own decoders fail on them, and aiormq then rejects the message, which deletes it. Like pamqp's, each decoder here
returns the number of bytes that it consumed, and the value.
"""

from hashlib import sha256

from pamqp import decode
from pamqp.common import FieldArray, FieldTable, FieldValue


def install() -> None:
    decode.METHODS["shortstr"] = _short_string
    decode.METHODS["table"] = _table
    decode.METHODS["timestamp"] = decode.TABLE_MAPPING[b"T"] = _timestamp


def _short_string(data: bytes) -> tuple[int, str]:
    """Decode a length byte and that many bytes of text. Replace text that is not UTF-8 with its hash."""
    end = 1 + data[0]
    try:
        return end, data[1:end].decode()
    except UnicodeDecodeError:
        return end, sha256(data[1:end]).hexdigest()


def _table(data: bytes, depth: int = 1) -> tuple[int, FieldTable]:
    offset, length = decode.long_uint(data)
    end, table = offset + length, {}
    while offset < end:
        name_size, name = _short_string(data[offset:end])
        value_size, table[name] = _value(data[offset + name_size : end], depth)
        offset += name_size + value_size
    return end, table


def _array(data: bytes, depth: int) -> tuple[int, FieldArray]:
    offset, length = decode.long_uint(data)
    end, items = offset + length, []
    while offset < end:
        size, item = _value(data[offset:end], depth)
        items.append(item)
        offset += size
    return end, items


def _value(data: bytes, depth: int) -> tuple[int, FieldValue]:
    """Decode a type byte and a value of that type. A table or an array that is nested too deeply stays as bytes."""
    kind, content = data[:1], data[1:]
    if kind not in (b"F", b"A"):
        return decode.embedded_value(data)
    if depth >= decode.MAX_NESTING_DEPTH:
        size, raw = decode.byte_array(content)
        return 1 + size, raw
    size, value = _table(content, depth + 1) if kind == b"F" else _array(content, depth + 1)
    return 1 + size, value


def _timestamp(data: bytes) -> tuple[int, FieldValue]:
    try:
        return decode.timestamp(data)
    except ValueError, OverflowError, OSError:  # Some publishers send microseconds or nanoseconds.
        return 8, None
