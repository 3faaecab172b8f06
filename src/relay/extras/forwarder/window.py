"""The window buffers a broker's unacknowledged messages, and selects those that can be posted to Relay next.

The messages are rows of a temporary SQLite database, which moves to an unlinked file when it outgrows its cache. The
broker still has every one of them, so the file need not survive a crash.

Each message is stored with its item, which is its form in Relay's batch API. A message that could not be converted is
"unreadable", and is stored with its rejection instead.
"""

import pickle
import sqlite3
from collections.abc import Iterable, Iterator
from itertools import chain, islice
from typing import NamedTuple

from relay.extras.forwarder.broker import Message
from relay.extras.forwarder.items import Item, Rejected

BATCH_ITEMS = 500
BATCH_BYTES = 4 * 1024 * 1024
PAUSE_SECONDS = 0.5
MIB = 1024 * 1024
MEMORY_BYTES = 64 * MIB
PAGE_BYTES = 4096

Entry = tuple[int, int]
"""A message's position and its item's size."""

# `position` is the order of arrival. `tenant` is null for an unreadable message. A message is ready if no older one
# has its ordering key.
_SCHEMA = f"""
pragma page_size = {PAGE_BYTES};
pragma journal_mode = off;
create table message (position integer primary key, tenant blob, key blob, is_ready integer, size integer);
create table content (position integer primary key, pickled blob);
create index by_tenant on message (tenant, is_ready, position);
create index by_key on message (key, position) where key is not null;
"""
_ADD = "insert into message values (null, :tenant, :key, not exists (select 1 from message where key = :key), :size)"
# Mark the oldest message with the given ordering key as ready.
_PROMOTE = "update message set is_ready = 1 where position = (select min(position) from message where key = ?)"
_NEXT_TENANT = "select min(tenant) from message where tenant > ?"
_FIRST_UNREADABLE = "select min(position) from message where tenant is null and is_ready = 1"
# A tenant's ready messages before a position. A null position means no bound.
_READY = """
select position, size from message
where tenant = ? and is_ready = 1 and position < coalesce(?, 1 << 62) order by position limit ?
"""
# The messages that wait for the one at a position.
_FOLLOWERS = """
select position, size, tenant from message
where key = (select key from message where position = :head)
  and position > :head
  and position < coalesce(:before, 1 << 62)
order by position
"""


