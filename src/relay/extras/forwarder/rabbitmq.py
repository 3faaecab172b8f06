"""Read and write a RabbitMQ queue.

RabbitMQ deals messages to a queue's consumers in turn, which loses their order. A forwarder therefore reads only while
it holds a lock. The lock is an empty, exclusive queue, which RabbitMQ deletes when its connection closes. An exclusive
consumer cannot serve as the lock, because quorum queues ignore that flag.

A stream is not supported. It ignores acknowledgments, and AMQP 0-9-1 has no place to store a consumer's offset.

RabbitMQ sends a subscription only as many unacknowledged messages as its prefetch limit allows. When a rate-limited
tenant's messages use up that limit, the reader replaces the subscription with a new one and keeps the old one's
messages unacknowledged. That lets it reach the other tenants' messages behind them.
"""

import asyncio
import logging
import time
from collections import Counter
from collections.abc import AsyncIterator, Sequence
from contextlib import AsyncExitStack, asynccontextmanager, suppress
from copy import copy
from hashlib import sha256
from typing import NamedTuple, cast
from urllib.parse import quote

import aiormq
from aiormq import exceptions, spec
from aiormq.abc import AbstractChannel, AbstractConnection, DeliveredMessage

from relay.domain.delivery.request import ErrorClass
from relay.domain.events import ordering_key
from relay.extras.forwarder import rabbitmq_decoding
from relay.extras.forwarder.broker import (
    REASON_HEADER,
    BrokerError,
    Message,
    Misconfigured,
    Note,
    Reader,
    Standby,
    Unsupported,
    Writer,
)
from relay.portability.tls import client_context
from relay.transports.login import Login
from relay.transports.rabbitmq.connector import PERSISTENT, channel_failure, connection_failure, if_short
from relay.transports.rabbitmq.url import Exchange

POLL_SECONDS = 1.0
HEARTBEAT_SECONDS = 20
PREFETCH_MESSAGES = 500

RECOVERY_SECONDS, ELECTION_SECONDS = 60.0, 1.0
"""The times that a quorum queue gets after a crash, to read its log and then to elect a leader."""

MAX_PREFETCH_MESSAGES, PREFETCH_BYTES = 10_000, 64 * 1024 * 1024
"""The bounds on a subscription that reads past a rate-limited tenant. RabbitMQ pushes this much into memory."""

RECEIVE_BYTES = 8 * 1024 * 1024
"""One `receive` stops adding messages once they reach this size."""

MAX_SUBSCRIPTIONS = 30
"""The most subscriptions that may have unacknowledged messages.

Keep this at 32 or less. After a disconnect, a quorum queue may requeue more subscriptions' messages out of order.
"""

MAX_REDELIVERIES = 10
"""The reader stops replacing its subscription while it holds a message that was redelivered this many times.

This is half of a quorum queue's default delivery limit. Each consumer timeout counts as a delivery of every held
message.
"""

_STREAM = (
    "it is a stream, which does not record a reader's position, so a restart would skip messages. "
    "Bind a quorum queue to the stream's exchange, and forward that queue."
)
_HOLDS_TOO_MANY = "RabbitMQ cannot keep more unacknowledged messages in order. Raise the tenant's events_per_second."
_NEAR_DELIVERY_LIMIT = (
    f"RabbitMQ has redelivered them {MAX_REDELIVERIES} times, so reading further could use up the queue's delivery "
    "limit. Raise the tenant's events_per_second, and the queue's consumer-timeout."
)

logging.getLogger("aiormq").addHandler(logging.NullHandler())  # It logs the errors that it also raises.
rabbitmq_decoding.install()


@asynccontextmanager
async def _setup_errors() -> AsyncIterator[None]:
    """Raise `Misconfigured` if the queue or exchange does not exist, or if the user may not access it."""
    try:
        yield
    except (exceptions.ChannelNotFoundEntity, exceptions.ChannelAccessRefused) as error:
        raise Misconfigured(channel_failure(error).detail) from error


