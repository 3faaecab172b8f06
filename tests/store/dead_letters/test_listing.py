"""Listing dead letters: paging without gaps or duplicates, filters, and groups."""

from collections import Counter
from collections.abc import Awaitable, Callable
from datetime import UTC, datetime, timedelta
from itertools import cycle, islice, product
from uuid import UUID

import pytest

from relay.domain.delivery.lifecycle import DeadReason, DeliveryTransition
from relay.domain.endpoints.config import EndpointConfig
from relay.store.db.filters import DeadLetterFilter, UnknownConsumer
from relay.store.dead_letters.listing import DEAD_NEWEST, DeadLetter, DeadLetterCursor, DeadLetters
from tests.store.harness import TENANT, Harness, attempt, event, new_id, with_type

OTHER = "acct_other"
TYPES = ("invoice.paid", "invoice.paid.late", "user.added", "invoice")
REASONS = (DeadReason.EXHAUSTED, DeadReason.REFUSED, DeadReason.PERMANENT_FAILURE)


@pytest.fixture
def store(harness: Harness) -> DeadLetters:
    return DeadLetters(harness.database)


async def read_all(
    store: DeadLetters,
    criteria: DeadLetterFilter,
    *,
    limit: int = 9,
    tenant: str = TENANT,
    between: Callable[[], Awaitable[None]] | None = None,
) -> list[DeadLetter]:
    """Read every page of the list, calling `between` after each one."""
    items: list[DeadLetter] = []
    cursor: DeadLetterCursor | None = DEAD_NEWEST
    while cursor is not None:
        page = await store.list(tenant, criteria, before=cursor, limit=limit)
        assert len(page.items) <= limit
        items.extend(page.items)
        cursor = page.next
        if between is not None:
            await between()
    return items


async def dead_letter(world: Harness, number: int) -> None:
    """Dead-letter `number` deliveries, cycling through the reasons for each endpoint and type."""
    claimed = sorted((await world.claim(batch=number)).deliveries, key=lambda each: (each.endpoint_id, each.type))
    await world.record(
        *(
            attempt(each, DeliveryTransition.DEAD_LETTER, dead=reason, reason="server_error")
            for each, reason in zip(claimed, cycle(REASONS), strict=False)
        )
    )


async def add_dead_letters(world: Harness, number: int, *, tenant: str = TENANT, partition: int = 6) -> None:
    """Create dead letters with the same timestamp for two endpoints. Every fifth one is unrouted."""
    endpoints = [
        await world.add_endpoint(EndpointConfig(name=name, url="http://h/", max_in_flight=9999), tenant=tenant)
        for name in ("a", "b")
    ]
    routes = cycle([(endpoints[0],), (endpoints[1],), (endpoints[0],), (endpoints[1],), ()])
    await world.append(
        *(
            with_type(event(to=to, tenant=tenant, partition=partition), event_type)
            for to, event_type in islice(zip(routes, cycle(TYPES), strict=False), number)
        )
    )
    await dead_letter(world, number)
    # The append and the record have different timestamps, so align them.
    await world.sql("update deliveries set dead_at = '2026-09-14T09:41:07.214159Z' where tenant = $1", tenant)
    await world.sql(
        "update receipts set unrouted_at = '2026-09-14T09:41:07.214159Z' where tenant = $1 and expected = 0", tenant
    )


@pytest.fixture
async def many_dead_letters(harness: Harness) -> None:
    """Create more dead letters than the first scan window holds."""
    await add_dead_letters(harness, 300)


FILTERS = [
    DeadLetterFilter(),
    DeadLetterFilter(type="invoice.*"),
    DeadLetterFilter(type="user.added"),
    DeadLetterFilter(reason=DeadReason.REFUSED),
    DeadLetterFilter(reason=DeadReason.REFUSED, type="user.added"),
    DeadLetterFilter(reason=DeadReason.NO_ROUTE),
    DeadLetterFilter(reason=DeadReason.NO_ROUTE, type="invoice.*"),
    DeadLetterFilter(consumer="a"),
    DeadLetterFilter(consumer="b", reason=DeadReason.EXHAUSTED),
    DeadLetterFilter(consumer="a", type="user.*"),
    DeadLetterFilter(since=datetime(2026, 9, 14, 9, 41, 7, 214_159, tzinfo=UTC)),
    DeadLetterFilter(until=datetime(2026, 9, 14, 9, 41, 7, 214_160, tzinfo=UTC), type="invoice.*"),
]


