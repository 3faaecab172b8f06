"""The rule by which tenants share slots and memory."""

from __future__ import annotations

import pytest
from hypothesis import given
from hypothesis import strategies as st

from relay.domain.delivery.shares import Holder, Shares, Standing, headroom


def fill(shares, tenant, standing=Standing.RESPONSIVE):
    holder = Holder(tenant, standing)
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
    standings = (Standing.FAILING, Standing.UNTESTED, Standing.SLOW)
    assert [fill(shares, "only", standing) for standing in standings] == [256, 128, 128]


@pytest.mark.parametrize(("standing", "slots"), list(zip(Standing, (384, 288, 192, 384), strict=True)))
def test_one_of_several_tenants_leaves_a_quarter_of_each_pool(standing, slots):
    assert fill(Shares(512, few=8), "noisy", standing) == slots


@pytest.mark.parametrize(("capacity", "tenants"), [(512, 20), (64, 1)])
@pytest.mark.parametrize("standing", Standing)
def test_tenants_that_never_return_a_slot_leave_some_for_a_quiet_one(capacity, tenants, standing):
    shares = Shares(capacity, few=8)
    for number in range(tenants):
        fill(shares, str(number), standing)
    assert all(shares.headroom(Holder("quiet", each)) for each in (Standing.RESPONSIVE, Standing.UNTESTED))
    assert standing is Standing.SLOW or shares.headroom(Holder("quiet", Standing.FAILING))


def test_failing_endpoints_of_any_number_of_tenants_get_half():
    shares = Shares(512, few=8)
    assert sum(fill(shares, str(number), Standing.FAILING) for number in range(1_000)) == 256


def test_slow_and_failing_endpoints_of_any_number_of_tenants_leave_the_reserve():
    shares = Shares(512, few=8)
    for number in range(1_000):
        fill(shares, str(number), (Standing.SLOW, Standing.FAILING)[number % 2])
    assert (shares.free(), shares.free(Standing.SLOW), shares.free(Standing.FAILING)) == (128, 0, 0)


def test_slow_endpoints_do_not_starve_while_others_use_the_reserve():
    shares = Shares(512, few=8)
    for number in range(4):
        fill(shares, str(number))
    assert 0 < sum(fill(shares, str(number), Standing.SLOW) for number in range(100)) <= 8


@pytest.mark.parametrize(("standing", "tenants"), [(Standing.RESPONSIVE, 280), (Standing.UNTESTED, 210)])
def test_crowd_that_has_not_proven_quick_leaves_first_slots_for_others(standing, tenants):
    shares, quiet = Shares(512, few=8), Holder("quiet", standing)
    for number in range(tenants):
        holder = Holder(str(number), standing)
        shares.add(holder, min(8, shares.headroom(holder, is_proven=False)))
    assert shares.headroom(quiet, is_proven=False) == 1
