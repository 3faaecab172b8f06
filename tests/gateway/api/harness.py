"""A test harness that runs the API and the ingest routes on a real database.

It wires the parts together as `relay.app` does, with real clocks.
"""

import asyncio
import json
import os
import time
from collections.abc import AsyncIterator, Awaitable, Callable, Collection, Iterable
from contextlib import aclosing, asynccontextmanager
from dataclasses import dataclass, field
from typing import Any
from uuid import UUID

import asyncpg
from fastapi import FastAPI
from starlette.types import ASGIApp

from relay.app.wiring.routers import ROUTERS
from relay.domain import ids
from relay.domain.delivery.attempt import AttemptRecord
from relay.domain.delivery.backoff import DEFAULT
from relay.domain.delivery.lifecycle import ClaimedDelivery, DeadReason, DeliveryTransition
from relay.domain.delivery.outcome import OutcomeClass
from relay.domain.delivery.request import PhaseTimings
from relay.domain.egress.policy import EgressPolicy
from relay.gateway.api import create_api
from relay.gateway.ingest import IngestAuth, IngestLimits, IngestRules, create_gateway
from relay.gateway.ingest.producer_errors import ProducerErrorRecorder
from relay.gateway.ingest.source_activity import ActivityRecorder
from relay.sandbox.pool import ValidatorPool, validator_pool
from relay.sandbox.scripts import ScriptPool, script_pool
from relay.sandbox.workers import WorkerLimits
from relay.services import EndpointLimits, ServiceDeps
from relay.store.auth.credentials import CredentialStore
from relay.store.auth.signed_requests import SignedRequests
from relay.store.catalog.schemas import SchemaStore
from relay.store.db.database import CommitMode, Database
from relay.store.dead_letters.listing import DeadLetters
from relay.store.dead_letters.redrive import RedriveStore
from relay.store.disk.forecast import DiskForecast
from relay.store.encryption.vault import Vault, new_key
from relay.store.endpoints.config import EndpointStore
from relay.store.endpoints.destinations import Destinations
from relay.store.journal.append import Journal
from relay.store.maintenance.health import HealthStore
from relay.store.maintenance.retention import DEFAULT_RETENTION
from relay.store.queue.deliveries import Queue
from relay.store.queue.wakeups import WakeupSender
from relay.store.receipts.export import ExportReader
from relay.store.receipts.receipts import ReceiptReader
from relay.store.replication.barrier import APPLICATION_NAME as BARRIER
from relay.store.replication.barrier import QuorumBarrier
from relay.store.search.cursors import SearchCursors
from relay.store.search.events import EventSearch
from relay.store.signals.signals import SignalStore
from relay.store.sources.rejections import RejectionStore
from relay.store.sources.sources import SourceStore
from relay.transports.interface import Platforms
from relay.web.auth.authenticator import Authenticator
from relay.web.auth.signature_reuse import SignatureReuseGuard
from tests.support.asgi import Reply, call
from tests.support.claiming import claim_due
from tests.support.credentials import CredentialFactory, make_authenticator
from tests.support.reused_database import Pools
from tests.support.runtime import EventRecorder, real_runtime

JSON = ("Content-Type", "application/json")
MAX_BODY_BYTES = 65_536
READY_LATE_SECONDS = 60.0
DEADLINE = 60.0
"""A timeout that must not fire, even on a busy machine."""
_VAULT_KEY = new_key()
ENDPOINTS = "/v1/endpoints"
URL = "https://example.com/hook"

Headers = Iterable[tuple[str, str]]


async def _no_request(request):
    raise AssertionError(f"the API sent a request to {request.display_url}")


