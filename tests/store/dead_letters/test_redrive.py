"""Re-drives and discards: which deliveries they affect, and their effect on receipts."""

import os
from typing import Any
from uuid import UUID

import pytest

from relay.domain.delivery.lifecycle import DeadReason, DeliveryStatus, DeliveryTransition
from relay.domain.endpoints.config import EndpointConfig
from relay.domain.events.receipt import ReceiptOutcome
from relay.domain.telemetry.events import ReceiptsClosed, ReceiptsRedriven
from relay.store.db.filters import DeadLetterFilter, ReceiptFilter, UnknownConsumer
from relay.store.dead_letters.bulk import BulkLimits, BulkResult
from relay.store.dead_letters.listing import DeadLetterCursor
from relay.store.dead_letters.redrive import (
    NotRedrivable,
    RedrivenDelivery,
    RedriveResult,
    RedriveStore,
    RedriveTransaction,
)
from relay.store.dead_letters.requeue import RedriveEffect
from relay.store.receipts.listing import HistoryReader
from relay.store.receipts.receipts import DeliveryView, ReceiptView
from relay.store.request_keys.outcomes import StoredResponse
from tests.store.dead_letters.redriving import DONE, redrive_receipt
from tests.store.harness import TENANT, Harness, attempt, event, new_id, with_type
from tests.store.verification import run_verification

OTHER = "acct_other"


@pytest.fixture
def redrives(harness: Harness) -> RedriveStore:
    return RedriveStore(harness.database, entropy=os.urandom, key_retention_seconds=3600.0)


async def redrive_delivery(redrives: RedriveStore, delivery: UUID, *, tenant: str = TENANT) -> DeliveryView | None:
    results: list[DeliveryView | None] = []

    async def work(redrive: RedriveTransaction) -> StoredResponse:
        results.append(await redrive.delivery(delivery))
        return DONE

    await redrives.perform(tenant, None, work)
    return results[0]


async def run_bulk(
    redrives: RedriveStore,
    criteria: DeadLetterFilter | None = None,
    *,
    discard: bool = False,
    limit: int = 1000,
    dry_run: bool = False,
    after: DeadLetterCursor | None = None,
    tenant: str = TENANT,
) -> tuple[BulkResult, RedriveEffect]:
    results: list[BulkResult] = []
    criteria = criteria or DeadLetterFilter()

    async def work(redrive: RedriveTransaction) -> StoredResponse:
        call = redrive.bulk.discard if discard else redrive.bulk.redrive
        results.append(await call(criteria, limit=limit, after=after, dry_run=dry_run))
        return DONE

    outcome: RedriveResult = await redrives.perform(tenant, None, work)
    return results[0], outcome.effect


async def add_dead_letters(
    world: Harness, *to: UUID, number: int = 1, reason: DeadReason = DeadReason.EXHAUSTED
) -> list[UUID]:
    """Append events whose deliveries are all dead letters, and return their receipt ids."""
    receipts = await world.enqueue(number, *to)
    claimed = (await world.claim(batch=number * len(to))).deliveries
    assert {each.receipt_id for each in claimed} == set(receipts)
    await world.record(
        *(attempt(each, DeliveryTransition.DEAD_LETTER, dead=reason, reason="server_error") for each in claimed)
    )
    return receipts


async def view(world: Harness, receipt: UUID) -> ReceiptView:
    current = await world.receipts.get(TENANT, receipt)
    assert current is not None
    return current


# Re-driving a receipt.


