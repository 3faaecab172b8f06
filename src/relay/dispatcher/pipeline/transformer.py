"""Run endpoints' scripts on claimed deliveries, before the executor signs and sends them.

A delivery is "admitted" once it has its concurrency slots, and it keeps them while it waits here. It returns to its
queue if the rest of its lease becomes too short for the request. Only a few of a tenant's deliveries may wait for a
slow script. The others also return to their queues, which is not a failure.

Every attempt runs the endpoint's current script, and its run is stored before anything is sent. After an error, the
delivery is requeued or dead-lettered. It is never sent untransformed.

A customer's chat without an enabled script uses its organization's `chat_transformation`, the "shared" script. That is
read for each claim and never cached, because it can change without a change to the endpoint.
"""

import asyncio
from collections import OrderedDict
from collections.abc import AsyncIterator, Awaitable, Callable, Collection, Coroutine, Sequence
from contextlib import asynccontextmanager
from dataclasses import replace
from functools import partial
from uuid import UUID
from weakref import WeakValueDictionary

from relay.dispatcher.pipeline.executor import Executor
from relay.dispatcher.pipeline.in_flight import InFlightDelivery
from relay.dispatcher.pipeline.script_waits import ScriptWaits
from relay.dispatcher.pipeline.send_pacer import SendPacer
from relay.domain.delivery.internal_failure import describe_exception
from relay.domain.delivery.lifecycle import DeadReason
from relay.domain.delivery.outcome import HandBackReason
from relay.domain.delivery.request import SendResult
from relay.domain.egress.policy import EgressPolicy
from relay.domain.endpoints.destination import Destination
from relay.domain.events.operational import NOTICE_TYPE
from relay.domain.events.routing import TEST_EVENT_TYPE
from relay.domain.events.size_limit import size_limit
from relay.domain.runtime import Runtime
from relay.domain.transformations.output import chooses_url, hide_from_customer, restrict_to_public
from relay.domain.transformations.runs import SHARED_REVISION, ScriptRun, describe_run, find_run
from relay.domain.transformations.script import PLACEHOLDER_CODE, Script, ScriptFailure, ScriptOutcome, Transformed
from relay.portability.resources import max_json_values
from relay.sandbox.scripts import ScriptPool
from relay.sandbox.workers import WorkerBusy, WorkerUnavailable
from relay.store.db.errors import PayloadMemoryFull, StoreUnavailable
from relay.store.encryption.vault import DecryptionFailed
from relay.store.endpoints.destinations import Destinations
from relay.store.journal import payload_memory
from relay.store.queue.script_runs import ScriptRuns
from relay.transports.transformed import TransformedDestination, message_redactor, script_input, with_chat_message

REQUEUE_DELAY_SECONDS = 1.0

MAX_SLOW_WAITING = 8
"""How many of a tenant's deliveries can hold a slot while they wait for one of the workers for slow scripts."""

MAX_ERROR_LENGTH = 450
"""The length at which a script's error message is cut, so that its line number still fits in `last_error`."""

_RELAYS_OWN_TYPES = (NOTICE_TYPE, TEST_EVENT_TYPE)
"""A shared script is written for the organization's payloads, so it does not run for these."""


