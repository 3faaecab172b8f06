"""The circuit breaker tells a bad message from a dead endpoint. Time is simulated, and requests are counted."""

from datetime import timedelta

import pytest

from relay.dispatcher.broker.announced import AnnouncementTracker
from relay.domain.delivery.lifecycle import DeliveryTransition
from relay.domain.delivery.outcome import EndpointFeedback, OutcomeClass
from relay.store.queue.announcements import PublisherElection
from relay.store.queue.scans import FIRST_ENDPOINT
from tests.api.harness import ENDPOINTS, attempt_record, new_id
from tests.support.claiming import claim_due
from tests.support.consistency import assert_consistent

STATE_TIMES = (
    "opened_at",
    "cooldown_until",
    "recovered_at",
    "newest_first_until",
    "looked_from",
    "tokens_at",
    "failing_since",
)
SEARCH_TIMES = ("probed_at", "probed_early_at", "probed_newest_at", "burst_cursor")


class Outage:
    """An endpoint that fails events of the type `bad` with `status`, and accepts the others."""

    def __init__(self, harness):
        self.harness = harness
        self.status = 500
        self.error_class = None

    async def start(self, bad=20, **fields):
        endpoint = await self.harness.create(rate_per_second=1000, burst=1000, **fields)
        self.path = f"{ENDPOINTS}/{endpoint['id']}"
        for posted in range(0, bad, 500):
            self.backlog = await self.harness.post_batch(min(500, bad - posted), "bad")
        assert await self.send(5) == ["bad"] * 5

    async def send(self, limit=50):
        """Make attempts one by one until none is allowed, and return their event types."""
        sent = []
        while len(sent) < limit:
            await self.harness.sql("select release_ordered(100)")
            claim = await claim_due(self.harness.queue, batch=1, token=new_id(), lease_seconds=60.0)
            if not claim.deliveries:
                break
            (self.last,) = claim.deliveries
            await self.harness.queue.record([self._result(self.last)])
            sent.append(self.last.type)
        return sent

    async def release(self, delay):
        """Claim the next delivery, and release it unsent."""
        (claimed,) = (await claim_due(self.harness.queue, batch=1, token=new_id(), lease_seconds=60.0)).deliveries
        await self.harness.queue.release([(claimed.id, claimed.lease_token)], delay_seconds=delay)

    def _result(self, claimed):
        is_good = claimed.type != "bad"
        record = (
            attempt_record(claimed, DeliveryTransition.ACK, OutcomeClass.SUCCESS)
            if is_good
            else attempt_record(claimed, DeliveryTransition.RETRY, OutcomeClass.RETRYABLE, status_code=self.status)
        )
        if not is_good and self.error_class:
            record = record._replace(status_code=None, error_class=self.error_class)
        return record._replace(endpoint_feedback=EndpointFeedback(responded=is_good or self.status == 400))

    async def wait(self, seconds):
        back = timedelta(seconds=seconds)
        changes = [f"{each} = {each} - $1::interval" for each in STATE_TIMES]
        changes += [f"probe_search.{each} = (probe_search).{each} - $1" for each in SEARCH_TIMES]
        await self.harness.sql(f"update endpoint_state set {', '.join(changes)}", back)  # noqa: S608 - constants
        await self.harness.sql(
            "update deliveries set due_at = due_at - $1::interval, generation_started_at = generation_started_at - $1"
            " where due_at < parked_at()",
            back,
        )


@pytest.fixture
def own(harness):
    return Outage(harness)


@pytest.fixture
def customer(harness, organization):
    organization.act_in("ada")
    return Outage(harness)


@pytest.mark.parametrize(("bad", "error_class"), [(20, None), (2000, None), (20, "misconfigured")])
async def test_each_good_event_is_the_next_probe(harness, customer, bad, error_class):
    customer.error_class = error_class
    await customer.start(bad)
    for _ in range(2):
        await harness.post_event("good")
        await customer.wait(5)
        assert await customer.send() == ["good"] + ["bad"] * 5


async def test_other_endpoints_probe_with_the_newest_after_their_cooldown(harness, own):
    await own.start()
    await harness.post_event("bad")
    await harness.post_event("good")
    await own.wait(10)
    assert await own.send() == []
    await own.wait(20)
    assert await own.send(1) == ["good"]


@pytest.mark.parametrize(("earlier", "probes"), [(0, 1), (1, 2), (10, 3)])
async def test_good_event_is_found_while_bad_ones_keep_arriving(harness, customer, earlier, probes):
    await customer.start()
    for kind in ["bad"] * earlier + ["good"]:
        await harness.post_event(kind)
    sent = []
    for _ in range(probes):
        await customer.wait(5)
        await harness.post_batch(2, "bad")
        sent += await customer.send(1)
    assert "good" in sent


