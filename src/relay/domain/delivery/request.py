"""The outgoing request and its result, as passed between transports, the sender and the classifier.

Fields that are displayed or stored never contain credentials.
"""

from __future__ import annotations

from dataclasses import dataclass, field
from enum import StrEnum
from typing import NamedTuple


class ErrorClass(StrEnum):
    """The reason why a response was missing or incomplete. It is stored with the attempt."""

    DNS_FAILED = "dns_failed"
    DNS_TIMEOUT = "dns_timeout"
    CONNECT_REFUSED = "connect_refused"
    CONNECT_FAILED = "connect_failed"
    CONNECT_TIMEOUT = "connect_timeout"
    TLS_FAILED = "tls_failed"
    TLS_CERTIFICATE = "tls_certificate"
    RESET = "reset"
    PROTOCOL = "protocol"
    SILENCE_TIMEOUT = "silence_timeout"
    TOTAL_TIMEOUT = "total_timeout"
    REFUSED_URL = "refused_url"
    REFUSED_ADDRESS = "refused_address"
    CUT_SHORT = "cut_short"
    """Relay aborted the request. The endpoint may have received it."""
    LEASE_EXPIRED = "lease_expired"
    """The dispatcher died or stalled before recording an outcome. The endpoint may have received the request."""
    LOCAL = "local"
    """A local error, such as running out of file descriptors or memory, occurred before any byte was sent."""


class PlatformStatus(StrEnum):
    """A chat platform's result, in cases where the HTTP status alone would be misleading."""

    GONE = "gone"
    """The token, chat or webhook is no longer valid."""
    THROTTLED = "throttled"
    """The platform is rate limiting all of Relay's requests."""
    UNPROVEN = "unproven"
    """The status indicates success, but the body does not confirm that the message was posted."""


@dataclass(frozen=True, slots=True)
class OutboundRequest:
    """A POST request that is ready to send.

    `url` may contain a credential, so show `display_url` instead. `timeout_seconds` limits the whole attempt, including
    DNS resolution. `silence_seconds` extends the sender's read timeout for an endpoint that has its own timeout, and is
    0 otherwise.
    """

    url: str = field(repr=False)
    display_url: str
    headers: tuple[tuple[str, str], ...] = field(repr=False)
    body: bytes = field(repr=False)
    timeout_seconds: float
    silence_seconds: float = 0.0


class PhaseTimings(NamedTuple):
    """The duration of each phase of an attempt in milliseconds, or None for phases that it did not reach.

    `wait_ms` runs from the claim to the start of the request. `connect_ms` covers DNS, TCP and TLS, and is 0 on a
    reused connection. `send_ms` ends when the request is written and `first_byte_ms` when the response starts.
    `total_ms` covers everything after the wait. This is a tuple for speed.
    """

    wait_ms: float = 0.0
    connect_ms: float | None = None
    send_ms: float | None = None
    first_byte_ms: float | None = None
    total_ms: float = 0.0


class SendResult(NamedTuple):
    """The result of sending one request. This is a tuple for speed.

    `status_code` is set once the response headers arrive. If the body is then cut off, `error_class` is set too.
    `headers` holds the response headers in order with lowercase names, and is empty for 2xx. `snippet` is the first 4
    KiB of the body at most. `detail` is a one-line description without credentials. A chat transport may set
    `platform_status`, which overrides the status code.
    """

    status_code: int | None = None
    error_class: ErrorClass | None = None
    headers: tuple[tuple[str, str], ...] = ()
    snippet: bytes = b""
    detail: str = ""
    phases: PhaseTimings = PhaseTimings()
    platform_status: PlatformStatus | None = None