class Transformer:
    """Transforms one process's deliveries in the background. It calls `on_settled` when it may have freed a slot."""

    def __init__(
        self,
        *,
        executor: Executor,
        runs: ScriptRuns,
        destinations: Destinations,
        egress: EgressPolicy,
        max_payload_bytes: int,
        runtime: Runtime,
        on_settled: Callable[[], None],
        notify_due: Callable[[Collection[UUID]], None],
    ) -> None:
        self._executor = executor
        self._runs = runs
        self._destinations = destinations
        self._egress = egress
        self._max_payload_bytes = max_payload_bytes
        self._runtime = runtime
        self._on_settled = on_settled
        self._pool = ScriptPool(max_slow_waiting=MAX_SLOW_WAITING)
        self._queues = executor.in_flight.queues
        self._waits = ScriptWaits(
            self._queues, free_places=self._pool.free_places, notify_due=notify_due, runtime=runtime
        )
        self._scripts = ScriptCache(destinations.script)
        self._pacer = SendPacer()
        self._tasks: set[asyncio.Task[None]] = set()
        self._waiting: set[InFlightDelivery] = set()

    def submit(self, deliveries: Sequence[InFlightDelivery]) -> None:
        """Take over admitted deliveries whose endpoint has or had a script, or is a customer's chat."""
        self._waiting.update(deliveries)
        self._start(self._read_runs(deliveries))

    async def close(self) -> None:
        """Release the deliveries that are still waiting, and stop the workers."""
        for task in self._tasks:
            task.cancel()
        if self._tasks:
            await asyncio.wait(self._tasks)
        for delivery in self._waiting:
            self._executor.release(delivery, HandBackReason.DRAINING)
        await self._pool.close()

    def _start(self, work: Coroutine[None, None, None]) -> None:
        task = asyncio.create_task(work)
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)

    async def _read_runs(self, deliveries: Sequence[InFlightDelivery]) -> None:
        """Read the deliveries' earlier script runs and shared scripts, and then start a task for each delivery."""
        organizations = {name for delivery in deliveries if (name := delivery.endpoint.script_organization)}
        try:
            async with asyncio.timeout(max(map(self._spare_seconds, deliveries))):
                runs = await self._runs.read([delivery.claimed.id for delivery in deliveries])
                shared_scripts = await self._destinations.shared_scripts(organizations)
        except Exception as error:  # noqa: BLE001 - the slots must be freed after any error
            for delivery in deliveries:
                self._requeue(delivery, error)
            self._waiting.difference_update(deliveries)
            self._on_settled()
            return
        for delivery in deliveries:
            claimed = delivery.claimed
            previous = find_run(runs.get(claimed.id, ()), generation=claimed.generation, attempt=claimed.attempt)
            organization = delivery.endpoint.script_organization
            shared = (
                shared_scripts.get(organization) if organization and claimed.type not in _RELAYS_OWN_TYPES else None
            )
            self._start(self._process(delivery, previous, shared))

    async def _process(self, delivery: InFlightDelivery, previous: ScriptRun | None, shared: Script | None) -> None:
        try:
            if not self._executor.reject_unsendable(delivery, self._runtime.monotonic()):
                size = len(delivery.claimed.payload)
                memory_reservation = payload_memory.turn(delivery.endpoint.tenant, size, payload_memory.SANDBOX_WEIGHT)
                async with asyncio.timeout(self._spare_seconds(delivery)), memory_reservation:
                    await self._transform(delivery, previous, shared)
            if not delivery.is_finished:
                await self._send_within_rate_limit(delivery)
        except Exception as error:  # noqa: BLE001 - the slots must be freed after any error
            self._requeue(delivery, error)
        self._waiting.discard(delivery)
        if delivery.is_finished:
            self._on_settled()

    async def _transform(self, delivery: InFlightDelivery, previous: ScriptRun | None, shared: Script | None) -> None:
        """Run the script and store the run. Finish the delivery if it must not be sent.

        `previous` is the delivery's last run, if any.
        """
        claimed, destination = delivery.claimed, delivery.endpoint.scripted
        assert destination is not None, "only endpoints with a script are submitted"
        revision = destination.transformation_revision
        script = None if revision is None else await self._scripts.get(destination, revision)
        if revision is not None and script is None:
            detail = f"revision {revision} of the script is no longer stored"
            self._executor.dead_letter(delivery, DeadReason.TRANSFORMATION_FAILED, detail)
            return
        # The placeholder means that the Svix-compatible API set up a transformation without code.
        if revision is None or script is None or script.code == PLACEHOLDER_CODE:
            script, revision = shared, SHARED_REVISION
        if script is None:
            await self._end_previous_run(delivery, previous)
            return
        given = script_input(destination, claimed, max_json_values())
        limit = size_limit(claimed.forwarded, self._max_payload_bytes)
        run_script = partial(self._pool.run, destination.tenant, script, max_body_bytes=limit)
        result = await run_script(given)
        outcome = result.outcome
        if destination.organization:  # The endpoint is a customer's.
            outcome = hide_from_customer(script, given, outcome)
        if script.by_customer and chooses_url(outcome, given) and await self._is_restricted(destination, revision):
            outcome = restrict_to_public(outcome, self._egress)
        outcome = await with_chat_message(destination.transport, script, given, outcome, run_script)
        run = describe_run(outcome, generation=claimed.generation, attempt=claimed.attempt, revision=revision)
        if isinstance(outcome, Transformed) and not self._executor.in_flight.replace_payload(delivery, outcome.body):
            self._executor.release(delivery, HandBackReason.MEMORY, REQUEUE_DELAY_SECONDS)
            return
        is_stored = run.repeats(previous) or await self._runs.add(delivery.lease, run)
        if is_stored:
            self._apply(delivery, destination, script, outcome)
        else:  # The lease was lost.
            self._executor.release(delivery, HandBackReason.LEASE)

    async def _end_previous_run(self, delivery: InFlightDelivery, previous: ScriptRun | None) -> None:
        """Record that the previous run does not describe this attempt. Release the delivery if its lease was lost."""
        if previous and not await self._runs.add(delivery.lease, previous.ending_at(delivery.claimed.attempt)):
            self._executor.release(delivery, HandBackReason.LEASE)

    async def _send_within_rate_limit(self, delivery: InFlightDelivery) -> None:
        endpoint, now = delivery.endpoint, self._runtime.monotonic()
        wait = self._pacer.reserve(endpoint.endpoint_id, endpoint.options, now, max_wait=self._spare_seconds(delivery))
        if wait:
            await self._runtime.sleep(wait)
        self._executor.send([delivery])

    async def _is_restricted(self, destination: Destination, revision: int) -> bool:
        """Return whether a customer's script may choose only public addresses.

        This is not cached, because a customer's restrictions can change without a change to the endpoint.
        """
        if destination.public_only:
            return True
        async with self._scripts.turn(destination.tenant):
            return await self._destinations.has_restricted_author(destination.endpoint_id, revision)

    def _apply(
        self, delivery: InFlightDelivery, destination: Destination, script: Script, outcome: ScriptOutcome
    ) -> None:
        """Prepare, dead-letter or cancel the delivery, depending on the script's outcome."""
        prepared = delivery.endpoint.prepared
        if isinstance(outcome, Transformed):
            transformed = TransformedDestination(destination, prepared, script, outcome)
            delivery.endpoint = replace(delivery.endpoint, prepared=transformed)
        elif isinstance(outcome, ScriptFailure):
            # The message may quote a variable or a token in the URL, which its readers may not be allowed to see.
            message = message_redactor(script, script_input(destination, delivery.claimed)).redact(outcome.message)
            redacted = prepared.read(SendResult(detail=message))
            if outcome.is_limit and delivery.queue is not None:
                # Like a receiver that hangs, a runaway script may use only the slots for failing endpoints.
                self._queues.on_failure(delivery.queue, self._runtime.monotonic())
            failure = replace(outcome, message=redacted.detail[:MAX_ERROR_LENGTH])
            self._executor.dead_letter(delivery, DeadReason.TRANSFORMATION_FAILED, failure.description)
        else:
            self._executor.cancel(delivery)

    def _spare_seconds(self, delivery: InFlightDelivery) -> float:
        """Return how long the delivery can wait and still complete a request within its lease."""
        return delivery.lease_ends_at - delivery.endpoint.prepared.timeout_seconds - self._runtime.monotonic()

    def _requeue(self, delivery: InFlightDelivery, error: Exception) -> None:
        """Return the delivery to its queue after an error.

        A timeout, full payload memory or a busy script worker only delays it. Any other error counts as an internal
        failure, which may dead-letter the delivery.
        """
        if isinstance(error, TimeoutError):
            self._executor.release(delivery, HandBackReason.LEASE, REQUEUE_DELAY_SECONDS)
            return
        if isinstance(error, PayloadMemoryFull):
            self._executor.release(delivery, HandBackReason.MEMORY, REQUEUE_DELAY_SECONDS)
            return
        if isinstance(error, WorkerBusy):
            assert delivery.queue is not None, "only admitted deliveries are submitted"
            self._executor.release(delivery, HandBackReason.SCRIPT)
            self._start(self._waits.wait(delivery.endpoint.tenant, delivery.queue))
            return
        self._executor.in_flight.finish(delivery)
        fail = partial(self._executor.failures.add, delivery.claimed, delivery.endpoint)
        if isinstance(error, WorkerUnavailable | StoreUnavailable):
            fail(f"the transformation could not run: {error}", keep_waiting=True)
        elif isinstance(error, DecryptionFailed):
            fail(str(error))
        else:
            fail(describe_exception(error, "running the transformation"), error)


