"""Check and run transformation scripts in confined child processes.

Scripts are spread over four workers, so that slow ones do not delay the others:

- The quick worker gives a call a few milliseconds. A call that needs more starts again on one of the next two.
- The slow worker runs "proven" scripts, which have recently finished a longer call within the limits.
- The trial worker runs the longer calls of other scripts.
- The runaway worker runs scripts that recently exceeded a limit, where they delay only each other.
"""

import logging
from codecs import BOM_UTF8
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from dataclasses import replace
from functools import cache
from importlib.util import find_spec

import msgspec

from relay.domain.transformations.event import describe_event
from relay.domain.transformations.output import check_output, clean_message
from relay.domain.transformations.params import params_for
from relay.domain.transformations.script import (
    MAX_CPU_SECONDS,
    MAX_LOG_LINES,
    OUT_OF_MEMORY,
    OUT_OF_TIME,
    FailureKind,
    Script,
    ScriptFailure,
    ScriptInput,
    ScriptResult,
)
from relay.sandbox.javascript.messages import Call, Request, Response
from relay.sandbox.workers import (
    SLOW_WORKER_NICENESS,
    LimitExceeded,
    Probation,
    Program,
    Worker,
    WorkerBusy,
    WorkerLimits,
    WorkerTimedOut,
)

DEFAULT_LIMITS = WorkerLimits(max_waiting=1000, long_seconds=0.01, probation_requests=10, answering_seconds=10.0)

_HUGE_PAYLOAD_BYTES = 8 * 1024 * 1024
_MAX_QUICK_PAYLOAD_BYTES = 128 * 1024
_PROVEN_CALLS = 10_000
"""The number of calls for which a script may use the slow worker after it finishes a slow call."""
_NO_ENGINE = ScriptFailure(FailureKind.UNSUPPORTED, "Transformations need quickjs-ng. Install it, and restart Relay.")

logger = logging.getLogger(__name__)


class ScriptPool:
    """A process's script workers. Each starts on first use.

    Tenants take turns at each worker. Pass the endpoint's own tenant as `tenant`, not its organization, so that each
    customer gets a turn. Scripts that customers wrote have their own four workers.

    A script's failure is a result. A lost worker raises `WorkerUnavailable`, and a full queue raises its subclass
    `WorkerBusy`. `max_slow_waiting` replaces `limits.max_waiting` at every worker except the quick one.
    """

    def __init__(self, limits: WorkerLimits = DEFAULT_LIMITS, *, max_slow_waiting: int | None = None) -> None:
        slow_limits = replace(limits, max_waiting=max_slow_waiting or limits.max_waiting)
        self._for_organizations = _WorkerGroup(limits, slow_limits)
        self._for_customers = _WorkerGroup(limits, slow_limits)
        self._is_confined: bool | None = None

    async def check(self, tenant: str, code: str, *, by_customer: bool = False) -> ScriptFailure | None:
        """Run a script's top level, and check that it declares a handler."""
        response = await self._submit(tenant, Script(code, by_customer=by_customer), None)
        return _failure(response)

    async def run(
        self, tenant: str, script: Script, given: ScriptInput, *, max_body_bytes: int, is_preview: bool = False
    ) -> ScriptResult:
        """Call a script's handler, and validate its output. Only a preview gets all warnings."""
        params = params_for(script, given.params)
        if isinstance(params, ScriptFailure):
            return ScriptResult(params)
        webhook = {
            "method": given.method,
            "url": given.url,
            "eventType": given.event_type,
            "env": dict(sorted(script.variables.items())),
            "headers": {},
            "cancel": False,
            "transformationsParams": msgspec.Raw(params),
            "event": describe_event(given),
        }
        if given.platform:
            webhook["platform"] = given.platform
        now_ms = int(given.now.replace(microsecond=0).timestamp()) * 1000 + given.now.microsecond // 1000
        payload = given.payload.removeprefix(BOM_UTF8)
        call = Call(msgspec.json.encode(webhook), payload, now_ms, given.seed, max_body_bytes, is_preview)
        response = await self._submit(tenant, script, call)
        outcome = _failure(response) or check_output(
            given, response.properties, response.body, max_body_bytes=max_body_bytes
        )
        return ScriptResult(outcome, _clean_lines(response.logs), _clean_lines(response.warnings))

    def free_places(self, tenant: str) -> int:
        """Return how many more of the tenant's calls can wait, whichever worker they need."""
        workers = (*self._for_organizations.workers, *self._for_customers.workers)
        return min(worker.free_places(tenant) for worker in workers)

    async def is_confined(self) -> bool:
        """Return whether this system can confine workers. The first call starts one to find out."""
        if self._is_confined is None:
            self._is_confined = await self.check("", "function handler() {}", by_customer=True) is None
        return self._is_confined

    async def close(self) -> None:
        """Stop the workers. A later request starts them again."""
        await self._for_organizations.close()
        await self._for_customers.close()

    async def _submit(self, tenant: str, script: Script, call: Call | None) -> Response:
        if not _has_engine():
            return Response(failure=_NO_ENGINE)
        workers = self._for_customers if script.by_customer else self._for_organizations
        # A lone surrogate becomes its JavaScript escape.
        code = script.code.encode(errors="backslashreplace")
        return await workers.submit(tenant, Request(code, call, needs_confinement=script.by_customer))