async def expected(world: Harness, criteria: DeadLetterFilter, tenant: str = TENANT) -> list[UUID]:
    """Compute the expected list with a naive query."""
    rows = await world.sql(
        "with letters as ("
        "  select d.dead_at, d.id, r.type, d.dead_reason::text as reason, e.name from deliveries d"
        "  join receipts r on r.id = d.receipt_id join endpoints e on e.id = d.endpoint_id"
        "  where d.status = 'dead' and d.discarded_at is null and d.tenant = $1"
        "  union all select unrouted_at, id, type, 'no_route', null from receipts where unrouted_at is not null"
        "  and tenant = $1)"
        " select l.id from letters l where ($2::text is null or l.name = $2) and ($3::text is null or l.reason = $3)"
        " and ($4::text is null or l.type = $4 or ($4 like '%.*' and starts_with(l.type, rtrim($4, '*'))))"
        " and ($5::timestamptz is null or l.dead_at >= $5) and ($6::timestamptz is null or l.dead_at < $6)"
        " order by l.dead_at desc, l.id desc",
        tenant, criteria.consumer, criteria.reason, criteria.type, criteria.since, criteria.until,
    )  # fmt: skip
    return [row[0] for row in rows]


def ids_of(items: list[DeadLetter]) -> list[UUID]:
    return [each.cursor.id for each in items]


async def test_paging_returns_each_dead_letter_once_newest_first(
    harness: Harness, store: DeadLetters, many_dead_letters: None
) -> None:
    for criteria in FILTERS:
        assert ids_of(await read_all(store, criteria)) == await expected(harness, criteria) != [], criteria


@pytest.mark.own_database
@pytest.mark.parametrize(
    "criteria", [*FILTERS[:2], *(pytest.param(each, marks=pytest.mark.slow) for each in FILTERS[2:])]
)
async def test_paging_is_stable_during_concurrent_changes(
    harness: Harness, store: DeadLetters, many_dead_letters: None, criteria: DeadLetterFilter
) -> None:
    before = await expected(harness, criteria)
    endpoints = [row[0] for row in await harness.sql("select id from endpoints order by name")]

    async def churn() -> None:
        """Add dead letters with new and old timestamps, discard one, and re-drive another."""
        await harness.append(*(event(to=endpoints) for _ in range(2)), event())
        await dead_letter(harness, 2)
        await harness.sql(
            "update deliveries set dead_at = '2026-09-14T09:41:07.214159Z' where dead_at > '2026-09-15' and id in"
            " (select id from deliveries where status = 'dead' order by dead_at desc limit 1)"
        )
        await harness.sql(
            "update deliveries set discarded_at = now() where id in"
            " (select id from deliveries where status = 'dead' order by attempts, id limit 1)"
        )
        await harness.sql(
            "update deliveries set status = 'pending', dead_reason = null, discarded_at = null where id in"
            " (select id from deliveries where status = 'dead' order by id desc limit 1)"
        )

    items = await read_all(store, criteria, limit=20, between=churn)
    stable = set(before) & set(await expected(harness, criteria))
    assert len(items) == len(set(ids_of(items)))
    assert [each.cursor for each in items] == sorted((each.cursor for each in items), reverse=True)
    assert stable - set(ids_of(items)) == set()
    assert stable != set()


async def test_list_excludes_other_tenants(harness: Harness, store: DeadLetters) -> None:
    await harness.add_tenant(OTHER, 1)
    await add_dead_letters(harness, 60)
    await add_dead_letters(harness, 60, tenant=OTHER, partition=1)
    for tenant, wanted in product((TENANT, OTHER), FILTERS):
        listed = ids_of(await read_all(store, wanted, tenant=tenant))
        assert listed == await expected(harness, wanted, tenant) != [], (tenant, wanted)


