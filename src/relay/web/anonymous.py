"""Bound the number and the memory of connections whose current request has not authenticated.

Refusing new connections at a limit would let stalled ones lock real senders out. Instead, connections are grouped, and
the oldest connection of the group that holds the most is shed (closed). A flood therefore displaces only its own kind.
Each connection's `ConnectionMemoryAccount` counts its memory and chooses its group. The groups are:

- the requests to one organization's vendor sources, within which the largest tenant's largest source is shed first;
- known connections, which authenticated an earlier request, such as a proxy's;
- other connections that hold little memory, as every new one does;
- the rest.

A connection is never shed while it serves an authenticated request. After that, it counts again only while it holds
more than `SMALL_BYTES`.
"""

import asyncio
import logging
from collections import OrderedDict, deque
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from typing import TYPE_CHECKING

from relay.domain.fair_share import Owner, heaviest
from relay.portability.resources import return_free_memory

if TYPE_CHECKING:
    from starlette.types import Scope

ACCOUNT = "relay.account"
"""The key of the `ConnectionMemoryAccount` in an ASGI scope."""

AUTHENTICATED = "relay.authenticated"
"""A key that is in the ASGI scope once the request has authenticated."""

SMALL_BYTES = 32 * 1024
"""The most memory that a connection can hold and still count as small."""

_TLS_BUFFER_BYTES = 256 * 1024
"""The size up to which each of a TLS connection's two buffers grows with its traffic. They never shrink."""

REPORT_SECONDS = 10.0
"""Minimum interval between log lines about shed connections."""

RawHeaders = Sequence[tuple[bytes, bytes]]

logger = logging.getLogger(__name__)


@dataclass(frozen=True, slots=True)
class AnonymousLimits:
    """How many anonymous connections one worker keeps, and how many bytes of requests and responses they may hold.

    `has_valid_key` checks a request's headers for an API key before the application runs. The server can read many
    large requests in one pass of the event loop. Without this check, they would exceed the limit despite their keys.
    """

    connections: int = 4096
    memory: int = 64 * 1024 * 1024
    has_valid_key: Callable[[RawHeaders], bool] = lambda _: False


@dataclass(slots=True)
class _Group:
    sizes: OrderedDict[ConnectionMemoryAccount, int] = field(default_factory=OrderedDict)
    """The memory of each connection, oldest first."""
    memory: int = 0


