"""Run a dispatcher on the test's event loop, with a real database and real sockets."""

import asyncio
import hashlib
import math
import os
import time
from collections.abc import AsyncIterator, Callable
from contextlib import AsyncExitStack, asynccontextmanager
from dataclasses import dataclass, replace
from functools import partial
from typing import Any
from uuid import UUID

import asyncpg

from relay.broker import Broker
from relay.dispatcher import (
    BrokerDependencies,
    ClaimConfig,
    Dispatcher,
    DispatcherConfig,
    DispatcherStores,
    EndpointCache,
    InFlightDelivery,
)
from relay.domain import ids
from relay.domain.auth.secret import Secret
from relay.domain.delivery.backoff import DEFAULT, RetryPolicy
from relay.domain.egress.policy import EgressPolicy
from relay.domain.endpoints.config import EndpointConfig, SignatureProfile
from relay.domain.endpoints.destination import Destination
from relay.domain.events.envelope import Envelope
from relay.domain.events.operational import NOTICE_TYPE, OPERATIONAL_SOURCE
from relay.domain.runtime import Runtime
from relay.domain.telemetry.events import Listener, Loop, LoopSucceeded, TelemetryEvent
from relay.net import HttpSender, ResolverLimits, SendLimits
from relay.net.dialer import Dialer
from relay.store.db.database import CommitMode, Database
from relay.store.encryption.vault import Vault, new_key
from relay.store.endpoints.config import EndpointStore
from relay.store.endpoints.destinations import Destinations
from relay.store.journal.append import Journal, NewEvent
from relay.store.maintenance.health import HealthStore
from relay.store.queue.announcements import PublisherElection
from relay.store.queue.deliveries import Queue
from relay.store.queue.limits import DEFAULT_LIMITS, QueueLimits
from relay.store.queue.wakeups import WakeupListener, WakeupSender
from relay.store.receipts.receipts import DeliveryView, ReceiptReader, ReceiptView
from relay.transports.interface import Platforms, PreparedDestination
from relay.transports.registry import prepare, transport_for_url
from tests.support.deliveries import PAYLOAD, new_id
from tests.support.reused_database import Pools
from tests.support.runtime import EventRecorder, real_runtime
from tests.support.servers.scripted_dns import scripted_resolver

TENANT = "acct_default"
SECRET = "whsec_" + "A" * 43 + "="
PERMISSIVE_POLICY = EgressPolicy(allow_private=True, require_https=False, allowed_ports=None)
DEFAULT_PLATFORMS = Platforms()
LONG_TIMEOUT_SECONDS = 40.0
"""Send timeout that is longer than any test waits, even on a slow machine, and shorter than the lease. A request that a
test holds open therefore stays in flight.
"""
LONG_TIMEOUTS = SendLimits(
    connect_seconds=LONG_TIMEOUT_SECONDS,
    silence_seconds=LONG_TIMEOUT_SECONDS,
    stall_seconds=math.inf,
    resolver=ResolverLimits(timeout_seconds=LONG_TIMEOUT_SECONDS),
)
DEADLINE = 30.0
RETRY = replace(DEFAULT, base_seconds=0.05, max_seconds=0.1, jitter=0.0)
TUNING = DispatcherConfig(
    claim=ClaimConfig(batch=100, lease_seconds=60.0, poll_seconds=0.5),
    concurrency=32,
    max_payload_bytes=1 << 20,
    heartbeat_seconds=5.0,
    drain_seconds=5.0,
)

ESSENTIAL_LOOPS = frozenset({Loop.HEARTBEAT, Loop.REAPER, Loop.RECONCILER})


