"""Turn a connection's bytes into requests. httptools (llhttp) parses them and calls the `on_` methods.

A request's head is its request line and headers. An `Exchange` is one request with its response.
"""

from collections.abc import Callable
from urllib.parse import unquote

import httptools
from starlette.types import Scope

from relay.domain.auth.vendor_sources import INGEST_PATH
from relay.web.errors import ErrorCode, Problem, ProblemError, reject
from relay.web.server.exchange import Exchange

HEAD_BYTES = 64 * 1024
"""Size limit for the request line and headers together. It also applies to trailers and chunk extensions.

It bounds memory, and is checked after each read. A larger head is therefore accepted if it ends in the same read in
which it passes the limit.
"""

MAX_HEADERS = 1000
"""The limit on a request's headers and trailers together."""

LENIENT_HEAD_BYTES = 4 * 1024 * 1024
"""A lenient parser has this size limit instead of `HEAD_BYTES` and `MAX_HEADERS`."""

_SLICE_BYTES = 8 * 1024
_MAX_PIECES = 64
"""A piece is a completed request or a body chunk. One read can hold 40,000 of them, which would block the event loop.

`feed` therefore parses in slices of `_SLICE_BYTES`, and stops once it has seen more than this many pieces.
"""

_REQUEST_BYTES = 2048
_HEADER_BYTES = 160
_NAME_BYTES = 56
"""The memory overhead of the Python objects for a request, for a header, and for a header's name as it was spelled."""

_PROBES = (b"/healthz", b"/readyz", b"/metrics")
"""A path that ends in one of these skips the `Host` check. Handwritten health checks often omit or repeat `Host`."""

HEADER_NAMES = "relay.header_names"
"""The scope's key for the header names as they were spelled. Only a request to an ingest URL has it."""

_INGEST_PATH = INGEST_PATH.encode()
_MAX_PREFIX_BYTES = 1024  # How far into a URL to look for the ingest path, which may follow a path prefix.

_FRAMING_HEADERS = (b"content-length", b"transfer-encoding")
_NOT_HTTP = Problem(ErrorCode.MALFORMED, "The request is not valid HTTP.")
_UNKNOWN_CODING = Problem(ErrorCode.MALFORMED, "Only the chunked transfer coding is supported.", status=501)
_TOO_MANY_HEADERS = Problem(ErrorCode.MALFORMED, f"Send at most {MAX_HEADERS} headers and trailers.", status=431)

StartRequest = Callable[[Scope, bool, bool], Exchange]
"""A function that takes a request's part of the ASGI scope, whether to keep the connection alive, and whether the
client waits for `100 Continue`. It returns the exchange that receives the body.
"""


