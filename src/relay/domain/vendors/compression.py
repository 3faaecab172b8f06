"""Undo a request's `Content-Encoding`, without ever producing more than the size limit."""

import re
import zlib

from relay.domain.delivery.headers import COMPRESSION
from relay.domain.events.unicode import find_invalid_utf8

MAX_MEMBERS = 64
"""The limit on concatenated gzip members. Each one copies the rest of the input."""

# Values of zlib's `wbits`: detect a gzip or zlib header, or expect no header.
_GZIP_OR_ZLIB = 32 + zlib.MAX_WBITS
_RAW_DEFLATE = -zlib.MAX_WBITS
# Senders disagree on whether `deflate` has a zlib header.
_FORMATS = {b"gzip": (_GZIP_OR_ZLIB,), b"x-gzip": (_GZIP_OR_ZLIB,), b"deflate": (_GZIP_OR_ZLIB, _RAW_DEFLATE)}
_CONTROL_CHARACTER = re.compile(rb"[\x00-\x08\x0e-\x1f]")


class ExpandsTooFar(ValueError):
    """The decompressed body exceeds the size limit."""


class UnreadableBody(ValueError):
    """The body is damaged, or has an unsupported encoding."""


def decompress(body: bytes, content_encoding: bytes, limit: int) -> bytes:
    """Return the decompressed body. Raise `ExpandsTooFar` or `UnreadableBody`.

    A body that cannot be decompressed is returned unchanged if it looks like text. Some senders put a charset in
    `Content-Encoding`, and some proxies keep the header after they decompress.
    """
    words = content_encoding.lower().replace(b",", b" ").split()
    coding = b",".join(word for word in words if word != b"identity")
    if not coding:
        return body
    for window_bits in _FORMATS.get(coding, ()):
        if (inflated := _inflate(body, window_bits, limit)) is not None:
            return inflated
    # A short compressed body can lack control characters, but is then hardly ever valid UTF-8.
    names_compression = COMPRESSION.search(coding.decode("latin-1"))
    if _CONTROL_CHARACTER.search(body) or (names_compression and find_invalid_utf8(body) is not None):
        raise UnreadableBody
    return body


def _inflate(rest: bytes, window_bits: int, limit: int) -> bytes | None:
    """Decompress concatenated streams. Return None if one is damaged or cut off, or if there are too many."""
    parts = []
    for _ in range(MAX_MEMBERS):
        stream = zlib.decompressobj(window_bits)
        try:
            # One extra byte shows whether the output exceeds the limit.
            parts.append(stream.decompress(rest, limit + 1))
        except zlib.error:
            return None
        limit -= len(parts[-1])
        if limit < 0:
            raise ExpandsTooFar
        if not stream.eof:
            return None
        rest = stream.unused_data
        if not rest.lstrip(b"\0\r\n"):  # Ignore trailing padding and line breaks.
            return b"".join(parts)
    return None
