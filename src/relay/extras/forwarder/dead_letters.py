"""Copy rejected messages to the dead-letter queue."""

from contextlib import AsyncExitStack

from relay.extras.forwarder.broker import (
    BrokerError,
    Message,
    Note,
    Queue,
    Unsupported,
    Writer,
    broker_call,
    disconnect,
)

MAX_REASON_CHARACTERS = 500


class DeadLetters:
    """A writer to the broker's dead-letter queue that reconnects after a failure. Its methods raise `BrokerError`."""

    def __init__(self, queue: Queue, note: Note) -> None:
        self.url = queue.url
        self._queue = queue
        self._note = note
        self._stack = AsyncExitStack()
        self._writer: Writer | None = None

    async def connect(self) -> Writer:
        if self._writer is None:
            await self.close()
            async with broker_call():
                self._writer = await self._queue.open_writer(self._stack)
        return self._writer

    async def send(self, message: Message, reason: str) -> None:
        try:
            await self._send(message, reason.encode("unicode_escape").decode()[:MAX_REASON_CHARACTERS])
        except Unsupported:
            await self._send(message, None)  # The reason may have made the message too large.

    async def close(self) -> None:
        await disconnect(self._stack, self._note)

    async def _send(self, message: Message, reason: str | None) -> None:
        writer = await self.connect()
        try:
            async with broker_call():
                await writer.send(message, reason)
        except BrokerError:
            self._writer = None
            raise