@pytest.mark.parametrize("earlier_probes", [0, 1, 2, 4])
@pytest.mark.parametrize("keeps_arriving", [False, True])
async def test_first_event_after_a_lull_is_found_in_two_probes(harness, customer, earlier_probes, keeps_arriving):
    await customer.start(5)
    rush = [await harness.post_event("bad") for _ in range(10)]
    await harness.sql(
        "update deliveries d set due_at = s.opened_at + array_position($1::uuid[], d.id) * interval '1 microsecond'"
        " from endpoint_state s where d.id = any ($1)",
        [each["deliveries"][0]["id"] for each in rush],
    )
    await harness.sql("update endpoint_state set cooldown_until = now() + interval '5 minutes'")
    for _ in range(earlier_probes):
        await customer.wait(5)
        assert await customer.send(1) == ["bad"]
    await customer.wait(2)
    wanted, *_ = [await harness.post_event("bad") for _ in range(4)]
    probed = []
    for pause in (3, 5):
        for _ in range(pause):
            await customer.wait(1)
            if keeps_arriving:
                await harness.post_event("bad")
        await customer.send(1)
        probed.append(customer.last.event_id)
    assert wanted["event_id"] in probed


async def test_probe_skips_a_flood_to_the_event_after_it(harness, customer):
    await customer.start()
    for _ in range(3):
        await harness.post_batch(50, "bad")
    await customer.wait(15)
    await harness.post_event("good")
    await harness.post_event("bad")
    assert await customer.send(1) == ["good"]


async def test_probe_tries_the_end_of_a_rush_of_one_type(harness, customer):
    await customer.start(5)
    rush = [await harness.post_event("bad") for _ in range(8)]
    probed = []
    for _ in range(3):
        await customer.wait(300)
        await harness.post_event("bad")
        await customer.send(1)
        probed.append(customer.last.event_id)
    assert rush[-1]["event_id"] in probed


@pytest.mark.parametrize(("pauses", "probes"), [([1] * 5, 3), ([2.5] * 2, 6)])
async def test_probes_work_through_a_steady_stream_of_one_type(harness, customer, pauses, probes):
    await customer.start(5)
    await harness.sql("update endpoint_state set cooldown_until = now() + interval '5 minutes'")
    stream, probed = [], []
    for _ in range(probes):
        for pause in pauses:
            stream.append((await harness.post_event("bad"))["event_id"])
            await customer.wait(pause)
        assert await customer.send(1) == ["bad"]
        probed.append(customer.last.event_id)
    assert set(stream[:3]) <= set(probed)


async def test_head_of_the_queue_gets_a_turn(harness, own):
    await own.start()
    (head,) = await harness.sql("select min(due_at) from deliveries")
    good = (await harness.post_event("good"))["deliveries"][0]["id"]
    await harness.sql(
        "update deliveries set due_at = $1, attempts = 1 where id = $2", head[0] - timedelta(seconds=1), good
    )
    sent = []
    for _ in range(4):
        await harness.post_event("bad")
        await own.wait(300)
        sent += await own.send(1)
    assert sent == ["bad", "bad", "bad", "good"]


async def test_one_recovery_delivers_all_waiting_good_events(harness, customer):
    await customer.start(100)
    await harness.post_batch(8, "good")
    await customer.wait(5)
    assert (await customer.send()).count("good") == 8


@pytest.mark.parametrize("status", [400, 500])
async def test_known_bad_messages_neither_block_nor_delay_good_ones(harness, own, status):
    own.status = status
    await own.start(5)
    await harness.post_event("good")
    await own.wait(30)
    assert sorted(await own.send(12)) == ["bad"] * 11 + ["good"]
    await harness.post_event("good")
    assert "good" in await own.send(2)
    own.status = None  # The endpoint is now unreachable, which no message can cause.
    assert await own.send() == ["bad"] * 5


@pytest.mark.parametrize("next_event", ["good", "bad"])
async def test_known_bad_messages_open_the_breaker_once_nothing_succeeds(harness, own, next_event):
    await own.start(5)
    await harness.post_event("good")
    await own.wait(30)
    assert len(await own.send(12)) == 12
    await own.wait(30)
    assert await own.send(12) == ["bad"] * 5
    await own.wait(30)
    assert await own.send() == ["bad"]

    # One new event shows whether the endpoint works, without waiting for the cooldown.
    await harness.post_event(next_event)
    assert await own.send(1) == [next_event]
    await harness.post_event("bad")
    await own.wait(5)
    assert bool(await own.send(1)) == (next_event == "good")


