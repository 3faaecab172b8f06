"""Validate schemas and payloads in child processes that are killed if they take too long.

Threads would not work: the JSON Schema library holds the GIL, and even a small schema can take unbounded time.

There are two workers, each handling one request at a time. Tenants that recently had a slow request use the slow
worker, where they delay only each other. All other tenants use the main worker, which has a spare process ready to
replace it. Every request finishes, and none affects another's result.
"""

from __future__ import annotations

import asyncio
import logging
import os
import signal
import sys
from asyncio.subprocess import DEVNULL, PIPE, Process
from collections import Counter
from collections.abc import AsyncIterator, Mapping, Sequence
from contextlib import asynccontextmanager, suppress
from dataclasses import dataclass

import msgspec

from relay.sandbox import worker
from relay.sandbox.fair_lock import FairLock
from relay.sandbox.worker import (
    LENGTH_BYTES,
    CheckSchema,
    ErrorsFound,
    SchemaAccepted,
    ValidatePayload,
    WorkerError,
    WorkerRequest,
    WorkerResponse,
    WorkerResult,
)
from relay.web.problems import ErrorCode, FieldError, Problem, ProblemError

SLOW_WORKER_NICENESS = 10
"""The niceness of the worker for slow tenants. Its low priority keeps it from taking CPU time from the gateway."""

OVERLOADED = Problem(ErrorCode.OVERLOADED, "Too many payloads are waiting for schema validation. Try again later.")

_LIMIT_SIGNALS = frozenset({worker.LIMIT_SIGNAL, signal.SIGSEGV, signal.SIGABRT, signal.SIGBUS})
"""Signals that mean a request exhausted the worker's CPU time, stack or memory."""

_PRIVATE_VARIABLES = ("RELAY_", "PG", "DATABASE_URL", "AWS_")

logger = logging.getLogger(__name__)


class ValidationLimitExceeded(Exception):
    """Validation exceeded its time or memory limit."""


class _WorkerLost(Exception):
    """The worker exited for a reason unrelated to the request."""


@dataclass(frozen=True, slots=True)
class AcceptedSchema:
    """A valid schema. `weight` measures its complexity: validation costs at most `weight` times the payload size.

    `weight` is None if the cost has no such bound.
    """

    weight: int | None


@dataclass(frozen=True, slots=True)
class ValidatorLimits:
    """The queue and time limits for schema validation."""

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


DEFAULT_LIMITS = ValidatorLimits()


class ValidatorPool:
    """A process's validation workers. Each starts on first use and restarts after it exits."""

    def __init__(self, limits: ValidatorLimits = DEFAULT_LIMITS) -> None:
        self._limits = limits
        self._main_worker = _ValidatorProcess(limits, niceness=0, has_spare=True)
        self._slow_worker = _ValidatorProcess(limits, niceness=SLOW_WORKER_NICENESS)
        self._probation: dict[str, int] = {}
        """For each slow tenant, the number of fast requests needed to return to the main worker."""

    async def check_schema(
        self, tenant: str, schema: bytes, *, is_stored: bool = False
    ) -> AcceptedSchema | Sequence[FieldError]:
        """Check a schema, and return its weight (estimated complexity) or its errors.

        A stored schema only has to compile, because another version of Relay may have accepted it under other limits.
        If it breaks this version's limits, its weight is None.

        Raises `ValidationLimitExceeded`, or `ProblemError` (`overloaded`).
        """
        result = await self._submit(tenant, tenant, CheckSchema(schema, is_stored))
        return AcceptedSchema(result.weight) if isinstance(result, SchemaAccepted) else _field_errors(result)

    async def validate(
        self, tenant: str, schema: bytes, payload: bytes, *, owner: str | None = None
    ) -> Sequence[FieldError]:
        """Return the payload's errors against a schema that passed `check_schema`.

        If `tenant` inherits the schema, a slow request counts against its `owner`. Otherwise, each customer of one
        organization could stall the main worker in turn.

        Raises `ValidationLimitExceeded`, or `ProblemError` (`overloaded`).
        """
        return _field_errors(await self._submit(tenant, owner or tenant, ValidatePayload(schema, payload)))

    async def close(self) -> None:
        """Stop the workers. A later request starts them again."""
        await self._main_worker.close()
        await self._slow_worker.close()

    async def _submit(self, tenant: str, owner: str, request: WorkerRequest) -> WorkerResult:
        if owner not in self._probation:
            async with self._main_worker.acquire(tenant):
                # The tenant may have had a slow request while this one was waiting.
                if owner not in self._probation:
                    return await self._call_and_track(self._main_worker, owner, request)
        async with self._slow_worker.acquire(tenant):
            return await self._call_and_track(self._slow_worker, owner, request)

    async def _call_and_track(self, validator: _ValidatorProcess, tenant: str, request: WorkerRequest) -> WorkerResult:
        try:
            response = await validator.call(request)
        except (ValidationLimitExceeded, TimeoutError) as error:
            self._probation[tenant] = self._limits.probation_requests
            if isinstance(error, TimeoutError):
                raise ProblemError(OVERLOADED) from None
            raise
        if response.seconds > self._limits.long_seconds:
            self._probation[tenant] = self._limits.probation_requests
        elif tenant in self._probation:
            self._probation[tenant] -= 1
            if not self._probation[tenant]:
                del self._probation[tenant]
        return response.result


