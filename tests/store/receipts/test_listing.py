"""Listing receipts and deliveries: no gaps or duplicates, even during concurrent changes."""

from collections.abc import Awaitable, Callable, Sequence
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from itertools import cycle, islice
from uuid import UUID

import pytest

from relay.domain import ids
from relay.domain.delivery.lifecycle import DeadReason, DeliveryStatus, DeliveryTransition
from relay.domain.endpoints.config import EndpointConfig
from relay.store.db import filters
from relay.store.db.filters import ReceiptFilter, UnknownConsumer
from relay.store.db.paging import Page, scan_page
from relay.store.receipts.listing import MAX_DELIVERIES, NEWEST, HistoryReader
from tests.store.harness import TENANT, Harness, attempt, event, new_id, with_event_id, with_type

OTHER = "acct_other"
TYPES = ("invoice.paid", "invoice.paid.late", "user.added", "invoice")


@pytest.fixture
def history(harness: Harness) -> HistoryReader:
    return HistoryReader(harness.database)


async def read_receipts(
    history: HistoryReader,
    criteria: ReceiptFilter,
    *,
    limit: int = 7,
    tenant: str = TENANT,
    between: Callable[[], Awaitable[None]] | None = None,
) -> list[UUID]:
    """Read every page of the list, calling `between` after each one."""
    listed: list[UUID] = []
    cursor: UUID | None = NEWEST
    while cursor is not None:
        page = await history.receipts(tenant, criteria, before=cursor, limit=limit)
        assert len(page.items) <= limit
        listed.extend(view.id for view in page.items)
        cursor = page.next
        if between is not None:
            await between()
    return listed


@pytest.fixture
async def many_receipts(harness: Harness) -> list[UUID]:
    """Append more receipts than the first scan window holds, all in one millisecond.

    Their types and fan-outs vary, and every tenth one is unrouted.
    """
    one, two = [await harness.add_endpoint(EndpointConfig(name=n, url="http://h/", max_in_flight=9999)) for n in "ab"]
    timestamp = new_id().int >> 80
    routes: Sequence[tuple[UUID, ...]] = [(one,), (one, two), (two,)] * 3 + [()]
    events = [
        with_type(event(to=to, receipt=new_id(unix_ms=timestamp)), event_type)
        for to, event_type in islice(zip(cycle(routes), cycle(TYPES), strict=False), 260)
    ]
    await harness.append(*events)
    return sorted((each.envelope.receipt_id for each in events), reverse=True)


FILTERS = [
    ReceiptFilter(),
    ReceiptFilter(type="*"),
    ReceiptFilter(open=True),
    ReceiptFilter(open=True, type="invoice.*"),
    ReceiptFilter(open=True, consumer="b"),
    ReceiptFilter(open=True, type="user.added"),
    ReceiptFilter(type="user.added"),
    ReceiptFilter(type="invoice.*"),
    ReceiptFilter(consumer="a"),
    ReceiptFilter(consumer="a", type="invoice.*"),
    ReceiptFilter(consumer="b", type="invoice"),
]

each_filter = pytest.mark.parametrize(
    "wanted",
    [FILTERS[0], FILTERS[4], *(pytest.param(each, marks=pytest.mark.slow) for each in FILTERS[1:4] + FILTERS[5:])],
    ids=lambda each: str(each).removeprefix("ReceiptFilter"),
)


async def expected(world: Harness, criteria: ReceiptFilter, tenant: str = TENANT) -> list[UUID]:
    """Compute the expected list with a naive query."""
    rows = await world.sql(
        "select r.id from receipts r where r.tenant = $1 and ($2::boolean is null or (r.outcome is null) = $2)"
        " and ($3::text is null or r.type = $3 or $3 = '*'"
        "      or ($3 like '%.*' and starts_with(r.type, rtrim($3, '*'))))"
        " and ($4::text is null or exists (select from deliveries d join endpoints e on e.id = d.endpoint_id"
        "                                  where d.receipt_id = r.id and e.name = $4))"
        " order by r.id desc",
        tenant, criteria.open, criteria.type, criteria.consumer,
    )  # fmt: skip
    return [row[0] for row in rows]


async def test_paging_returns_each_receipt_once_newest_first(
    harness: Harness, history: HistoryReader, many_receipts: list[UUID]
) -> None:
    for criteria in FILTERS:
        assert await read_receipts(history, criteria, limit=17) == await expected(harness, criteria) != [], criteria


