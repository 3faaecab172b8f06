"""Send each delivery through the HTTP sender, or through its endpoint's connector if it has one.

A plain HTTP delivery passes straight through. A connector handles an endpoint that needs more than that, such as OAuth2
or Kafka. Its attempt runs as a task. A timer reports the result of an overdue task without waiting for it, so the
attempt ends within its lease even if a client library hangs.
"""

import asyncio
import math
from collections.abc import Callable, Sequence
from contextvars import ContextVar
from typing import NamedTuple, cast

from relay.dispatcher.pipeline.connector_pool import DEFAULT_LIMITS, ConnectorPool, PoolEntry, PoolLimits
from relay.dispatcher.pipeline.in_flight import InFlightDelivery
from relay.domain.delivery.internal_failure import describe_exception
from relay.domain.delivery.lifecycle import ClaimedDelivery
from relay.domain.delivery.request import ErrorClass, OutboundRequest, SendResult
from relay.domain.delivery.results import failed
from relay.domain.events.routing import EXAMPLE_SOURCE_PREFIX
from relay.domain.events.source_test import TEST_MARK
from relay.domain.telemetry.events import DeliveryCrashed, Listener
from relay.net import HttpSender
from relay.net.dialer import Dialer
from relay.transports.connector import SendFailed
from relay.transports.interface import Outgoing
from relay.transports.message import Message

GRACE_SECONDS = 0.5
"""How long a connector has after a deadline to report its own, more specific result, such as an HTTP timeout."""

STALL_SECONDS = 1.0
"""If a timer runs this late, the process has stalled, and the endpoint is not blamed for the timeout."""

_ABOUT_MESSAGE = (ErrorClass.MESSAGE_REJECTED, ErrorClass.MESSAGE_UNSUPPORTED)

_suspects_pool = ContextVar("suspects_pool", default=False)  # Set by an attempt's task, for its connector's requests.

CompletedSend = tuple[InFlightDelivery, SendResult]

type Requester = "InFlightDelivery | asyncio.Future[SendResult]"
"""The recipient of a request's result: the delivery itself, or a future that a connector is waiting for."""

OnResults = Callable[[Sequence[tuple[Requester, SendResult]]], None]
SenderFactory = Callable[[OnResults], HttpSender[Requester]]


class _Attempt(NamedTuple):
    entry: PoolEntry
    task: asyncio.Task[None]
    timer: asyncio.TimerHandle
    started_at: float


