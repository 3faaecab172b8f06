"""The cost of hot statements and list pages, in blocks, does not grow with the size of the database.

Each test compares a small database with a larger one: either 20 times the backlog and 28 days of history, or 10,000
endpoints. The larger one may cost only its extra index levels. Each test uses its own copies, because rows written by
another test would change the block counts.
"""

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable, Iterator
from dataclasses import dataclass, replace
from datetime import UTC, datetime, timedelta
from itertools import cycle, islice
from uuid import UUID

import asyncpg
import pytest

from benchmarks.seed import history
from relay.domain import ids
from relay.domain.delivery.lifecycle import ClaimedDelivery, DeadReason, DeliveryStatus
from relay.store.db import statements
from relay.store.db.calls import on
from relay.store.db.database import Database
from relay.store.db.filters import DeadLetterFilter, ReceiptFilter
from relay.store.db.paging import WINDOWS
from relay.store.dead_letters.listing import DeadLetters
from relay.store.queue.claims import MAX_ENDPOINTS_PER_CLAIM
from relay.store.queue.scans import FIRST_ENDPOINT
from relay.store.receipts.listing import NEWEST, HistoryReader
from tests.store import bulk
from tests.store.db.sessions import ProfiledSession, profiled_session
from tests.store.harness import TENANT, attempt, event, idempotency_key, new_id
from tests.support.database import TEMPLATE, Server

pytestmark = pytest.mark.slow

BATCH = 300
PAGE = 50
DAYS = 28
MAX_RATIO = 1.5
"""Allowed cost ratio. An index of 100,000 rows is one level deeper than an index of 1,000."""

MAX_RATIO_MANY_ENDPOINTS = 2.0
"""Allowed cost ratio for a claim that takes 5 rows from each of 64 endpoints instead of 30 from each of 10."""


@dataclass(frozen=True, slots=True)
class Size:
    """A database size: due deliveries, endpoints, and delivered events for each past day."""

    name: str
    due: int
    endpoints: int
    per_day: int


SMALL = Size("relay_small", 5_000, 10, 0)
DEEP = Size("relay_deep", 100_000, 10, 1_000)
WIDE = Size("relay_wide", 50_000, 10_000, 0)
SIZES = (SMALL, DEEP, WIDE)


async def fill(dsn: str, size: Size) -> None:
    """Fill the database to the given size. A fifth of the due deliveries become dead letters."""
    database = await Database.connect(dsn, name="filler", size=1, timeout=600)
    async with database.connection() as connection:
        endpoints = await bulk.add_endpoints(connection, size.endpoints)
        # After ten minutes without a response, a claim would take only one delivery from each endpoint.
        await connection.execute("update endpoint_state set answered_at = now() + interval '1 day'")
    today = datetime.now(UTC).date()
    for days in range(DAYS if size.per_day else 0):
        day = today - timedelta(days=days + 2)
        async with database.connection() as connection:
            await history.events(connection, day, size.per_day, payload=b"{}")
            await history.attempts(connection, day, size.per_day)
    async with database.connection() as connection:
        await bulk.enqueue(connection, size.due, endpoints)
        # This byte counts the events. Earlier bytes hold the time and would select different rows in each run.
        await connection.execute(
            "update deliveries set status = 'dead', dead_reason = 'exhausted', dead_at = now()"
            " where status = 'pending' and get_byte(uuid_send(id), 11) % 5 = 0"
        )
        await bulk.analyze(connection)
    await database.close()


@pytest.fixture(scope="module")
def filled(database_server: Server) -> Iterator[Server]:
    """Yield a server with a template database of each size."""
    for size in SIZES:
        dsn = asyncio.run(database_server.clone(TEMPLATE, size.name))
        asyncio.run(fill(dsn, size))
    yield database_server
    for size in SIZES:
        asyncio.run(database_server.drop(size.name))


@pytest.fixture
async def small(filled: Server) -> AsyncIterator[ProfiledSession]:
    async with filled.copy_of(SMALL.name) as dsn, profiled_session(dsn) as session:
        yield session


