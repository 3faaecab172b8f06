"""Rare filters take one page, however many other events and customers there are."""

import random

import pytest

from relay.domain import ids
from relay.domain.auth.tenants import AllTenants
from relay.store.db.filters import ReceiptFilter
from relay.store.db.paging import scan_page
from relay.store.receipts.all_tenants import AllTenantsScan
from relay.store.receipts.filter_indexes import IndexedScan
from relay.store.receipts.listing import NEWEST, OLDEST, HistoryReader, receipt_scan
from tests.store import bulk
from tests.store.harness import TENANT, event, new_id, with_type

FAILED = ReceiptFilter(open=True, failed=True)


async def add_customers(harness, count):
    await harness.sql("update tenants set kind = 'organization' where id = $1", TENANT)
    await harness.sql(
        "insert into tenants (id, name, partition, kind, parent)"
        " select 'acct_c' || n, 'Customer', 6, 'customer', $1 from generate_series(1, $2) n",
        TENANT,
        count,
    )


async def test_rare_event_behind_a_backlog_is_on_the_first_page(harness):
    await add_customers(harness, 600)
    endpoint, rare = await harness.add_endpoint(), new_id(unix_ms=ids.unix_ms(new_id()) - 7_200_000)
    await harness.append(with_type(event(to=[endpoint], source="stripe", receipt=rare), "charge.disputed"))
    await harness.sql("update deliveries set attempts = 1, last_error = 'http_500'")
    async with harness.database.connection() as connection:
        await bulk.enqueue(connection, 22_000, [endpoint], payload=b"{}")
    for scope in (TENANT, AllTenants(TENANT), AllTenants(None)):
        for filters, expected in [
            (FAILED, [rare]),
            (ReceiptFilter(type="charge.disputed"), [rare]),
            (ReceiptFilter(type="charge.*"), [rare]),
            (ReceiptFilter(source="stripe"), [rare]),
            (ReceiptFilter(source="unknown"), []),
            (ReceiptFilter(open=True, source="anonymous", type="charge.disputed"), []),
        ]:
            page = await HistoryReader(harness.database).receipts(scope, filters, limit=10)
            assert ([each.id for each in page.items], page.next) == (expected, None), (scope, filters)


@pytest.mark.parametrize("max_keys", [2, 5, 100])
async def test_small_batches_skip_and_repeat_nothing(harness, max_keys):
    await add_customers(harness, 3)
    endpoints, choose = [await harness.add_endpoint() for _ in range(3)], random.Random(1).choice
    tenants, sources = [TENANT, "acct_c1", "acct_c1", "acct_c2"], ["stripe", "shop"]
    events = [event(to=endpoints, tenant=choose(tenants), source=choose(sources)) for _ in range(40)]
    await harness.append(*(with_type(each, choose(["a.one", "a.two", "b.one"])) for each in events))
    await harness.claim(batch=10)
    await harness.sql(
        "update deliveries d set last_error = 'http_500' from receipts r where r.id = d.receipt_id and r.type = 'b.one'"
    )
    stored = await harness.value(
        "select array(select (receipt_id, type, source) from journal order by receipt_id desc)"
    )
    for filters, wanted in {
        ReceiptFilter(open=True): {"stripe", "shop"},
        FAILED: {"b.one"},
        ReceiptFilter(type="a.one"): {"a.one"},
        ReceiptFilter(type="a.*"): {"a.one", "a.two"},
        ReceiptFilter(source="shop"): {"shop"},
    }.items():
        expected = [receipt for receipt, *fields in stored if wanted.intersection(fields)]
        async with harness.database.snapshot() as connection:
            general = AllTenantsScan(connection, TENANT, None, filters, OLDEST)
            scan = IndexedScan(connection, AllTenants(TENANT), filters, OLDEST, general, general.matching, 8, max_keys)
            page = await scan_page(scan, NEWEST, 100, [1, 2, 7] * 20)
        # Its caller checks failures and sources, so the scan may return more.
        assert expected
        assert ([each for each in page.items if each in expected], page.next) == (expected, None), filters


async def test_cursor_hides_another_tenants_source_of_the_same_name(harness):
    await add_customers(harness, 2)
    now = ids.unix_ms(new_id())
    receipts, filters = [new_id(unix_ms=now - age * 1_000) for age in range(30)], ReceiptFilter(source="stripe")
    own = receipts[::6]
    await harness.append(
        *(event(tenant="acct_c1" if each in own else "acct_c2", source="stripe", receipt=each) for each in receipts)
    )
    async with harness.database.snapshot() as connection:
        scan, _ = await receipt_scan(connection, "acct_c1", filters, OLDEST)
        cursor, found = NEWEST, []
        while cursor is not None:
            cursor, batch = await scan(cursor, 2, 10)
            found += batch
            assert cursor in (*own, None)
    assert found == own