class RabbitMqQueue:
    """A queue or, for dead letters, an exchange. For a queue, `exchange.routing_key` is the queue's name."""

    def __init__(self, exchange: Exchange, login: Login) -> None:
        self.url = exchange.url.replace("?routing_key=", "?queue=")
        self.name = self.url.split("/", 3)[3]  # Everything after `amqps://HOST/`.
        self._exchange = exchange
        self._queue = exchange.routing_key or ""
        self._login = login
        self._reader: _Reader | None = None

    @_setup_errors()
    async def open_reader(self, stack: AsyncExitStack, _note: Note, /) -> Reader:
        channel = await self._connect(stack)
        try:
            await channel.queue_declare(f"relay-forward.{sha256(self._queue.encode()).hexdigest()}", exclusive=True)
        except exceptions.ChannelLockedResource as error:
            raise Standby from error  # Another forwarder holds the lock.
        if await self._is_stream(channel.connection):
            raise Unsupported(_STREAM)
        max_prefetch = self._reader.max_prefetch if self._reader else MAX_PREFETCH_MESSAGES
        self._reader = _Reader(channel, self._queue, max_prefetch)
        await self._reader.subscribe_if_safe()
        return self._reader

    @_setup_errors()
    async def open_writer(self, stack: AsyncExitStack, /) -> Writer:
        channel = await self._connect(stack)
        if self._exchange.name:
            await channel.exchange_declare(self._exchange.name, passive=True)
        else:
            await channel.queue_declare(self._queue, passive=True)
        return _Writer(channel, self._exchange.name, self._queue)

    async def _is_stream(self, connection: AbstractConnection) -> bool:
        """Return whether the queue is a stream, using only the `read` permission.

        A stream accepts an offset only with a prefetch limit. Other queues reject it, and old brokers ignore it.
        """
        if not await self._accepts_offset(connection, prefetch=1):
            return False
        return not await self._accepts_offset(connection, prefetch=0)

    async def _accepts_offset(self, connection: AbstractConnection, *, prefetch: int) -> bool:
        channel = await connection.channel()
        ignored: asyncio.Queue[DeliveredMessage] = asyncio.Queue()  # Closing the channel requeues them.
        await channel.basic_qos(prefetch_count=prefetch)
        try:
            await channel.basic_consume(self._queue, ignored.put, arguments={"x-stream-offset": "next"})
        except exceptions.ChannelPreconditionFailed:
            return False
        await channel.close()
        return True

    async def _connect(self, stack: AsyncExitStack) -> AbstractChannel:
        exchange, login = self._exchange, self._login
        credentials = f"{quote(login.username, safe='')}:{quote(login.password.expose(), safe='')}"
        connection = aiormq.Connection(
            f"{exchange.scheme}://{credentials}@{exchange.server}/?name=relay-forward&heartbeat={HEARTBEAT_SECONDS}",
            context=client_context() if exchange.uses_tls else None,
        )
        connection.vhost = exchange.vhost
        stack.push_async_callback(connection.close)
        try:
            await connection.connect()
        except (exceptions.ProbableAuthenticationError, exceptions.InvalidFrameError) as error:
            detail = connection_failure(error).detail.rstrip(".")
            raise Misconfigured(f"{detail}. Check the URL, RABBITMQ_USERNAME and RABBITMQ_PASSWORD") from error
        return await connection.channel()


class _Handle(NamedTuple):
    """The data needed to acknowledge or copy a received message. `route` is its exchange and routing key."""

    delivery_tag: int
    consumer_tag: str | None
    route: tuple[str | None, str | None]
    properties: spec.Basic.Properties
    redeliveries: int


