"""A search returns what a plain scan would, whole words first, and takes turns with other tenants' searches."""

import asyncio
import itertools
import json
import random
from datetime import UTC, datetime, timedelta
from urllib.parse import quote, quote_plus, urlencode

import pytest

from relay.domain.auth.tenants import AllTenants
from relay.domain.events.subject import subject_digest
from relay.domain.search.words import INDEXED_BYTES
from relay.store.db.database import Database
from relay.store.db.filters import ReceiptFilter
from relay.store.journal.payload_memory import LARGE_BYTES, turn
from relay.store.receipts.listing import HistoryReader
from relay.store.search.events import EventSearch, SearchLimits, SearchPosition
from relay.store.search.matcher import Query
from relay.web.outages import outage_problem
from tests.store.harness import TENANT
from tests.store.search.support import (
    SMALL,
    START,
    add_customers,
    build_index,
    each_page,
    event_at,
    pages,
    receipt_at,
    store,
)
from tests.support.variants import slow_after

FORM = "application/x-www-form-urlencoded"
VALUES = [
    *("Müller", "MÜLLER", "José", "東京都", "Привет", "🎉party", "ada@example.com", "ADA@Example.com", "a+b@c.de"),
    *('say "hi"', "one\ntwo", "C:\\new\\u0041", "50%", "a_b", "ord_1042", "two words", 1042, 10425, 303, -1.5),
]


def random_event(rng, second, tenants):
    document = {"status": "paid", "a": rng.choice(VALUES), "b": rng.choice(VALUES)}
    content_type, payload = rng.choice(
        [
            ("application/json", json.dumps(document).encode()),
            ("application/json", json.dumps(document, ensure_ascii=False).encode()),
            (FORM, urlencode(document).encode()),
            ("application/octet-stream", rng.randbytes(40) + str(document["a"]).encode()),
        ]
    )
    subject = subject_digest(rng.choice(["1042", "user-1", "user-2", "user-3"]))
    return event_at(second, payload, rng.choice(tenants), content_type=content_type, subject_digest=subject)


def contains(envelope, text):
    spellings = [text, json.dumps(text)[1:-1], json.dumps(text, ensure_ascii=False)[1:-1]]
    if envelope.content_type == FORM:
        spellings += [quote_plus(text), quote(text, safe="")]
    if text in envelope.event_id or (text in ("1042", "user-1") and envelope.subject_digest == subject_digest(text)):
        return True
    return any(each.encode().lower() in envelope.payload.lower() for each in spellings)


@pytest.mark.parametrize("seed", slow_after(1, range(6)))
async def test_search_agrees_with_a_plain_scan(harness, seed):
    rng = random.Random(seed)
    own = [TENANT, *await add_customers(harness, 11)]
    await harness.add_tenant("acct_other", 6)
    events = [random_event(rng, second, [*own, "acct_other", *[own[1]] * 4]) for second in range(120)]
    await store(harness, *events)
    for seconds in (75, 135):  # The index grows in both directions, and omits the newest and oldest events.
        await build_index(harness, 20, START + timedelta(seconds=seconds))
    scopes = [(AllTenants(TENANT), own), (AllTenants(None), [*own, "acct_other"]), (own[1], own[1:2])]
    for text in [*map(str, VALUES), "paid", "ül", "04", "example", "\\", "_", "%", "#1", "user-1", "absent"]:
        tenant, visible = rng.choice(scopes)
        limits = SearchLimits(rng.choice([0, 600]), (2, 15), rng.choice([700, 10**6]))
        first, end = rng.choice([(0, 120), (0, 120), (13, 97)])
        filters = {"since": START + timedelta(seconds=first), "until": START + timedelta(seconds=end)}
        filters["type"] = rng.choice([None, None, "invoice.paid"])
        found = await pages(harness, text, tenant, limits=limits, limit=rng.choice([3, 50]), **filters)
        envelopes = [each.envelope for each in events[first:end] if each.envelope.tenant in visible]
        expected = [
            each.event_id
            for each in envelopes
            if any(contains(each, case) for case in (text, text.lower(), text.upper()))
        ]
        assert sorted(each for page in found for each in page) == sorted(expected), text


