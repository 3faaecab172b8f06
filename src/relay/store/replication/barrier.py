"""Wait until earlier commits have been replicated to enough standbys (the quorum). Concurrent callers share one check.

The check first polls the standbys briefly, because they usually catch up almost immediately. If they lag, it makes an
empty synchronous commit, called a barrier, which PostgreSQL completes only when the standbys have flushed it.

While the quorum is unavailable, repeated barriers detect when it returns. A barrier blocks no other work.

With a quorum of 1, Relay does not count standbys. If the server has synchronous standbys, the barrier alone decides, so
earlier commits get the guarantee of the server's own `synchronous_commit`.

A failover can lose a commit, so a caller passes the PostgreSQL timeline of its commit, which a failover changes. With a
quorum of 1, it passes the server's epoch instead. That is the start time, which a restart or a failover changes.
"""

import asyncio
import logging
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from typing import Any, NamedTuple

from relay.domain.runtime import Runtime
from relay.domain.telemetry.events import DurabilityKnown, Listener, QuorumLost, QuorumRegained
from relay.store.db import statements
from relay.store.db.calls import Connection
from relay.store.db.database import Database, reject_canceled_wait
from relay.store.db.errors import CannotWrite, CommitUnconfirmed, StoreUnavailable
from relay.store.maintenance.health import HealthStore
from relay.store.replication.quorum import Lsn, ReplicationStatus, check_quorum_configuration, read_replication_status

logger = logging.getLogger(__name__)

APPLICATION_NAME = "relay gateway barrier"

BARRIER_TIMEOUT_SECONDS = 5.0
"""Time limit for an empty synchronous commit that waits for the standbys.

After this time, the commit is canceled and sent again, in case the connection was silently lost.
"""

SERVER_COMMIT_SECONDS = 3.0
"""How long a caller waits for the server's synchronous standbys at quorum 1. A request must get its 503 within 5 s."""

NO_CONFIRMATION = "the database server's synchronous standbys do not confirm commits: check that they are running"

FORGOTTEN_FACTOR = 2
"""A multiple of `BARRIER_TIMEOUT_SECONDS`. A commit that has waited that long for standbys is canceled, because the
process that sent it has probably been killed.
"""

POLL_SECONDS = 0.1
"""How long to poll the standbys' progress before making a synchronous commit to wait for them."""

MIN_POLL_INTERVAL_SECONDS = 0.001
"""The first interval between polls of the standbys. Later intervals are a quarter of the elapsed time."""

CANCEL_AGAIN_SECONDS = 1.0

PAUSE_SECONDS = 0.01
"""Delay between checks while the server is configured correctly but standbys lag."""

MISSING_PAUSE_SECONDS = 0.25
"""Delay between checks of the standbys while the quorum is unavailable."""


async def commit_barrier(connection: Connection) -> Lsn:
    """Make a synchronous commit, and return a WAL position after everything committed before this call.

    The caller must set a timeout, because no server timeout ends this wait. Raise `CannotWrite` on a standby.
    """
    lsn: Lsn | None = await connection.fetchval(statements.text("emit_barrier"), timeout=2 * BARRIER_TIMEOUT_SECONDS)
    if lsn is None:
        raise CannotWrite("the database cannot write: it is a standby")
    return lsn


class Durability(NamedTuple):
    """The number of copies that a commit waits for, and the total number of servers."""

    confirmed: int
    of: int


class _Waiter(NamedTuple):
    """A caller that is waiting for its commits to be replicated. The fields match the arguments of `confirmed`."""

    result: asyncio.Future[bool]
    timeline: int | None
    now: bool


