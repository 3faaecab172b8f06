"""Build a request for each claimed delivery, send it, and classify the response.

This module holds no locks and never waits. Every delivery is sent, dead-lettered or released. A finished delivery frees
its slots even if classification fails.
"""

from __future__ import annotations

from collections.abc import Sequence
from datetime import datetime, timedelta

from relay.dispatcher.pipeline.in_flight import Flight, Flights
from relay.dispatcher.pipeline.recorder import Recorder
from relay.dispatcher.pipeline.wakeup import Alarm
from relay.domain.delivery.lifecycle import DeadReason
from relay.domain.delivery.outcome import (
    Bury,
    HandBack,
    HandBackReason,
    Judgement,
    LaneNotice,
    OutcomeClass,
    OutcomeReason,
    judge,
)
from relay.domain.delivery.request import OutboundRequest, Phases, SendFacts
from relay.domain.delivery.trace_context import TRACE_ENTROPY_BYTES
from relay.domain.runtime import Ambient
from relay.domain.telemetry.events import DeliveryMetBug, InFlightChanged, Listener, SendsFailedHere
from relay.net import HttpSender

LOCAL_DELAY_SECONDS = 1.0
"""Delay for a delivery that could not be sent because of a local error."""

TOLD_EVERY_SECONDS = 10.0
"""Minimum interval between log lines about local send failures, which recur every second for each delivery."""

ABORTED_DELAY_SECONDS = 30.0
"""Delay for a delivery whose request could not be built. It is long because a bug is likely to recur."""

Landing = tuple[Flight, SendFacts]


