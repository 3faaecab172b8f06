"""A reusable libcurl handle and its current request.

This module sets libcurl's options, implements its callbacks and builds the result. Callbacks never raise. Each address
must be pinned, and is checked against the egress policy again just before connecting. A cleared transfer keeps only the
pin and its URL, which the next request may share.
"""

from __future__ import annotations

import socket
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Generic, TypeVar

import pycurl

from relay.domain.delivery.request import ErrorClass, OutboundRequest, Phases, SendFacts
from relay.domain.egress.policy import EgressPolicy, Refusal, RefusalReason, judge_address
from relay.net import errors, progress, response
from relay.net.limits import SendLimits
from relay.net.multi import OnFault
from relay.net.request import header_lines
from relay.net.route import Pin, Route

Token = TypeVar("Token")

SWITCHING_PROTOCOLS = 101


@dataclass(frozen=True, slots=True)
class Setting:
    """State shared by all of a sender's transfers. `before_open` is called before each socket is created."""

    policy: EgressPolicy
    limits: SendLimits
    authorities: Path
    opening: Callable[[], None]
    on_fault: OnFault


class _Opened(socket.socket):
    """A socket that closes without a `ResourceWarning` after pycurl duplicates it for libcurl."""

    __slots__ = ()

    def __del__(self) -> None:
        if self.fileno() >= 0:  # There is no descriptor if creating the socket failed.
            self.close()


