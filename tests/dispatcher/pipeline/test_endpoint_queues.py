"""The concurrency window that one process gives each endpoint."""

from uuid import UUID

from relay.dispatcher.pipeline.endpoint_queues import (
    CLAIM_SECONDS,
    DORMANT_SECONDS,
    INITIAL_WINDOW,
    MAX_IDLE_QUEUES,
    EndpointQueue,
    EndpointQueues,
)
from relay.domain.delivery.shares import CapacityHolder, EndpointStanding
from tests.support.deliveries import new_id

LIMIT = 40
CRM, ERP = new_id(), new_id()


def window(queues: EndpointQueues, endpoint: UUID, now: float = 0.0) -> int:
    """Return the number of additional deliveries that a claim may take for the endpoint."""
    allowance = queues.allowance({endpoint: LIMIT}, now)
    return max(0, allowance.windows.get(endpoint, allowance.others) - allowance.busy.get(endpoint, 0))


def fill(queues: EndpointQueues, endpoint: UUID, now: float = 0.0) -> list[EndpointQueue]:
    """Acquire all of the endpoint's free slots."""
    return [queues.acquire(endpoint, now) for _ in range(window(queues, endpoint, now))]


def succeed(queues: EndpointQueues, acquired: list[EndpointQueue], now: float = 0.0) -> None:
    for queue in acquired:
        queues.release(queue)
        queues.on_response(queue, now, seconds=0.1)


def fail(queues: EndpointQueues, acquired: list[EndpointQueue]) -> None:
    for queue in acquired:
        queues.release(queue)
        queues.on_failure(queue, 0.0)


def test_new_endpoint_gets_small_window() -> None:
    queues = EndpointQueues(LIMIT)
    assert len(fill(queues, CRM)) == INITIAL_WINDOW
    assert window(queues, CRM) == 0


def test_full_window_doubles_with_each_round_of_responses() -> None:
    queues = EndpointQueues(LIMIT)
    sizes = []
    for _ in range(3):
        acquired = fill(queues, CRM)
        sizes.append(len(acquired))
        succeed(queues, acquired)
    assert sizes == [4, 8, 16]


def test_endpoint_gets_at_most_half_of_the_slots() -> None:
    queues = EndpointQueues(LIMIT)
    for _ in range(10):
        succeed(queues, fill(queues, CRM))
    assert window(queues, CRM) == LIMIT // 2


def test_unused_window_does_not_grow() -> None:
    queues = EndpointQueues(LIMIT)
    for _ in range(20):
        succeed(queues, [queues.acquire(CRM, 0.0)])
    assert window(queues, CRM) == INITIAL_WINDOW


def test_failures_shrink_window_to_one() -> None:
    queues = EndpointQueues(LIMIT)
    fail(queues, fill(queues, CRM))
    assert window(queues, CRM) == 1


def test_silent_endpoint_gets_no_more_slots() -> None:
    queues = EndpointQueues(LIMIT)
    succeed(queues, fill(queues, CRM))
    queues.acquire(CRM, 0.0)
    assert window(queues, CRM, now=0.9) > 0
    assert window(queues, CRM, now=1.0) == 0


def test_silent_endpoint_borrows_one_slot_per_second_up_to_the_initial_window():
    queues = EndpointQueues(LIMIT)
    queues.acquire(CRM, 0.0)
    queues.mark_suspect([CRM], 0.0)
    borrowed_at = []
    for now in (step / 2 for step in range(20)):
        queues.lend_slot(CRM, now)
        borrowed_at += [now for _ in fill(queues, CRM, now)]
    assert borrowed_at == [1, 2, 3]


def test_recent_results_override_the_standing_in_the_database() -> None:
    queues, stored = EndpointQueues(LIMIT), {CRM: CapacityHolder("acct_a", EndpointStanding.UNTESTED)}
    queues.identify(stored, 0.0)
    for finish, standing in ((fail, EndpointStanding.FAILING), (succeed, EndpointStanding.RESPONSIVE)):
        finish(queues, fill(queues, CRM))
        queues.identify(stored, 0.5)
        assert queues.directory.get(CRM).holder.standing is standing
    queues.identify(stored, 5.0)
    assert queues.directory.get(CRM).holder.standing is EndpointStanding.UNTESTED


def test_idle_endpoint_leaves_the_directory() -> None:
    queues = EndpointQueues(LIMIT)
    queues.identify({CRM: CapacityHolder("acct_a", EndpointStanding.RESPONSIVE)}, 0.0)
    for now in (300.0, 600.0):
        assert queues.directory.get(CRM) is not None
        queues.identify({}, now)
    assert queues.directory.get(CRM) is None


def test_paused_queue_has_no_slots_until_resumed() -> None:
    queues = EndpointQueues(LIMIT)
    queues.acquire(CRM, 0.0)
    queues.pause(CRM)
    queues.pause(ERP)
    assert (window(queues, CRM), window(queues, ERP)) == (0, 0)
    queues.resume(CRM)
    queues.resume(ERP)
    assert (window(queues, CRM), window(queues, ERP)) == (INITIAL_WINDOW - 1, INITIAL_WINDOW)