@pytest.mark.parametrize("is_indexed", [True, False])
async def test_exact_matches_and_whole_words_do_not_wait_for_partial_ones(harness, is_indexed):
    await store(
        harness,
        event_at(0),
        event_at(1, event_id="1042"),
        event_at(2, subject_digest=subject_digest("1042")),
        event_at(3, b"ord_1042"),
        event_at(4, b"10425"),
        *map(event_at, range(5, 12)),
    )
    if is_indexed:
        await build_index(harness)
    assert await pages(harness, "1042", receipt=receipt_at(0)) == [["#3", "#2", "1042", "#0"], ["#4"]]


async def test_text_is_found_as_common_json_encoders_write_it(harness):
    php, go = rb"\u00e9\/?a=b&c+d", r"é/?a=b\u0026c+d".encode()
    gson, dotnet = r"é/?a\u003db\u0026c+d".encode(), rb"\u00E9/?a=b\u0026c\u002Bd"
    await store(harness, *(event_at(n, each) for n, each in enumerate((php, go, gson, dotnet))))
    assert await pages(harness, "é/?a=b&c+d", limits=SearchLimits()) == [["#3", "#2", "#1", "#0"]]


async def test_frequent_matches_come_newest_first(harness):
    await store(harness, *(event_at(n, b"paid" if n % 2 else b"unpaid") for n in range(6)))
    assert await pages(harness, "paid", limit=2) == [["#5", "#4"], ["#3", "#2"], ["#1", "#0"]]


async def test_each_match_appears_once_while_the_index_comes_and_goes(harness):
    await store(harness, *(event_at(n, [b"paid", b"unpaid", b"{}"][n % 3]) for n in range(15)))
    found = []
    async for page in each_page(harness, "paid", limits=SearchLimits(0, (2,))):
        found += page
        if not await harness.sql("delete from search_blocks returning true"):
            await build_index(harness, 2)
    assert sorted(found) == sorted(f"#{n}" for n in range(15) if n % 3 < 2)


@pytest.mark.parametrize("delay", [0, 60], ids=["stalled commit", "late insert"])
async def test_event_that_commits_after_its_block_was_built_is_found(harness, delay):
    await store(harness, *(event_at(n, b"needle" if n == 6 else b"{}") for n in range(12)))
    await build_index(harness)
    await store(harness, event_at(1.5, b"needle"), delay=delay)
    assert await pages(harness, "needle") == [["#6"], ["#1.5"]]


@pytest.mark.parametrize("is_rebuilt", [False, True], ids=["truncated", "rebuilt"])
@pytest.mark.parametrize(("delay", "others"), [(60, ["#6"]), (0, [])], ids=["late insert", "stalled commit"])
async def test_late_event_appears_once_if_the_index_is_replaced_between_pages(harness, is_rebuilt, delay, others):
    await store(harness, *(event_at(n, b"needle" if f"#{n}" in others else b"{}") for n in range(12)))
    for replaced_after in itertools.count():
        await harness.sql("delete from search_blocks")
        await build_index(harness)
        await store(harness, event_at(1.5, b"needle"), delay=delay)
        found = []
        async for page in each_page(harness, "needle", limits=SearchLimits(0, (3,))):
            if len(found) == replaced_after:
                await harness.sql("delete from search_blocks")
                if is_rebuilt:
                    await build_index(harness)
            found.append(page)
        assert sorted(itertools.chain(*found)) == ["#1.5", *others], replaced_after
        if replaced_after >= len(found):
            break
        await harness.sql("delete from journal where receipt_id = $1", receipt_at(1.5))
        await harness.sql("delete from receipts where id = $1", receipt_at(1.5))


async def test_stalled_append_is_found_among_other_words_if_the_index_is_rebuilt_between_pages(harness):
    now = int((datetime.now(UTC) - START).total_seconds())
    await store(harness, *(event_at(now + n, b"needle" if n == 4 else b"{}") for n in range(-3, 9)))
    async with asyncio.TaskGroup() as tasks, harness.database.transaction() as blocker:
        await blocker.execute("lock table journal in share mode")
        await harness.until_blocked(tasks.create_task(harness.append(event_at(now - 0.5, b"needle"))))
        await build_index(harness)
    found = []
    async for page in each_page(harness, "needle"):
        found += page
        await harness.sql("delete from search_blocks")
        await build_index(harness)
    assert found == [f"#{now + 4}", f"#{now - 0.5}"]