async def test_redrive_starts_new_generation_with_same_id(harness: Harness, redrives: RedriveStore) -> None:
    endpoint = await harness.add_endpoint(EndpointConfig(name="ledger", url="http://h/"))
    (receipt,) = await add_dead_letters(harness, endpoint)
    (before,) = (await view(harness, receipt)).deliveries
    redriven, effect = await redrive_receipt(redrives, receipt)
    assert redriven == (RedrivenDelivery(before.id, endpoint, "ledger", 1),)
    assert effect == RedriveEffect(has_new_deliveries=True, events=(ReceiptsRedriven(1),))
    row = await harness.delivery(before.id)
    assert (row["status"], row["generation"], row["generation_attempts"]) == ("pending", 1, 0)
    assert (row["generation_started_at"], row["dead_reason"]) == (None, None)
    assert row["redriven_at"] is not None
    claimed = await harness.claim_one()
    assert (claimed.id, claimed.generation, claimed.attempt, claimed.generation_attempt) == (before.id, 1, 2, 1)


async def test_receipt_closes_as_delivered_after_redrive(harness: Harness, redrives: RedriveStore) -> None:
    (receipt,) = await add_dead_letters(harness, await harness.add_endpoint())
    await redrive_receipt(redrives, receipt)
    recorded = await harness.record(attempt(await harness.claim_one()))
    assert recorded.closed == {receipt: ReceiptOutcome.DELIVERED_AFTER_REDRIVE}
    current = await view(harness, receipt)
    assert (current.acked, current.redriven, current.outcome) == (1, True, ReceiptOutcome.DELIVERED_AFTER_REDRIVE)


async def test_only_unacknowledged_deliveries_are_redriven(harness: Harness, redrives: RedriveStore) -> None:
    """The four deliveries are delivered, dead, awaiting a retry, and not yet attempted."""
    endpoints = await harness.add_endpoints(4)
    (receipt,) = await harness.enqueue(1, *endpoints)
    first, second, third = (await harness.claim(batch=3)).deliveries
    await harness.record(
        attempt(first),
        attempt(second, DeliveryTransition.DEAD_LETTER, dead=DeadReason.REFUSED),
        attempt(third, DeliveryTransition.RETRY, delay=3600.0),
    )
    redriven, _ = await redrive_receipt(redrives, receipt)
    assert redriven is not None
    assert {each.id for each in redriven} == {second.id, third.id}
    assert {each.generation for each in redriven} == {1}
    assert len((await harness.claim()).deliveries) == 3
    assert (await view(harness, receipt)).acked == 1


async def test_leased_delivery_is_skipped(harness: Harness, redrives: RedriveStore) -> None:
    (receipt,) = await harness.enqueue(1, await harness.add_endpoint())
    claimed = await harness.claim_one()
    assert (await redrive_receipt(redrives, receipt))[0] == ()
    assert not (await view(harness, receipt)).redriven
    assert (await harness.record(attempt(claimed))).closed == {receipt: ReceiptOutcome.DELIVERED}


async def test_delivery_awaiting_ack_is_redriven(harness: Harness, redrives: RedriveStore) -> None:
    (receipt,) = await harness.enqueue(1, await harness.add_endpoint())
    await harness.record(attempt(await harness.claim_one(), DeliveryTransition.RECEIVE))
    await redrive_receipt(redrives, receipt)
    (delivery,) = (await view(harness, receipt)).deliveries
    assert (delivery.status, delivery.generation, delivery.awaits_ack) == (DeliveryStatus.PENDING, 1, False)


async def test_redrive_can_be_limited_to_one_endpoint(harness: Harness, redrives: RedriveStore) -> None:
    endpoints = [await harness.add_endpoint(EndpointConfig(name=name, url="http://h/")) for name in ("a", "b")]
    (receipt,) = await add_dead_letters(harness, *endpoints)
    redriven, effect = await redrive_receipt(redrives, receipt, consumer="b")
    assert redriven is not None
    assert [each.consumer for each in redriven] == ["b"]
    assert effect.has_new_deliveries


async def test_delivered_receipt_has_nothing_to_redrive(harness: Harness, redrives: RedriveStore) -> None:
    (receipt,) = await harness.enqueue(1, await harness.add_endpoint())
    await harness.record(attempt(await harness.claim_one()))
    assert await redrive_receipt(redrives, receipt) == ((), RedriveEffect())
    assert (await view(harness, receipt)).outcome is ReceiptOutcome.DELIVERED


