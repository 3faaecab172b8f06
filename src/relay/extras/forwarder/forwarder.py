"""Move messages from a queue to Relay.

- A message is acknowledged only after Relay or the dead-letter queue has stored it. A redelivered message has the same
  event ID, so it creates no second event.
- No message overtakes an earlier one of its ordering key that is neither stored nor dead-lettered. See `Publisher`.
- Received messages stay in the window, a bounded buffer that is mostly on disk, until they are acknowledged. A
  rate-limited tenant's messages wait there while the others continue.
- During any other failure, the forwarder neither receives nor reconnects. An outage of Relay therefore uses up neither
  memory nor the broker's limit on redeliveries.

Here, the source and the dead-letter queue are the user's own queues. A `Deferred` is a temporary failure, which the
forwarder retries after a pause.
"""

import asyncio
import sqlite3
import time
from contextlib import AsyncExitStack, closing, suppress

from relay.api_client import ApiClient, ApiError
from relay.command_errors import CommandFailed
from relay.extras.forwarder.broker import (
    BrokerError,
    Message,
    Misconfigured,
    Queue,
    Reader,
    Standby,
    Unsupported,
    broker_call,
    disconnect,
)
from relay.extras.forwarder.dead_letters import DeadLetters
from relay.extras.forwarder.items import MessageFormat, Rejected
from relay.extras.forwarder.progress import Progress
from relay.extras.forwarder.publishing import Accepted, Deferred, Outcome, Publisher, Throttled, check_relay
from relay.extras.forwarder.window import MIB, PAUSE_SECONDS, Capacity, Window

MIN_RETRY_SECONDS, MAX_RETRY_SECONDS = 0.25, 10.0
STOP_SECONDS = 10.0

WRONG_SETTING_STATUSES = (400, 401, 403, 404, 405)
_DELAYED = "Messages that wait for a rate limit now delay the others."
_WINDOW_FULL = "The buffer is full. Raise --buffer-mib or the tenant's events_per_second."


