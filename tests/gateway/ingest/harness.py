"""A test harness that runs a gateway on a real database.

It wires the parts together as `relay.app` does, with real clocks.
"""

import asyncio
import json
import os
import time
from collections.abc import AsyncIterator, Iterable, Sequence
from contextlib import asynccontextmanager
from dataclasses import dataclass
from functools import partial
from uuid import UUID

import asyncpg

from relay.domain import ids
from relay.domain.auth.secret import Secret
from relay.domain.endpoints.config import EndpointConfig
from relay.domain.runtime import Runtime
from relay.domain.schemas.name import parse_schema_name
from relay.gateway.ingest import Gateway, IngestLimits, IngestRules, create_gateway
from relay.gateway.ingest.append.appender import AppendTuning
from relay.gateway.ingest.append.wakeups import LocalDispatcher
from relay.gateway.ingest.vendors.challenges import ChallengeLimits
from relay.gateway.ingest.vendors.large_bodies import UploadLimits
from relay.gateway.ingest.vendors.outage_queue import WaitLimits
from relay.sandbox.pool import ValidatorPool
from relay.sandbox.workers import WorkerLimits
from relay.store.auth.credentials import CredentialStore
from relay.store.catalog.schemas import SchemaStore
from relay.store.db.database import CommitMode, Database
from relay.store.encryption.vault import Vault, new_key
from relay.store.endpoints.config import EndpointStore
from relay.store.journal.append import Journal
from relay.store.queue.wakeups import WakeupSender
from relay.store.receipts.receipts import ReceiptReader
from relay.store.replication.barrier import APPLICATION_NAME as BARRIER
from relay.store.sources.rejections import RejectionStore
from relay.store.sources.sources import SourceStore
from tests.store.timeouts import DEADLINE, AdjustableBarrier, until_available
from tests.support.asgi import Reply, call
from tests.support.credentials import CredentialFactory, make_senders
from tests.support.installation import eventually
from tests.support.runtime import EventRecorder, real_runtime

TENANT = "acct_default"
PATH = "/v1/events"
BATCH_PATH = "/v1/events/batch"
JSON = ("Content-Type", "application/json")
MAX_PAYLOAD_BYTES = 65_536
MAX_BATCH_BYTES = 262_144
POOL_OPTIONS = {"name": "relay-tests", "size": 4}
VALIDATOR_LIMITS = WorkerLimits(waiting_seconds=DEADLINE, answering_seconds=DEADLINE)

Headers = Iterable[tuple[str, str]]


def event(event_type: str = "invoice.paid", **members: object) -> bytes:
    """Build the JSON body of an event."""
    return json.dumps({"type": event_type, **members}).encode()


def element(event_type: str = "invoice.paid", event_id: str | None = None, payload: bytes = b"{}") -> bytes:
    """Build one element of a batch, with the payload inserted verbatim."""
    id_member = b"" if event_id is None else b',"event_id":%b' % json.dumps(event_id).encode()
    return b'{"type":%b%b,"payload":%b}' % (json.dumps(event_type).encode(), id_member, payload)