async def test_redrive_of_discarded_delivery_reopens_receipt(harness: Harness, redrives: RedriveStore) -> None:
    (receipt,) = await add_dead_letters(harness, await harness.add_endpoint())
    await run_bulk(redrives, discard=True)
    assert (await view(harness, receipt)).outcome is ReceiptOutcome.CLOSED_INCOMPLETE
    redriven, _ = await redrive_receipt(redrives, receipt)
    assert redriven is not None
    assert len(redriven) == 1
    current = await view(harness, receipt)
    assert (current.discarded, current.outcome, current.closed_at) == (0, None, None)
    recorded = await harness.record(attempt(await harness.claim_one()))
    assert recorded.closed == {receipt: ReceiptOutcome.DELIVERED_AFTER_REDRIVE}


async def test_removed_endpoint_is_skipped(harness: Harness, redrives: RedriveStore) -> None:
    endpoint, gone = await harness.add_endpoints(2)
    (receipt,) = await add_dead_letters(harness, endpoint, gone)
    await harness.endpoints.remove(TENANT, gone)
    redriven, _ = await redrive_receipt(redrives, receipt)
    assert redriven is not None
    assert [each.endpoint_id for each in redriven] == [endpoint]


async def test_unknown_or_other_tenants_targets_are_not_found(harness: Harness, redrives: RedriveStore) -> None:
    await harness.add_tenant(OTHER, 1)
    (receipt,) = await add_dead_letters(harness, await harness.add_endpoint())
    delivery = await harness.value("select id from deliveries")
    for tenant, each in ((TENANT, new_id()), (OTHER, receipt)):
        assert await redrive_receipt(redrives, each, tenant=tenant) == (None, RedriveEffect())
    for tenant, each in ((TENANT, new_id()), (OTHER, delivery)):
        assert await redrive_delivery(redrives, each, tenant=tenant) is None
    with pytest.raises(UnknownConsumer):
        await redrive_receipt(redrives, receipt, consumer="unknown")
    assert await harness.statuses() == {"dead": 1}


# Re-driving a delivery.


async def test_redrive_of_delivered_delivery_reopens_receipt(harness: Harness, redrives: RedriveStore) -> None:
    (receipt,) = await harness.enqueue(1, *(await harness.add_endpoints(2)))
    for each in (await harness.claim()).deliveries:
        await harness.record(attempt(each))
    replayed = (await view(harness, receipt)).deliveries[0]
    current = await redrive_delivery(redrives, replayed.id)
    assert current is not None
    assert (current.status, current.generation, current.acked_at) == (DeliveryStatus.PENDING, 1, None)
    reopened = await view(harness, receipt)
    assert (reopened.acked, reopened.outcome, reopened.closed_at, reopened.redriven) == (1, None, None, True)
    recorded = await harness.record(attempt(await harness.claim_one()))
    assert recorded.closed == {receipt: ReceiptOutcome.DELIVERED_AFTER_REDRIVE}


async def test_leased_delivery_cannot_be_redriven(harness: Harness, redrives: RedriveStore) -> None:
    await harness.enqueue(1, await harness.add_endpoint())
    claimed = await harness.claim_one()
    with pytest.raises(NotRedrivable):
        await redrive_delivery(redrives, claimed.id)
    assert (await harness.delivery(claimed.id))["lease_token"] == claimed.lease_token


async def test_delivery_to_removed_endpoint_cannot_be_redriven(harness: Harness, redrives: RedriveStore) -> None:
    endpoint = await harness.add_endpoint()
    await add_dead_letters(harness, endpoint)
    await harness.endpoints.remove(TENANT, endpoint)
    with pytest.raises(NotRedrivable):
        await redrive_delivery(redrives, await harness.value("select id from deliveries"))


