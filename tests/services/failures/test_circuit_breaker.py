"""What an open circuit breaker holds, and what passes it. Time is simulated, and requests are counted."""

import pytest

from relay.dispatcher.broker.announced import AnnouncementTracker
from relay.domain.delivery.backoff import DEFAULT
from relay.domain.delivery.circuit_breaker import NOT_CONNECTED
from relay.domain.delivery.request import ErrorClass
from relay.store.queue.announcements import PublisherElection
from relay.store.queue.scans import FIRST_ENDPOINT
from tests.gateway.api.harness import ENDPOINTS, new_id
from tests.services.failures.outage import REFUSED, Outage
from tests.support.claiming import claim_due
from tests.support.consistency import assert_consistent_through


@pytest.fixture
def own(harness):
    """A standard tenant's endpoint, whose breaker holds all deliveries."""
    return Outage(harness)


@pytest.fixture
def customer(harness, organization):
    organization.act_in("ada")
    return Outage(harness)


async def test_default_depends_on_the_kind_of_tenant(harness, organization):
    assert (await harness.create())["breaker_holds"] == "retries"
    organization.act_in("ada")
    endpoint = await harness.create()
    assert endpoint["breaker_holds"] == "retries"
    changed = await harness.send("PATCH", f"{ENDPOINTS}/{endpoint['id']}", {"breaker_holds": "all"})
    assert changed.json()["breaker_holds"] == "all"


async def test_organization_can_change_the_default(harness, organization):
    change = {"endpoint_defaults": {"breaker_holds": "all"}}
    tenant = (await harness.sql("select id from tenants where kind = 'organization'"))[0][0]
    assert (await harness.send("PATCH", f"/v1/tenants/{tenant}", change)).status == 200
    organization.act_in("ada")
    assert (await harness.create())["breaker_holds"] == "all"


async def test_sql_and_python_agree_on_connection_errors(harness):
    rows = await harness.sql("select e from unnest($1::text[]) e where not is_connected(e)", list(ErrorClass))
    assert {error for (error,) in rows} == NOT_CONNECTED


@pytest.mark.parametrize("error", [500, ErrorClass.RESET, ErrorClass.TOTAL_TIMEOUT, ErrorClass.UNAVAILABLE])
async def test_failing_receiver_gets_one_request_per_event_and_the_probes(harness, customer, error):
    customer.error = error
    await customer.start(8)
    await customer.send()
    for _ in range(3):
        await customer.wait(9)
        await harness.post_batch(2, "bad")
        assert await customer.send() == ["bad"] * 2
    assert [each.attempt for each in customer.claimed] == [1] * 14
    for seconds, probes in ((3, 1), (40, 0), (20, 1)):
        await customer.wait(seconds)
        assert len(await customer.send()) == probes


@pytest.mark.parametrize(("bad", "tokens", "claimed"), [(30, 100, 12), (8, 100, 3), (30, 7, 7)])
async def test_one_claim_takes_many_first_attempts(harness, customer, bad, tokens, claimed):
    await customer.start(bad)
    await harness.sql("update endpoints set rate_per_second = 0.001")
    await harness.sql("update endpoint_state set tokens = $1", tokens)
    claim = await claim_due(harness.queue, batch=12, token=new_id(), lease_seconds=60.0)
    assert [(each.attempt, each.is_breaker_open) for each in claim.deliveries] == [(1, True)] * claimed
    assert int((await harness.sql("select tokens from endpoint_state"))[0][0]) == tokens - claimed


async def test_unreachable_receiver_gets_only_probes(harness, customer):
    customer.error = REFUSED
    await customer.start()
    # Only an event that is newer than the last probe causes another.
    for seconds, events, probes in ((1, 3, 0), (4, 0, 1), (1, 3, 0), (4, 0, 1), (10, 0, 0), (10, 0, 1), (40, 0, 0)):
        await customer.wait(seconds)
        for _ in range(events):
            await harness.post_event("bad")
        assert len(await customer.send()) == probes


async def test_first_attempts_start_and_stop_with_the_connection(harness, customer):
    await customer.start()
    customer.error = REFUSED
    assert len(await customer.send()) == 1
    customer.error = 500
    await customer.wait(30)
    assert len(await customer.send()) == 14


async def test_lost_attempt_counts_while_the_breaker_is_open(harness, customer):
    await customer.start(6)
    (lost,) = await customer.claim()
    await harness.sql("update deliveries set lease_until = now() where id = $1", lost.id)
    assert await harness.queue.reap(batch=1) == 1
    (row,) = await harness.sql("select status::text, generation_attempts from deliveries where id = $1", lost.id)
    assert tuple(row) == ("pending", 1)


async def test_early_probe_of_a_new_event_counts(harness, customer):
    customer.error = REFUSED
    await customer.start(5)
    await harness.post_event("bad")
    await customer.wait(5)
    assert await customer.send() == ["bad"]
    assert [count for (count,) in await harness.sql("select generation_attempts from deliveries")] == [1] * 6


