"""Send HTTP requests and report their results in batches, on the event loop's thread.

Each request is checked against the egress policy, resolved, given a connection slot, and monitored for timeouts. There
is no future or task per request.

Every submitted request produces exactly one result, even after a bug in this module. Unless the event loop stalls, the
result arrives within the request's timeout plus half a second. `on_results` is never called from inside `submit`.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Sequence
from functools import partial
from math import inf
from typing import Generic, TypeVar

import pycurl

from relay.domain.delivery.request import ErrorClass, OutboundRequest, SendFacts
from relay.domain.egress.policy import EgressPolicy, Refusal, judge_all
from relay.net import ca_bundle, errors, progress
from relay.net.connection_limiter import Places
from relay.net.limits import SendLimits
from relay.net.multi import Finished, OnFault, Wire
from relay.net.request import Unsendable
from relay.net.resolver import Answer, Resolver
from relay.net.route import Routes
from relay.net.transfer import Setting, Transfer

Token = TypeVar("Token")

LEAST_SECONDS = 0.05
"""A queued request is not started if it has less than this much time left."""

SILENT = (
    "no data was sent or received for {:g} s; to allow more time, raise RELAY_READ_TIMEOUT_SECS or the "
    "endpoint's timeout_seconds"
)

ON_OUR_CLOCK = frozenset({ErrorClass.DNS_TIMEOUT, ErrorClass.CONNECT_TIMEOUT, ErrorClass.TOTAL_TIMEOUT})
"""Timeouts that keep running while this process is stalled."""

Deliver = Callable[[list[tuple[Token, SendFacts]]], None]


class HttpSender(Generic[Token]):
    """An asynchronous HTTP sender. Call `start` in the loop that it will run on.

    `on_results` receives the finished requests, at most once per loop iteration. `clock` returns monotonic seconds.
    `on_error` receives unexpected exceptions, and defaults to the loop's exception handler.
    """

    def __init__(
        self,
        *,
        policy: EgressPolicy,
        limits: SendLimits,
        clock: Callable[[], float],
        deliver: Deliver[Token],
        on_fault: OnFault | None = None,
    ) -> None:
        self._policy = policy
        self._limits = limits
        self._clock = clock
        self._deliver = deliver
        self._on_fault = on_fault or self._tell_loop
        self._routes = Routes(policy)
        self._live: dict[pycurl.Curl, Transfer[Token]] = {}
        self._free: list[Transfer[Token]] = []
        self._all: list[Transfer[Token]] = []
        self._places: Places[Transfer[Token]] = Places(total=limits.connections, per_origin=limits.connections_per_host)
        self._finished: list[tuple[Token, SendFacts]] = []
        self._flushing = False
        self._sweep_timer: asyncio.TimerHandle | None = None
        self._sweep_due = inf
        self._open = False
        self._empty = asyncio.Event()

    async def start(self) -> None:
        """Prepare for `submit`. Raises `NoAuthorities`, leaving nothing open, if there is no CA bundle."""
        bundle = ca_bundle.find(self._limits.ca_file)
        loop = self._loop = asyncio.get_running_loop()
        self._wire = Wire(
            loop,
            connections=self._limits.connections,
            busy_seconds=self._limits.busy_seconds,
            clock=self._clock,
            collected=self._collected,
            lively=self._look_at_lively,
            on_fault=self._on_fault,
        )
        try:
            self._resolver = Resolver(
                loop,
                limits=self._limits.resolver,
                judge=partial(judge_all, self._policy),
                clock=self._clock,
                on_fault=self._on_fault,
            )
        except BaseException:
            self._wire.close()
            raise
        self._setting = Setting(self._policy, self._limits, bundle, self._wire.forget_idle, self._on_fault)
        self._open = True

    async def close(self, within: float) -> None:
        """Wait up to `timeout` seconds for requests in flight, abort the rest, and release all resources.

        An aborted request is reported as CUT_SHORT if it may have been sent, and as LOCAL otherwise.
        """
        if not self._open:
            return
        self._open = False
        try:
            async with asyncio.timeout(within):
                while self.in_flight:
                    self._empty.clear()
                    await self._empty.wait()
        except TimeoutError:
            now = self._clock()
            for transfer in list(self._live.values()):
                self._guarded(transfer, self._abandon, now)
            self._flush()
        finally:
            self._let_go()

    def _abandon(self, transfer: Transfer[Token], now: float) -> None:
        self._cut_short(transfer, ErrorClass.LOCAL, "Relay shut down before the response arrived", now)

    def _let_go(self) -> None:
        if self._sweep_timer is not None:
            self._sweep_timer.cancel()
        self._resolver.close()
        self._wire.close()
        for transfer in self._all:
            transfer.curl.close()

    @property
    def in_flight(self) -> int:
        """The number of submitted requests whose result has not been reported yet."""
        return len(self._live) + len(self._finished)

    def submit(self, batch: Sequence[tuple[Token, OutboundRequest]]) -> None:
        """Start requests without blocking. Each result is passed to `on_results`.

        Raises `RuntimeError` if the sender is not open, in which case nothing is sent.
        """
        if not self._open:
            raise RuntimeError("the sender is not open")
        now = self._clock()
        if self._sweep_timer is None:
            self._arm_sweep(now)
        for token, request in batch:
            self._take(token, request, now)
        try:
            self._wire.run()
        except Exception as fault:  # noqa: BLE001 - the requests were accepted, and the sweep will finish them
            self._on_fault("failed to start the submitted requests", fault)

    # The lifecycle of one request.

    def _take(self, token: Token, request: OutboundRequest, now: float) -> None:
        try:
            transfer = self._begun(token, request, now)
        except Exception as fault:  # noqa: BLE001 - one request's bug must not block the others
            fault.add_note(str(token))
            self._on_fault("failed to start a request", fault)
            self._finish(token, SendFacts(error_class=ErrorClass.LOCAL, detail="the request could not be started"))
            return
        if transfer is not None:
            self._guarded(transfer, self._proceed, now)

    def _begun(self, token: Token, request: OutboundRequest, now: float) -> Transfer[Token] | None:
        """Return a transfer for the request. If its URL is not allowed, report that and return None."""
        route = self._routes.find(request.url)
        if isinstance(route, Refusal):
            self._finish(token, SendFacts(error_class=errors.refused_class(route.reason), detail=route.detail))
            return None
        transfer = self._free.pop() if self._free else self._make_transfer()
        transfer.begin(token, request, route, now)
        self._live[transfer.curl] = transfer
        return transfer

    def _guarded(self, transfer: Transfer[Token], step: Callable[[Transfer[Token], float], object], now: float) -> None:
        """Run one step of a transfer. An unexpected exception fails only that transfer."""
        turn = transfer.turn
        try:
            step(transfer, now)
        except Exception as fault:  # noqa: BLE001 - every request needs a result after any error
            self._broke(transfer, turn, fault)

    def _broke(self, transfer: Transfer[Token], turn: int, fault: Exception) -> None:
        """Log the exception and fail the transfer's request, unless that request has already finished."""
        is_under_way = transfer.turn == turn and transfer.curl in self._live
        if is_under_way:
            fault.add_note(str(transfer.token))
        self._on_fault("unexpected error during a request", fault)
        if is_under_way:
            # Build the result without calling the transfer or libcurl, because either may have caused the error.
            sent = transfer.has_left or transfer.on_wire_at is not None
            error = ErrorClass.CUT_SHORT if sent else ErrorClass.LOCAL
            self._end(transfer, SendFacts(error_class=error, detail="an internal error interrupted the request"))

    def _make_transfer(self) -> Transfer[Token]:
        transfer: Transfer[Token] = Transfer(self._setting)
        # Handles live as long as the sender, because reused connections refer to the handle that opened them.
        self._all.append(transfer)
        return transfer

    def _proceed(self, transfer: Transfer[Token], now: float) -> None:
        if transfer.route.fresh_until > now:
            self._launch(transfer, now)
        else:
            self._look_up(transfer, now)

    def _look_up(self, transfer: Transfer[Token], now: float) -> None:
        name = transfer.route.target.host
        answer = self._resolver.known(name)
        if answer is not None:
            self._resolved(transfer, answer)
            return
        left = min(self._limits.connect_seconds, transfer.deadline - now)
        self._resolver.resolve(name, partial(self._resolved_later, transfer, transfer.turn), left)

    def _resolved_later(self, transfer: Transfer[Token], turn: int, answer: Answer) -> None:
        if transfer.turn != turn:
            return  # The request has finished, and its transfer may have been reused.
        self._guarded(transfer, lambda waiting, _: self._resolved(waiting, answer), self._clock())
        self._wire.run()

    def _resolved(self, transfer: Transfer[Token], answer: Answer) -> None:
        now = self._clock()
        if answer.refusal is not None:
            refusal = answer.refusal
            self._end(transfer, transfer.cut_short(errors.refused_class(refusal.reason), refusal.detail, now))
        elif answer.error is not None:
            self._end(transfer, transfer.cut_short(answer.error, answer.detail, now))
        else:
            transfer.route.take(answer)
            self._launch(transfer, now)

    def _launch(self, transfer: Transfer[Token], now: float) -> None:
        """Start a transfer, or queue it if no connection slot is free."""
        if not self._places.has_room(transfer.route.origin):
            transfer.had_to_wait = True
            self._places.wait(transfer.route.origin, transfer)
            return
        try:
            transfer.prepare(now)
        except Unsendable as fault:
            self._end(transfer, transfer.cut_short(ErrorClass.REFUSED_URL, f"the request cannot be sent: {fault}", now))
            return
        transfer.moved_at = now
        self._put_on_wire(transfer, now)

    def _put_on_wire(self, transfer: Transfer[Token], since: float) -> None:
        self._wire.add(transfer.curl)
        transfer.on_wire_at = since
        self._places.take(transfer.route.origin)

    def _take_off_wire(self, transfer: Transfer[Token]) -> None:
        """Free the transfer's connection slot, if it has one."""
        if transfer.on_wire_at is None:
            return
        transfer.on_wire_at = None
        self._places.give_back(transfer.route.origin)
        self._wire.drop(transfer.curl)

    def _collected(self, finished: list[Finished]) -> None:
        now = self._clock()
        for curl, code, text in finished:
            transfer = self._live.get(curl)
            if transfer is None:
                continue  # An unexpected exception has already ended it.
            turn = transfer.turn
            try:
                self._conclude(transfer, code, text, now)
            except Exception as fault:  # noqa: BLE001 - one request's bug must not lose the other results
                self._broke(transfer, turn, fault)
        self._launch_waiting(now)

    def _conclude(self, transfer: Transfer[Token], code: int, text: str, now: float) -> None:
        """Report or retry a transfer that libcurl has finished."""
        if code and transfer.died_with_its_connection(code):
            self._try_again(transfer, now)
            return
        if transfer.is_new_connection:
            self._wire.note(progress.socket_of(transfer.curl), multiplexed=transfer.is_multiplexed)
        self._end(transfer, transfer.facts(code, text, now))

    def _try_again(self, transfer: Transfer[Token], now: float) -> None:
        """Retry once, immediately, after a reused connection turned out to be dead. The request keeps its slot."""
        since = transfer.on_wire_at
        assert since is not None, "only an active transfer can lose its connection"
        transfer.has_left = True
        self._take_off_wire(transfer)
        transfer.renew(now)
        self._put_on_wire(transfer, since)
        self._loop.call_soon(self._run)

    def _run(self) -> None:
        if self._open or self._live:
            self._wire.run()

    def _launch_waiting(self, now: float) -> None:
        """Give free slots to the longest-waiting requests."""
        if not self._places.anyone_waits:
            return
        while (transfer := self._places.next()) is not None:
            transfer.connecting_since = now
            self._guarded(transfer, self._give_up if _is_late(transfer, now) else self._proceed, now)
        self._loop.call_soon(self._run)

    def _give_up(self, transfer: Transfer[Token], now: float) -> None:
        """Fail a request that timed out waiting for a slot. This is a local error."""
        self._cut_short(transfer, ErrorClass.LOCAL, "timed out waiting for a free connection", now)

    def _end(self, transfer: Transfer[Token], facts: SendFacts) -> None:
        """Report the transfer's result and return the transfer to the pool."""
        facts = self._fairly(transfer, facts)
        del self._live[transfer.curl]
        self._finish(transfer.token, facts)
        try:
            self._take_off_wire(transfer)
            transfer.clear()
        except Exception as fault:  # noqa: BLE001 - the result is reported; only the handle is lost
            self._on_fault("failed to reset a libcurl handle", fault)
        else:
            self._free.append(transfer)

    def _fairly(self, transfer: Transfer[Token], facts: SendFacts) -> SendFacts:
        """Reclassify a timeout that a stall of this process may have caused."""
        if facts.error_class not in ON_OUR_CLOCK or facts.status_code is not None:
            return facts
        if not (transfer.held_up or self._is_stalled(self._clock())):
            return facts
        detail = "Relay was stalled, so the timeout is not attributed to the endpoint"
        return facts._replace(error_class=transfer.owned(ErrorClass.LOCAL), detail=detail)

    def _is_stalled(self, now: float) -> bool:
        """Return whether the event loop has just resumed after a stall."""
        return now - self._sweep_due > self._limits.stall_seconds

    def _cut_short(self, transfer: Transfer[Token], error: ErrorClass, detail: str, now: float) -> None:
        self._end(transfer, transfer.cut_short(error, detail, now))

    # Reporting results.

    def _finish(self, token: Token, facts: SendFacts) -> None:
        self._finished.append((token, facts))
        if not self._flushing:
            self._flushing = True
            self._loop.call_soon(self._flush)

    def _flush(self) -> None:
        self._flushing = False
        finished, self._finished = self._finished, []
        if finished:
            try:
                self._deliver(finished)
            except Exception as fault:  # noqa: BLE001 - later results must still be reported
                self._on_fault("the result callback failed", fault)
        if not self.in_flight:
            self._empty.set()

    # The periodic sweep.

    def _sweep(self) -> None:
        """Abort transfers that are silent, flooding or queued too long. Runs twice a second while any is in flight."""
        self._sweep_timer = None
        try:
            now = self._clock()
            if self._is_stalled(now):
                self._excuse(now)
            self._sweep_due = inf
            self._sweep_silent(now)
            self._sweep_waiting(now)
            self._wire.run()
        except Exception as fault:  # noqa: BLE001 - the next sweep must run after any error
            self._on_fault("the timeout sweep failed", fault)
        finally:
            if self._live:
                self._arm_sweep(self._clock())

    def _arm_sweep(self, now: float) -> None:
        self._sweep_due = now + self._limits.sweep_seconds
        self._sweep_timer = self._loop.call_later(self._limits.sweep_seconds, self._sweep)

    def _excuse(self, now: float) -> None:
        """After a stall, restart each read timeout and exempt the endpoints from blame for other timeouts."""
        for transfer in self._live.values():
            transfer.held_up = True
            transfer.moved_at = now

    def _sweep_silent(self, now: float) -> None:
        began_before = now - self._limits.sweep_seconds
        slow = [each for each in self._live.values() if (each.on_wire_at or now) < began_before]
        fds = [progress.socket_of(transfer.curl) for transfer in slow]
        shared = progress.shared(fds)
        for transfer, fd in zip(slow, fds, strict=True):
            self._guarded(transfer, partial(self._look_at, fd, alone=fd not in shared), now)

    def _look_at(self, fd: int, transfer: Transfer[Token], now: float, *, alone: bool) -> None:
        """Abort a connected transfer that has been silent for too long or has received far too much data."""
        self._wire.watch_again(fd)
        if self._end_flooding(fd, transfer, now):
            return
        moved = progress.bytes_moved(transfer.curl, fd, alone=alone)
        if moved != transfer.moved or not transfer.is_connected:
            transfer.moved, transfer.moved_at = moved, now
            return
        allowed = max(self._limits.silence_seconds, transfer.request.silence_seconds)
        if now - transfer.moved_at >= allowed:
            self._cut_short(transfer, ErrorClass.SILENCE_TIMEOUT, SILENT.format(allowed), now)

    def _look_at_lively(self, fds: set[int]) -> None:
        """Check busy sockets for flooding now, because they could use a lot of CPU time before the next sweep."""
        now = self._clock()
        for transfer in list(self._live.values()):
            if transfer.on_wire_at is not None and (fd := progress.socket_of(transfer.curl)) in fds:
                self._guarded(transfer, partial(self._end_flooding, fd), now)
        self._launch_waiting(now)

    def _end_flooding(self, fd: int, transfer: Transfer[Token], now: float) -> bool:
        """Abort the transfer if it has received far more data than a response may have. Return whether it had."""
        flooded = transfer.is_flooded(fd)
        if flooded:
            self._cut_short(transfer, ErrorClass.PROTOCOL, "the response exceeded the size limit", now)
        return flooded

    def _sweep_waiting(self, now: float) -> None:
        for transfer in self._places.take_out(partial(_is_late, now=now)):
            self._guarded(transfer, self._give_up, now)
        self._launch_waiting(now)  # Aborted transfers may have freed slots.

    def _tell_loop(self, sentence: str, fault: BaseException) -> None:
        self._loop.call_exception_handler({"message": sentence, "exception": fault})


def _is_late(transfer: Transfer[Token], now: float) -> bool:
    return transfer.deadline - now < LEAST_SECONDS
