"""The order in which claims visit endpoints."""

from collections import Counter
from uuid import UUID

import pytest

from relay.dispatcher.pipeline.in_flight import InFlightDeliveries
from relay.dispatcher.pipeline.rotation import RETRY_SECONDS, ClaimRotation
from relay.dispatcher.pipeline.turns import TURN_DELIVERIES
from relay.domain.delivery.outcome import DeferralReason
from relay.domain.delivery.shares import CapacityHolder, EndpointStanding
from relay.store.queue.claims import UnclaimedBacklog
from relay.store.queue.scans import FIRST_ENDPOINT, SCAN_SIZE, Ownership, ScanPage

A, B, C = (UUID(int=number) for number in range(3))
MANY = [UUID(int=number) for number in range(10, 10 + 4 * SCAN_SIZE)]
QUIET, NOISY = (CapacityHolder(tenant, EndpointStanding.RESPONSIVE) for tenant in ("acct_quiet", "acct_noisy"))
MORE = UnclaimedBacklog(0.0, 1, None)
LIMIT = 600


@pytest.fixture
def in_flight():
    in_flight = InFlightDeliveries(limit=64, budget_bytes=16 << 20)
    in_flight.queues.identify(dict.fromkeys([A, B, C], QUIET) | dict.fromkeys(MANY, NOISY), 0.0)
    return in_flight


@pytest.fixture
def rotation(in_flight):
    return ClaimRotation(in_flight, horizon_seconds=2.0, limit=LIMIT)


def take(rotation, visits=9, now=0.0):
    return list(rotation.take(visits, 300, now).max_deliveries)


def put_back(rotation, remainders, busy=None):
    rotation.put_back(remainders, busy or {}, 0.0, contended=False)


def test_endpoint_with_more_deliveries_goes_to_the_back(rotation):
    rotation.add([A, B, C, A], 0.0)
    assert take(rotation, 2) == [A, B]
    put_back(rotation, {A: MORE})
    assert take(rotation) == [C, A]


def test_endpoint_is_visited_when_its_next_delivery_is_due(rotation):
    rotation.add_page(ScanPage({A: 1.5, B: 0.0, C: 60.0}, FIRST_ENDPOINT, Ownership({B: QUIET})), 0.0)
    put_back(rotation, {A: UnclaimedBacklog(1.0, 1, None)})
    assert [take(rotation, now=now) for now in (0.0, 0.9, 1.0, 1.5, 100.0)] == [[B], [], [A], [], []]


def test_new_events_get_no_turn_during_a_short_wait_for_tokens(rotation):
    short = UnclaimedBacklog(0.5, 5, DeferralReason.RATE_LIMIT, awaits_tokens=True)
    put_back(
        rotation, {A: short, B: short._replace(seconds=1.5), C: UnclaimedBacklog(0.6, 0, DeferralReason.RATE_LIMIT)}
    )
    rotation.add([A, B, C], 0.1)
    assert [take(rotation, now=now) for now in (0.1, 0.5)] == [[B, C], [A]]
    assert [rotation.end_refills([A]) for _ in range(2)] == [True, False]


def test_wait_for_one_token_counts_from_the_start_of_the_claim(rotation):
    remainder = UnclaimedBacklog(0.5, 1, DeferralReason.RATE_LIMIT, awaits_tokens=True)
    rotation.put_back({A: remainder}, {}, 0.125, contended=False, claim_seconds=0.125)
    assert rotation.next_timer == 0.5


def test_endpoint_that_yielded_nothing_is_not_retried_at_once(rotation):
    put_back(rotation, {A: UnclaimedBacklog(0.0, 0, None)})
    assert [take(rotation, now=now) for now in (0.0, RETRY_SECONDS)] == [[], [A]]


def test_full_endpoint_waits_for_one_of_its_own_slots(rotation, in_flight):
    mine, _, other = (in_flight.queues.acquire(endpoint, 0.0) for endpoint in (A, A, B))
    put_back(rotation, {A: UnclaimedBacklog(0.0, 1, DeferralReason.ENDPOINT_CONCURRENCY)}, busy={A: 1})
    in_flight.queues.release(other)
    assert take(rotation) == []
    in_flight.queues.release(mine)
    assert take(rotation) == [A]