class Launcher:
    """The step between claiming and recording. Set `sender` before the first send."""

    def __init__(
        self,
        *,
        flights: Flights,
        recorder: Recorder,
        alarm: Alarm,
        room_wanted: int,
        max_payload_bytes: int,
        ambient: Ambient,
        emit: Listener,
    ) -> None:
        self.flights = flights
        self._recorder = recorder
        self._alarm = alarm
        self._room_wanted = room_wanted
        self._max_payload_bytes = max_payload_bytes
        self._ambient = ambient
        self._emit = emit
        self._failed_here = 0
        self._told_at: float | None = None
        self.sender: HttpSender[Flight] | None = None

    def launch(self) -> None:
        """Submit waiting deliveries to the sender, up to the process's concurrency limit."""
        assert self.sender is not None, "the sender is set before anything is claimed"
        # Loop, because an unsendable delivery leaves its slot to the next one.
        while ready := self.flights.ready():
            self._launch(ready)

    def _launch(self, ready: list[Flight]) -> None:
        entropy = self._ambient.entropy(TRACE_ENTROPY_BYTES * len(ready))
        requests: list[tuple[Flight, OutboundRequest]] = []
        for place, flight in enumerate(ready):
            drawn = entropy[place * TRACE_ENTROPY_BYTES : (place + 1) * TRACE_ENTROPY_BYTES]
            try:
                request = self._request(flight, drawn)
            except Exception as fault:  # noqa: BLE001 - one delivery's bug must not block the others
                self._abort(flight, fault)
                continue
            if request is not None:
                requests.append((flight, request))
        if requests:
            self._submit(requests)
            self._emit(InFlightChanged(self.flights.launched))

    def _request(self, flight: Flight, entropy: bytes) -> OutboundRequest | None:
        """Build the request and mark the delivery as started. Return None if it must not be sent."""
        now = self._ambient.monotonic()
        if self._grounded(flight, now):
            return None
        timestamp = int(_instant(flight, now).timestamp())
        request = flight.address.ready.request(flight.claimed, timestamp=timestamp, entropy=entropy)
        flight.trace_entropy = entropy
        self.flights.launch(flight, now)
        return request

    def _submit(self, requests: list[tuple[Flight, OutboundRequest]]) -> None:
        assert self.sender is not None, "the sender is set before anything is claimed"
        try:
            self.sender.submit(requests)
        except Exception as fault:  # noqa: BLE001 - the slots must be freed after any error
            for flight, _ in requests:
                self._abort(flight, fault)

    def _abort(self, flight: Flight, fault: Exception) -> None:
        """Release the delivery's slots and lease after an unexpected exception, and log the exception."""
        self.flights.land(flight)
        self._recorder.hand_back([flight.lease], HandBackReason.LOCAL, ABORTED_DELAY_SECONDS)
        self._emit(DeliveryMetBug(flight.claimed.id, flight.address.consumer, fault))

    def landed(self, landings: Sequence[Landing]) -> None:
        """Classify the results, pass them to the recorder, and send the deliveries that were waiting for slots."""
        now = self._ambient.monotonic()
        for flight, facts in landings:
            if flight.landed:
                continue
            self.flights.land(flight)
            try:
                self._judge(flight, facts, _instant(flight, now))
            except Exception as fault:  # noqa: BLE001 - one delivery's bug must not block the others
                self._emit(DeliveryMetBug(flight.claimed.id, flight.address.consumer, fault))
        self._emit(InFlightChanged(self.flights.launched))
        self.launch()
        if self.flights.room >= self._room_wanted:
            self._alarm.ring()

    def _judge(self, flight: Flight, facts: SendFacts, now: datetime) -> None:
        claimed, address = flight.claimed, flight.address
        assert flight.launched_at is not None, "only started deliveries have results"
        facts = address.ready.read(facts)
        judgement = judge(
            facts,
            ack=address.ack,
            retry=address.retry,
            generation_attempt=claimed.generation_attempt,
            generation_age=claimed.generation_age,
            draw=self._ambient.draw(),
            now=now,
        )
        if isinstance(judgement.verdict, HandBack):
            self._recorder.hand_back([flight.lease], judgement.verdict.reason, LOCAL_DELAY_SECONDS)
            self._tell_trouble(flight, facts.detail)
            return
        self._recorder.add(flight, facts, judgement, wait_ms=(flight.launched_at - flight.claimed_at) * 1000)
        self._teach(flight, judgement.lane, in_order=facts.error_class is None)

    def _teach(self, flight: Flight, notice: LaneNotice | None, *, in_order: bool) -> None:
        """Update the endpoint's local window. The recorder updates its state in the database."""
        if notice is None or flight.lane is None:
            return
        lanes, now = self.flights.lanes, self._ambient.monotonic()
        if notice.hold_seconds:
            lanes.throttled(flight.lane, now)
        elif notice.answered:
            lanes.answered(flight.lane, now, in_order=in_order)
        else:
            lanes.failed(flight.lane, now)
        if notice.disable or notice.hold_seconds:
            lanes.shut(flight.claimed.endpoint_id)

    def _tell_trouble(self, flight: Flight, detail: str) -> None:
        """Log the first local send failure immediately, and later ones periodically."""
        self._failed_here += 1
        now = self._ambient.monotonic()
        if self._told_at is None or now - self._told_at >= TOLD_EVERY_SECONDS:
            self._told_at = now
            self._emit(SendsFailedHere(self._failed_here, flight.address.consumer, detail, flight.claimed.id))
            self._failed_here = 0

    def _grounded(self, flight: Flight, now: float) -> bool:
        """Release or dead-letter the delivery if it must not be sent. Return whether that happened."""
        claimed, address = flight.claimed, flight.address
        lanes = self.flights.lanes
        if lanes.is_shut(claimed.endpoint_id) or lanes.is_closed_since(claimed.endpoint_id, flight.asked_at):
            self.flights.land(flight)
            self._recorder.hand_back([flight.lease], HandBackReason.GATE, 0.0)
        elif flight.lease_ends_at - now < address.ready.timeout_seconds:
            self.flights.land(flight)
            self._recorder.hand_back([flight.lease], HandBackReason.LEASE, 0.0)
        elif len(claimed.payload) > self._max_payload_bytes:
            self._bury(flight, DeadReason.TOO_LARGE, "the payload is larger than RELAY_MAX_PAYLOAD_BYTES")
        elif claimed.generation_attempt > address.retry.max_attempts:
            # Classification normally catches this, unless the last attempt was lost or the limit was lowered.
            made = f"{claimed.generation_attempt - 1} attempts were made and the limit is {address.retry.max_attempts}"
            why = "the last attempt has no recorded response, or the retry policy was changed"
            self._bury(flight, DeadReason.EXHAUSTED, f"{made}: {why}")
        else:
            return False
        return True

    def _bury(self, flight: Flight, dead_reason: DeadReason, detail: str) -> None:
        self.flights.land(flight)
        judgement = Judgement(
            OutcomeClass.PERMANENT, OutcomeReason.REJECTED, Bury(dead_reason, OutcomeReason.REJECTED), None
        )
        self._recorder.add(flight, SendFacts(detail=detail, phases=Phases()), judgement, wait_ms=0.0)


def _instant(flight: Flight, monotonic: float) -> datetime:
    """Convert a monotonic time to the database's clock.

    Signatures and `Retry-After` dates then stay correct even if this machine's clock is wrong.
    """
    return flight.claimed.claimed_at + timedelta(seconds=monotonic - flight.claimed_at)