class _WorkerGroup:
    """Four workers, and the recent history that assigns scripts to them."""

    def __init__(self, limits: WorkerLimits, slow_limits: WorkerLimits) -> None:
        program = Program("relay.sandbox.javascript.worker", msgspec.msgpack.Decoder(Response).decode, _log_loss)
        self._quick_seconds = limits.long_seconds
        self._quick_worker = Worker(program, limits, has_spare=True)
        self._trial_worker = Worker(program, slow_limits)
        self._slow_worker = Worker(program, slow_limits)
        self._runaway_worker = Worker(program, slow_limits, niceness=SLOW_WORKER_NICENESS)
        self.workers = (self._quick_worker, self._trial_worker, self._slow_worker, self._runaway_worker)
        # These are sets of scripts. A script leaves a set after a number of calls that do not add it again.
        self._too_slow_for_quick = Probation(limits.probation_requests)
        self._proven = Probation(_PROVEN_CALLS)
        self._runaway = Probation(limits.probation_requests)

    async def submit(self, tenant: str, request: Request) -> Response:
        """Run a request on the right worker. If it exceeds the quick worker's limits, run it again on another."""
        script = (tenant, hash(request.code))
        needs_time = request.call is not None and len(request.call.payload) > _MAX_QUICK_PAYLOAD_BYTES
        while True:
            worker = self._choose(script, needs_time)
            on_quick_worker = worker is self._quick_worker
            async with worker.acquire(tenant):
                if worker is not self._runaway_worker and self._is_demoted(script, on_quick_worker):
                    continue  # Another call of the script was slow while this one was waiting.
                cpu_seconds = self._quick_seconds if on_quick_worker else MAX_CPU_SECONDS
                try:
                    response = await _call(worker, request, cpu_seconds)
                except WorkerTimedOut:
                    if worker is self._runaway_worker:  # Its low priority lets a busy machine starve it.
                        raise WorkerBusy("the low-priority worker got no CPU time") from None
                    raise
            hit_limit = response.failure is not None and response.failure.is_limit
            self._too_slow_for_quick.record(script, add=hit_limit or response.seconds > self._quick_seconds)
            if on_quick_worker and hit_limit:
                needs_time = True
                continue
            finished_long_call = not on_quick_worker and not hit_limit
            self._proven.record(script, add=finished_long_call)
            self._runaway.record(script, add=hit_limit)
            return response

    async def close(self) -> None:
        for worker in self.workers:
            await worker.close()

    def _choose(self, script: tuple[str, int], needs_time: bool) -> Worker[Response]:
        if script in self._runaway:
            return self._runaway_worker
        if needs_time or script in self._too_slow_for_quick:
            return self._slow_worker if script in self._proven else self._trial_worker
        return self._quick_worker

    def _is_demoted(self, script: tuple[str, int], on_quick_worker: bool) -> bool:
        """Return whether the script now belongs on a slower worker than the one that it has waited for."""
        return script in (self._too_slow_for_quick if on_quick_worker else self._runaway)


@asynccontextmanager
async def script_pool(limits: WorkerLimits = DEFAULT_LIMITS) -> AsyncIterator[ScriptPool]:
    pool = ScriptPool(limits)
    try:
        yield pool
    finally:
        await pool.close()


@cache
def _has_engine() -> bool:
    return find_spec("quickjs") is not None


async def _call(worker: Worker[Response], request: Request, seconds: float) -> Response:
    try:
        response = await worker.call(msgspec.structs.replace(request, seconds=seconds))
    except LimitExceeded as error:
        return Response(failure=OUT_OF_MEMORY if error.is_crash else OUT_OF_TIME)
    if request.call is not None and len(request.call.payload) > _HUGE_PAYLOAD_BYTES:
        await worker.free_memory()
    return response


def _clean_lines(lines: tuple[str, ...]) -> tuple[str, ...]:
    return tuple(map(clean_message, lines[:MAX_LOG_LINES]))


def _failure(response: Response) -> ScriptFailure | None:
    failure = response.failure
    if failure is None:
        return None
    return ScriptFailure(failure.kind, clean_message(failure.message), failure.line)


def _log_loss(detail: str, _is_retry: bool) -> None:
    logger.warning("script_worker_lost", extra={"fields": {"detail": detail}})