@pytest.mark.parametrize("seconds", [0, 30])
@pytest.mark.parametrize("action", [("resume",), ("replays", {"since": "2020-01-01", "mode": "failed"})])
async def test_only_a_users_probe_is_free(harness, own, action, seconds):
    own.retry = DEFAULT.with_overrides({"max_attempts": 1})
    await own.start(6)
    await own.wait(seconds)
    assert (await harness.send("POST", f"{own.path}/{action[0]}", *action[1:])).status < 300
    for expected in (("pending", 0), ("dead", 1)):
        assert await own.send() == ["bad"]
        (row,) = await harness.sql(
            "select status::text, generation_attempts from deliveries where id = $1", own.last.id
        )
        assert tuple(row) == expected
        await own.wait(60)


@pytest.mark.parametrize(("seconds", "requests"), [(0, 11 + 5), (30, 5)])
async def test_breaker_reopens_after_one_retry_each_or_one_cooldown(harness, customer, seconds, requests):
    await customer.start(12)
    await customer.send()
    await harness.post_event("good")
    assert await customer.send(2) == ["good", "bad"]
    await customer.wait(seconds)
    assert len(await customer.send()) == requests


async def test_breaker_that_retries_reopened_holds_all_once_a_new_event_fails(harness, own):
    await own.start(1)
    await harness.post_event("good")
    await own.wait(30)
    assert await own.send() == ["good"] + ["bad"] * 6
    for waiting_for, sent in ((None, ["bad"]), ("breaker", [])):
        assert (await own.show(await harness.post_event("bad")))["waiting_for"] == waiting_for
        assert await own.send() == sent


async def test_late_success_does_not_stop_first_attempts(harness, customer):
    await customer.create()
    await harness.post_event("slow")
    (slow,) = await customer.claim()
    await harness.post_batch(5, "bad")
    assert await customer.send() == ["bad"] * 5
    await customer.finish(slow)
    await harness.post_event("good")
    assert await customer.send(1) == ["good"]


@pytest.mark.parametrize("error", [500, ErrorClass.SILENCE_TIMEOUT])
async def test_one_success_does_not_put_bad_events_first_again(harness, customer, error):
    customer.error = error
    await customer.start()
    await harness.post_batch(4, "good")
    assert await customer.send(4) == ["good"] * 4
    await customer.wait(60)
    await harness.post_event("good")
    assert await customer.send(1) == ["bad"]


async def test_first_attempt_of_another_key_passes(harness, customer):
    await customer.create(ordering="key")
    for kind, key in (("bad", "a"), ("later", "a")):
        await harness.post_event(kind, relay_ordering_key=key)
    assert await customer.send() == ["bad"] * 5
    await harness.post_event("good", relay_ordering_key="b")
    assert await customer.send(5) == ["good"] + ["bad"] * 4


@pytest.mark.parametrize("bad", [20, 2000])
async def test_new_event_goes_ahead_of_bad_ones(harness, customer, bad):
    await customer.start(bad)
    await harness.post_event("good")
    assert await customer.send(1) == ["good"]
    assert await customer.breaker() == "closed"
    await harness.post_event("good")
    assert "good" in await customer.send(5)


async def test_newer_bad_events_do_not_starve_an_older_one(harness, customer):
    await customer.start(5)
    await harness.post_event("good")
    sent = []
    for _ in range(10):
        await harness.post_batch(2, "bad")
        sent += await customer.send(1)
    assert "good" in sent


async def test_one_timeout_puts_the_newest_event_first(harness, customer):
    customer.error = ErrorClass.SILENCE_TIMEOUT
    await customer.create()
    await harness.post_batch(45, "bad")
    await harness.post_event("good")
    assert await customer.send(2) == ["bad", "good"]


async def test_first_attempt_does_not_wait_for_a_hanging_probe(harness, customer):
    await customer.start(5)
    await customer.wait(30)
    (probe,) = await customer.claim()
    await harness.post_event("good")
    assert await customer.send(1) == ["good"]
    await customer.finish(probe)
    assert await customer.breaker() == "closed"


async def test_breaker_that_holds_all_sends_nothing_during_its_cooldown(harness, own):
    await own.start()
    await harness.post_event("good")
    await own.wait(29)
    assert await own.send() == []
    await own.wait(1)
    assert await own.send(1) == ["good"]
    await harness.post_event("good")
    assert await own.send(1) == ["bad"]


@pytest.mark.parametrize("error", [500, ErrorClass.TOTAL_TIMEOUT])
async def test_one_bad_event_does_not_hold_up_the_next(harness, own, error):
    own.error = error
    await own.start(1)
    for cooldown in (30, 60, 120):
        await own.wait(cooldown)
        assert await own.send() == ["bad"]
    await harness.post_batch(3, "good")
    await own.wait(5)
    assert await own.send(1) == ["good"]
    assert await own.breaker() == "closed"
    assert (await own.send()).count("good") == 2


