"""Wait until earlier commits have reached the quorum, with one check shared by all waiters.

Standbys usually receive a local commit almost immediately, so they are polled briefly first. If they lag, a barrier is
sent: an empty synchronous commit that the server holds until the standbys have flushed it.

`confirmed` returns True only if the standbys' flush positions, read after the caller's commit and on the same timeline,
cover that commit. A barrier that merely returns is not enough, and neither is a confirmation from a newly promoted
server.

While the quorum is missing, barriers also act as probes. They hold no locks. Each is canceled and sent again after
`BARRIER_TIMEOUT_SECONDS`, in case the server has silently gone away.
"""

from __future__ import annotations

import asyncio
import logging
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from typing import Any, NamedTuple

from relay.domain.runtime import Ambient
from relay.domain.telemetry.events import DurabilityKnown, Listener, QuorumLost, QuorumRegained
from relay.store.db import statements
from relay.store.db.database import Connection, Database
from relay.store.db.errors import CannotWrite, StoreUnavailable
from relay.store.replication.quorum import LogPlace, Sight, examine, look

logger = logging.getLogger(__name__)

NAME = "relay gateway barrier"
"""The `application_name` of the barrier's connection."""

LONGEST_SECONDS = 5.0
"""Time limit for one barrier."""

FORGOTTEN_FACTOR = 2
"""A barrier that is this many times older than its time limit belongs to a process that was killed."""

WATCH_SECONDS = 0.1
"""How long to poll the standbys before sending a barrier."""

FIRST_LOOK_SECONDS = 0.001
"""The initial poll interval. It then grows to a quarter of the elapsed time, which keeps the added latency small."""

CANCEL_AGAIN_SECONDS = 1.0

PAUSE_SECONDS = 0.01
"""Delay between checks while the server is configured correctly but standbys lag."""

MISSING_PAUSE_SECONDS = 0.25
"""Delay between barriers while the quorum is missing."""


async def cross(connection: Connection) -> LogPlace:
    """Make a synchronous commit, and return a WAL position after everything committed before this call.

    The caller must set a timeout, because no server timeout ends this wait. Raise `CannotWrite` on a standby.
    """
    place: LogPlace | None = await connection.fetchval(statements.text("emit_barrier"), timeout=2 * LONGEST_SECONDS)
    if place is None:
        raise CannotWrite("the database cannot write: it is a standby")
    return place


class Durability(NamedTuple):
    """The number of copies that a commit waits for, and the total number of servers."""

    confirmed: int
    of: int


class _Waiter(NamedTuple):
    """A caller waiting for confirmation. See `Barrier.confirmed` for `timeline` and `now`."""

    told: asyncio.Future[bool]
    timeline: int | None
    now: bool


