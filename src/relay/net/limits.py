"""Timeouts and size limits for outbound requests, with their defaults."""

from dataclasses import dataclass, field
from pathlib import Path

from relay.net.proxy import ProxyAddress
from relay.portability.resources import fitting_pool_size


@dataclass(frozen=True, slots=True)
class ResolverLimits:
    """DNS timeouts and cache limits. Times are in seconds."""

    timeout_seconds: float = 2.5
    """How long a caller waits for a lookup. A result that arrives later is still cached."""
    second_family_seconds: float = 0.25
    """How long to wait for the IPv6 addresses once the IPv4 ones have arrived, or the reverse."""
    min_ttl: float = 1.0
    max_ttl: float = 60.0
    """A result is cached for its TTL, clamped between `min_ttl` and `max_ttl`."""
    failure_seconds: float = 1.5
    """How long a failed lookup is cached."""
    max_cached: int = 16_384
    max_lookups: int = 4_096
    """Maximum number of lookups in progress. Further ones fail at once."""
    servers: tuple[str, ...] = ()
    """DNS servers (`address` or `address:port`) to use instead of the system's."""


@dataclass(frozen=True, slots=True)
class SendLimits:
    """One sender's timeouts, size limits, trusted CAs and proxy. Each request has its own total timeout."""

    connect_seconds: float = 3.0
    """The connect timeout, which covers DNS, TCP and TLS."""
    silence_seconds: float = 5.0
    """The read timeout: the longest time without a byte in either direction. A request may allow more."""
    response_cap_bytes: int = 64 * 1024
    """The connection is dropped after this many bytes of the response body."""
    snippet_bytes: int = 4 * 1024
    """How many bytes are kept from the start of the response body."""
    # This limit is checked every `sweep_seconds`, and more often on a busy socket.
    framing_bytes: int = 1024 * 1024
    """Maximum bytes of a response's headers, chunk framing, trailers and TLS overhead."""
    # Requests over either connection limit wait, and the wait counts toward their timeout.
    connections: int = 512
    """Maximum number of active requests."""
    connections_per_host: int = 256
    """Maximum number of active requests to one host and port, across all endpoints."""
    pool: int = 0
    """The requested number of open connections, including idle ones. See `pool_size`."""
    idle_seconds: int = 60
    """A connection that has been idle for this long is closed."""
    lifetime_seconds: int = 600
    """A connection that has been open for this long is not reused."""
    ca_file: Path | None = None
    """A PEM file to use instead of the system's CA bundle."""
    private_cas: str = ""
    """PEM certificates to trust in addition to the CA bundle."""
    proxy: ProxyAddress | None = None
    """The proxy that every request is tunneled through."""
    resolver: ResolverLimits = field(default_factory=ResolverLimits)
    sweep_seconds: float = 0.5
    """Interval between checks for read timeouts and oversized responses."""
    stall_seconds: float = 1.0
    """If a timeout check runs this late, the process has stalled, and endpoints are not blamed for timeouts."""
    busy_seconds: float = 0.005
    """Maximum time spent handling ready sockets in one event loop iteration."""
    # libcurl scans its whole DNS cache after every request, so the cache should stay small. This is the shortest time
    # that libcurl's clock can measure reliably.
    pinned_seconds: int = 2
    """How long libcurl caches the IP addresses that Relay resolved."""

    def pool_size(self, open_file_limit: int) -> int:
        return fitting_pool_size(self.pool, self.connections, open_file_limit)
