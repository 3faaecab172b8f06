"""An adaptive endpoint's new events go out beyond its window. The scheduler runs on a simulated clock."""

from uuid import UUID

import pytest

from relay.dispatcher.pipeline import endpoint_queues
from relay.dispatcher.pipeline.endpoint_queues import BACKLOG_SECONDS, INITIAL_WINDOW, SLOW_SECONDS, TROUBLE_SECONDS
from relay.domain.delivery.shares import CapacityHolder, EndpointStanding
from tests.dispatcher.pipeline.scheduling import QUIET, Scheduler

CRM = UUID(int=1)


def offer(scheduler, endpoints, now, *, age=0.0, claims=10):
    """Run claims for endpoints that have any number of events of this age, and return how many were sent."""
    sent = 0
    for _ in range(claims):
        for endpoint in endpoints:
            scheduler.add(endpoint, now)
        shares = scheduler.claim(now)
        scheduler.queues.grant_credit({endpoint: [age] * count for endpoint, count in shares.items() if count})
        sent += sum(shares.values())
    return sent


def scheduler_for_crm(standing=EndpointStanding.RESPONSIVE):
    scheduler = Scheduler()
    scheduler.queues.identify({CRM: CapacityHolder("acct_crm", standing)}, 0.0)
    return scheduler


@pytest.mark.parametrize("standing", [EndpointStanding.UNTESTED, EndpointStanding.RESPONSIVE])
def test_new_events_get_half_of_the_slots_before_any_response(standing):
    assert offer(scheduler_for_crm(standing), [CRM], 0.0) == 256


def test_backlog_starts_from_the_initial_window():
    assert offer(scheduler_for_crm(), [CRM], 0.0, age=BACKLOG_SECONDS) == INITIAL_WINDOW


def test_backlog_behind_new_events_gets_only_their_credit():
    scheduler = scheduler_for_crm()
    assert offer(scheduler, [CRM], 0.0, claims=1) == INITIAL_WINDOW
    assert offer(scheduler, [CRM], 0.0, age=60) == 2 * INITIAL_WINDOW


def test_burst_without_credit_gets_the_window_of_the_last_one():
    scheduler = scheduler_for_crm()
    offer(scheduler, [CRM], 0.0)
    for _, holder, queue in scheduler.requests:
        scheduler.slots.add(holder, -1)
        scheduler.queues.release(queue)
        scheduler.queues.on_timed_response(queue, 1.0, seconds=1.0, max_in_flight=256)
    scheduler.queues.note_trouble(queue, 1.0)
    scheduler.queues.identify({}, 10.0)
    assert offer(scheduler, [CRM], 10.0) == 256


def test_credit_ends_without_a_response():
    scheduler = scheduler_for_crm()
    offer(scheduler, [CRM], 0.0, claims=1)
    assert offer(scheduler, [CRM], SLOW_SECONDS - 0.1, claims=1) == 2 * INITIAL_WINDOW
    assert offer(scheduler, [CRM], SLOW_SECONDS) == 0
    assert [scheduler.queues.has_capacity(CRM, now) for now in (SLOW_SECONDS - 0.1, SLOW_SECONDS)] == [True, False]


def test_slower_responses_end_credit_for_a_while():
    scheduler = scheduler_for_crm()
    queues = scheduler.queues
    offer(scheduler, [CRM], 0.0, claims=4)
    for (_, _, queue), seconds in zip(scheduler.requests, [0.1] * 8 + [0.9] * 8, strict=False):
        queues.on_timed_response(queue, 1.0, seconds=seconds, max_in_flight=256)
    assert offer(scheduler, [CRM], 1.0) == 0
    for now, credit in ((TROUBLE_SECONDS, 0), (TROUBLE_SECONDS + 1, 2)):
        queues.identify({}, now)
        queues.on_response(queue, now, seconds=0.1)
        queues.grant_credit({CRM: [0.0]})
        assert queues.credit(CRM, now) == credit


def test_remembered_troubles_are_bounded(monkeypatch):
    monkeypatch.setattr(endpoint_queues, "MAX_TROUBLED", 2)
    queues, endpoints = Scheduler().queues, [UUID(int=number) for number in range(3)]
    for endpoint in endpoints:
        queues.note_trouble(queues.acquire(endpoint, 0.0), 0.0)
    queues.grant_credit({endpoint: [0.0] for endpoint in endpoints})
    assert [queues.credit(endpoint, 0.0) for endpoint in endpoints] == [2, 0, 0]


@pytest.mark.parametrize("standing", [EndpointStanding.UNTESTED, EndpointStanding.RESPONSIVE])
@pytest.mark.parametrize("other_tenants", [0, 12, 20])
def test_hanging_endpoint_leaves_slots_for_its_own_tenant(standing, other_tenants):
    scheduler = scheduler_for_crm(standing)
    for number in range(other_tenants):
        scheduler.slots.add(CapacityHolder(f"acct_{number}", EndpointStanding.RESPONSIVE), 1)
    assert offer(scheduler, [CRM], 0.0) > 128
    scheduler.slots.add(CapacityHolder("acct_late", standing), 8)
    scheduler.add(QUIET, 0.0, CapacityHolder("acct_crm", standing))
    assert scheduler.claim(0.0).get(QUIET)


@pytest.mark.parametrize("standing", [EndpointStanding.UNTESTED, EndpointStanding.RESPONSIVE])
@pytest.mark.parametrize(("tenants", "endpoints"), [(1, 2), (1, 300), (20, 20), (20, 300), (200, 200)])
def test_hanging_endpoints_leave_slots_for_a_quiet_tenant(standing, tenants, endpoints):
    hanging = {
        UUID(int=number + 1): CapacityHolder(f"acct_{number % tenants}", standing) for number in range(endpoints)
    }
    held = []
    for age in (BACKLOG_SECONDS, 0.0):
        scheduler = Scheduler()
        scheduler.queues.identify(hanging, 0.0)
        held.append(offer(scheduler, hanging, 0.0, age=age))
    without_credit, with_credit = held
    assert with_credit <= max(256, without_credit)
    scheduler.add(QUIET, 0.0, CapacityHolder("acct_quiet", standing))
    assert scheduler.claim(0.0)[QUIET] > 0


@pytest.mark.parametrize(
    ("errors", "idle_seconds", "window"), [(0, 0.0, 5), (0, SLOW_SECONDS, 1), (1, 60.0, 5), (3, 0.0, 1)]
)
def test_own_results_prevail_over_an_error_in_the_database(errors, idle_seconds, window):
    queues = Scheduler().queues
    for _ in range(INITIAL_WINDOW):
        queue = queues.acquire(CRM, 0.0)
    queues.on_timed_response(queue, 1.0, seconds=1.0, max_in_flight=256)
    for _ in range(errors):
        if not queues.tolerate_error(queue, 1.0):
            queues.note_trouble(queue, 1.0)
    queues.mark_suspect([CRM], 1.0 + idle_seconds)
    assert queue.window == window


def test_trust_ends_when_adaptive_concurrency_is_turned_off():
    queues = Scheduler().queues
    queue = queues.acquire(CRM, 0.0)
    queues.on_timed_response(queue, 1.0, seconds=1.0, max_in_flight=256)
    assert queues.tolerate_error(queue, 1.0)
    queues.on_response(queue, 2.0, seconds=1.0)
    queues.mark_suspect([CRM], 2.0)
    assert queue.window == 1
