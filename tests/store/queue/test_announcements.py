"""Publisher election, and the scan for deliveries that are ready to announce."""

import asyncio
from collections.abc import AsyncIterator
from uuid import UUID

import pytest

from relay.domain.delivery.shares import EndpointStanding
from relay.domain.endpoints.config import EndpointConfig
from relay.store.db.database import Database
from relay.store.db.errors import StoreUnavailable
from relay.store.queue import announcements
from relay.store.queue.announcements import PublisherElection, PublisherSession, ReadyScan
from relay.store.queue.scans import FIRST_ENDPOINT
from tests.store.harness import POLL_SECONDS, UNLIMITED, Harness


@pytest.fixture
async def elections(database_dsn: str) -> AsyncIterator[list[PublisherElection]]:
    """Yield elections for two competing processes."""
    pools = [await Database.connect(database_dsn, name=f"announces {number}", size=1) for number in range(2)]
    yield [PublisherElection(pool, silent_seconds=900.0) for pool in pools]
    for pool in pools:
        await pool.close()


@pytest.fixture
async def leader(elections: list[PublisherElection]) -> AsyncIterator[PublisherSession]:
    """Yield a leader whose idle timeout outlasts the test's setup."""
    async with elections[0].leading() as leadership:
        assert leadership is not None
        yield leadership


async def scan(leader: PublisherSession, after: UUID = FIRST_ENDPOINT) -> ReadyScan:
    return await leader.scan(after=after, max_per_endpoint=50)


async def ready_counts(leader: PublisherSession) -> dict[UUID, int]:
    """Return the number of ready deliveries for each endpoint."""
    return {endpoint.endpoint_id: len(endpoint.rows) for endpoint in (await scan(leader)).queues}


async def test_one_process_leads_at_a_time(elections: list[PublisherElection]) -> None:
    first, second = elections
    async with first.leading() as leads, second.leading() as waits:
        assert (leads is not None, waits) == (True, None)
    async with second.leading() as leads:
        assert leads is not None


async def test_idle_leader_loses_lock(elections: list[PublisherElection], database: Database) -> None:
    """This happens when the leader's process freezes."""
    first, second = PublisherElection(database, silent_seconds=0.1), elections[1]

    async def lead_while_idle() -> None:
        async with first.leading() as leads:
            assert leads is not None
            await wait_for_leadership(second)
            await scan(leads)

    with pytest.raises(StoreUnavailable):
        await lead_while_idle()


async def wait_for_leadership(second: PublisherElection) -> None:
    async with asyncio.timeout(30):
        while True:
            async with second.leading() as successor:
                if successor is not None:
                    return
            await asyncio.sleep(POLL_SECONDS)


async def test_earliest_due_deliveries_are_ready(harness: Harness, leader: PublisherSession) -> None:
    (endpoint,) = await harness.add_endpoints(1, max_in_flight=2)
    await harness.enqueue(9, endpoint)
    await harness.sql("update deliveries set due_at = now() - random() * interval '1 hour'")
    rows = await harness.sql("select id from deliveries order by due_at limit 4")
    assert [row for row, _ in (await scan(leader)).queues[0].rows] == [row[0] for row in rows]


@pytest.mark.parametrize(("dispatchers", "ready"), [(0, 4), (1, 4), (3, 12)])
async def test_ready_count_scales_with_live_dispatchers(
    harness: Harness, leader: PublisherSession, dispatchers: int, ready: int
) -> None:
    (endpoint,) = await harness.add_endpoints(1, max_in_flight=2)
    await harness.enqueue(20, endpoint)
    await harness.sql(
        "insert into heartbeats (process, kind, reported_at)"
        " select gen_random_uuid(), 'dispatcher', now() from generate_series(1, $1) union all"
        " select gen_random_uuid(), 'dispatcher', now() - interval '1 minute' union all"
        " select gen_random_uuid(), 'gateway', now()",
        dispatchers,
    )
    assert await ready_counts(leader) == {endpoint: ready}