class DispatchHarness:
    """A database with helpers to create endpoints and events, run dispatchers, and inspect the results.

    Without `housekeeping`, its dispatchers do not maintain partitions, prune, expire, roll up or measure the queue.
    With `pools`, they borrow connection pools instead of opening their own.
    """

    def __init__(self, dsn: str, database: Database, *, housekeeping: bool = True, pools: Pools | None = None) -> None:
        self._pools = pools
        self.housekeeping = housekeeping
        self.dsn = dsn
        self.database = database
        self.vault = Vault([new_key()])
        self.endpoints = EndpointStore(database, self.vault)
        self.receipts = ReceiptReader(database)
        self.queue = Queue(database, database)
        self.recorder = EventRecorder()

    async def endpoint(self, url: str, *, tenant: str = TENANT, **config: Any) -> UUID:
        """Create an endpoint, and mark it as having responded before.

        It has no effective rate limit unless `config` sets one. `config` may also include `secret`.
        """
        secret = config.pop("secret", SECRET)
        rate = {"rate_per_second": 100_000, "burst": 100_000}
        fields = {"name": f"n-{os.urandom(4).hex()}", "url": url, **rate, **config}
        created = await self.endpoints.create(
            tenant, new_id(), EndpointConfig(**fields), secret_id=new_id(), secret=Secret(secret)
        )
        await self.execute("update endpoint_state set answered_at = now() where endpoint_id = $1", created.id)
        return created.id

    async def event(self, *endpoints: UUID, payload: bytes = PAYLOAD) -> UUID:
        """Append one event for these endpoints, wake the dispatchers, and return the receipt id."""
        return (await self.events(1, *endpoints, payload=payload))[0]

    async def events(self, count: int, *endpoints: UUID, payload: bytes = PAYLOAD, tenant: str = TENANT) -> list[UUID]:
        """Append several events in one transaction, wake the dispatchers, and return the receipt ids."""
        receipts = await self.append(self.database, count, *endpoints, payload=payload, tenant=tenant)
        await WakeupSender(self.database).send(endpoints)
        return receipts

    async def notice(self, endpoint: UUID, source: str = OPERATIONAL_SOURCE) -> UUID:
        """Append an event of the notices' type, without waking the dispatchers."""
        snapshot = await self.endpoints.snapshot()
        addition = _addition((endpoint,), PAYLOAD, TENANT, snapshot.partitions[TENANT], NOTICE_TYPE, source)
        await Journal(self.database, key_retention_seconds=60).append(snapshot.versions, [addition])
        return addition.envelope.receipt_id

    async def append(
        self, database: Database, count: int, *endpoints: UUID, payload: bytes = PAYLOAD, tenant: str = TENANT
    ) -> list[UUID]:
        """Append events through the given pool, without waking the dispatchers."""
        snapshot = await self.endpoints.snapshot()
        group = [_addition(endpoints, payload, tenant, snapshot.partitions[tenant]) for _ in range(count)]
        await Journal(database, key_retention_seconds=60).append(snapshot.versions, group)
        return [addition.envelope.receipt_id for addition in group]

    async def receipt(self, receipt: UUID) -> ReceiptView:
        view = await self.receipts.get(TENANT, receipt)
        assert view is not None
        return view

    async def delivery(self, receipt: UUID) -> DeliveryView:
        """Return the receipt's only delivery."""
        (delivery,) = (await self.receipt(receipt)).deliveries
        return delivery

    async def chat(self, url: str, **config: Any) -> UUID:
        """Create a chat endpoint. Pass its token as `secret`."""
        fields = {"transport": transport_for_url(url), "signature": SignatureProfile.NONE, **config}
        return await self.endpoint(url, **fields)

    async def execute(self, sql: str, *arguments: object) -> None:
        """Run SQL directly, bypassing the store."""
        async with self.database.connection() as connection:
            await connection.execute(sql, *arguments)

    async def advance_time(self, seconds: float) -> None:
        """Simulate elapsed time for pending deliveries and blocked endpoints, and wake the dispatchers."""
        await self.execute(
            "update deliveries set due_at = due_at - $1::float8 * interval '1 second',"
            " generation_started_at = generation_started_at - $1::float8 * interval '1 second'"
            " where status = 'pending'",
            seconds,
        )
        await self.execute(
            "update endpoint_state set held_until = held_until - $1::float8 * interval '1 second',"
            " cooldown_until = cooldown_until - $1::float8 * interval '1 second'",
            seconds,
        )
        await WakeupSender(self.database).send()

    async def terminate_connections(self, name: str) -> None:
        """Terminate every connection with this `application_name`."""
        connection = await asyncpg.connect(self.dsn)
        try:
            await connection.execute(
                "select pg_terminate_backend(pid) from pg_stat_activity"
                " where application_name = $1 and datname = current_database()",
                name,
            )
        finally:
            await connection.close()

    @asynccontextmanager
    async def dispatching(
        self,
        tuning: DispatcherConfig = TUNING,
        *,
        policy: EgressPolicy = PERMISSIVE_POLICY,
        platforms: Platforms | Callable[[Destination], Platforms] = DEFAULT_PLATFORMS,
        emit: Listener | None = None,
        limits: SendLimits = LONG_TIMEOUTS,
        timeout_seconds: float = LONG_TIMEOUT_SECONDS,
        retry: RetryPolicy = RETRY,
        runtime: Runtime | None = None,
        gates: QueueLimits = DEFAULT_LIMITS,
        broker: Broker | None = None,
        database_timeout: float | None = None,
    ) -> AsyncIterator[RunningDispatcher]:
        """Run a dispatcher inside the block, and stop it gracefully on exit.

        `database_timeout` limits its database calls. `platforms` is either one value or a function of the destination.
        `timeout_seconds` limits each send, unless the endpoint overrides it. Hostnames do not resolve unless `limits`
        names a scripted resolver.
        """
        connecting = {} if database_timeout is None else {"connect_seconds": database_timeout}
        listening = {} if database_timeout is None else {**connecting, "ping_timeout_seconds": database_timeout}
        measuring = {} if database_timeout is None else {"measuring_seconds": database_timeout}
        pools = AsyncExitStack()

        async def connect(**options: Any) -> Database:
            opened = await Database.connect(self.dsn, timeout=database_timeout, **connecting, **options)
            pools.push_async_callback(opened.close)
            return opened

        async def borrow(**options: Any) -> Database:
            if self._pools is None or database_timeout is not None:
                return await connect(**options)
            return await pools.enter_async_context(self._pools.borrow(**options))

        claims = await borrow(name="claims", size=1, commits=CommitMode.LAZY)
        records = await borrow(name="records", size=3)
        # This pool is never reused, because its session holds the publisher's lock.
        announces = None if broker is None else await connect(name="announces", size=1)
        stop = asyncio.Event()
        destinations = Destinations(records, self.vault, default_retry=retry)
        with scripted_resolver(limits) as scripted:
            dispatcher = Dispatcher(
                process=new_id(),
                stores=DispatcherStores(
                    Queue(claims, records, gates),
                    HealthStore(records, **measuring),
                    WakeupListener(self.dsn, name="wake-ups", quiet_seconds=tuning.quiet_seconds, **listening),
                    destinations,
                    records,
                    records,
                    records,
                    None if broker is None else BrokerDependencies(broker, PublisherElection(announces, gates)),
                ),
                endpoint_cache=EndpointCache(destinations, partial(_prepare_destination, platforms, timeout_seconds)),
                make_sender=partial(_sender, policy, scripted),
                dialer=make_dialer(policy, scripted),
                config=tuning
                if self.housekeeping
                else replace(tuning, expiry_wait_seconds=0.0, maintenance=ESSENTIAL_LOOPS),
                runtime=runtime or real_runtime(),
                emit=emit or self.recorder,
            )
            task = asyncio.create_task(dispatcher.run(stop))
            try:
                yield RunningDispatcher(stop, task, dispatcher)
            finally:
                stop.set()
                async with pools:
                    await asyncio.wait_for(task, 30)

    async def until(self, condition: Callable[[], bool], timeout: float = DEADLINE) -> None:
        """Wait until the condition is true, checking after each telemetry event. Raises `TimeoutError`."""
        await self.recorder.until(condition, timeout)

    async def wait_for_rounds(self, loop, count):
        """Return once a loop has succeeded `count` more times."""

        def rounds():
            return sum(each.loop is loop for each in self.emitted(LoopSucceeded))

        target = rounds() + count
        await self.until(lambda: rounds() >= target)

    def emitted(self, kind: type[TelemetryEvent]) -> list[Any]:
        """Return the telemetry events of one type that were emitted so far."""
        return self.recorder.of_type(kind)


