"""Create endpoints and a backlog of synthetic events, with the same rows that the gateway would write."""

import hashlib
import os
import time
from collections.abc import Sequence
from dataclasses import dataclass
from datetime import UTC, datetime
from uuid import UUID

from relay.domain import ids
from relay.domain.auth.secret import Secret
from relay.domain.endpoints.config import EndpointConfig
from relay.domain.events.envelope import Envelope
from relay.domain.events.ordering_key import with_ordering_key
from relay.store.db.database import Database
from relay.store.encryption.vault import Vault
from relay.store.endpoints.config import EndpointStore
from relay.store.journal.append import Journal, NewEvent
from relay.store.queue.deliveries import Queue

TENANT = "acct_default"
SOURCE = "anonymous"
EVENT_TYPE = "bench.event"
APPEND_BATCH_SIZE = 500
DEAD_LETTER_BATCH_SIZE = 5_000


@dataclass(frozen=True, slots=True)
class BacklogShape:
    """The size of a backlog. Each event goes to `fan_out` endpoints. Endpoints and keys are used round-robin."""

    events: int
    endpoints: int
    payload_bytes: int
    fan_out: int = 1
    ordering_keys: int = 0

    @property
    def deliveries(self) -> int:
        return self.events * self.fan_out


def event_type(index: int) -> str:
    """Return a numbered event type, such as `bench.event.3`."""
    return f"{EVENT_TYPE}.{index}"


def payload(size: int, event_type: str = EVENT_TYPE) -> bytes:
    """Return a JSON event of exactly `size` bytes, which must be at least 40."""
    prefix = b'{"type":"' + event_type.encode() + b'","data":"'
    return prefix + b"x" * (size - len(prefix) - 2) + b'"}'


def numbered(body: bytes, number: int) -> bytes:
    """Make a payload unique by overwriting the end of its data with `number`, which must have at most 8 digits.

    The payload's length does not change.
    """
    end = b'%08d"}' % number
    return body[: -len(end)] + end


def new_id() -> UUID:
    return ids.uuid7(time.time_ns() // 1_000_000, os.urandom(ids.ENTROPY_BYTES))


async def add_endpoints(
    database: Database,
    vault: Vault,
    urls: Sequence[str],
    *,
    name: str,
    max_in_flight: int,
    endpoints_per_type: int | None = None,
) -> list[UUID]:
    """Create one endpoint per URL and return their IDs.

    By default, all endpoints subscribe to the same event type. With `endpoints_per_type`, they are split into groups of
    that size, and each group subscribes to a different type.
    """
    store = EndpointStore(database, vault)
    endpoint_ids = []
    for index, url in enumerate(urls):
        config = EndpointConfig(
            name=f"{name}-{index}",
            url=url,
            event_types=(event_type(index // endpoints_per_type) if endpoints_per_type else EVENT_TYPE,),
            # The rate limit is so high that only `max_in_flight` restricts deliveries.
            rate_per_second=100_000,
            burst=100_000,
            max_in_flight=max_in_flight,
        )
        secret = Secret("whsec_" + "A" * 43 + "=")
        endpoint_ids.append((await store.create(TENANT, new_id(), config, secret_id=new_id(), secret=secret)).id)
    return endpoint_ids


async def remove_endpoints(database: Database, vault: Vault) -> None:
    """Remove all endpoints and dead-letter their pending deliveries, so that later measurements are unaffected."""
    store = EndpointStore(database, vault)
    while page := await store.list(TENANT, limit=100):
        for endpoint in page:
            await store.remove(TENANT, endpoint.id)
    while await Queue(database, database).dead_letter_removed(batch=DEAD_LETTER_BATCH_SIZE):
        pass


async def fill(database: Database, vault: Vault, endpoints: Sequence[UUID], shape: BacklogShape) -> None:
    """Write a backlog of synthetic events to the journal, assigning them to the endpoints round-robin."""
    snapshot = await EndpointStore(database, vault).snapshot()
    journal = Journal(database, key_retention_seconds=86_400)
    body = payload(shape.payload_bytes)
    digest = hashlib.sha256(body).digest()
    batch_size = max(1, APPEND_BATCH_SIZE // shape.fan_out)
    for start in range(0, shape.events, batch_size):
        numbers = range(start, min(start + batch_size, shape.events))
        events = [
            _new_event(_recipients(endpoints, n, shape), body, digest, snapshot.partitions[TENANT], _key(n, shape))
            for n in numbers
        ]
        await journal.append(snapshot.versions, events)


def _recipients(endpoints: Sequence[UUID], number: int, shape: BacklogShape) -> list[UUID]:
    first = number * shape.fan_out
    return [endpoints[index % len(endpoints)] for index in range(first, first + shape.fan_out)]


def _key(number: int, shape: BacklogShape) -> str | None:
    return f"key-{number % shape.ordering_keys}" if shape.ordering_keys else None


def _new_event(
    endpoints: Sequence[UUID], body: bytes, digest: bytes, partition: int, ordering_key: str | None
) -> NewEvent:
    receipt = new_id()
    envelope = Envelope(
        receipt_id=receipt,
        event_id=ids.write(ids.EVENT, receipt),
        type=EVENT_TYPE,
        schema=None,
        tenant=TENANT,
        source=SOURCE,
        received_at=datetime.fromtimestamp(ids.unix_ms(receipt) / 1000, UTC),
        content_type="application/json",
        payload=body,
        payload_sha256=digest,
        forwarded=with_ordering_key((), ordering_key),
    )
    deliveries = zip(ids.delivery_ids(receipt, len(endpoints), os.urandom), endpoints, strict=True)
    return NewEvent(envelope, partition, key=None, fan_out=tuple(deliveries))
