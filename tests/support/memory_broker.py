"""An in-memory broker that passes the same tests as Redis (`tests/broker`).

`MemoryStream` is the server and can simulate failures. `MemoryBroker` is one consumer's client, like `RedisStreams`.
Use both only on the event loop that created them.
"""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from dataclasses import dataclass
from uuid import UUID

from relay.broker import LONGEST_WAIT_SECONDS, MESSAGE_DELIVERIES, BrokerUnavailable, Message, Standing
from relay.domain.telemetry.events import BrokerEmptied, BrokerEntriesDropped, Listener


@dataclass(slots=True)
class _Held:
    consumer: str
    since: float
    message: Message | None


class MemoryStream:
    """The server's state, with methods that simulate failures. `calls` counts the client calls by name."""

    def __init__(self, *, bound_seconds: float = 0.2) -> None:
        self.is_away = False
        self.is_replica = False
        self.bound_seconds = bound_seconds
        """How long a call hangs while the stream is frozen."""
        self.calls: dict[str, int] = {}
        self.consumers: set[str] = set()
        self.lives = 0
        self._numbers = 0
        self._waiters: set[str] = set()
        self._waiter_came = asyncio.Event()
        self._unread: list[tuple[str, Message | None]] = []
        self._added: dict[str, float] = {}
        self._pending: dict[str, _Held] = {}
        self._changed = asyncio.Event()
        self._flowing = asyncio.Event()
        self._flowing.set()

    def go_away(self) -> None:
        """Fail every call, including blocked reads."""
        self.is_away = True
        self._wake()

    def come_back(self) -> None:
        """Accept calls again. No data is lost."""
        self.is_away = False

    def demote(self) -> None:
        """Become a read-only replica, which fails every call but `standing`, including blocked reads."""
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
        self.lives += 1
        self._wake()

    def put_back(self, seconds: float) -> None:
        """Set the server's clock back, so that existing entries have future timestamps."""
        self._added = {name: added + seconds for name, added in self._added.items()}

    def insert_alien(self) -> None:
        """Add an entry that Relay cannot read."""
        self._add(None)

    async def until_consumed(self, dispatchers: int = 1, within: float = 30.0) -> None:
        """Wait until this many dispatchers have blocked on a read. Raises `TimeoutError`.

        A dispatcher starts in polling mode, and may report that the broker is available while its last claim is still
        running. That claim can take a new event before it is announced. The dispatcher blocks on a read only after that
        claim.
        """
        async with asyncio.timeout(within):
            while len(self._waiters) < dispatchers:
                self._waiter_came.clear()
                await self._waiter_came.wait()

    @property
    def announced(self) -> list[tuple[UUID, ...]]:
        """The delivery ids of each unread message, in order."""
        return [message.deliveries for _, message in self._unread if message is not None]

    def _add(self, deliveries: tuple[UUID, ...] | None) -> None:
        self._numbers += 1
        name = f"{self._numbers}-0"
        self._added[name] = asyncio.get_running_loop().time()
        self._unread.append((name, None if deliveries is None else Message(name, deliveries)))
        self._wake()

    def _wake(self) -> None:
        self._changed.set()
        self._changed = asyncio.Event()

    def _note_waiter(self, consumer: str) -> None:
        self._waiters.add(consumer)
        self._waiter_came.set()

    def _take(self, consumer: str, count: int, now: float) -> list[tuple[str, Message | None]]:
        self.consumers.add(consumer)
        taken, self._unread = self._unread[:count], self._unread[count:]
        for name, message in taken:
            self._pending[name] = _Held(consumer, now, message)
        return taken

    def _take_over(
        self, consumer: str, idle: float, count: int, now: float, after: str
    ) -> tuple[list[tuple[str, Message | None]], str]:
        """Reclaim idle entries after the cursor. Return them and the next cursor, which is empty to start over."""
        names = [name for name in sorted(self._pending, key=_number) if _number(name) > _number(after)]
        stale = [name for name in names if now - self._pending[name].since >= idle][:count]
        for name in stale:
            self._pending[name] = _Held(consumer, now, self._pending[name].message)
        on = stale[-1] if len(stale) == count else ""
        return [(name, self._pending[name].message) for name in stale], on

    def _finish(self, names: Sequence[str]) -> None:
        for name in names:
            self._pending.pop(name, None)
            self._added.pop(name, None)

    def _forget(self, consumer: str) -> None:
        if all(held.consumer != consumer for held in self._pending.values()):
            self.consumers.discard(consumer)