class _ValidatorProcess:
    """One worker process and its queue of requests."""

    def __init__(self, limits: ValidatorLimits, *, niceness: int, has_spare: bool = False) -> None:
        self._limits = limits
        self._niceness = niceness
        self._has_spare = has_spare
        self._lock = FairLock()
        self._waiting: Counter[str] = Counter()
        self._process: Process | None = None
        self._spare: Process | None = None

    async def close(self) -> None:
        async with self._lock.hold(""):
            await self._stop_process()
            self._process, self._spare = self._spare, None
            await self._stop_process()

    @asynccontextmanager
    async def acquire(self, tenant: str) -> AsyncIterator[None]:
        """Reserve the worker for one of the tenant's requests. Raises `ProblemError` (`overloaded`)."""
        if self._waiting[tenant] >= self._limits.max_waiting:
            raise ProblemError(OVERLOADED)
        self._waiting[tenant] += 1
        try:
            try:
                async with asyncio.timeout(self._limits.waiting_seconds):
                    await self._lock.acquire(tenant)
            except TimeoutError:
                raise ProblemError(OVERLOADED) from None
            try:
                yield
            finally:
                self._lock.release()
        finally:
            self._waiting[tenant] -= 1
            if not self._waiting[tenant]:
                del self._waiting[tenant]

    async def call(self, request: WorkerRequest) -> WorkerResponse:
        """Send a request to the worker, which the caller must have reserved with `acquire`.

        Raises `ValidationLimitExceeded`, `ProblemError` (`overloaded`) or `TimeoutError`.
        """
        try:
            async with asyncio.timeout(self._limits.answering_seconds):
                return await self._call_with_retry(request)
        finally:
            await self._ensure_spare()

    async def _ensure_spare(self) -> None:
        """Start a spare process, if needed, so that a killed worker can be replaced immediately."""
        if self._has_spare and self._spare is None:
            with suppress(OSError):  # The request that needs the worker tries again and reports the error.
                self._spare = await _start(self._niceness)

    async def _call_with_retry(self, request: WorkerRequest) -> WorkerResponse:
        """Send a request. If the worker dies for an unrelated reason, retry once on a new worker."""
        try:
            return await self._call_once(request)
        except _WorkerLost as error:
            logger.warning("schema_judge_lost", extra={"fields": {"detail": str(error)}})
        try:
            return await self._call_once(request)
        except _WorkerLost as error:
            fields = {"detail": str(error)}
            logger.error("schema_judge_lost_again", extra={"fields": fields})  # noqa: TRY400 - a traceback adds nothing
            raise ProblemError(OVERLOADED) from None

    async def _call_once(self, request: WorkerRequest) -> WorkerResponse:
        if self._process is not None and _has_ended(self._process):
            # No request caused this exit. Do not write to the closed pipe.
            raise _WorkerLost(f"exit code {await self._stop_process()}, between requests")
        if self._process is None and self._spare is not None:
            self._process, self._spare = self._spare, None
            if _has_ended(self._process):
                await self._stop_process()
        try:
            process = self._process = self._process or await _start(self._niceness)
            assert process.stdin is not None
            assert process.stdout is not None
            text = msgspec.msgpack.encode(request)
            process.stdin.write(len(text).to_bytes(LENGTH_BYTES, "big") + text)
            await process.stdin.drain()
            length = await process.stdout.readexactly(LENGTH_BYTES)
            return _response_decoder.decode(await process.stdout.readexactly(int.from_bytes(length, "big")))
        except (OSError, EOFError) as error:
            code = await self._stop_process()
            if code is not None and -code in _LIMIT_SIGNALS:
                raise ValidationLimitExceeded from None
            raise _WorkerLost(f"exit code {code}, {type(error).__name__}") from error
        except BaseException:
            # The caller was canceled. Stop the worker, so that the next request cannot read this response.
            await self._stop_process()
            raise

    async def _stop_process(self) -> int | None:
        process, self._process = self._process, None
        if process is None:
            return None
        if process.stdin is not None:
            process.stdin.close()
        if process.stdout is not None and not process.stdout.at_eof() and process.returncode is None:
            with suppress(ProcessLookupError):  # The worker has just exited.
                process.kill()
        return await process.wait()


@asynccontextmanager
async def validator_pool(limits: ValidatorLimits = DEFAULT_LIMITS) -> AsyncIterator[ValidatorPool]:
    pool = ValidatorPool(limits)
    try:
        yield pool
    finally:
        await pool.close()


_response_decoder = msgspec.msgpack.Decoder(WorkerResponse)


def _has_ended(process: Process) -> bool:
    return process.returncode is not None or process.stdin is None or process.stdin.is_closing()


async def _start(niceness: int) -> Process:
    command = (sys.executable, "-m", worker.__name__, str(niceness))
    return await asyncio.create_subprocess_exec(
        *command, stdin=PIPE, stdout=PIPE, stderr=DEVNULL, env=_environment(os.environ)
    )


def _environment(environ: Mapping[str, str]) -> dict[str, str]:
    """Return the environment without Relay's settings and database credentials."""
    return {name: value for name, value in environ.items() if not name.startswith(_PRIVATE_VARIABLES)}


def _field_errors(result: WorkerResult) -> Sequence[FieldError]:
    match result:
        case ErrorsFound(errors):
            return [FieldError(pointer, detail) for pointer, detail in errors]
        case WorkerError(traceback):
            raise RuntimeError(f"unexpected error in the schema validator:\n{traceback}")
        case SchemaAccepted():
            raise RuntimeError("the schema validator returned the wrong type of response")
