"""Helpers that create endpoints, events, claims and outcomes with sensible defaults.

They call the store's own functions. Use `Harness.sql` only to inspect rows or to simulate the passage of time.
"""

import asyncio
import hashlib
import os
import time
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import UTC, datetime
from typing import Any
from uuid import UUID

from relay.domain import ids
from relay.domain.auth.secret import Secret
from relay.domain.delivery.attempt import AttemptRecord
from relay.domain.delivery.backoff import DEFAULT
from relay.domain.delivery.lifecycle import ClaimedDelivery, DeadReason, DeliveryTransition
from relay.domain.delivery.outcome import EndpointFeedback, OutcomeClass
from relay.domain.delivery.request import PhaseTimings
from relay.domain.endpoints.config import EndpointConfig
from relay.domain.events.envelope import Envelope
from relay.store.db.calls import Connection
from relay.store.db.database import Database
from relay.store.encryption.vault import Vault, new_key
from relay.store.endpoints.config import EndpointStore
from relay.store.endpoints.destinations import Destinations
from relay.store.journal.append import Appended, IdempotencyKey, Journal, NewEvent, Versions
from relay.store.queue.claims import Claim
from relay.store.queue.deliveries import Queue
from relay.store.queue.limits import ClaimAllowance
from relay.store.queue.outcomes import RecordResult
from relay.store.receipts.receipts import ReceiptReader
from tests.support.claiming import claim_due

TENANT = "acct_default"
SOURCE = "anonymous"
KEY_RETENTION_SECONDS = 86_400.0
POLL_SECONDS = 0.02
RECORD_ACK = (
    "select record_acks(array[$1], array[$2::uuid], array[$3::uuid], '{null}', '{null}', '{manual}', '{key:test}')"
)

OUTCOME_CLASSES = {
    DeliveryTransition.ACK: OutcomeClass.SUCCESS,
    DeliveryTransition.RECEIVE: OutcomeClass.SUCCESS,
    DeliveryTransition.RETRY: OutcomeClass.RETRYABLE,
    DeliveryTransition.DEAD_LETTER: OutcomeClass.PERMANENT,
}


UNLIMITED = EndpointConfig(
    name="", url="http://127.0.0.1:9099/ok", rate_per_second=100_000, burst=100_000, max_in_flight=100_000
)
"""An endpoint configuration whose limits are too high to matter."""