def _number(name: str) -> int:
    """Return the sequence number in an entry id, or 0 for an empty id."""
    return int(name.partition("-")[0] or 0)


class MemoryBroker:
    """One consumer's client for a `MemoryStream`. Implements `Broker`."""

    def __init__(self, stream: MemoryStream, *, consumer: str, emit: Listener) -> None:
        self._stream, self._consumer, self._emit = stream, consumer, emit
        self._life: int | None = None
        self._claims_after = ""

    async def announce(self, batches: Sequence[Sequence[UUID]]) -> None:
        for batch in batches:
            if not 0 < len(batch) <= MESSAGE_DELIVERIES:
                raise ValueError(f"a message carries 1 to {MESSAGE_DELIVERIES} ids, not {len(batch)}")
        if batches:
            await self._reach("announce")
            for batch in batches:
                self._stream._add(tuple(batch))

    async def receive(self, *, count: int, wait_seconds: float) -> Sequence[Message]:
        if count < 1:
            return ()
        loop = asyncio.get_running_loop()
        ends = loop.time() + max(0.0, min(wait_seconds, LONGEST_WAIT_SECONDS))
        while True:
            await self._reach("receive")
            if wait_seconds > 0:
                self._stream._note_waiter(self._consumer)
            changed = self._stream._changed
            self._notice()
            taken = self._stream._take(self._consumer, count, loop.time())
            left = ends - loop.time()
            if taken or left <= 0:
                return self._ours(taken)
            try:
                async with asyncio.timeout(left):
                    await changed.wait()
            except TimeoutError:
                return ()

    async def reclaim(self, *, idle_seconds: float, count: int) -> Sequence[Message]:
        if count < 1:
            return ()
        await self._reach("reclaim")
        self._notice()
        now = asyncio.get_running_loop().time()
        taken, self._claims_after = self._stream._take_over(
            self._consumer, idle_seconds, count, now, self._claims_after
        )
        return self._ours(taken)

    async def acknowledge(self, messages: Sequence[str]) -> None:
        if messages:
            await self._reach("acknowledge")
            self._stream._finish(messages)

    async def standing(self) -> Standing:
        await self._reach("standing")
        stream, now = self._stream, asyncio.get_running_loop().time()
        age = now - stream._added[stream._unread[0][0]] if stream._unread else 0.0
        return Standing(len(stream._unread), len(stream._pending), age)

    async def close(self) -> None:
        if not self._stream.is_away:
            self._stream._forget(self._consumer)

    async def _reach(self, call: str) -> None:
        stream = self._stream
        stream.calls[call] = stream.calls.get(call, 0) + 1
        await asyncio.sleep(0)
        if not stream._flowing.is_set():
            try:
                async with asyncio.timeout(stream.bound_seconds):
                    await stream._flowing.wait()
            except TimeoutError:
                raise BrokerUnavailable("the in-memory broker timed out", reason="timeout") from None
        if stream.is_away:
            raise BrokerUnavailable("the in-memory broker is down", reason="unreachable")
        if stream.is_replica and call != "standing":
            raise BrokerUnavailable("the in-memory broker is read-only", reason="READONLY")

    def _notice(self) -> None:
        if self._life not in (None, self._stream.lives):
            self._emit(BrokerEmptied())
        self._life = self._stream.lives

    def _ours(self, taken: Sequence[tuple[str, Message | None]]) -> Sequence[Message]:
        alien = [name for name, message in taken if message is None]
        if alien:
            self._stream._finish(alien)
            self._emit(BrokerEntriesDropped(len(alien)))
        return tuple(message for _, message in taken if message is not None)
