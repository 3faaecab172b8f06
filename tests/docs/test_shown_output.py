"""Tests for the comparison of a page's output with a real run's."""

import pytest

from tests.support.shown_output import shows

OUTPUT = (
    "\x1b[1mrcp_01a2fac24e7870a39ff543f7a8aad1a0\x1b[0m  2027-01-09T14:02:47.832Z\r\n"
    "  acked     25.7 ms  ledger\r\n"
    "Delivered to 3 endpoints.\r\n"
)


@pytest.mark.parametrize(
    "shown",
    [
        "rcp_00000000000000000000000000000000 2026-02-03T04:05:06.007Z acked 1.2 s ledger",
        "rcp_…\n…\nDelivered to 3 endpoints.",
    ],
)
def test_ids_times_and_omissions_may_differ(shown):
    assert shows(OUTPUT, shown)


@pytest.mark.parametrize(
    "shown", ["Delivered to 2 endpoints.", "Delivered … acked", "acked 25.7 ms Delivered", "evt_…"]
)
def test_other_counts_order_and_unmarked_omissions_do_not_match(shown):
    assert not shows(OUTPUT, shown)