@pytest.fixture
async def deep(filled: Server) -> AsyncIterator[ProfiledSession]:
    async with filled.copy_of(DEEP.name) as dsn, profiled_session(dsn) as session:
        yield session


@pytest.fixture
async def wide(filled: Server) -> AsyncIterator[ProfiledSession]:
    async with filled.copy_of(WIDE.name) as dsn, profiled_session(dsn) as session:
        yield session


async def claim(session: ProfiledSession) -> list[ClaimedDelivery]:
    """Claim a batch without counting its blocks."""
    claimed = list((await session.harness.claim(batch=BATCH)).deliveries)
    session.messages.clear()
    return claimed


async def claim_costs(session: ProfiledSession) -> float:
    """Return the blocks per claimed delivery. A dispatcher scans once per poll, so the scan does not count."""
    queue = session.harness.queue
    due = (await queue.scans.page()).due[:MAX_ENDPOINTS_PER_CLAIM]
    session.messages.clear()
    claimed = (await queue.claims.claim(due, batch=BATCH, token=new_id(), lease_seconds=60.0)).deliveries
    assert len(claimed) > BATCH / 2
    return session.blocks / len(claimed)


async def record_costs(session: ProfiledSession) -> float:
    """Return the blocks per recorded attempt."""
    claimed = await claim(session)
    assert len(claimed) > BATCH / 2
    await session.harness.record(*(attempt(each) for each in claimed))
    return session.blocks / len(claimed)


async def append_costs(session: ProfiledSession) -> float:
    """Return the blocks per appended event."""
    endpoints = [row["id"] for row in await session.harness.sql("select id from endpoints order by id limit 10")]
    group = [event(to=(endpoint,), key=idempotency_key(new_id().hex)) for endpoint in islice(cycle(endpoints), BATCH)]
    versions = await session.harness.versions()
    session.messages.clear()
    await session.harness.journal.append(versions, group)
    return session.blocks / len(group)


each_cost = pytest.mark.parametrize("costs", [claim_costs, record_costs, append_costs])


@each_cost
async def test_row_cost_is_flat_with_backlog_and_history(
    small: ProfiledSession, deep: ProfiledSession, costs: Callable[[ProfiledSession], Awaitable[float]]
) -> None:
    assert await costs(deep) <= MAX_RATIO * await costs(small)


@pytest.mark.parametrize(
    ("costs", "max_ratio"),
    [(claim_costs, MAX_RATIO_MANY_ENDPOINTS), (record_costs, MAX_RATIO), (append_costs, MAX_RATIO)],
)
async def test_row_cost_is_flat_with_ten_thousand_endpoints(
    small: ProfiledSession,
    wide: ProfiledSession,
    costs: Callable[[ProfiledSession], Awaitable[float]],
    max_ratio: float,
) -> None:
    assert await costs(wide) <= max_ratio * await costs(small)


async def receipt_page_blocks(session: ProfiledSession, criteria: ReceiptFilter, days: float = 0.0) -> int:
    """Return the blocks for a page of receipts that starts `days` ago."""
    before = ids.first_at(datetime.now(UTC) - timedelta(days=days)) if days else NEWEST
    page = await HistoryReader(session.harness.database).receipts(TENANT, criteria, before=before, limit=PAGE)
    assert len(page.items) == PAGE
    return session.blocks


async def first_endpoint_name(session: ProfiledSession) -> str:
    name = await session.harness.value("select name from endpoints order by id limit 1")
    session.messages.clear()
    return str(name)


RECEIPTS = {
    "all": ReceiptFilter(),
    "open": ReceiptFilter(open=True),
    "open, type pattern": ReceiptFilter(open=True, type="invoice.*"),
    "exact type": ReceiptFilter(type="invoice.paid"),
    "type pattern": ReceiptFilter(type="invoice.*"),
}


@pytest.mark.parametrize("criteria", RECEIPTS.values(), ids=RECEIPTS)
async def test_receipt_page_cost_is_flat(
    small: ProfiledSession, deep: ProfiledSession, criteria: ReceiptFilter
) -> None:
    assert await receipt_page_blocks(deep, criteria) <= MAX_RATIO * await receipt_page_blocks(small, criteria)


