"""A consumer that works through its queue gets no repeats, but a lost ack or a lost queue does."""

import pytest

from relay.domain.delivery.acks import AckedVia, AckRefusal
from relay.domain.delivery.lifecycle import DeliveryTransition
from relay.store.db.errors import StoreBusy
from relay.store.queue.acks import Ack, AckRequest, AckStore
from relay.store.receipts.receipts import ReceiptReader
from relay.store.signals.signals import SignalStore
from tests.store.db.sessions import profiled_session
from tests.store.harness import TENANT, attempt
from tests.store.verification import perform

DEADLINE = 300.0


async def send(harness, endpoint, count=1):
    """Send deliveries in one claim, and let the endpoint accept them."""
    await harness.enqueue(count, endpoint)
    return await accept(harness)


async def accept(harness):
    claimed = (await harness.claim()).deliveries
    await harness.record(*(attempt(each, DeliveryTransition.RECEIVE) for each in claimed))
    return claimed


async def send_each(harness, count):
    endpoint = await harness.add_endpoint()
    return [(await send(harness, endpoint))[0] for _ in range(count)]


async def ack(harness, delivery, via=AckedVia.CONSUMER):
    request = AckRequest(TENANT, delivery.receipt_id, delivery.id, None, via=via, actor="key:ledger")
    (result,) = await AckStore(harness.database).acknowledge([request])
    return result


async def wait(harness, seconds):
    await harness.sql(
        """update deliveries set claimed_at = claimed_at - s, received_at = received_at - s, acked_at = acked_at - s
           from (select $1::float8 * interval '1 second' as s) step""",
        seconds,
    )


async def resent(harness, batch=500):
    """Run one round, and return the deliveries that wait to be sent again."""
    await AckStore(harness.database).reconcile(batch=batch, deadline_seconds=DEADLINE, max_generations=12)
    return {row["id"] for row in await harness.sql("select id from deliveries where status = 'pending'")}


async def resend(harness, delivery):
    await perform(harness, lambda change: change.delivery(delivery.id))


def ids_of(*deliveries):
    return {each.id for each in deliveries}


@pytest.mark.parametrize("via", [AckedVia.CONSUMER, AckedVia.API])
async def test_steady_consumer_gets_each_delivery_once(harness, via):
    for delivery in await send_each(harness, 6):
        await wait(harness, DEADLINE - 10)
        assert await resent(harness) == set()
        await ack(harness, delivery, via)
    assert await harness.sql("select distinct outcome::text from receipts") == [("delivered",)]


async def test_ack_spares_its_whole_claim(harness):
    *_, last = await send(harness, await harness.add_endpoint(), 3)
    await wait(harness, DEADLINE + 1)
    await ack(harness, last)
    assert await resent(harness) == set()


async def test_slow_replica_is_spared_although_faster_ones_are_ahead(harness):
    sent = await send_each(harness, 9)
    slow = sent[::3]
    for delivery in sent:
        if delivery not in slow:
            await ack(harness, delivery)
    for delivery in slow:
        await wait(harness, DEADLINE - 10)
        assert await resent(harness) == set()
        await ack(harness, delivery)


async def test_lost_acks_are_resent_once_the_consumer_has_passed_them(harness):
    first, lost, third, also_lost, fifth, waiting = await send_each(harness, 6)
    await ack(harness, first)
    await ack(harness, third)
    await wait(harness, DEADLINE + 1)
    await ack(harness, fifth)
    assert await resent(harness) == ids_of(lost, also_lost)
    assert (await harness.delivery(waiting.id))["status"] == "in_flight"


async def test_lost_queue_is_resent_a_deadline_after_the_last_ack(harness):
    first, *queued = await send_each(harness, 4)
    await wait(harness, DEADLINE)
    await ack(harness, first)
    await wait(harness, DEADLINE - 10)
    assert await resent(harness) == set()
    await wait(harness, 11)
    assert await resent(harness) == ids_of(*queued)