class _Reader:
    def __init__(self, channel: AbstractChannel, queue: str, max_prefetch: int) -> None:
        self.limit: str | None = None  # Why the latest `receive` could not read further.
        self.max_prefetch = max_prefetch  # An overflow lowers it, and the next connection's reader inherits it.
        self._channel = cast("aiormq.Channel", channel)
        self._queue = queue
        self._delivered: asyncio.Queue[Message] = asyncio.Queue()  # Pushed by RabbitMQ, and waiting for `receive`.
        self._delivered_bytes = 0
        self._average_bytes = 1.0  # A moving average of the size of about the last 100 messages.
        self._has_overflowed = False  # Whether `_delivered` outgrew its memory, which forces a reconnection.
        self._subscriptions = 0  # How many have been started.
        self._tag = ""  # The current subscription's consumer tag.
        self._prefetch = 0  # The current subscription's prefetch limit.
        self._held: Counter[str | None] = Counter()  # The received, unacknowledged messages, by consumer tag.
        self._held_near_limit = 0  # How many of those have reached `MAX_REDELIVERIES`.
        self._trusts_empty_at = time.monotonic() + RECOVERY_SECONDS

    async def subscribe_if_safe(self) -> None:
        """Start the first subscription, once the previous forwarder's messages are back in the queue.

        After a crash of RabbitMQ, a quorum queue still reserves them for that forwarder. While the queue recovers, it
        claims to be empty and to have no consumers. Its counts are then outdated until it has elected a leader.
        """
        if await self._looks_recovered():
            await asyncio.sleep(ELECTION_SECONDS)
            if await self._looks_recovered():
                await self._subscribe(PREFETCH_MESSAGES)

    async def _looks_recovered(self) -> bool:
        counts = await self._channel.queue_declare(self._queue, passive=True)
        if counts.consumer_count:
            raise BrokerError("the queue has another consumer; stop it, or give Relay its own queue")
        return bool(counts.message_count) or time.monotonic() >= self._trusts_empty_at

    async def _subscribe(self, prefetch: int) -> None:
        """Start a subscription and cancel the previous one, whose unacknowledged messages stay reserved.

        This is the way to get more messages, because a subscription's prefetch limit cannot be raised.
        """
        self._prefetch = prefetch
        await self._channel.basic_qos(prefetch_count=prefetch)
        self._subscriptions += 1
        # RabbitMQ 3's quorum queues requeue messages in the order of these tags.
        previous, self._tag = self._tag, f"relay-forward.{self._subscriptions:010}"
        await self._channel.basic_consume(self._queue, self._on_delivery, consumer_tag=self._tag)
        if previous:  # Canceling it first would delete an auto-delete queue.
            await self._channel.basic_cancel(previous)

    async def _on_delivery(self, delivered: DeliveredMessage) -> None:
        if self._has_overflowed:
            return
        if self._delivered_bytes > 2 * PREFETCH_BYTES and self._delivered.qsize() >= PREFETCH_MESSAGES:
            # The messages have grown since the prefetch limit was chosen. Only a new connection can lower it.
            self._has_overflowed = True
            self.max_prefetch = self._prefetch // 2
            self._delivered = asyncio.Queue()
            return
        message = _parse(delivered)
        self._delivered.put_nowait(message)
        self._delivered_bytes += _size(message)
        self._average_bytes += (_size(message) - self._average_bytes) / 100

    async def receive(self, *, wait: bool) -> list[Message]:
        if not self._subscriptions:
            await asyncio.sleep(POLL_SECONDS if wait else 0)
            await self.subscribe_if_safe()
            return []
        self._check_subscription()
        self.limit = None
        if self._held[self._tag] >= self._prefetch:  # RabbitMQ sends this subscription no more messages.
            if self._held_near_limit:
                self.limit = _NEAR_DELIVERY_LIMIT
            elif len(self._held) >= MAX_SUBSCRIPTIONS:
                self.limit = _HOLDS_TOO_MANY
            else:
                await self._subscribe(self._next_prefetch())
                wait = True
        messages = []
        with suppress(TimeoutError):
            async with asyncio.timeout(POLL_SECONDS if wait else 0):
                messages.append(await self._delivered.get())
        size = sum(map(_size, messages))
        while not self._delivered.empty() and len(messages) < PREFETCH_MESSAGES and size < RECEIVE_BYTES:
            messages.append(self._delivered.get_nowait())
            size += _size(messages[-1])
        self._delivered_bytes -= size
        self._held.update(message.handle.consumer_tag for message in messages)
        self._held_near_limit += _count_near_limit(messages)
        return messages

    def _next_prefetch(self) -> int:
        """Return a new subscription's prefetch limit: the number of held messages, within the bounds on memory."""
        fits_in_memory = int(PREFETCH_BYTES / self._average_bytes)
        prefetch = min(self._held.total(), self.max_prefetch, fits_in_memory)
        return max(prefetch, PREFETCH_MESSAGES)

    async def acknowledge(self, messages: Sequence[Message], /) -> None:
        self._check_subscription()
        for message in messages:
            await self._channel.basic_ack(message.handle.delivery_tag)
        self._held -= Counter(message.handle.consumer_tag for message in messages)
        self._held_near_limit -= _count_near_limit(messages)
        # An ack has no reply. The reply to this call shows that the channel has processed them.
        await self._channel.basic_qos(prefetch_count=self._prefetch)

    def _check_subscription(self) -> None:
        if self._has_overflowed:
            raise BrokerError("the prefetched messages outgrew their memory, so the forwarder will prefetch fewer")
        if self._channel.consumers and not self._channel.is_closed:
            return
        raise BrokerError("the connection closed, or RabbitMQ canceled the subscription")