class Barrier:
    """A process's shared wait for the quorum. Use it inside `async with barrier.running():`.

    `quorum` counts servers including the primary, so a quorum of 1 never waits. `seconds` is each caller's timeout.
    """

    def __init__(
        self,
        database: Database,
        *,
        quorum: int,
        seconds: float,
        ambient: Ambient,
        emit: Listener,
        longest_seconds: float = LONGEST_SECONDS,
        watch_seconds: float = WATCH_SECONDS,
    ) -> None:
        self._database = database
        self._longest_seconds = longest_seconds
        self._watch_seconds = watch_seconds
        self._quorum = quorum
        self._seconds = seconds
        self._ambient = ambient
        self._emit = emit
        self._waiting: list[_Waiter] = []
        self._called = asyncio.Event()
        self._missing_since: float | None = None
        self._out: int | None = None  # The backend process that is waiting on a barrier.
        self.missing: str | None = None
        self.timeline = 0
        self.names: tuple[str, ...] = ()
        self.promise: str | None = None
        self.durability = Durability(quorum, quorum)

    @property
    def standbys_needed(self) -> int:
        """The number of standbys that must confirm a commit."""
        return self._quorum - 1

    async def confirmed(self, timeline: int | None = None, *, now: bool = False) -> bool:
        """Wait until everything committed before this call has reached the quorum. Return False if it has not in time.

        `timeline` is the server's timeline at commit, so that a commit lost in a failover is never confirmed. You can
        pass `self.timeline` if you read it before the commit. `now` forces a new commit to check that the standbys are
        responding. Without it, data that they flushed earlier is confirmed even if they have since failed.
        """
        if self._quorum == 1:
            return True
        waiter = _Waiter(asyncio.get_running_loop().create_future(), timeline, now)
        self._waiting.append(waiter)
        self._called.set()
        try:
            async with asyncio.timeout(self._seconds):
                return bool(await waiter.told)
        except TimeoutError:
            self._lose(f"no standby confirmed the write within {self._seconds * 1000:.0f} ms")
            return False

    async def check(self) -> None:
        """Raise `QuorumNotPromised` if the server is not configured for this quorum.

        The standbys do not need to be connected. Can raise `StoreUnavailable`.
        """
        self._know(await examine(self._database, self._quorum, awaits=True))

    @asynccontextmanager
    async def running(self) -> AsyncIterator[None]:
        """Run the background task that sends barriers while callers are waiting or the quorum is missing."""
        if self._quorum == 1:
            self._emit(DurabilityKnown(*self.durability))
            yield
            return
        task = asyncio.create_task(self._run(), name="barriers")
        try:
            yield
        finally:
            await ended(task)
            await self._end_waiting()

    async def _run(self) -> None:
        while True:
            await self._rest()
            # Callers that arrive later may have committed after this check began, so they wait for the next one.
            waiters, self._waiting = self._waiting, []
            self._called.clear()
            try:
                async with asyncio.timeout(self._longest_seconds):
                    sight = await self._ask(probing=self.missing is not None or any(each.now for each in waiters))
                await self._learn(sight, waiters)
            except TimeoutError:
                self._wait_again(waiters)
                await self._end_waiting()
            except StoreUnavailable as fault:
                self._lose(str(fault))
                self._settle(waiters, confirmed=False)
            except Exception:
                logger.exception("barrier_met_bug")
                self._lose("the quorum check failed with an internal error; see the logs")
                self._settle(waiters, confirmed=False)

    async def _rest(self) -> None:
        """Wait for a caller. While the quorum is missing, pause only briefly so that probing continues."""
        if self.missing is None:
            await self._called.wait()
        elif not self._waiting:
            await self._ambient.sleep(MISSING_PAUSE_SECONDS)

    async def _ask(self, *, probing: bool) -> Sight:
        async with self._database.kept_connection() as connection:
            seen = None if probing else await self._watch(connection)
            if seen is not None:
                return seen
            log_to = await self._cross(connection)
            return await look(connection, log_to, awaits=True)

    async def _watch(self, connection: Connection) -> Sight | None:
        """Poll until the standbys reach the primary's current flush position. Return None if a barrier is needed."""
        began = self._ambient.monotonic()
        sight = await look(connection, awaits=True)
        while not sight.replaces_barrier(self._quorum):
            watched = self._ambient.monotonic() - began
            if (
                watched > self._watch_seconds
                or sight.streaming < self.standbys_needed
                or sight.shortcoming(self._quorum)
            ):
                return None
            await self._ambient.sleep(max(FIRST_LOOK_SECONDS, watched / 4))
            sight = await look(connection, sight.log_to, awaits=True)
        return sight

    async def _cross(self, connection: Connection) -> LogPlace:
        self._out = connection.get_server_pid()
        place = await cross(connection)
        self._out = None
        return place

    async def _learn(self, sight: Sight, waiters: list[_Waiter]) -> None:
        self._know(sight)
        if sight.proves(self._quorum):
            self._regain()
            self._settle([each for each in waiters if each.timeline in (None, self.timeline)], confirmed=True)
            self._settle(waiters, confirmed=False)
        elif sight.shortcoming(self._quorum) is not None:
            self._lose(sight.missing(self._quorum))
            self._settle(waiters, confirmed=False)
        else:  # A standby confirmed and then disconnected. Retry, since each waiter has its own timeout.
            await self._ambient.sleep(PAUSE_SECONDS)
            self._wait_again(waiters)

    def _wait_again(self, waiters: list[_Waiter]) -> None:
        self._waiting = [each for each in waiters if not each.told.done()] + self._waiting
        self._called.set()

    def _know(self, sight: Sight) -> None:
        self.timeline = sight.horizon.numbering.timeline
        if sight.shortcoming(self._quorum) is None:
            self.promise, self.names = sight.said.standby_names, sight.listed.names
        else:
            self.promise = None
        known = Durability(self._quorum, 1 + len(sight.listed.names))
        if known != self.durability:
            self.durability = known
            self._emit(DurabilityKnown(*known))

    def _lose(self, why: str) -> None:
        if self._missing_since is None:
            self._missing_since = self._ambient.monotonic()
            self._emit(QuorumLost(why))
        self.missing = why
        self._called.set()  # Start probing, because rejected callers will not trigger barriers.

    def _regain(self) -> None:
        if self._missing_since is not None:
            self._emit(QuorumRegained(self._ambient.monotonic() - self._missing_since))
        self._missing_since = self.missing = None

    async def _end_waiting(self) -> None:
        """Cancel this process's abandoned barrier and any left by killed processes."""
        process, self._out = self._out, None
        if process is None:
            return
        try:
            async with self._database.connection() as connection:
                await connection.execute(
                    statements.text("end_barriers"), NAME, process, FORGOTTEN_FACTOR * self._longest_seconds
                )
        except StoreUnavailable as fault:
            logger.warning("barrier_may_wait", extra={"fields": {"detail": str(fault)}})

    @staticmethod
    def _settle(waiters: list[_Waiter], *, confirmed: bool) -> None:
        for waiter in waiters:
            if not waiter.told.done():
                waiter.told.set_result(confirmed)


async def ended(task: asyncio.Task[Any]) -> None:
    """Cancel a task repeatedly until it ends. A cancellation that coincides with a timeout can be swallowed."""
    while not task.done():
        task.cancel()
        await asyncio.wait([task], timeout=CANCEL_AGAIN_SECONDS)
