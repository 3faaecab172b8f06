"""Claiming deliveries: which rows are taken, their leases, and the data returned."""

import asyncio
from collections import Counter
from dataclasses import replace
from datetime import timedelta
from uuid import UUID

import pytest

from relay.domain.auth.secret import Secret
from relay.domain.delivery.lifecycle import ClaimedDelivery, DeliveryStatus
from relay.domain.delivery.outcome import DeferralReason
from relay.domain.endpoints.config import EndpointConfig, EndpointState
from relay.store.db.database import CommitMode, Database
from relay.store.queue.claims import Claim
from relay.store.queue.limits import ClaimAllowance
from relay.store.queue.scans import FIRST_ENDPOINT, SCAN_SIZE
from tests.store import bulk
from tests.store.harness import TENANT, Harness, count_by_endpoint, event, new_id
from tests.support.claiming import claim_due, seconds_to_next_due


async def test_claim_returns_full_envelope(harness: Harness) -> None:
    (endpoint,) = await harness.add_endpoints(1)
    added = event(to=(endpoint,), payload=b"\x00\xff exact")
    envelope = added.envelope._replace(forwarded=(("traceparent", "00-ab-cd-01"), ("ce-source", "é")), hops=2)
    (appended,) = await harness.append(replace(added, envelope=envelope))
    token = new_id()
    (claimed,) = (await claim_due(harness.queue, batch=1, token=token, lease_seconds=60)).deliveries
    assert appended.position is not None
    assert claimed == ClaimedDelivery(
        id=added.fan_out[0][0],
        lease_token=token,
        receipt_id=envelope.receipt_id,
        endpoint_id=endpoint,
        endpoint_revision=1,
        sign_with_previous=False,
        attempt=1,
        generation=0,
        generation_attempt=1,
        claimed_at=claimed.claimed_at,
        event_id=envelope.event_id,
        type=envelope.type,
        source=envelope.source,
        received_at=envelope.received_at,
        position=appended.position,
        content_type=envelope.content_type,
        payload=envelope.payload,
        payload_sha256=envelope.payload_sha256,
        forwarded=envelope.forwarded,
        hops=2,
    )


async def test_claim_on_empty_queue_returns_nothing(harness: Harness) -> None:
    endpoints = [await harness.add_endpoint(), new_id()]
    assert await harness.queue.claims.claim(endpoints, batch=1, token=new_id(), lease_seconds=60) == Claim()


async def test_claim_sets_lease_token_and_expiry(harness: Harness) -> None:
    (endpoint,) = await harness.add_endpoints(1)
    await harness.enqueue(1, endpoint)
    claimed = await harness.claim_one(lease=45.0)
    row = await harness.delivery(claimed.id)
    assert (row["status"], row["lease_token"], row["attempts"]) == (DeliveryStatus.IN_FLIGHT, claimed.lease_token, 1)
    assert row["lease_until"] - row["claimed_at"] == timedelta(seconds=45)
    assert row["claimed_at"] == claimed.claimed_at


async def test_claimed_delivery_is_not_claimed_again(harness: Harness) -> None:
    (endpoint,) = await harness.add_endpoints(1)
    await harness.enqueue(1, endpoint)
    await harness.claim_one()
    assert (await harness.claim()).deliveries == []


async def test_claim_increments_total_and_generation_attempts(harness: Harness) -> None:
    (endpoint,) = await harness.add_endpoints(1)
    await harness.enqueue(1, endpoint)
    await harness.sql("update deliveries set attempts = 7, generation = 2, generation_attempts = 3")
    claimed = await harness.claim_one()
    assert (claimed.attempt, claimed.generation, claimed.generation_attempt) == (8, 2, 4)


async def test_claim_respects_batch_size(harness: Harness) -> None:
    (endpoint,) = await harness.add_endpoints(1)
    await harness.enqueue(30, endpoint)
    assert [len((await harness.claim(batch=12)).deliveries) for _ in range(4)] == [12, 12, 6, 0]


async def test_earliest_due_delivery_is_claimed_first(harness: Harness) -> None:
    (endpoint,) = await harness.add_endpoints(1)
    await harness.enqueue(20, endpoint)
    await harness.sql("update deliveries set due_at = now() - random() * interval '1 hour'")
    by_due = await harness.sql("select id from deliveries order by due_at")
    claimed = [frozenset(each.id for each in (await harness.claim(batch=5)).deliveries) for _ in range(4)]
    assert claimed == [frozenset(row["id"] for row in by_due[index : index + 5]) for index in (0, 5, 10, 15)]