class Transfer(Generic[Token]):
    """A libcurl handle that is reused in the cycle `begin`, `prepare`, run, `result`, `clear`.

    `generation` increases with each `clear`, so a delayed callback can detect that its request has finished.
    """

    __slots__ = (
        "_body_seen",
        "_connect_ms",
        "_dialled",
        "_fresh",
        "_head",
        "_local_trouble",
        "_lost_pin",
        "_pin",
        "_refusal",
        "_setting",
        "_snippet",
        "_total_ms",
        "connecting_since",
        "curl",
        "had_to_wait",
        "has_left",
        "held_up",
        "moved",
        "moved_at",
        "on_wire_at",
        "received_before",
        "request",
        "route",
        "submitted_at",
        "token",
        "turn",
    )

    token: Token
    request: OutboundRequest
    route: Route

    def __init__(self, setting: Setting) -> None:
        self._setting = setting
        self.curl = pycurl.Curl()
        self._head: list[bytes] = []
        self._snippet = b""
        self._body_seen = 0
        self._pin: Pin | None = None
        self._connect_ms = self._total_ms = -1
        self._dialled = self._fresh = self._lost_pin = False
        self._refusal: Refusal | None = None
        self._local_trouble = ""
        self.submitted_at = self.connecting_since = self.moved_at = 0.0
        self.had_to_wait = self.has_left = self.held_up = False
        self.on_wire_at: float | None = None
        self.moved = self.received_before = -1
        self.turn = 0
        self._set_options()

    def begin(self, token: Token, request: OutboundRequest, route: Route, now: float) -> None:
        """Assign a request and start its timeout. The connect timeout restarts if it has to wait for a slot."""
        self.token, self.request, self.route = token, request, route
        self.submitted_at = self.connecting_since = now
        self.had_to_wait = self.has_left = self.held_up = False

    @property
    def deadline(self) -> float:
        """The time at which the request's total timeout expires."""
        return self.submitted_at + self.request.timeout_seconds

    def prepare(self, now: float) -> None:
        """Set the request's libcurl options. The route's pin must be fresh. Raises `Unsendable`."""
        curl, request, pin = self.curl, self.request, self.route.pin
        assert pin is not None, "a route is resolved before a transfer uses it"
        curl.setopt(pycurl.HTTPHEADER, header_lines(request.headers))
        if pin is not self._pin:
            curl.setopt(pycurl.URL, pin.url)
            curl.setopt(pycurl.CONNECT_TO, pin.connect_to)
            self._pin = pin
        self._tell_addresses()
        curl.setopt(pycurl.POSTFIELDS, request.body)
        self._set_times(now - self.submitted_at, now - self.connecting_since)

    def died_with_its_connection(self, code: int) -> bool:
        """Return whether a reused connection failed before the response began, which is not the endpoint's fault.

        libcurl retries on other idle connections but gives up after five, and all may be dead. By the time it opens a
        new one, the pinned addresses may have expired.
        """
        if self._dialled or self._head or self._fresh:
            return False
        if self._lost_pin:
            return bool(self.curl.getinfo(pycurl.REQUEST_SIZE))
        return code in errors.OF_THE_CONNECTION

    def renew(self, now: float) -> None:
        """Prepare to retry on a new connection within the remaining time."""
        self._fresh = True
        self.curl.setopt(pycurl.FRESH_CONNECT, 1)
        self._tell_addresses()
        self._reset()
        self._set_times(now - self.submitted_at, 0.0)

    def _tell_addresses(self) -> None:
        """Give libcurl the pinned addresses. It reads them once, at the start of a transfer."""
        assert self._pin is not None, "a transfer is prepared before it is retried"
        if self._pin.resolve:
            self.curl.setopt(pycurl.RESOLVE, self._pin.resolve)

    @property
    def is_new_connection(self) -> bool:
        """Whether the transfer opened a new connection."""
        return self._dialled

    @property
    def is_connected(self) -> bool:
        """Whether the connection is established, including the TLS handshake."""
        return self._connected_after() is not None

    @property
    def is_multiplexed(self) -> bool:
        """Whether the finished transfer used HTTP/2."""
        version: int = self.curl.getinfo(pycurl.INFO_HTTP_VERSION)
        return version == pycurl.CURL_HTTP_VERSION_2_0

    def facts(self, code: int, text: str, now: float) -> SendFacts:
        """Build the result from libcurl's error code (0 for none) and message."""
        if not code:
            if response.has_two_lengths(self._head):
                self._spoil()
            return self._answered(None, "", now)
        if code == pycurl.E_WRITE_ERROR and self._body_seen > self._setting.limits.response_cap_bytes:
            return self._answered(None, "the response body exceeded the size limit and was truncated", now)
        error, detail = self._explain(code, text, now)
        return self._answered(error, detail, now)

    def is_flooded(self, fd: int) -> bool:
        """Return whether the connection has received more than the largest allowed response.

        libcurl reads framing data, especially chunk extensions, without any limit or callback. On a reused connection,
        counting starts at the first check, because earlier bytes may belong to other responses.
        """
        received = progress.bytes_received(self.curl, fd)
        if received is None:
            return False
        if self.received_before < 0:
            self.received_before = 0 if self._dialled else received
        limits = self._setting.limits
        return received - self.received_before > limits.response_cap_bytes + limits.framing_bytes

    def _spoil(self) -> None:
        fd = progress.socket_of(self.curl)
        if fd >= 0:
            progress.spoil(fd)

    def cut_short(self, error: ErrorClass, detail: str, now: float) -> SendFacts:
        """Build the result of a transfer that Relay aborted."""
        if self.on_wire_at is None:
            phases = Phases(total_ms=(now - self.submitted_at) * 1000)
            return SendFacts(error_class=self.owned(error), detail=detail, phases=phases)
        return self._answered(error, detail, now)

    def clear(self) -> None:
        """Discard the request, including libcurl's copies, because its headers may contain credentials."""
        self.curl.unsetopt(pycurl.HTTPHEADER)
        self.curl.setopt(pycurl.POSTFIELDS, b"")
        if self._fresh:
            self._fresh = False
            self.curl.setopt(pycurl.FRESH_CONNECT, 0)
        del self.token, self.request, self.route
        self.turn += 1
        self._reset()
        self.on_wire_at = None

    def _reset(self) -> None:
        self._head.clear()
        self._snippet = b""
        self._body_seen = 0
        self._dialled = self._lost_pin = False
        self._refusal = None
        self._local_trouble = ""
        self.moved = self.received_before = -1

    # libcurl options.

    def _set_options(self) -> None:
        curl, limits = self.curl, self._setting.limits
        options: tuple[tuple[int, int | str], ...] = (
            (pycurl.NOSIGNAL, 1),
            (pycurl.POST, 1),
            # Request exactly this URL: no redirects, and no proxy or .netrc from the environment.
            (pycurl.PROTOCOLS, pycurl.PROTO_HTTP | pycurl.PROTO_HTTPS),
            (pycurl.REDIR_PROTOCOLS, 0),
            (pycurl.FOLLOWLOCATION, 0),
            (pycurl.PATH_AS_IS, 1),
            (pycurl.PROXY, ""),
            (pycurl.NOPROXY, "*"),
            (pycurl.NETRC, pycurl.NETRC_IGNORED),
            # Verify certificates against our CA bundle, regardless of the environment.
            (pycurl.SSL_VERIFYPEER, 1),
            (pycurl.SSL_VERIFYHOST, 2),
            (pycurl.CAINFO, str(self._setting.authorities)),
            (pycurl.SSLVERSION, pycurl.SSLVERSION_TLSv1_2),
            (pycurl.SSL_ENABLE_ALPN, 1),
            (pycurl.HTTP_VERSION, pycurl.CURL_HTTP_VERSION_2TLS),
            (pycurl.HTTP09_ALLOWED, 0),
            # Never decompress responses, to rule out decompression bombs.
            (pycurl.HTTP_CONTENT_DECODING, 0),
            (pycurl.TCP_NODELAY, 1),
            (pycurl.TCP_KEEPALIVE, 1),
            (pycurl.DNS_CACHE_TIMEOUT, limits.pinned_seconds),
            (pycurl.MAXAGE_CONN, limits.idle_seconds),
            (pycurl.MAXLIFETIME_CONN, limits.lifetime_seconds),
            # Do not wait for another request's connection to learn whether it supports multiplexing.
            (pycurl.PIPEWAIT, 0),
        )
        for option, value in options:
            curl.setopt(option, value)
        curl.unsetopt(pycurl.CAPATH)
        curl.setopt(pycurl.USERAGENT, "")  # Suppress pycurl's default.
        # A built-in callback runs no Python code per header line. libcurl limits the size of the headers.
        curl.setopt(pycurl.HEADERFUNCTION, self._head.append)
        curl.setopt(pycurl.WRITEFUNCTION, self._take_body)
        curl.setopt(pycurl.OPENSOCKETFUNCTION, self._open)
        curl.setopt(pycurl.RESOLVER_START_FUNCTION, self._resolving)

    def _set_times(self, spent: float, spent_connecting: float) -> None:
        """Set the remaining timeouts, skipping the calls if the values have not changed."""
        total = max(1, int((self.request.timeout_seconds - spent) * 1000))
        connect = max(1, int((self._setting.limits.connect_seconds - spent_connecting) * 1000))
        if total != self._total_ms:
            self.curl.setopt(pycurl.TIMEOUT_MS, total)
            self._total_ms = total
        if connect != self._connect_ms:
            self.curl.setopt(pycurl.CONNECTTIMEOUT_MS, connect)
            self._connect_ms = connect

    # libcurl callbacks. They must not raise.

    def _take_body(self, data: bytes) -> int | None:
        """Keep the start of the body. Past the size limit, return 0, which makes libcurl drop the connection."""
        self._body_seen += len(data)
        limits = self._setting.limits
        if len(self._snippet) < limits.snippet_bytes:
            self._snippet = (self._snippet + data)[: limits.snippet_bytes]
        return None if self._body_seen <= limits.response_cap_bytes else 0

    def _resolving(self) -> int:
        """Allow libcurl to parse a literal address, but never to look up a hostname."""
        self._lost_pin = self._pin is None or bool(self._pin.resolve)
        return int(self._lost_pin)

    def _open(self, _purpose: int, address: pycurl.CurlSockAddr) -> socket.socket | int:
        """Create the socket for an address that libcurl is about to connect to, if the address is allowed."""
        try:
            self._dialled = True
            refusal = self._judge(str(address.addr[0]), address.addr[1])
            if refusal is not None:
                self._refusal = refusal
                return pycurl.SOCKET_BAD
            self._setting.opening()
            return _Opened(address.family, address.socktype, address.protocol)
        except OSError as fault:
            self._local_trouble = fault.strerror or "could not open a socket"
        except Exception as fault:  # noqa: BLE001 - an exception cannot propagate through libcurl
            self._local_trouble = "could not open a socket"
            self._setting.on_fault("failed to open a socket", fault)
        return pycurl.SOCKET_BAD

    def _judge(self, ip: str, port: int) -> Refusal | None:
        if self._pin is None or ip not in self._pin.addresses:
            return Refusal(
                RefusalReason.UNREADABLE_ADDRESS, "the connection address differs from the validated address"
            )
        return judge_address(self._setting.policy, ip, port)

    # Building the result.

    def _answered(self, error: ErrorClass | None, detail: str, now: float) -> SendFacts:
        """Build the result of a started transfer. The status counts only if the headers are complete."""
        getinfo = self.curl.getinfo
        status: int | None = getinfo(pycurl.RESPONSE_CODE)
        if status == SWITCHING_PROTOCOLS:
            error, detail = ErrorClass.PROTOCOL, "the server switched protocols unexpectedly"
        if not status or status < 200 or not response.is_complete(self._head):
            status = None
            if error is None:
                error, detail = ErrorClass.RESET, "the connection closed before the response headers were complete"
            error = self.owned(error)
        elif not response.has_status_line(self._head):
            status, error, detail = None, ErrorClass.PROTOCOL, "the response status line is malformed"
            self._spoil()
        # Headers of successful responses are never used, and parsing them would add a tenth to the cost of a send.
        headers = () if status is None or status < 300 else response.read_headers(self._head)
        return SendFacts(status, error, headers, self._snippet, detail, self._phases(now))

    def owned(self, error: ErrorClass) -> ErrorClass:
        """Change LOCAL to CUT_SHORT if any part of the request may have been sent."""
        return ErrorClass.CUT_SHORT if error is ErrorClass.LOCAL and self._may_have_left() else error

    def _may_have_left(self) -> bool:
        """Return whether any byte of the request may have been sent. If unsure, return True.

        libcurl writes as soon as the connection is ready, but counts the bytes only afterward, and over TLS only per
        complete block. Its count does include bytes written to a reused connection that then failed.
        """
        if self.has_left or self.on_wire_at is None:
            return self.has_left
        return bool(self._connected_after() or self.curl.getinfo(pycurl.REQUEST_SIZE))

    def _phases(self, now: float) -> Phases:
        """Split the transfer's duration into consecutive phases. libcurl reports microseconds since the start."""
        assert self.on_wire_at is not None, "only a started transfer has phases"
        getinfo = self.curl.getinfo
        total_ms = (now - self.submitted_at) * 1000
        ready = self._connected_after()
        if ready is None:
            return Phases(total_ms=total_ms)
        connect_ms = (self.on_wire_at - self.submitted_at) * 1000
        if self._dialled:
            connect_ms += ready / 1000
        if not self._head and getinfo(pycurl.SIZE_UPLOAD_T) < len(self.request.body):
            return Phases(0.0, connect_ms, None, None, total_ms)
        # The response can start before the request is fully written.
        sent = max(ready, getinfo(pycurl.POSTTRANSFER_TIME_T))
        if not self._head:
            return Phases(0.0, connect_ms, (sent - ready) / 1000, None, total_ms)
        first_byte = max(sent, getinfo(pycurl.STARTTRANSFER_TIME_T))
        return Phases(0.0, connect_ms, (sent - ready) / 1000, (first_byte - sent) / 1000, total_ms)

    def _connected_after(self) -> int | None:
        """Return the microseconds until the connection was ready, including TLS, or None if it never was.

        When a transfer fails, libcurl fills in its other missing timings, but not the connect and TLS times.
        """
        getinfo = self.curl.getinfo
        if self._lost_pin:
            return None
        if not self._dialled:
            kept: int = getinfo(pycurl.PRETRANSFER_TIME_T)
            return kept
        over_tls = self.route.target.scheme == "https"
        ready: int = getinfo(pycurl.APPCONNECT_TIME_T if over_tls else pycurl.CONNECT_TIME_T)
        return ready or None

    def _explain(self, code: int, text: str, now: float) -> tuple[ErrorClass, str]:
        """Return a failure's error class and message. Local causes take precedence over libcurl's error.

        A rejected address matters only if no address connected. A failure to create a socket matters only if no other
        address was tried.
        """
        getinfo = self.curl.getinfo
        system_error = getinfo(pycurl.OS_ERRNO)
        if code == pycurl.E_COULDNT_CONNECT:
            if self._refusal is not None:
                return errors.refused_class(self._refusal.reason), self._refusal.detail
            if self._local_trouble and not system_error:
                return ErrorClass.LOCAL, self._local_trouble
        if self._lost_pin or code == pycurl.E_COULDNT_RESOLVE_HOST:
            self._setting.on_fault("libcurl tried to resolve a hostname itself", RuntimeError(text))
            return ErrorClass.LOCAL, "the resolved address was no longer available"
        if code == pycurl.E_OPERATION_TIMEDOUT and self._ended_connecting(now):
            return ErrorClass.CONNECT_TIMEOUT, errors.sentence(text)
        error = errors.error_class(code, system_error, text)
        if error is ErrorClass.TOTAL_TIMEOUT and self.had_to_wait:
            return ErrorClass.LOCAL, "timed out after waiting for a free connection"
        return error, errors.sentence(text)

    def _ended_connecting(self, now: float) -> bool:
        """Return whether the connect timeout, rather than the total timeout, ended the transfer.

        libcurl counts whole milliseconds, so its total timeout can expire slightly before `deadline`.
        """
        return not self.is_connected and self._connect_ms < self._total_ms and now < self.deadline