@dataclass(frozen=True, slots=True)
class RunningDispatcher:
    """A running dispatcher. To stop it, set `stop` and await `task`."""

    stop: asyncio.Event
    task: asyncio.Task[None]
    dispatcher: Dispatcher


def _prepare_destination(
    platforms: Platforms | Callable[[Destination], Platforms], timeout_seconds: float, destination: Destination
) -> PreparedDestination:
    chosen = platforms if isinstance(platforms, Platforms) else platforms(destination)
    return prepare(destination, user_agent="Relay/test", timeout_seconds=timeout_seconds, platforms=chosen)


def make_dialer(policy: EgressPolicy, limits: SendLimits) -> Dialer:
    def fail(message: str, error: BaseException) -> None:
        raise AssertionError(message) from error

    return Dialer(policy=policy, limits=limits, clock=time.monotonic, on_error=fail)


def _sender(policy: EgressPolicy, limits: SendLimits, deliver: Any) -> HttpSender[InFlightDelivery]:
    return HttpSender(policy=policy, limits=limits, clock=time.monotonic, on_results=deliver)


def _addition(
    endpoints: tuple[UUID, ...],
    payload: bytes,
    tenant: str,
    partition: int,
    event_type: str = "order.paid",
    source: str = "anonymous",
) -> NewEvent:
    receipt = new_id()
    envelope = Envelope(
        receipt_id=receipt,
        event_id=ids.write(ids.EVENT, receipt),
        type=event_type,
        schema=None,
        tenant=tenant,
        source=source,
        received_at=real_runtime().now(),
        content_type="application/json",
        payload=payload,
        payload_sha256=hashlib.sha256(payload).digest(),
    )
    fan_out = tuple((ids.delivery_id(receipt, os.urandom(ids.SIBLING_BYTES)), endpoint) for endpoint in endpoints)
    return NewEvent(envelope, partition, None, fan_out)