class QuorumBarrier:
    """Waits until commits have reached enough standbys. Use it inside `async with barrier.running():`.

    `quorum` is the number of servers that must have a commit, including the primary. `seconds` is each caller's
    timeout. `longest_seconds` is the time limit for one check, and `watch_seconds` for the polling that starts it.
    """

    def __init__(
        self,
        database: Database,
        *,
        quorum: int,
        seconds: float,
        runtime: Runtime,
        emit: Listener,
        longest_seconds: float = BARRIER_TIMEOUT_SECONDS,
        watch_seconds: float = POLL_SECONDS,
    ) -> None:
        self._database = database
        self._longest_seconds = longest_seconds
        self._watch_seconds = watch_seconds
        self._quorum = quorum
        self._seconds = seconds
        self._runtime = runtime
        self._emit = emit
        self._waiting: list[_Waiter] = []
        self._wakeup = asyncio.Event()
        # When the quorum became unavailable, or None while it is available.
        self._missing_since: float | None = None
        self._barrier_pid: int | None = None  # The backend process whose commit is waiting for standbys.
        self.unavailable_reason: str | None = None
        """Why the quorum is unavailable, or None while it is available."""
        self.timeline = 0
        """The server's timeline at the last check."""
        self.names: tuple[str, ...] = ()
        """The names in `synchronous_standby_names`."""
        self.standby_setting: str | None = None
        """The value of `synchronous_standby_names`, or None unless the server is configured for the quorum."""
        self.durability = Durability(quorum, quorum)

    @property
    def standbys_needed(self) -> int:
        return self._quorum - 1

    async def confirmed(self, timeline: int | None = None, *, now: bool = False) -> bool:
        """Wait until everything committed before this call has reached enough standbys. Return False if it did not.

        Args:
            timeline: The PostgreSQL timeline of the commit, such as `self.timeline` read before committing. It prevents
                a commit that was lost in a failover from being confirmed. With a quorum of 1, pass the server's
                epoch, or None if it has no synchronous standbys.
            now: Also require that the standbys are still responding, by making a new synchronous commit.
        """
        if self._quorum == 1 and timeline is None:
            return True
        waiter = _Waiter(asyncio.get_running_loop().create_future(), timeline, now)
        self._waiting.append(waiter)
        self._wakeup.set()
        try:
            async with asyncio.timeout(self._seconds):
                return bool(await waiter.result)
        except TimeoutError:
            self._mark_quorum_lost(f"no standby confirmed the write within {self._seconds * 1000:.0f} ms")
            return False

    async def check(self) -> None:
        """Raise `QuorumNotConfigured` if the server is not configured for this quorum.

        The standbys do not need to be connected. Can raise `StoreUnavailable`.
        """
        if self._quorum == 1:
            self.durability = Durability(1, (await HealthStore(self._database).commit_settings()).servers)
        else:
            self._update_state(await check_quorum_configuration(self._database, self._quorum, check_session=True))

    @asynccontextmanager
    async def running(self) -> AsyncIterator[None]:
        """Run the background task that checks the standbys while callers are waiting or the quorum is unavailable."""
        if self._quorum == 1:
            self._emit(DurabilityKnown(*self.durability))
        task = asyncio.create_task(self._run(), name="barriers")
        try:
            yield
        finally:
            await cancel_and_wait(task)
            await self._cancel_barriers()

    async def _run(self) -> None:
        while True:
            await self._wait_for_work()
            # Callers that arrive later may have committed after this check began, so they wait for the next one.
            waiters, self._waiting = self._waiting, []
            self._wakeup.clear()
            try:
                if self._quorum == 1:
                    await self._confirm_by_commit(waiters)
                    continue
                async with asyncio.timeout(self._longest_seconds):
                    status = await self._check_standbys(
                        probing=self.unavailable_reason is not None or any(waiter.now for waiter in waiters)
                    )
                await self._handle_status(status, waiters)
            except TimeoutError:
                self._wait_again(waiters)
                await self._cancel_barriers()
            except StoreUnavailable as error:
                self._mark_quorum_lost(str(error))
                self._settle(waiters, confirmed=False)
            except Exception:
                logger.exception("barrier_met_bug")
                self._mark_quorum_lost("the quorum check failed with an internal error; see the logs")
                self._settle(waiters, confirmed=False)

    async def _wait_for_work(self) -> None:
        """Wait until the next replication check is due.

        Normally, that is when a caller asks for one. While too few standbys are available, checks also run
        periodically.
        """
        if self.unavailable_reason is None:
            await self._wakeup.wait()
        elif not self._waiting:
            await self._runtime.sleep(MISSING_PAUSE_SECONDS)

    async def _confirm_by_commit(self, waiters: list[_Waiter]) -> None:
        """Confirm the waiters' commits with one commit that waits as long as the server's settings require."""
        try:
            async with asyncio.timeout(self._longest_seconds), self._database.dedicated_connection() as connection:
                self._barrier_pid = connection.get_server_pid()
                with reject_canceled_wait(connection):
                    statement = statements.text("emit_plain_barrier")
                    epoch = await connection.fetchval(statement, timeout=2 * self._longest_seconds)
                self._barrier_pid = None
        except TimeoutError:
            self._mark_quorum_lost(NO_CONFIRMATION)
            raise
        except CommitUnconfirmed:
            await self._runtime.sleep(PAUSE_SECONDS)
            self._wait_again(waiters)
            return
        self._mark_quorum_regained()
        # Confirm only commits from the current epoch. A restart or a failover may have lost earlier ones.
        self._settle([waiter for waiter in waiters if waiter.timeline == epoch], confirmed=True)
        self._settle(waiters, confirmed=False)

    async def _check_standbys(self, *, probing: bool) -> ReplicationStatus:
        """Return the standbys' status once they have caught up. With `probing`, make a barrier without polling."""
        async with self._database.dedicated_connection() as connection:
            polled = None if probing else await self._poll_standbys(connection)
            if polled is not None:
                return polled
            lsn = await self._commit_barrier(connection)
            # A completed barrier does not prove that the callers' commits were replicated, so also read the standbys'
            # flush positions.
            return await read_replication_status(connection, lsn, check_session=True)

    async def _poll_standbys(self, connection: Connection) -> ReplicationStatus | None:
        """Poll until the standbys reach the primary's current flush position.

        Return None if polling cannot confirm that in time. The caller must then wait with a synchronous commit.
        """
        started = self._runtime.monotonic()
        status = await read_replication_status(connection, check_session=True)
        while not status.replaces_barrier(self._quorum):
            elapsed = self._runtime.monotonic() - started
            if (
                elapsed > self._watch_seconds
                or status.streaming < self.standbys_needed
                or status.configuration_problem(self._quorum)
            ):
                return None
            await self._runtime.sleep(max(MIN_POLL_INTERVAL_SECONDS, elapsed / 4))
            status = await read_replication_status(connection, status.lsn, check_session=True)
        return status

    async def _commit_barrier(self, connection: Connection) -> Lsn:
        self._barrier_pid = connection.get_server_pid()
        lsn = await commit_barrier(connection)
        self._barrier_pid = None
        return lsn

    async def _handle_status(self, status: ReplicationStatus, waiters: list[_Waiter]) -> None:
        self._update_state(status)
        if status.confirms(self._quorum):
            self._mark_quorum_regained()
            # Confirm only commits from the current timeline. A newly promoted server may lack earlier ones.
            self._settle([waiter for waiter in waiters if waiter.timeline in (None, self.timeline)], confirmed=True)
            self._settle(waiters, confirmed=False)
        elif status.configuration_problem(self._quorum) is not None:
            self._mark_quorum_lost(status.describe_missing(self._quorum))
            self._settle(waiters, confirmed=False)
        else:  # A standby confirmed and then disconnected. Retry, since each waiter has its own timeout.
            await self._runtime.sleep(PAUSE_SECONDS)
            self._wait_again(waiters)

    def _wait_again(self, waiters: list[_Waiter]) -> None:
        self._waiting = [waiter for waiter in waiters if not waiter.result.done()] + self._waiting
        self._wakeup.set()

    def _update_state(self, status: ReplicationStatus) -> None:
        self.timeline = status.horizon.numbering.timeline
        if status.configuration_problem(self._quorum) is None:
            self.standby_setting, self.names = status.settings.standby_names, status.listed.names
        else:
            self.standby_setting = None
        durability = Durability(self._quorum, 1 + len(status.listed.names))  # The primary and its standbys.
        if durability != self.durability:
            self.durability = durability
            self._emit(DurabilityKnown(*durability))

    def _mark_quorum_lost(self, reason: str) -> None:
        if self._missing_since is None:
            self._missing_since = self._runtime.monotonic()
            self._emit(QuorumLost(reason))
        self.unavailable_reason = reason
        self._wakeup.set()  # Start probing, because rejected callers will not trigger checks.

    def _mark_quorum_regained(self) -> None:
        if self._missing_since is not None:
            self._emit(QuorumRegained(self._runtime.monotonic() - self._missing_since))
        self._missing_since = self.unavailable_reason = None

    async def _cancel_barriers(self) -> None:
        """Cancel this process's abandoned synchronous commit, and any left waiting by killed processes."""
        pid, self._barrier_pid = self._barrier_pid, None
        if pid is None:
            return
        try:
            async with self._database.connection() as connection:
                await connection.execute(
                    statements.text("end_barriers"), APPLICATION_NAME, pid, FORGOTTEN_FACTOR * self._longest_seconds
                )
        except StoreUnavailable as error:
            logger.warning("barrier_may_wait", extra={"fields": {"detail": str(error)}})

    @staticmethod
    def _settle(waiters: list[_Waiter], *, confirmed: bool) -> None:
        """Give this result to the waiters that have none yet."""
        for waiter in waiters:
            if not waiter.result.done():
                waiter.result.set_result(confirmed)


async def cancel_and_wait(task: asyncio.Task[Any]) -> None:
    """Cancel a task repeatedly until it ends. A single cancellation can be lost if it coincides with a timeout."""
    while not task.done():
        task.cancel()
        await asyncio.wait([task], timeout=CANCEL_AGAIN_SECONDS)
