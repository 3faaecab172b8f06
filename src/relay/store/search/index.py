"""Build and read the word index, which says where a search should look first.

A block holds the words of the events in a range of receipt IDs. Blocks are adjacent, and their ranges never change.
They grow outward from the time at which indexing began, so existing events are indexed newest first. A block is added
only when there are enough events to fill it: `BLOCK_EVENTS` events or `BLOCK_BYTES` of indexed payload.

An erasure or deletion empties its blocks in the same transaction, and cancels their leases: see forget_words.sql. A
search reads the events of an empty or missing block directly.
"""

from collections.abc import Collection, Sequence
from dataclasses import dataclass
from datetime import date, datetime, timedelta
from functools import partial
from typing import NamedTuple
from uuid import UUID

from relay.domain import ids
from relay.domain.search.words import INDEXED_BYTES, readable
from relay.store.db.calls import Connection, Queryable, on
from relay.store.db.database import Database, set_lock_timeout
from relay.store.search.entries import BlockWords, has_word, hash_word, owner_key

BLOCK_EVENTS = 1024
BLOCK_BYTES = 2 * 1024 * 1024

SETTLE = timedelta(seconds=30)
"""New blocks end this long before now and before any append in progress, because lower IDs may still commit."""

LEASE = timedelta(minutes=1)

MILLISECOND = 1 << 80
"""The number of IDs in a millisecond. An ID's timestamp is followed by 80 other bits."""

# The limits of one lookup in the index: the blocks and bytes that it reads, and the words that it checks.
_LOOKUP_BLOCKS = 2_000
_LOOKUP_BYTES = 1024 * 1024
_LOOKUP_WORDS = 8


class IdRange(NamedTuple):
    """Receipt IDs from `first` up to, but not including, `end`."""

    first: UUID
    end: UUID

    def days(self) -> list[date]:
        """Return the journal's days in the range, newest first."""
        last = ids.day_of(self.end)
        return [last - timedelta(days=n) for n in range((last - ids.day_of(self.first)).days + 1)]


def millisecond_of(receipt: UUID) -> IdRange:
    """Return the range of all IDs in the receipt's millisecond.

    Blocks start and end on whole milliseconds. A search cursor that holds a boundary thus reveals no other tenant's ID.
    """
    first = receipt.int - receipt.int % MILLISECOND
    return IdRange(UUID(int=first), UUID(int=first + MILLISECOND))


class BlockLease(NamedTuple):
    """The right to build a block."""

    first_id: UUID
    end_id: UUID
    lease_token: UUID


