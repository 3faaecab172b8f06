"""The cost of hot statements and list pages, in blocks, does not grow with the size of the database.

Each test compares a small database with a larger one: either 20 times the backlog and 28 days of history, or 10,000
endpoints. The larger one may cost only its extra index levels. Each test uses its own copies, because rows written by
another test would change the block counts.
"""

from __future__ import annotations

import asyncio
import json
from collections.abc import AsyncIterator, Awaitable, Callable, Iterator
from contextlib import asynccontextmanager
from dataclasses import dataclass, replace
from datetime import UTC, datetime, timedelta
from itertools import cycle, islice

import asyncpg
import pytest

from relay.domain import ids
from relay.domain.delivery.lifecycle import ClaimedDelivery, DeadReason, DeliveryStatus
from relay.store.db.database import _SESSION, Database
from relay.store.db.filters import DeadLetterFilter, ReceiptFilter
from relay.store.dead_letters.listing import DeadLetters
from relay.store.history.listing import NEWEST, History
from tests.store import bulk
from tests.store.world import TENANT, World, attempt, event, named, new_id, only
from tests.support import past
from tests.support.database import TEMPLATE, Server

pytestmark = pytest.mark.slow

BATCH = 300
PAGE = 50
DAYS = 28
ALLOWED = 1.5
"""Allowed cost ratio. An index of 100,000 rows is one level deeper than an index of 1,000."""

IN_MANY_LANES = 2.0
"""Allowed cost ratio for a claim that takes 5 rows from each of 64 endpoints instead of 30 from each of 10."""


@dataclass(frozen=True, slots=True)
class Size:
    """A database size: due deliveries, endpoints, and delivered events for each past day."""

    name: str
    due: int
    lanes: int
    each_day: int


SMALL = Size("relay_small", 5_000, 10, 0)
DEEP = Size("relay_deep", 100_000, 10, 1_000)
WIDE = Size("relay_wide", 50_000, 10_000, 0)
SIZES = (SMALL, DEEP, WIDE)


@dataclass(frozen=True, slots=True)
class Watched:
    """A harness whose session logs the plan and buffer usage of each statement."""

    world: World
    told: list[str]

    @property
    def blocks(self) -> int:
        """Return the blocks touched by the logged statements, and clear the log."""
        plans = [json.loads(message.split("plan:", 1)[1])["Plan"] for message in self.told if "plan:" in message]
        self.told.clear()
        assert plans, "No statement was logged."
        return sum(int(plan["Shared Hit Blocks"] + plan["Shared Read Blocks"]) for plan in plans)


async def fill(dsn: str, size: Size) -> None:
    """Fill the database to the given size. A fifth of the due deliveries become dead letters."""
    database = await Database.connect(dsn, name="filler", size=1)
    async with database.connection() as connection:
        lanes = await bulk.add_lanes(connection, size.lanes)
    today = datetime.now(UTC).date()
    for days in range(DAYS if size.each_day else 0):
        day = today - timedelta(days=days + 2)
        await past.events(database, day, size.each_day, payload=b"{}")
        await past.attempts(database, day, size.each_day)
    async with database.connection() as connection:
        await bulk.owe(connection, size.due, lanes)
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


@asynccontextmanager
async def watching(dsn: str) -> AsyncIterator[Watched]:
    """Open a session with the store's settings and `auto_explain` enabled."""
    connection = await asyncpg.connect(dsn, server_settings=_SESSION)
    told: list[str] = []
    await connection.execute("load 'auto_explain'; set client_min_messages = notice")
    for setting in ("log_min_duration = 0", "log_level = notice", "log_format = json", "log_timing = off"):
        await connection.execute(f"set auto_explain.{setting}")
    await connection.execute("set auto_explain.log_analyze = on; set auto_explain.log_buffers = on")
    connection.add_log_listener(lambda _, message: told.append(str(message)))
    yield Watched(World.over(only(connection)), told)
    await connection.close()


@pytest.fixture
async def small(filled: Server) -> AsyncIterator[Watched]:
    async with filled.copy_of(SMALL.name) as dsn, watching(dsn) as watched:
        yield watched


@pytest.fixture
async def deep(filled: Server) -> AsyncIterator[Watched]:
    async with filled.copy_of(DEEP.name) as dsn, watching(dsn) as watched:
        yield watched


@pytest.fixture
async def wide(filled: Server) -> AsyncIterator[Watched]:
    async with filled.copy_of(WIDE.name) as dsn, watching(dsn) as watched:
        yield watched


async def claim(watched: Watched) -> list[ClaimedDelivery]:
    """Claim a batch without counting its blocks."""
    claimed = list((await watched.world.claim(batch=BATCH)).deliveries)
    watched.told.clear()
    return claimed


async def claim_costs(watched: Watched) -> float:
    """Return the blocks per claimed delivery."""
    claimed = (await watched.world.claim(batch=BATCH)).deliveries
    assert len(claimed) > BATCH / 2
    return watched.blocks / len(claimed)


async def record_costs(watched: Watched) -> float:
    """Return the blocks per recorded attempt."""
    claimed = await claim(watched)
    assert len(claimed) > BATCH / 2
    await watched.world.record(*(attempt(each) for each in claimed))
    return watched.blocks / len(claimed)


async def append_costs(watched: Watched) -> float:
    """Return the blocks per appended event."""
    lanes = [row["id"] for row in await watched.world.sql("select id from endpoints order by id limit 10")]
    group = [event(to=(lane,), key=named(new_id().hex)) for lane in islice(cycle(lanes), BATCH)]
    versions = await watched.world.versions()
    watched.told.clear()
    await watched.world.journal.append(versions, group)
    return watched.blocks / len(group)