MAX_CACHED_SCRIPTS = 1000

MAX_LOADS = 2
"""How many database connections the loads can use. The others stay free for recording outcomes."""


class ScriptCache:
    """A cache whose hits never wait. Tenants take turns to load, and each loads one script at a time."""

    def __init__(self, load: Callable[[UUID, int], Awaitable[Script | None]]) -> None:
        self._load = load
        self._connections = asyncio.Semaphore(MAX_LOADS)
        self._tenant_locks: WeakValueDictionary[str, asyncio.Lock] = WeakValueDictionary()
        # Maps (endpoint, revision) to the script and the endpoint configuration for which it was loaded.
        self._scripts: OrderedDict[tuple[UUID, int], tuple[Destination, Script]] = OrderedDict()

    async def get(self, destination: Destination, revision: int) -> Script | None:
        """Return a revision, or None if it is no longer stored."""
        if script := self._find(destination, revision):
            return script
        async with self.turn(destination.tenant):
            return self._find(destination, revision) or await self._add(destination, revision)

    @asynccontextmanager
    async def turn(self, tenant: str) -> AsyncIterator[None]:
        """Wait for the tenant's turn at the database. At most one query of each other tenant goes first."""
        lock = self._tenant_locks.setdefault(tenant, asyncio.Lock())
        async with lock, self._connections:
            yield

    def _find(self, destination: Destination, revision: int) -> Script | None:
        key = destination.endpoint_id, revision
        loaded_for, script = self._scripts.pop(key, (None, None))
        # An entry is stale once its endpoint has been reloaded. A change can delete the revision, and a failover can
        # reuse its number.
        if script is None or loaded_for is not destination:
            return None
        self._scripts[key] = destination, script  # Reinsert it as the most recently used entry.
        return script

    async def _add(self, destination: Destination, revision: int) -> Script | None:
        if script := await self._load(destination.endpoint_id, revision):
            self._scripts[destination.endpoint_id, revision] = destination, script
        if len(self._scripts) > MAX_CACHED_SCRIPTS:
            self._scripts.popitem(last=False)
        return script