async def test_large_payloads_keep_their_place_among_small_ones(harness):
    await store(harness, *(event_at(n, b"paid".ljust(LARGE_BYTES + 1 if n in (1, 5) else 0)) for n in range(6)))
    found = await pages(harness, "paid", limits=SearchLimits(600), limit=2)
    assert found == [["#5", "#4"], ["#3", "#2"], ["#1", "#0"]]


async def test_search_that_waits_for_memory_delays_no_other(harness):
    large, small = await add_customers(harness, 2)
    await store(harness, event_at(0, b"paid".ljust(LARGE_BYTES + 1), large), event_at(1, b"paid", small))
    search = EventSearch(harness.database)

    async def look(tenant):
        page = await search.page(Query(tenant, "paid", ReceiptFilter()), SearchPosition(), limit=5, deliveries=0)
        return [each.event_id for each, _ in page.items]

    async with asyncio.TaskGroup() as tasks, turn(TENANT, 1 << 50):
        waiting = tasks.create_task(look(large))
        assert await tasks.create_task(look(small)) == ["#1"]
        assert not waiting.done()
    assert waiting.result() == ["#0"]


async def test_text_that_spans_two_parts_of_a_large_payload_is_found(harness):
    await store(harness, event_at(0, b"needle".rjust(9 * INDEXED_BYTES + 3, b"\xff")), *map(event_at, range(1, 8)))
    await build_index(harness)
    assert await pages(harness, "needle") == [["#0"]]


async def test_event_that_is_erased_during_a_search_is_not_returned(harness):
    await store(harness, *map(event_at, range(5)), event_at(5, b"needle"))
    async with harness.database.transaction() as connection:
        await connection.execute("lock table search_blocks")
        searching = asyncio.create_task(pages(harness, "needle"))
        await harness.until_blocked(searching)
        await connection.execute("select erase_events($1)", [receipt_at(5)])
    assert not any(await searching)


async def test_search_that_gets_no_turn_is_rejected_as_overloaded(harness):
    search = EventSearch(harness.database, SearchLimits(wait_seconds=0))
    query = Query(TENANT, "absent", ReceiptFilter())
    both = (search.page(query, SearchPosition(), limit=1, deliveries=0) for _ in range(2))
    first, second = await asyncio.gather(*both, return_exceptions=True)
    assert first.next is None
    assert outage_problem(second).code == "overloaded"


async def test_void_event_is_not_found(harness):
    await store(harness, event_at(0, b"needle"), event_at(1, b"needle"))
    await harness.sql("update receipts set void_at = now(), unrouted_at = null where id = $1", receipt_at(1))
    assert await pages(harness, "needle", limit=1) == [["#0"]]


async def test_many_searches_leave_a_connection_free_and_let_another_tenant_pass(harness, database_dsn):
    noisy, quiet = await add_customers(harness, 2)
    await store(harness, *(event_at(n, tenant=noisy) for n in range(4)))
    pool = await Database.connect(database_dsn, name="searches", size=2)
    search, finished = EventSearch(pool, SMALL), []

    async def look(tenant):
        await search.page(Query(tenant, "absent", ReceiptFilter()), SearchPosition(), limit=5, deliveries=0)
        finished.append(tenant)

    try:
        async with asyncio.TaskGroup() as tasks, harness.database.transaction() as blocker:
            await blocker.execute("lock table search_blocks")
            searches = [tasks.create_task(look(noisy)) for _ in range(8)]
            await harness.until_blocked(searches[0])
            await store(harness, event_at(5, tenant=quiet))
            assert len((await HistoryReader(pool).receipts(quiet, ReceiptFilter(), limit=5)).items) == 1
            tasks.create_task(look(quiet))
    finally:
        await pool.close()
    assert finished[0] == quiet
