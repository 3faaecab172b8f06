"""A rate-limited backlog waits for several tokens, and still gets its whole rate."""

import pytest

from tests.store.harness import new_id
from tests.store.queue.backlogs import add_endpoint_with_backlog, advance_time, deferrals
from tests.support.claiming import seconds_to_next_due

TICK = 0.00001


async def visit(world, endpoint):
    await world.sql("update endpoint_state set looked_from = null")  # `advance_time` moves deliveries behind it.
    return await world.queue.claims.claim([endpoint], batch=500, token=new_id(), lease_seconds=60)


async def start_wait(world, *, rate=10, burst=20, left=50, max_in_flight=32):
    """Spend the burst and the next token. Return the endpoint and the last claim, which leaves `left` deliveries."""
    endpoint = await add_endpoint_with_backlog(world, rate=rate, burst=burst, backlog=burst + 1 + left)
    assert len((await visit(world, endpoint)).deliveries) == burst
    await world.sql("update endpoints set max_in_flight = $1", max_in_flight)
    await advance_time(world, 1 / rate + TICK)
    return endpoint, await visit(world, endpoint)


LIMITS = {
    "default": (10, 20, 32, 5),
    "fast": (100, 20, 32, 10),
    "burst 1": (10, 1, 32, 1),
    "burst far below the rate": (500, 10, 32, 1),
    "burst far above the rate": (10, 200, 32, 5),
    "slow": (0.02, 20, 32, 1),
    "chat": (2, 3, 1, 1),
    "few slots": (100, 100, 4, 3),
}


@pytest.mark.parametrize(("rate", "burst", "slots", "batch"), LIMITS.values(), ids=LIMITS)
async def test_each_visit_takes_a_batch_at_the_full_rate(frozen, rate, burst, slots, batch):
    endpoint, claim = await start_wait(frozen, rate=rate, burst=burst, max_in_flight=slots)
    elapsed = 0
    for _ in range(3):
        seconds = claim.remainders[endpoint].seconds + TICK
        elapsed += seconds
        await advance_time(frozen, seconds)
        claim = await visit(frozen, endpoint)
        assert len(claim.deliveries) == claim.deferrals == batch
        assert [reason for _, reason in claim.newly_blocked] == ["rate_limit"]
    assert elapsed == pytest.approx(3 * batch / rate, rel=0.01)
    assert (await deferrals(frozen))[-1] == ("rate_limit", pytest.approx(1000 * (elapsed + 1 / rate), abs=2))


async def test_wait_holds_for_other_dispatchers_new_events_and_readers(frozen):
    endpoint, _ = await start_wait(frozen)
    await advance_time(frozen, 0.3)
    await frozen.enqueue(1, endpoint)
    other = await visit(frozen, endpoint)
    assert (other.deliveries, other.newly_blocked) == ([], ())
    assert 0.21 < other.remainders[endpoint].seconds < 0.3
    assert await seconds_to_next_due(frozen.queue) == pytest.approx(0.2, abs=0.001)
    assert await frozen.value("select e.block_reason from endpoints e") == "rate_limit"
    reasons = await frozen.sql("select distinct held_reason from shown_deliveries where status = 'pending'")
    assert [reason for (reason,) in reasons] == ["rate_limit"]


async def test_short_backlog_waits_only_for_its_own_tokens(frozen):
    endpoint, claim = await start_wait(frozen, left=2)
    assert claim.remainders[endpoint].seconds == pytest.approx(0.2, abs=0.001)


async def test_event_after_a_backlog_needs_one_token(frozen):
    endpoint, _ = await start_wait(frozen, left=5)
    await advance_time(frozen, 0.5)
    assert len((await visit(frozen, endpoint)).deliveries) == 5
    await advance_time(frozen, 0.1)
    await frozen.enqueue(1, endpoint)
    claim = await visit(frozen, endpoint)
    assert (len(claim.deliveries), claim.deferrals) == (1, 0)


@pytest.mark.parametrize(("rate", "burst", "claimed"), [(100, 20, 10), (10, 1, 1)])
async def test_changed_limit_applies_during_the_wait(frozen, rate, burst, claimed):
    endpoint, _ = await start_wait(frozen)
    await frozen.sql("update endpoints set rate_per_second = $1, burst = $2", rate, burst)
    await advance_time(frozen, 0.1)
    assert len((await visit(frozen, endpoint)).deliveries) == claimed


async def test_later_delivery_is_not_behind_a_bulk_redrive(frozen):
    endpoint, _ = await start_wait(frozen)
    is_behind = "select is_behind_backlog($1, now() + interval '1 second')"
    assert await frozen.value(is_behind, endpoint)
    await frozen.sql("update endpoint_state set redrive_from = now() - interval '1 hour', redrive_before = now()")
    assert not await frozen.value(is_behind, endpoint)


@pytest.mark.parametrize(("left", "seconds"), [(1, 0.1), (50, None)])
async def test_svix_next_attempt_is_the_refill_or_unknown(frozen, left, seconds):
    await start_wait(frozen, left=left)
    assert await frozen.value(
        "select date_part('epoch', after_rate_limit(endpoint_id, due_at) - now()) from deliveries"
        " where status = 'pending' order by due_at desc limit 1"
    ) == pytest.approx(seconds, abs=0.001)