async def test_discarded_delivery_can_be_redriven(harness: Harness, redrives: RedriveStore) -> None:
    (receipt,) = await add_dead_letters(harness, await harness.add_endpoint())
    await run_bulk(redrives, discard=True)
    current = await redrive_delivery(redrives, await harness.value("select id from deliveries"))
    assert current is not None
    assert (current.status, current.discarded_at) == (DeliveryStatus.PENDING, None)
    assert (await view(harness, receipt)).outcome is None


async def test_void_delivery_is_not_found(harness: Harness, redrives: RedriveStore) -> None:
    await harness.enqueue(1, await harness.add_endpoint())
    await harness.sql("update deliveries set status = 'void'")
    assert await redrive_delivery(redrives, await harness.value("select id from deliveries")) is None


# Unrouted events.


async def test_unrouted_event_is_routed_by_current_rules(harness: Harness, redrives: RedriveStore) -> None:
    added = event()
    await harness.append(added)
    receipt = added.envelope.receipt_id
    endpoint = await harness.add_endpoint(EndpointConfig(name="a", url="http://h/", event_types=("invoice.*",)))
    await harness.add_endpoint(EndpointConfig(name="b", url="http://h/", event_types=("user.*",)))
    redriven, effect = await redrive_receipt(redrives, receipt)
    assert redriven is not None
    assert [(each.endpoint_id, each.consumer, each.generation) for each in redriven] == [(endpoint, "a", 0)]
    assert effect == RedriveEffect(has_new_deliveries=True, events=(ReceiptsRedriven(1),))
    current = await view(harness, receipt)
    assert (current.expected, current.reason, current.unrouted_at) == (1, None, None)
    assert current.rules_version == (await harness.versions()).rules
    claimed = await harness.claim_one()
    assert claimed.id == redriven[0].id
    assert (await harness.record(attempt(claimed))).closed == {receipt: ReceiptOutcome.DELIVERED_AFTER_REDRIVE}


async def test_event_that_still_has_no_route_stays_dead(harness: Harness, redrives: RedriveStore) -> None:
    added = event()
    await harness.append(added)
    assert await redrive_receipt(redrives, added.envelope.receipt_id) == ((), RedriveEffect())
    current = await view(harness, added.envelope.receipt_id)
    assert (current.reason, current.redriven) == (DeadReason.NO_ROUTE, False)
    assert current.unrouted_at is not None


async def test_discarded_unrouted_event_can_be_rerouted(harness: Harness, redrives: RedriveStore) -> None:
    added = event()
    await harness.append(added)
    assert (await run_bulk(redrives, discard=True))[0] == BulkResult(1, more=False)
    await harness.add_endpoint()
    redriven, _ = await redrive_receipt(redrives, added.envelope.receipt_id)
    assert redriven is not None
    assert len(redriven) == 1
    current = await view(harness, added.envelope.receipt_id)
    assert (current.discarded, current.outcome, current.expected) == (0, None, 1)


@pytest.mark.parametrize("discarded", [False, True], ids=["waiting", "discarded"])
async def test_unrouted_event_can_be_routed_to_one_endpoint(
    harness: Harness, redrives: RedriveStore, discarded: bool
) -> None:
    added = event()
    await harness.append(added)
    if discarded:
        await run_bulk(redrives, discard=True)
    endpoint = await harness.add_endpoint(EndpointConfig(name="a", url="http://h/"))
    await harness.add_endpoint(EndpointConfig(name="b", url="http://h/"))
    redriven, effect = await redrive_receipt(redrives, added.envelope.receipt_id, consumer="a")
    assert redriven is not None
    assert [(each.endpoint_id, each.consumer) for each in redriven] == [(endpoint, "a")]
    assert effect == RedriveEffect(has_new_deliveries=True, events=(ReceiptsRedriven(1),))
    current = await view(harness, added.envelope.receipt_id)
    assert (current.expected, current.reason, current.unrouted_at, current.discarded) == (1, None, None, 0)
    assert (await run_verification(harness)).faults == ()


