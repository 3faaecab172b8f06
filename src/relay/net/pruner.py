"""Close pooled connections as they expire or die, even while no request is sent.

libcurl looks for such connections only when a transfer starts, at most once a second. An idle process would keep them
all, and its next request would block the event loop while they close. libcurl has no call that prunes the pool, so
this module starts a transfer that fails before it can resolve a name or open a socket.
"""

import asyncio
import math
from collections.abc import Callable

import pycurl

from relay.portability.resources import return_free_memory

PRUNE_SECONDS = 1.05
"""Just over libcurl's minimum interval, so that it skips no check."""

CHECKS_PER_TRIM = 4
"""Freed memory is returned to the system once in this many checks, which takes up to 2 ms.

The allocator would otherwise keep it.
"""

UNREACHABLE_URL = "http://prune.onion/"
"""Resolvers reject `.onion` names (RFC 7686), so no pooled connection can match this URL."""


class PoolPruner:
    """A timer that makes libcurl check its pool, by passing a dummy transfer to `run_once` every `PRUNE_SECONDS`.

    The timer stops once the most recently used connection has expired.
    """

    def __init__(
        self,
        loop: asyncio.AbstractEventLoop,
        run_once: Callable[[pycurl.Curl], None],
        *,
        idle_seconds: int,
        lifetime_seconds: int,
    ) -> None:
        self._loop = loop
        self._run_once = run_once
        # The idle timeout in checks, with a margin.
        self._checks_to_expire = math.ceil(idle_seconds / PRUNE_SECONDS) + 2
        self._checks = self._checks_left = 0
        self._timer: asyncio.TimerHandle | None = None
        self._curl = curl = pycurl.Curl()
        curl.setopt(pycurl.URL, UNREACHABLE_URL)
        curl.setopt(pycurl.NOSIGNAL, 1)
        curl.setopt(pycurl.PROXY, "")
        curl.setopt(pycurl.RESOLVER_START_FUNCTION, lambda: 1)  # A nonzero result aborts the name lookup.
        curl.setopt(pycurl.OPENSOCKETFUNCTION, lambda _purpose, _address: pycurl.SOCKET_BAD)
        curl.setopt(pycurl.MAXAGE_CONN, idle_seconds)
        curl.setopt(pycurl.MAXLIFETIME_CONN, lifetime_seconds)

    def note_use(self) -> None:
        """Record that a connection may have just become idle."""
        self._checks_left = self._checks_to_expire
        if self._timer is None:
            self._timer = self._loop.call_later(PRUNE_SECONDS, self._check)

    def close(self) -> None:
        if self._timer is not None:
            self._timer.cancel()
        self._curl.close()

    def _check(self) -> None:
        self._checks += 1
        self._checks_left -= 1
        self._timer = self._loop.call_later(PRUNE_SECONDS, self._check) if self._checks_left else None
        self._run_once(self._curl)
        if self._timer is None or self._checks % CHECKS_PER_TRIM == 0:
            return_free_memory()
