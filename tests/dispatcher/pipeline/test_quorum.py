"""Sending while the quorum is available, lost and regained, using three real servers and a real receiver."""

import asyncio
from collections.abc import AsyncIterator
from dataclasses import replace
from functools import partial
from uuid import UUID

import pytest

from relay.dispatcher import EndpointCache
from relay.domain.delivery.lifecycle import DeliveryStatus
from relay.domain.delivery.outcome import HandBackReason
from relay.domain.telemetry.events import (
    DeliveriesClaimed,
    DeliveriesHandedBack,
    Loop,
    LoopSucceeded,
    QuorumLost,
    QuorumRegained,
    ReceiptsClosed,
)
from relay.store.db.database import Database
from relay.store.endpoints.destinations import Destinations
from relay.store.journal.append import Journal, VoidResult
from relay.store.replication.quorum import VOID_AFTER_SECONDS
from relay.transports.http import request as http
from tests.support.claiming import claim_due
from tests.support.deliveries import new_id
from tests.support.dispatching import RETRY, TUNING, DispatchHarness
from tests.support.installation import eventually
from tests.support.servers.cluster import Cluster
from tests.support.servers.receiver import Receiver

QUORUM = replace(TUNING, quorum=2, quorum_seconds=0.25)
AGE = "select extract(epoch from clock_timestamp() - committed_at) from journal"
LONG_TIMEOUT = replace(QUORUM, quorum_seconds=60.0)


@pytest.fixture
async def harness(cluster: Cluster, reused_cluster_database: str) -> AsyncIterator[DispatchHarness]:
    dsn = cluster.dsn(reused_cluster_database)
    database = await Database.connect(dsn, name="tests", size=3)
    yield DispatchHarness(dsn, database, housekeeping=False)
    cluster.thaw()
    await database.close()


async def until_closed(harness: DispatchHarness, number: int) -> None:
    await harness.until(lambda: sum(each.count for each in harness.emitted(ReceiptsClosed)) == number)


async def until_released(harness: DispatchHarness) -> None:
    def was_released() -> bool:
        return any(each.reason is HandBackReason.QUORUM for each in harness.emitted(DeliveriesHandedBack))

    await harness.until(was_released)


async def void(harness: DispatchHarness, cluster: Cluster, receipt: UUID, log_from: int) -> VoidResult:
    journal = Journal(harness.database, key_retention_seconds=60)
    timeline = (await harness.queue.replication_status()).horizon.numbering.timeline
    results = await journal.void(
        [receipt],
        lsn_before=log_from,
        timeline=timeline,
        standbys=1,
        names=cluster.standbys,
        standby_setting=f"ANY 1 ({', '.join(cluster.standbys)})",
    )
    return results[receipt]


async def until_confirmed(harness: DispatchHarness, cluster: Cluster, receipt: UUID, log_from: int) -> None:
    """Wait until an attempt to void the event reports that it is replicated.

    The check compares the standbys with the primary's current WAL position, which background activity also advances
    (vacuum, and the running-transactions record every 15 seconds). The result is `UNKNOWN` until they catch up.
    """

    async def is_confirmed() -> bool:
        result = await void(harness, cluster, receipt, log_from)
        assert result is not VoidResult.VOID
        return result is VoidResult.CONFIRMED

    await eventually(is_confirmed, 30.0, "the standbys have caught up")


async def write_forever(harness: DispatchHarness) -> None:
    async with harness.database.connection() as connection:
        while True:
            await connection.execute("select pg_logical_emit_message(true, 'tests', repeat('x', 1000))")


async def old_enough(harness: DispatchHarness) -> bool:
    async with harness.database.connection() as connection:
        age: float = await connection.fetchval(
            "select extract(epoch from clock_timestamp() - committed_at) from journal"
        )
    return age > VOID_AFTER_SECONDS


async def wal_position(harness: DispatchHarness) -> int:
    async with harness.database.connection() as connection:
        lsn: int = await connection.fetchval("select pg_current_wal_insert_lsn()")
    return lsn


