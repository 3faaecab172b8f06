"""Store events with chosen times, index them, and search them."""

from dataclasses import replace
from datetime import UTC, datetime, timedelta

from relay.domain import ids
from relay.store.db.filters import ReceiptFilter
from relay.store.search.events import EventSearch, SearchLimits, SearchPosition
from relay.store.search.index import WordIndex
from relay.store.search.matcher import Query
from tests.store.harness import TENANT, event

START = datetime.now(UTC).replace(hour=0, minute=0, second=0, microsecond=0) - timedelta(seconds=20)
"""Numbered events are a second apart, so they span two days."""

LATER = START + timedelta(days=3)
SMALL = SearchLimits(seconds=600, windows=(3,))


def receipt_at(second):
    return ids.uuid7(int((START.timestamp() + second) * 1000), b"\x55" * 10)


def event_at(second, payload=b"{}", tenant=TENANT, **envelope):
    new = event(payload=payload, tenant=tenant, receipt=receipt_at(second))
    return replace(new, envelope=new.envelope._replace(**{"event_id": f"#{second}", **envelope}))


async def store(harness, *events, delay=0):
    """Store events as if each had committed `delay` seconds after the time in its ID."""
    await harness.append(*events)
    receipts = [each.envelope.receipt_id for each in events]
    async with harness.database.transaction() as connection:
        await connection.execute("set local session_replication_role = replica")  # A trigger would empty the blocks.
        await connection.execute(
            "update journal j set committed_at = to_timestamp(e.seconds)"
            " from unnest($1::uuid[], $2::float8[]) as e (id, seconds) where j.receipt_id = e.id",
            receipts,
            [ids.unix_ms(each) / 1000 + delay for each in receipts],
        )


async def add_customers(harness, count):
    names = [f"acct_c{n}" for n in range(count)]
    await harness.sql(
        "insert into tenants (id, name, partition, parent, kind)"
        " select n, n, 6, $2, 'customer' from unnest($1::text[]) n",
        names,
        TENANT,
    )
    return names


async def build_index(harness, block_events=4, now=LATER):
    """Build every block, without the delay that follows an erasure."""
    index = WordIndex(harness.database, block_events)
    await harness.sql("update search_blocks set due_at = now() where due_at is not null")
    await index.prune()
    while lease := await index.claim(now):
        await index.save(lease, await index.read(lease))


async def each_page(harness, text, tenant=TENANT, *, limits=SMALL, limit=50, receipt=None, **filters):
    search, query = EventSearch(harness.database, limits), Query(tenant, text, ReceiptFilter(**filters), receipt)
    position = SearchPosition()
    while position is not None:
        page = await search.page(query, SearchPosition.from_bytes(position.to_bytes()), limit=limit, deliveries=0)
        position = page.next
        yield [each.event_id for each, _ in page.items]


async def pages(harness, *args, **options):
    return [page async for page in each_page(harness, *args, **options)]
