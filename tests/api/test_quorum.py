"""Tests for writes and readiness on a three-server cluster whose standbys freeze and recover."""

from __future__ import annotations

from collections.abc import AsyncIterator

import pytest

from relay.domain.telemetry.events import QuorumLost, QuorumRegained
from relay.services.context import _NO_QUORUM, _UNCONFIRMED
from tests.api.world import DEADLINE, ENDPOINTS, URL, World
from tests.support.cluster import Cluster
from tests.support.installation import eventually


@pytest.fixture
async def world(cluster: Cluster, cluster_database: str) -> AsyncIterator[World]:
    """Run a gateway with a quorum timeout that does not fire."""
    async with World.over(cluster.dsn(cluster_database), quorum=2) as made:
        yield made
        cluster.thaw()


@pytest.fixture
async def hasty(world: World, cluster: Cluster) -> AsyncIterator[World]:
    """Run a second gateway with a short quorum timeout, for requests that the standbys cannot confirm."""
    async with World.over(world.dsn, quorum=2, quorum_seconds=0.25) as made:
        yield made
        cluster.thaw()


async def test_a_change_that_the_quorum_has_is_answered_with_yes(world: World) -> None:
    created = await world.create(name="ledger")
    assert (await world.send("PATCH", f"{ENDPOINTS}/{created['id']}", {"burst": 5})).status == 200
    assert (await world.send("DELETE", f"{ENDPOINTS}/{created['id']}")).status == 204


async def test_an_ack_is_answered_with_yes_once_the_quorum_has_it_and_taken_once_however_often_it_comes(
    world: World, hasty: World, cluster: Cluster
) -> None:
    await world.create(name="ledger", ack="explicit")
    receipt = (await world.post_event())["receipt_id"]
    path, body = f"/v1/receipts/{receipt}/acks", {"consumer": "ledger"}
    cluster.freeze()
    reply = await hasty.send("POST", path, body)
    assert (reply.status, reply.code) == (503, "journal_quorum")
    cluster.thaw()
    assert (await world.send("POST", path, body)).json()["outcome"] == "delivered"
    assert await world.count("receipts where acked = 1") == 1


async def test_a_change_that_no_standby_confirms_is_not_answered_with_yes(hasty: World, cluster: Cluster) -> None:
    cluster.freeze()
    reply = await hasty.send("POST", ENDPOINTS, {"url": URL, "name": "ledger"})
    assert (reply.status, reply.code, reply.headers["retry-after"]) == (503, "journal_quorum", "1")
    assert reply.json()["detail"] == _UNCONFIRMED.detail


async def test_while_the_quorum_is_missing_nothing_is_changed_and_everything_can_be_read(
    world: World, hasty: World, cluster: Cluster
) -> None:
    created = await world.create(name="ledger")
    path = f"{ENDPOINTS}/{created['id']}"
    cluster.freeze()
    assert (await hasty.send("PATCH", path, {"burst": 7})).status == 503
    refused = await hasty.send("PATCH", path, {"burst": 9})
    assert (refused.status, refused.code) == (503, "journal_quorum")
    assert refused.json()["detail"] == _NO_QUORUM.detail
    assert (await hasty.get(path)).json()["burst"] == 7
    cluster.thaw()
    await hasty.ear.until(lambda: hasty.ear.of(QuorumRegained) != [], within=DEADLINE)

    async def is_accepted() -> bool:
        return (await hasty.send("PATCH", path, {"burst": 9})).status == 200

    await eventually(is_accepted, DEADLINE, "a change is accepted again")


async def test_a_refusal_needs_no_quorum(hasty: World, cluster: Cluster) -> None:
    cluster.freeze()
    assert (await hasty.send("PATCH", f"{ENDPOINTS}/ep_0", {"burst": 7})).status == 404
    assert hasty.ear.of(QuorumLost) == []


async def test_readiness_says_in_words_that_the_quorum_is_missing(hasty: World, cluster: Cluster) -> None:
    cluster.freeze()
    reply = await hasty.get("/readyz")
    assert reply.status == 503
    assert reply.json()["checks"]["journal"] == hasty.barrier.missing != "ok"
    assert reply.json()["checks"]["database"] == "ok"
    assert reply.json()["durability"]["confirmed"] == 2


async def test_readiness_names_what_the_server_no_longer_promises(world: World, cluster: Cluster) -> None:
    await cluster.alter_system(synchronous_standby_names="")
    try:
        said = (await world.get("/readyz")).json()["checks"]["journal"]
    finally:
        await cluster.alter_system(synchronous_standby_names=None)
    assert "synchronous_standby_names" in said


async def test_a_change_on_a_server_that_stood_still_while_another_was_promoted_is_not_answered_with_yes(
    world: World, hasty: World, cluster: Cluster
) -> None:
    """The old server still acts as a primary, but the new primary's standbys must not confirm its writes."""
    created = await world.create(name="ledger")
    await hasty.get(f"{ENDPOINTS}/{created['id']}")  # This leaves an idle connection to the old primary.
    lost = cluster.primary
    await cluster.part(*cluster.standbys)
    cluster.freeze(lost)
    try:
        await cluster.promote_furthest()
        assert not await hasty.barrier.confirmed()
        await hasty.ear.until(lambda: hasty.ear.of(QuorumRegained) != [], within=DEADLINE)
        cluster.thaw(lost)
        reply = await hasty.send("PATCH", f"{ENDPOINTS}/{created['id']}", {"burst": 7})
        assert (reply.status, reply.code) == (503, "journal_quorum")
        assert reply.json()["detail"] == _UNCONFIRMED.detail
    finally:
        cluster.destroy(lost)