async def test_manual_ack_cancellation_and_another_endpoint_spare_nothing(harness):
    (other,) = await send_each(harness, 1)
    manual, canceled, waiting = await send_each(harness, 3)
    await wait(harness, DEADLINE + 1)
    await ack(harness, other)
    await ack(harness, manual, AckedVia.MANUAL)
    await harness.sql("select end_deliveries(array[$1::uuid], '{}', 'canceled')", canceled.id)
    assert await resent(harness) == ids_of(waiting)


async def test_new_lost_ack_goes_before_another_endpoints_lost_queue(harness):
    await send_each(harness, 3)
    (lost,) = await send_each(harness, 1)
    await wait(harness, DEADLINE + 1)
    assert lost.id in await resent(harness, batch=2)


async def test_spared_delivery_counts_as_open_and_says_why_it_waits(harness):
    first, second = await send_each(harness, 2)
    await wait(harness, 900)
    await harness.sql("update journal set committed_at = committed_at - interval '900 seconds'")

    async def read():
        receipt = await ReceiptReader(harness.database).get(TENANT, second.receipt_id)
        signals = await SignalStore(harness.database).read(TENANT)
        return receipt.evidence.deliveries[second.id].is_spared, signals.oldest_open.value >= 900

    assert await read() == (False, False)
    await ack(harness, first)
    assert await read() == (True, True)


@pytest.mark.own_database
async def test_round_does_not_read_a_spared_queue(harness, database_dsn):
    first, second = await send_each(harness, 2)
    await wait(harness, DEADLINE + 1)
    await ack(harness, first)
    copy = """
        insert into deliveries
            (id, receipt_id, endpoint_id, tenant, journal_day, status, due_at, claimed_at, received_at)
        select gen_random_uuid(), receipt_id, endpoint_id, tenant, journal_day, status, due_at,
               claimed_at + n * interval '1 microsecond', received_at + n * interval '1 microsecond'
        from deliveries, generate_series(1, 20000) n where id = $1"""
    await harness.sql(copy, second.id)
    async with profiled_session(database_dsn) as session:
        store = AckStore(session.harness.database)
        for _ in range(2):  # The first round reads the catalog.
            session.messages.clear()
            result = await store.reconcile(batch=500, deadline_seconds=DEADLINE, max_generations=12)
        assert (result.redriven, 0 < session.blocks < 100) == (0, True), session.blocks
    await harness.sql("delete from deliveries where receipt_id = $1 and id <> $2", second.receipt_id, second.id)


async def test_repeated_ack_does_not_drop_a_resend(harness):
    (delivery,) = await send_each(harness, 1)
    await ack(harness, delivery)
    for _ in range(2):
        await resend(harness, delivery)
        assert await ack(harness, delivery) is AckRefusal.NOT_ATTEMPTED

    claimed = await harness.claim_one()
    await harness.queue.release([(claimed.id, claimed.lease_token)])
    assert await ack(harness, delivery) is AckRefusal.NOT_ATTEMPTED

    await accept(harness)
    await wait(harness, DEADLINE + 1)
    assert await resent(harness) == ids_of(delivery)
    assert (await ack(harness, delivery)).is_new


async def test_late_ack_counts_after_a_resend_of_an_unacknowledged_delivery(harness):
    (delivery,) = await send_each(harness, 1)
    await resend(harness, delivery)
    assert (await ack(harness, delivery)).is_new


async def test_manual_ack_still_ends_a_resend(harness):
    (delivery,) = await send_each(harness, 1)
    await ack(harness, delivery)
    await resend(harness, delivery)
    assert (await ack(harness, delivery, AckedVia.MANUAL)).is_new


async def test_ack_gives_up_on_a_locked_delivery(harness):
    (delivery,) = await send_each(harness, 1)
    async with harness.database.transaction() as holder:
        await holder.execute("select from deliveries for update")
        with pytest.raises(StoreBusy):
            await ack(harness, delivery)
    assert isinstance(await ack(harness, delivery), Ack)