async def test_delivery_is_not_claimed_before_due(harness: Harness) -> None:
    (endpoint,) = await harness.add_endpoints(1)
    later, now = await harness.enqueue(2, endpoint)
    await harness.sql("update deliveries set due_at = now() + interval '1 minute' where receipt_id = $1", later)
    assert [each.receipt_id for each in (await harness.claim()).deliveries] == [now]


@pytest.mark.parametrize("state", [EndpointState.PAUSED, EndpointState.DISABLED])
async def test_inactive_endpoint_is_blocked(harness: Harness, state: EndpointState) -> None:
    blocked, open_endpoint = await harness.add_endpoints(2)
    await harness.enqueue(3, blocked, open_endpoint)
    await harness.endpoints.set_state(TENANT, blocked, state)
    assert count_by_endpoint((await harness.claim()).deliveries) == {open_endpoint: 3}
    await harness.endpoints.set_state(TENANT, blocked, EndpointState.ACTIVE)
    assert count_by_endpoint((await harness.claim()).deliveries) == {blocked: 3}


async def test_removed_endpoint_is_blocked(harness: Harness) -> None:
    removed, open_endpoint = await harness.add_endpoints(2)
    await harness.enqueue(3, removed, open_endpoint)
    await harness.endpoints.remove(TENANT, removed)
    assert count_by_endpoint((await harness.claim()).deliveries) == {open_endpoint: 3}


async def test_held_endpoint_is_blocked_until_hold_ends(harness: Harness) -> None:
    held, open_endpoint = await harness.add_endpoints(2)
    await harness.enqueue(3, held, open_endpoint)
    hold = "update endpoint_state set held_until = now() + $2 * interval '1 second' where endpoint_id = $1"
    await harness.sql(hold, held, 60.0)
    assert count_by_endpoint((await harness.claim()).deliveries) == {open_endpoint: 3}
    await harness.sql(hold, held, -0.001)
    assert count_by_endpoint((await harness.claim()).deliveries) == {held: 3}


async def test_claim_respects_free_concurrency_slots(harness: Harness) -> None:
    config = EndpointConfig(name="", url="http://127.0.0.1/")
    limits = {
        await harness.add_endpoint(replace(config, name=f"limit-{limit}", max_in_flight=limit)): limit
        for limit in (1, 5, 8)
    }
    await harness.enqueue(20, *limits)
    busy = {endpoint: 4 for endpoint, limit in limits.items() if limit > 1}
    claimed = count_by_endpoint((await harness.claim(busy=busy)).deliveries)
    assert {limits[endpoint]: number for endpoint, number in claimed.items()} == {1: 1, 5: 1, 8: 4}


async def test_endpoint_at_concurrency_limit_is_blocked(harness: Harness) -> None:
    full, other = await harness.add_endpoints(2, max_in_flight=5)
    await harness.enqueue(5, full, other)
    assert count_by_endpoint((await harness.claim(busy={full: 5})).deliveries) == {other: 5}
    assert count_by_endpoint((await harness.claim(busy={full: 9, other: 5})).deliveries) == {}


async def test_unknown_busy_endpoints_are_ignored(harness: Harness) -> None:
    (endpoint,) = await harness.add_endpoints(1)
    await harness.enqueue(1, endpoint)
    assert len((await harness.claim(busy={new_id(): 3})).deliveries) == 1


async def test_claim_skips_locked_rows(harness: Harness) -> None:
    (endpoint,) = await harness.add_endpoints(1)
    held, free = await harness.enqueue(2, endpoint)
    async with harness.database.transaction() as connection:
        await connection.execute("select from deliveries where receipt_id = $1 for update", held)
        async with asyncio.timeout(10):
            assert [each.receipt_id for each in (await harness.claim()).deliveries] == [free]


async def claim_all(dsn: str, start: asyncio.Event, claimed_so_far: list[int], total: int) -> Counter[UUID]:
    """Claim on a separate pool until all claimers together have taken every delivery."""
    database = await Database.connect(dsn, name="claimer", size=1, commits=CommitMode.LAZY)
    world = Harness.for_database(database)
    claimed: Counter[UUID] = Counter()
    try:
        await start.wait()
        while claimed_so_far[0] < total:
            claim = await world.claim(batch=7)
            claimed.update(each.id for each in claim.deliveries)
            claimed_so_far[0] += len(claim.deliveries)
    finally:
        await database.close()
    return claimed