async def test_dead_letter_includes_failure_details(harness: Harness, store: DeadLetters) -> None:
    endpoint = await harness.add_endpoint(EndpointConfig(name="ledger", url="http://h/"))
    added = event(to=(endpoint,))
    await harness.append(added)
    claimed = await harness.claim_one()
    record = attempt(claimed, DeliveryTransition.DEAD_LETTER, dead=DeadReason.PERMANENT_FAILURE, reason="not_found")
    await harness.record(record)
    (letter,) = await read_all(store, DeadLetterFilter())
    assert letter == DeadLetter(
        tenant=TENANT,
        receipt_id=added.envelope.receipt_id,
        delivery_id=claimed.id,
        endpoint_id=endpoint,
        consumer="ledger",
        type="invoice.paid",
        event_id=added.envelope.event_id,
        reason=DeadReason.PERMANENT_FAILURE,
        last_error="not_found",
        attempts=1,
        display_url=record.display_url,
        dead_at=await harness.value("select dead_at from deliveries"),
    )


async def test_dead_letter_has_url_of_attempt_that_is_dated_later(harness: Harness, store: DeadLetters) -> None:
    await harness.enqueue(1, await harness.add_endpoint())
    record = attempt(await harness.claim_one(), DeliveryTransition.DEAD_LETTER, dead=DeadReason.PERMANENT_FAILURE)
    await harness.record(record._replace(phases=record.phases._replace(wait_ms=60_000.0)))
    (letter,) = await read_all(store, DeadLetterFilter())
    assert letter.display_url == record.display_url


async def test_unrouted_event_is_dead_letter_without_endpoint(harness: Harness, store: DeadLetters) -> None:
    added = event()
    await harness.append(added)
    (letter,) = await read_all(store, DeadLetterFilter())
    assert (letter.receipt_id, letter.reason) == (added.envelope.receipt_id, DeadReason.NO_ROUTE)
    assert (letter.delivery_id, letter.endpoint_id, letter.consumer, letter.display_url) == (None, None, None, None)
    assert letter.dead_at == await harness.value("select unrouted_at from receipts")


async def test_unattempted_dead_letter_has_no_url(harness: Harness, store: DeadLetters) -> None:
    endpoint = await harness.add_endpoint()
    await harness.enqueue(1, endpoint)
    await harness.endpoints.remove(TENANT, endpoint)
    await harness.queue.dead_letter_removed(batch=10)
    (letter,) = await read_all(store, DeadLetterFilter(reason=DeadReason.ENDPOINT_REMOVED))
    assert (letter.attempts, letter.display_url, letter.consumer) == (0, None, endpoint.hex)


async def test_since_is_inclusive_to_the_microsecond(harness: Harness, store: DeadLetters) -> None:
    await add_dead_letters(harness, 10)
    at = datetime(2026, 9, 14, 9, 41, 7, 214_159, tzinfo=UTC)
    assert len(await read_all(store, DeadLetterFilter(since=at))) == 10
    assert await read_all(store, DeadLetterFilter(since=at + timedelta(microseconds=1))) == []


async def test_until_is_exclusive_to_the_microsecond(harness: Harness, store: DeadLetters) -> None:
    await add_dead_letters(harness, 10)
    at = datetime(2026, 9, 14, 9, 41, 7, 214_159, tzinfo=UTC)
    assert await read_all(store, DeadLetterFilter(until=at)) == []
    assert len(await read_all(store, DeadLetterFilter(until=at + timedelta(microseconds=1)))) == 10


async def test_receipt_filter_supports_paging(harness: Harness, store: DeadLetters) -> None:
    endpoints = [await harness.add_endpoint() for _ in range(5)]
    added = event(to=tuple(endpoints))
    await harness.append(added, event(to=tuple(endpoints)))
    await dead_letter(harness, 10)
    receipt = added.envelope.receipt_id
    items = await read_all(store, DeadLetterFilter(receipt=receipt), limit=2)
    assert {each.receipt_id for each in items} == {receipt}
    assert ids_of(items) == [each for each in await expected(harness, DeadLetterFilter()) if each in set(ids_of(items))]
    assert len(items) == 5
    rejected = await read_all(store, DeadLetterFilter(receipt=receipt, reason=DeadReason.REFUSED))
    assert ids_of(rejected) == [each.cursor.id for each in items if each.reason is DeadReason.REFUSED]


