"""An event's many deliveries or re-drives hide none of its others."""

import pytest

from relay.store.db.filters import ReceiptFilter
from relay.store.receipts.listing import HistoryReader
from relay.store.receipts.statuses import EventStatuses
from tests.store.harness import TENANT


async def test_each_delivery_shows_its_own_generations(harness):
    await harness.enqueue(1, *await harness.add_endpoints(2))
    first, second = await harness.value("select array(select id from deliveries order by id)")
    await harness.sql("update receipts set redriven = true")
    await harness.sql("update deliveries set generation = case when id = $1 then 10000 else 1 end", first)
    await harness.sql("insert into past_generations select id, generate_series(0, generation - 1) from deliveries")
    (receipt,) = (await HistoryReader(harness.database).receipts(TENANT, ReceiptFilter(), limit=1)).items
    assert [each.delivery_id for each in receipt.past] == [*[first] * 10_000, second]


@pytest.mark.slow
async def test_status_counts_every_failed_delivery(harness):
    (receipt,) = await harness.enqueue(1, await harness.add_endpoint())
    await harness.sql(
        "with own as (delete from deliveries returning *)"
        " insert into deliveries (id, receipt_id, endpoint_id, tenant, journal_day, due_at, attempts, last_error)"
        " select overlay(id::text placing lpad(to_hex(n), 8, '0') from 29)::uuid, receipt_id, endpoint_id, tenant,"
        " journal_day, due_at, 1, '503' from own, generate_series(1, 10001) n"
    )
    assert (await EventStatuses(harness.database).summarize([TENANT], [receipt]))[receipt].retrying == 10_001
