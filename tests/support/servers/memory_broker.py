"""An in-memory broker that passes the same tests as Redis (`tests/broker`).

`MemoryStream` is the server and can simulate failures. `MemoryBroker` is one consumer's client, like `RedisStreams`.
Use both only on the event loop that created them.
"""

import asyncio
from collections.abc import Sequence
from dataclasses import dataclass
from uuid import UUID

from relay.broker import MAX_IDS_PER_MESSAGE, BrokerUnavailable, Message
from relay.broker.interface import MAX_WAIT_SECONDS, BrokerBacklog
from relay.domain.telemetry.events import BrokerEmptied, BrokerEntriesDropped, Listener


@dataclass(slots=True)
class _PendingEntry:
    consumer: str
    since: float
    message: Message | None


class MemoryStream:
    """The server's state, with methods that simulate failures. `calls` counts the client calls by name."""

    def __init__(self, *, timeout_seconds: float = 0.2) -> None:
        self.is_down = False
        self.is_replica = False
        self.timeout_seconds = timeout_seconds
        """How long a call hangs while the stream is frozen."""
        self.calls: dict[str, int] = {}
        self.consumers: set[str] = set()
        self.flush_count = 0
        self._last_sequence = 0
        self._waiters: set[str] = set()
        self._waiter_added = asyncio.Event()
        self._unread: list[tuple[str, Message | None]] = []
        self._added: dict[str, float] = {}
        self._pending: dict[str, _PendingEntry] = {}
        self._changed = asyncio.Event()
        self._flowing = asyncio.Event()
        self._flowing.set()

    def go_down(self) -> None:
        """Fail every call, including blocked reads."""
        self.is_down = True
        self._wake()

    def come_up(self) -> None:
        """Accept calls again. No data is lost."""
        self.is_down = False

    def demote(self) -> None:
        """Become a read-only replica, which fails every call but `backlog`, including blocked reads."""
        self.is_replica = True
        self._wake()

    def promote(self) -> None:
        """Accept writes again."""
        self.is_replica = False

    def freeze(self) -> None:
        """Make every call hang until it times out."""
        self._flowing.clear()

    def thaw(self) -> None:
        self._flowing.set()

    def flush(self) -> None:
        """Delete all entries and consumers."""
        self._unread.clear()
        self._pending.clear()
        self.consumers.clear()
        self.flush_count += 1
        self._wake()

    def rewind_clock(self, seconds: float) -> None:
        """Set the server's clock back, so that existing entries have future timestamps."""
        self._added = {name: added + seconds for name, added in self._added.items()}

    def insert_foreign_entry(self) -> None:
        """Add an entry that Relay cannot read."""
        self._add(None)

    async def wait_for_consumers(self, dispatchers: int = 1, timeout: float = 30.0) -> None:
        """Wait until this many dispatchers have blocked on a read. Raises `TimeoutError`.

        A dispatcher starts in polling mode, and may report that the broker is available while its last claim is still
        running. That claim can take a new event before it is announced. The dispatcher blocks on a read only after that
        claim.
        """
        async with asyncio.timeout(timeout):
            while len(self._waiters) < dispatchers:
                self._waiter_added.clear()
                await self._waiter_added.wait()

    @property
    def announced(self) -> list[tuple[UUID, ...]]:
        """The delivery ids of each unread message, in order."""
        return [message.deliveries for _, message in self._unread if message is not None]

    def _add(self, deliveries: tuple[UUID, ...] | None) -> None:
        self._last_sequence += 1
        name = f"{self._last_sequence}-0"
        self._added[name] = asyncio.get_running_loop().time()
        self._unread.append((name, None if deliveries is None else Message(name, deliveries)))
        self._wake()

    def _wake(self) -> None:
        self._changed.set()
        self._changed = asyncio.Event()

    def _note_waiter(self, consumer: str) -> None:
        self._waiters.add(consumer)
        self._waiter_added.set()

    def _take(self, consumer: str, count: int, now: float) -> list[tuple[str, Message | None]]:
        self.consumers.add(consumer)
        taken, self._unread = self._unread[:count], self._unread[count:]
        for name, message in taken:
            self._pending[name] = _PendingEntry(consumer, now, message)
        return taken

    def _take_over(
        self, consumer: str, idle: float, count: int, now: float, after: str
    ) -> tuple[list[tuple[str, Message | None]], str]:
        """Reclaim idle entries after the cursor. Return them and the next cursor, which is empty to start over."""
        names = [name for name in sorted(self._pending, key=_sequence) if _sequence(name) > _sequence(after)]
        stale = [name for name in names if now - self._pending[name].since >= idle][:count]
        for name in stale:
            self._pending[name] = _PendingEntry(consumer, now, self._pending[name].message)
        cursor = stale[-1] if len(stale) == count else ""
        return [(name, self._pending[name].message) for name in stale], cursor

    def _finish(self, names: Sequence[str]) -> None:
        for name in names:
            self._pending.pop(name, None)
            self._added.pop(name, None)

    def _remove_consumer(self, consumer: str) -> None:
        if all(held.consumer != consumer for held in self._pending.values()):
            self.consumers.discard(consumer)