async def test_search_for_unsent_events_reads_a_few_blocks_for_each_event(deep: ProfiledSession) -> None:
    await HistoryReader(deep.harness.database).receipts(TENANT, ReceiptFilter(progress="not_sent"), limit=1_000)
    assert deep.blocks <= 6 * sum(WINDOWS)


async def test_receipt_page_cost_by_endpoint_is_flat(small: ProfiledSession, deep: ProfiledSession) -> None:
    costs = [
        await receipt_page_blocks(each, ReceiptFilter(consumer=await first_endpoint_name(each)))
        for each in (deep, small)
    ]
    assert costs[0] <= MAX_RATIO * costs[1]


@pytest.mark.parametrize("criteria", [ReceiptFilter(), ReceiptFilter(type="invoice.paid"), ReceiptFilter(open=False)])
@pytest.mark.parametrize("days", [3, 15, 28])
async def test_old_page_costs_same_as_first_page(deep: ProfiledSession, criteria: ReceiptFilter, days: float) -> None:
    first = await receipt_page_blocks(deep, replace(criteria, open=None))
    assert await receipt_page_blocks(deep, criteria, days) <= MAX_RATIO * first


async def dead_letter_page_blocks(session: ProfiledSession, criteria: DeadLetterFilter) -> int:
    """Return the blocks for a page of dead letters."""
    page = await DeadLetters(session.harness.database).list(TENANT, criteria, limit=PAGE)
    assert len(page.items) == PAGE
    return session.blocks


@pytest.mark.parametrize("criteria", [DeadLetterFilter(), DeadLetterFilter(reason=DeadReason.EXHAUSTED)])
async def test_dead_letter_page_cost_is_flat(
    small: ProfiledSession, deep: ProfiledSession, criteria: DeadLetterFilter
) -> None:
    assert await dead_letter_page_blocks(deep, criteria) <= MAX_RATIO * await dead_letter_page_blocks(small, criteria)


async def skip_all_but_ten_dead_letters(session: ProfiledSession) -> None:
    async with session.harness.database.connection() as connection:
        await connection.execute(
            "update deliveries set dead_reason = 'endpoint_disabled', dead_at = clock_timestamp()"
            " where id in (select id from deliveries where status = 'dead' offset 10)"
        )
        await connection.execute("vacuum analyze deliveries")
    session.messages.clear()


async def test_bulk_selection_does_not_read_skipped_events(small: ProfiledSession, deep: ProfiledSession) -> None:
    start = {"after_at": datetime(1970, 1, 1, tzinfo=UTC), "after_id": UUID(int=0)}
    no_filter = dict.fromkeys(("reason", "exact_type", "type_like"))
    for session in (deep, small):
        await skip_all_but_ten_dead_letters(session)
        async with session.harness.database.connection() as connection:
            batch = await on(connection).fetch_one(
                "pick_dead_letters", tenant=TENANT, window=PAGE, limit=PAGE, **start, **no_filter
            )
        assert len(batch["ids"]) == 10
    assert deep.blocks <= MAX_RATIO * small.blocks


async def test_queue_depth_does_not_read_skipped_events(small: ProfiledSession, deep: ProfiledSession) -> None:
    for session in (deep, small):
        await skip_all_but_ten_dead_letters(session)
        [(_, _, dead, _)] = await session.harness.database.fetch("tenant_queue_depth", [TENANT], PAGE)
        assert dead == 10
    assert deep.blocks <= MAX_RATIO * small.blocks


FIRST_ID, LAST_ID = UUID(int=0), UUID(int=2**128 - 1)
FUTURE = datetime(9999, 1, 1, tzinfo=UTC)
EMPTY_PERIOD = {
    "tenant": TENANT,
    "tenants": [TENANT],
    "keys": [TENANT],
    "only_failed": False,
    "is_ascending": False,
    **dict.fromkeys(("window", "limit", "share"), PAGE),
    **dict.fromkeys(("from_id", "before_id", "last_delivery", "low_id", "high_id", "first_receipt"), LAST_ID),
    **dict.fromkeys(("after", "last"), FIRST_ID),
    **dict.fromkeys(("since", "before_at"), FUTURE),
}
"""Arguments that select no event, and leave all of them beyond the end of the scan. Other arguments are null."""


