"""Child processes that run tenants' schemas and scripts, one request at a time.

A worker starts on first use and restarts after it exits. Tenants take turns. No request affects another's result.
"""

import asyncio
import os
import signal
import sys
from asyncio.subprocess import DEVNULL, PIPE, Process
from collections import Counter
from collections.abc import AsyncIterator, Callable, Hashable
from contextlib import asynccontextmanager, suppress
from dataclasses import dataclass

import msgspec

from relay.portability.resources import allocator_environment, is_memory_scarce
from relay.sandbox.child import LENGTH_BYTES, LIMIT_SIGNAL, frame
from relay.store.db.fair_lock import FairLock

SLOW_WORKER_NICENESS = 10
"""The niceness of the worker for slow tenants. Its low priority keeps it from taking CPU time from its parent."""

_LIMIT_SIGNALS = frozenset({LIMIT_SIGNAL, signal.SIGSEGV, signal.SIGABRT, signal.SIGBUS})
"""Signals that mean a request exhausted the worker's CPU time, stack or memory."""

_INHERITED_VARIABLES = (
    "HOME", "LD_LIBRARY_PATH", "DYLD_LIBRARY_PATH",
    "PYTHONDONTWRITEBYTECODE", "PYTHONHOME", "PYTHONPATH", "PYTHONPYCACHEPREFIX", "PYTHONUSERBASE",
)  # fmt: skip
"""The variables that Python needs to find its libraries. A worker inherits no others."""

_MAX_RESPONSE_BYTES = 128 * 1024 * 1024


class LimitExceeded(Exception):
    """The request killed its worker by exceeding a limit.

    `is_crash` means that the worker died of a signal such as SIGSEGV, not of the `LIMIT_SIGNAL` that enforces limits.
    """

    def __init__(self, *, is_crash: bool = False) -> None:
        super().__init__()
        self.is_crash = is_crash


class WorkerUnavailable(Exception):
    """The worker is overloaded or was lost. The request is not at fault, so try it again later."""


class WorkerBusy(WorkerUnavailable):
    """The worker is healthy, but the request did not get its turn."""


class WorkerTimedOut(WorkerUnavailable):
    """The worker took the request, but did not respond in time."""


class _WorkerLost(Exception):
    """The worker exited for a reason unrelated to the request, or broke the protocol."""


@dataclass(frozen=True, slots=True)
class WorkerLimits:
    """The queue and time limits of a pool of workers."""

    max_waiting: int = 200
    """Maximum number of waiting requests per tenant and worker."""
    long_seconds: float = 0.05
    """A tenant whose request uses more CPU time than this is moved to a separate, low-priority worker."""
    probation_requests: int = 100
    """Number of consecutive fast requests after which a tenant moves back to the main worker."""
    waiting_seconds: float = 5.0
    """Maximum time that a request waits for a worker."""
    # If queue time counted, requests at the end of a long queue would time out just after starting, and each timeout
    # would kill a worker.
    answering_seconds: float = 5.0
    """Maximum time to wait for a worker's response, including the worker's startup but not time spent in the queue."""


@dataclass(frozen=True)
class Program[ResponseT]:
    """The module that a worker runs, and the decoder of its responses.

    `log_loss` logs the unexpected loss of a worker. It takes a description, and whether the request was a retry.
    """

    module: str
    decode: Callable[[bytes], ResponseT]
    log_loss: Callable[[str, bool], None]


class Probation:
    """A set of the tenants or scripts that recently had a certain kind of request, such as a slow one.

    Each leaves the set after `requests` consecutive requests of other kinds.
    """

    def __init__(self, requests: int, capacity: int = 10_000) -> None:
        self._requests = requests
        self._capacity = capacity
        # How many more requests each one needs to leave.
        self._remaining: dict[Hashable, int] = {}

    def __contains__(self, sender: Hashable) -> bool:
        return sender in self._remaining

    def record(self, sender: Hashable, *, add: bool) -> None:
        """Record a request. With `add`, the sender enters the set or starts its count again.

        A full set drops the sender whose last request is the oldest.
        """
        remaining = self._remaining.pop(sender, 0) - 1
        if add:
            self._remaining[sender] = self._requests
        elif remaining > 0:
            self._remaining[sender] = remaining
        if len(self._remaining) > self._capacity:
            del self._remaining[next(iter(self._remaining))]


