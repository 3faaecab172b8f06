"""Test the live tail on a three-server cluster whose standbys freeze and recover."""

from __future__ import annotations

from collections.abc import AsyncIterator
from datetime import UTC, datetime, timedelta
from functools import partial
from uuid import UUID

import pytest

from relay.store.encryption.vault import Vault, new_key
from relay.store.endpoints.config import EndpointStore
from relay.store.journal.append import Journal
from relay.store.journal.tail import JournalTail, TailPage
from tests.api.harness import DEADLINE, JSON, Harness
from tests.store.harness import TENANT, event
from tests.support.asgi import call
from tests.support.cluster import Cluster
from tests.support.installation import eventually

FROM_DAY = datetime.now(UTC).date() - timedelta(days=1)


@pytest.fixture
async def harness(cluster: Cluster, cluster_database: str) -> AsyncIterator[Harness]:
    async with Harness.start(cluster.dsn(cluster_database), quorum=2, quorum_seconds=0.25) as started:
        yield started
        cluster.thaw()


async def follow(harness: Harness, after: int = 0) -> TailPage | None:
    return await JournalTail(harness.database, harness.barrier).follow(TENANT, after, from_day=FROM_DAY)


async def confirmed(harness: Harness, after: int = 0) -> TailPage:
    """Poll until the quorum confirms a read. On a busy machine, the standbys may miss the first deadline."""
    found = await eventually(partial(follow, harness, after), DEADLINE, "the quorum confirms a read")
    assert found is not None
    return found


async def append(harness: Harness) -> UUID:
    """Commit an event on the primary without waiting for the standbys."""
    added = event()
    versions = (await EndpointStore(harness.database, Vault([new_key()])).snapshot()).versions
    await Journal(harness.database, key_retention_seconds=60.0).append(versions, [added])
    return added.envelope.receipt_id


async def test_event_is_streamed_only_after_quorum_and_is_not_skipped(harness: Harness, cluster: Cluster) -> None:
    first = await append(harness)
    before = await confirmed(harness)
    assert [each.receipt_id for each in before.arrivals] == [first]
    cluster.freeze()
    unconfirmed = await append(harness)
    assert await follow(harness, before.position.number) is None
    cluster.thaw()
    found = await confirmed(harness, before.position.number)
    assert [each.receipt_id for each in found.arrivals] == [unconfirmed]


@pytest.mark.slow
async def test_event_rejected_for_missing_quorum_is_not_streamed(harness: Harness, cluster: Cluster) -> None:
    async with Harness.start(harness.dsn, quorum=2) as long_timeout:
        await long_timeout.create(name="ledger")
    cluster.freeze()
    reply = await call(harness.app, "POST", "/v1/events", headers=[JSON], body=b'{"type":"invoice.paid"}')
    assert reply.status == 503
    cluster.thaw()
    found = await confirmed(harness)
    assert (found.arrivals, found.total, found.position.number) == ((), 0, 1)
