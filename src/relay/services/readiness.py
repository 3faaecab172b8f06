"""Check whether events can be accepted and delivered.

Concurrent callers share one run of the checks, and results are cached to limit database load. The ingest checks can run
separately, so that a lock on the delivery queue does not delay them.

The `journal` check asks the `QuorumBarrier` whether enough standby servers confirm a commit. At a quorum of 1, Relay
needs no standby, but PostgreSQL itself may be configured with synchronous standbys. The check then covers those.
"""

import asyncio
import math
from collections.abc import Awaitable, Callable, Mapping
from functools import partial

from pydantic import Field

from relay.domain.runtime import Runtime
from relay.services.response_model import ResponseModel
from relay.store.db.errors import CannotWrite, DiskFull, LoginRejected, StoreUnavailable, TooManyConnections
from relay.store.maintenance.health import DISPATCHER, PROBE_KILOBYTES, SMALL_PROBE_KILOBYTES, HealthStore
from relay.store.queue.scans import FIRST_ENDPOINT
from relay.store.replication.barrier import NO_CONFIRMATION, QuorumBarrier
from relay.store.replication.commit_settings import FSYNC_OFF

CHECK_SECONDS = 2.0
"""The timeout of each check."""

DISPATCHER_SECONDS = 30.0
"""The readiness check fails if no dispatcher has sent a heartbeat for this many seconds."""

MIN_CACHE_SECONDS = 1.0
MAX_CACHE_SECONDS = 5.0
CACHE_FACTOR = 50
"""A result is cached for this multiple of the checks' duration, from `MIN_CACHE_SECONDS` to `MAX_CACHE_SECONDS`."""

HEARTBEAT_CACHE_SECONDS = 0.05
"""How long a missing heartbeat is cached. This check is cheap, and a dispatcher often starts just after a gateway."""

FULL_PROBE_SECONDS = 60.0
"""After the full test of the disk passes, checks write only a little for this long, or until one fails."""

OK = "ok"


Checks = Mapping[str, str]
"""The result of each check, by name: `OK` or an error message."""


class Readiness:
    """The readiness checks of one process.

    `intake` runs the ingest checks, and must use the ingest routes' database connections. `health` runs the full set of
    checks. It needs its own connections, because the delivery queue check can block on a lock. `late_seconds` is how
    overdue a delivery may be before that check fails.
    """

    def __init__(
        self,
        *,
        health: HealthStore,
        intake: HealthStore,
        barrier: QuorumBarrier,
        runtime: Runtime,
        late_seconds: float,
        check_seconds: float = CHECK_SECONDS,
    ) -> None:
        self._health = health
        self._barrier = barrier
        self._runtime = runtime
        self._full_probe_at = -math.inf
        self._late_seconds = late_seconds
        self._check_seconds = check_seconds
        self._all = _CachedChecks(self._check, runtime, self._lacks_quorum)
        self._ingest_only = _CachedChecks(partial(self._storage_checks, intake), runtime, self._lacks_quorum)
        self._heartbeat = _CachedChecks(self._heartbeat_check, runtime, self._lacks_quorum, HEARTBEAT_CACHE_SECONDS)
        self._scan_position = FIRST_ENDPOINT
        # The worst lateness in the current pass over all endpoints, and in the previous pass.
        self._late_this_pass = self._late_last_pass = 0.0
        # The server's start time, which the barrier needs at a quorum of 1. It is None without synchronous standbys.
        self._epoch: int | None = None
        self.warnings: tuple[str, ...] = ()
        """Problems that the latest checks found, but that do not affect readiness."""

    async def checks(self) -> Checks:
        """Return `ok` or an error message for each readiness check. Results are cached for a few seconds."""
        checks = await self._all.result()
        if checks["dispatcher"] != OK and checks["database"] == OK:
            # The heartbeat has a shorter cache, so that a dispatcher that has just started is noticed at once.
            return {**checks, **await self._heartbeat.result()}
        return checks

    async def ingest_checks(self) -> Checks:
        """Return the results of the `database` and `journal` checks, which must pass for Relay to accept events."""
        return await self._ingest_only.result()

    def _lacks_quorum(self) -> bool:
        return self._barrier.unavailable_reason is not None

    async def _check(self) -> Checks:
        storage, dispatcher, queue = await asyncio.gather(
            self._storage_checks(self._health),
            _run_check(self._dispatcher(), self._check_seconds),
            _run_check(self._queue(), self._check_seconds),
        )
        return {**storage, "dispatcher": dispatcher, "queue": queue}

    async def _heartbeat_check(self) -> Checks:
        return {"dispatcher": await _run_check(self._dispatcher(), self._check_seconds)}

    async def _storage_checks(self, health: HealthStore) -> Checks:
        if self._barrier.standbys_needed:
            database, journal = await asyncio.gather(
                _run_check(self._database(health), self._check_seconds), _run_check(self._quorum(), self._check_seconds)
            )
        else:
            database = await _run_check(self._database(health), self._check_seconds)
            journal = await self._synchronous_standbys() if database == OK else database
        return {"database": database, "journal": journal}

    async def _database(self, health: HealthStore) -> str:
        """Check that the database is writable. Also update `warnings` and `_epoch` from its settings."""
        await self._probe_disk(health)
        settings = await health.commit_settings()
        self._epoch = settings.epoch
        self.warnings = () if settings.fsync else (FSYNC_OFF,)
        return OK

    async def _probe_disk(self, health: HealthStore) -> None:
        now = self._runtime.monotonic()
        if now >= self._full_probe_at:
            await health.check_writable(PROBE_KILOBYTES)
            self._full_probe_at = now + FULL_PROBE_SECONDS
            return
        try:
            await health.check_writable(SMALL_PROBE_KILOBYTES)
        except CannotWrite:
            self._full_probe_at = -math.inf
            raise

    async def _synchronous_standbys(self) -> str:
        """Check that the server's synchronous standbys, if it has any, confirm a commit."""
        if self._barrier.unavailable_reason is not None:
            return self._barrier.unavailable_reason
        try:
            async with asyncio.timeout(self._check_seconds):
                return OK if await self._barrier.confirmed(self._epoch) else NO_CONFIRMATION
        except TimeoutError:
            return NO_CONFIRMATION

    async def _quorum(self) -> str:
        """Check that enough standbys confirm a new commit, at a quorum above 1."""
        if await self._barrier.confirmed(now=True):
            return OK
        return self._barrier.unavailable_reason or OK  # There is no reason if the quorum has returned meanwhile.

    async def _dispatcher(self) -> str:
        ago = await self._health.seconds_since(DISPATCHER)
        if ago is None:
            return "no dispatcher has ever sent a heartbeat; start one with `relay dispatcher`"
        if ago > DISPATCHER_SECONDS:
            return f"no dispatcher has sent a heartbeat for {ago:.0f} s"
        return OK

    async def _queue(self) -> str:
        late = await self._lateness()
        if late > self._late_seconds:
            return (
                f"the oldest due delivery is {late:.0f} s late; RELAY_READY_LATE_SECS allows {self._late_seconds:g} s"
            )
        return OK

    async def _lateness(self) -> float:
        """Return how overdue the oldest due delivery is, in seconds.

        If there are many endpoints, each call scans only the next batch of them and reuses earlier results for the
        rest.
        """
        scan = await self._health.sample_lag(self._scan_position)
        self._late_this_pass = max(self._late_this_pass, scan.late or 0.0)
        found = max(self._late_this_pass, self._late_last_pass)
        if scan.resume_after is None:  # The pass is complete.
            if self._scan_position == FIRST_ENDPOINT:  # One batch covered all endpoints.
                found = self._late_this_pass
            self._late_last_pass, self._late_this_pass = self._late_this_pass, 0.0
        self._scan_position = scan.resume_after or FIRST_ENDPOINT
        return found