async def test_event_that_arrived_during_a_bad_events_probe_is_the_only_next_probe(harness, own):
    await own.start(1)
    await own.wait(30)
    (probe,) = await own.claim()
    await harness.post_batch(2, "good")
    await own.wait(5)
    assert not await own.claim()
    await own.finish(probe)
    await own.wait(5)
    assert [(each.type, each.is_breaker_open) for each in await own.claim()] == [("good", True)]
    await own.wait(5)
    assert not await own.claim()


async def test_failed_early_probe_uses_no_attempt_and_no_turn(harness, own):
    await own.start(1)
    await harness.post_event("bad")
    await own.wait(5)
    assert await own.send() == ["bad"]
    for _ in range(4):
        await own.wait(300)
        assert await own.send() == ["bad"]
    assert [each.generation_attempt for each in own.claimed[-5:]] == [1, 1, 2, 3, 6]


async def test_released_early_probe_is_repeated(harness, own):
    await own.start(1)
    await harness.post_event("good")
    await own.wait(5)
    await own.release(0.0)
    await own.wait(5)
    assert await own.send(1) == ["good"]


@pytest.mark.parametrize(("error", "first_events", "early_probes"), [(503, 1, 1), (503, 2, 0), (REFUSED, 1, 0)])
async def test_receiver_that_is_down_gets_at_most_one_early_probe(harness, own, error, first_events, early_probes):
    own.error = error
    await own.start(first_events)
    probed_at = []
    for second in range(6, 217, 6):
        await harness.post_event("bad")
        await own.wait(6)
        probed_at += [second] * len(await own.send())
    assert probed_at == [6] * early_probes + [30, 90, 210]


async def test_probe_takes_the_delivery_that_was_tried_least_recently(harness, customer):
    await customer.start(5)
    await harness.sql("update deliveries set due_at = now() - (claimed_at - (now() - interval '1 minute'))")
    await harness.sql("update endpoint_state set looked_from = null")
    for _ in range(5):
        await customer.wait(300)
        assert await customer.send() == ["bad"]
    tried = [each.id for each in customer.claimed]
    assert tried[5:] == tried[:5]


@pytest.mark.parametrize("error", [400, 500])
@pytest.mark.parametrize("holds", ["retries", "all"])
async def test_retries_of_bad_messages_do_not_delay_other_retries(harness, customer, holds, error):
    customer.error = error
    await customer.create(breaker_holds=holds)
    await harness.post_batch(12, "bad")
    while await harness.sql("select from deliveries where attempts = 0"):
        await customer.wait(300)
        await customer.send(1)
    await harness.post_event("good")
    await customer.wait(300)
    assert "good" in await customer.send(2)
    assert await customer.send(8) == ["bad"] * 8

    customer.failing.add("unlucky")
    await harness.post_event("unlucky")
    while await customer.send(1) == ["bad"]:
        assert len(customer.claimed) < 35
    customer.failing.remove("unlucky")
    assert "unlucky" in await customer.send(2)


async def test_probe_prefers_a_new_failure_to_bad_messages(harness, customer):
    await customer.start(1)
    customer.failing.add("unlucky")
    await harness.post_event("unlucky")
    assert await customer.send() == ["unlucky"]
    await customer.wait(30)
    assert await customer.send() == ["unlucky"]


async def test_retries_of_bad_messages_open_the_breaker_if_relay_cannot_connect(harness, customer):
    await customer.start(5)
    await harness.post_event("good")
    assert await customer.send(1) == ["good"]
    customer.error = REFUSED
    assert await customer.send() == ["bad"] * 5


async def test_bulk_redrive_waits_for_the_breaker(harness, customer):
    customer.retry = DEFAULT.with_overrides({"max_attempts": 1})
    await customer.start(5)
    assert (await harness.send("POST", "/v1/dead-letters/redrive", {})).status == 202
    assert await customer.send() == []


async def test_only_retries_are_shown_as_waiting_for_the_breaker(harness, customer):
    await customer.start(5)
    assert await customer.send() == []
    new = await harness.post_event("bad")
    assert [(await customer.show(each))["waiting_for"] for each in (customer.backlog[0], new)] == ["breaker", None]
    await customer.wait(1)
    assert await customer.send() == ["bad"]
    assert not await harness.sql("select from delivery_attempts where outcome_class = 'deferred'")


@pytest.mark.parametrize("action", ["delivery", "receipt", "replay"])
async def test_users_action_probes_at_once_at_a_bounded_rate(harness, own, action):
    own.error = REFUSED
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
    await assert_consistent_through(harness.database)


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


async def test_endpoint_is_announced_to_the_broker_for_each_first_attempt(harness, customer):
    await customer.start(5)
    tracker = AnnouncementTracker()
    async with PublisherElection(harness.database, silent_seconds=900.0).leading() as leader:

        async def announce():
            return tracker.select_new(await leader.scan(after=FIRST_ENDPOINT, max_per_endpoint=50), 0.0)

        assert await announce() == []
        await harness.post_batch(2, "bad")
        for _ in range(2):
            assert len(await announce()) == 1
            assert await customer.send(1) == ["bad"]
        assert await announce() == []