def new_id() -> UUID:
    """Return a UUIDv7 for the current time."""
    return ids.uuid7(time.time_ns() // 1_000_000, os.urandom(ids.ENTROPY_BYTES))


def attempt_record(
    claimed: ClaimedDelivery,
    move: DeliveryTransition,
    outcome_class: OutcomeClass,
    *,
    status_code: int | None = 200,
    reason: str | None = None,
    dead_reason: DeadReason | None = None,
    delay_seconds: float = 0.0,
    response_headers: str | None = None,
    display_url: str = URL,
) -> AttemptRecord:
    """Build the record of an attempt at a claimed delivery."""
    return AttemptRecord(
        delivery_id=claimed.id,
        lease_token=claimed.lease_token,
        receipt_id=claimed.receipt_id,
        endpoint_id=claimed.endpoint_id,
        claimed_at=claimed.claimed_at,
        attempt=claimed.attempt,
        generation=claimed.generation,
        outcome_class=outcome_class,
        move=move,
        delay_seconds=delay_seconds,
        dead_reason=dead_reason,
        reason=reason,
        status_code=status_code,
        error_class=None,
        snippet="thanks",
        phases=PhaseTimings(wait_ms=1.0, connect_ms=2.0, send_ms=0.5, first_byte_ms=3.0, total_ms=7.0),
        display_url=display_url,
        response_headers=response_headers,
    )


class ObservedReceipts(ReceiptReader):
    """A receipt store that records the number, size and concurrency of `closed_among` polls."""

    def __init__(self, database: Database) -> None:
        super().__init__(database)
        self.polls = self.last_size = self.max_concurrent = self._concurrent = 0
        self._changed = asyncio.Event()

    async def closed_among(self, receipts: Collection[UUID]) -> set[UUID]:
        self.polls += 1
        self.last_size = len(receipts)
        self._concurrent += 1
        self.max_concurrent = max(self.max_concurrent, self._concurrent)
        self._changed.set()
        try:
            return await super().closed_among(receipts)
        finally:
            self._concurrent -= 1

    async def until(self, condition: Callable[[], bool]) -> None:
        """Wait until `condition()` is true, checking after each poll. Raise `TimeoutError` at the deadline."""
        async with asyncio.timeout(DEADLINE):
            while not condition():
                self._changed.clear()
                await self._changed.wait()


class CountingWakeups(WakeupSender):
    """A wake-up sender that counts the wake-ups it has sent."""

    def __init__(self, database: Database) -> None:
        super().__init__(database)
        self.sent = 0
        self._changed = asyncio.Event()

    async def send(self, endpoints=()) -> None:
        await super().send(endpoints)
        self.sent += 1
        self._changed.set()

    async def until_sent(self, count: int) -> None:
        """Wait until `count` wake-ups were sent. Raise `TimeoutError` at the deadline."""
        async with asyncio.timeout(DEADLINE):
            while self.sent < count:
                self._changed.clear()
                await self._changed.wait()


class DrainFlag:
    """A settable flag that says whether the process is draining."""

    def __init__(self) -> None:
        self.is_on = False

    def __call__(self) -> bool:
        return self.is_on


@dataclass(frozen=True, slots=True)
class Resources:
    """The expensive parts of a harness: its connection pools and the schema validator's processes."""

    dsn: str
    database: Database
    barrier_database: Database
    validator_pool: ValidatorPool
    scripts: ScriptPool

    @classmethod
    @asynccontextmanager
    async def borrow(
        cls, pools: Pools, sandboxes: tuple[ValidatorPool, ScriptPool], barrier_name: str = "barrier"
    ) -> AsyncIterator[Resources]:
        """Borrow the pools. Under its real name, an idle barrier would look like a running gateway to later tests."""
        async with (
            pools.borrow(name="relay-tests", size=4, timeout=DEADLINE, connect_seconds=DEADLINE) as database,
            pools.borrow(
                name=barrier_name, size=1, commits=CommitMode.SERVER_DEFAULT, connect_seconds=DEADLINE
            ) as barrier,
        ):
            yield cls(pools.dsn, database, barrier, *sandboxes)


@asynccontextmanager
async def open_sandboxes() -> AsyncIterator[tuple[ValidatorPool, ScriptPool]]:
    """Yield the pools of processes that validate schemas and run scripts."""
    limits = WorkerLimits(waiting_seconds=DEADLINE, answering_seconds=DEADLINE)
    async with validator_pool(limits) as validators, script_pool() as scripts:
        yield validators, scripts


@dataclass(frozen=True, slots=True)
class Harness:
    """One gateway process, with helpers to call it and to inspect its database."""

    dsn: str
    app: ASGIApp
    ingest: Collection[str]
    api: FastAPI
    database: Database
    destinations: Destinations
    queue: Queue
    receipts: ObservedReceipts
    wakeups: CountingWakeups
    health: HealthStore
    draining: DrainFlag
    recorder: EventRecorder
    barrier: QuorumBarrier
    credentials: CredentialFactory
    authenticator: Authenticator
    activity: ActivityRecorder
    producers: ProducerErrorRecorder
    default_headers: list[tuple[str, str]] = field(default_factory=list)
    """Headers added to every request that the helper methods send."""

    @classmethod
    @asynccontextmanager
    async def start(cls, dsn: str, **options: Any) -> AsyncIterator[Harness]:
        """Start a harness with its own connections to the database. The options are those of `using`."""
        async with (
            aclosing(Pools(dsn)) as pools,
            open_sandboxes() as sandboxes,
            Resources.borrow(pools, sandboxes, BARRIER) as resources,
            cls.using(resources, **options) as harness,
        ):
            yield harness

    @classmethod
    @asynccontextmanager
    async def using(
        cls,
        resources: Resources,
        *,
        quorum: int = 1,
        quorum_seconds: float = DEADLINE,
        max_body_bytes: int = MAX_BODY_BYTES,
    ) -> AsyncIterator[Harness]:
        """Start a harness on existing resources, and leave them open afterward."""
        dsn, database, validators = resources.dsn, resources.database, resources.validator_pool
        vault, runtime, draining, recorder = Vault([_VAULT_KEY]), real_runtime(), DrainFlag(), EventRecorder()
        endpoints = EndpointStore(database, vault)
        destinations = Destinations(database, vault, default_retry=DEFAULT)
        receipts, wakeups = ObservedReceipts(database), CountingWakeups(database)
        queue, health = Queue(database, database), HealthStore(database)
        schemas = SchemaStore(database)
        barrier = QuorumBarrier(
            resources.barrier_database, quorum=quorum, seconds=quorum_seconds, runtime=runtime, emit=recorder
        )
        await barrier.check()
        authenticator = make_authenticator(database, vault, runtime)
        gateway = create_gateway(
            journal=Journal(database, key_retention_seconds=86_400.0),
            rules=IngestRules(
                endpoints,
                schemas,
                schemas,
                validators,
                SourceStore(CredentialStore(database, vault)),
                RejectionStore(database, vault),
            ),
            senders=IngestAuth(authenticator=authenticator, requests=SignedRequests(database)),
            wakeups=wakeups,
            runtime=runtime,
            emit=recorder,
            barrier=barrier,
            limits=IngestLimits(max_body_bytes, 4 * max_body_bytes),
        )
        api = create_api(
            ServiceDeps(
                database=database,
                endpoints=endpoints,
                destinations=destinations,
                receipts=receipts,
                search=EventSearch(database),
                search_cursors=SearchCursors(vault),
                dead_letters=DeadLetters(database),
                exports=ExportReader(database, page_size=2),
                redrives=RedriveStore(database, entropy=runtime.entropy, key_retention_seconds=86_400.0),
                rejections=RejectionStore(database, vault),
                retrier=gateway.vendors.retrier,
                source_tester=gateway.vendors.events,
                queue=queue,
                signals=SignalStore(database),
                validators=validators,
                scripts=resources.scripts,
                credentials=CredentialStore(database, vault),
                authenticator=authenticator,
                health=health,
                disk=DiskForecast(database, DEFAULT_RETENTION, runtime),
                intake=health,
                barrier=barrier,
                runtime=runtime,
                emit=recorder,
                egress=EgressPolicy(),
                platforms=Platforms(),
                send_request=_no_request,
                limits=EndpointLimits(in_flight=32, max_in_flight=256, max_timeout_seconds=55.0, retry=DEFAULT),
                secret_overlap_seconds=3600.0,
                ready_late_seconds=READY_LATE_SECONDS,
                wake=gateway.wakeups.notify,
                publisher=gateway.publisher,
                is_leaving=draining,
                is_draining=draining,
                ready_check_seconds=DEADLINE,
                credential_turn_seconds=DEADLINE,
            ),
            ROUTERS,
            reuse_guard=SignatureReuseGuard(SignedRequests(database)),
            max_body_bytes=max_body_bytes,
            exposition=lambda accept: (f"text/plain; asked={accept!r}", b"relay_up 1\n"),
            version="1.2.3",
        )
        app = gateway.app(api)
        try:
            async with barrier.running():
                yield cls(
                    dsn,
                    app,
                    [*gateway.routes, gateway.vendors.handler.masked_path],
                    api,
                    database,
                    destinations,
                    queue,
                    receipts,
                    wakeups,
                    health,
                    draining,
                    recorder,
                    barrier,
                    CredentialFactory(database, vault),
                    authenticator,
                    gateway.activity,
                    gateway.producers,
                )
        finally:
            await gateway.drain(DEADLINE)

    async def get(self, path: str, *headers: tuple[str, str]) -> Reply:
        return await call(self.app, "GET", path, headers=[*self.default_headers, *headers])

    async def send(self, method: str, path: str, value: object = None) -> Reply:
        """Send a request with `value` as its JSON body, or with no body if `value` is None."""
        if value is None:
            return await call(self.app, method, path, headers=self.default_headers)
        return await call(
            self.app, method, path, headers=[*self.default_headers, JSON], body=json.dumps(value).encode()
        )

    async def race_for_endpoints[T](self, *changes: Awaitable[T]) -> list[T]:
        """Hold the endpoint row locks until all changes are blocked on them. Raise `TimeoutError` at the deadline."""
        waiting = (
            "select count(*) from pg_stat_activity where datname = current_database() and wait_event_type = 'Lock'"
        )
        async with asyncio.timeout(DEADLINE), self.database.transaction() as holder:
            await holder.execute("select from endpoints for no key update")
            racing = asyncio.gather(*changes)
            while await holder.fetchval(waiting) < len(changes):
                await holder.execute("select pg_stat_clear_snapshot()")
        return await racing

    async def create(self, **fields: object) -> Any:
        """Create an endpoint and return the response body."""
        reply = await self.send("POST", ENDPOINTS, {"url": URL, **fields})
        assert reply.status == 201, reply
        return reply.json()

    async def post_event(self, event_type: str = "invoice.paid", **headers: str) -> Any:
        """Post an event and return the 202 body."""
        request_headers = [
            JSON,
            *self.default_headers,
            *((name.replace("_", "-"), value) for name, value in headers.items()),
        ]
        body = json.dumps({"type": event_type}).encode()
        reply = await call(self.app, "POST", "/v1/events", headers=request_headers, body=body)
        assert reply.status == 202, reply
        return reply.json()

    async def post_batch(self, count: int, event_type: str = "invoice.paid") -> list[Any]:
        """Post `count` events in one batch, so that they share a millisecond, and return their results."""
        reply = await self.send("POST", "/v1/events/batch", [{"type": event_type, "payload": n} for n in range(count)])
        assert reply.status == 202, reply
        accepted: list[Any] = reply.json()["data"]
        return accepted

    async def pages(
        self, path: str, limit: int = 100, between: Callable[[], Awaitable[object]] | None = None
    ) -> list[Any]:
        """Return all items of a paged list, calling `between` between pages."""
        items: list[Any] = []
        cursors: set[str] = set()
        cursor_param = ""
        join = "&" if "?" in path else "?"
        while True:
            reply = await self.get(f"{path}{join}limit={limit}{cursor_param}")
            assert reply.status == 200, reply
            page = reply.json()
            assert len(page["data"]) <= limit
            items += page["data"]
            cursor = page["next_cursor"]
            if cursor is None:
                return items
            assert cursor not in cursors, "the list repeated a cursor"
            cursors.add(cursor)
            cursor_param = f"&cursor={cursor}"
            if between is not None:
                await between()

    async def claim(self) -> ClaimedDelivery:
        """Claim the only due delivery."""
        claim = await claim_due(self.queue, batch=10, token=new_id(), lease_seconds=60.0)
        (claimed,) = claim.deliveries
        return claimed

    async def attempt(
        self,
        move: DeliveryTransition,
        outcome_class: OutcomeClass,
        **fields: Any,
    ) -> ClaimedDelivery:
        """Claim the only due delivery and record an attempt."""
        claimed = await self.claim()
        record = attempt_record(claimed, move, outcome_class, **fields)
        recorded = await self.queue.record([record])
        assert not recorded.lost
        return claimed

    async def sql(self, query: str, *arguments: object) -> list[asyncpg.Record]:
        async with self.database.connection() as connection:
            rows: list[asyncpg.Record] = await connection.fetch(query, *arguments)
        return rows

    async def count(self, table: str) -> int:
        (row,) = await self.sql(f"select count(*) from {table}")  # noqa: S608 - the table names are constants
        count: int = row[0]
        return count