def test_window_resets_only_after_long_idle_period() -> None:
    queues = EndpointQueues(LIMIT)
    succeed(queues, fill(queues, CRM))
    assert window(queues, CRM, now=0.9) == 2 * INITIAL_WINDOW
    assert window(queues, CRM, now=1.0) == INITIAL_WINDOW


def succeed_adaptively(queues, acquired, now=0.0):
    for queue in acquired:
        queues.release(queue)
        queues.on_timed_response(queue, now, seconds=1, max_in_flight=LIMIT)


def test_adaptive_window_lasts_between_bursts():
    queues = EndpointQueues(LIMIT)
    for now in (0, 60):
        succeed_adaptively(queues, fill(queues, CRM, now), now)
        for _ in range(2 * MAX_IDLE_QUEUES):
            succeed_adaptively(queues, [queues.acquire(new_id(), now)], now)
    assert window(queues, CRM, now=120) == queues.free_slots(CRM, 120) == 4 * INITIAL_WINDOW
    assert window(queues, CRM, now=60 + DORMANT_SECONDS) == INITIAL_WINDOW


def test_adaptive_window_is_forgotten_after_a_failure():
    queues = EndpointQueues(LIMIT)
    for _ in range(2):
        succeed_adaptively(queues, fill(queues, CRM))
    fail(queues, [queues.acquire(CRM, 0.0)])
    assert window(queues, CRM, now=60) == INITIAL_WINDOW


def test_remembered_adaptive_windows_are_bounded():
    queues = EndpointQueues(LIMIT)
    endpoints = [new_id() for _ in range(MAX_IDLE_QUEUES + 10)]
    for endpoint in endpoints:
        succeed_adaptively(queues, fill(queues, endpoint))
    assert len(queues.allowance(dict.fromkeys(endpoints, 1), 60.0).windows) == MAX_IDLE_QUEUES


def test_idle_queues_are_bounded() -> None:
    queues = EndpointQueues(LIMIT)
    endpoints = [new_id() for _ in range(MAX_IDLE_QUEUES + 10)]
    for endpoint in endpoints:
        succeed(queues, fill(queues, endpoint))
    assert len(queues.allowance(dict.fromkeys(endpoints, 1), 0.0).windows) == MAX_IDLE_QUEUES


def test_queue_is_stuck_after_staying_full() -> None:
    queues = EndpointQueues(LIMIT)
    acquired = fill(queues, CRM)
    assert list(queues.allowance({CRM: 1}, 0.05).stuck) == []
    assert list(queues.allowance({CRM: 1}, 0.1).stuck) == [CRM]
    queues.release(acquired[0])
    assert list(queues.allowance({CRM: 1}, 0.2).stuck) == []


def test_delivery_claimed_before_block_is_not_sendable() -> None:
    queues = EndpointQueues(LIMIT)
    queues.mark_blocked({CRM}, 10.0)
    assert queues.is_blocked_since(CRM, requested_at=9.9)
    assert not queues.is_blocked_since(CRM, requested_at=10.1)
    assert not queues.is_blocked_since(ERP, requested_at=9.9)


def test_block_is_forgotten_after_claim_timeout() -> None:
    queues = EndpointQueues(LIMIT)
    queues.mark_blocked({CRM}, 10.0)
    queues.mark_blocked({ERP}, 10.0 + CLAIM_SECONDS)
    assert not queues.is_blocked_since(CRM, requested_at=9.9)


def test_idle_time_counts_from_the_failure() -> None:
    queues = EndpointQueues(LIMIT)
    queue = queues.acquire(CRM, 0.0)
    queues.release(queue)
    queues.on_failure(queue, 5.0)
    assert window(queues, CRM, now=5.5) == INITIAL_WINDOW // 2


def test_suspect_endpoint_gets_one_request_at_a_time() -> None:
    queues = EndpointQueues(LIMIT)
    acquired = [queues.acquire(CRM, 0.0)]
    queues.mark_suspect({CRM}, 0.0)
    assert window(queues, CRM) == 0
    succeed(queues, acquired)
    assert window(queues, CRM) == 2


def test_window_is_one_after_429() -> None:
    queues = EndpointQueues(LIMIT)
    acquired = fill(queues, CRM)
    for queue in acquired:
        queues.release(queue)
        queues.on_throttle(queue, 0.0)
    assert len(fill(queues, CRM)) == 1


def test_truncated_response_does_not_grow_window() -> None:
    queues = EndpointQueues(LIMIT)
    for queue in fill(queues, CRM):
        queues.release(queue)
        queues.on_response(queue, 0.0, seconds=0.1, is_complete=False)
    assert window(queues, CRM) == INITIAL_WINDOW
