"""Keep one connector per endpoint revision, and bound the connections that connectors open.

A connector sends the messages of an endpoint that needs more than one plain HTTP request, such as a Kafka topic. An
endpoint's revision changes with its configuration.

The pool closes a connector if its endpoint changes, if it stays idle, if another connector needs its capacity, or at
shutdown. Its attempts in progress finish first.

An organization may open a connection only while it holds fewer connections than remain free, so it cannot take all.
"""

import asyncio
from collections import Counter
from collections.abc import Awaitable, Callable, Collection
from dataclasses import dataclass
from typing import Any
from uuid import UUID

from relay.dispatcher.pipeline.endpoint_cache import CachedEndpoint
from relay.domain.auth.secret import Secret
from relay.domain.delivery import results
from relay.domain.delivery.request import ErrorClass, OutboundRequest, SendResult
from relay.domain.endpoints.config import TlsOptions
from relay.net.dialer import Dialer, Target
from relay.transports.connector import Connector, SendFailed


@dataclass(frozen=True, slots=True)
class PoolLimits:
    """The limits of one process. HTTP connections have their own, in `SendLimits`."""

    connections: int = 512
    idle_connectors: int = 4096
    idle_seconds: float = 60.0
    close_seconds: float = 1.0


DEFAULT_LIMITS = PoolLimits()


class PoolEntry:
    """A connector with its connections. The connector uses this object as its `Network`, to reach servers."""

    def __init__(self, pool: ConnectorPool, endpoint: CachedEndpoint) -> None:
        assert endpoint.connect is not None, "a plain HTTP endpoint has no connector"
        self.endpoint = endpoint
        self.owner = endpoint.organization or endpoint.tenant
        self.shutdown = pool.shutdown
        self.attempts = 0
        """The number of attempts that are using the connector now."""
        self._pool = pool
        self._transports: list[asyncio.Transport] = []
        self._dialing = 0  # The number of connections that are being opened.
        self._is_disconnected = False
        self.connector: Connector[Any] = endpoint.connect(self)

    def clock(self) -> float:
        return self._pool.clock()

    async def request(self, request: OutboundRequest) -> SendResult:
        request.uses_allowed_hosts = self.endpoint.uses_allowed_hosts
        return await self._pool.request(request)

    async def access_token(self, *, user_agent: str, deadline: float) -> Secret:
        """Return the endpoint's OAuth2 token, or raise `SendFailed`."""
        tokens = self.endpoint.tokens
        timeout_seconds = deadline - self.clock()
        assert tokens is not None, "the endpoint has no `oauth2` option"
        # The template is never sent. The token request copies its user agent, timeout and egress rules.
        template = OutboundRequest(
            url="",
            display_url="",
            headers=(("User-Agent", user_agent),),
            body=b"",
            timeout_seconds=timeout_seconds,
            public_only=self.endpoint.public_only,
        )
        token = await tokens.get(template, self, deadline=deadline)
        if isinstance(token, SendResult):
            # `_replace()` makes a copy. A connector that gets the same object twice counts only one failure.
            raise SendFailed(tokens.redact(token)._replace())
        return token.value

    def reject_token(self, token: Secret) -> None:
        assert self.endpoint.tokens is not None, "the endpoint has no `oauth2` option"
        self.endpoint.tokens.reject(token, self.clock())

    async def connect[AnyProtocol: asyncio.Protocol](
        self, protocol: Callable[[], AnyProtocol], host: str, port: int, *, tls: bool, standard_ports: Collection[int]
    ) -> tuple[asyncio.Transport, AnyProtocol]:
        self._require_usable()
        self._pool.reserve_connection(self)
        options = (self.endpoint.tls or TlsOptions()) if tls else None
        target = Target(
            host, port, options, standard_ports, self.endpoint.public_only, self.endpoint.uses_allowed_hosts
        )
        self._dialing += 1
        try:
            transport, connected = await self._pool.dialer.connect(protocol, target)
        finally:
            self._dialing -= 1
        self._transports.append(transport)
        self._require_usable()  # `disconnect` may have been called during the wait.
        return transport, connected

    def count_connections(self) -> int:
        """Abort the connections that are closing, and count the rest, including those that are being opened."""
        closing = [transport for transport in self._transports if transport.is_closing()]
        for transport in closing:
            transport.abort()  # It would stay open for as long as the server does not read.
            self._transports.remove(transport)
        return len(self._transports) + self._dialing

    def disconnect(self) -> None:
        """Drop every connection with its unsent data, and allow no new ones."""
        self._is_disconnected = True
        while self._transports:
            self._transports.pop().abort()

    def _require_usable(self) -> None:
        if self._is_disconnected:
            self.disconnect()  # Drop any connection that has opened since.
            raise SendFailed(results.failed(ErrorClass.RESET, "Relay disconnected after another attempt failed"))