class RequestParser:
    """The parser of one connection. `in_head` is true until the headers of the latest request are complete.

    After `feed`, `unparsed` is the data to feed next, and `allocated` is the memory used beyond the data itself.
    A lenient parser accepts any `Host` headers, any transfer coding before `chunked`, and a much larger head.
    """

    _exchange: Exchange

    def __init__(self, start_request: StartRequest, *, is_lenient: bool) -> None:
        self.in_head = True
        self.unparsed = b""
        self.allocated = 0
        self._start_request = start_request
        self._is_strict = not is_lenient
        self._head_bytes = LENIENT_HEAD_BYTES if is_lenient else HEAD_BYTES
        self._parser = self._new_parser()
        self._target = b""  # The URL in the request line.
        self._headers: list[tuple[bytes, bytes]] = []
        self._names: list[bytes] | None = None  # The header names as spelled, or None unless this is an ingest URL.
        self._expects_continue = False
        self._bytes_since_piece = 0  # The bytes fed since the last `feed` that found a piece.
        self._host_count = 0  # The number of the request's `Host` headers.
        self._header_count = 0  # The number of all the request's headers and trailers.
        self._pieces = 0  # The pieces found by the current `feed`.
        self._is_resuming = False  # Whether `_resume_after_upgrade` is feeding its made-up head.

    def feed(self, data: bytes) -> Problem | None:
        """Parse more data. Return a problem if it is not valid HTTP or exceeds a limit.

        An `Upgrade` header stops the parser, and Java's HTTP client sends one in every request. Relay ignores the
        header (RFC 9110, section 7.8) and resumes parsing.
        """
        self._pieces = 0
        self.allocated = 0
        position = 0
        self._bytes_since_piece += len(data)
        while position < len(data) and self._pieces <= _MAX_PIECES:
            try:
                self._parser.feed_data(data[position : position + _SLICE_BYTES])
            except httptools.HttpParserUpgrade as upgrade:
                self._resume_after_upgrade()
                position += upgrade.args[0]  # The offset in the slice at which the parser stopped.
            except httptools.HttpParserError as error:
                cause = error.__context__  # httptools wraps a callback's exception.
                return cause.problem if isinstance(cause, ProblemError) else _NOT_HTTP
            else:
                position += _SLICE_BYTES
        self.unparsed = data[position:]
        # Headers, trailers and chunk extensions share one size limit. The count restarts after each body chunk and each
        # completed request.
        if self._pieces:
            self._bytes_since_piece = 0
        elif self._bytes_since_piece > self._head_bytes:
            subject = "The request line and headers" if self.in_head else "Trailers and chunk extensions"
            detail = f"{subject} can total at most {self._head_bytes} bytes."
            return Problem(ErrorCode.MALFORMED, detail, status=431 if self.in_head else None)
        return None

    def close(self) -> None:
        """Free the connection's memory without a garbage collection. Feed no more data after this."""
        # Break the reference cycles. This method may run twice, and `_exchange` exists only during a request.
        if hasattr(self, "_parser"):
            del self._parser, self._start_request
        vars(self).pop("_exchange", None)
        self._target, self._headers, self._names, self.unparsed = b"", [], None, b""

    def on_message_begin(self) -> None:
        if not self._is_resuming:
            self.in_head = True
            self._expects_continue, self._host_count, self._header_count = False, 0, 0

    def on_url(self, part: bytes) -> None:
        self._target += part
        is_ingest_url = self._target.find(_INGEST_PATH, 0, _MAX_PREFIX_BYTES) >= 0
        self._names = [] if is_ingest_url else None

    def on_header(self, name: bytes, value: bytes) -> None:
        """Store a header without surrounding whitespace, and ignore trailers (RFC 9110, sections 5.5 and 6.5.1)."""
        self._header_count += 1
        if self._header_count > MAX_HEADERS and self._is_strict and not self._is_resuming:
            raise ProblemError(_TOO_MANY_HEADERS)
        if not self.in_head:
            return
        self.allocated += _HEADER_BYTES
        if self._names is not None:
            self._names.append(name)
            self.allocated += _NAME_BYTES + len(name)
        name = name.lower()
        value = value.rstrip(b" \t")
        if name == b"host":
            self._host_count += 1
        elif name == b"expect" and value.lower() == b"100-continue":
            self._expects_continue = True
        elif name == b"transfer-encoding" and value.lower() != b"chunked" and self._is_strict:
            raise ProblemError(_UNKNOWN_CODING)
        self._headers.append((name, value))

    def on_headers_complete(self) -> None:
        if self._is_resuming:
            return
        self.in_head = False
        parser, url = self._parser, httptools.parse_url(self._target)
        version, raw_path = parser.get_http_version(), url.path or b"/"
        has_wrong_hosts = self._host_count > 1 or (self._host_count == 0 and version == "1.1")
        if has_wrong_hosts and self._is_strict and not raw_path.endswith(_PROBES):
            raise reject(ErrorCode.MALFORMED, "Send exactly one Host header.")
        self.allocated += _REQUEST_BYTES + 2 * len(self._target)  # The scope holds copies of the URL's parts.
        path = raw_path.decode("ascii")
        request = {
            "http_version": version,
            "method": parser.get_method().decode("ascii"),
            "path": unquote(path) if "%" in path else path,
            "raw_path": raw_path,
            "query_string": url.query or b"",
            "headers": self._headers,
        }
        if self._names is not None:
            request[HEADER_NAMES], self._names = self._names, None
        keep_alive = version != "1.0" and parser.should_keep_alive()
        expects_continue = self._expects_continue and version != "1.0"
        self._exchange = self._start_request(request, keep_alive, expects_continue)

    def on_body(self, body: bytes) -> None:
        # A full slice is the middle of a large chunk, so it is not another piece. It still counts if this `feed` has no
        # piece yet, so that `feed` does not apply the head's size limit to the body.
        if len(body) < _SLICE_BYTES or not self._pieces:
            self._pieces += 1
        self._exchange.add_body(body)

    def on_message_complete(self) -> None:
        """Mark the request as complete, unless it is an `Upgrade` request with an unread body.

        For those requests, the parser calls this method too early, right after the headers.
        """
        if self._parser.should_upgrade() and self._framing_lines():
            return
        self._pieces += 1
        self._target, self._headers = b"", []
        self._exchange.end_body()
        del self._exchange

    def _new_parser(self) -> httptools.HttpRequestParser:
        parser = httptools.HttpRequestParser(self)
        # Ignore any data after a request with `Connection: close`, so that the request still gets its response.
        parser.set_dangerous_leniencies(lenient_data_after_close=True)
        return parser

    def _resume_after_upgrade(self) -> None:
        """Start a new parser for the body of a request that offered an upgrade.

        A made-up head with the same framing headers makes the new parser expect that body.
        """
        framing = self._framing_lines()
        if not framing:
            return
        self._parser = self._new_parser()
        self._is_resuming = True
        self._parser.feed_data(b"POST / HTTP/1.1\r\n%b\r\n" % framing)
        self._is_resuming = False

    def _framing_lines(self) -> bytes:
        """Return the request's `Content-Length` and `Transfer-Encoding` lines, or empty bytes if it has no body."""
        lines = []
        for name, value in self._headers:
            if name in _FRAMING_HEADERS and value != b"0":
                lines.append(b"%b: %b\r\n" % (name, value))
        return b"".join(lines)
