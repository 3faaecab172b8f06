"""Lists, exports and counts find every attempt, however long after its event it was made."""

import random
from dataclasses import replace
from datetime import timedelta
from itertools import product

import pytest

from relay.domain import ids
from relay.domain.delivery.lifecycle import DeadReason, DeliveryTransition
from relay.domain.delivery.outcome import OutcomeClass
from relay.store.endpoints.health import EndpointHealthReader
from relay.store.receipts.export import ExportReader
from relay.store.svix.attempts import AttemptFilter, AttemptStore
from relay.store.svix.messages import FIRST_ID, LAST_ID, MessageStore, Selection
from tests.store.harness import RECORD_ACK, TENANT, attempt, event, new_id, with_type

ACK, RETRY, DEAD = DeliveryTransition.ACK, DeliveryTransition.RETRY, DeliveryTransition.DEAD_LETTER
HISTORIES = ([ACK], [ACK], [ACK], [RETRY, ACK], [RETRY, RETRY, DEAD], [DEAD], [RETRY], [RETRY, None])


@pytest.fixture
async def endpoint(harness):
    """An endpoint with an event every ten minutes, and prompt, late and repeated attempts. The first type is rare."""
    endpoint, choose = await harness.add_endpoint(), random.Random(1).choice
    start = ids.unix_ms(new_id()) - 86_400_000
    for number, history in enumerate(HISTORIES * 4):
        receipt = new_id(unix_ms=start + number * 600_000)
        new = with_type(event(to=[endpoint], receipt=receipt), "common" if number else "rare")
        await harness.append(new)
        at = new.envelope.received_at - timedelta(seconds=2)
        for move in history:
            at += timedelta(seconds=choose([1, 1, 29, 40, 3_601, 14_401]))
            await harness.sql("update deliveries set due_at = now() where receipt_id = $1", receipt)
            (claimed,) = (await harness.claim()).deliveries
            await harness.sql("update deliveries set claimed_at = $2 where id = $1", claimed.id, at)
            if move is not None:
                dead = DeadReason.EXHAUSTED if move is DEAD else None
                await harness.record(attempt(claimed, move, delay=3_600, dead=dead)._replace(claimed_at=at))
    return endpoint


async def stored(harness):
    return await harness.value(
        "select array(select (at, delivery_id, outcome_class = 'success') from all_attempts"
        " where outcome_class <> 'deferred' order by attempt_id(delivery_id, at))"
    )


async def test_pages_equal_a_plain_scan(harness, endpoint):
    store, every = AttemptStore(harness.database, windows=(1, 2)), await stored(harness)
    for is_ascending, is_success, start in product((True, False), (None, True, False), (0, 20)):
        since = every[start][0]
        selection, found = Selection(4, low=ids.first_at(since), is_ascending=is_ascending), []
        while selection.low and selection.high:
            page = await store.list(TENANT, selection, AttemptFilter(endpoint=endpoint, is_success=is_success))
            found += [(each.at, each.delivery_id, each.is_success) for each in page.items]
            selection = replace(selection, **{"low" if is_ascending else "high": page.next})
        expected = [each for each in every if each[0] >= since and is_success in (None, each[2])]
        assert found == (expected if is_ascending else expected[::-1])


async def test_rare_type_is_on_the_first_page(harness, endpoint):
    rare = Selection(5, types=["rare"])
    attempts = await AttemptStore(harness.database, windows=(2,)).list(TENANT, rare, AttemptFilter(endpoint=endpoint))
    messages = await MessageStore(harness.database, windows=(2,)).list(TENANT, rare, with_payload=False)
    assert [(len(page.items), page.next) for page in (attempts, messages)] == [(1, None)] * 2


async def test_export_equals_a_plain_scan(harness, endpoint):
    every = await stored(harness)
    for first, last in ((0, -1), (10, 20), (25, 28), (-8, -1)):
        since, until = every[first][0], every[last][0]
        pages = ExportReader(harness.database, page_size=1).attempts(TENANT, [endpoint], since, until)
        found = [(each.at, each.delivery_id, each.is_success) async for page in pages for each in page]
        assert sorted(found) == sorted(each for each in every if since <= each[0] < until)


async def test_counts_continue_beyond_one_batch(harness, endpoint):
    for batch in (1, 3, 100):
        counts = await EndpointHealthReader(harness.database).count_attempts(TENANT, endpoint, FIRST_ID, LAST_ID, batch)
        assert counts == {"success": 16, "fail": 28, "pending": 0, "sending": 4, "canceled": 0}