@each_filter
async def test_paging_is_stable_during_concurrent_changes(
    harness: Harness, history: HistoryReader, many_receipts: list[UUID], wanted: ReceiptFilter
) -> None:
    before = await expected(harness, wanted)
    endpoints = [row[0] for row in await harness.sql("select id from endpoints order by name")]

    async def churn() -> None:
        """Append events in the same millisecond, and ack, retry and dead-letter some deliveries."""
        timestamp = ids.unix_ms(many_receipts[0])
        await harness.append(*(event(to=endpoints, receipt=new_id(unix_ms=timestamp)) for _ in range(3)), event())
        transitions = cycle(
            (DeliveryTransition.ACK, DeliveryTransition.ACK, DeliveryTransition.RETRY, DeliveryTransition.DEAD_LETTER)
        )
        claimed = (await harness.claim(batch=20)).deliveries
        await harness.record(
            *(
                attempt(
                    each,
                    transition,
                    dead=DeadReason.EXHAUSTED if transition is DeliveryTransition.DEAD_LETTER else None,
                )
                for each, transition in zip(claimed, transitions, strict=False)
            )
        )

    listed = await read_receipts(history, wanted, limit=20, between=churn)
    stable = set(before) & set(await expected(harness, wanted))
    assert len(listed) == len(set(listed))
    assert listed == sorted(listed, reverse=True)
    assert stable - set(listed) == set()
    assert stable != set()


async def test_closed_receipt_is_listed_only_as_closed(harness: Harness, history: HistoryReader) -> None:
    await harness.enqueue(2, await harness.add_endpoint())
    done = await harness.claim_one()
    await harness.record(attempt(done))
    assert await read_receipts(history, ReceiptFilter(open=False)) == [done.receipt_id]
    assert done.receipt_id not in await read_receipts(history, ReceiptFilter(open=True))


async def test_receipt_with_dead_letter_is_listed_as_open(harness: Harness, history: HistoryReader) -> None:
    (receipt,) = await harness.enqueue(1, await harness.add_endpoint())
    await harness.record(attempt(await harness.claim_one(), DeliveryTransition.DEAD_LETTER, dead=DeadReason.EXHAUSTED))
    assert await read_receipts(history, ReceiptFilter(open=True)) == [receipt]


async def test_filter_finds_generated_and_supplied_event_ids(harness: Harness, history: HistoryReader) -> None:
    endpoint = await harness.add_endpoint(EndpointConfig(name="a", url="http://h/"))
    own = event(to=(endpoint,))
    twice = [with_event_id(event(to=to), "order-7") for to in ((endpoint,), ())]
    await harness.append(own, *twice)
    newest_first = sorted((each.envelope.receipt_id for each in twice), reverse=True)
    assert await read_receipts(history, ReceiptFilter(event_id=own.envelope.event_id)) == [own.envelope.receipt_id]
    assert await read_receipts(history, ReceiptFilter(event_id="order-7"), limit=1) == newest_first
    assert await read_receipts(history, ReceiptFilter(event_id="order-7", consumer="a")) == [
        twice[0].envelope.receipt_id
    ]
    assert await read_receipts(history, ReceiptFilter(event_id=own.envelope.event_id, open=False)) == []
    assert await read_receipts(history, ReceiptFilter(event_id="order")) == []


async def test_supplied_event_id_in_relays_format_is_found(harness: Harness, history: HistoryReader) -> None:
    """The sender's id has Relay's format and even refers to another receipt."""
    first = event()
    lookalike = with_event_id(event(), first.envelope.event_id)
    await harness.append(first, lookalike)
    both = sorted((first.envelope.receipt_id, lookalike.envelope.receipt_id), reverse=True)
    assert await read_receipts(history, ReceiptFilter(event_id=first.envelope.event_id), limit=1) == both


async def test_since_is_inclusive_and_until_is_exclusive(harness: Harness, history: HistoryReader) -> None:
    moments = [1_700_000_000_000 + step for step in (-1, 0, 1, 2)]
    receipts = [new_id(unix_ms=timestamp) for timestamp in moments]
    await harness.append(*(event(receipt=receipt) for receipt in receipts))
    since = datetime.fromtimestamp(1_700_000_000, UTC)
    criteria = ReceiptFilter(since=since, until=since + timedelta(milliseconds=2))
    for each in (criteria, replace(criteria, open=True), replace(criteria, type="invoice.paid")):
        assert await read_receipts(history, each) == [receipts[2], receipts[1]]
    assert await read_receipts(history, replace(criteria, until=since)) == []


async def test_reused_name_matches_live_and_all_removed_endpoints(harness: Harness) -> None:
    endpoints = []
    for last in [False] * 100 + [True]:
        endpoints.append(await harness.add_endpoint(EndpointConfig(name="ledger", url="http://h/")))
        if not last:
            await harness.endpoints.remove(TENANT, endpoints[-1])
    async with harness.database.connection() as connection:
        assert await filters.endpoints_named(connection, TENANT, "ledger") == endpoints[::-1]


