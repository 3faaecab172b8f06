"""The word index narrows a search to its caller's blocks, and forgets erased events."""

from dataclasses import replace
from zlib import crc32

import pytest

from relay.dispatcher.maintenance.indexer import build_block
from relay.domain.search.words import INDEXED_BYTES
from relay.store.db.errors import StoreBusy
from relay.store.db.migrate import migrations
from relay.store.receipts.listing import NEWEST, OLDEST
from relay.store.search.entries import BlockWords, has_word, hash_word, owner_key
from relay.store.search.index import IdRange, WordIndex, likely_ranges
from tests.store.harness import TENANT
from tests.store.search.support import LATER, add_customers, build_index, event_at, pages, receipt_at
from tests.support.runtime import fast_runtime

ADDRESS = b"ada@example.com"


async def likely(harness, word, *owner, count=12, max_bytes=1000):
    """Return the numbers of the events that a search would read first."""
    ranges, end = [], NEWEST
    while end > OLDEST:
        more, end = await likely_ranges(harness.database, [word], owner, IdRange(OLDEST, end), 2, max_bytes)
        ranges += more
    return [n for n in range(count) for each in ranges if each.first <= receipt_at(n) < each.end]


async def is_stored(harness, word):
    bucket, hashed = hash_word(word)
    blocks = await harness.sql("select offsets, entries from search_blocks where entries is not null")
    return any(has_word(None, entries[slice(*offsets[bucket : bucket + 2])], hashed) for offsets, entries in blocks)


@pytest.fixture
async def ada(harness):
    await harness.append(*(event_at(n, ADDRESS if n == 9 else b"word%d" % n) for n in range(12)))
    return [receipt_at(9)]


@pytest.mark.usefixtures("ada")
async def test_indexer_builds_a_block_in_each_round(harness):
    index, runtime = WordIndex(harness.database, 6), replace(fast_runtime(0), now=lambda: LATER)
    assert [(await build_block(index, runtime)).handled for _ in range(3)] == [1, 1, 0]
    assert await likely(harness, ADDRESS) == list(range(6, 12))


async def test_only_the_callers_words_select_a_block(harness):
    user, neighbor = await add_customers(harness, 2)
    await harness.append(*(event_at(n, ADDRESS, user) if n == 5 else event_at(n, tenant=neighbor) for n in range(12)))
    await build_index(harness)
    for owner in ([], [TENANT], [TENANT, user]):
        assert await likely(harness, ADDRESS, *owner) == [4, 5, 6, 7]
    for owner in (["acct_other"], [TENANT, neighbor], [TENANT, TENANT]):
        assert await likely(harness, ADDRESS, *owner) == []


async def test_word_that_all_other_tenants_use_selects_no_block(harness):
    *others, outsider = await add_customers(harness, 20)
    await harness.add_tenant("acct_other", 6)
    users = [event_at(n, b"paid", each) for n, each in enumerate(others)]
    await harness.append(*users, event_at(19, tenant=outsider), event_at(20, tenant="acct_other"))
    await build_index(harness, 21)
    for owner in ([TENANT, outsider], ["acct_other"], ["acct_other", "acct_other"]):
        assert await likely(harness, b"paid", *owner, count=1) == []
    for owner in ([], [TENANT], *([TENANT, each] for each in others)):
        assert await likely(harness, b"paid", *owner, count=1) == [0]


async def test_only_the_callers_own_collisions_select_a_block(harness):
    assert crc32(b"plumless") == crc32(b"buckeroo")
    user, neighbor = await add_customers(harness, 2)
    await harness.append(event_at(0, b"plumless", user), event_at(1, tenant=neighbor))
    await build_index(harness, 2)
    assert await likely(harness, b"buckeroo", TENANT, user, count=1) == [0]
    assert await likely(harness, b"buckeroo", TENANT, neighbor, count=1) == []


async def test_block_with_more_tenants_than_numbers_keeps_every_word():
    words = BlockWords()
    for n in range(2050):
        await words.add(TENANT, f"acct_{n}", b"word%d" % n)
    block = await words.encode()
    for n in (0, 2047, 2049):
        bucket, hashed = hash_word(b"word%d" % n)
        span = block.tenants.partition(owner_key(f"acct_{n}"))[2][:4]
        assert has_word(span, block.entries[slice(*block.offsets[bucket : bucket + 2])], hashed)


async def test_lookup_continues_after_its_limit_of_bytes(harness):
    await harness.append(*(event_at(n, ADDRESS if n in (1, 9) else b"{}") for n in range(12)))
    await build_index(harness)
    assert await likely(harness, ADDRESS, max_bytes=1) == [0, 1, 2, 3, 8, 9, 10, 11]


@pytest.mark.usefixtures("ada")
async def test_block_in_the_format_without_owners_is_ignored_and_rebuilt(harness):
    await build_index(harness)
    await harness.sql(
        "update search_blocks set organizations = null, tenants = null, offsets = '{0,5}', entries = 'abcde'"
    )
    for owner in ([], [TENANT], [TENANT, TENANT]):
        assert await likely(harness, ADDRESS, *owner) == list(range(12))
    backfill = next(each for each in migrations() if "rebuild_search_blocks" in each.name)
    await harness.sql(backfill.sql, None)
    await build_index(harness)
    assert await likely(harness, ADDRESS) == [8, 9, 10, 11]


async def test_large_payloads_fill_a_block_sooner(harness):
    await harness.append(*(event_at(n, (b"word%d" % n).ljust(2 * INDEXED_BYTES)) for n in range(32)))
    await build_index(harness, 1024)
    assert await likely(harness, b"word3", count=32) == list(range(16))


@pytest.mark.parametrize(
    "call", ["erase_events($1)", "clear_payloads($1, '{}')", "delete_events($1)"], ids=["erased", "expired", "deleted"]
)
async def test_address_is_forgotten_at_once_and_after_a_rebuild(harness, ada, call):
    await build_index(harness)
    assert await is_stored(harness, ADDRESS)
    await harness.sql(f"select {call}", ada)
    for _ in range(2):
        assert not await is_stored(harness, ADDRESS)
        assert await pages(harness, ADDRESS.decode()) == [[]]
        assert await likely(harness, b"word8") == [8, 9, 10, 11]
        await build_index(harness)
    assert await is_stored(harness, b"word8")


async def test_erasure_cancels_a_build_that_has_read_the_payload(harness, ada):
    index = WordIndex(harness.database, 4)
    lease = await index.claim(LATER)
    words = await index.read(lease)
    await harness.sql("select erase_events($1)", ada)
    await index.save(lease, words)
    assert not await is_stored(harness, ADDRESS)


async def test_no_block_is_added_during_an_erasure(harness, ada):
    async with harness.database.transaction() as connection:
        await connection.execute("select erase_events($1)", ada)
        with pytest.raises(StoreBusy):
            await build_index(harness)
    assert await harness.count_rows("search_blocks") == 0


@pytest.mark.usefixtures("ada")
async def test_blocks_are_pruned_with_their_events(harness):
    await build_index(harness)
    await harness.sql("select delete_receipts($1)", [receipt_at(n) for n in range(5)])
    await WordIndex(harness.database).prune()
    assert [each for (each,) in await harness.sql("select entries is null from search_blocks order by first_id")] == [
        True,
        False,
    ]
