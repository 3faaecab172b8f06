"""Many tenants with slow endpoints leave slots for a quiet one. The scheduler runs on a simulated clock."""

from uuid import UUID

import pytest

from relay.domain.delivery.shares import CapacityHolder, EndpointStanding
from tests.dispatcher.pipeline.scheduling import QUIET, Scheduler

SLOW = {UUID(int=number + 2): f"acct_{number // 2}" for number in range(400)}


@pytest.mark.parametrize("standing", [EndpointStanding.RESPONSIVE, EndpointStanding.UNTESTED])
@pytest.mark.parametrize("per_second", [10, 40, 400])
@pytest.mark.slow
def test_quiet_tenant_never_waits_beside_200_that_turn_slow(standing, per_second):
    scheduler, waits = Scheduler(), []
    for now in range(60):
        scheduler.respond(now, lambda started, _: now - started >= 13)  # noqa: B023 - called at once
        arrived = list(SLOW)[: per_second * (now + 1)]
        for index, endpoint in enumerate(arrived):
            is_new = index >= per_second * now
            scheduler.add(endpoint, now, CapacityHolder(SLOW[endpoint], standing) if is_new else None)
            for _ in range(4 * is_new):
                scheduler.claim(now)
                scheduler.add(endpoint, now)
        scheduler.claim(now)
        # Each second brings another quiet tenant, which has nothing on record.
        quiet = UUID(int=1_000 + now)
        scheduler.add(quiet, now, CapacityHolder(f"acct_quiet{now}", standing))
        if not scheduler.claim(now).get(quiet):
            waits.append(now)
        scheduler.respond(now, lambda _, endpoint: endpoint not in SLOW)
    assert waits == []
    assert {SLOW[each] for each in +scheduler.sent if each in SLOW} == set(SLOW.values())


@pytest.fixture
def crowded():
    """A scheduler in which known slow endpoints hold all that they may, and wait for more."""
    scheduler = Scheduler()
    for endpoint, tenant in SLOW.items():
        scheduler.add(endpoint, 0, CapacityHolder(tenant, EndpointStanding.SLOW))
    while scheduler.claim(0):
        pass
    assert scheduler.slots.free() == 128
    return scheduler


def test_quick_response_lets_a_tenant_use_more_of_the_reserve_for_a_while(crowded):
    shares = []
    for now in (0, 0.5, 10):
        crowded.add(QUIET, now, CapacityHolder("acct_quiet", EndpointStanding.RESPONSIVE))
        shares.append(crowded.claim(now)[QUIET])
        crowded.respond(now, lambda _, endpoint: endpoint == QUIET)
    assert shares == [1, 4, 1]


def test_waiting_slow_tenants_do_not_use_up_a_claims_visits(crowded):
    for number in range(20):
        crowded.add(UUID(int=1_000 + number), 0, CapacityHolder(f"acct_late{number}", EndpointStanding.SLOW))
    crowded.slots.add(crowded.requests[0][1], -1)
    crowded.add(QUIET, 0, CapacityHolder("acct_quiet", EndpointStanding.RESPONSIVE))
    assert QUIET in crowded.claim(0, visits=8)


def test_endpoint_stays_slow_until_it_responds_quickly():
    scheduler, standings = Scheduler(), []
    for started, seconds in ((0, 13), (100, 0.1)):
        scheduler.add(QUIET, started, CapacityHolder("acct_quiet", EndpointStanding.RESPONSIVE))
        scheduler.claim(started)
        scheduler.respond(started + seconds, lambda *_: True)
        scheduler.queues.identify({QUIET: CapacityHolder("acct_quiet", EndpointStanding.RESPONSIVE)}, started + 50)
        standings.append(scheduler.queues.directory.get(QUIET).holder.standing)
    assert standings == [EndpointStanding.SLOW, EndpointStanding.RESPONSIVE]


@pytest.mark.parametrize(("tenants", "each"), [(1_000, 1), (100, 3), (30, 4)])
def test_claim_is_divided_among_all_waiting_tenants(tenants, each):
    scheduler = Scheduler()
    for number in range(tenants):
        scheduler.add(UUID(int=number), 0, CapacityHolder(f"acct_{number}", EndpointStanding.RESPONSIVE))

    claimed = scheduler.claim(0, visits=64)

    assert (len(claimed), max(claimed.values())) == (min(tenants, 64), each)


@pytest.mark.parametrize("freed", [0, 1])
def test_tenants_that_wait_for_their_own_slots_do_not_shrink_a_claim(freed):
    def claim_beside(waiting):
        scheduler = Scheduler()
        holder = CapacityHolder("acct_down", EndpointStanding.FAILING)
        scheduler.slots.add(holder, scheduler.slots.free(holder.standing) - freed)
        for number in range(waiting):
            scheduler.add(UUID(int=1_000 + number), 0, CapacityHolder(f"acct_down{number}", holder.standing))
        for number in range(64):
            scheduler.add(UUID(int=number), 0, CapacityHolder(f"acct_{number}", EndpointStanding.RESPONSIVE))
        return sum(scheduler.claim(0, visits=64).values())

    assert claim_beside(900) == claim_beside(1) > 64