async def test_removed_endpoints_name_still_finds_its_receipts(harness: Harness, history: HistoryReader) -> None:
    config = EndpointConfig(name="ledger", url="http://h/")
    old = await harness.add_endpoint(config)
    before = await harness.enqueue(2, old)
    await harness.endpoints.remove(TENANT, old)
    after = await harness.enqueue(2, await harness.add_endpoint(config))
    assert await read_receipts(history, ReceiptFilter(consumer="ledger"), limit=1) == sorted(before + after)[::-1]


async def test_unknown_endpoint_name_is_rejected(harness: Harness, history: HistoryReader) -> None:
    await harness.add_tenant(OTHER, 1)
    await harness.add_endpoint(EndpointConfig(name="theirs", url="http://h/"), tenant=OTHER)
    with pytest.raises(UnknownConsumer, match="theirs"):
        await history.receipts(TENANT, ReceiptFilter(consumer="theirs"), limit=5)


async def test_list_excludes_other_tenants(harness: Harness, history: HistoryReader, many_receipts: list[UUID]) -> None:
    await harness.add_tenant(OTHER, 1)
    config = EndpointConfig(name="a", url="http://h/")
    endpoints = [await harness.add_endpoint(replace(config, name=name), tenant=OTHER) for name in ("a", "b")]
    timestamp = ids.unix_ms(many_receipts[0])
    events = [
        with_type(event(to=to, receipt=new_id(unix_ms=timestamp), tenant=OTHER, partition=1), event_type)
        for to in (endpoints, endpoints[:1], ())
        for event_type in TYPES
    ]
    await harness.append(*events)
    theirs = {each.envelope.receipt_id for each in events}
    for criteria in FILTERS:
        assert theirs.isdisjoint(await read_receipts(history, criteria, limit=100)), criteria
        mine = await read_receipts(history, criteria, limit=5, tenant=OTHER)
        assert mine == await expected(harness, criteria, OTHER), criteria
        assert set(mine) <= theirs, criteria


async def test_receipts_sharing_key_range_are_listed_once(harness: Harness, history: HistoryReader) -> None:
    endpoint = await harness.add_endpoint(EndpointConfig(name="a", url="http://h/"))
    first = new_id()
    pair = [first, ids.delivery_id(first, b"\x80\x00\x00\x00")]
    await harness.append(*(event(receipt=receipt) for receipt in pair))
    for receipt, own in zip(pair, (b"\xff\x00\x00\x00", b"\x00\x00\x00\x01"), strict=True):
        await harness.sql(
            "insert into deliveries (id, receipt_id, endpoint_id, tenant, journal_day, due_at)"
            " values ($1, $2, $3, $4, current_date, now())",
            ids.delivery_id(first, own), receipt, endpoint, TENANT,
        )  # fmt: skip
    await harness.sql("update receipts set expected = 1, unrouted_at = null, reason = null")
    newest_first = sorted(pair, reverse=True)
    for criteria in (ReceiptFilter(open=True), ReceiptFilter(consumer="a"), ReceiptFilter()):
        assert await read_receipts(history, criteria, limit=1) == newest_first


async def test_listed_receipt_has_first_deliveries_and_total(harness: Harness, history: HistoryReader) -> None:
    endpoints = await harness.add_endpoints(MAX_DELIVERIES + 5)
    (receipt,) = await harness.enqueue(1, *endpoints)
    (listed,) = (await history.receipts(TENANT, ReceiptFilter(), limit=10)).items
    full = await harness.receipts.get(TENANT, receipt)
    assert full is not None
    assert len(listed.deliveries) == MAX_DELIVERIES
    assert listed.expected == full.expected == len(full.deliveries) == MAX_DELIVERIES + 5
    assert replace(full, deliveries=full.deliveries[:MAX_DELIVERIES], evidence=None) == listed


async def test_listed_receipt_matches_detail_view(
    harness: Harness, history: HistoryReader, many_receipts: list[UUID]
) -> None:
    page = await history.receipts(TENANT, ReceiptFilter(), limit=20)
    assert list(page.items) == [
        replace(await harness.receipts.get(TENANT, each.id), evidence=None) for each in page.items
    ]


async def test_scan_limit_returns_short_page_with_cursor() -> None:
    """Only the last of 100,000 rows matches."""
    calls: list[tuple[int, int]] = []

    async def scan(before: int, window: int, limit: int) -> tuple[int | None, Sequence[int]]:
        calls.append((before, window))
        floor = before - window
        return (floor, ()) if floor > 0 else (None, (0,))

    first = await scan_page(scan, 100_000, 10, windows=(200, 1_000, 5_000))
    assert first == Page((), 93_800)
    assert calls == [(100_000, 200), (99_800, 1_000), (98_800, 5_000)]
    page = first
    while page.next is not None:
        page = await scan_page(scan, page.next, 10, windows=(200, 1_000, 5_000))
    assert page == Page((0,), None)


