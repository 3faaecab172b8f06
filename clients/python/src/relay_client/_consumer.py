"""The loop of `consume`.

A handler starts only on a message whose lease Relay has just granted or renewed. While the handler runs, a heartbeat
renews that lease, up to a time limit. Messages that wait behind a slow handler, or that remain when the loop is
interrupted, are released, which uses none of their attempts.
"""

import asyncio
import inspect
import logging
import threading
import time
from collections.abc import Awaitable, Callable
from contextlib import suppress
from dataclasses import replace
from functools import partial
from typing import NamedTuple

from relay_client._errors import RelayError
from relay_client._models import Message
from relay_client._operations import MAX_RETRY_AFTER_SECONDS, Operation, Operations

Handler = Callable[[Message], object]

BRIEF_TIMEOUT_SECONDS = 5.0
"""The time limit of a heartbeat or cleanup request. These are not retried, because the loop waits for them."""

log = logging.getLogger("relay_client")


class _Result(NamedTuple):
    """How a handler ended. `reason` is its exception's class, because the exception's text can hold private data."""

    action: str
    message: Message
    reason: str | None = None


class _Stopwatch:
    """Reads two clocks: the monotonic one stops while the machine sleeps, and the other can be set back."""

    def __init__(self) -> None:
        self._monotonic, self._wall = time.monotonic(), time.time()

    @property
    def seconds(self) -> float:
        return max(time.monotonic() - self._monotonic, time.time() - self._wall)


