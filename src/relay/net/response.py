"""Parse the raw header lines that libcurl collected.

The lines can include informational responses and trailers, which are skipped. Parsing never raises. libcurl limits the
number and size of the lines.
"""

import codecs
import json
import re
from collections.abc import Sequence

from relay.domain.delivery.outcome import CONTROL_HEADER
from relay.domain.events.charsets import CHARSET, reading_codec

MAX_HEADER_BYTES = 8 * 1024
"""The limit on one parsed header, and on the lines that are stored with an attempt."""

_STATUS_LINE = re.compile(rb"HTTP/(?:1\.[01]|2) ([1-9])\d\d[ \r\n]")
"""The start of a status line (RFC 9112, section 4). libcurl synthesizes one for HTTP/2."""

_COMMON_STATUS_LINES = frozenset({b"HTTP/1.1 200 ", b"HTTP/1.1 202 ", b"HTTP/1.1 204 ", b"HTTP/2 200 \r\n"})
"""The first 13 bytes of common status lines, which are accepted without running the regular expression."""

# A final status line after empty lines, such as "\r\nHTTP/1.1 200 OK\r\n".
_LATE_STATUS_LINE = re.compile(rb"[\r\n]+HTTP/1\.[01] ([2-5]\d\d)(?: [^\r\n]*)?\r?\n")

_BLANK = (b"\r\n", b"\n")

# A "name: value" line, without its line break.
_HEADER = rb"[!#-'*+.0-9A-Z^-z|~-]+:[^\r\n]*"
_ROUTINE = (
    rb"(?:content-length|date|connection|keep-alive|transfer-encoding|vary|etag|cache-control|expires|pragma|alt-svc"
    rb"|nel|report-to|strict-transport-security|origin-agent-cluster|(?:access-control|cross-origin)-[a-z-]+"
    rb"|(?:content-security|referrer|permissions)-policy|x-(?:frame|content-type|download)-options|x-xss-protection):"
    rb"|content-type: ?text/plain"
)
"""Headers about framing, caching and browser policy, which say nothing about a successful delivery."""

_ANY_HEADER = re.compile(rb"\n(%b)" % _HEADER)
_NOTABLE_HEADER = re.compile(rb"\n(?!%b)(%b)" % (_ROUTINE, _HEADER), re.IGNORECASE)  # Any header that is not routine.

_ASCII_RUN = re.compile(rb"[!-~]{7}")
"""Text in single bytes that is long enough to be a credential."""

COMPRESSED_NOTE = b"(a compressed body, which Relay does not store)"
_COMPRESSIONS = ("gzip", "x-gzip", "deflate", "br", "zstd", "compress")


def as_utf8(body: bytes, lines: Sequence[bytes]) -> bytes:
    """Convert the start of a body from the charset that its headers declare. A compressed body becomes a note.

    A wrong charset would disguise an echoed credential from the redaction, so the body must fit the declared one.
    """
    if body.isascii() and 0 not in body:  # It reads the same in UTF-8.
        return body
    headers = dict(parse_headers(lines))
    if headers.get("content-encoding", "").lower() in _COMPRESSIONS and not _is_utf8(body):
        return COMPRESSED_NOTE  # Decompressing could take unbounded memory.
    declared = CHARSET.search(headers.get("content-type", ""))
    charset = reading_codec(declared[1]) if declared else None
    if charset is None:
        return body
    if charset.startswith(("utf-16", "utf-32")):
        # A byte order mark or the first character shows the real encoding. Text that starts beyond Latin-1 does not.
        detected = json.detect_encoding(body)
        charset = charset if detected == "utf-8" and not _ASCII_RUN.search(body) else detected
    elif 0 in body or _is_utf8(body):
        return body
    return body.decode(charset, "replace").encode()


def _is_utf8(body: bytes) -> bool:
    """Return whether a body has UTF-8 beyond ASCII and no invalid bytes. Its last character may be cut off."""
    try:
        return not codecs.utf_8_decode(body, "strict", False)[0].isascii()
    except UnicodeDecodeError:
        return False


def parse_headers(lines: Sequence[bytes]) -> tuple[tuple[str, str], ...]:
    """Return the final response's headers in order, with lowercase names. Folded and huge lines are omitted.

    Non-ASCII bytes are decoded as Latin-1 (RFC 9110, section 5.5), so decoding cannot fail.
    """
    headers: list[tuple[str, str]] = []
    for line in lines[_last_status_line(lines) + 1 :]:
        if line in _BLANK:
            break
        name, colon, value = line.decode("latin-1").partition(":")
        if colon and not name[:1].isspace() and len(line) <= MAX_HEADER_BYTES:
            headers.append((name.strip().lower(), value.strip()))
    return tuple(headers)


def lines_to_store(lines: Sequence[bytes], *, is_success: bool) -> bytes:
    """Return the final response's header lines, without the routine ones if it is a success.

    Only whole lines are returned, so that a credential in them can be recognized and redacted.
    """
    if lines[0][:13] not in _COMMON_STATUS_LINES:
        lines = lines[_last_status_line(lines) :]
    text = b"".join(lines)
    if len(text) > MAX_HEADER_BYTES:
        kept = text[:MAX_HEADER_BYTES].rpartition(b"\n")[0]
        control = CONTROL_HEADER.search(text, len(kept))  # The outcome depends on this line, so it is never dropped.
        text = kept + b"\nwebhook-delivery: " + control[1] if control else kept
    return b"\n".join((_NOTABLE_HEADER if is_success else _ANY_HEADER).findall(text))


def has_status_line(lines: Sequence[bytes]) -> bool:
    """Return whether the response has a valid HTTP version and a three-digit status code.

    libcurl reads only three digits, so it would accept 2000 as 200.
    """
    if lines and lines[0][:13] in _COMMON_STATUS_LINES:
        return True
    match = _STATUS_LINE.match(lines[0]) if lines else None
    if match is not None and match[1] == b"1":  # An informational response precedes the final one.
        match = _STATUS_LINE.match(lines[_last_status_line(lines)])
    return match is not None


def awaits_status_line(start: bytes) -> bool:
    """Return whether a response's first bytes are only empty lines and part of a status line."""
    line = start.lstrip(b"\r\n")
    return len(start) < MAX_HEADER_BYTES and b"HTTP/".startswith(line[:5]) and b"\n" not in line


def late_status(start: bytes) -> int | None:
    """Return the status of a response that has empty lines before its status line."""
    match = _LATE_STATUS_LINE.match(start)
    return int(match[1]) if match else None


def is_complete(lines: Sequence[bytes]) -> bool:
    """Return whether the final response's headers ended with a blank line."""
    if lines and lines[-1] in _BLANK:
        return True
    return any(line in _BLANK for line in lines[_last_status_line(lines) + 1 :])


def has_conflicting_framing(lines: Sequence[bytes]) -> bool:
    """Return whether both Content-Length and Transfer-Encoding are present (RFC 9112, section 6.3)."""
    headers = b"".join(lines).lower()
    return b"\ntransfer-encoding:" in headers and b"\ncontent-length:" in headers


def _last_status_line(lines: Sequence[bytes]) -> int:
    """Return the index of the final response's status line, or -1 if there is none."""
    for index in range(len(lines) - 1, -1, -1):
        if lines[index].startswith(b"HTTP/"):
            return index
    return -1