class Forwarder:
    """One run of `relay forward`."""

    def __init__(
        self,
        source: Queue,
        dead_letter: Queue | None,
        relay: ApiClient,
        message_format: MessageFormat,
        progress: Progress,
        *,
        capacity: Capacity,
    ) -> None:
        self._source = source
        self._dead_letters = None if dead_letter is None else DeadLetters(dead_letter, progress.note)
        self._relay = relay
        self._publisher = Publisher(relay)
        self._format = message_format
        self._progress = progress
        self._capacity = capacity
        self._retry_seconds = MIN_RETRY_SECONDS
        self._posting = asyncio.Lock()  # Held while a batch is posted and acknowledged, so that a stop can wait for it.
        self._has_connected = False

    async def run(self, stop: asyncio.Event) -> None:
        """Forward until `stop` is set. Raises `CommandFailed` for a wrong setting or a message with nowhere to go."""
        work = asyncio.create_task(self._forward())
        work.add_done_callback(lambda _: stop.set())
        await stop.wait()
        with suppress(TimeoutError):  # The broker redelivers the messages of an unfinished request.
            await asyncio.wait_for(self._posting.acquire(), STOP_SECONDS)
        work.cancel()
        await asyncio.wait([work])
        if self._dead_letters is not None:
            await self._dead_letters.close()
        self._progress.show("stopped")
        if not work.cancelled():
            work.result()

    async def _forward(self) -> None:
        while failure := await self._check_destinations():
            await self._back_off(failure)
        while True:
            try:
                await self._consume()
            except Standby:
                self._has_connected = True
                self._progress.report_standby()
                await self._pause()
            except BrokerError as error:
                await self._back_off(self._defer_or_fail(f"Cannot read {self._source.url}", error))

    async def _check_destinations(self) -> Deferred | None:
        if self._dead_letters is not None:
            try:
                await self._dead_letters.connect()
            except BrokerError as error:
                return self._defer_or_fail(f"Cannot write to {self._dead_letters.url}", error)
        failure = await asyncio.to_thread(check_relay, self._relay)
        if isinstance(failure, ApiError) and failure.status in WRONG_SETTING_STATUSES:
            raise failure
        return None if failure is None else Deferred(str(failure))

    def _defer_or_fail(self, context: str, error: BrokerError) -> Deferred:
        """Convert a broker's error to a temporary failure, or raise `CommandFailed` if retrying is useless.

        A wrong setting ends the command only if the forwarder has never connected to the source.
        """
        if isinstance(error, Unsupported) or (isinstance(error, Misconfigured) and not self._has_connected):
            raise CommandFailed(f"{context}: {error}") from error
        return Deferred(f"{context}: {error}")

    async def _consume(self) -> None:
        """Connect to the source, and forward its messages until an error ends the connection."""
        stack = AsyncExitStack()
        try:
            async with broker_call():
                reader = await self._source.open_reader(stack, self._progress.note)
            self._has_connected = True
            self._progress.show("connected")
            with closing(Window(self._capacity)) as window:
                try:
                    while True:
                        await self._advance(reader, window)
                        self._progress.update()
                except sqlite3.OperationalError as error:
                    raise self._shrink_window(window, error) from error
        finally:
            await disconnect(stack, self._progress.note)

    def _shrink_window(self, window: Window, error: Exception) -> BrokerError:
        """Lower the capacity after the window's temporary file failed, and return an error that causes a reconnect.

        The next window then fits the disk, or the memory if there is no disk. The broker redelivers the messages.
        """
        size = max(window.used_bytes, self._capacity.memory_bytes) // 2
        self._capacity = self._capacity._replace(total_bytes=size)
        return BrokerError(
            f"the buffer's temporary file failed ({error}), so the buffer is now {size / MIB:,.0f} MiB. "
            "Set TMPDIR to a writable directory with more space, and restart"
        )

    async def _advance(self, reader: Reader, window: Window) -> None:
        """Receive messages if the window needs more, then post one batch and act on its outcomes."""
        messages = []
        if window.wants_more:
            async with broker_call():
                messages = await reader.receive(wait=not window.count)
            for message in messages:
                window.add(message, self._format.to_item(message))
            if reader.limit:  # The text describes the broker's limit that prevents further reading.
                self._progress.report_failure(f"{_DELAYED} {reader.limit}")
        async with self._posting:
            outcomes = await self._publish_next(window)
            failure = await self._settle(reader, window, outcomes)
        if failure:
            await self._back_off(failure)
        elif window.count and not messages and not outcomes:
            await asyncio.sleep(PAUSE_SECONDS)

    async def _settle(self, reader: Reader, window: Window, outcomes: dict[Message, Outcome]) -> Deferred | None:
        """Acknowledge the accepted messages, dead-letter the rejected ones, and return the first failure."""
        accepted = [message for message, outcome in outcomes.items() if isinstance(outcome, Accepted)]
        if accepted:
            self._progress.forwarded += len(accepted)
            await self._acknowledge(reader, accepted, window)
        for message, outcome in outcomes.items():
            if isinstance(outcome, Rejected):
                if failure := await self._dead_letter(message, outcome):
                    return failure
                await self._acknowledge(reader, [message], window)
        return next((outcome for outcome in outcomes.values() if isinstance(outcome, Deferred)), None)

    async def _publish_next(self, window: Window) -> dict[Message, Outcome]:
        """Post the window's next batch to Relay, and return each message's outcome. Pause any rate-limited tenant."""
        batch = window.select(time.monotonic(), self._publisher.max_followers)
        if isinstance(batch, tuple):  # The next message cannot be converted to an event.
            unreadable, rejection = batch
            return {unreadable: rejection}
        if not batch:
            return {}
        outcomes = await asyncio.to_thread(self._publisher.publish, list(batch.values()))
        if not outcomes:  # A batch with followers failed, so the next one has only heads.
            return await self._publish_next(window)
        for item, outcome in zip(batch.values(), outcomes, strict=False):
            if isinstance(outcome, Throttled):
                window.pause(item.tenant, time.monotonic())
                self._progress.report_failure(f"{item.tenant}: {outcome.cause}" if item.tenant else outcome.cause)
        if window.is_full and any(isinstance(outcome, Throttled) for outcome in outcomes):
            self._progress.report_failure(f"{_DELAYED} {_WINDOW_FULL}")
        return dict(zip(batch, outcomes, strict=False))

    async def _acknowledge(self, reader: Reader, messages: list[Message], window: Window) -> None:
        async with broker_call():
            await reader.acknowledge(messages)
        for message in messages:
            window.remove(message)
        self._retry_seconds = MIN_RETRY_SECONDS

    async def _dead_letter(self, message: Message, rejection: Rejected) -> Deferred | None:
        name = self._format.describe(message)
        reason = f"{rejection.code}: {rejection.detail}"
        stopped = f"Stopped at {name}, which remains in {self._source.url}.\n{reason}"
        if self._dead_letters is None:
            return _stop_at(message, f"{stopped}\nFix the cause, or use --dead-letter URL to set such messages aside.")
        try:
            await self._dead_letters.send(message, reason)
        except Unsupported as error:
            return _stop_at(message, f"{stopped}\nUse another --dead-letter. This one cannot take it: {error}")
        except BrokerError as error:
            return Deferred(f"Cannot write {name} to {self._dead_letters.url}: {error}")
        self._progress.dead_lettered += 1
        self._progress.note(f"Dead-lettered {name}. {reason}")
        return None

    async def _back_off(self, failure: Deferred) -> None:
        self._progress.report_failure(failure.cause)
        await self._pause()

    async def _pause(self) -> None:
        await asyncio.sleep(self._retry_seconds)
        self._retry_seconds = min(2 * self._retry_seconds, MAX_RETRY_SECONDS)


def _stop_at(message: Message, explanation: str) -> Deferred:
    """End the command, because a rejected message cannot be dead-lettered.

    If the message is a redelivery from a queue that limits redeliveries, return a temporary failure instead. A
    supervisor's restarts would use up that limit, and the broker would discard the unacknowledged messages.
    """
    if not message.is_at_risk:
        raise CommandFailed(explanation)
    return Deferred(f"{explanation}\nThe forwarder stays up, because restarts count toward the queue's delivery limit.")