class Consumer:
    """The leases of one `consume` call. The heartbeat runs only while the loop waits for it, so they need no lock."""

    def __init__(
        self,
        operations: Operations,
        endpoint_id: str,
        limit: int,
        wait: float,
        visibility: float,
        max_handler_seconds: float | None,
    ) -> None:
        if max_handler_seconds is not None and not max_handler_seconds >= 0:
            raise ValueError("`max_handler_seconds` must be zero or more.")
        self._operations = operations
        self._brief = replace(operations, max_retries=0, timeout=min(operations.timeout, BRIEF_TIMEOUT_SECONDS))
        self._endpoint_id = endpoint_id
        self._limit, self._wait, self._visibility = limit, wait, visibility
        self._heartbeat_seconds = visibility / 3
        self._max_handler_seconds = 10 * visibility if max_handler_seconds is None else max_handler_seconds
        self._waiting: list[Message] = []
        self._lease_age = _Stopwatch()
        self._unreported: _Result | None = None

    def run(self, perform: Callable[[Operation[None]], None], handler: Handler, stop: threading.Event | None) -> None:
        def beat(message: Message, started: _Stopwatch, done: threading.Event) -> None:
            while not done.wait(self._heartbeat_seconds):
                if not self._may_renew(message, started):
                    perform(self._release_waiting())
                    return
                perform(self._heartbeat(message))

        def handle(message: Message) -> object:
            done = threading.Event()
            heartbeat = threading.Thread(target=beat, args=(message, _Stopwatch(), done), daemon=True)
            heartbeat.start()
            try:
                return handler(message)
            except KeyboardInterrupt:
                self._unreported = _Result("release", message)
                raise
            finally:
                done.set()
                heartbeat.join()

        try:
            perform(self._loop(handle, stop))
        finally:
            perform(self._clean_up())

    async def run_async(
        self, perform: Callable[[Operation[None]], Awaitable[None]], handler: Handler, stop: asyncio.Event | None
    ) -> None:
        async def beat(message: Message, started: _Stopwatch, done: asyncio.Event) -> None:
            while not await _is_set_within(done, self._heartbeat_seconds):
                if not self._may_renew(message, started):
                    await perform(self._release_waiting())
                    return
                await perform(self._heartbeat(message))

        async def handle(message: Message) -> None:
            done = asyncio.Event()
            heartbeat = asyncio.create_task(beat(message, _Stopwatch(), done))
            try:
                if inspect.isawaitable(result := handler(message)):
                    await result
                self._unreported = _Result("ack", message)  # A cancellation can arrive while the heartbeat ends.
            except asyncio.CancelledError as error:
                # If only something inside the handler was canceled, the message may be the cause. Its attempt counts.
                task = asyncio.current_task()
                action = "release" if task and task.cancelling() else "nack"
                self._unreported = _Result(action, message, type(error).__name__)
                raise
            finally:
                done.set()
                await heartbeat

        try:
            await perform(self._loop(handle, stop))
        finally:
            await perform(self._clean_up())

    def _loop(self, handler: Handler, stop: threading.Event | asyncio.Event | None) -> Operation[None]:
        while self._waiting or not (stop and stop.is_set()):
            try:
                yield from self._report(self._operations)
                if not self._waiting:
                    yield from self._receive()
                elif self._lease_age.seconds <= self._visibility / 10 or (yield from self._renew_waiting()):
                    yield from self._handle(handler, self._waiting.pop(0))
            except RelayError as error:
                if not error.retryable:
                    raise
                log.warning("Could not pull from %s, and will try again: %s", self._endpoint_id, error)
                if stop and stop.is_set():
                    return
                yield min(error.retry_after or 1.0, MAX_RETRY_AFTER_SECONDS)

    def _receive(self) -> Operation[None]:
        # Measure from before the request. The response may be old by the time that this process reads it.
        self._lease_age = _Stopwatch()
        self._waiting = yield from self._operations.receive(
            self._endpoint_id, self._limit, self._wait, self._visibility
        )

    def _renew_waiting(self) -> Operation[bool]:
        """Renew the waiting messages' leases, and drop the lost ones. Return whether a handler can start now."""
        age = _Stopwatch()
        held = yield from self._still_held(self._waiting)
        if lost := len(self._waiting) - len(held):
            log.warning("Skipped %d message(s) from %s, because their leases have ended.", lost, self._endpoint_id)
        self._waiting, self._lease_age = held, age
        return bool(held) and age.seconds < self._visibility

    def _still_held(self, messages: list[Message]) -> Operation[list[Message]]:
        """Extend the leases. Relay only counts the stale ones, so find them by bisection."""
        applied = yield from self._extend(self._operations, messages)
        if applied in (0, len(messages)):
            return messages[:applied]
        middle = len(messages) // 2
        return (yield from self._still_held(messages[:middle])) + (yield from self._still_held(messages[middle:]))

    def _handle(self, handler: Handler, message: Message) -> Operation[None]:
        try:
            yield partial(handler, message)
        except Exception as error:
            log.exception("The handler failed on delivery %s.", message.delivery_id)
            self._unreported = _Result("nack", message, type(error).__name__)
        else:
            self._unreported = _Result("ack", message)
        yield from self._report(self._operations)

    def _report(self, operations: Operations) -> Operation[None]:
        """Send the last handler's result, unless Relay already has it."""
        if self._unreported:
            action, message, reason = self._unreported
            if action == "nack":
                yield from operations.nack(self._endpoint_id, [message], reason)
            else:
                yield from operations.update_leases(self._endpoint_id, action, [message])
            self._unreported = None

    def _may_renew(self, message: Message, started: _Stopwatch) -> bool:
        if started.seconds < self._max_handler_seconds:
            return True
        log.warning("The handler exceeded max_handler_seconds on delivery %s. Its lease will end.", message.delivery_id)
        return False

    def _heartbeat(self, message: Message) -> Operation[None]:
        try:
            yield from self._extend(self._brief, [message, *self._waiting])
        except RelayError as error:
            log.warning("Could not renew the lease of delivery %s: %s", message.delivery_id, error)
        else:
            yield from self._release_waiting()

    def _clean_up(self) -> Operation[None]:
        try:
            yield from self._report(self._brief)
        except RelayError as error:
            log.warning("Could not report the last result to %s. Its lease will expire: %s", self._endpoint_id, error)
        yield from self._release_waiting()

    def _release_waiting(self) -> Operation[None]:
        messages, self._waiting = self._waiting, []
        try:
            yield from self._brief.update_leases(self._endpoint_id, "release", messages)
        except RelayError as error:
            log.warning("Could not release %d message(s) to %s: %s", len(messages), self._endpoint_id, error)

    def _extend(self, operations: Operations, messages: list[Message]) -> Operation[int]:
        return operations.update_leases(self._endpoint_id, "extend", messages, visibility_seconds=self._visibility)


async def _is_set_within(event: asyncio.Event, seconds: float) -> bool:
    with suppress(TimeoutError):
        async with asyncio.timeout(seconds):
            await event.wait()
    return event.is_set()
