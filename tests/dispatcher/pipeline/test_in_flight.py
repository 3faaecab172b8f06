"""Concurrency slots are acquired and released correctly, however a delivery ends."""

from collections import Counter
from typing import Any
from uuid import UUID

from hypothesis import settings
from hypothesis import strategies as st
from hypothesis.stateful import RuleBasedStateMachine, invariant, precondition, rule

from relay.dispatcher.pipeline.in_flight import InFlightDeliveries, InFlightDelivery
from relay.domain.delivery.shares import CapacityHolder, EndpointStanding
from relay.store.queue.claims import LargePayload
from relay.transports.http import request as http
from tests.support import connectors
from tests.support.deliveries import claimed, destination, new_id

LIMIT, BUDGET, SIZE = 6, 1_000, 100
HOLDERS = [CapacityHolder("acct_a", standing) for standing in EndpointStanding]
RECEIPTS = [new_id() for _ in range(2)]
ENDPOINTS = [new_id() for _ in range(3)]


def make_delivery(**changes: Any) -> InFlightDelivery:
    target = destination()
    ready = http.prepare(target, user_agent="Relay/test", timeout_seconds=10.0)
    cached = connectors.cached(target, ready)
    return InFlightDelivery(claimed(**changes), cached, requested_at=0.0, claimed_at=0.0, lease_seconds=60.0)


def busy(in_flight: InFlightDeliveries) -> dict[UUID, int]:
    return {endpoint: count for endpoint in ENDPOINTS if (count := in_flight.queues.in_flight(endpoint))}


class SlotMachine(RuleBasedStateMachine):
    """A state machine that checks the counts against the held deliveries after any sequence of operations."""

    def __init__(self) -> None:
        super().__init__()
        self.in_flight = InFlightDeliveries(limit=LIMIT, budget_bytes=BUDGET)
        self.held = []

    @precondition(lambda self: self.in_flight.slots.free())
    @rule(endpoint=st.sampled_from(ENDPOINTS), holder=st.sampled_from(HOLDERS), receipt=st.sampled_from(RECEIPTS))
    def admit(self, endpoint, holder, receipt) -> None:
        (content,) = self.in_flight.payloads.select(
            {endpoint: holder}, [LargePayload(endpoint, receipt, SIZE)]
        ).values()
        assert content is next(
            (each.claimed.payload for each, _ in self.held if each.claimed.receipt_id == receipt), None
        )
        delivery = make_delivery(endpoint_id=endpoint, receipt_id=receipt, payload=content or bytes(SIZE))
        self.in_flight.admit(delivery, holder, is_large=True)
        self.held.append((delivery, holder))

    @precondition(lambda self: self.held)
    @rule(index=st.sampled_from([0, -1]), times=st.integers(1, 2))
    def finish(self, index, times) -> None:
        delivery, _ = self.held.pop(index)
        for _ in range(times):
            self.in_flight.finish(delivery)

    @invariant()
    def counts_match(self) -> None:
        assert self.in_flight.sending == len(self.held) == LIMIT - self.in_flight.slots.free()
        assert busy(self.in_flight) == dict(Counter(each.claimed.endpoint_id for each, _ in self.held))
        charges = {(each.claimed.receipt_id, holder) for each, holder in self.held}
        assert self.in_flight.payloads.shares.free() == BUDGET - SIZE * len(charges)


TestSlots = SlotMachine.TestCase
TestSlots.settings = settings(max_examples=25, stateful_step_count=30, deadline=None)


def test_large_script_outputs_share_the_payload_budget():
    output = bytes(100_000)
    in_flight = InFlightDeliveries(limit=LIMIT, budget_bytes=len(output))
    deliveries = [make_delivery(payload=bytes(SIZE)) for _ in range(2)]
    for each in deliveries:
        in_flight.admit(each, HOLDERS[0], is_large=True)
    assert [in_flight.replace_payload(each, output) for each in deliveries] == [True, False]
    for each in deliveries:
        in_flight.finish(each)
    assert in_flight.payloads.shares.free() == len(output)