async def test_replicated_event_is_sent(harness: DispatchHarness, receiver: Receiver) -> None:
    endpoint = await harness.endpoint(receiver.url("/ok"))
    async with harness.dispatching(LONG_TIMEOUT):
        await harness.events(20, endpoint)
        await until_closed(harness, 20)
    assert len(receiver.received()) == 20
    assert harness.emitted(QuorumLost) == []


async def test_event_is_not_sent_until_replicated(
    harness: DispatchHarness, receiver: Receiver, cluster: Cluster
) -> None:
    endpoint = await harness.endpoint(receiver.url("/ok"))
    async with harness.dispatching(QUORUM):
        cluster.freeze()
        receipt = await harness.event(endpoint)
        await until_released(harness)
        assert receiver.received() == []
        assert (await harness.delivery(receipt)).attempts == 0
        cluster.thaw()
        await until_closed(harness, 1)
    assert len(receiver.received()) == 1
    assert harness.emitted(QuorumRegained) != []


async def test_confirmed_events_are_sent_while_quorum_is_lost(
    harness: DispatchHarness, receiver: Receiver, cluster: Cluster
) -> None:
    endpoint = await harness.endpoint(receiver.url("/ok"))
    waiting = await harness.endpoint(receiver.url("/ok"))
    async with harness.dispatching(QUORUM):
        await harness.execute("update endpoint_state set held_until = 'infinity' where endpoint_id = $1", waiting)
        await harness.events(30, waiting)
        await harness.event(endpoint)
        await until_closed(harness, 1)
        cluster.freeze()
        fresh = await harness.event(endpoint)
        await until_released(harness)
        await harness.execute("update endpoint_state set held_until = null where endpoint_id = $1", waiting)
        await until_closed(harness, 31)
        assert (await harness.delivery(fresh)).acked_at is None
        cluster.thaw()
        await until_closed(harness, 32)


async def test_blocked_endpoint_backlog_is_confirmed_in_advance(
    harness: DispatchHarness, receiver: Receiver, cluster: Cluster
) -> None:
    def rounds() -> int:
        return sum(each.loop is Loop.CLAIMER for each in harness.emitted(LoopSucceeded))

    endpoint = await harness.endpoint(receiver.url("/ok"))
    await harness.execute("update endpoint_state set held_until = 'infinity' where endpoint_id = $1", endpoint)
    async with harness.dispatching(QUORUM):
        await harness.events(10, endpoint)
        seen = rounds()
        # The next round to start refreshes the quorum, and has finished when the round after it is reported.
        await harness.until(lambda: rounds() >= seen + 3)
        cluster.freeze()
        await harness.execute("update endpoint_state set held_until = null where endpoint_id = $1", endpoint)
        await until_closed(harness, 10)
        cluster.thaw()


async def test_event_voided_during_quorum_wait_is_never_sent(
    harness: DispatchHarness, receiver: Receiver, cluster: Cluster
) -> None:
    endpoint = await harness.endpoint(receiver.url("/ok"))
    async with harness.dispatching(LONG_TIMEOUT):
        cluster.freeze()
        log_from = await wal_position(harness)
        receipt = await harness.event(endpoint)
        await harness.until(lambda: harness.emitted(DeliveriesClaimed) != [])
        await eventually(partial(old_enough, harness), 30.0, "the event is old enough to be voided")
        assert await void(harness, cluster, receipt, log_from) is VoidResult.VOID
        cluster.thaw()
        await harness.event(endpoint)
        await until_closed(harness, 1)
    assert len(receiver.received()) == 1
    rows = await _statuses(harness)
    assert sorted(rows) == [DeliveryStatus.DELIVERED, DeliveryStatus.VOID]


async def test_event_replicated_before_void_is_kept_and_sent(
    harness: DispatchHarness, receiver: Receiver, cluster: Cluster
) -> None:
    endpoint = await harness.endpoint(receiver.url("/ok"))
    log_from = await wal_position(harness)
    receipt = await harness.event(endpoint)
    await cluster.wait_until_streaming(*cluster.standbys)
    await until_confirmed(harness, cluster, receipt, log_from)
    async with harness.dispatching(QUORUM):
        await until_closed(harness, 1)


