"""Claims visit endpoints round-robin, regardless of their backlogs and of whether deliveries are claimed by id."""

from __future__ import annotations

import itertools
from collections import Counter
from collections.abc import AsyncIterator
from typing import Any
from uuid import UUID

import pytest

from relay.domain.delivery.outcome import DeferralReason
from relay.store.queue.deliveries import FIRST_ENDPOINT, Claim
from tests.store import bulk
from tests.store.harness import Harness, count_by_endpoint
from tests.store.reuse import reuse_database

pytestmark = reuse_database

MAX_OPEN_ENDPOINTS = 64
"""Maximum number of open endpoints that one claim visits."""

MAX_ENDPOINTS = 512
"""Maximum number of endpoints, open or blocked, that one claim visits."""


async def add_endpoints(world: Harness, number: int, *, max_in_flight: int = 5_000) -> list[UUID]:
    async with world.database.connection() as connection:
        return await bulk.add_endpoints(connection, number, max_in_flight=max_in_flight)


async def enqueue(world: Harness, rows: int, endpoints: list[UUID], *, last_endpoint_share: float = 0.0) -> None:
    """Add due deliveries, assigned to the endpoints in turn."""
    async with world.database.connection() as connection:
        await bulk.enqueue(connection, rows, endpoints, last_endpoint_share=last_endpoint_share)


both_claim_kinds = pytest.mark.parametrize("by_ids", [False, True], ids=["full claim", "by ids"])


async def one_claim(world: Harness, by_ids: bool, **options: Any) -> Claim:
    """Run one claim. If `by_ids` is true, announce every pending delivery."""
    if not by_ids:
        return await world.claim(**options)
    rows = await world.sql("select id from deliveries where status = 'pending'")
    return await world.claim(announced=[row[0] for row in rows], **options)


async def claims(world: Harness, *, batch: int, by_ids: bool = False) -> AsyncIterator[Claim]:
    """Yield consecutive claims until one visits every endpoint and takes nothing."""
    claim = await one_claim(world, by_ids, batch=batch)
    while claim.deliveries or claim.resume_after != FIRST_ENDPOINT:
        yield claim
        claim = await one_claim(world, by_ids, after=claim.resume_after, batch=batch)


async def test_large_backlog_does_not_delay_other_endpoints(harness: Harness) -> None:
    endpoints = await add_endpoints(harness, 100)
    crowded = endpoints.pop(50)
    await enqueue(harness, 990, endpoints)
    await enqueue(harness, 2_000, [crowded])
    claimed: Counter[UUID] = Counter()
    async for claim in claims(harness, batch=100):
        claimed.update(count_by_endpoint(claim.deliveries))
        if sum(claimed[endpoint] for endpoint in endpoints) == 990:
            break
    assert {claimed[endpoint] for endpoint in endpoints} == {10}
    assert claimed[crowded] <= 2 * 10


QUICK_SIZES = [(1, 3, False), (65, 100, False), (300, 3, False), (7, 3, True)]
ALL_SIZES = [
    *itertools.product([1, 7, 50, 64, 65, 100, 300, 1_000], [3, 65, 100], [False]),
    *[(7, 3, True), (50, 65, True), (100, 100, True)],
]


