"""Publish persistent, mandatory messages to RabbitMQ, and wait for the confirmation of each.

A channel carries one message at a time. RabbitMQ reports an error such as an oversized message by closing the channel,
so on a shared channel it would fail unrelated messages too.

During an "alarm" (low memory or disk), RabbitMQ stops reading from publishers, and so does not notice a disconnect.
Relay therefore keeps its connection. If it reconnected, the old connections would pile up on the server.
"""

import asyncio
from math import inf
from urllib.parse import quote

import aiormq
from aiormq import exceptions, spec
from aiormq.abc import AbstractChannel

from relay.domain.delivery import results
from relay.domain.delivery.request import ErrorClass, SendResult
from relay.transports.connector import Network, SendFailed
from relay.transports.login import Login
from relay.transports.message import Message
from relay.transports.rabbitmq.close_reasons import CloseAndBlockReasons
from relay.transports.rabbitmq.url import MAX_SHORT_STRING_BYTES, PORTS, Exchange

MAX_HEADER_NAME_LENGTH = 128
MAX_HEADER_BYTES = 120 * 1024  # A message's properties must fit in one frame, which has 128 KiB by default.

PERSISTENT = 2
"""The `delivery_mode` of a message that RabbitMQ writes to disk."""

MAX_CHANNELS = 256

CHANNEL_LIMIT_SECONDS = 300.0
"""How long Relay uses fewer channels after hitting the server's channel limit. More may be available later."""

MIN_FRAME_BYTES = 4096
"""The lowest frame size limit that AMQP allows. A tiny one would make splitting a payload block the event loop."""

REPLY_BYTES = 512
"""The most bytes that the server sends to open a channel and to confirm or reject one message."""

MAX_UNEXPECTED_BYTES = 1024 * 1024
"""How much the server may send besides replies and returned messages. aiormq itself buffers without a limit."""

ALARM_PATIENCE = 0.8
"""The share of an attempt's remaining time that it waits for an alarm to end.

The attempt gives up early, because reaching its deadline would close the connection.
"""

_LOST = results.failed(ErrorClass.RESET, "the connection closed before RabbitMQ confirmed the message")


