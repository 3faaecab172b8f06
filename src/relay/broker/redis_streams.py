"""The Redis Streams broker: one stream, one consumer group and one consumer per process.

The stream is never trimmed, because that would delete unread messages. It stays small because acknowledged messages are
deleted and the publisher limits how many it adds. A new consumer group starts at the stream's first entry, so it also
reads messages that were published before it existed. A consumer is removed only if it has no pending messages.
"""

import asyncio
from collections import deque
from collections.abc import Awaitable, Callable, Sequence
from contextlib import suppress
from typing import Any
from uuid import UUID

from redis.exceptions import RedisError, ResponseError

from relay.broker.address import BrokerAddress
from relay.broker.client import MAX_CONNECTIONS, RedisClient, ServerFacts, response_timeout
from relay.broker.entries import FIELD, Entries, encode_ids, parse_entries, parse_xautoclaim, parse_xreadgroup
from relay.broker.errors import error_code, is_group_missing, translate_error
from relay.broker.interface import MAX_WAIT_SECONDS, BrokerBacklog, BrokerUnavailable, Message
from relay.broker.scripts import ACK_AND_DELETE, BACKLOG, REMOVE_CONSUMERS, REPAIR_GROUP
from relay.domain.telemetry.events import BrokerEmptied, BrokerEntriesDropped, Listener

GROUP = "dispatchers"
MAX_UNREAD_COUNT = 1_000

CONSUMER_IDLE_SECONDS = 3_600.0
"""Idle time after which a member of the Redis consumer group is removed, if it has no pending messages."""

MAX_RECREATIONS, RECREATION_WINDOW_SECONDS = 5, 10.0
"""Limit on how often the consumer group is recreated. Without the limit, readers would spin in a busy loop if the
server kept evicting the stream.
"""

CLOSE_SECONDS = 1.0
"""Timeout for each cleanup operation: leaving the consumer group, and closing connections."""

_START = b"0-0"
"""The stream ID that precedes every entry."""


