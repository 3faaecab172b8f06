"""Erasure removes every copy of an event's data, in any state and under concurrency, and keeps the journal valid."""

import asyncio
from dataclasses import astuple

import pytest

from relay.domain import ids
from relay.domain.delivery.lifecycle import DeadReason, DeliveryTransition
from relay.domain.events.subject import subject_digest
from relay.store.dead_letters.redrive import NotRedrivable
from relay.store.erasure.payloads import ErasureSteps, ErasureStore, EventIsUnfinished
from relay.store.receipts.receipts import Payload
from tests.store.erasure.subjects import ADA, about
from tests.store.harness import TENANT, attempt, event, idempotency_key, new_id, single_connection
from tests.store.verification import (
    add_invoice_endpoint,
    discard,
    perform,
    populate_all_states,
    redrive,
    run_verification,
)


async def test_event_in_any_state_is_erased_and_verifies(harness):
    states = await populate_all_states(harness)
    noted = await harness.count_rows("dead_letters_noted")
    await harness.sql("select erase_events($1)", list(astuple(states)))
    assert (await run_verification(harness)).ok
    assert (await harness.claim()).deliveries == []
    assert await harness.count_rows("dead_letters_noted") == noted
    for receipt in set(astuple(states)) - {states.void, states.void_unrouted}:
        view = await harness.receipts.get(TENANT, receipt)
        assert view.outcome is not None
        assert {each.dead_reason for each in view.deliveries if each.acked_at is None} <= {DeadReason.ERASED}
        assert await harness.receipts.payload(TENANT, receipt) == Payload("application/json", b"", is_erased=True)
        assert {each.snippet for one in view.deliveries for each in await harness.receipts.attempts(one)} <= {None}
        with pytest.raises(NotRedrivable):
            await redrive(harness, receipt)

    # The sender retries the requests whose events were voided.
    for receipt in (states.void, states.void_unrouted):
        await harness.append(event(key=idempotency_key(receipt.hex)))
        assert (await harness.receipts.get(TENANT, receipt)).outcome == "closed_incomplete"
    assert (await harness.claim()).deliveries == []
    assert (await run_verification(harness)).ok


async def test_erasure_counts_the_deliveries_that_it_discards(harness):
    states = await populate_all_states(harness)
    await harness.sql(
        "insert into event_subjects (receipt_id, tenant, subject_hash) "
        "select unnest($1::uuid[]), $2, subject_hash($2, $3)",
        list(astuple(states)),
        TENANT,
        ADA,
    )
    discarded = "select count(*) from deliveries where discarded_at is not null"
    before = await harness.value(discarded)
    store = ErasureStore(harness.database, batch=2)
    started, _ = await store.start(TENANT, new_id(), ADA)
    for _ in range(started.total):
        await ErasureSteps(harness.database, batch=2).take_step()

    erasure = await store.get(TENANT, started.id)
    assert erasure.finished_at is not None
    assert erasure.discarded == await harness.value(discarded) - before > 1


async def test_erasure_covers_exactly_the_events_accepted_before_it(harness):
    await harness.add_tenant("acct_other", 9)
    kept = [about(subject_digest("bob")), about(None), about(ADA, tenant="acct_other", partition=9)]
    await harness.append(*kept, *(about(ADA) for _ in range(5)))
    store = ErasureStore(harness.database, batch=2)
    started, _ = await store.start(TENANT, new_id(), ADA)
    assert (started.total, started.erased, started.finished_at) == (5, 2, None)
    kept.append(about(ADA, receipt=new_id(unix_ms=ids.unix_ms(started.id) - 5_000)))  # This gateway's clock is behind.
    await harness.append(kept[-1])
    results = [await ErasureSteps(harness.database, batch=2).take_step() for _ in range(3)]
    assert [each and each.events[0].count for each in results] == [2, 1, None]
    assert (await store.get(TENANT, started.id)).erased == 5
    intact = await harness.sql("select receipt_id from journal where payload <> '' or forwarded is not null")
    assert {row[0] for row in intact} == {each.envelope.receipt_id for each in kept}
    assert await harness.value("select subject_hash from erasures") is None
    assert await harness.value("select count(*) from event_subjects where subject_hash <> $1", ADA) == 3


@pytest.mark.parametrize("lease_was_lost", [False, True])
async def test_response_recorded_during_erasure_is_erased(harness, lease_was_lost):
    await harness.enqueue(1, await harness.add_endpoint())
    claimed = await harness.claim_one()
    if lease_was_lost:
        await harness.sql("update deliveries set lease_token = $1", new_id())
    async with harness.database.transaction() as connection:
        await ErasureStore(single_connection(connection)).erase_payload(TENANT, claimed.receipt_id)
        recording = asyncio.create_task(harness.record(attempt(claimed, DeliveryTransition.RETRY, reason="secret")))
        await harness.until_blocked(recording)
    await recording
    assert list(map(tuple, await harness.sql("select snippet, reason from all_attempts"))) == [(None, None)]
    delivery = await harness.delivery(claimed.id)
    assert (delivery["dead_reason"], delivery["last_error"]) == ("erased", None)


@pytest.mark.parametrize("is_routed", [False, True])
async def test_concurrent_redrive_queues_nothing(harness, is_routed):
    endpoint = await add_invoice_endpoint(harness, "ledger")
    (receipt,) = await harness.enqueue(1, *[endpoint] * is_routed)
    if is_routed:
        await harness.record(attempt(await harness.claim_one(), DeliveryTransition.RETRY))
    async with harness.database.transaction() as connection:
        await ErasureStore(single_connection(connection)).erase_payload(TENANT, receipt)
        redriving = asyncio.create_task(redrive(harness, receipt))
        await harness.until_blocked(redriving)
    (result,) = await asyncio.gather(redriving, return_exceptions=True)
    assert isinstance(result, NotRedrivable)
    assert "pending" not in await harness.statuses()
    assert (await run_verification(harness)).ok


async def test_erasure_of_a_closed_event_yields_to_a_concurrent_redrive(harness):
    (receipt,) = await harness.enqueue(1, await add_invoice_endpoint(harness, "ledger"))
    await harness.record(attempt(await harness.claim_one(), DeliveryTransition.DEAD_LETTER, dead=DeadReason.EXHAUSTED))
    await discard(harness)
    erasing = []

    async def redrive_during_erasure(change):
        await change.receipt(receipt)
        erasing.append(
            asyncio.create_task(ErasureStore(harness.database).erase_payload(TENANT, receipt, if_closed=True))
        )
        await harness.until_blocked(*erasing)

    await perform(harness, redrive_during_erasure)
    with pytest.raises(EventIsUnfinished):
        await erasing[0]
    assert not (await harness.receipts.payload(TENANT, receipt)).is_erased
    assert (await harness.claim_one()).receipt_id == receipt


async def test_subject_is_pruned_with_its_event(harness):
    await harness.append(about(ADA))
    await harness.sql("select delete_receipts(array_agg(id)) from receipts")
    assert await harness.count_rows("event_subjects") == 0
