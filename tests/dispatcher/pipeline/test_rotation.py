"""The order in which claims visit endpoints."""

from __future__ import annotations

from collections import Counter
from uuid import UUID

import pytest

from relay.dispatcher.pipeline.endpoint_queues import EndpointQueues
from relay.dispatcher.pipeline.rotation import MAX_READY, RETRY_SECONDS, Rotation
from relay.domain.delivery.outcome import DeferralReason
from relay.store.queue.claims import Remainder
from relay.store.queue.scans import SCAN_SIZE

A, B, C = (UUID(int=number) for number in range(3))
MORE = Remainder(0.0, 1, None)


@pytest.fixture
def queues():
    return EndpointQueues(limit=2)


@pytest.fixture
def rotation(queues):
    return Rotation(queues, horizon_seconds=2.0)


def put_back(rotation, remainders, busy=None):
    rotation.put_back(remainders, busy or {}, 0.0, contended=False)


def test_endpoint_with_more_deliveries_goes_to_the_back(rotation):
    rotation.add([A, B, C, A])
    assert rotation.take(2, 0.0) == [A, B]
    put_back(rotation, {A: MORE})
    assert rotation.take(9, 0.0) == [C, A]


def test_endpoint_is_visited_when_its_next_delivery_is_due(rotation):
    rotation.add_page({A: 1.5, B: 0.0, C: 60.0}, 0.0)
    put_back(rotation, {A: Remainder(1.0, 1, None)})
    assert [rotation.take(9, now) for now in (0.0, 0.9, 1.0, 1.5, 100.0)] == [[B], [], [A], [], []]


def test_endpoint_that_yielded_nothing_is_not_retried_at_once(rotation):
    put_back(rotation, {A: Remainder(0.0, 0, None)})
    assert [rotation.take(9, now) for now in (0.0, RETRY_SECONDS)] == [[], [A]]


def test_full_endpoint_waits_for_one_of_its_own_slots(rotation, queues):
    mine, _, other = (queues.acquire(endpoint, 0.0) for endpoint in (A, A, B))
    put_back(rotation, {A: Remainder(0.0, 1, DeferralReason.ENDPOINT_CONCURRENCY)}, busy={A: 1})
    queues.release(other)
    assert rotation.take(9, 0.0) == []
    queues.release(mine)
    assert rotation.take(9, 0.0) == [A]


def test_suspect_endpoints_take_turns_for_their_shared_slot(rotation, queues):
    hanging = queues.acquire(C, 0.0)
    queues.mark_suspect([C])
    put_back(rotation, dict.fromkeys([A, B], Remainder(0.0, 0, DeferralReason.ENDPOINT_CONCURRENCY)))
    assert rotation.take(9, 0.0) == []
    queues.release(hanging)
    assert [rotation.take(9, 0.0), rotation.take(9, 0.0)] == [[A], [B]]


def test_too_many_announcements_overflow(rotation):
    rotation.add(UUID(int=number) for number in range(MAX_READY))
    rotation.add([A])
    assert not rotation.has_overflowed
    rotation.add([UUID(int=MAX_READY)])
    assert rotation.has_overflowed
    assert len(rotation.take(2 * MAX_READY, 0.0)) == MAX_READY


@pytest.mark.parametrize("per_claim", [1, 64])
@pytest.mark.parametrize("count", [3, 100, 5 * SCAN_SIZE])
def test_endless_backlogs_starve_no_endpoint(rotation, count, per_claim):
    endpoints = [UUID(int=number) for number in range(count)]
    turns, cursor = Counter(), 0
    for _ in range(6 * count // per_claim + 2):
        if rotation.wants_page:
            rotation.add_page(dict.fromkeys(endpoints[cursor : cursor + SCAN_SIZE], 0.0), 0.0)
            cursor = cursor + SCAN_SIZE if cursor + SCAN_SIZE < count else 0
        visited = rotation.take(per_claim, 0.0)
        turns.update(visited)
        put_back(rotation, dict.fromkeys(visited, MORE))
    assert min(turns[each] for each in endpoints) >= 2