@pytest.mark.parametrize("slots", [1, 3])
def test_failing_endpoint_is_visited_until_its_first_attempts_fill_their_slots(rotation, in_flight, slots):
    queues = in_flight.queues
    queues.on_failure(queues.acquire(A, 0.0), 0.0, at_least=slots)
    for busy in range(slots):
        put_back(rotation, {A: UnclaimedBacklog(0.0, 1, DeferralReason.ENDPOINT_CONCURRENCY)}, busy={A: busy})
        assert rotation.take(9, 300, 0.0).max_deliveries == ({A: slots - busy - 1} if busy + 1 < slots else {})
        queues.acquire(A, 0.0)


def test_unknown_endpoint_gets_a_turn_only_if_it_exists(rotation):
    new, missing = UUID(int=4), UUID(int=5)
    rotation.add([new, missing], 0.0)
    rotation.identify(rotation.unidentified(), Ownership({new: QUIET}), 0.0)
    assert (take(rotation), rotation.is_active) == ([new], False)


def test_tenants_alternate_however_many_endpoints_they_have(rotation):
    rotation.add([*MANY[:100], A, B], 0.0)
    assert [take(rotation, 1) for _ in range(4)] == [[MANY[0]], [A], [MANY[1]], [B]]


@pytest.mark.parametrize(("has_several_tenants", "planned"), [(True, TURN_DELIVERIES), (False, 300)])
def test_one_of_several_tenants_gets_only_part_of_a_claim(has_several_tenants, planned):
    rotation = ClaimRotation(InFlightDeliveries(limit=512, budget_bytes=16 << 20), horizon_seconds=2.0)
    rotation.identify(MANY[:100], Ownership(dict.fromkeys(MANY[:100], NOISY), has_several_tenants), 0.0)
    assert sum(rotation.take(100, 300, 0.0).max_deliveries.values()) == planned


def test_tenant_with_the_fewest_slots_goes_first(rotation, in_flight):
    in_flight.slots.add(NOISY, 2)
    in_flight.slots.add(QUIET, 1)
    rotation.add([*MANY[:100], A, B], 0.0)
    assert [take(rotation, 1) for _ in range(3)] == [[A], [B], [MANY[0]]]


def test_tenant_at_its_share_waits_and_is_reported_once(rotation, in_flight):
    in_flight.slots.add(NOISY, 48)
    rotation.add([*MANY[:3], A], 1.0)
    assert (take(rotation), rotation.turns.can_take(0.0)) == ([A], False)
    assert [rotation.pop_delayed(before) for before in (0.5, 1.0, 1.0)] == [[], MANY[:3], []]
    in_flight.slots.add(NOISY, -2)
    assert rotation.take(9, 300, 1.0).max_deliveries == dict.fromkeys(MANY[:2], 1)


def test_full_byte_budget_delays_only_large_payloads(rotation, in_flight):
    in_flight.slots.add(QUIET, 12)
    in_flight.payloads.shares.add(QUIET, 12 << 20)
    in_flight.queues.directory.set_payload_size(A, 1_000_000)
    rotation.add([A, B], 0.0)
    assert take(rotation) == [B]
    in_flight.payloads.shares.add(QUIET, -2 << 20)
    assert rotation.take(9, 300, 0.0).max_deliveries == {A: 2}


def test_overflow_spares_other_tenants(rotation):
    rotation.add([*MANY[:LIMIT], MANY[0]], 0.0)
    assert not rotation.has_overflowed
    rotation.add([*MANY, A], 0.0)
    assert (rotation.has_overflowed, len(rotation.turns)) == (True, LIMIT + 1)
    assert A in take(rotation, 2)


@pytest.mark.parametrize("per_claim", [1, 32])
@pytest.mark.parametrize("count", [3, 100, len(MANY)])
def test_endless_backlogs_starve_no_endpoint(rotation, count, per_claim):
    endpoints = MANY[:count]
    turns, cursor = Counter(), 0
    for _ in range(4 * count // per_claim + 2):
        if rotation.wants_page:
            holders = dict.fromkeys(endpoints[cursor : cursor + SCAN_SIZE], NOISY)
            rotation.add_page(ScanPage(dict.fromkeys(holders, 0.0), FIRST_ENDPOINT, Ownership(holders)), 0.0)
            cursor = cursor + SCAN_SIZE if cursor + SCAN_SIZE < count else 0
        visited = take(rotation, per_claim)
        turns.update(visited)
        put_back(rotation, dict.fromkeys(visited, MORE))
    assert min(turns[each] for each in endpoints) >= 2