async def test_unrouted_event_cannot_be_routed_to_unsubscribed_endpoint(
    harness: Harness, redrives: RedriveStore
) -> None:
    """One endpoint subscribes to other types and one was removed. A third, matching endpoint makes no difference."""
    added = event()
    await harness.append(added)
    await harness.add_endpoint(EndpointConfig(name="a", url="http://h/", event_types=("user.*",)))
    gone = await harness.add_endpoint(EndpointConfig(name="gone", url="http://h/"))
    await harness.endpoints.remove(TENANT, gone)
    await harness.add_endpoint(EndpointConfig(name="b", url="http://h/"))
    for consumer in ("a", "gone"):
        with pytest.raises(NotRedrivable, match=r"invoice\.paid"):
            await redrive_receipt(redrives, added.envelope.receipt_id, consumer=consumer)
    assert (await view(harness, added.envelope.receipt_id)).unrouted_at is not None
    assert await harness.count_rows("deliveries") == 0


# Bulk re-drives.


async def test_bulk_redrive_affects_only_its_tenant(harness: Harness, redrives: RedriveStore) -> None:
    """Neither an empty filter nor another tenant's endpoint name reaches that tenant's dead letters."""
    await harness.add_tenant(OTHER, 1)
    mine = await harness.add_endpoint(EndpointConfig(name="mine", url="http://h/"))
    theirs = await harness.add_endpoint(EndpointConfig(name="theirs", url="http://h/"), tenant=OTHER)
    await add_dead_letters(harness, mine, number=3)
    await harness.append(*(event(to=(theirs,), tenant=OTHER, partition=1) for _ in range(2)))
    await harness.append(event(tenant=OTHER, partition=1))
    for each in (await harness.claim()).deliveries:
        await harness.record(attempt(each, DeliveryTransition.DEAD_LETTER, dead=DeadReason.EXHAUSTED))
    for call in (False, True):
        with pytest.raises(UnknownConsumer):
            await run_bulk(redrives, DeadLetterFilter(consumer="theirs"), discard=call)
    result, effect = await run_bulk(redrives)
    assert result == BulkResult(3, more=False)
    assert effect == RedriveEffect(has_new_deliveries=True, events=(ReceiptsRedriven(3),))
    await run_bulk(redrives, discard=True)
    assert await harness.value("select count(*) from deliveries where tenant = $1 and status = 'dead'", OTHER) == 2
    assert (
        await harness.value("select count(*) from receipts where unrouted_at is not null and tenant = $1", OTHER) == 1
    )
    assert await harness.value("select count(*) from deliveries where discarded_at is not null") == 0


async def test_dry_run_counts_without_changing_anything(harness: Harness, redrives: RedriveStore) -> None:
    endpoint, gone = await harness.add_endpoints(2)
    await add_dead_letters(harness, endpoint, gone, number=4)
    await harness.endpoints.remove(TENANT, gone)
    await harness.append(event())
    for discard in (False, True):
        preview, effect = await run_bulk(redrives, discard=discard, dry_run=True, limit=3)
        assert (preview, effect) == (BulkResult(3, more=True), RedriveEffect())
    assert (await run_bulk(redrives, dry_run=True))[0] == BulkResult(5, more=False)
    assert (await run_bulk(redrives, discard=True, dry_run=True))[0] == BulkResult(9, more=False)
    assert await harness.statuses() == {"dead": 8}
    assert (await run_bulk(redrives))[0] == BulkResult(5, more=False)


