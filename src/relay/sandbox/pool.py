"""Validate schemas and payloads in child processes that are killed if they take too long.

Threads would not work: the JSON Schema library holds the GIL, and even a small schema can take unbounded time.

Each worker handles one request at a time. Tenants that recently had a slow request are "on probation". They use the
slow worker, where they delay only each other. All other tenants use the main worker, which has a spare process ready to
replace it. Every request finishes, and none affects another's result.

Previews and examples have a third worker, so that they neither delay real events nor move a tenant to the slow worker.
"""

import hashlib
import logging
from collections.abc import AsyncIterator, Sequence
from contextlib import asynccontextmanager
from dataclasses import dataclass

import msgspec

from relay.sandbox import worker
from relay.sandbox.worker import (
    CheckSchema,
    ErrorsFound,
    SchemaAccepted,
    ValidatePayload,
    WorkerError,
    WorkerRequest,
    WorkerResponse,
    WorkerResult,
)
from relay.sandbox.workers import (
    SLOW_WORKER_NICENESS,
    LimitExceeded,
    Probation,
    Program,
    Worker,
    WorkerLimits,
    WorkerTimedOut,
    WorkerUnavailable,
)
from relay.store.db.errors import PayloadMemoryFull
from relay.store.journal import payload_memory
from relay.web.bodies import BodyBudget
from relay.web.errors import ErrorCode, FieldError, Problem, ProblemError

OVERLOADED = Problem(ErrorCode.OVERLOADED, "Too many payloads are waiting for schema validation. Try again later.")

_MAX_CACHED_EXAMPLES = 10_000
_MAX_EXAMPLE_ERRORS = 10
_MAX_POINTER_LENGTH = 200

logger = logging.getLogger(__name__)


class ValidationLimitExceeded(Exception):
    """Validation exceeded its time or memory limit."""


@dataclass(frozen=True, slots=True)
class AcceptedSchema:
    """A valid schema. `weight` measures its complexity: validation costs at most `weight` times the payload size.

    `weight` is None if the cost has no such bound.
    """

    weight: int | None
    ignored: tuple[str, ...] = ()
    """A sentence about each keyword that validation ignores."""


DEFAULT_LIMITS = WorkerLimits()


