"""Format request headers for libcurl.

Headers are validated on input. As a second defense, this module rejects anything that could alter the request's
framing: line breaks and HTTP's own framing headers. Every header is sent on exactly one line, even if its value is
empty.
"""

import re

FRAMING_HEADERS = frozenset(
    {"host", "content-length", "transfer-encoding", "connection", "te", "trailer", "upgrade", "expect"}
)
"""Headers that libcurl derives from the URL and the body."""

MAX_CACHED_NAME_SETS = 4_096

_TOKEN = re.compile(r"[A-Za-z0-9!#$%&'*+.^_`|~-]+")

_additions: dict[tuple[str, ...], tuple[str, ...]] = {}
"""A cache from validated header names to the extra lines that turn off libcurl's default headers."""


class UnsendableRequest(ValueError):
    """The request cannot be sent. The message never contains a header value."""


def header_lines(headers: tuple[tuple[str, str], ...]) -> list[str] | list[bytes]:
    """Return the headers as lines for libcurl. Raises `UnsendableRequest`."""
    names = tuple([name for name, _ in headers])
    additions = _additions.get(names)
    if additions is None:
        additions = _check_names(names)
    # In libcurl, "name;" sends an empty header, and "name:" removes the header.
    lines = [f"{name}: {value}" if value else f"{name};" for name, value in headers]
    text = "".join(lines)
    if "\n" in text or "\r" in text or "\0" in text:
        raise UnsendableRequest("a header value contains a line break or NUL")
    lines += additions
    try:
        return lines if text.isascii() else [line.encode() for line in lines]  # pycurl encodes only ASCII.
    except UnicodeEncodeError:
        raise UnsendableRequest("a header value is not valid Unicode") from None


def _check_names(names: tuple[str, ...]) -> tuple[str, ...]:
    """Validate the names. Return and cache the extra lines that turn off libcurl's default headers."""
    lowered = [name.lower() for name in names]
    for name in lowered:
        if not _TOKEN.fullmatch(name) or name in FRAMING_HEADERS:
            raise UnsendableRequest(f"{name[:64]!a} is not allowed as a header name")
    # Suppress "Expect: 100-continue" and libcurl's default content type.
    additions = ("Expect:",) if "content-type" in lowered else ("Expect:", "Content-Type:")
    if len(_additions) >= MAX_CACHED_NAME_SETS:
        _additions.clear()
    _additions[names] = additions
    return additions