class _CachedChecks:
    """Caches the result of `check`. The result expires early when the replica quorum is lost or regained."""

    def __init__(
        self,
        check: Callable[[], Awaitable[Checks]],
        runtime: Runtime,
        lacks_quorum: Callable[[], bool],
        max_seconds: float = MAX_CACHE_SECONDS,
    ) -> None:
        self._max_seconds = max_seconds
        self._check = check
        self._runtime = runtime
        self._lacks_quorum = lacks_quorum
        self._task: asyncio.Task[Checks] | None = None
        self._expires_at = 0.0
        self._lacked_quorum = False

    async def result(self) -> Checks:
        if self._task is None or (self._task.done() and not self._is_fresh()):
            self._task = asyncio.create_task(self._run(), name="readiness")
        # Shield the task, so that canceling one caller does not cancel the checks for other callers.
        return await asyncio.shield(self._task)

    def _is_fresh(self) -> bool:
        return self._runtime.monotonic() < self._expires_at and self._lacked_quorum == self._lacks_quorum()

    async def _run(self) -> Checks:
        began = self._runtime.monotonic()
        try:
            return await self._check()
        finally:
            ended = self._runtime.monotonic()
            self._lacked_quorum = self._lacks_quorum()
            cache_seconds = max(MIN_CACHE_SECONDS, CACHE_FACTOR * (ended - began))
            self._expires_at = ended + min(cache_seconds, self._max_seconds)


async def _run_check(check: Awaitable[str], seconds: float) -> str:
    """Return a check's result. Turn a timeout or a database error into an error message."""
    try:
        async with asyncio.timeout(seconds):
            return await check
    except TimeoutError:
        return f"the database did not respond within {seconds:g} s"
    except DiskFull:
        return "the database cannot write: its disk is full"
    except CannotWrite:
        return "the database cannot write: it is read-only or a standby"
    except TooManyConnections:
        return "the database is at its connection limit: raise the limit or close other connections"
    except LoginRejected:
        return "the database rejected the login: correct it; Relay rereads a file, but a variable needs a restart"
    except StoreUnavailable:
        return "the database does not respond"


class DurabilityShown(ResponseModel):
    """How many database servers must confirm an event before Relay returns 202, out of how many."""

    confirmed: int = Field(examples=[1])
    of: int = Field(examples=[1])


class ReadinessShown(ResponseModel):
    """Whether Relay can accept and deliver events. Each check is `ok` or a description of the problem."""

    ready: bool = Field(examples=[True])
    checks: dict[str, str] = Field(examples=[{"database": OK, "journal": OK, "dispatcher": OK, "queue": OK}])
    durability: DurabilityShown
    warnings: list[str] | None = Field(
        default=None, description="Problems that do not affect readiness. Omitted if none.", examples=[[FSYNC_OFF]]
    )