@pytest.mark.parametrize("criteria", [{}, {"consumer": "ledger"}, {"reason": DeadReason.EXHAUSTED}], ids=str)
async def test_bulk_call_resumes_from_cursor_after_scan_limit(harness: Harness, criteria: dict[str, Any]) -> None:
    redrives = RedriveStore(
        harness.database, entropy=os.urandom, key_retention_seconds=3600.0, limits=BulkLimits(windows=(2, 3))
    )
    await add_dead_letters(
        harness, await harness.add_endpoint(EndpointConfig(name="ledger", url="http://h/")), number=12
    )
    await harness.sql("update receipts set type = 'rare' where id = (select id from receipts order by id desc limit 1)")
    await harness.sql(
        "update deliveries set dead_at = now() - interval '1 hour'"
        " where receipt_id <> (select id from receipts where type = 'rare')"
    )
    results: list[BulkResult] = [BulkResult(0, more=True)]
    while results[-1].more:
        results.append((await run_bulk(redrives, DeadLetterFilter(type="rare", **criteria), after=results[-1].next))[0])
    assert [each.count for each in results[1:]] == [0, 0, 1]


async def test_bulk_calls_take_oldest_first(harness: Harness, redrives: RedriveStore) -> None:
    endpoint = await harness.add_endpoint()
    await add_dead_letters(harness, endpoint, number=5)
    await harness.sql(
        "update deliveries set dead_at = now() - interval '1 hour' + (random() * 60) * interval '1 minute'"
    )
    oldest = [row[0] for row in await harness.sql("select id from deliveries order by dead_at limit 2")]
    assert (await run_bulk(redrives, limit=2))[0] == BulkResult(2, more=True)
    rows = await harness.sql("select id from deliveries where status = 'pending'")
    assert {row[0] for row in rows} == set(oldest)
    assert (await run_bulk(redrives, limit=2))[0] == BulkResult(2, more=True)
    assert (await run_bulk(redrives, limit=2))[0] == BulkResult(1, more=False)


async def test_bulk_redrive_skips_unroutable_dead_letters(harness: Harness, redrives: RedriveStore) -> None:
    """They are the oldest dead letters, and there are more of them than the call's limit."""
    gone = await harness.add_endpoint()
    await add_dead_letters(harness, gone, number=3)
    await harness.endpoints.remove(TENANT, gone)
    await harness.append(*(event() for _ in range(3)))
    endpoint = await harness.add_endpoint(EndpointConfig(name="users", url="http://h/", event_types=("user.*",)))
    await harness.append(with_type(event(), "user.added"))
    await add_dead_letters(harness, endpoint)
    assert (await run_bulk(redrives, limit=2))[0] == BulkResult(2, more=False)
    assert await harness.statuses() == {"dead": 3, "pending": 2}


@pytest.mark.parametrize(
    ("criteria", "count"),
    [
        (DeadLetterFilter(consumer="a"), 3),
        (DeadLetterFilter(consumer="a", reason=DeadReason.REFUSED), 2),
        (DeadLetterFilter(reason=DeadReason.REFUSED), 4),
        (DeadLetterFilter(type="user.*"), 3),
        (DeadLetterFilter(type="user.added", consumer="b"), 1),
        (DeadLetterFilter(type="user.added", reason=DeadReason.NO_ROUTE), 1),
        (DeadLetterFilter(reason=DeadReason.NO_ROUTE), 1),
    ],
    ids=lambda each: str(each).removeprefix("DeadLetterFilter"),
)
@pytest.mark.parametrize("discard", [False, True])
async def test_bulk_call_applies_filter(
    harness: Harness, redrives: RedriveStore, criteria: DeadLetterFilter, count: int, discard: bool
) -> None:
    endpoints = [await harness.add_endpoint(EndpointConfig(name=name, url="http://h/")) for name in ("a", "b")]
    await add_dead_letters(harness, *endpoints, number=2, reason=DeadReason.REFUSED)
    await harness.append(with_type(event(to=endpoints), "user.added"))
    for each in (await harness.claim()).deliveries:
        await harness.record(attempt(each, DeliveryTransition.DEAD_LETTER, dead=DeadReason.EXHAUSTED))
    await harness.append(with_type(event(), "user.added"))
    assert (await run_bulk(redrives, criteria, discard=discard, dry_run=True))[0] == BulkResult(count, more=False)
    assert (await run_bulk(redrives, criteria, discard=discard))[0] == BulkResult(count, more=False)
    assert (await run_bulk(redrives, criteria, discard=discard))[0] == BulkResult(0, more=False)