@pytest.mark.own_database
async def test_concurrent_claimers_never_claim_twice(harness: Harness, database_dsn: str) -> None:
    endpoints = await harness.add_endpoints(10)
    await harness.enqueue(60, *endpoints)
    start, claimed_so_far = asyncio.Event(), [0]
    async with asyncio.timeout(60), asyncio.TaskGroup() as tasks:
        claimers = [tasks.create_task(claim_all(database_dsn, start, claimed_so_far, 600)) for _ in range(6)]
        start.set()
    claimed = sum((claimer.result() for claimer in claimers), Counter[UUID]())
    assert len(claimed) == 600
    assert set(claimed.values()) == {1}
    assert await harness.value("select count(distinct lease_token) from deliveries") > 6


async def test_previous_secret_expires_by_database_clock(harness: Harness) -> None:
    (endpoint,) = await harness.add_endpoints(1)
    await harness.enqueue(3, endpoint)
    before = await harness.claim_one()
    await harness.endpoints.rotate_secret(
        TENANT, endpoint, secret_id=new_id(), secret=Secret("whsec_two"), overlap_seconds=3600
    )
    during = await harness.claim_one()
    await harness.sql("update endpoints set previous_secret_expires_at = now() - interval '1 millisecond'")
    after = await harness.claim_one()
    assert [each.sign_with_previous for each in (before, during, after)] == [False, True, False]


async def test_claim_returns_current_endpoint_revision(harness: Harness) -> None:
    (endpoint,) = await harness.add_endpoints(1)
    await harness.enqueue(2, endpoint)
    before = await harness.claim_one()
    await harness.endpoints.update(TENANT, endpoint, lambda config: replace(config, url="http://127.0.0.1/other"))
    after = await harness.claim_one()
    assert after.endpoint_revision == before.endpoint_revision + 1


async def test_event_in_default_partition_is_claimed_with_payload(harness: Harness) -> None:
    (endpoint,) = await harness.add_endpoints(1)
    await harness.append(event(to=(endpoint,), receipt=new_id(unix_ms=1_000_000_000_000), payload=b"old"))
    assert (await harness.claim_one()).payload == b"old"


async def test_next_due_is_none_for_empty_queue(harness: Harness) -> None:
    assert await seconds_to_next_due(harness.queue) is None


async def test_next_due_is_earliest_among_open_endpoints(frozen: Harness) -> None:
    endpoints = await frozen.add_endpoints(4)
    for endpoint, due_in in zip(endpoints, (30.0, 20.0, 10.0, 40.0), strict=True):
        await frozen.enqueue(2, endpoint)
        due = "update deliveries set due_at = now() + $2 * interval '1 second' where endpoint_id = $1"
        await frozen.sql(due, endpoint, due_in)
    await frozen.endpoints.set_state(TENANT, endpoints[2], EndpointState.PAUSED)
    seconds = await seconds_to_next_due(frozen.queue)
    assert seconds is not None
    assert 15 < seconds <= 20


async def test_held_endpoint_is_due_when_hold_ends(frozen: Harness) -> None:
    """Otherwise the claimer would spin on deliveries that it cannot take."""
    (endpoint,) = await frozen.add_endpoints(1)
    await frozen.enqueue(1, endpoint)
    await frozen.sql("update endpoint_state set held_until = now() + interval '30 seconds'")
    seconds = await seconds_to_next_due(frozen.queue)
    assert seconds is not None
    assert 25 < seconds <= 30


async def test_scan_reports_only_endpoints_that_a_claim_can_use(harness: Harness) -> None:
    """A blocked endpoint is reported until a claim has marked it."""
    paused, removed, held, later, due = endpoints = await harness.add_endpoints(5)
    await harness.enqueue(3, *endpoints)
    await harness.endpoints.set_state(TENANT, paused, EndpointState.PAUSED)
    await harness.endpoints.remove(TENANT, removed)
    await harness.sql("update endpoint_state set held_until = now() + interval '1 hour' where endpoint_id = $1", held)
    await harness.sql("update deliveries set due_at = now() + interval '1 hour' where endpoint_id = $1", later)
    assert set((await harness.queue.scans.page()).due) == {paused, held, due}
    assert count_by_endpoint((await harness.claim()).deliveries) == {due: 3}
    hour = pytest.approx(3_600, abs=100)
    assert (await harness.queue.scans.page(horizon_seconds=7_200)).due_in == {held: hour, later: hour}
    assert (await harness.queue.scans.page(horizon_seconds=60)).due_in == {held: hour}