def _sequence(name: str) -> int:
    """Return the sequence number in an entry id, or 0 for an empty id."""
    return int(name.partition("-")[0] or 0)


class MemoryBroker:
    """One consumer's client for a `MemoryStream`. Implements `Broker`."""

    def __init__(self, stream: MemoryStream, *, consumer: str, emit: Listener) -> None:
        self._stream, self._consumer, self._emit = stream, consumer, emit
        self._seen_flush_count: int | None = None
        self._reclaim_cursor = ""

    async def announce(self, batches: Sequence[Sequence[UUID]]) -> None:
        for batch in batches:
            if not 0 < len(batch) <= MAX_IDS_PER_MESSAGE:
                raise ValueError(f"a message carries 1 to {MAX_IDS_PER_MESSAGE} ids, not {len(batch)}")
        if batches:
            await self._simulate_call("announce")
            for batch in batches:
                self._stream._add(tuple(batch))

    async def receive(self, *, count: int, wait_seconds: float) -> Sequence[Message]:
        if count < 1:
            return ()
        loop = asyncio.get_running_loop()
        deadline = loop.time() + max(0.0, min(wait_seconds, MAX_WAIT_SECONDS))
        while True:
            await self._simulate_call("receive")
            if wait_seconds > 0:
                self._stream._note_waiter(self._consumer)
            changed = self._stream._changed
            self._detect_flush()
            taken = self._stream._take(self._consumer, count, loop.time())
            remaining = deadline - loop.time()
            if taken or remaining <= 0:
                return self._drop_foreign(taken)
            try:
                async with asyncio.timeout(remaining):
                    await changed.wait()
            except TimeoutError:
                return ()

    async def reclaim(self, *, idle_seconds: float, count: int) -> Sequence[Message]:
        if count < 1:
            return ()
        await self._simulate_call("reclaim")
        self._detect_flush()
        now = asyncio.get_running_loop().time()
        taken, self._reclaim_cursor = self._stream._take_over(
            self._consumer, idle_seconds, count, now, self._reclaim_cursor
        )
        return self._drop_foreign(taken)

    async def acknowledge(self, messages: Sequence[str]) -> None:
        if messages:
            await self._simulate_call("acknowledge")
            self._stream._finish(messages)

    async def backlog(self) -> BrokerBacklog:
        await self._simulate_call("backlog")
        stream, now = self._stream, asyncio.get_running_loop().time()
        age = now - stream._added[stream._unread[0][0]] if stream._unread else 0.0
        return BrokerBacklog(len(stream._unread), len(stream._pending), age)

    async def close(self) -> None:
        if not self._stream.is_down:
            self._stream._remove_consumer(self._consumer)

    async def _simulate_call(self, call: str) -> None:
        stream = self._stream
        stream.calls[call] = stream.calls.get(call, 0) + 1
        await asyncio.sleep(0)
        if not stream._flowing.is_set():
            try:
                async with asyncio.timeout(stream.timeout_seconds):
                    await stream._flowing.wait()
            except TimeoutError:
                raise BrokerUnavailable("the in-memory broker timed out", reason="timeout") from None
        if stream.is_down:
            raise BrokerUnavailable("the in-memory broker is down", reason="unreachable")
        if stream.is_replica and call != "backlog":
            raise BrokerUnavailable("the in-memory broker is read-only", reason="READONLY")

    def _detect_flush(self) -> None:
        if self._seen_flush_count not in (None, self._stream.flush_count):
            self._emit(BrokerEmptied())
        self._seen_flush_count = self._stream.flush_count

    def _drop_foreign(self, taken: Sequence[tuple[str, Message | None]]) -> Sequence[Message]:
        foreign = [name for name, message in taken if message is None]
        if foreign:
            self._stream._finish(foreign)
            self._emit(BrokerEntriesDropped(len(foreign)))
        return tuple(message for _, message in taken if message is not None)
