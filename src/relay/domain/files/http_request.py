"""Decode a captured HTTP request: an optional request line, the headers, an empty line and the body."""

import re
from codecs import BOM_UTF8
from typing import NamedTuple

from relay.domain.files.text import InvalidFile

MAX_REQUEST_BYTES = 1_048_576

_REQUEST_LINE = re.compile(r"[A-Z]+ \S+( HTTP/[\d.]+)?")
_HEADER = re.compile(r"([\w!#$%&'*+.^`|~-]+):(.*)", re.ASCII)
_CHUNK_SIZE = re.compile(rb"(?:\r?\n)?([0-9A-Fa-f]{1,8})\r?\n")


class CapturedRequest(NamedTuple):
    """A request whose header names are lowercase."""

    headers: dict[str, str]
    body: bytes


def decode_request(data: bytes) -> CapturedRequest:
    """Return the request in a file, or raise `InvalidFile`."""
    if len(data) > MAX_REQUEST_BYTES:
        raise InvalidFile(f"the request has more than {MAX_REQUEST_BYTES:,} bytes. Capture a smaller one.")
    head, *rest = re.split(rb"\r?\n\r?\n", data.removeprefix(BOM_UTF8), maxsplit=1)
    if not rest:
        raise InvalidFile("expected the request's headers, an empty line and the body.")
    headers: dict[str, str] = {}
    for number, line in enumerate(re.split(r"\r?\n", head.decode("latin-1")), start=1):
        if header := _HEADER.fullmatch(line):
            name, value = header[1].lower(), header[2].strip(" \t")
            headers[name] = f"{headers[name]}, {value}" if name in headers else value
        elif number > 1 or not _REQUEST_LINE.fullmatch(line):
            raise InvalidFile("expected a header, written as Name: value.", number)
    return CapturedRequest(headers, _body(headers, rest[0]))


def _body(headers: dict[str, str], rest: bytes) -> bytes:
    # A logged request can say `chunked` although its body is already decoded, so check for a chunk size too.
    if headers.get("transfer-encoding", "").lower() == "chunked" and _CHUNK_SIZE.match(rest):
        return _join_chunks(rest)
    if not re.fullmatch(r"[0-9]{1,12}", headers.get("content-length", "")):
        return rest
    length = int(headers["content-length"])
    # An editor may have added a final line break.
    if len(rest) < length or rest[length:].strip(b"\r\n"):
        raise InvalidFile(
            f"the body has {len(rest):,} bytes, but Content-Length is {length:,}. Save it without reformatting it."
        )
    return rest[:length]


def _join_chunks(data: bytes) -> bytes:
    chunks: list[bytes] = []
    offset = 0
    while size_line := _CHUNK_SIZE.match(data, offset):
        offset = size_line.end() + int(size_line[1], 16)
        # An empty chunk ends the body.
        if offset == size_line.end():
            return b"".join(chunks)
        chunks.append(data[size_line.end() : offset])
    raise InvalidFile("the chunked body is incomplete. Capture the request again.")