def new_id() -> UUID:
    """Return a UUIDv7 for the current time."""
    return ids.uuid7(time.time_ns() // 1_000_000, os.urandom(ids.ENTROPY_BYTES))


@dataclass(frozen=True, slots=True)
class Harness:
    """One gateway, with helpers to call it and to inspect its database."""

    dsn: str
    database: Database
    gateway: Gateway
    endpoints: EndpointStore
    schemas: SchemaStore
    receipts: ReceiptReader
    recorder: EventRecorder
    barrier: AdjustableBarrier
    validator_pool: ValidatorPool
    credentials: CredentialFactory
    vault: Vault

    @classmethod
    @asynccontextmanager
    async def start(
        cls,
        dsn: str,
        *,
        max_payload_bytes: int = MAX_PAYLOAD_BYTES,
        max_waiting: int = 10_000,
        runtime: Runtime | None = None,
        timeout: float | None = None,
        quorum: int = 1,
        vault: Vault | None = None,
        is_private: bool = True,
        key_retention_seconds: float = 86_400.0,
        validator_pool: ValidatorPool | None = None,
        pool: Database | None = None,
        traces: bool = False,
        local_dispatcher: LocalDispatcher | None = None,
        challenges: ChallengeLimits | None = None,
        uploads: UploadLimits | None = None,
        waits: WaitLimits | None = None,
        **tuning: float,
    ) -> AsyncIterator[Harness]:
        """Run a gateway on the database and drain it at the end.

        `tuning` sets fields of `AppendTuning`. A validator pool or connection pool that is passed in stays open.
        """
        tuning = {"retry_window_seconds": DEADLINE, "void_seconds": DEADLINE, **tuning}
        database = pool or await until_available(partial(Database.connect, dsn, timeout=timeout, **POOL_OPTIONS))
        vault, recorder, effective_runtime = vault or Vault([new_key()]), EventRecorder(), runtime or real_runtime()
        endpoints, schemas, own_pool = (
            EndpointStore(database, vault),
            SchemaStore(database),
            ValidatorPool(VALIDATOR_LIMITS),
        )
        validator_pool = validator_pool or own_pool
        senders = make_senders(database, vault, effective_runtime, is_private=is_private)
        barrier_database = database  # With a quorum of one, the barrier needs no connection.
        if quorum > 1:
            barrier_database = await Database.connect(dsn, name=BARRIER, size=1, commits=CommitMode.SERVER_DEFAULT)
        barrier = AdjustableBarrier(barrier_database, quorum=quorum, runtime=effective_runtime, emit=recorder)
        if quorum > 1:
            await barrier.check()
        gateway = create_gateway(
            journal=Journal(database, key_retention_seconds=key_retention_seconds),
            rules=IngestRules(
                endpoints,
                schemas,
                schemas,
                validator_pool,
                SourceStore(CredentialStore(database, vault)),
                RejectionStore(database, vault),
            ),
            senders=senders,
            wakeups=WakeupSender(database),
            local_dispatcher=local_dispatcher,
            runtime=effective_runtime,
            emit=recorder,
            barrier=barrier,
            limits=IngestLimits(
                max_payload_bytes,
                MAX_BATCH_BYTES,
                max_waiting,
                tuning=AppendTuning(**tuning),
                traces=traces,
                challenges=challenges or ChallengeLimits(),
                uploads=uploads or UploadLimits(),
                waits=waits or WaitLimits(seconds=0),
            ),
        )
        try:
            async with barrier.running():
                yield cls(
                    dsn,
                    database,
                    gateway,
                    endpoints,
                    schemas,
                    ReceiptReader(database),
                    recorder,
                    barrier,
                    validator_pool,
                    CredentialFactory(database, vault),
                    vault,
                )
                await gateway.drain(5.0)
        finally:
            await gateway.drain(5.0)
            await own_pool.close()
            for opened in {barrier_database, database} - {pool}:
                await opened.close()

    async def request(
        self,
        method: str = "POST",
        *,
        headers: Headers = (JSON,),
        body: bytes | Iterable[bytes] = b"",
        declared: bool = True,
        path: str = PATH,
    ) -> Reply:
        app = self.gateway.routes[path.partition("?")[0]]
        return await call(app, method, path, headers=headers, body=body, declared=declared)

    async def post(self, body: bytes | None = None, *headers: tuple[str, str]) -> Reply:
        """Post an event as JSON, with these additional headers."""
        return await self.request(headers=(JSON, *headers), body=event() if body is None else body)

    async def post_batch(self, body: bytes | Sequence[bytes], *headers: tuple[str, str]) -> Reply:
        """Post a batch, given as a complete body or as a sequence of elements, as a sender that reads each result."""
        encoded = body if isinstance(body, bytes) else b"[%b]" % b",".join(body)
        return await self.request(headers=(JSON, *headers), body=encoded, path=f"{BATCH_PATH}?atomic=false")

    async def subscribe(self, *patterns: str, name: str | None = None) -> UUID:
        """Create an endpoint for these type patterns, or for all types if none is given."""
        endpoint = new_id()
        config = EndpointConfig(
            name=name or f"endpoint-{endpoint.hex}", url="http://127.0.0.1:9/", event_types=patterns or ("*",)
        )
        secret = Secret("whsec_" + "a" * 44)
        await self.endpoints.create(TENANT, endpoint, config, secret_id=new_id(), secret=secret)
        return endpoint

    async def put_schema(self, name: str, schema: object) -> None:
        """Store a schema without validating it. Bytes are stored verbatim, and anything else as JSON."""
        text = schema if isinstance(schema, bytes) else json.dumps(schema).encode()
        await self.schemas.put(TENANT, parse_schema_name(name), text)

    async def sql(self, query: str, *arguments: object) -> list[asyncpg.Record]:
        async with self.database.connection() as connection:
            rows: list[asyncpg.Record] = await connection.fetch(query, *arguments)
        return rows

    async def count(self, table: str) -> int:
        (row,) = await self.sql(f"select count(*) from {table}")  # noqa: S608 - the table names are constants
        count: int = row[0]
        return count

    async def stored_nothing(self) -> bool:
        counts = [await self.count(table) for table in ("journal", "receipts", "deliveries", "idempotency_keys")]
        return not any(counts)

    @asynccontextmanager
    async def appends_blocked(self) -> AsyncIterator[None]:
        """Block all appends for the duration of the context, by locking the partition heads."""
        holder = await asyncpg.connect(self.dsn)
        try:
            async with holder.transaction():
                await holder.execute("select * from journal_heads for update")
                yield
        finally:
            await holder.close()

    async def until_append_blocks(self) -> None:
        """Wait until an append is blocked by `appends_blocked`."""
        waiting = "select 1 from pg_locks where not granted and locktype in ('transactionid', 'tuple')"
        await eventually(partial(self.sql, waiting), DEADLINE, "an append is blocked")

    async def until_queued(self, events: int, posts: Sequence[asyncio.Task[Reply]] = ()) -> None:
        """Wait until the queued events and the finished `posts` add up to `events`."""

        async def are_queued() -> bool:
            return self.gateway.appender.queued + sum(post.done() for post in posts) == events

        await eventually(are_queued, DEADLINE, f"{events} events are queued")