def new_id(*, unix_ms: int | None = None) -> UUID:
    """Return a UUIDv7 for the current time, or for `unix_ms`."""
    return ids.uuid7(time.time_ns() // 1_000_000 if unix_ms is None else unix_ms, os.urandom(ids.ENTROPY_BYTES))


def event(
    *,
    to: Sequence[UUID] = (),
    key: IdempotencyKey | None = None,
    payload: bytes = b"{}",
    tenant: str = TENANT,
    partition: int = 6,
    source: str = SOURCE,
    receipt: UUID | None = None,
) -> NewEvent:
    """Build an event with one delivery for each endpoint in `to`."""
    receipt = receipt or new_id()
    envelope = Envelope(
        receipt_id=receipt,
        event_id=key.key if key else ids.write(ids.EVENT, receipt),
        type="invoice.paid",
        schema=None,
        tenant=tenant,
        source=source,
        received_at=datetime.fromtimestamp(ids.unix_ms(receipt) / 1000, UTC),
        content_type="application/json",
        payload=payload,
        payload_sha256=hashlib.sha256(payload).digest(),
    )
    siblings = [index.to_bytes(ids.SIBLING_BYTES, "big") for index in range(len(to))]
    fan_out = tuple((ids.delivery_id(receipt, suffix), endpoint) for suffix, endpoint in zip(siblings, to, strict=True))
    return NewEvent(envelope, partition, key, fan_out)


def with_type(new_event: NewEvent, event_type: str) -> NewEvent:
    return replace(new_event, envelope=new_event.envelope._replace(type=event_type))


def with_event_id(new_event: NewEvent, event_id: str) -> NewEvent:
    return replace(new_event, envelope=new_event.envelope._replace(event_id=event_id))


def idempotency_key(
    name: str, *, body: bytes = b"{}", head: bytes = b'{"position":"', tail: bytes = b'"}'
) -> IdempotencyKey:
    """Build an idempotency key for a request with this body."""
    return IdempotencyKey(name, hashlib.sha256(body).digest(), head, tail)


def attempt(
    claimed: ClaimedDelivery,
    transition: DeliveryTransition = DeliveryTransition.ACK,
    *,
    delay: float = 0.0,
    dead: DeadReason | None = None,
    reason: str | None = None,
    feedback: EndpointFeedback | None = None,
) -> AttemptRecord:
    """Build the record of an attempt for a claimed delivery."""
    return AttemptRecord(
        delivery_id=claimed.id,
        lease_token=claimed.lease_token,
        receipt_id=claimed.receipt_id,
        endpoint_id=claimed.endpoint_id,
        claimed_at=claimed.claimed_at,
        attempt=claimed.attempt,
        generation=claimed.generation,
        outcome_class=OUTCOME_CLASSES[transition],
        move=transition,
        delay_seconds=delay,
        dead_reason=dead,
        reason=reason,
        status_code=410 if feedback == GONE else 200,
        error_class=None,
        snippet="ok",
        phases=PhaseTimings(1.0, 2.0, 3.0, 4.0, 5.0),
        display_url="http://127.0.0.1:9099/ok",
        endpoint_feedback=feedback,
    )


GONE = EndpointFeedback(responded=True, disable=True)
"""The endpoint feedback for a 410 response."""


def throttled_for(seconds: float) -> EndpointFeedback:
    """Return the endpoint feedback for a 429 response."""
    return EndpointFeedback(responded=True, hold_seconds=seconds)


@dataclass(frozen=True, slots=True)
class Harness:
    """A database and the store objects that operate on it."""

    database: Database
    vault: Vault
    journal: Journal
    queue: Queue
    endpoints: EndpointStore
    destinations: Destinations
    receipts: ReceiptReader

    @classmethod
    def for_database(cls, database: Database, *, vault: Vault | None = None) -> Harness:
        vault = vault or Vault([new_key()])
        return cls(
            database,
            vault,
            Journal(database, key_retention_seconds=KEY_RETENTION_SECONDS),
            Queue(database, database),
            EndpointStore(database, vault),
            Destinations(database, vault, default_retry=DEFAULT),
            ReceiptReader(database),
        )

    async def sql(self, statement: str, *arguments: object) -> list[Any]:
        async with self.database.connection() as connection:
            return list(await connection.fetch(statement, *arguments))

    async def value(self, statement: str, *arguments: object) -> Any:  # The column can have any type.
        return (await self.sql(statement, *arguments))[0][0]

    async def until_blocked(self, task: asyncio.Task[Any]) -> None:
        """Wait until a session is blocked on a lock or the task finishes."""
        blocked = (
            "select count(*) from pg_stat_activity where datname = current_database() and wait_event_type = 'Lock'"
        )
        async with asyncio.timeout(20.0):
            while not task.done() and await self.value(blocked) == 0:
                await asyncio.wait([task], timeout=POLL_SECONDS)

    async def count_rows(self, table: str) -> int:
        return int(await self.value(f"select count(*) from {table}"))  # noqa: S608 - the table name comes from a test

    async def add_tenant(self, tenant: str, partition: int) -> None:
        """Insert a tenant with a chosen partition."""
        await self.sql("insert into tenants (id, name, partition) values ($1, $1, $2)", tenant, partition)

    async def add_endpoint(
        self, config: EndpointConfig | None = None, *, tenant: str = TENANT, secret: str = "whsec_one"
    ) -> UUID:
        """Create an endpoint that has responded recently. By default it has no effective limits."""
        endpoint = new_id()
        config = config or replace(UNLIMITED, name=endpoint.hex)
        await self.endpoints.create(tenant, endpoint, config, secret_id=new_id(), secret=Secret(secret))
        await self.sql("update endpoint_state set answered_at = now() where endpoint_id = $1", endpoint)
        return endpoint

    async def add_endpoints(self, number: int, *, max_in_flight: int = 100_000) -> list[UUID]:
        """Create endpoints and return their ids in claim order."""
        config = replace(UNLIMITED, max_in_flight=max_in_flight)
        created = [await self.add_endpoint(replace(config, name=f"consumer-{index}")) for index in range(number)]
        return sorted(created)

    async def versions(self) -> Versions:
        return (await self.endpoints.snapshot()).versions

    async def append(self, *events: NewEvent) -> list[Appended]:
        """Append a group of events under the current versions."""
        return await self.journal.append(await self.versions(), events, quorum=True)

    async def enqueue(self, number: int, *to: UUID) -> list[UUID]:
        """Append `number` events, each routed to the given endpoints, and return their receipt ids."""
        events = [event(to=to) for _ in range(number)]
        if events:
            await self.append(*events)
        return [each.envelope.receipt_id for each in events]

    async def claim(
        self,
        *,
        batch: int = 100,
        lease: float = 60.0,
        busy: Mapping[UUID, int] | None = None,
    ) -> Claim:
        """Run one claim with a new lease token."""
        return await claim_due(
            self.queue,
            batch=batch,
            token=new_id(),
            lease_seconds=lease,
            allowance=allowance_for(busy or {}),
        )

    async def claim_one(self, *, lease: float = 60.0) -> ClaimedDelivery:
        """Claim exactly one delivery."""
        (claimed,) = (await self.claim(batch=1, lease=lease)).deliveries
        return claimed

    async def claim_expired(self) -> ClaimedDelivery:
        """Claim exactly one delivery with a lease that has already expired."""
        return await self.claim_one(lease=-1.0)

    async def record(self, *attempts: AttemptRecord) -> RecordResult:
        return await self.queue.record(attempts)

    async def delivery(self, delivery: UUID) -> Any:  # An asyncpg record.
        return (await self.sql("select * from deliveries where id = $1", delivery))[0]

    async def statuses(self) -> dict[str, int]:
        """Count the deliveries by status."""
        return dict(await self.sql("select status::text, count(*) from deliveries group by status"))

    async def make_due_again(self) -> None:
        """Make every pending delivery due."""
        await self.sql("update deliveries set due_at = now() - interval '1 second' where status = 'pending'")


def allowance_for(busy: Mapping[UUID, int]) -> ClaimAllowance:
    """Return the allowance of a process with these in-flight counts and no concurrency windows."""
    return ClaimAllowance(busy=busy)


def count_by_endpoint(claimed: Iterable[ClaimedDelivery]) -> dict[UUID, int]:
    """Count the deliveries by endpoint."""
    counts: dict[UUID, int] = {}
    for delivery in claimed:
        counts[delivery.endpoint_id] = counts.get(delivery.endpoint_id, 0) + 1
    return counts


def single_connection(connection: Connection) -> Database:
    """Wrap one connection as a `Database`, so that calls run inside its current transaction."""
    return Database(_SingleConnectionPool(connection))


@dataclass(frozen=True, slots=True)
class _SingleConnectionPool:
    """A pool that always returns the same connection."""

    connection: Connection

    def get_max_size(self) -> int:
        return 1

    async def acquire(self) -> Connection:
        return self.connection

    async def release(self, _: Connection) -> None:
        return None