each_cost = pytest.mark.parametrize("costs", [claim_costs, record_costs, append_costs])


@each_cost
async def test_a_row_costs_as_many_blocks_with_twenty_times_as_much_due_and_weeks_behind(
    small: Watched, deep: Watched, costs: Callable[[Watched], Awaitable[float]]
) -> None:
    assert await costs(deep) <= ALLOWED * await costs(small)


@pytest.mark.parametrize(
    ("costs", "allowed"), [(claim_costs, IN_MANY_LANES), (record_costs, ALLOWED), (append_costs, ALLOWED)]
)
async def test_a_row_costs_about_as_many_blocks_with_ten_thousand_lanes(
    small: Watched, wide: Watched, costs: Callable[[Watched], Awaitable[float]], allowed: float
) -> None:
    assert await costs(wide) <= allowed * await costs(small)


async def receipts(watched: Watched, wanted: ReceiptFilter, days: float = 0.0) -> int:
    """Return the blocks for a page of receipts that starts `days` ago."""
    before = ids.first_at(datetime.now(UTC) - timedelta(days=days)) if days else NEWEST
    page = await History(watched.world.database).receipts(TENANT, wanted, before=before, limit=PAGE)
    assert len(page.items) == PAGE
    return watched.blocks


async def first_lane(watched: Watched) -> str:
    name = await watched.world.value("select name from endpoints order by id limit 1")
    watched.told.clear()
    return str(name)


RECEIPTS = {
    "all": ReceiptFilter(),
    "open": ReceiptFilter(open=True),
    "open, type pattern": ReceiptFilter(open=True, type="invoice.*"),
    "exact type": ReceiptFilter(type="invoice.paid"),
    "type pattern": ReceiptFilter(type="invoice.*"),
}


@pytest.mark.parametrize("wanted", RECEIPTS.values(), ids=RECEIPTS)
async def test_a_page_of_receipts_costs_as_many_blocks_among_many(
    small: Watched, deep: Watched, wanted: ReceiptFilter
) -> None:
    assert await receipts(deep, wanted) <= ALLOWED * await receipts(small, wanted)


async def test_a_page_of_receipts_of_one_consumer_costs_as_many_blocks_among_many(
    small: Watched, deep: Watched
) -> None:
    costs = [await receipts(each, ReceiptFilter(consumer=await first_lane(each))) for each in (deep, small)]
    assert costs[0] <= ALLOWED * costs[1]


@pytest.mark.parametrize("wanted", [ReceiptFilter(), ReceiptFilter(type="invoice.paid"), ReceiptFilter(open=False)])
@pytest.mark.parametrize("days", [3, 15, 28])
async def test_a_page_from_weeks_ago_costs_as_many_blocks_as_the_first(
    deep: Watched, wanted: ReceiptFilter, days: float
) -> None:
    first = await receipts(deep, replace(wanted, open=None))
    assert await receipts(deep, wanted, days) <= ALLOWED * first


async def dead_letters(watched: Watched, wanted: DeadLetterFilter) -> int:
    """Return the blocks for a page of dead letters."""
    page = await DeadLetters(watched.world.database).list(TENANT, wanted, limit=PAGE)
    assert len(page.items) == PAGE
    return watched.blocks


@pytest.mark.parametrize("wanted", [DeadLetterFilter(), DeadLetterFilter(reason=DeadReason.EXHAUSTED)])
async def test_a_page_of_dead_letters_costs_as_many_blocks_among_many(
    small: Watched, deep: Watched, wanted: DeadLetterFilter
) -> None:
    assert await dead_letters(deep, wanted) <= ALLOWED * await dead_letters(small, wanted)


@pytest.mark.parametrize("status", [None, DeliveryStatus.PENDING])
async def test_a_page_of_an_endpoints_deliveries_costs_as_many_blocks_among_many(
    small: Watched, deep: Watched, status: DeliveryStatus | None
) -> None:
    costs = []
    for watched in (deep, small):
        endpoint = await watched.world.value("select id from endpoints order by id limit 1")
        watched.told.clear()
        page = await History(watched.world.database).deliveries(TENANT, endpoint, status=status, limit=PAGE)
        assert len(page.items) == PAGE
        costs.append(watched.blocks)
    assert costs[0] <= ALLOWED * costs[1]


async def test_a_page_of_endpoints_costs_what_its_rows_do_and_not_what_there_are(wide: Watched) -> None:
    """The small database has less than a page of endpoints, so compare page sizes. Each row costs one state lookup."""
    costs = []
    for rows in (5, PAGE):
        assert len(await wide.world.endpoints.list(TENANT, limit=rows)) == rows
        costs.append(wide.blocks / rows)
    assert costs[1] <= costs[0]


async def test_a_receipt_with_its_attempts_costs_as_many_blocks_among_many_days(small: Watched, deep: Watched) -> None:
    costs = []
    for watched in (deep, small):
        claimed = (await watched.world.claim(batch=1)).deliveries[0]
        await watched.world.record(attempt(claimed))
        watched.told.clear()
        view = await watched.world.receipts.get(TENANT, claimed.receipt_id)
        assert view is not None
        assert len(await watched.world.receipts.attempts(view.deliveries[0])) == 1
        costs.append(watched.blocks)
    assert costs[0] <= ALLOWED * costs[1]
