"""Timeouts and size limits for outbound requests, with their defaults."""

from __future__ import annotations

from dataclasses import dataclass, field
from pathlib import Path


@dataclass(frozen=True, slots=True)
class ResolverLimits:
    """DNS timeouts and cache limits. Times are in seconds.

    A result is cached for its TTL, clamped between `min_ttl` and `max_ttl`. A failure is cached for `failure_seconds`.
    Callers time out after `timeout_seconds`, but a late result is still cached. `servers` (`address` or `address:port`)
    replaces the system's DNS servers.
    """

    timeout_seconds: float = 2.5
    second_family_seconds: float = 0.25
    min_ttl: float = 1.0
    max_ttl: float = 60.0
    failure_seconds: float = 1.5
    max_cached: int = 16_384
    max_lookups: int = 4_096
    servers: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class SendLimits:
    """One sender's limits. Each request has its own total timeout.

    `connect_seconds` covers DNS, TCP and TLS. `silence_seconds` is the longest time without a byte in either direction,
    unless the request allows more.

    The connection is dropped after `response_cap_bytes` of the body, and the first `snippet_bytes` are kept.
    `framing_bytes` limits everything else in a response: headers, chunk sizes and extensions, trailers and TLS
    overhead. It is checked twice a second, and more often on a busy socket.

    `connections` limits both active requests and open connections, including idle ones. `connections_per_host` limits
    active requests to one host and port, which endpoints may share. Further requests wait, and the wait counts toward
    their timeout. A connection is not reused once it has been idle for `idle_seconds` or open for `lifetime_seconds`.

    `ca_file` (PEM) replaces the system's CA bundle.

    The sender checks for read timeouts every `sweep_seconds`. If a check runs more than `stall_seconds` late, this
    process has stalled, and timeouts from that period do not count against endpoints.

    The sender handles ready sockets for at most `busy_seconds` per event loop iteration. epoll reports the remaining
    sockets again in the next iteration. They are then handled before sockets that are receiving data continuously.

    libcurl caches the addresses that Relay resolved for `pinned_seconds`. It scans that whole cache after every
    request, so the value is the shortest that libcurl's clock can measure reliably.
    """

    connect_seconds: float = 3.0
    silence_seconds: float = 5.0
    response_cap_bytes: int = 64 * 1024
    snippet_bytes: int = 4 * 1024
    framing_bytes: int = 1024 * 1024
    connections: int = 512
    connections_per_host: int = 256
    idle_seconds: int = 60
    lifetime_seconds: int = 600
    ca_file: Path | None = None
    resolver: ResolverLimits = field(default_factory=ResolverLimits)
    sweep_seconds: float = 0.5
    stall_seconds: float = 1.0
    busy_seconds: float = 0.005
    pinned_seconds: int = 2