class ValidatorPool:
    """A process's validation workers. Each starts on first use and restarts after it exits."""

    def __init__(self, limits: WorkerLimits = DEFAULT_LIMITS) -> None:
        program = Program(worker.__name__, msgspec.msgpack.Decoder(WorkerResponse).decode, _log_loss)
        self._limits = limits
        self._waiting_payloads = BodyBudget()  # Limits the total size of the payloads that are waiting or in progress.
        self._main_worker = Worker(program, limits, has_spare=True)
        self._slow_worker = Worker(program, limits, niceness=SLOW_WORKER_NICENESS)
        self._preview_worker = Worker(program, limits)
        self._probation = Probation(limits.probation_requests)
        self._example_errors: dict[bytes, list[str]] = {}  # By the digest of a schema and an example, oldest first.

    async def check_schema(
        self, tenant: str, schema: bytes, *, is_stored: bool = False, is_preview: bool = False
    ) -> AcceptedSchema | Sequence[FieldError]:
        """Check a schema, and return its weight (estimated complexity) or its errors.

        A stored schema only has to compile, because another version of Relay may have accepted it under other limits.
        If it breaks this version's limits, its weight is None.

        Raises `ValidationLimitExceeded`, or `ProblemError` (`overloaded`).
        """
        result = await self._submit(tenant, tenant, CheckSchema(schema, is_stored), is_preview=is_preview)
        if isinstance(result, SchemaAccepted):
            return AcceptedSchema(result.weight, result.ignored)
        return _field_errors(result)

    async def validate(
        self, tenant: str, schema: bytes, payload: bytes, *, owner: str | None = None
    ) -> Sequence[FieldError]:
        """Return the payload's errors against a schema that passed `check_schema`.

        `owner` is the organization from which `tenant` inherits the schema, if any. A slow request puts the owner on
        probation, so that its customers cannot stall the main worker one after another.

        Raises `ValidationLimitExceeded`, or `ProblemError` (`overloaded`).
        """
        self._waiting_payloads.reserve(reserved=0, size=len(payload), tenant=tenant)
        try:
            # A large payload also waits for a share of the process's memory for payloads.
            async with payload_memory.turn(tenant, len(payload), payload_memory.SANDBOX_WEIGHT):
                return _field_errors(await self._submit(tenant, owner or tenant, ValidatePayload(schema, payload)))
        except PayloadMemoryFull:
            raise ProblemError(OVERLOADED) from None
        finally:
            self._waiting_payloads.release(len(payload), tenant)

    async def preview(self, tenant: str, schema: bytes, payload: bytes) -> Sequence[FieldError]:
        """Validate a payload of up to 1 MiB as `validate` does, on the worker for previews."""
        return _field_errors(await self._submit(tenant, tenant, ValidatePayload(schema, payload), is_preview=True))

    async def check_example(self, tenant: str, schema: bytes, example: bytes) -> Sequence[str]:
        """Return the JSON Pointers at which a schema rejects a catalog example. Raises `ProblemError` (`overloaded`).

        The schema need not have passed `check_schema`. If it is invalid or too slow, it rejects the whole example.
        """
        digest = hashlib.sha256(schema + b"\0" + example).digest()
        if digest not in self._example_errors:
            try:
                checked = await self.check_schema(tenant, schema, is_stored=True, is_preview=True)
                is_usable = isinstance(checked, AcceptedSchema)
                pointers = [each.pointer for each in await self.preview(tenant, schema, example)] if is_usable else [""]
            except ValidationLimitExceeded:
                pointers = [""]
            if len(self._example_errors) >= _MAX_CACHED_EXAMPLES:
                del self._example_errors[next(iter(self._example_errors))]
            self._example_errors[digest] = [each[:_MAX_POINTER_LENGTH] for each in pointers[:_MAX_EXAMPLE_ERRORS]]
        return self._example_errors[digest]

    async def close(self) -> None:
        """Stop the workers. A later request starts them again."""
        await self._main_worker.close()
        await self._slow_worker.close()
        await self._preview_worker.close()

    async def _submit(
        self, tenant: str, owner: str, request: WorkerRequest, *, is_preview: bool = False
    ) -> WorkerResult:
        """Run a request on the right worker. It waits in line as `tenant`, but probation applies to `owner`."""
        try:
            if is_preview:
                async with self._preview_worker.acquire(tenant):
                    return (await self._preview_worker.call(request)).result
            if owner not in self._probation:
                async with self._main_worker.acquire(tenant):
                    # The owner may have had a slow request while this one was waiting.
                    if owner not in self._probation:
                        return await self._call_and_track(self._main_worker, owner, request)
            async with self._slow_worker.acquire(tenant):
                return await self._call_and_track(self._slow_worker, owner, request)
        except LimitExceeded:
            raise ValidationLimitExceeded from None
        except WorkerUnavailable:
            raise ProblemError(OVERLOADED) from None

    async def _call_and_track(
        self, validator: Worker[WorkerResponse], owner: str, request: WorkerRequest
    ) -> WorkerResult:
        """Run a request. A slow one puts `owner` on probation, and a fast one counts toward ending that."""
        try:
            response = await validator.call(request)
        except LimitExceeded, WorkerTimedOut:
            self._probation.record(owner, add=True)
            raise
        self._probation.record(owner, add=response.seconds > self._limits.long_seconds)
        return response.result


@asynccontextmanager
async def validator_pool(limits: WorkerLimits = DEFAULT_LIMITS) -> AsyncIterator[ValidatorPool]:
    pool = ValidatorPool(limits)
    try:
        yield pool
    finally:
        await pool.close()


def _log_loss(detail: str, is_retry: bool) -> None:
    """Log that a worker process was lost during a request. `is_retry` means that it was the request's second try."""
    if is_retry:
        logger.error("schema_judge_lost_again", extra={"fields": {"detail": detail}})
    else:
        logger.warning("schema_judge_lost", extra={"fields": {"detail": detail}})


def _field_errors(result: WorkerResult) -> Sequence[FieldError]:
    match result:
        case ErrorsFound(errors):
            return [FieldError(pointer, detail) for pointer, detail in errors]
        case WorkerError(traceback):
            raise RuntimeError(f"unexpected error in the schema validator:\n{traceback}")
        case SchemaAccepted():
            raise RuntimeError("the schema validator returned the wrong type of response")