class Worker[ResponseT]:
    """One worker process and its queue of requests. With `has_spare`, a second process stands by to replace it."""

    def __init__(
        self, program: Program[ResponseT], limits: WorkerLimits, *, niceness: int = 0, has_spare: bool = False
    ) -> None:
        self._program = program
        self._limits = limits
        self._niceness = niceness
        self._has_spare = has_spare and not is_memory_scarce()
        self._lock = FairLock()
        self._waiting: Counter[str] = Counter()
        self._process: Process | None = None
        self._spare: Process | None = None

    async def close(self) -> None:
        """Wait for a turn, and then stop the process and its spare."""
        async with self._lock.hold(""):  # The lock takes turns by tenant, and this caller has none.
            await self._stop_process()
            self._process, self._spare = self._spare, None
            await self._stop_process()

    def free_places(self, tenant: str) -> int:
        """Return how many more of the tenant's requests can wait for the worker."""
        return self._limits.max_waiting - self._waiting[tenant]

    @asynccontextmanager
    async def acquire(self, tenant: str) -> AsyncIterator[None]:
        """Reserve the worker for one of the tenant's requests. Raises `WorkerBusy`."""
        if not self.free_places(tenant):
            raise WorkerBusy("too many requests are waiting for the worker")
        self._waiting[tenant] += 1
        try:
            try:
                if not self._lock.try_acquire():
                    async with asyncio.timeout(self._limits.waiting_seconds):
                        await self._lock.acquire(tenant)
            except TimeoutError:
                raise WorkerBusy("the worker stayed busy for too long") from None
            try:
                yield
            finally:
                self._lock.release()
        finally:
            self._waiting[tenant] -= 1
            if not self._waiting[tenant]:
                del self._waiting[tenant]

    async def call(self, request: msgspec.Struct) -> ResponseT:
        """Send a request to the worker, which the caller must have reserved with `acquire`.

        Raises `LimitExceeded` or `WorkerUnavailable`.
        """
        try:
            async with asyncio.timeout(self._limits.answering_seconds):
                return await self._call_with_retry(request)
        except TimeoutError:
            raise WorkerTimedOut("the worker did not respond in time") from None
        finally:
            await self._ensure_spare()

    async def free_memory(self) -> None:
        """Stop the process if memory is scarce. The caller must have reserved the worker with `acquire`."""
        if is_memory_scarce():
            await self._stop_process()

    async def _ensure_spare(self) -> None:
        """Start a spare process, if needed, so that a killed worker can be replaced immediately."""
        if self._has_spare and self._spare is None:
            with suppress(OSError):  # The request that needs the worker tries again and reports the error.
                self._spare = await _start(self._program.module, self._niceness)

    async def _call_with_retry(self, request: msgspec.Struct) -> ResponseT:
        """Send a request. If the worker dies for an unrelated reason, retry once on a new worker."""
        try:
            return await self._call_once(request)
        except _WorkerLost as error:
            self._program.log_loss(str(error), False)
        try:
            return await self._call_once(request)
        except _WorkerLost as error:
            self._program.log_loss(str(error), True)
            raise WorkerUnavailable("the worker was lost twice") from None

    async def _call_once(self, request: msgspec.Struct) -> ResponseT:
        if self._process is not None and _has_ended(self._process):
            # No request caused this exit. Do not write to the closed pipe.
            code = await self._stop_process()
            raise _WorkerLost(f"exit code {code}, between requests")
        if self._process is None and self._spare is not None:
            self._process, self._spare = self._spare, None
            if _has_ended(self._process):
                await self._stop_process()
        try:
            if self._process is None:
                self._process = await _start(self._program.module, self._niceness)
            return self._program.decode(await _exchange(self._process, request))
        except (OSError, EOFError, UnicodeDecodeError, msgspec.DecodeError) as error:
            code = await self._stop_process()
            # A negative exit code is the signal that killed the process.
            if code is not None and -code in _LIMIT_SIGNALS:
                raise LimitExceeded(is_crash=-code != LIMIT_SIGNAL) from None
            raise _WorkerLost(f"exit code {code}, {type(error).__name__}") from error
        except BaseException:
            # Stop the worker, so that the next request cannot read a canceled or oversized response.
            await self._stop_process()
            raise

    async def _stop_process(self) -> int | None:
        """Stop the process and return its exit code, or None if there is no process."""
        process, self._process = self._process, None
        if process is None:
            return None
        if process.stdin is not None:
            process.stdin.close()
        # A process that has closed its output is already exiting. Killing it could hide its exit code.
        if process.stdout is not None and not process.stdout.at_eof() and process.returncode is None:
            with suppress(ProcessLookupError):  # The worker has just exited.
                process.kill()
        code = await process.wait()
        if process.stdin is not None:
            with suppress(OSError):  # The pipe broke during a request. asyncio would log that as unretrieved.
                await asyncio.shield(process.stdin.wait_closed())
        return code


def _has_ended(process: Process) -> bool:
    return process.returncode is not None or process.stdin is None or process.stdin.is_closing()


async def _start(module: str, niceness: int) -> Process:
    environment = {name: os.environ[name] for name in _INHERITED_VARIABLES if name in os.environ} | {"TZ": "UTC0"}
    environment |= allocator_environment()
    command = (sys.executable, "-m", module, str(niceness))
    # A graceful shutdown still needs the worker. The new session hides it from stop signals to Relay's process group.
    return await asyncio.create_subprocess_exec(
        *command, stdin=PIPE, stdout=PIPE, stderr=DEVNULL, env=environment, start_new_session=True
    )


async def _exchange(process: Process, request: msgspec.Struct) -> bytes:
    assert process.stdin is not None
    assert process.stdout is not None
    process.stdin.write(frame(request))
    await process.stdin.drain()
    length = int.from_bytes(await process.stdout.readexactly(LENGTH_BYTES), "big")
    if length > _MAX_RESPONSE_BYTES:
        raise _WorkerLost(f"a response of {length} bytes")
    return await process.stdout.readexactly(length)