class RedisStreams:
    """A `Broker` backed by Redis Streams.

    Create it in the event loop that will use it. It connects on first use.
    """

    def __init__(
        self, address: BrokerAddress, *, consumer: str, emit: Listener, gone_seconds: float = CONSUMER_IDLE_SECONDS
    ) -> None:
        self._address, self._consumer, self._emit = address, consumer, emit
        self._consumer_idle_seconds = gone_seconds
        self._client = RedisClient(address)
        self._response_timeout = response_timeout(address)
        self._claim_cursor = _START
        self._group_creations = 0
        """The number of times this process has created the consumer group. It becomes 1 on joining an existing group.
        """
        self._group_lock = asyncio.Lock()
        self._connection_slots = asyncio.Semaphore(MAX_CONNECTIONS)
        """Makes callers wait for a free connection, because redis-py raises an error when its pool is exhausted."""
        self._recreated_at: deque[float] = deque(maxlen=MAX_RECREATIONS)

    async def announce(self, batches: Sequence[Sequence[UUID]]) -> None:
        values = list(map(encode_ids, batches))
        if values:
            await self._with_timeout(lambda: self._add(values))

    async def receive(self, *, count: int, wait_seconds: float) -> Sequence[Message]:
        if count < 1:
            return ()
        wait = max(0.0, min(wait_seconds, MAX_WAIT_SECONDS))
        timeout = wait + self._response_timeout
        entries = await self._with_timeout(
            lambda: self._with_group(lambda is_retry: self._read(count, 0 if is_retry else wait)), timeout
        )
        return await self._drop_invalid(entries)

    async def reclaim(self, *, idle_seconds: float, count: int) -> Sequence[Message]:
        if count < 1:
            return ()
        entries = await self._with_timeout(lambda: self._with_group(lambda _is_retry: self._claim(idle_seconds, count)))
        return await self._drop_invalid(entries)

    async def acknowledge(self, messages: Sequence[str]) -> None:
        if messages:
            await self._with_timeout(lambda: self._run(ACK_AND_DELETE, *messages))

    async def backlog(self) -> BrokerBacklog:
        unread, pending, age_ms = await self._with_timeout(lambda: self._run(BACKLOG, MAX_UNREAD_COUNT))
        return BrokerBacklog(unread, pending, age_ms / 1000)

    async def server_info(self) -> ServerFacts:
        return await self._with_timeout(self._client.server_info)

    async def peek(self, count: int) -> Sequence[Message]:
        """Return the oldest messages, whether read or not, without consuming them."""
        command = ("XRANGE", self._address.stream, "-", "+", "COUNT", count)
        reply = await self._with_timeout(lambda: self._client.execute(*command))
        return parse_entries(reply).messages

    async def close(self) -> None:
        if self._group_creations:  # A count of 0 means that this consumer was never created.
            with suppress(BrokerUnavailable):  # Another consumer will remove this one later.
                await self._with_timeout(lambda: self._run(REMOVE_CONSUMERS, 0, self._consumer), CLOSE_SECONDS)
        with suppress(RedisError, OSError):  # A connection that fails to close cleanly is still closed.
            async with asyncio.timeout(CLOSE_SECONDS):
                await self._client.close()

    # Each of these commands takes one round trip.

    async def _add(self, values: Sequence[bytes]) -> None:
        await self._client.execute_all(("XADD", self._address.stream, "*", FIELD, value) for value in values)

    async def _read(self, count: int, wait: float) -> Entries:
        milliseconds = round(wait * 1000)
        block: list[str | int] = ["BLOCK", milliseconds] if milliseconds else []  # BLOCK 0 would wait forever.
        reader = ("GROUP", GROUP, self._consumer)
        arguments: list[str | int] = [*reader, "COUNT", count, *block, "STREAMS", self._address.stream, ">"]
        return parse_xreadgroup(await self._client.execute("XREADGROUP", *arguments))

    async def _claim(self, idle_seconds: float, count: int) -> Entries:
        """Take over the next idle messages. The same round trip repairs the group and removes idle consumers."""
        stream = self._address.stream
        message_idle_ms = round(idle_seconds * 1000)
        consumer_idle_ms = round(self._consumer_idle_seconds * 1000)
        claim = ("XAUTOCLAIM", stream, GROUP, self._consumer, message_idle_ms, self._claim_cursor, "COUNT", count)
        repair = ("EVAL", REPAIR_GROUP, 1, stream, GROUP)
        remove_idle = ("EVAL", REMOVE_CONSUMERS, 1, stream, GROUP, consumer_idle_ms, "")
        _, claimed, _ = await self._client.execute_all((repair, claim, remove_idle))
        self._claim_cursor, entries = parse_xautoclaim(claimed)
        return entries

    async def _run(self, script: str, *arguments: int | str) -> Any:  # noqa: ANN401 - the type depends on the script
        return await self._client.execute("EVAL", script, 1, self._address.stream, GROUP, *arguments)

    # Error handling that all calls share.

    async def _drop_invalid(self, entries: Entries) -> Sequence[Message]:
        """Delete invalid stream entries, log how many there were, and return the valid messages."""
        if entries.invalid:
            await self.acknowledge(entries.invalid)
            self._emit(BrokerEntriesDropped(len(entries.invalid)))
        return entries.messages

    async def _with_group[Result](self, call: Callable[[bool], Awaitable[Result]]) -> Result:
        """Run `call`. If the consumer group is missing, create it and retry once. `call` receives True on the retry."""
        creations = self._group_creations
        try:
            result = await call(False)
        except ResponseError as error:
            if not is_group_missing(error):
                raise
            async with self._group_lock:
                if self._group_creations == creations:  # If the count changed, another task created the group.
                    await self._create_group(error)
            return await call(True)
        self._group_creations = self._group_creations or 1
        return result

    async def _create_group(self, cause: ResponseError) -> None:
        """Create the consumer group. Raise `cause` instead if the group has been recreated too often."""
        now = asyncio.get_running_loop().time()
        if len(self._recreated_at) == MAX_RECREATIONS and now - self._recreated_at[0] < RECREATION_WINDOW_SECONDS:
            raise cause
        try:
            await self._client.execute("XGROUP", "CREATE", self._address.stream, GROUP, "0", "MKSTREAM")
        except ResponseError as error:
            if error_code(error) != "BUSYGROUP":  # Another consumer may have created it first.
                raise
        self._recreated_at.append(now)
        self._claim_cursor = _START
        self._group_creations += 1
        if self._group_creations > 1:
            self._emit(BrokerEmptied())

    async def _with_timeout[Result](
        self, call: Callable[[], Awaitable[Result]], seconds: float | None = None
    ) -> Result:
        """Run `call` with a timeout, and translate any failure into `BrokerUnavailable`."""
        seconds = seconds or self._response_timeout
        try:
            async with asyncio.timeout(seconds), self._connection_slots:
                return await call()
        except (RedisError, OSError) as error:
            with suppress(RedisError, OSError):  # The server has just failed, so closing may fail too.
                async with asyncio.timeout(CLOSE_SECONDS):
                    await self._client.close_idle()
            address = self._address
            raise translate_error(
                error, display_url=address.display_url, stream=address.stream, timeout=seconds
            ) from error
