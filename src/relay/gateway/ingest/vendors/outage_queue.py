"""Hold verified vendor requests in memory while the database or its quorum is unavailable.

A source's requests normally run concurrently. Once one meets an outage, it waits, and new ones wait behind it. Only the
oldest is retried. After it succeeds, the others follow in their order of arrival, in groups that fit in one append.

Waiting requests share a memory limit. Beyond it, the heaviest owner loses its newest request.
"""

import asyncio
from collections import Counter
from collections.abc import Awaitable, Callable
from dataclasses import dataclass, field

from relay.domain.fair_share import Owner, heaviest
from relay.domain.runtime import Runtime
from relay.gateway.ingest.append.capacity import MAX_WAITING_BYTES
from relay.gateway.ingest.append.problems import OVERLOADED, UNAVAILABLE, append_outage
from relay.portability.resources import open_file_limit
from relay.store.db.errors import DiskFull, StoreUnavailable
from relay.store.journal.payload_memory import LARGE_BYTES
from relay.web.errors import ErrorCode, Problem, ProblemError

REQUEST_BYTES = 32 * 1024
"""The memory of a waiting request's connection and task."""

_DISK_FULL = append_outage(DiskFull())


class WaitAbandoned(ProblemError):
    """A request could wait no longer. Its problem is the outage's."""


@dataclass(frozen=True, slots=True)
class WaitLimits:
    """The limits on waiting requests. `seconds` counts from a request's arrival."""

    seconds: float = 60.0
    retry_seconds: float = 0.25
    memory: int = MAX_WAITING_BYTES
    connections: int = field(default_factory=lambda: open_file_limit() // 4)


@dataclass(slots=True, eq=False)
class QueuedRequest:
    """A request that holds `size` bytes. `on_wait` is called whenever it starts to wait."""

    owner: Owner
    arrived: float
    size: int
    on_wait: Callable[[], None]


@dataclass(slots=True)
class _Source:
    """One source's unfinished requests."""

    requests: dict[QueuedRequest, None] = field(default_factory=dict)  # An ordered set, oldest first.
    # The requests that wait. Each future says whether to run the request or to abandon it.
    waiting: dict[QueuedRequest, asyncio.Future[bool]] = field(default_factory=dict)
    is_failing: bool = False  # Whether the last request to run met an outage.
    is_blocked: bool = False  # Whether a new request must wait.
    outage: Problem = UNAVAILABLE
    timer: asyncio.TimerHandle | None = None


class OutageQueue:
    """One process's vendor requests that may wait for the end of an outage."""

    def __init__(self, runtime: Runtime, limits: WaitLimits) -> None:
        self._runtime = runtime
        self._limits = limits
        # Charging each request this much also keeps the connections within their limit.
        self._overhead = max(REQUEST_BYTES, limits.memory // limits.connections)
        self._sources: dict[Owner, _Source] = {}
        self._held: Counter[Owner] = Counter()  # The memory of each owner's waiting requests.
        self._is_closed = False
        self.abandoned_at_close = 0

    def __len__(self) -> int:
        """Count the unfinished requests, whether they run or wait."""
        return sum(len(source.requests) for source in self._sources.values())

    async def run[Result](self, request: QueuedRequest, store: Callable[[], Awaitable[Result]]) -> Result:
        """Call the idempotent `store` until it meets no outage, or raise `WaitAbandoned`."""
        source = self._sources.setdefault(request.owner, _Source())
        source.requests[request] = None
        has_waited = False
        try:
            while True:
                if source.is_blocked:
                    await self._wait(source, request)
                    has_waited = True
                try:
                    result = await store()
                except (ProblemError, StoreUnavailable) as error:
                    problem = error.problem if isinstance(error, ProblemError) else append_outage(error)
                    # Publishers can fill the append queue while the database hangs, and again when it returns.
                    source.is_failing = _is_outage(problem) or (has_waited and problem is OVERLOADED)
                    if has_waited and problem == _DISK_FULL:
                        raise WaitAbandoned(problem) from error
                    if not source.is_failing:
                        raise
                    source.outage, source.is_blocked = problem, True
                else:
                    source.is_failing = False
                    return result
        finally:
            del source.requests[request]
            if source.requests:
                self._schedule(source)
            else:
                del self._sources[request.owner]

    def close(self) -> None:
        """Abandon every wait, now and later."""
        self._is_closed = True
        for source in self._sources.values():
            self.abandoned_at_close += len(source.waiting)
            for request in list(source.waiting):
                self._end_wait(source, request, may_run=False)

    async def _wait(self, source: _Source, request: QueuedRequest) -> None:
        remaining = request.arrived + self._limits.seconds - self._runtime.monotonic()
        if self._is_closed:
            self.abandoned_at_close += 1
        if self._is_closed or remaining <= 0:
            raise WaitAbandoned(source.outage)
        request.on_wait()
        may_run = source.waiting[request] = asyncio.get_running_loop().create_future()
        self._held[request.owner] += request.size + self._overhead
        self._shed()
        self._schedule(source)
        try:
            await asyncio.wait([may_run], timeout=remaining)
        finally:
            if not may_run.done():
                self._end_wait(source, request, may_run=False)
        if not may_run.result():
            raise WaitAbandoned(source.outage)
        source.is_blocked = source.is_failing or bool(source.waiting)

    def _end_wait(self, source: _Source, request: QueuedRequest, *, may_run: bool) -> None:
        source.waiting.pop(request).set_result(may_run)
        self._held[request.owner] -= request.size + self._overhead
        if not source.waiting:
            del self._held[request.owner]

    def _shed(self) -> None:
        while self._held.total() > self._limits.memory:
            source = self._sources[heaviest(self._held)]
            newest = next(request for request in reversed(source.requests) if request in source.waiting)
            self._end_wait(source, newest, may_run=False)

    def _schedule(self, source: _Source) -> None:
        """Plan to resume a source's requests, once none of them runs."""
        if source.timer is not None or len(source.waiting) < len(source.requests):
            return
        # All sources retry at the same moments, so that they share an append.
        interval = self._limits.retry_seconds
        delay = interval - self._runtime.monotonic() % interval if source.is_failing else 0
        source.timer = asyncio.get_running_loop().call_later(delay, self._resume, source)

    def _resume(self, source: _Source) -> None:
        """Run the oldest waiting request. Unless the source is failing, add those that fit in the same append."""
        source.timer = None
        free_bytes = 0 if source.is_failing else LARGE_BYTES
        oldest_first = (request for request in source.requests if request in source.waiting)
        for position, request in enumerate(oldest_first):
            free_bytes -= request.size
            if position > 0 and free_bytes <= 0:
                return
            self._end_wait(source, request, may_run=True)


def _is_outage(problem: Problem) -> bool:
    """Return whether a failure may end by itself. A full disk needs an operator."""
    return problem.code in (ErrorCode.DATABASE_UNAVAILABLE, ErrorCode.JOURNAL_QUORUM) and problem != _DISK_FULL