async def empty_period_blocks(session: ProfiledSession, name: str) -> int:
    arguments = {parameter: EMPTY_PERIOD.get(parameter) for parameter in statements.load()[name].parameters}
    await on(session.harness.database).fetch(name, **arguments)  # The first call also reads the system catalog.
    session.messages.clear()
    await on(session.harness.database).fetch(name, **arguments)
    return session.blocks


@pytest.mark.parametrize(
    "name",
    [
        "walk_receipts",
        "walk_open_receipts",
        "candidate_receipts_of_tenants",
        "candidate_open_receipts",
        "walk_messages",
        "receipts_to_replay",
        "newest_receipts_since",
        "walk_dead_letters",
        "transaction_cutoff",
    ],
)
async def test_empty_period_cost_is_flat(small: ProfiledSession, deep: ProfiledSession, name: str) -> None:
    assert await empty_period_blocks(deep, name) <= MAX_RATIO * await empty_period_blocks(small, name)


@pytest.mark.parametrize("name", ["walk_open_receipts", "transaction_cutoff"])
async def test_empty_period_cost_is_flat_with_rows_that_await_vacuum(small: ProfiledSession, name: str) -> None:
    before = await empty_period_blocks(small, name)
    await small.harness.sql("update deliveries set status = 'dead', dead_reason = 'exhausted', dead_at = now()")
    await small.harness.sql("update deliveries set discarded_at = now()")
    assert await empty_period_blocks(small, name) <= MAX_RATIO * before


async def test_small_group_cost_is_flat_beside_large_groups(small: ProfiledSession, deep: ProfiledSession) -> None:
    for session in (deep, small):
        await skip_all_but_ten_dead_letters(session)
        dead_letters = DeadLetters(session.harness.database, max_per_group=PAGE)
        await dead_letters.groups(TENANT, limit=PAGE)  # The first call also reads the system catalog.
        session.messages.clear()
        page = await dead_letters.groups(TENANT, limit=PAGE)
        assert sum(group.count for group in page.groups if group.reason == DeadReason.EXHAUSTED) == 10
    assert deep.blocks <= MAX_RATIO * small.blocks


@pytest.mark.parametrize("status", [None, DeliveryStatus.PENDING])
async def test_delivery_page_cost_is_flat(
    small: ProfiledSession, deep: ProfiledSession, status: DeliveryStatus | None
) -> None:
    costs = []
    for session in (deep, small):
        endpoint = await session.harness.value("select id from endpoints order by id limit 1")
        session.messages.clear()
        page = await HistoryReader(session.harness.database).deliveries(TENANT, endpoint, status=status, limit=PAGE)
        assert len(page.items) == PAGE
        costs.append(session.blocks)
    assert costs[0] <= MAX_RATIO * costs[1]


async def test_sent_types_cost_is_flat(small: ProfiledSession, deep: ProfiledSession) -> None:
    """A source without events is the worst case, because no match ends the search early."""
    for session in (deep, small):
        assert await HistoryReader(session.harness.database).sent_types(TENANT, "silent", "", NEWEST) == []
    assert deep.blocks <= MAX_RATIO * small.blocks


async def test_endpoint_page_cost_depends_only_on_page_size(wide: ProfiledSession) -> None:
    """The small database has less than a page of endpoints, so compare page sizes. Each row costs one state lookup."""
    costs = []
    for rows in (5, PAGE):
        assert len(await wide.harness.endpoints.list(TENANT, limit=rows)) == rows
        costs.append(wide.blocks / rows)
    assert costs[1] <= costs[0]


