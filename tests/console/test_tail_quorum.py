"""Test the live tail on a three-server cluster whose standbys freeze and recover."""

from __future__ import annotations

from collections.abc import AsyncIterator
from datetime import UTC, datetime, timedelta
from functools import partial
from uuid import UUID

import pytest

from relay.store.encryption.vault import Vault, new_key
from relay.store.endpoints.config import Endpoints
from relay.store.journal.append import Journal
from relay.store.journal.tail import Followed, Tail
from tests.api.world import DEADLINE, JSON, World
from tests.store.world import TENANT, event
from tests.support.asgi import call
from tests.support.cluster import Cluster
from tests.support.installation import eventually

FROM_DAY = datetime.now(UTC).date() - timedelta(days=1)


@pytest.fixture
async def world(cluster: Cluster, cluster_database: str) -> AsyncIterator[World]:
    async with World.over(cluster.dsn(cluster_database), quorum=2, quorum_seconds=0.25) as made:
        yield made
        cluster.thaw()


async def follow(world: World, after: int = 0) -> Followed | None:
    return await Tail(world.database, world.barrier).follow(TENANT, after, from_day=FROM_DAY)


async def confirmed(world: World, after: int = 0) -> Followed:
    """Poll until the quorum confirms a read. On a busy machine, the standbys may miss the first deadline."""
    found = await eventually(partial(follow, world, after), DEADLINE, "the quorum confirms a read")
    assert found is not None
    return found


async def append(world: World) -> UUID:
    """Commit an event on the primary without waiting for the standbys."""
    added = event()
    versions = (await Endpoints(world.database, Vault([new_key()])).snapshot()).versions
    await Journal(world.database, key_retention_seconds=60.0).append(versions, [added])
    return added.envelope.receipt_id


async def test_an_event_is_told_once_it_is_on_the_quorum_and_not_jumped_over_until_then(
    world: World, cluster: Cluster
) -> None:
    first = await append(world)
    before = await confirmed(world)
    assert [each.receipt_id for each in before.arrivals] == [first]
    cluster.freeze()
    unconfirmed = await append(world)
    assert await follow(world, before.place.number) is None
    cluster.thaw()
    found = await confirmed(world, before.place.number)
    assert [each.receipt_id for each in found.arrivals] == [unconfirmed]


async def test_an_event_that_was_refused_for_want_of_the_quorum_is_not_told(world: World, cluster: Cluster) -> None:
    async with World.over(world.dsn, quorum=2) as patient:
        await patient.create(name="ledger")
    cluster.freeze()
    reply = await call(world.app, "POST", "/v1/events", headers=[JSON], body=b'{"type":"invoice.paid"}')
    assert reply.status == 503
    cluster.thaw()
    found = await confirmed(world)
    assert (found.arrivals, found.came, found.place.number) == ((), 0, 1)