class RabbitMqConnector:
    """Sends an endpoint's messages over one connection, which it replaces after a failure."""

    def __init__(self, exchange: Exchange, login: Login, network: Network) -> None:
        self._exchange = exchange
        self._login = login
        self._network = network
        self._session: _Session | None = None
        self._max_channels = MAX_CHANNELS
        self._reduced_until = inf  # When a reduced `_max_channels` returns to `MAX_CHANNELS`.

    async def send(self, message: Message, /, *, deadline: float) -> SendResult:
        if self._exchange.routing_key is None and not if_short(message.event_type):
            return results.unsupported(f"the event type exceeds a routing key's {MAX_SHORT_STRING_BYTES} bytes")
        while True:
            session = self._open_session()
            result = await session.publish(message, patience=(deadline - self._network.clock()) * ALARM_PATIENCE)
            # Retry only if the server's channel limit ended the connection. Each retry halves the number of channels.
            hit_channel_limit = result is session.failure and session.reasons.channel_limit is not None
            if not hit_channel_limit or session.max_channels == 1:
                return result

    def _open_session(self) -> _Session:
        """Return the current session, or a new one if it has ended. Use fewer channels after hitting their limit."""
        session, now = self._session, self._network.clock()
        if now >= self._reduced_until:
            self._max_channels, self._reduced_until = MAX_CHANNELS, inf
        if session is None or session.has_ended:
            if session is not None and (limit := session.reasons.channel_limit) is not None:
                # Take only half, because other workers and applications share the limit.
                self._max_channels = max(1, min(limit, session.max_channels) // 2)
                self._reduced_until = now + CHANNEL_LIMIT_SECONDS
            session = self._session = _Session(self._exchange, self._login, self._network)
        session.max_channels = self._max_channels
        return session

    async def close(self) -> None:
        if self._session is not None:
            await self._session.close()


class _Session(aiormq.TransportFactory):
    """One connection and its channels. When it ends, all of its attempts report the same cause."""

    def __init__(self, exchange: Exchange, login: Login, network: Network) -> None:
        self.max_channels = 0
        """The most channels to open. The connector sets this before each message, and never lowers it."""
        self.reasons = CloseAndBlockReasons()
        self.failure: SendResult | None = None
        self._exchange = exchange
        self._network = network
        # aiormq takes file paths and TLS options from a URL, so it gets a placeholder instead of the user's URL.
        credentials = f"{quote(login.username, safe='')}:{quote(login.password.expose(), safe='')}"
        self._connection = aiormq.Connection(f"amqp://{credentials}@broker.invalid/?name=Relay", transport_factory=self)
        self._connection.vhost = exchange.vhost
        # Use an unbounded queue, because aiormq drops its reply to a channel's closing if the queue is full. The number
        # of channels limits its length in practice.
        self._connection.write_queue = asyncio.Queue()
        self._free_channels: asyncio.LifoQueue[int] = asyncio.LifoQueue()
        self._last_channel = 0
        self._transport: asyncio.Transport | None = None
        # The tasks that have reserved a channel.
        self._channel_holders: set[asyncio.Task[SendResult]] = set()
        # The channel holders whose attempts gave up during an alarm. RabbitMQ still reads their messages afterward.
        self._abandoned: set[asyncio.Task[SendResult]] = set()
        # `note_received` compares the next two counts, to limit how much the server can send.
        self._returnable_bytes = 0  # The size of the messages in flight, which the server may send back.
        self._unexplained_bytes = 0  # The received bytes that no finished message accounts for.
        self._opening = asyncio.create_task(self._open())

    @property
    def has_ended(self) -> bool:
        return self.failure is not None or (self._opening.done() and not self._connection.is_opened)

    async def create(self, url: object, **_: object) -> tuple[asyncio.StreamReader, asyncio.StreamWriter]:  # noqa: ARG002 - aiormq's URL has no real host
        """Open the socket for aiormq."""
        reader, exchange = _CountingReader(self), self._exchange
        self._transport, protocol = await self._network.connect(
            lambda: asyncio.StreamReaderProtocol(reader),
            exchange.host,
            exchange.port,
            tls=exchange.uses_tls,
            standard_ports=PORTS.values(),
        )
        return reader, asyncio.StreamWriter(self._transport, protocol, reader, asyncio.get_running_loop())

    async def publish(self, message: Message, *, patience: float) -> SendResult:
        """Publish a message. If an alarm still blocks it after `patience` seconds, return a throttled result.

        The dispatcher handles every other timeout.
        """
        sending = asyncio.create_task(self._send(message))
        try:
            await asyncio.wait([sending], timeout=patience)
            if not sending.done() and await self._is_blocked():
                if sending in self._channel_holders:
                    self._abandoned.add(sending)
                if not sending.done():  # It may have finished during the check for an alarm.
                    return self._alarm_result()
            return await sending
        finally:
            if sending not in self._abandoned:
                sending.cancel()

    async def _send(self, message: Message) -> SendResult:
        # An abandoned message must not arrive after a later one with the same ordering key.
        if earlier := [other for other in (self._opening, *self._abandoned) if not other.done()]:
            await asyncio.wait(earlier)
        if self.failure is not None:
            return self.failure
        number, task = await self._reserve_channel(), asyncio.current_task()
        assert task is not None
        self._channel_holders.add(task)
        try:
            channel = await self._channel(number)
            if task in self._abandoned:  # The attempt gave up while the channel was opening.
                return self._alarm_result()
            return await self._publish_on(channel, message)
        except exceptions.ChannelClosed as error:
            return channel_failure(error)
        except (Exception, asyncio.CancelledError) as error:
            # When a connection ends, aiormq raises one of many types, including CancelledError and a bare Exception.
            if task.cancelling():
                raise
            return self.end(self._explain(error))
        finally:
            self._channel_holders.discard(task)
            self._abandoned.discard(task)
            self._free_channels.put_nowait(number)

    async def _is_blocked(self) -> bool:
        """Return whether an alarm blocks the open connection. aiormq's `ready` waits for as long as one does."""
        try:
            async with asyncio.timeout(0):
                await self._connection.ready()
        except TimeoutError:
            return self._connection.is_opened
        return False

    def _alarm_result(self) -> SendResult:
        return results.throttled(f"RabbitMQ is blocking publishers because of an alarm: {self.reasons.block_reason}")

    def _explain(self, error: BaseException) -> SendResult:
        """Classify the end of the connection, in RabbitMQ's own words if it gave a reason."""
        failure, reason = connection_failure(error), self.reasons.close_reason
        if self.reasons.channel_limit is not None:
            return results.throttled(reason)
        if not reason:
            return failure
        is_misconfigured = failure.error_class is ErrorClass.MISCONFIGURED
        return results.misconfigured(reason) if is_misconfigured else results.unavailable(reason)

    def note_received(self, data: bytes) -> None:
        """Read RabbitMQ's reasons from incoming bytes, and drop the connection if the server sends too much."""
        self.reasons.feed(data)
        self._unexplained_bytes += len(data)
        if self._unexplained_bytes > self._returnable_bytes + MAX_UNEXPECTED_BYTES:
            self.end(results.failed(ErrorClass.PROTOCOL, "the server's response exceeded the size limit"))

    def end(self, failure: SendResult) -> SendResult:
        """Drop the connection with its unsent messages, and return the first failure."""
        self.failure = self.failure or failure
        if self._transport is None:
            self._opening.cancel()
        else:
            self._transport.abort()
        return self.failure

    async def close(self) -> None:
        if self._connection.is_opened and not self._abandoned:
            await self._connection.close()
        self.end(_LOST)
        await asyncio.wait([self._opening, *self._abandoned])

    async def _open(self) -> None:
        try:
            await self._connection.connect()
        except Exception as error:  # noqa: BLE001 - every waiting attempt reports it
            self.end(self._explain(error))
            return
        if 0 < self._connection.connection_tune.frame_max < MIN_FRAME_BYTES:
            self.end(results.failed(ErrorClass.PROTOCOL, "the server's frame_max is lower than AMQP allows"))

    async def _reserve_channel(self) -> int:
        """Return the number of a free channel, or else of a new one if the limits allow it."""
        limit = min(self._connection.connection_tune.channel_max or MAX_CHANNELS, self.max_channels)
        if self._free_channels.empty() and self._last_channel < limit:
            self._last_channel += 1
            return self._last_channel
        return await self._free_channels.get()

    async def _channel(self, number: int) -> AbstractChannel:
        return self._connection.channels.get(number) or await self._connection.channel(number)

    async def _publish_on(self, channel: AbstractChannel, message: Message) -> SendResult:
        exchange = self._exchange
        key = message.event_type if exchange.routing_key is None else exchange.routing_key
        # An unroutable message comes back whole. Allow 1% for framing, and one frame for its headers.
        returnable = len(message.body) * 101 // 100 + MIN_FRAME_BYTES
        explained = REPLY_BYTES  # The received bytes that this message accounts for.
        self._returnable_bytes += returnable
        try:
            await channel.basic_publish(
                message.body,
                exchange=exchange.name,
                routing_key=key,
                properties=_properties(message),
                mandatory=True,
            )
        except exceptions.PublishError:  # The message came back.
            explained = returnable
            if not exchange.name:
                return results.misconfigured(f"NO_ROUTE - the queue '{key}' does not exist; create it")
            return results.misconfigured(f"NO_ROUTE - exchange '{exchange.name}' routes '{key}' to no queue; bind one")
        except exceptions.DeliveryError:
            return results.throttled("basic.nack - a queue is full or unavailable")
        finally:
            self._returnable_bytes -= returnable
            self._unexplained_bytes = max(0, self._unexplained_bytes - explained)
        return results.confirmed(f"message_id {message.deduplication_id}")


class _CountingReader(asyncio.StreamReader):
    def __init__(self, session: _Session) -> None:
        super().__init__()
        self._session = session

    def feed_data(self, data: bytes) -> None:  # type: ignore[override]  # asyncio only passes bytes.
        self._session.note_received(data)
        super().feed_data(data)


def _headers_fit(headers: dict[str, str]) -> bool:
    # Each header also has a type and two lengths, which take six bytes.
    size = sum(len(name) + len(value) + 6 for name, value in headers.items())
    return size <= MAX_HEADER_BYTES and max(map(len, headers)) <= MAX_HEADER_NAME_LENGTH


def _properties(message: Message) -> spec.Basic.Properties:
    content_type = message.attributes.get("Content-Type")
    return spec.Basic.Properties(
        content_type=if_short(content_type) if content_type else None,
        headers=dict(message.attributes_within(_headers_fit)),
        delivery_mode=PERSISTENT,
        message_id=message.deduplication_id,
        message_type=if_short(message.event_type),
    )


def if_short(text: str) -> str | None:
    """Return the text if it fits in an AMQP short string, and otherwise None."""
    return text if len(text.encode()) <= MAX_SHORT_STRING_BYTES else None


def channel_failure(error: exceptions.ChannelClosed) -> SendResult:
    text = str(error.args[-1])
    is_too_large = isinstance(error, exceptions.ChannelPreconditionFailed) and "message size" in text
    return results.rejected(text) if is_too_large else results.misconfigured(text)


def connection_failure(error: BaseException) -> SendResult:
    match error:
        case SendFailed():
            return error.result
        case exceptions.ProbableAuthenticationError():
            return results.misconfigured(str(error.args[-1]))
        case exceptions.AuthenticationError():
            return results.misconfigured("the server does not offer the PLAIN login mechanism")
        case exceptions.InvalidFrameError() if "Connection.OpenOk" in str(error):  # aiormq drops the server's text.
            return results.misconfigured("NOT_ALLOWED - the virtual host is missing, down, full or closed to this user")
        case exceptions.ConnectionClosed():
            return results.unavailable(str(error.args[-1]))
        case exceptions.ProtocolSyntaxError() | ValueError():
            return results.failed(ErrorClass.PROTOCOL, "the server does not speak AMQP 0-9-1 with publisher confirms")
        case _:
            return _LOST._replace(detail=f"{_LOST.detail} ({error.__cause__ or type(error).__name__})")
