"""The Redis Streams broker: one stream, one consumer group and one consumer per process.

The stream is never trimmed, because that would delete unread messages. Acknowledged messages are deleted, and the
publisher limits the rest. The group is created from the first entry, so that it reads messages published while it did
not exist. A consumer is removed only if it has no pending messages.
"""

from __future__ import annotations

import asyncio
from collections import deque
from collections.abc import Awaitable, Callable, Sequence
from contextlib import suppress
from typing import Any, TypeVar
from uuid import UUID

from redis.exceptions import RedisError, ResponseError

from relay.broker.address import Address
from relay.broker.client import MOST_CONNECTIONS, Client, ServerFacts, answer_seconds
from relay.broker.entries import FIELD, Entries, read_all, read_claimed, read_new, written
from relay.broker.errors import code_of, is_emptied, unavailable
from relay.broker.interface import LONGEST_WAIT_SECONDS, BrokerUnavailable, Message, Standing
from relay.broker.scripts import AMEND, FINISH, FORGET, STANDING
from relay.domain.telemetry.events import BrokerEmptied, BrokerEntriesDropped, Listener

GROUP = "dispatchers"
MOST_COUNTED = 1_000
"""Unread messages are counted only this far, because callers mainly need to know whether there are any."""

GONE_SECONDS = 3_600.0
"""Idle time after which a consumer without pending messages is removed. Its next read recreates it."""

MOST_REMADE, REMADE_SECONDS = 5, 10.0
"""Recreating the group more often than this is an error. Otherwise, a server that keeps evicting the stream would put
readers in a busy loop.
"""

CLOSE_SECONDS = 1.0
"""Timeout for each of the two steps of `close`, and for closing idle connections after an error."""

_START = b"0-0"
Answer = TypeVar("Answer")