class AnonymousConnections:
    """The anonymous connections of one server."""

    def __init__(self, limits: AnonymousLimits) -> None:
        self.has_valid_key = limits.has_valid_key
        self._limits = limits
        self._memory = 0  # The total of all groups.
        self._unreported = 0  # The connections shed since the last log line.
        self._shed_memory = 0  # The bytes shed since freed memory was last returned to the system.
        # A group's name is a path: (organization, tenant, source), or a single part such as ("small connections",).
        self._groups: dict[Owner, _Group] = {}
        self._group_names: dict[ConnectionMemoryAccount, Owner] = {}
        self._turns: deque[Callable[[], None]] = deque()  # The callbacks that wait in `take_turn`.

    def update(self, account: ConnectionMemoryAccount, name: Owner, size: int) -> None:
        """Record a connection's group and memory, and shed connections until the rest are within the limits."""
        if self._group_names.get(account, name) != name:  # It is moving from another group.
            self.remove(account)
        self._group_names[account] = name
        group = self._groups.get(name) or self._groups.setdefault(name, _Group())
        growth = size - group.sizes.get(account, 0)
        group.sizes[account] = size
        group.memory += growth
        self._memory += growth
        while self._memory > self._limits.memory:
            self._shed_oldest(heaviest({name: group.memory for name, group in self._groups.items()}))
        self._shed_down_to(self._limits.connections)

    def remove(self, account: ConnectionMemoryAccount) -> None:
        if (name := self._group_names.pop(account, None)) is None:
            return
        group = self._groups[name]
        size = group.sizes.pop(account)
        group.memory -= size
        self._memory -= size
        if not group.sizes:
            del self._groups[name]

    def shed_half(self) -> None:
        """Free file descriptors, after the process has run out of them."""
        self._shed_down_to(len(self._group_names) // 2)

    def take_turn(self, callback: Callable[[], None]) -> None:
        """Queue a callback. One queued callback runs in each pass of the event loop.

        Running them together would make one long pass. That delays all senders, especially those that are connecting.
        """
        if not self._turns:
            asyncio.get_running_loop().call_soon(self._next_turn)
        self._turns.append(callback)

    def _next_turn(self) -> None:
        callback = self._turns.popleft()
        if self._turns:
            asyncio.get_running_loop().call_soon(self._next_turn)
        callback()

    def _shed_down_to(self, count: int) -> None:
        while len(self._group_names) > count:
            self._shed_oldest(heaviest({name: len(group.sizes) for name, group in self._groups.items()}))

    def _shed_oldest(self, name: Owner) -> None:
        group = self._groups[name]
        account = next(iter(group.sizes))
        on_shed = account.on_shed  # `close` resets it.
        self._shed_memory += group.sizes[account]
        account.close()
        on_shed()
        if not self._unreported:
            asyncio.get_running_loop().call_later(REPORT_SECONDS, self._report)
        self._unreported += 1
        if self._shed_memory > self._limits.memory // 8:
            # Make the other connections stop reading for a moment. The shed ones' TLS buffers are freed only in a later
            # pass of the event loop, and this pass could fill thousands more.
            self._shed_memory = 0
            for remaining in self._group_names:
                remaining.on_overflow()
            return_free_memory()  # Each connection fills buffers of its own, so the freed ones are not reused.

    def _report(self) -> None:
        logger.warning("connections_shed", extra={"fields": {"count": self._unreported}})
        self._unreported = 0


class ConnectionMemoryAccount:
    """The memory that one connection holds for requests that have not authenticated.

    `on_shed` closes the connection, and `on_overflow` makes it stop reading for a moment.
    `headers` are those of the current request, until they are checked for a key.
    """

    def __init__(self, connections: AnonymousConnections, on_shed: Callable[[], None], *, is_tls: bool) -> None:
        self.on_shed = on_shed
        self.on_overflow: Callable[[], None] = _ignore
        self.headers: RawHeaders | None = None
        self.is_anonymous = True  # Whether the current request has yet to authenticate.
        self.is_closed = False
        self._connections = connections
        self._is_tls = is_tls
        self._is_known = False  # Whether any of its requests has authenticated.
        self._is_counted = False  # Whether it is in a group.
        self._source: Owner | None = None  # The group of the vendor source that the current request is for.
        self._size = 0  # The bytes counted for the current request and its response.
        self._peak = 0  # The largest `_size` of an earlier request.
        self._update()

    def add(self, size: int) -> None:
        """Count bytes that were received or sent. This can shed any anonymous connection, including this one.

        `add(0)` reports a change of group or size that the caller has already made.
        """
        if not self.is_anonymous:
            return
        self._size += size
        if self._is_known and self._size <= SMALL_BYTES:
            return
        headers, self.headers = self.headers, None  # Check each request for a key only once.
        if headers is not None and self._connections.has_valid_key(headers):
            self.authenticate()
        else:
            self._update()

    def release(self, size: int) -> None:
        """Stop counting received bytes that have left memory.

        Up to `_TLS_BUFFER_BYTES` stay counted, for the buffers that the bytes passed through.
        """
        buffer_bytes = min(self._size, _TLS_BUFFER_BYTES)
        self._size = max(self._size - size, buffer_bytes)
        self.add(0)

    def assign(self, source: Owner) -> None:
        """Count the current request as one to a vendor source."""
        self._source = source
        self.add(0)

    def authenticate(self) -> None:
        """Stop counting the connection until its current request ends."""
        self.is_anonymous, self._is_known = False, True
        if self._is_counted:
            self._stop_counting()

    def end_request(self, *, has_more: bool, unsent: int) -> None:
        """Prepare for the next request. `has_more` means that some of it has arrived.

        `unsent` is the number of response bytes that are still in the write buffer.
        """
        self.headers = self._source = None
        if not self.is_anonymous:
            self.is_anonymous, self._size = True, 0
            return
        # The request never authenticated. Remember its size, because the buffers may still hold its response.
        self._peak = 0 if self._is_known else max(self._peak, self._size)
        self._size = self._size if has_more else unsent
        self._stop_counting()  # A connection that makes progress becomes the newest.
        self.add(0)

    def take_turn(self, callback: Callable[[], None]) -> None:
        """Schedule work on data that has already arrived. Connections that never authenticated share one queue."""
        if self._is_known:
            asyncio.get_running_loop().call_soon(callback)
        else:
            self._connections.take_turn(callback)

    def begin_closing(self) -> None:
        """Count a closing TLS connection's buffers as full.

        The TLS layer keeps reading until the client closes too, and does not report that data.
        """
        if self._is_tls and not self._is_known:
            self.add(_TLS_BUFFER_BYTES)

    def close(self) -> None:
        self.is_closed = True
        self.on_shed = self.on_overflow = _ignore  # This breaks the reference cycle with the connection.
        self._stop_counting()

    def _stop_counting(self) -> None:
        self._is_counted = False
        self._connections.remove(self)

    def _update(self) -> None:
        """Report this connection's current group and memory."""
        if self.is_closed:
            return
        size = self._size if self._is_known else max(self._size, self._peak)
        if self._is_known:
            kind = "known"
        elif size <= SMALL_BYTES:
            kind = "small"
        else:
            kind = "large"
        self._is_counted = True
        self._connections.update(self, self._source or (f"{kind} connections",), self._with_buffers(size))

    @property
    def request_bytes(self) -> int:
        """The memory that the current request held when it authenticated."""
        return self._with_buffers(self._size)

    def _with_buffers(self, size: int) -> int:
        return size + 2 * min(size, _TLS_BUFFER_BYTES) if self._is_tls else size


def mark_authenticated(scope: Scope) -> None:
    """Protect the request's connection from being shed. Every route that authenticates must do this."""
    scope[AUTHENTICATED] = True
    if (account := scope.get(ACCOUNT)) is not None:
        account.authenticate()


def _ignore() -> None:
    pass