class DeliverySender:
    """Sends deliveries and passes exactly one result for each to `on_results`, never from inside `submit`."""

    def __init__(
        self,
        make_sender: SenderFactory,
        dialer: Dialer,
        *,
        on_results: Callable[[Sequence[CompletedSend]], None],
        clock: Callable[[], float],
        emit: Listener,
        limits: PoolLimits = DEFAULT_LIMITS,
    ) -> None:
        self._sender = make_sender(self._route_results)
        self._pool = ConnectorPool(dialer, self._request, clock, limits)
        self._on_results = on_results
        self._clock = clock
        self._emit = emit
        self._attempts: dict[InFlightDelivery, _Attempt] = {}
        self._completed: list[CompletedSend] = []

    async def start(self) -> None:
        await self._sender.start()

    async def close(self, timeout: float) -> None:
        """Wait up to `timeout` seconds for attempts in flight, abort the rest, and report every result."""
        deadline = self._clock() + timeout
        self._pool.shutdown.set()
        await self._sender.close(timeout)
        if tasks := [attempt.task for attempt in self._attempts.values()]:
            await asyncio.wait(tasks, timeout=max(deadline - self._clock(), GRACE_SECONDS))
        for delivery in list(self._attempts):
            self._abort(delivery, failed(ErrorClass.CUT_SHORT, "Relay shut down before the response arrived"))
        self._flush()
        await self._pool.close()

    def submit(self, batch: Sequence[tuple[InFlightDelivery, Outgoing]]) -> None:
        """Start the deliveries without blocking. Raises `RuntimeError`, and sends nothing, if the sender is closed."""
        direct = [(delivery, outgoing) for delivery, outgoing in batch if delivery.endpoint.connect is None]
        for delivery, request in cast("list[tuple[InFlightDelivery, OutboundRequest]]", direct):
            request.uses_allowed_hosts = delivery.endpoint.uses_allowed_hosts
            request.suspects_pool = delivery.claimed.suspects_pool
        self._sender.submit(cast("list[tuple[Requester, OutboundRequest]]", direct))
        if len(direct) == len(batch):
            return
        for delivery, outgoing in batch:
            if delivery.endpoint.connect is not None:
                self._start_attempt(delivery, outgoing)

    def _route_results(self, results: Sequence[tuple[Requester, SendResult]]) -> None:
        completed = []
        for requester, result in results:
            if isinstance(requester, InFlightDelivery):
                completed.append((requester, result))
            elif not requester.cancelled():
                requester.set_result(result)
        if completed:
            self._on_results(completed)

    def _start_attempt(self, delivery: InFlightDelivery, outgoing: Outgoing) -> None:
        try:
            entry = self._pool.acquire(delivery.endpoint)
        except ModuleNotFoundError as error:
            detail = f"this dispatcher lacks the module {error.name}; install the transport's extra on every dispatcher"
            self._report(delivery, failed(ErrorClass.LOCAL, detail))
            return
        except Exception as error:  # noqa: BLE001 - one endpoint's error must not block the others
            self._emit(DeliveryCrashed(delivery.endpoint.ref, delivery.claimed.id, error))
            self._report(delivery, failed(ErrorClass.LOCAL, describe_exception(error, "loading the connector")))
            return
        loop, now, seconds = asyncio.get_running_loop(), self._clock(), outgoing.timeout_seconds
        task = loop.create_task(self._run_attempt(delivery, entry, outgoing, now + seconds))
        timer = loop.call_later(seconds, self._start_grace, delivery, seconds)
        self._attempts[delivery] = _Attempt(entry, task, timer, now)

    async def _run_attempt(
        self, delivery: InFlightDelivery, entry: PoolEntry, outgoing: Outgoing, deadline: float
    ) -> None:
        _suspects_pool.set(delivery.claimed.suspects_pool)
        if isinstance(outgoing, OutboundRequest):
            outgoing.asked_at = _asked_at(delivery.claimed)
        try:
            result = await _send(entry, outgoing, deadline)
            is_rejected = result.error_class in _ABOUT_MESSAGE
            if is_rejected and isinstance(outgoing, Message) and outgoing.cloudevent_attributes:
                # These attributes are optional, and only the service knows its size limit. It stored nothing.
                result = await _send(entry, outgoing.without_cloudevent(), deadline)
        except Exception as error:  # noqa: BLE001 - the delivery needs a result after any error
            self._emit(DeliveryCrashed(delivery.endpoint.ref, delivery.claimed.id, error))
            self._pool.discard(entry)
            result = failed(ErrorClass.CUT_SHORT, "an internal error interrupted the request")
        if delivery in self._attempts:
            self._finish(delivery, result)

    def _start_grace(self, delivery: InFlightDelivery, seconds: float) -> None:
        """Give an overdue attempt `GRACE_SECONDS` more.

        If its connector has connections, a timeout would drop them. New attempts therefore get a new connector.
        """
        attempt = self._attempts[delivery]
        if attempt.entry.count_connections():
            self._pool.retire(attempt.entry)
        timer = asyncio.get_running_loop().call_later(GRACE_SECONDS, self._time_out, delivery, seconds)
        self._attempts[delivery] = attempt._replace(timer=timer)

    def _time_out(self, delivery: InFlightDelivery, seconds: float) -> None:
        """Abort an overdue attempt, and the attempts that share its connector's connections."""
        if self._clock() - self._attempts[delivery].started_at > seconds + GRACE_SECONDS + STALL_SECONDS:
            result = failed(ErrorClass.CUT_SHORT, "the attempt timed out while the Relay process was unresponsive")
        else:
            result = failed(ErrorClass.TOTAL_TIMEOUT, f"there was no confirmation within {seconds:g} s")
        entry = self._attempts[delivery].entry
        shares_connections = entry.count_connections() > 0
        self._abort(delivery, result)
        if shares_connections:
            detail = "Relay disconnected because an earlier message timed out"
            # `spares_endpoint` keeps the circuit breaker from counting the same timeout again.
            dropped = result._replace(detail=detail, spares_endpoint=True)
            sharing = [other for other, attempt in self._attempts.items() if attempt.entry is entry]
            for other in sharing:
                self._abort(other, dropped)

    def _abort(self, delivery: InFlightDelivery, result: SendResult) -> None:
        attempt = self._attempts[delivery]
        attempt.task.cancel()
        self._pool.discard(attempt.entry)
        self._finish(delivery, result)

    def _finish(self, delivery: InFlightDelivery, result: SendResult) -> None:
        attempt = self._attempts.pop(delivery)
        attempt.timer.cancel()
        self._pool.release(attempt.entry)
        self._report(delivery, _with_total_time(result, (self._clock() - attempt.started_at) * 1000))

    def _report(self, delivery: InFlightDelivery, result: SendResult) -> None:
        if not self._completed:
            asyncio.get_running_loop().call_soon(self._flush)
        self._completed.append((delivery, result))

    def _flush(self) -> None:
        completed, self._completed = self._completed, []
        if completed:
            self._on_results(completed)

    async def _request(self, request: OutboundRequest) -> SendResult:
        """Send an HTTP request for a connector, such as a request for an OAuth2 token."""
        if self._pool.shutdown.is_set():
            return SendResult(error_class=ErrorClass.LOCAL, detail="Relay shut down before the request was sent")
        request.suspects_pool = _suspects_pool.get()
        future: asyncio.Future[SendResult] = asyncio.get_running_loop().create_future()
        self._sender.submit([(future, request)])
        return await future


def _with_total_time(result: SendResult, total_ms: float) -> SendResult:
    """Extend the last request's timings to the whole attempt. The earlier requests count as connection time."""
    phases = result.phases
    connect_ms = None if phases.connect_ms is None else phases.connect_ms + max(0.0, total_ms - phases.total_ms)
    return result._replace(phases=phases._replace(connect_ms=connect_ms, total_ms=total_ms))


async def _send(entry: PoolEntry, outgoing: Outgoing, deadline: float) -> SendResult:
    try:
        return await entry.connector.send(outgoing, deadline=deadline)
    except SendFailed as failure:
        return failure.result


def _asked_at(claimed: ClaimedDelivery) -> float:
    if claimed.is_free:  # A recovery asked for it, although it may be the event's first attempt.
        return math.inf
    if claimed.redriven_at:
        return claimed.redriven_at.timestamp()
    is_test = claimed.source.startswith(EXAMPLE_SOURCE_PREFIX) or TEST_MARK in claimed.forwarded
    return claimed.received_at.timestamp() if is_test else 0.0
