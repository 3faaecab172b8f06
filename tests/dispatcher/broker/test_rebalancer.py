"""How many of a saturated endpoint's deliveries a consumer keeps, and how often it passes on the rest."""

from uuid import UUID

import pytest

from relay.dispatcher.broker.rebalancer import KEPT_WINDOWS, MAX_PAUSE_SECONDS, MIN_PAUSE_SECONDS, Rebalancer
from relay.dispatcher.pipeline.endpoint_queues import INITIAL_WINDOW, EndpointQueues

ENDPOINT, OTHER = UUID(int=1), UUID(int=2)
KEPT = KEPT_WINDOWS * INITIAL_WINDOW


def enabled_rebalancer(queues: EndpointQueues) -> Rebalancer:
    """Return a rebalancer that is enabled, as it is with several dispatchers."""
    rebalancer = Rebalancer(queues)
    rebalancer.is_enabled = True
    return rebalancer


def leftovers(number: int, endpoint: UUID = ENDPOINT) -> list[tuple[UUID, UUID]]:
    return [(UUID(int=100 * endpoint.int + each), endpoint) for each in range(number)]


def test_two_windows_of_deliveries_are_kept() -> None:
    assert enabled_rebalancer(EndpointQueues(100)).select_surplus(leftovers(KEPT), 0.0) == []


def test_single_dispatcher_keeps_everything() -> None:
    assert Rebalancer(EndpointQueues(100)).select_surplus(leftovers(500), 0.0) == []


def test_oldest_deliveries_are_kept_and_surplus_is_passed_on() -> None:
    assert enabled_rebalancer(EndpointQueues(100)).select_surplus(leftovers(KEPT + 2), 0.0) == [
        delivery for delivery, _ in leftovers(KEPT + 2)[KEPT:]
    ]


@pytest.mark.parametrize(("window", "peak", "kept"), [(10, 10, 20), (10, 3, 6), (1, 10, 2)])
def test_kept_amount_depends_on_window_and_peak_concurrency(window: int, peak: int, kept: int) -> None:
    queues = EndpointQueues(100)
    for queue in [queues.acquire(ENDPOINT, 0.0) for _ in range(peak)]:
        queue.window = window
        queues.release(queue)
    assert len(enabled_rebalancer(queues).select_surplus(leftovers(50), 0.0)) == 50 - kept


def test_each_endpoint_has_its_own_pause() -> None:
    rebalancer = enabled_rebalancer(EndpointQueues(100))
    assert len(rebalancer.select_surplus(leftovers(KEPT + 1), 0.0)) == 1
    assert rebalancer.select_surplus([*leftovers(KEPT + 1), *leftovers(KEPT + 1, OTHER)], 0.0) == [
        leftovers(KEPT + 1, OTHER)[-1][0]
    ]


def test_constant_surplus_is_passed_on_rarely() -> None:
    """This happens when every dispatcher's window is full, so the surplus comes straight back."""
    rebalancer, passes = enabled_rebalancer(EndpointQueues(100)), 0
    too_much = leftovers(KEPT + 1)
    for hundredths in range(6_000):
        passes += bool(rebalancer.select_surplus(too_much, hundredths / 100))
    assert passes <= 60 / MAX_PAUSE_SECONDS + 6


def test_pause_resets_after_period_without_surplus() -> None:
    rebalancer = enabled_rebalancer(EndpointQueues(100))
    for hundredths in range(6_000):
        rebalancer.select_surplus(leftovers(KEPT + 1), hundredths / 100)
    started = 60.0 + 2 * MAX_PAUSE_SECONDS
    assert rebalancer.select_surplus(leftovers(KEPT), started) == []
    assert len(rebalancer.select_surplus(leftovers(KEPT + 1), started)) == 1
    assert rebalancer.select_surplus(leftovers(KEPT + 1), started + MIN_PAUSE_SECONDS / 2) == []
    assert len(rebalancer.select_surplus(leftovers(KEPT + 1), started + MIN_PAUSE_SECONDS)) == 1
