"""Tests for writes and readiness on a three-server cluster whose standbys freeze and recover."""

import asyncio
from collections.abc import AsyncIterator

import pytest

from relay.domain.telemetry.events import QuorumLost, QuorumRegained
from relay.services.context import _NO_QUORUM, _UNCONFIRMED
from tests.gateway.api.harness import DEADLINE, ENDPOINTS, URL, Harness, new_id
from tests.support.claiming import claim_due
from tests.support.installation import eventually
from tests.support.organizations import create_organization
from tests.support.pull import Consumer
from tests.support.servers.cluster import Cluster


@pytest.fixture
async def harness(cluster: Cluster, cluster_database: str) -> AsyncIterator[Harness]:
    """Run a gateway with a quorum timeout that does not fire."""
    async with Harness.start(cluster.dsn(cluster_database), quorum=2) as created:
        yield created
        cluster.thaw()


@pytest.fixture
async def short_timeout(cluster: Cluster, cluster_database: str) -> AsyncIterator[Harness]:
    """Run a gateway with a short quorum timeout, for requests that the standbys cannot confirm."""
    async with Harness.start(cluster.dsn(cluster_database), quorum=2, quorum_seconds=0.25) as created:
        yield created
        cluster.thaw()


@pytest.mark.slow
async def test_confirmed_change_succeeds(harness: Harness) -> None:
    created = await harness.create(name="ledger")
    assert (await harness.send("PATCH", f"{ENDPOINTS}/{created['id']}", {"burst": 5})).status == 200
    assert (await harness.send("DELETE", f"{ENDPOINTS}/{created['id']}")).status == 204


async def test_ack_needs_quorum_and_applies_once(harness: Harness, short_timeout: Harness, cluster: Cluster) -> None:
    await harness.create(name="ledger", ack="explicit")
    receipt = (await harness.post_event())["receipt_id"]
    await harness.claim()
    path, body = f"/v1/receipts/{receipt}/acks", {"consumer": "ledger"}
    cluster.freeze()
    reply = await short_timeout.send("POST", path, body)
    assert (reply.status, reply.code) == (503, "journal_quorum")
    cluster.thaw()
    assert (await harness.send("POST", path, body)).json()["outcome"] == "delivered"
    assert await harness.count("receipts where acked = 1") == 1


@pytest.mark.slow
async def test_unconfirmed_change_returns_503(short_timeout: Harness, cluster: Cluster) -> None:
    cluster.freeze()
    reply = await short_timeout.send("POST", ENDPOINTS, {"url": URL, "name": "ledger"})
    assert (reply.status, reply.code, reply.headers["retry-after"]) == (503, "journal_quorum", "1")
    assert reply.json()["detail"] == _UNCONFIRMED.detail


async def test_lost_quorum_blocks_writes_but_not_reads(
    harness: Harness, short_timeout: Harness, cluster: Cluster
) -> None:
    created = await harness.create(name="ledger")
    path = f"{ENDPOINTS}/{created['id']}"
    cluster.freeze()
    unconfirmed = await short_timeout.send("PATCH", path, {"burst": 7})
    assert (unconfirmed.status, unconfirmed.code, unconfirmed.headers["retry-after"]) == (503, "journal_quorum", "1")
    rejected = await short_timeout.send("PATCH", path, {"burst": 9})
    assert (rejected.status, rejected.code) == (503, "journal_quorum")
    assert rejected.json()["detail"] == _NO_QUORUM.detail
    assert (await short_timeout.get(path)).json()["burst"] == 7
    cluster.thaw()
    await short_timeout.recorder.until(lambda: short_timeout.recorder.of_type(QuorumRegained) != [], timeout=DEADLINE)

    async def is_accepted() -> bool:
        return (await short_timeout.send("PATCH", path, {"burst": 9})).status == 200

    await eventually(is_accepted, DEADLINE, "a change is accepted again")


async def test_client_error_needs_no_quorum(short_timeout: Harness, cluster: Cluster) -> None:
    cluster.freeze()
    assert (await short_timeout.send("PATCH", f"{ENDPOINTS}/ep_0", {"burst": 7})).status == 404
    assert short_timeout.recorder.of_type(QuorumLost) == []