async def test_replicated_event_is_never_voided_under_write_load(
    harness: DispatchHarness, receiver: Receiver, cluster: Cluster
) -> None:
    endpoint = await harness.endpoint(receiver.url("/ok"))
    log_from = await wal_position(harness)
    receipt = await harness.event(endpoint)
    await cluster.wait_until_streaming(*cluster.standbys)
    writing = asyncio.create_task(write_forever(harness))
    results = {await void(harness, cluster, receipt, log_from) for _ in range(20)}
    writing.cancel()
    with pytest.raises(asyncio.CancelledError):  # The writer must not have failed earlier.
        await writing
    assert results <= {VoidResult.CONFIRMED, VoidResult.UNKNOWN}
    await until_confirmed(harness, cluster, receipt, log_from)


async def test_missing_event_is_reported_void(harness: DispatchHarness, cluster: Cluster) -> None:
    assert await void(harness, cluster, new_id(), await wal_position(harness)) is VoidResult.VOID


async def test_possibly_sent_event_is_not_voided(
    harness: DispatchHarness, receiver: Receiver, cluster: Cluster
) -> None:
    endpoint = await harness.endpoint(receiver.url("/ok"))
    log_from = await wal_position(harness)
    async with harness.dispatching(QUORUM):
        receipt = await harness.event(endpoint)
        await until_closed(harness, 1)
        cluster.freeze()
        await harness.event(endpoint)
        assert await void(harness, cluster, receipt, log_from) is VoidResult.UNKNOWN
        assert (await harness.delivery(receipt)).status is DeliveryStatus.DELIVERED
        cluster.thaw()


async def test_revived_event_needs_new_confirmation(
    harness: DispatchHarness, receiver: Receiver, cluster: Cluster
) -> None:
    endpoint, other = (
        await harness.endpoint(receiver.url("/ok/revived")),
        await harness.endpoint(receiver.url("/ok/other")),
    )
    cluster.freeze()
    receipt = await harness.event(endpoint)
    assert await void(harness, cluster, receipt, await wal_position(harness)) is VoidResult.VOID
    cluster.thaw()
    async with harness.dispatching(QUORUM):
        await harness.event(other)
        await until_closed(harness, 1)
        cluster.freeze()
        await harness.execute("select revive_events($1)", [receipt])
        await until_released(harness)
        assert receiver.received("/ok/revived") == []
        cluster.thaw()
        await until_closed(harness, 2)


async def test_cleared_endpoint_cache_reloads_endpoints(harness: DispatchHarness, receiver: Receiver) -> None:
    endpoint = await harness.endpoint(receiver.url("/ok/lost"))
    cache = EndpointCache(
        Destinations(harness.database, harness.vault, default_retry=RETRY),
        partial(http.prepare, user_agent="Relay/test", timeout_seconds=10.0),
    )
    await harness.event(endpoint)
    claim = await claim_due(harness.queue, batch=1, token=new_id(), lease_seconds=60.0)
    first = (await cache.get_many(claim.deliveries))[endpoint]
    await harness.execute("update endpoints set url = $1 where id = $2", receiver.url("/ok/kept"), endpoint)
    assert (await cache.get_many(claim.deliveries))[endpoint] is first
    cache.clear()
    assert (await cache.get_many(claim.deliveries))[endpoint] is not first


async def test_delivery_is_sent_after_long_quorum_wait(
    harness: DispatchHarness, receiver: Receiver, cluster: Cluster
) -> None:
    endpoint = await harness.endpoint(receiver.url("/ok"))
    async with harness.dispatching(LONG_TIMEOUT):
        cluster.freeze()
        await harness.event(endpoint)
        await harness.until(lambda: harness.emitted(DeliveriesClaimed) != [])
        cluster.thaw()
        await until_closed(harness, 1)
    assert harness.emitted(DeliveriesHandedBack) == []


async def _statuses(harness: DispatchHarness) -> list[str]:
    async with harness.database.connection() as connection:
        return [row[0] for row in await connection.fetch("select status::text from deliveries")]