@dataclass(frozen=True, slots=True)
class WordIndex:
    """The builder of blocks: `claim` one, `read` its events and `save` its words. Processes can build concurrently."""

    database: Database
    block_events: int = BLOCK_EVENTS

    async def claim(self, now: datetime) -> BlockLease | None:
        """Lease a block that needs building, or else a new one. Return None if there is none. May raise `StoreBusy`."""
        if self.database.is_disk_full:
            return None
        async with self.database.transaction() as connection:
            lease = await on(connection).fetch_one("claim_search_block", LEASE, into=BlockLease)
            if lease is None and await self._add_block(connection, now):
                lease = await on(connection).fetch_one("claim_search_block", LEASE, into=BlockLease)
            return lease

    async def _add_block(self, connection: Connection, now: datetime) -> bool:
        """Add an empty block above the indexed range, or else below it. Return whether one was added."""
        sql = on(connection)
        block_limits = (self.block_events, BLOCK_BYTES, INDEXED_BYTES)
        oldest_append_start = await sql.fetch_value("oldest_append_start") or now
        settled = ids.first_at(min(now, oldest_append_start) - SETTLE)
        (indexed,) = await sql.fetch("indexed_range")
        # An empty index starts at `settled`.
        bottom, top = indexed["first_id"] or settled, indexed["end_id"] or settled
        # Each query returns the receipt that fills a block, or None if there are too few events.
        if last := await sql.fetch_value("fill_block_upward", top, settled, *block_limits):
            block = IdRange(top, millisecond_of(last).end)
        elif last := await sql.fetch_value("fill_block_downward", bottom, *block_limits):
            block = IdRange(millisecond_of(last).first, bottom)
        else:
            return False
        await set_lock_timeout(connection)
        await sql.execute("lock_search_blocks")
        if await sql.fetch_one("indexed_range") != indexed:
            return False  # Another process is adding blocks.
        await sql.execute("insert_search_block", *block)
        return True

    async def read(self, lease: BlockLease) -> BlockWords:
        """Collect the words of a leased block's events, in batches from the newest to the oldest."""
        words = BlockWords()
        unread = IdRange(lease.first_id, lease.end_id)
        while True:
            rows = await self.database.fetch(
                "read_search_block", unread.days(), *unread, 2 * BLOCK_BYTES, INDEXED_BYTES
            )
            for _, organization, tenant, event_id, content_type, payload, _ in rows:
                await words.add(organization, tenant, readable(event_id, content_type, payload))
            # `is_last` marks the row that reached the batch's byte limit, so older events may remain.
            if not rows or not rows[-1]["is_last"]:
                return words
            unread = unread._replace(end=rows[-1]["receipt_id"])

    async def save(self, lease: BlockLease, words: BlockWords) -> None:
        """Store a block's words, unless an erasure or another process has ended the lease."""
        await self.database.execute("save_search_block", lease.first_id, lease.lease_token, *await words.encode())

    async def prune(self) -> None:
        """Delete a batch of the blocks that are older than every event."""
        await self.database.execute("prune_search_blocks", _LOOKUP_BLOCKS)


def is_late(receipt: UUID, committed_at: datetime) -> bool:
    """Return whether an event committed so late that its block may have been built without it.

    The threshold is only half of `SETTLE`, to allow for differences between clocks.
    """
    return receipt < ids.first_at(committed_at - SETTLE / 2)


async def likely_ranges(
    connection: Queryable,
    words: Collection[bytes],
    owner: Sequence[str],
    within: IdRange,
    max_blocks: int = _LOOKUP_BLOCKS,
    max_bytes: int = _LOOKUP_BYTES,
) -> tuple[list[IdRange], UUID]:
    """Return the ranges in which the owner's events may have all the words, newest first.

    Also return the lowest ID that the lookup covered. It is above `within.first` if the lookup stopped at a limit.

    `owner` is an organization and one of its tenants, only an organization, or empty for all tenants.
    """
    # The inner sort makes the choice among words of equal length repeatable.
    longest = sorted(sorted(words), key=len, reverse=True)[:_LOOKUP_WORDS]
    # A block stores its words' hashes in buckets. Only the buckets of these words are read.
    buckets, hashes = zip(*map(hash_word, longest), strict=True)
    key = owner_key(owner[-1]) if owner else None  # The tenant if there is one, or else the organization.
    is_tenant = len(owner) > 1
    blocks = await on(connection).fetch("read_search_buckets", *within, buckets, key, is_tenant, max_blocks, max_bytes)
    floor = within.first
    if blocks and blocks[-1]["is_last"]:  # The lookup reached its limit.
        floor = max(floor, blocks[-1]["first_id"])

    # Cut the blocks that certainly lack a word out of the range.
    ranges, end = [], within.end
    for first_id, end_id, span, entries, _ in blocks:
        if entries is None:  # The block is not built, so it may have any word.
            continue
        # `entries` has one bucket per word, or is empty if the owner has no events in the block.
        # `span` selects the owner's tenants among those of the block.
        has_all_words = bool(entries) and all(map(partial(has_word, span), entries, hashes, strict=True))
        if not has_all_words:
            ranges.append(IdRange(max(end_id, floor), end))
            end = first_id
    ranges.append(IdRange(floor, end))
    return [id_range for id_range in ranges if id_range.first < id_range.end], floor