def _parse(delivered: DeliveredMessage) -> Message:
    properties = copy(delivered.header.properties)
    amqp_headers = properties.headers or {}
    properties.headers = None
    headers = []
    for name, value in amqp_headers.items():
        if isinstance(value, bytes | bytearray):
            headers.append((name, bytes(value)))
        elif value is not None:
            headers.append((name, str(value).encode()))
    if properties.message_type and not any(name.lower() == "type" for name, _ in headers):
        headers.append(("type", properties.message_type.encode()))
    key = next((value for name, value in headers if name.lower() == ordering_key.HEADER), None)
    # Only quorum queues set this header. A redelivered message is at risk there, because they limit redeliveries.
    delivery_count = amqp_headers.get("x-delivery-count")
    is_at_risk = bool(delivered.redelivered) and delivery_count is not None
    redeliveries = delivery_count if is_at_risk and isinstance(delivery_count, int) else 0
    route = (delivered.exchange, delivered.routing_key)
    handle = _Handle(delivered.delivery_tag or 0, delivered.consumer_tag, route, properties, redeliveries)
    return Message(properties.message_id, delivered.body, key, tuple(headers), handle, is_at_risk)


def _count_near_limit(messages: Sequence[Message]) -> int:
    return sum(1 for message in messages if message.handle.redeliveries >= MAX_REDELIVERIES)


def _size(message: Message) -> int:
    # The extra byte keeps the average size above zero, because `_next_prefetch` divides by it.
    return 1 + len(message.body or b"") + sum(len(name) + len(value) for name, value in message.headers)


class _Writer:
    def __init__(self, channel: AbstractChannel, exchange: str, routing_key: str) -> None:
        self._channel = channel
        self._exchange = exchange
        self._routing_key = routing_key

    async def send(self, message: Message, reason: str | None, /) -> None:
        if self._has_returned(message):
            raise Unsupported("the exchange routes dead letters back to the source queue")
        try:
            await self._channel.basic_publish(
                message.body or b"",
                exchange=self._exchange,
                routing_key=self._routing_key,
                properties=_properties(message, reason),
                mandatory=True,
            )
        except exceptions.DeliveryError as error:  # Its text would include the message's body.
            raise BrokerError("no queue took the message; check the bindings and the queue's length limit") from error
        except exceptions.ChannelClosed as error:
            failure = channel_failure(error)
            kind = Unsupported if failure.error_class is ErrorClass.MESSAGE_REJECTED else BrokerError
            raise kind(failure.detail) from error

    def _has_returned(self, message: Message) -> bool:
        """Return whether the message is a dead letter that this writer's route led back to the source queue."""
        return (
            isinstance(message.handle, _Handle)
            and message.handle.route == (self._exchange, self._routing_key)
            and REASON_HEADER in dict(message.headers)
        )


def _properties(message: Message, reason: str | None) -> spec.Basic.Properties:
    """Return the properties for a message's copy, without those that would make RabbitMQ expire, reroute or reject it.

    `if_short` returns None for an ID or a header name that is too long for AMQP.
    """
    if isinstance(message.handle, _Handle):
        properties = copy(message.handle.properties)
    else:
        properties = spec.Basic.Properties(message_id=if_short(message.id or ""))
    properties.headers = {}
    for name, value in message.headers_with(reason):
        if if_short(name) and name not in ("CC", "BCC", "x-death", "x-delivery-count"):
            properties.headers[name] = value.decode() if value.isascii() else bytearray(value)
    properties.delivery_mode = PERSISTENT
    properties.expiration = properties.user_id = None
    return properties
