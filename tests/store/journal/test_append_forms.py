"""A batch keeps its events apart, and a generated event ID is not stored."""

from relay.store.db.filters import ReceiptFilter
from relay.store.journal.append import AppendResult
from relay.store.receipts.listing import HistoryReader
from tests.store.harness import TENANT, event, idempotency_key


async def test_replay_does_not_leak_into_later_results_of_the_batch(harness):
    await harness.append(event(key=idempotency_key("order-7")))
    replayed, appended = await harness.append(event(key=idempotency_key("order-7")), event())
    assert (replayed.result, appended.result) == (AppendResult.REPLAYED, AppendResult.APPENDED)
    assert (appended.response, appended.original_receipt_id) == (None, None)


async def test_generated_event_id_is_derived_from_the_receipt_id(harness):
    endpoint = await harness.add_endpoint()
    added = event(to=[endpoint])
    await harness.append(added)
    history, event_id = HistoryReader(harness.database), added.envelope.event_id
    assert await harness.value("select event_id is null from receipts")
    assert [each.event_id for each in (await history.deliveries(TENANT, endpoint, limit=5)).items] == [event_id]
    assert len((await history.receipts(TENANT, ReceiptFilter(event_id=event_id), limit=5)).items) == 1