async def test_last_page_has_no_cursor(harness: Harness, history: HistoryReader) -> None:
    await harness.enqueue(10, await harness.add_endpoint())
    first = await history.receipts(TENANT, ReceiptFilter(), limit=5)
    assert first.next == first.items[-1].id
    assert (await history.receipts(TENANT, ReceiptFilter(), before=first.next, limit=5)).next is None


async def read_deliveries(
    history: HistoryReader,
    endpoint: UUID,
    status: DeliveryStatus | None,
    between: Callable[[], Awaitable[None]] | None = None,
) -> list[UUID]:
    listed: list[UUID] = []
    cursor: UUID | None = NEWEST
    while cursor is not None:
        page = await history.deliveries(TENANT, endpoint, status=status, before=cursor, limit=10)
        listed.extend(view.id for view in page.items)
        cursor = page.next
        if between is not None:
            await between()
    return listed


STATUSES = [None, DeliveryStatus.PENDING, DeliveryStatus.IN_FLIGHT, DeliveryStatus.DELIVERED, DeliveryStatus.DEAD]


async def progress(world: Harness, number: int) -> None:
    """Claim deliveries. Of every five, ack one, retry one, dead-letter one and leave two in flight."""
    claimed = (await world.claim(batch=number)).deliveries
    transitions = (DeliveryTransition.ACK, DeliveryTransition.RETRY, DeliveryTransition.DEAD_LETTER, None, None)
    await world.record(
        *(
            attempt(
                each,
                transition,
                delay=3600.0,
                dead=DeadReason.EXHAUSTED if transition is DeliveryTransition.DEAD_LETTER else None,
            )
            for each, transition in zip(claimed, cycle(transitions), strict=False)
            if transition is not None
        )
    )


@pytest.mark.parametrize("status", STATUSES)
async def test_delivery_paging_is_stable_during_concurrent_changes(
    harness: Harness, history: HistoryReader, status: DeliveryStatus | None
) -> None:
    """The sort key is immutable, so pages neither repeat nor skip rows."""
    endpoint, other = await harness.add_endpoints(2)
    timestamp = new_id().int >> 80
    await harness.append(*(event(to=(endpoint, other), receipt=new_id(unix_ms=timestamp)) for _ in range(100)))
    await progress(harness, 120)

    async def current_ids() -> set[UUID]:
        rows = await harness.sql(
            "select id from deliveries where endpoint_id = $1 and ($2::text is null or status::text = $2)",
            endpoint,
            status,
        )
        return {row[0] for row in rows}

    async def churn() -> None:
        await harness.append(*(event(to=(endpoint,), receipt=new_id(unix_ms=timestamp)) for _ in range(2)))
        await progress(harness, 8)

    before = await current_ids()
    listed = await read_deliveries(history, endpoint, status, churn)
    stable = before & await current_ids()
    assert len(listed) == len(set(listed))
    assert stable - set(listed) == set()
    assert stable != set()


async def test_delivery_list_excludes_other_tenants(harness: Harness, history: HistoryReader) -> None:
    await harness.add_tenant(OTHER, 1)
    endpoint = await harness.add_endpoint(tenant=OTHER)
    await harness.append(event(to=(endpoint,), tenant=OTHER, partition=1))
    assert await history.deliveries(TENANT, endpoint, limit=10) == Page((), None)
    assert len((await history.deliveries(OTHER, endpoint, limit=10)).items) == 1


async def test_void_deliveries_are_not_listed(harness: Harness, history: HistoryReader) -> None:
    endpoint = await harness.add_endpoint()
    await harness.enqueue(1, endpoint)
    await harness.sql("update deliveries set status = 'void'")
    assert await history.deliveries(TENANT, endpoint, limit=10) == Page((), None)


async def test_closed_among_returns_only_closed_receipts(harness: Harness) -> None:
    open_ones = await harness.enqueue(3, await harness.add_endpoint())
    done = await harness.claim_one()
    await harness.record(attempt(done))
    assert await harness.receipts.closed_among([*open_ones, new_id()]) == {done.receipt_id}


async def test_event_id_is_not_found_in_a_tenant_with_the_same_hash(harness: Harness) -> None:
    endpoint = await harness.add_endpoint(EndpointConfig(name="a", url="http://h/"))
    stored = with_event_id(event(to=(endpoint,)), "order-7")
    await harness.append(stored)
    owner, other = await harness.value(
        "select array_agg(name) from (select 'acct_' || n as name from generate_series(1, 300000) n) t "
        "group by hashtext(name) having count(*) = 2 limit 1"
    )
    await harness.sql("update receipts set tenant = $1", owner)
    found = "select receipt_of_event($1, 'order-7')"
    assert await harness.value(found, owner) == stored.envelope.receipt_id
    assert await harness.value(found, other) is None
