"""Test the live event list on a three-server cluster whose standbys freeze and recover."""

import asyncio
from collections.abc import AsyncIterator
from dataclasses import replace

import pytest

from relay.domain import ids
from relay.extras.console.pages.events.routes import STREAM
from relay.store.encryption.vault import Vault, new_key
from relay.store.endpoints.config import EndpointStore
from relay.store.journal.append import Journal
from tests.extras.console.harness import ConsoleHarness
from tests.extras.console.pages.streams import open_stream
from tests.gateway.api.harness import DEADLINE, Harness
from tests.store.harness import event
from tests.support.runtime import real_runtime
from tests.support.servers.cluster import Cluster


@pytest.fixture
async def harness(cluster: Cluster, cluster_database: str) -> AsyncIterator[Harness]:
    async with Harness.start(cluster.dsn(cluster_database), quorum=2, quorum_seconds=0.25) as started:
        yield started
        cluster.thaw()


async def append(harness: Harness) -> str:
    """Commit an event on the primary without waiting for the standbys."""
    added = event()
    versions = (await EndpointStore(harness.database, Vault([new_key()])).snapshot()).versions
    await Journal(harness.database, key_retention_seconds=60.0).append(versions, [added])
    return ids.write(ids.RECEIPT, added.envelope.receipt_id)


@pytest.mark.slow
async def test_event_is_streamed_only_after_quorum(harness: Harness, cluster: Cluster) -> None:
    """The event that is rejected for the missing quorum is committed on the primary, and never appears."""
    polled = asyncio.Event()

    async def sleep(_: float) -> None:
        polled.set()
        await asyncio.sleep(0.02)

    console = ConsoleHarness.wrapping(harness, replace(real_runtime(), sleep=sleep))
    first = await append(harness)
    async with open_stream(console, STREAM) as stream:
        assert (await stream.next()).receipts == [first]
        cluster.freeze()
        rejected, unconfirmed = await append(harness), await append(harness)
        for _ in range(2):
            polled.clear()
            await asyncio.wait_for(polled.wait(), DEADLINE)
        await harness.sql(
            "update receipts set void_at = now(), unrouted_at = null where id = $1", ids.parse(ids.RECEIPT, rejected)
        )
        cluster.thaw()
        assert set((await stream.next()).receipts) == {unconfirmed, first}