async def test_bulk_redrive_limits_fan_out_per_call(harness: Harness) -> None:
    redrives = RedriveStore(
        harness.database, entropy=os.urandom, key_retention_seconds=3600.0, limits=BulkLimits(fan_out=4)
    )
    await harness.append(*(event() for _ in range(3)))
    await harness.add_endpoints(3)
    for more in (True, True, False):
        assert (await run_bulk(redrives))[0] == BulkResult(1, more=more)
    assert await harness.count_rows("deliveries") == 9


# Discards.


async def test_receipt_closes_incomplete_on_last_discard(harness: Harness, redrives: RedriveStore) -> None:
    endpoints = [await harness.add_endpoint(EndpointConfig(name=name, url="http://h/")) for name in ("a", "b")]
    (receipt,) = await add_dead_letters(harness, *endpoints)
    _, effect = await run_bulk(redrives, DeadLetterFilter(consumer="a"), discard=True)
    assert effect == RedriveEffect()
    current = await view(harness, receipt)
    assert (current.discarded, current.outcome) == (1, None)
    _, effect = await run_bulk(redrives, discard=True)
    assert effect == RedriveEffect(events=(ReceiptsClosed(ReceiptOutcome.CLOSED_INCOMPLETE, 1),))
    current = await view(harness, receipt)
    assert (current.discarded, current.outcome) == (2, ReceiptOutcome.CLOSED_INCOMPLETE)
    assert current.closed_at is not None
    assert {each.status for each in current.deliveries} == {DeliveryStatus.DEAD}
    assert None not in {each.discarded_at for each in current.deliveries}


async def test_ack_after_partial_discard_closes_receipt_incomplete(harness: Harness, redrives: RedriveStore) -> None:
    (receipt,) = await harness.enqueue(1, *(await harness.add_endpoints(2)))
    first, second = (await harness.claim()).deliveries
    await harness.record(attempt(first, DeliveryTransition.DEAD_LETTER, dead=DeadReason.EXHAUSTED))
    await run_bulk(redrives, discard=True)
    assert (await harness.record(attempt(second))).closed == {receipt: ReceiptOutcome.CLOSED_INCOMPLETE}


async def test_discard_removes_dead_letter_and_closes_receipt(harness: Harness, redrives: RedriveStore) -> None:
    receipts = await add_dead_letters(harness, await harness.add_endpoint(), number=2)
    added = event()
    await harness.append(added)
    assert (await run_bulk(redrives, discard=True))[0] == BulkResult(3, more=False)
    assert (await run_bulk(redrives, dry_run=True))[0] == BulkResult(0, more=False)
    history = HistoryReader(harness.database)
    assert (await history.receipts(TENANT, ReceiptFilter(open=True), limit=9)).items == ()
    closed = await history.receipts(TENANT, ReceiptFilter(open=False), limit=9)
    assert {each.id for each in closed.items} == {*receipts, added.envelope.receipt_id}
    assert {each.outcome for each in closed.items} == {ReceiptOutcome.CLOSED_INCOMPLETE}


async def test_dead_letters_of_removed_endpoint_can_be_discarded(harness: Harness, redrives: RedriveStore) -> None:
    endpoint = await harness.add_endpoint(EndpointConfig(name="gone", url="http://h/"))
    (receipt,) = await harness.enqueue(1, endpoint)
    await harness.endpoints.remove(TENANT, endpoint)
    await harness.queue.dead_letter_removed(batch=10)
    assert (await run_bulk(redrives, DeadLetterFilter(consumer="gone")))[0] == BulkResult(0, more=False)
    assert (await run_bulk(redrives, DeadLetterFilter(consumer="gone"), discard=True))[0] == BulkResult(1, more=False)
    assert (await view(harness, receipt)).outcome is ReceiptOutcome.CLOSED_INCOMPLETE