async def test_readiness_reports_lost_quorum(short_timeout: Harness, cluster: Cluster) -> None:
    cluster.freeze()
    reply = await short_timeout.get("/readyz")
    assert reply.status == 503
    assert reply.json()["checks"]["journal"] == short_timeout.barrier.unavailable_reason != "ok"
    assert reply.json()["checks"]["database"] == "ok"
    assert reply.json()["durability"]["confirmed"] == 2


async def test_readiness_reports_weakened_replication_setting(harness: Harness, cluster: Cluster) -> None:
    await cluster.alter_system(synchronous_standby_names="")
    try:
        message = (await harness.get("/readyz")).json()["checks"]["journal"]
    finally:
        await cluster.alter_system(synchronous_standby_names=None)
    assert "synchronous_standby_names" in message


async def test_change_on_stale_primary_returns_503(harness: Harness, short_timeout: Harness, cluster: Cluster) -> None:
    """The old server still acts as a primary, but the new primary's standbys must not confirm its writes."""
    created = await harness.create(name="ledger")
    await short_timeout.get(f"{ENDPOINTS}/{created['id']}")  # This leaves an idle connection to the old primary.
    lost = cluster.primary
    await cluster.disconnect(*cluster.standbys)
    cluster.freeze(lost)
    try:
        await cluster.promote_furthest()
        assert not await short_timeout.barrier.confirmed()
        await short_timeout.recorder.until(
            lambda: short_timeout.recorder.of_type(QuorumRegained) != [], timeout=DEADLINE
        )
        cluster.thaw(lost)
        reply = await short_timeout.send("PATCH", f"{ENDPOINTS}/{created['id']}", {"burst": 7})
        assert (reply.status, reply.code) == (503, "journal_quorum")
        assert reply.json()["detail"] == _UNCONFIRMED.detail
    finally:
        cluster.destroy(lost)


@pytest.mark.slow
async def test_receive_needs_quorum_and_uses_no_attempt(
    harness: Harness, short_timeout: Harness, cluster: Cluster
) -> None:
    consumer = await Consumer.create(harness)
    await harness.post_event()
    cluster.freeze()
    reply = await Consumer(short_timeout, consumer.id).call("receive")
    assert (reply.status, reply.code) == (503, "journal_quorum")
    cluster.thaw()
    assert [each["attempt"] for each in await consumer.receive()] == [1]


@pytest.mark.parametrize("quorum", [1, 2])
async def test_ack_of_a_lease_waits_for_standbys(harness, cluster, cluster_database, quorum):
    consumer = await Consumer.create(harness)
    await harness.post_event()
    (item,) = await consumer.receive()
    async with Harness.start(cluster.dsn(cluster_database), quorum=quorum, quorum_seconds=0.25) as other:
        cluster.freeze()
        reply = await Consumer(other, consumer.id).call("ack", leases=[item["lease"]])
        cluster.thaw()
    assert (reply.status, reply.json()["detail"]) == (503, _UNCONFIRMED.detail)


@pytest.mark.parametrize(
    ("path", "body"), [("/v1/tenants", {"name": "Ada", "uid": "ada"}), (ENDPOINTS, {"url": URL, "name": "ledger"})]
)
async def test_creation_waits_for_synchronous_standbys_at_a_quorum_of_one(
    cluster: Cluster, cluster_database: str, path: str, body: dict[str, str]
) -> None:
    async with Harness.start(cluster.dsn(cluster_database), quorum_seconds=0.25) as harness:
        await create_organization(harness, uids=())
        cluster.freeze()
        try:
            reply = await harness.send("POST", path, body)
        finally:
            cluster.thaw()
    assert (reply.status, reply.json()["detail"]) == (503, _UNCONFIRMED.detail)


async def test_every_ack_of_a_shared_transaction_waits_for_synchronous_standbys(harness, cluster, cluster_database):
    names = [(await harness.create(name=f"ledger-{number}", ack="explicit"))["name"] for number in range(10)]
    path = f"/v1/receipts/{(await harness.post_event())['receipt_id']}/acks"
    await claim_due(harness.queue, batch=10, token=new_id(), lease_seconds=60.0)
    async with Harness.start(cluster.dsn(cluster_database), quorum_seconds=0.25) as at_quorum_one:
        cluster.freeze()
        acks = (at_quorum_one.send("POST", path, {"consumer": name}) for name in names)
        replies = await asyncio.gather(*acks)
        cluster.thaw()
    assert [reply.code for reply in replies] == ["journal_quorum"] * 10