@pytest.mark.parametrize(
    ("batch", "number", "by_ids"),
    [
        *QUICK_SIZES,
        *(pytest.param(*size, marks=pytest.mark.slow) for size in ALL_SIZES if size not in QUICK_SIZES),
    ],
)
async def test_every_endpoint_gets_turn_at_any_batch_size(
    harness: Harness, batch: int, number: int, by_ids: bool
) -> None:
    endpoints = await add_endpoints(harness, number)
    await enqueue(harness, min(3_000, 20 * number + 2 * batch), endpoints)
    claimed: Counter[UUID] = Counter()
    async for claim in claims(harness, batch=batch, by_ids=by_ids):
        claimed.update(count_by_endpoint(claim.deliveries))
        assert len(claim.deliveries) == batch
        if sum(claimed.values()) >= 10 * number or sum(claimed.values()) > 1_500:
            break
    share = -(-batch // min(number, MAX_OPEN_ENDPOINTS))
    assert (
        max(claimed[endpoint] for endpoint in endpoints) - min(claimed[endpoint] for endpoint in endpoints) <= 2 * share
    )


@both_claim_kinds
async def test_batch_is_shared_equally_among_open_endpoints(harness: Harness, by_ids: bool) -> None:
    endpoints = await add_endpoints(harness, 4)
    await enqueue(harness, 400, endpoints)
    assert count_by_endpoint((await one_claim(harness, by_ids, batch=100)).deliveries) == dict.fromkeys(endpoints, 25)


@both_claim_kinds
async def test_full_batch_resumes_after_last_endpoint_served(harness: Harness, by_ids: bool) -> None:
    endpoints = await add_endpoints(harness, 10)
    await enqueue(harness, 100, endpoints)
    claim = await one_claim(harness, by_ids, batch=3)
    assert count_by_endpoint(claim.deliveries) == dict.fromkeys(endpoints[:3], 1)
    assert claim.resume_after == endpoints[2]


@both_claim_kinds
async def test_claim_wraps_around(harness: Harness, by_ids: bool) -> None:
    endpoints = await add_endpoints(harness, 4)
    await enqueue(harness, 400, endpoints)
    claim = await one_claim(harness, by_ids, after=endpoints[2], batch=3)
    assert count_by_endpoint(claim.deliveries) == dict.fromkeys([endpoints[3], endpoints[0], endpoints[1]], 1)
    assert (claim.resume_after, claim.wrapped_around) == (endpoints[1], True)


@both_claim_kinds
async def test_claim_visits_cursor_endpoint_last(harness: Harness, by_ids: bool) -> None:
    endpoints = await add_endpoints(harness, 4)
    await enqueue(harness, 400, endpoints)
    claim = await one_claim(harness, by_ids, after=endpoints[2], batch=8)
    assert count_by_endpoint(claim.deliveries) == dict.fromkeys(endpoints, 2)


@both_claim_kinds
async def test_claim_that_visits_all_endpoints_resets_cursor(harness: Harness, by_ids: bool) -> None:
    endpoints = await add_endpoints(harness, 3)
    await enqueue(harness, 3, endpoints)
    for after in (FIRST_ENDPOINT, *endpoints):
        await harness.sql("update deliveries set status = 'pending', lease_token = null")
        claim = await one_claim(harness, by_ids, after=after, batch=50)
        assert (len(claim.deliveries), claim.resume_after, claim.wrapped_around) == (3, FIRST_ENDPOINT, True)


@both_claim_kinds
async def test_claim_visits_64_open_endpoints_and_next_one_continues(harness: Harness, by_ids: bool) -> None:
    endpoints = await add_endpoints(harness, MAX_OPEN_ENDPOINTS + 10)
    await enqueue(harness, 6 * len(endpoints), endpoints)
    first = await one_claim(harness, by_ids, batch=2 * MAX_OPEN_ENDPOINTS)
    second = await one_claim(harness, by_ids, after=first.resume_after, batch=2 * MAX_OPEN_ENDPOINTS)
    assert set(count_by_endpoint(first.deliveries)) == set(endpoints[:MAX_OPEN_ENDPOINTS])
    assert (first.resume_after, first.wrapped_around) == (endpoints[MAX_OPEN_ENDPOINTS - 1], False)
    assert set(count_by_endpoint(second.deliveries)) == set(
        endpoints[MAX_OPEN_ENDPOINTS:] + endpoints[: MAX_OPEN_ENDPOINTS - 10]
    )
    assert (second.resume_after, second.wrapped_around) == (endpoints[MAX_OPEN_ENDPOINTS - 11], True)


async def test_endpoints_with_nothing_due_do_not_count_as_open(harness: Harness) -> None:
    endpoints = await add_endpoints(harness, MAX_OPEN_ENDPOINTS + 10)
    await enqueue(harness, len(endpoints), endpoints)
    await harness.sql(
        "update deliveries set due_at = now() + interval '1 hour' where endpoint_id = any ($1)",
        endpoints[:MAX_OPEN_ENDPOINTS],
    )
    claim = await harness.claim(batch=1_000)
    assert set(count_by_endpoint(claim.deliveries)) == set(endpoints[MAX_OPEN_ENDPOINTS:])


async def test_claim_skips_up_to_512_blocked_endpoints(harness: Harness) -> None:
    endpoints = await add_endpoints(harness, MAX_ENDPOINTS + 20)
    await enqueue(harness, len(endpoints), endpoints)
    await harness.sql("update endpoints set status = 'paused' where id = any ($1)", endpoints[:-5])
    first = await harness.claim(batch=100)
    assert first == Claim((), endpoints[MAX_ENDPOINTS - 1], wrapped_around=False, newly_blocked=first.newly_blocked)
    assert [limit for _, limit in first.newly_blocked] == [DeferralReason.PAUSED] * MAX_ENDPOINTS
    second = await harness.claim(after=first.resume_after, batch=100)
    assert set(count_by_endpoint(second.deliveries)) == set(endpoints[-5:])
    assert second.wrapped_around


async def test_wraparound_is_reported_when_all_endpoints_are_blocked(harness: Harness) -> None:
    endpoints = await add_endpoints(harness, 2 * MAX_ENDPOINTS + 20)
    await enqueue(harness, len(endpoints), endpoints)
    await harness.sql("update endpoints set status = 'paused'")
    claim, seen = await harness.claim(), []
    for _ in range(6):
        seen.append((endpoints.index(claim.resume_after), claim.wrapped_around))
        claim = await harness.claim(after=claim.resume_after)
    assert seen == [(511, False), (1023, False), (491, True), (1003, False), (471, True), (983, False)]


@pytest.mark.slow
async def test_round_of_claims_takes_all_due_deliveries(harness: Harness) -> None:
    endpoints = await add_endpoints(harness, 2 * MAX_ENDPOINTS)
    await enqueue(harness, 3 * len(endpoints), endpoints)
    blocked = endpoints[100:900]
    await harness.sql("update endpoints set status = 'paused' where id = any ($1)", blocked)
    claimed: Counter[UUID] = Counter()
    empty_rounds, after = 0, FIRST_ENDPOINT
    while empty_rounds < 2:
        claim = await harness.claim(after=after, batch=300)
        claimed.update(count_by_endpoint(claim.deliveries))
        empty_rounds = 0 if claim.deliveries else empty_rounds + claim.wrapped_around
        after = claim.resume_after
    assert claimed == dict.fromkeys(set(endpoints) - set(blocked), 3)
