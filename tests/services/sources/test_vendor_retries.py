"""A vendor's event passes an open circuit breaker and outlasts a pull consumer's failures."""

import pytest

from tests.services.endpoints.samples import TELEGRAM
from tests.services.failures.outage import REFUSED, Outage
from tests.services.sources.flows import send
from tests.support.pull import Consumer, expire_leases

__all__ = ["send"]

BOTH = {"event_types": ["*", "shop.*"]}


@pytest.fixture
def outage(harness):
    created = Outage(harness)
    created.failing.add("shop.bad")
    return created


async def test_only_vendors_first_attempts_pass_the_breaker(harness, send, outage):
    await outage.start(**BOTH)
    await send("bad")
    await harness.post_event("good")
    waiting = await harness.sql("select held_reason from shown_deliveries order by id desc limit 2")
    assert {reason for (reason,) in waiting} == {"breaker", None}
    assert await outage.send() == ["shop.bad"]
    await send("good")
    assert await outage.send(2) == ["shop.good", "good"]


@pytest.mark.parametrize(
    ("retry", "passes"),
    [({"max_attempts": 12}, False), ({"window_seconds": 1800}, False), ({"max_attempts": 13}, True)],
)
async def test_only_a_short_retry_holds_vendors_events(send, outage, retry, passes):
    await outage.start(retry=retry, **BOTH)
    await send("good")
    assert await outage.send(1) == ["shop.good"] * passes


@pytest.mark.parametrize(("fields", "passes"), [({}, True), ({"breaker_holds": "all"}, False)])
async def test_handlers_breaker_follows_its_option(send, outage, fields, passes):
    await outage.create(source="shop", **fields)
    await send("bad")
    assert await outage.send(5) == ["shop.bad"] * 5
    await send("good")
    assert await outage.send(1) == ["shop.good"] * passes


async def test_chats_default_retry_is_not_its_own(harness, send, outage):
    await outage.start(5, **TELEGRAM, **BOTH)
    await harness.sql("delete from shared_limit_turns")  # The failures used up the bot's burst.
    await send("good")
    assert await outage.send(1) == ["shop.good"]


@pytest.mark.parametrize(
    ("is_from_vendor", "retry", "hours", "is_open"),
    [(True, None, 70, True), (True, None, 100, False), (True, {"max_attempts": 2}, 1, False), (False, None, 1, False)],
)
async def test_receipt_counts_as_open_while_it_is_retried(harness, send, is_from_vendor, retry, hours, is_open):
    await harness.create(retry=retry, **BOTH)
    await (send() if is_from_vendor else harness.post_event())
    await harness.sql("update deliveries set generation_started_at = now() - $1 * interval '1 hour'", hours)
    assert bool((await harness.get("/v1/signals")).json()["oldest_open_receipt"]["receipt_id"]) is is_open


async def test_only_vendors_event_probes_an_unreachable_receiver_early(harness, send, outage):
    outage.error = REFUSED
    await outage.start(5, **BOTH)
    await harness.post_event("good")
    await outage.wait(6)
    assert await outage.send() == []
    await send("good")
    assert await outage.send(1) == ["shop.good"]


@pytest.mark.parametrize("failure", ["nack", "expiry"])
@pytest.mark.parametrize(("retry", "status"), [(None, "pending"), ({"max_attempts": 2}, "dead")])
async def test_pulled_event_outlasts_the_default_attempts(harness, send, failure, retry, status):
    consumer = await Consumer.create(harness, retry=retry, **BOTH)
    await send()
    await harness.post_event("own")
    await harness.sql("update deliveries set generation_attempts = 20")
    for _ in range(2):
        (item,) = await consumer.receive(max=1)
        await (consumer.settle("nack", item) if failure == "nack" else expire_leases(harness))
    rows = await harness.sql("select r.type, d.status::text from deliveries d join receipts r on r.id = d.receipt_id")
    assert dict(map(tuple, rows)) == {"shop.paid": status, "own": "dead"}
