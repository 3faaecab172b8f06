"""Concurrency slots are acquired and released correctly, however a delivery ends."""

from __future__ import annotations

from collections import Counter
from typing import Any
from uuid import UUID

from hypothesis import settings
from hypothesis import strategies as st
from hypothesis.stateful import RuleBasedStateMachine, invariant, precondition, rule

from relay.dispatcher.pipeline.endpoint_cache import CachedEndpoint
from relay.dispatcher.pipeline.in_flight import InFlightDeliveries, InFlightDelivery
from relay.transports.http import request as http
from tests.support.deliveries import claimed, destination, new_id

LIMIT, PREFETCH = 3, 2
ENDPOINTS = [new_id() for _ in range(3)]


def make_delivery(**changes: Any) -> InFlightDelivery:
    target = destination()
    ready = http.prepare(target, user_agent="Relay/test", timeout_seconds=10.0)
    cached = CachedEndpoint(target.endpoint_id, target.tenant, 1, target.name, target.ack, target.retry, ready)
    return InFlightDelivery(claimed(**changes), cached, requested_at=0.0, claimed_at=0.0, lease_seconds=60.0)


def busy(in_flight: InFlightDeliveries) -> dict[UUID, int]:
    return {endpoint: count for endpoint in ENDPOINTS if (count := in_flight.queues.in_flight(endpoint))}


def test_finishing_twice_frees_slot_once() -> None:
    in_flight = InFlightDeliveries(limit=LIMIT, prefetch=PREFETCH)
    first, second = make_delivery(endpoint_id=ENDPOINTS[0]), make_delivery(endpoint_id=ENDPOINTS[0])
    in_flight.admit([first, second], 0.0)
    for each in in_flight.pop_ready():
        in_flight.start(each, 1.0)
    in_flight.finish(first)
    in_flight.finish(first)
    assert (in_flight.sending, busy(in_flight)) == (1, {ENDPOINTS[0]: 1})


def test_cancel_waiting_returns_unsent_deliveries_and_frees_slots() -> None:
    in_flight = InFlightDeliveries(limit=1, prefetch=PREFETCH)
    admitted = [make_delivery(endpoint_id=ENDPOINTS[0]) for _ in range(3)]
    in_flight.admit(admitted, 0.0)
    (started,) = in_flight.pop_ready()
    in_flight.start(started, 1.0)
    assert in_flight.cancel_waiting() == admitted[1:]
    assert (in_flight.held, busy(in_flight)) == (1, {ENDPOINTS[0]: 1})


class SlotMachine(RuleBasedStateMachine):
    """A state machine that checks the counts against the held deliveries after any sequence of operations."""

    def __init__(self) -> None:
        super().__init__()
        self.in_flight = InFlightDeliveries(limit=LIMIT, prefetch=PREFETCH)
        self.waiting: list[InFlightDelivery] = []
        self.started: list[InFlightDelivery] = []

    @precondition(lambda self: self.in_flight.capacity > 0)
    @rule(endpoint=st.sampled_from(ENDPOINTS))
    def admit(self, endpoint: Any) -> None:
        each = make_delivery(endpoint_id=endpoint)
        self.in_flight.admit([each], 0.0)
        self.waiting.append(each)

    @rule()
    def start(self) -> None:
        ready = self.in_flight.pop_ready()
        assert ready == self.waiting[: len(ready)]
        del self.waiting[: len(ready)]
        for each in ready:
            self.in_flight.start(each, 1.0)
        self.started += ready

    @precondition(lambda self: self.started)
    @rule()
    def finish(self) -> None:
        self.in_flight.finish(self.started.pop())

    @rule()
    def cancel_waiting(self) -> None:
        assert self.in_flight.cancel_waiting() == self.waiting
        self.waiting = []

    @invariant()
    def counts_match(self) -> None:
        held = self.waiting + self.started
        assert self.in_flight.sending == len(self.started) <= LIMIT
        assert self.in_flight.held == len(held)
        assert busy(self.in_flight) == dict(Counter(each.claimed.endpoint_id for each in held))


TestSlots = SlotMachine.TestCase
TestSlots.settings = settings(max_examples=25, stateful_step_count=30, deadline=None)