class Capacity(NamedTuple):
    """The size at which a window is full, and how much of it stays in memory."""

    total_bytes: int
    memory_bytes: int

    @classmethod
    def of(cls, total_bytes: int) -> Capacity:
        return cls(total_bytes, min(total_bytes // 16, MEMORY_BYTES))


class Window:
    """The buffered messages of one broker connection. It also tracks the tenants that are paused by a rate limit.

    Any method raises `sqlite3.OperationalError` if the file cannot be written. The window must then be closed.
    """

    def __init__(self, capacity: Capacity) -> None:
        self.count = self.used_bytes = 0
        self._capacity = capacity
        # The position and ordering key of each message that the latest `select` returned.
        self._selected: dict[Message, tuple[int, bytes | None]] = {}
        self._paused_until: dict[bytes, float] = {}
        # A window that fits in memory must never need a file, even if one receive exceeds its capacity and the cache.
        # The empty name makes SQLite use a temporary file.
        fits_in_memory = capacity.total_bytes <= capacity.memory_bytes
        self._db = sqlite3.connect(":memory:" if fits_in_memory else "", isolation_level=None)
        # In one endless transaction, SQLite writes a page only when the cache is full.
        self._db.executescript(f"{_SCHEMA} pragma cache_size = -{capacity.memory_bytes // 1024}; begin;")

    def close(self) -> None:
        self._db.close()

    @property
    def is_full(self) -> bool:
        """Whether the window has reached its capacity. Reading this also updates `used_bytes`."""
        pages = self._number("pragma page_count") - self._number("pragma freelist_count")
        self.used_bytes = pages * PAGE_BYTES
        return self.used_bytes >= self._capacity.total_bytes

    @property
    def wants_more(self) -> bool:
        """Whether to receive more messages. The only reason to read ahead is to get past a paused tenant's backlog."""
        return not self.count or (bool(self._paused_until) and not self.is_full)

    def add(self, message: Message, item: Item | Rejected) -> None:
        row: dict[str, object] = {"tenant": None, "key": None, "size": 0}
        if isinstance(item, Item):
            row = {"tenant": _encode_tenant(item.tenant), "key": _encode_key(item), "size": len(item.json)}
        position = self._db.execute(_ADD, row).lastrowid
        self._db.execute("insert into content values (?, ?)", (position, pickle.dumps((message, item))))
        self.count += 1

    def remove(self, message: Message) -> None:
        """Forget a message of the latest selection."""
        position, key = self._selected.pop(message)
        self._db.execute("delete from message where position = ?", (position,))
        self._db.execute("delete from content where position = ?", (position,))
        self._db.execute(_PROMOTE, (key,))
        self.count -= 1

    def pause(self, tenant: str | None, now: float) -> None:
        self._paused_until[_encode_tenant(tenant)] = now + PAUSE_SECONDS

    def select(self, now: float, max_followers: int = 0) -> dict[Message, Item] | tuple[Message, Rejected]:
        """Return the next batch, or else the first unreadable message with its rejection.

        A batch has the oldest item of each ordering key, and up to `max_followers` of the items that wait for those.
        It has nothing that arrived after an unreadable message.
        Keys are compared across tenants, because an ID and a uid can name the same customer.
        """
        tenants = self._tenants()
        # Forget the pauses of tenants that have no messages left.
        self._paused_until = {tenant: self._paused_until[tenant] for tenant in tenants if tenant in self._paused_until}
        (first_unreadable,) = self._db.execute(_FIRST_UNREADABLE).fetchone()
        unpaused = [tenant for tenant in tenants if self._paused_until.get(tenant, now) <= now]
        ready = [self._db.execute(_READY, (tenant, first_unreadable, BATCH_ITEMS)).fetchall() for tenant in unpaused]
        heads = _fair_batch(ready)
        followers = islice(self._followers(heads, set(unpaused), first_unreadable), max_followers)
        positions = sorted(position for position, _ in _fill_batch(chain(heads, followers)))
        if not positions and first_unreadable is not None:
            positions = [first_unreadable]
        self._selected = {}
        batch: dict[Message, Item] = {}
        for position in positions:
            (pickled,) = self._db.execute("select pickled from content where position = ?", (position,)).fetchone()
            message, item = pickle.loads(pickled)  # noqa: S301 - only this process can write the file
            self._selected[message] = (position, _encode_key(item) if isinstance(item, Item) else None)
            if isinstance(item, Rejected):
                return message, item
            batch[message] = item
        return batch

    def _followers(self, heads: list[Entry], tenants: set[bytes], before: int | None) -> Iterator[Entry]:
        """Yield the messages behind each head, up to the first one that is not in `tenants`."""
        for head, _ in heads:
            for position, size, tenant in self._db.execute(_FOLLOWERS, {"head": head, "before": before}):
                if tenant not in tenants:
                    break
                yield position, size

    def _tenants(self) -> list[bytes]:
        """List the tenants with one index lookup each, however long their backlogs are."""
        tenants = [b""]  # This placeholder sorts before every tenant, and is left out of the result.
        while (tenant := self._db.execute(_NEXT_TENANT, (tenants[-1],)).fetchone()[0]) is not None:
            tenants.append(tenant)
        return tenants[1:]

    def _number(self, statement: str) -> int:
        return int(self._db.execute(statement).fetchone()[0])


def _fair_batch(ready: list[list[Entry]]) -> list[Entry]:
    """Fill a batch from each tenant in turn, so that long backlogs cannot crowd out the others.

    `ready` has one list per tenant.
    """
    turns = []
    for rows in ready:
        for turn, (position, size) in enumerate(rows):
            turns.append((turn, position, size))
    turns.sort()
    return _fill_batch((position, size) for _, position, size in turns)


def _fill_batch(entries: Iterable[Entry]) -> list[Entry]:
    chosen, total = [], 0
    for position, size in islice(entries, BATCH_ITEMS):
        chosen.append((position, size))
        total += size
        if total >= BATCH_BYTES:
            break
    return chosen


def _encode_tenant(name: str | None) -> bytes:
    """Encode a tenant's name, or None, as nonempty bytes. `ascii` also escapes text that is not valid Unicode."""
    return ascii(name).encode()


def _encode_key(item: Item) -> bytes | None:
    return None if item.key is None else ascii(item.key).encode()