@pytest.mark.parametrize(("status", "probes"), [(500, 1), (None, 0)])
async def test_dead_endpoint_gets_only_the_stated_probes(harness, customer, status, probes):
    customer.status = status
    await customer.start()
    for _ in range(3):
        await harness.post_batch(3, "bad")
        await customer.wait(5)
        assert len(await customer.send()) == probes
    (budget,) = await harness.sql("select sum(generation_attempts), count(generation_started_at) from deliveries")
    assert tuple(budget) == (5, 5)
    await customer.wait(60)
    assert len(await customer.send()) == 1
    await customer.wait(40)
    assert await customer.send() == []
    await customer.wait(20)
    assert len(await customer.send()) == 1


@pytest.mark.parametrize("action", ["delivery", "receipt", "replay"])
async def test_users_action_probes_at_once_at_a_bounded_rate(harness, own, action):
    own.status = None
    await own.start()
    event = own.backlog[10]
    delivery = event["deliveries"][0]["id"]
    request = {
        "delivery": (f"/v1/deliveries/{delivery}/redrive",),
        "receipt": (f"/v1/receipts/{event['receipt_id']}/redrive",),
        "replay": (f"{own.path}/replays", {"since": "2020-01-01", "mode": "failed"}),
    }[action]
    for expected in (["bad"], []):
        assert (await harness.send("POST", *request)).status < 300
        assert await own.send() == expected
    assert action == "replay" or str(own.last.id) == delivery
    for expected in (["bad"], []):
        await own.wait(5)
        assert await own.send() == expected
    await assert_consistent(harness.dsn)


@pytest.mark.parametrize("ordering", ["none", "endpoint"])
async def test_test_event_passes_the_breaker_and_then_the_backlog(harness, own, ordering):
    await own.start(ordering=ordering)
    for _ in range(2):
        await harness.send("POST", f"{own.path}/test")
        await harness.post_event("bad")
        assert await own.send(1) == ["relay.test"]


@pytest.mark.parametrize("delay", [0.0, 0.5])
@pytest.mark.parametrize("state", ["trips = 1", "cooldown_until = now()", "breaker = 'closed'"])
async def test_released_test_event_keeps_its_priority(harness, own, state, delay):
    await own.start()
    await harness.sql(f"update endpoint_state set {state}")  # noqa: S608 - constants
    await harness.send("POST", f"{own.path}/test")
    await harness.post_event("bad")
    await own.release(delay)
    sent = await own.send(1)
    await own.wait(5)
    assert "relay.test" in sent + await own.send(1)


async def test_released_probe_of_a_replay_is_repeated(harness, own):
    await own.start()
    await harness.send("POST", f"{own.path}/replays", {"since": "2020-01-01", "mode": "failed"})
    await own.release(0.0)
    for expected in (["bad"], []):
        await own.wait(5)
        assert await own.send() == expected


async def test_stored_test_event_is_accepted_if_its_probe_cannot_be_requested(harness, own):
    await own.start()
    await harness.sql(
        "create function disk_full() returns trigger language plpgsql as $$ begin raise disk_full; end $$"
    )
    try:
        await harness.sql("create trigger disk_full before update on endpoint_state execute function disk_full()")
        assert (await harness.send("POST", f"{own.path}/test")).status == 202
    finally:
        await harness.sql("drop function disk_full cascade")
    await own.wait(30)
    assert await own.send(1) == ["relay.test"]


@pytest.mark.parametrize(
    "block",
    [
        "update endpoints set status = 'paused'",
        "update endpoint_state set held_until = now() + interval '1 hour'",
        "with slowed as (update endpoints set rate_per_second = 0.001) update endpoint_state set tokens = 0",
    ],
)
async def test_other_limits_still_hold(harness, customer, block):
    await customer.start()
    await harness.sql(block)
    await harness.send("POST", f"{customer.path}/test")
    await customer.wait(5)
    assert await customer.send() == []


async def test_delivery_that_a_probe_passed_is_announced_to_the_broker_again(harness, own):
    await own.start(1)
    await harness.post_event("good")
    await own.wait(30)
    tracker = AnnouncementTracker()
    async with PublisherElection(harness.database, silent_seconds=900.0).leading() as leader:
        (head,) = tracker.select_new(await leader.scan(after=FIRST_ENDPOINT, max_per_endpoint=50), 0.0)
        assert await own.send(1) == ["good"]
        assert tracker.select_new(await leader.scan(after=FIRST_ENDPOINT, max_per_endpoint=50), 0.0) == [head]


async def test_probes_keep_the_order(harness, customer):
    await customer.start(1, ordering="endpoint")
    await harness.post_event("good")
    await customer.wait(30)
    assert await customer.send() == ["bad"]