class RedisStreams:
    """A `Broker` backed by Redis Streams.

    Create it in the event loop that will use it. It connects on first use.
    """

    def __init__(self, address: Address, *, consumer: str, emit: Listener, gone_seconds: float = GONE_SECONDS) -> None:
        self._address, self._consumer, self._emit = address, consumer, emit
        self._gone_seconds = gone_seconds
        self._client = Client(address)
        self._answers_in = answer_seconds(address)
        self._claims_from = _START
        self._grouped = 0
        """How often this process has created or found the consumer group."""
        self._making = asyncio.Lock()
        self._places = asyncio.Semaphore(MOST_CONNECTIONS)
        """Makes callers wait for a free connection. redis-py would raise instead."""
        self._remade: deque[float] = deque(maxlen=MOST_REMADE)

    async def announce(self, batches: Sequence[Sequence[UUID]]) -> None:
        values = list(map(written, batches))
        if values:
            await self._within(self._answers_in, lambda: self._add(values))

    async def receive(self, *, count: int, wait_seconds: float) -> Sequence[Message]:
        if count < 1:
            return ()
        wait = max(0.0, min(wait_seconds, LONGEST_WAIT_SECONDS))
        bound = wait + self._answers_in
        entries = await self._within(
            bound, lambda: self._in_group(lambda again: self._read(count, 0 if again else wait))
        )
        return await self._ours(entries)

    async def reclaim(self, *, idle_seconds: float, count: int) -> Sequence[Message]:
        if count < 1:
            return ()
        entries = await self._within(
            self._answers_in, lambda: self._in_group(lambda _again: self._claim(idle_seconds, count))
        )
        return await self._ours(entries)

    async def acknowledge(self, messages: Sequence[str]) -> None:
        """Acknowledge and delete messages. If the group is gone, XACK returns 0 and nothing is pending anyway."""
        if messages:
            await self._within(self._answers_in, lambda: self._run(FINISH, *messages))

    async def standing(self) -> Standing:
        """Return the unread and pending counts without creating the group."""
        unread, pending, age = await self._within(self._answers_in, lambda: self._run(STANDING, MOST_COUNTED))
        return Standing(unread, pending, age / 1000)

    async def facts(self) -> ServerFacts:
        """Return information about the server without creating a consumer."""
        return await self._within(self._answers_in, self._client.facts)

    async def held(self, count: int) -> Sequence[Message]:
        """Return the oldest messages, whether read or not, without consuming them."""
        asked = ("XRANGE", self._address.stream, "-", "+", "COUNT", count)
        return read_all(await self._within(self._answers_in, lambda: self._client.ask(*asked))).messages

    async def close(self) -> None:
        if self._grouped:  # Otherwise this consumer was never created.
            with suppress(BrokerUnavailable):  # Another consumer will remove it later.
                await self._within(CLOSE_SECONDS, lambda: self._run(FORGET, 0, self._consumer))
        with suppress(RedisError, OSError):  # A connection that fails to close cleanly is still closed.
            async with asyncio.timeout(CLOSE_SECONDS):
                await self._client.close()

    # Each of these commands takes one round trip.

    async def _add(self, values: Sequence[bytes]) -> None:
        await self._client.ask_all(("XADD", self._address.stream, "*", FIELD, value) for value in values)

    async def _read(self, count: int, wait: float) -> Entries:
        milliseconds = round(wait * 1000)
        block = ("BLOCK", milliseconds) if milliseconds else ()  # BLOCK 0 would wait forever.
        of = ("GROUP", GROUP, self._consumer, "COUNT", count, *block, "STREAMS", self._address.stream, ">")
        return read_new(await self._client.ask("XREADGROUP", *of))

    async def _claim(self, idle_seconds: float, count: int) -> Entries:
        stream, idle, gone = self._address.stream, round(idle_seconds * 1000), round(self._gone_seconds * 1000)
        claim = ("XAUTOCLAIM", stream, GROUP, self._consumer, idle, self._claims_from, "COUNT", count)
        amend, forget = ("EVAL", AMEND, 1, stream, GROUP), ("EVAL", FORGET, 1, stream, GROUP, gone, "")
        _amended, claimed, _forgotten = await self._client.ask_all((amend, claim, forget))
        self._claims_from, entries = read_claimed(claimed)
        return entries

    async def _run(self, script: str, *arguments: int | str) -> Any:  # noqa: ANN401 - the type depends on the script
        return await self._client.ask("EVAL", script, 1, self._address.stream, GROUP, *arguments)

    # Error handling that all calls share.

    async def _ours(self, entries: Entries) -> Sequence[Message]:
        """Delete and report invalid entries, and return the valid messages."""
        if entries.alien:
            await self.acknowledge(entries.alien)
            self._emit(BrokerEntriesDropped(len(entries.alien)))
        return entries.messages

    async def _in_group(self, ask: Callable[[bool], Awaitable[Answer]]) -> Answer:
        """Run `call`. If the consumer group is missing, create it and retry once."""
        known = self._grouped
        try:
            answer = await ask(False)
        except ResponseError as error:
            if not is_emptied(error):
                raise
            async with self._making:
                if self._grouped == known:  # Otherwise another task has already created it.
                    await self._make_group(error)
            return await ask(True)
        self._grouped = self._grouped or 1
        return answer

    async def _make_group(self, gone: ResponseError) -> None:
        """Create the group from the first entry. Raise `cause` if it has been recreated too often."""
        now = asyncio.get_running_loop().time()
        if len(self._remade) == MOST_REMADE and now - self._remade[0] < REMADE_SECONDS:
            raise gone
        try:
            await self._client.ask("XGROUP", "CREATE", self._address.stream, GROUP, "0", "MKSTREAM")
        except ResponseError as error:
            if code_of(error) != "BUSYGROUP":  # Another consumer may have created it first.
                raise
        self._remade.append(now)
        self._claims_from = _START
        self._grouped += 1
        if self._grouped > 1:
            self._emit(BrokerEmptied())

    async def _within(self, seconds: float, ask: Callable[[], Awaitable[Answer]]) -> Answer:
        """Run `call` with a timeout, and translate any failure into `BrokerUnavailable`."""
        try:
            async with asyncio.timeout(seconds), self._places:
                return await ask()
        except (RedisError, OSError) as error:
            with suppress(RedisError, OSError):  # The server has just failed, so closing may fail too.
                async with asyncio.timeout(CLOSE_SECONDS):
                    await self._client.forget_idle()
            address = self._address
            raise unavailable(error, shown=address.shown, stream=address.stream, bound=seconds) from error