async def test_receipt_detail_cost_is_flat(small: ProfiledSession, deep: ProfiledSession) -> None:
    costs = []
    for session in (deep, small):
        claimed = (await session.harness.claim(batch=1)).deliveries[0]
        await session.harness.record(attempt(claimed))
        session.messages.clear()
        view = await session.harness.receipts.get(TENANT, claimed.receipt_id)
        assert view is not None
        assert len(await session.harness.receipts.attempts(view.deliveries[0])) == 1
        costs.append(session.blocks)
    assert costs[0] <= MAX_RATIO * costs[1]


SCHEDULED = 200_000
MAX_RATIO_SCHEDULED = 1.1
INDEX_LEVELS = 3
"""The most blocks that a lookup in a full index costs beyond one in an empty index."""

RETRY_AND_ACK = (1800.0, 259200.0, 300.0)
PERIODIC = {
    "scan_queue": (FIRST_ENDPOINT, 512, True, 2.0),
    "find_ready": (FIRST_ENDPOINT, 64, True, 64, "dispatcher", 30.0, None),
    "find_pending_work": (),
    "measure_queue": RETRY_AND_ACK,
    "measure_lag": (FIRST_ENDPOINT, 20_000),
    "measure_backlogs": (1_000, 100, 60.0),
    "busy_customers": (),
    "expire_deliveries": (BATCH, FIRST_ENDPOINT),
    "find_suspects": (timedelta(days=1), timedelta(minutes=15), [TENANT]),
    "find_expired_payloads": (BATCH,),
}


async def periodic_blocks(session: ProfiledSession) -> dict[str, int]:
    """Return the blocks of each statement that an idle installation repeats, once its plan is cached."""
    blocks = {}
    for name, arguments in PERIODIC.items():
        for _ in range(2):
            await session.harness.database.fetch(name, *arguments)
            blocks[name] = session.blocks
    return blocks


@pytest.mark.parametrize(("spread", "is_parked"), [(1, False), (10_000, False), (10_000, True)])
async def test_scheduled_deliveries_cost_nothing_while_they_wait(
    database_server: Server, spread: int, is_parked: bool
) -> None:
    async with database_server.copy_of(TEMPLATE) as dsn:
        filler = await asyncpg.connect(dsn)
        endpoints = await bulk.add_endpoints(filler, 10 + spread)
        await filler.execute("update endpoints set max_age_seconds = 60")
        await bulk.analyze(filler)
        async with profiled_session(dsn) as session:
            idle = await periodic_blocks(session)
        await bulk.enqueue(
            filler, SCHEDULED, endpoints[10:], payload=b"{}", wait=timedelta(days=1), is_parked=is_parked
        )
        await bulk.analyze(filler)
        # Before 17, PostgreSQL descends both levels of the endpoints' index for each element of an array.
        descent_blocks = 2 * spread if filler.get_server_version().major < 17 else 0
        await filler.close()
        async with profiled_session(dsn) as session:
            waiting = await periodic_blocks(session)
            # This count runs every few minutes. It may read the index, but must not look up each endpoint.
            for _ in range(2):
                (counted,) = await session.harness.database.fetch("count_scheduled")
            assert counted["scheduled"] == SCHEDULED
            assert session.blocks < SCHEDULED / 20 + 2 * descent_blocks
    assert sum(waiting.values()) <= MAX_RATIO_SCHEDULED * sum(idle.values())
    # No statement makes more than five lookups in the queue's indexes.
    assert {name: blocks for name, blocks in waiting.items() if blocks > idle[name] + 5 * INDEX_LEVELS} == {}


@each_cost
async def test_scheduled_deliveries_do_not_slow_other_events(
    filled: Server, deep: ProfiledSession, costs: Callable[[ProfiledSession], Awaitable[float]]
) -> None:
    async with filled.copy_of(DEEP.name) as dsn:
        filler = await asyncpg.connect(dsn)
        endpoints = [row["id"] for row in await filler.fetch("select id from endpoints")]
        await bulk.enqueue(
            filler, SCHEDULED, endpoints, payload=b"{}", since=timedelta(hours=2), wait=timedelta(days=1)
        )
        await bulk.analyze(filler)
        await filler.close()
        async with profiled_session(dsn) as session:
            assert await costs(session) <= MAX_RATIO_SCHEDULED * await costs(deep)
