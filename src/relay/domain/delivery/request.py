"""An outgoing HTTP request and the result of sending it.

Fields that are displayed or stored never contain credentials.
"""

from dataclasses import dataclass, field
from enum import StrEnum
from typing import NamedTuple

from relay.domain.endpoints.config import HttpMethod, HttpVersion, TlsOptions
from relay.domain.open_enum import OpenEnum


class ErrorClass(OpenEnum):
    """The reason for a failure that no HTTP status describes. It is stored with the attempt."""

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
    OAUTH2_FAILED = "oauth2_failed"
    """The OAuth2 token server responded without a usable token. Nothing was sent to the endpoint."""
    REFUSED_URL = "refused_url"
    REFUSED_ADDRESS = "refused_address"
    CUT_SHORT = "cut_short"
    """Relay aborted the request. The endpoint may have received it."""
    LEASE_EXPIRED = "lease_expired"
    """The dispatcher died or stalled before recording an outcome. The endpoint may have received the request."""
    LOCAL = "local"
    """A local error, such as running out of file descriptors or memory, occurred before any byte was sent."""

    # The errors of queues, streams and buckets. `relay.domain.delivery.results` describes them.
    THROTTLED = "throttled"
    UNAVAILABLE = "unavailable"
    MISCONFIGURED = "misconfigured"
    UNCONFIRMED = "unconfirmed"
    MESSAGE_REJECTED = "message_rejected"
    MESSAGE_UNSUPPORTED = "message_unsupported"


class PlatformStatus(StrEnum):
    """The result according to a platform's response, where the HTTP status is missing or misleading."""

    CONFIRMED = "confirmed"
    """A queue, stream or bucket has stored the message."""
    GONE = "gone"
    """The token, chat or webhook is no longer valid."""
    THROTTLED = "throttled"
    """The platform is rate limiting the requests that use this endpoint's token."""
    THROTTLED_GLOBALLY = "throttled_globally"
    """The platform is rate limiting all of Relay's requests."""
    UNPROVEN = "unproven"
    """The status indicates success, but the body does not confirm that the message was posted."""


@dataclass(frozen=True, slots=True)
class RequestOptions:
    """The ways in which a request can differ from a POST with the installation's TLS settings."""

    method: HttpMethod = HttpMethod.POST
    tls: TlsOptions | None = None
    # Whether `tls.ca` is added to the installation's certificate authorities instead of replacing them. Adding is much
    # slower, because libcurl then parses every certificate again for each new connection.
    keep_default_cas: bool = False
    # How much of the response body to keep, or 0 for the sender's default. Set it if a success needs the body.
    snippet_bytes: int = 0
    # Whether the result has the `headers` of a 2xx response too.
    keep_success_headers: bool = False
    http_version: HttpVersion = HttpVersion.AUTO


# This is not frozen, because freezing makes construction several times slower.
@dataclass(slots=True)
class OutboundRequest:
    """A request that is ready to send. `url` may contain a credential, so show `display_url` instead."""

    url: str = field(repr=False)
    display_url: str
    headers: tuple[tuple[str, str], ...] = field(repr=False)
    body: bytes = field(repr=False)
    # The time limit for the whole attempt, including DNS resolution.
    timeout_seconds: float
    # The endpoint's own timeout, or 0 if it has none. If it is longer, it replaces the default limit on the time
    # without any data (the read timeout).
    silence_seconds: float = 0.0
    options: RequestOptions | None = None
    # Whether only public addresses are allowed, whatever the operator permits, because a customer chose the URL.
    public_only: bool = False
    # Whether RELAY_EGRESS_ALLOW_HOSTS applies. The dispatcher sets this as it sends, so no transport has to copy it.
    uses_allowed_hosts: bool = False
    # Whether to close the host's quiet connections first, because they may be dead. The dispatcher sets this too.
    suspects_pool: bool = False
    # The Unix time when a user asked for this test or resend, or 0. The dispatcher sets it for a connector.
    asked_at: float = 0.0


# This is a named tuple for speed.
class PhaseTimings(NamedTuple):
    """The duration of each phase of an attempt in milliseconds, or None for phases that it did not reach."""

    # From claiming the delivery until the request starts.
    wait_ms: float = 0.0
    # DNS, TCP and TLS combined. This is 0 on a reused connection.
    connect_ms: float | None = None
    # This phase ends when the request has been written.
    send_ms: float | None = None
    # This phase ends when the response starts.
    first_byte_ms: float | None = None
    # The whole attempt, excluding `wait_ms`.
    total_ms: float = 0.0


# This is a named tuple for speed.
class SendResult(NamedTuple):
    """The result of sending one request: a response, an error, or both if the response body was cut off."""

    # Set once the response headers arrive. If the body is then cut off, `error_class` is set too.
    status_code: int | None = None
    error_class: ErrorClass | None = None
    # The response headers in order, with lowercase names. Empty for a 2xx response, unless the request asked for them.
    headers: tuple[tuple[str, str], ...] = ()
    # The start of the response body: at most 4 KiB, unless the request asked for more.
    snippet: bytes = b""
    # A one-line description without credentials.
    detail: str = ""
    phases: PhaseTimings = PhaseTimings()
    # A transport may set this from the response body. It overrides `status_code`.
    platform_status: PlatformStatus | None = None
    # The raw header lines to store with the attempt. For a 2xx response, routine headers are omitted.
    header_lines: bytes = b""
    # Whether a local error only means that other deliveries hold the connections.
    lacks_capacity: bool = False
    # Whether the circuit breaker ignores this failure, because it concerns one partition or was already counted.
    spares_endpoint: bool = False
    # If this is set, the delivery returns to its queue for this long without using an attempt.
    defer_seconds: float = 0.0