@pytest.mark.parametrize("move", [ACK, RETRY, DEAD, DeliveryTransition("receive")])
async def test_attempt_long_after_its_claim_is_in_its_own_period(harness, move):
    endpoint = await harness.add_endpoint()
    await harness.enqueue(1, endpoint)
    claimed = await harness.claim_one(lease=3_600)
    made = attempt(claimed, move, dead=DeadReason.EXHAUSTED if move is DEAD else None)
    await harness.record(made._replace(phases=made.phases._replace(wait_ms=1_800_000)))
    since, until = (claimed.claimed_at + timedelta(minutes=each) for each in (29, 31))
    period = Selection(5, low=ids.first_at(since), high=ids.first_at(until))
    listed = await AttemptStore(harness.database).list(TENANT, period, AttemptFilter(endpoint=endpoint))
    assert [each.delivery_id for each in listed.items] == [claimed.id]
    pages = ExportReader(harness.database).attempts(TENANT, [endpoint], since, until)
    assert [each.delivery_id async for page in pages for each in page] == [claimed.id]


@pytest.mark.parametrize(("move", "is_acked_first"), [(RETRY, True), (RETRY, False), (DEAD, False)])
async def test_failure_is_listed_and_counted_after_an_explicit_ack_and_an_erasure(harness, move, is_acked_first):
    endpoint = await harness.add_endpoint()
    receipts = await harness.enqueue(1, endpoint)
    claimed = await harness.claim_one()
    ack = (RECORD_ACK, TENANT, claimed.receipt_id, claimed.id)
    if is_acked_first:
        await harness.sql(*ack)
    await harness.record(attempt(claimed, move, reason="503", dead=DeadReason.EXHAUSTED if move is DEAD else None))
    await harness.sql(*ack)
    await harness.sql("select erase_events($1)", receipts)
    assert await harness.statuses() == {"delivered": 1}
    failed = AttemptFilter(endpoint=endpoint, is_success=False)
    assert len((await AttemptStore(harness.database).list(TENANT, Selection(5), failed)).items) == 1
    counts = await EndpointHealthReader(harness.database).count_attempts(TENANT, endpoint, FIRST_ID, LAST_ID)
    assert (counts["success"], counts["fail"]) == (0, 1)


@pytest.mark.parametrize("is_erased", [False, True])
async def test_failure_stays_in_its_period_after_a_released_claim_and_an_explicit_ack(harness, is_erased):
    endpoint = await harness.add_endpoint()
    receipt = new_id(unix_ms=ids.unix_ms(new_id()) - 3_600_000)
    new = event(to=[endpoint], receipt=receipt)
    await harness.append(new)
    at, claimed = new.envelope.received_at + timedelta(seconds=1), await harness.claim_one()
    await harness.record(attempt(claimed, RETRY, reason="503", delay=0)._replace(claimed_at=at))
    reclaimed = await harness.claim_one()
    assert await harness.queue.release([(reclaimed.id, reclaimed.lease_token)]) == 1
    await harness.sql(RECORD_ACK, TENANT, receipt, claimed.id)
    if is_erased:
        await harness.sql("select erase_events($1)", [receipt])

    since, until = at - timedelta(minutes=1), at + timedelta(minutes=1)
    period = Selection(5, low=ids.first_at(since), high=ids.first_at(until))
    for selection in (period, Selection(5)):
        failed = AttemptFilter(endpoint=endpoint, is_success=False)
        listed = await AttemptStore(harness.database).list(TENANT, selection, failed)
        assert [each.delivery_id for each in listed.items] == [claimed.id]
    counts = await EndpointHealthReader(harness.database).count_attempts(TENANT, endpoint, FIRST_ID, LAST_ID)
    assert (counts["success"], counts["fail"]) == (0, 1)


@pytest.mark.parametrize("is_erased", [False, True])
@pytest.mark.parametrize(("requests", "expected"), [(2, [500, 500]), (0, [None])])
async def test_unsent_failure_is_an_attempt_only_if_there_is_no_other(harness, requests, expected, is_erased):
    endpoint = await harness.add_endpoint()
    receipts = await harness.enqueue(1, endpoint)
    for _ in range(requests):
        await harness.record(attempt(await harness.claim_one(), RETRY, reason="500")._replace(status_code=500))
    unsent = attempt(await harness.claim_one(), DEAD, dead=DeadReason.EXHAUSTED, reason="not sent: the limit")
    await harness.record(unsent._replace(outcome_class=OutcomeClass.PERMANENT, status_code=None, snippet=""))
    if is_erased:
        await harness.sql("select erase_events($1)", receipts)

    wanted = AttemptFilter(endpoint=endpoint)
    listed = (await AttemptStore(harness.database).list(TENANT, Selection(2), wanted)).items
    assert [each.status_code for each in listed] == expected
    assert requests or listed[0].response.startswith("not sent")
    counts = await EndpointHealthReader(harness.database).count_attempts(TENANT, endpoint, FIRST_ID, LAST_ID)
    assert counts["fail"] == len(expected)
    event = "jsonb_build_object('endpoint_id', $1::uuid, 'delivery_id', $2::uuid)"
    payload = f"svix_event_payload('relay.svix.message.attempt.exhausted', {event})"
    reported = payload + " #>> '{data,lastAttempt,responseStatusCode}'"
    assert int(await harness.value(f"select {reported}", endpoint, unsent.delivery_id)) == (expected[0] or 0)