async def test_receipt_filter_finds_unrouted_event(harness: Harness, store: DeadLetters) -> None:
    added = event()
    await harness.append(added, event())
    (letter,) = await read_all(store, DeadLetterFilter(receipt=added.envelope.receipt_id))
    assert letter.reason is DeadReason.NO_ROUTE
    assert await read_all(store, DeadLetterFilter(receipt=added.envelope.receipt_id, reason=DeadReason.REFUSED)) == []


async def test_group_counts_match_list(harness: Harness, store: DeadLetters, many_dead_letters: None) -> None:
    groups = (await store.groups(TENANT, limit=100)).groups
    listed = Counter((each.consumer, each.reason) for each in await read_all(store, DeadLetterFilter(), limit=100))
    assert {(each.consumer, each.reason): each.count for each in groups} == listed
    assert len(groups) == len(listed) == 7
    assert not any(each.more for each in groups)


async def test_group_reports_oldest_and_newest(harness: Harness, store: DeadLetters) -> None:
    await add_dead_letters(harness, 60)
    await harness.sql(
        "update deliveries set dead_at = '2026-01-01'"
        " where id = (select id from deliveries where status = 'dead' order by id limit 1)"
    )
    newest = datetime(2026, 9, 14, 9, 41, 7, 214_159, tzinfo=UTC)
    groups = [each for each in (await store.groups(TENANT, limit=100)).groups if each.endpoint_id]
    assert {each.newest_at for each in groups} == {newest}
    assert sorted({each.oldest_at for each in groups}) == [datetime(2026, 1, 1, tzinfo=UTC), newest]


async def test_group_count_is_capped(harness: Harness) -> None:
    store = DeadLetters(harness.database, max_per_group=3)
    await add_dead_letters(harness, 100)
    groups = (await store.groups(TENANT, limit=100)).groups
    assert {(each.count, each.more) for each in groups} == {(3, True)}


async def test_total_count_is_capped_per_page_of_groups(harness: Harness) -> None:
    store = DeadLetters(harness.database, max_counted=12)
    await add_dead_letters(harness, 100)
    of_endpoints = [each for each in (await store.groups(TENANT, limit=100)).groups if each.endpoint_id]
    assert {(each.count, each.more) for each in of_endpoints} == {(2, True)}


async def test_groups_exclude_other_tenants(harness: Harness, store: DeadLetters) -> None:
    await harness.add_tenant(OTHER, 1)
    await add_dead_letters(harness, 60, tenant=OTHER, partition=1)
    assert (await store.groups(TENANT, limit=100)).groups == ()


async def test_groups_exclude_discarded_and_redriven(harness: Harness, store: DeadLetters) -> None:
    await add_dead_letters(harness, 10)
    await harness.sql(
        "update deliveries set discarded_at = now() where id = (select id from deliveries order by id limit 1)"
    )
    await harness.sql(
        "update deliveries set status = 'pending', dead_reason = null"
        " where id = (select id from deliveries order by id desc limit 1)"
    )
    assert sum(each.count for each in (await store.groups(TENANT, limit=100)).groups) == 8


async def test_unknown_endpoint_name_is_rejected(store: DeadLetters) -> None:
    with pytest.raises(UnknownConsumer, match="missing-name"):
        await store.list(TENANT, DeadLetterFilter(consumer="missing-name"), limit=5)


async def test_cursor_before_oldest_returns_empty_page(harness: Harness, store: DeadLetters) -> None:
    await add_dead_letters(harness, 10)
    cursor = DeadLetterCursor(datetime(2000, 1, 1, tzinfo=UTC), new_id())
    page = await store.list(TENANT, DeadLetterFilter(), before=cursor, limit=5)
    assert (page.items, page.next) == ((), None)