async def test_claim_reports_what_it_left_at_each_endpoint(harness: Harness) -> None:
    full, deep, later, finished = endpoints = await harness.add_endpoints(4, max_in_flight=5)
    await harness.enqueue(1, *endpoints)
    (second,) = await harness.enqueue(1, later)
    await harness.enqueue(5, full, deep)
    await harness.sql("update deliveries set due_at = now() + interval '1 hour' where receipt_id = $1", second)
    left = (await harness.claim(batch=12, busy={full: 3})).remainders
    assert finished not in left
    assert (left[full].seconds <= 0, *left[full][1:]) == (True, 2, DeferralReason.ENDPOINT_CONCURRENCY, False)
    assert (left[deep].seconds <= 0, *left[deep][1:]) == (True, 3, None, False)
    assert left[later] == (pytest.approx(3_600, abs=100), 1, None, False)


@pytest.mark.parametrize("is_one_blocked", [False, True])
async def test_each_endpoint_yields_its_share(harness: Harness, is_one_blocked: bool) -> None:
    endpoints = await harness.add_endpoints(4)
    await harness.enqueue(5, *endpoints)
    if is_one_blocked:
        await harness.sql("update endpoints set status = 'paused' where id = $1", endpoints[-1])
    allowance = ClaimAllowance(shares=dict(zip(endpoints, [4, 0, 1, 2], strict=True)))
    claim = await harness.queue.claims.claim(endpoints, batch=7, token=new_id(), lease_seconds=60, allowance=allowance)
    counts = count_by_endpoint(claim.deliveries)
    assert [counts.get(each, 0) for each in endpoints] == [4, 0, 1, 0 if is_one_blocked else 2]


async def test_deliveries_share_one_copy_of_a_large_payload(harness: Harness) -> None:
    endpoints, payload = await harness.add_endpoints(2), b"x" * 40_000
    await harness.enqueue(1, *endpoints)
    await harness.sql("update journal set payload = $1", payload)
    first, second = (await harness.queue.claims.claim(endpoints, batch=2, token=new_id(), lease_seconds=60)).deliveries
    assert first.payload == payload
    assert first.payload is second.payload


async def test_capacity_wait_replaces_a_full_window_until_the_next_claim(harness: Harness) -> None:
    endpoints = await harness.add_endpoints(1, max_in_flight=2)
    await harness.enqueue(4, *endpoints)

    async def reasons():
        return {
            row[0] for row in await harness.sql("select held_reason from shown_deliveries where status = 'pending'")
        }

    await harness.queue.claims.claim(endpoints, batch=2, token=new_id(), lease_seconds=60)
    assert await reasons() == {"endpoint_concurrency"}
    await harness.queue.claims.mark_capacity_waits(endpoints)
    assert await reasons() == {"dispatcher_capacity"}
    await harness.queue.claims.claim(endpoints, batch=1, token=new_id(), lease_seconds=60)
    assert await reasons() == {None}


async def test_scan_continues_after_a_page_with_nothing_due(harness: Harness) -> None:
    async with harness.database.connection() as connection:
        endpoints = await bulk.add_endpoints(connection, SCAN_SIZE + 1)
        await bulk.enqueue(connection, len(endpoints), endpoints)
    last = max(endpoints)
    await harness.sql("update deliveries set due_at = now() + interval '1 hour' where endpoint_id <> $1", last)
    first = await harness.queue.scans.page()
    assert first.due_in == {}
    assert (await harness.queue.scans.page(first.resume_after)).due == [last]


async def test_scan_pages_cover_every_endpoint_once(harness: Harness) -> None:
    async with harness.database.connection() as connection:
        endpoints = await bulk.add_endpoints(connection, SCAN_SIZE + 3)
        await bulk.enqueue(connection, len(endpoints), endpoints)
    for narrow in (False, True):
        first = await harness.queue.scans.page(narrow=narrow)
        last = await harness.queue.scans.page(first.resume_after, narrow=narrow)
        assert (first.due + last.due, last.resume_after) == (sorted(endpoints), FIRST_ENDPOINT)


async def test_locate_groups_due_deliveries_by_endpoint(harness: Harness) -> None:
    taken, later, due = endpoints = await harness.add_endpoints(3)
    await harness.enqueue(2, *endpoints)
    await harness.queue.claims.claim([taken], batch=2, token=new_id(), lease_seconds=60)
    await harness.sql("update deliveries set due_at = now() + interval '1 hour' where endpoint_id = $1", later)
    rows = await harness.sql("select id, endpoint_id from deliveries order by due_at, id")
    located = await harness.queue.scans.locate([*(row[0] for row in rows), new_id()])
    assert {key: set(ids) for key, ids in located.items()} == {due: {row[0] for row in rows if row[1] == due}}
