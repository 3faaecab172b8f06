"""An event that is always throttled waits alone, but a quota holds its whole endpoint."""

from collections import Counter
from statistics import median

import pytest

from relay.domain.delivery.request import SendResult


def retry_after(seconds, status=429):
    return SendResult(status, headers=(("retry-after", str(seconds)),))


async def wait(sim, minutes):
    sim.clock.offset[0] += minutes * 60
    await sim.wait()


async def pending(sim):
    return (await sim.app.outcomes()).get("pending", 0)


@pytest.mark.slow
@pytest.mark.timeout(600)
async def test_good_events_stay_on_time_for_eight_hours(sim):
    await sim.add_app()
    sim.app.bad_status = retry_after(60)
    for minute in range(8 * 60):
        await sim.post()
        if minute % 10 == 0:
            await sim.post("bad")
        await sim.wait()
        await wait(sim, 1)
    rows = await sim.harness.sql(
        "select date_part('epoch', coalesce(closed_at, now()) - time_in_id(id)) from receipts where type = 'order.good'"
    )
    minutes_late = [seconds // 60 for (seconds,) in rows]
    assert median(minutes_late) == 0
    assert max(minutes_late) <= 1


@pytest.mark.parametrize("status", [429, 503])
@pytest.mark.parametrize("ordering", ["none", "key"])
async def test_long_retry_after_does_not_hold_the_endpoint_again(sim, status, ordering):
    await sim.add_app(ordering=ordering)
    sim.app.bad_status = retry_after(3600, status)
    await sim.post("bad")
    await sim.wait()
    await sim.harness.post_event()
    await sim.wait()
    assert await pending(sim) == (2 if status == 429 else 1)
    await wait(sim, 61)
    for _ in range(3):
        await wait(sim, 80)
        await sim.harness.post_event()
        await sim.wait()
        assert await pending(sim) == 1
    assert max(sim.app.requests.values()) == 4


async def single_out_an_event(sim):
    await sim.add_app()
    sim.app.bad_status = retry_after(3600)
    await sim.post("bad")
    await sim.wait()
    await sim.post()
    await wait(sim, 61)
    await wait(sim, 20)


async def is_held(sim):
    return bool(await sim.harness.sql("select from endpoint_state where held_until > now()"))


async def test_new_events_of_a_throttled_account_wait_alone(sim):
    await single_out_an_event(sim)
    for throttled in range(2, 20):
        await sim.post("bad")
        await sim.wait()
        await sim.post()
        await sim.wait()
        assert await pending(sim) == throttled
        await wait(sim, 10)


async def test_quota_holds_an_endpoint_that_also_singles_out_events(sim):
    await single_out_an_event(sim)
    sim.app.outage = retry_after(60)
    for _ in range(10):
        assert not await is_held(sim)
        await sim.post()
        await sim.wait()
    assert await is_held(sim)

    sim.app.outage = None
    await wait(sim, 2)
    sim.app.outage = retry_after(60)
    await sim.post()
    await sim.wait()
    assert await is_held(sim)


async def test_quota_holds_the_endpoint_when_it_throttles_a_retry(sim):
    await sim.add_app()
    requests = Counter()

    def one_at_a_time(_claimed):
        requests[sim.hour] += 1
        return 200 if requests[sim.hour] == 1 else retry_after(3600)

    sim.app.respond = one_at_a_time
    await sim.harness.post_batch(5)
    for remaining in (4, 3, 2, 1):
        await wait(sim, 80)
        assert await pending(sim) == remaining
        assert await is_held(sim)


async def test_resend_starts_with_no_free_attempts_used(sim):
    await sim.add_app()
    sim.app.bad_status = 429
    await sim.post()
    event = await sim.harness.post_event("order.bad")
    for _ in range(5):
        await wait(sim, 5)
    sim.app.bad_status = 400
    await wait(sim, 5)
    ((used,),) = await sim.harness.sql("select free_attempts from deliveries where status = 'dead'")
    assert used == 4

    await sim.call("POST", f"/v1/receipts/{event['receipt_id']}/redrive")
    claimed = await sim.harness.claim()
    assert (claimed.free_attempts, claimed.is_singled_out) == (0, False)