class ConnectorPool:
    """One process's connectors. Follow each `acquire` with a `release`."""

    def __init__(
        self,
        dialer: Dialer,
        request: Callable[[OutboundRequest], Awaitable[SendResult]],
        clock: Callable[[], float],
        limits: PoolLimits,
    ) -> None:
        self.dialer = dialer
        self.request = request
        self.clock = clock
        self.shutdown = asyncio.Event()
        self._limits = limits
        # The entry that gets each endpoint's next attempt.
        self._current: dict[UUID, PoolEntry] = {}
        # Each idle entry, with the timer that retires it. The longest idle entry comes first.
        self._idle: dict[PoolEntry, asyncio.TimerHandle] = {}
        # The entries that have asked for a connection and are not closed yet.
        self._connected: set[PoolEntry] = set()
        self._closing: set[asyncio.Task[None]] = set()

    def acquire(self, endpoint: CachedEndpoint) -> PoolEntry:
        entry = self._current.get(endpoint.endpoint_id)
        if entry is not None and entry.endpoint is not endpoint:  # The endpoint has changed.
            self.retire(entry)
            entry = None
        if entry is None:
            entry = self._current[endpoint.endpoint_id] = PoolEntry(self, endpoint)
        elif entry in self._idle:
            self._idle.pop(entry).cancel()
        entry.attempts += 1
        return entry

    def release(self, entry: PoolEntry) -> None:
        entry.attempts -= 1
        if entry.attempts:
            return
        if self._current.get(entry.endpoint.endpoint_id) is not entry:  # It was retired while in use.
            self._start_closing(entry)
            return
        self._idle[entry] = asyncio.get_running_loop().call_later(self._limits.idle_seconds, self.retire, entry)
        if len(self._idle) > self._limits.idle_connectors:
            self.retire(next(iter(self._idle)))

    def discard(self, entry: PoolEntry) -> None:
        """Drop a connector's connections at once. The endpoint's next attempt gets a new connector."""
        entry.disconnect()
        self.retire(entry)

    def reserve_connection(self, entry: PoolEntry) -> None:
        """Make space for one more connection, discarding idle connectors if necessary, or raise `SendFailed`."""
        self._connected.add(entry)
        counts = {connected: connected.count_connections() for connected in self._connected}
        held_by_owner: Counter[str] = Counter()
        for connected, count in counts.items():
            held_by_owner[connected.owner] += count
        # Evict until the owner holds fewer connections than remain free. The owner that holds the most loses first.
        while held_by_owner[entry.owner] >= self._limits.connections - held_by_owner.total():
            evictable = [idle for idle in self._idle if counts.get(idle) and idle is not entry]
            if not evictable:
                detail = "the organization's share of this dispatcher's broker connections is in use"
                raise SendFailed(results.failed(ErrorClass.LOCAL, detail)._replace(lacks_capacity=True))
            evicted = max(evictable, key=lambda idle: held_by_owner[idle.owner])
            held_by_owner[evicted.owner] -= counts[evicted]
            self.discard(evicted)

    async def close(self) -> None:
        """Close every connector. All of them must have been released."""
        for entry in list(self._idle):
            self.retire(entry)
        if self._closing:
            await asyncio.wait(self._closing)
        self.dialer.close()

    def retire(self, entry: PoolEntry) -> None:
        """Give a connector no more attempts, and close it after its last one."""
        if self._current.get(entry.endpoint.endpoint_id) is entry:
            del self._current[entry.endpoint.endpoint_id]
        if entry in self._idle:
            self._idle.pop(entry).cancel()
            self._start_closing(entry)

    def _start_closing(self, entry: PoolEntry) -> None:
        task = asyncio.create_task(self._close_entry(entry))
        self._closing.add(task)
        task.add_done_callback(self._closing.discard)

    async def _close_entry(self, entry: PoolEntry) -> None:
        # This is a separate task, because a client library may ignore cancellation. The loop logs its exception.
        closing = asyncio.create_task(entry.connector.close())
        _, overdue = await asyncio.wait([closing], timeout=self._limits.close_seconds)
        entry.disconnect()
        self._connected.discard(entry)
        if overdue:
            closing.cancel()