async def test_suspect_endpoint_has_one_ready_delivery(harness: Harness, leader: PublisherSession) -> None:
    (endpoint,) = await harness.add_endpoints(1)
    await harness.enqueue(3, endpoint)
    await harness.sql("update endpoint_state set answered_at = null")
    assert [(each.holder.standing, len(each.rows)) for each in (await scan(leader)).queues] == [
        (EndpointStanding.UNTESTED, 1)
    ]


async def test_named_endpoints_are_read_without_the_others(harness: Harness, leader: PublisherSession) -> None:
    first, idle, other, last = sorted(await harness.add_endpoints(4))
    await harness.enqueue(2, first, other, last)
    queues = await leader.read([last, idle, first], max_per_endpoint=10)
    assert [(each.endpoint_id, len(each.rows)) for each in queues] == [(last, 2), (first, 2)]


async def test_ready_count_is_limited_by_tokens(harness: Harness, leader: PublisherSession) -> None:
    endpoint = await harness.add_endpoint(
        EndpointConfig(name="slow", url=UNLIMITED.url, rate_per_second=0.001, burst=3)
    )
    await harness.enqueue(9, endpoint)
    assert await ready_counts(leader) == {endpoint: 3}


async def test_blocked_endpoint_has_no_ready_deliveries(harness: Harness, leader: PublisherSession) -> None:
    (endpoint,) = await harness.add_endpoints(1)
    await harness.enqueue(3, endpoint)
    await harness.sql("update endpoints set status = 'paused'")
    result = await scan(leader)
    assert ([len(each.rows) for each in result.queues], result.is_unmarked) == ([0], True)


async def test_delayed_delivery_is_not_ready(harness: Harness, leader: PublisherSession) -> None:
    (endpoint,) = await harness.add_endpoints(1)
    await harness.enqueue(3, endpoint)
    await harness.sql("update deliveries set due_at = now() + interval '2 hours'")
    assert await ready_counts(leader) == {endpoint: 0}
    assert await leader.seconds_to_next_due(10_000) == pytest.approx(7200, abs=60)


async def test_scan_shows_endpoint_was_blocked_since_last_scan(harness: Harness, leader: PublisherSession) -> None:
    (endpoint,) = await harness.add_endpoints(1)
    await harness.enqueue(1, endpoint)
    before = (await scan(leader)).queues[0].block_marker
    await harness.sql("update endpoint_state set held_until = now() - interval '1 second'")
    assert (await scan(leader)).queues[0].block_marker != before


async def test_scan_shows_delivery_was_claimed_since_last_scan(harness: Harness, leader: PublisherSession) -> None:
    (endpoint,) = await harness.add_endpoints(1)
    await harness.enqueue(1, endpoint)
    (before,) = (await scan(leader)).queues[0].rows
    claimed = await harness.claim_one()
    await harness.queue.release([(claimed.id, claimed.lease_token)])
    assert (await scan(leader)).queues[0].rows == ((before[0], claimed.claimed_at),)


async def test_many_endpoints_are_scanned_in_pages(harness: Harness, leader: PublisherSession) -> None:
    endpoints = await harness.add_endpoints(announcements.MAX_OPEN_ENDPOINTS + 6)
    await harness.enqueue(1, *endpoints)
    first = await scan(leader)
    second = await scan(leader, first.resume_after)
    assert (len(first.queues), len(second.queues)) == (announcements.MAX_OPEN_ENDPOINTS, 6)
    assert (first.resume_after, second.resume_after) == (first.queues[-1].endpoint_id, FIRST_ENDPOINT)


async def test_suspect_endpoints_do_not_count_toward_scan_limit(harness: Harness, leader: PublisherSession) -> None:
    """Hanging endpoints add no more scans to a round than blocked ones do."""
    endpoints = await harness.add_endpoints(announcements.MAX_OPEN_ENDPOINTS + 6)
    await harness.enqueue(1, *endpoints)
    await harness.sql("update endpoint_state set answered_at = null where endpoint_id <> $1", endpoints[-1])
    result = await scan(leader)
    assert ([len(each.rows) for each in result.queues], result.resume_after) == ([1] * len(endpoints), FIRST_ENDPOINT)
