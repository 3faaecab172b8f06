"""The rule by which tenants share slots and memory."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from relay.domain.delivery.shares import CapacityHolder, EndpointStanding, Shares, headroom


def fill(shares, tenant, standing=EndpointStanding.RESPONSIVE):
    holder = CapacityHolder(tenant, standing)
    shares.add(holder, shares.headroom(holder))
    return shares.held(holder)


@given(free=st.integers(-5, 200), held=st.integers(0, 20), reserve=st.integers(0, 50), few=st.integers(1, 10))
def test_headroom_equals_taking_one_unit_at_a_time(free, held, reserve, few):
    taken = 0
    while (free - taken) * few > reserve * min(held + taken, few):
        taken += 1
    assert headroom(free, held, reserve, few) == taken


def test_only_tenant_uses_every_slot_but_not_for_failing_or_untested_endpoints():
    shares = Shares(512, few=8)
    shares.has_several_tenants = False
    standings = (EndpointStanding.FAILING, EndpointStanding.UNTESTED, EndpointStanding.SLOW)
    assert [fill(shares, "only", standing) for standing in standings] == [256, 128, 128]


@pytest.mark.parametrize(("standing", "slots"), list(zip(EndpointStanding, (384, 288, 192, 384), strict=True)))
def test_one_of_several_tenants_leaves_a_quarter_of_each_pool(standing, slots):
    assert fill(Shares(512, few=8), "noisy", standing) == slots


@pytest.mark.parametrize(("capacity", "tenants"), [(512, 20), (64, 1)])
@pytest.mark.parametrize("standing", EndpointStanding)
def test_tenants_that_never_return_a_slot_leave_some_for_a_quiet_one(capacity, tenants, standing):
    shares = Shares(capacity, few=8)
    for number in range(tenants):
        fill(shares, str(number), standing)
    assert all(
        shares.headroom(CapacityHolder("quiet", each))
        for each in (EndpointStanding.RESPONSIVE, EndpointStanding.UNTESTED)
    )
    assert standing is EndpointStanding.SLOW or shares.headroom(CapacityHolder("quiet", EndpointStanding.FAILING))


def test_failing_endpoints_of_any_number_of_tenants_get_half():
    shares = Shares(512, few=8)
    assert sum(fill(shares, str(number), EndpointStanding.FAILING) for number in range(1_000)) == 256


def test_slow_and_failing_endpoints_of_any_number_of_tenants_leave_the_reserve():
    shares = Shares(512, few=8)
    for number in range(1_000):
        fill(shares, str(number), (EndpointStanding.SLOW, EndpointStanding.FAILING)[number % 2])
    assert (shares.free(), shares.free(EndpointStanding.SLOW), shares.free(EndpointStanding.FAILING)) == (128, 0, 0)


def test_slow_endpoints_do_not_starve_while_others_use_the_reserve():
    shares = Shares(512, few=8)
    for number in range(4):
        fill(shares, str(number))
    assert 0 < sum(fill(shares, str(number), EndpointStanding.SLOW) for number in range(100)) <= 8


@pytest.mark.parametrize(
    ("standing", "tenants"), [(EndpointStanding.RESPONSIVE, 280), (EndpointStanding.UNTESTED, 210)]
)
def test_crowd_that_has_not_proven_quick_leaves_first_slots_for_others(standing, tenants):
    shares, quiet = Shares(512, few=8), CapacityHolder("quiet", standing)
    for number in range(tenants):
        holder = CapacityHolder(str(number), standing)
        shares.add(holder, min(8, shares.headroom(holder, is_proven=False)))
    assert shares.headroom(quiet, is_proven=False) == 1
