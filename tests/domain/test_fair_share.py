"""Tests for the rule by which tenants share a buffer."""

import pytest

from relay.domain.fair_share import fits


@pytest.mark.parametrize(
    ("size", "held", "total", "expected"),
    [
        (1, 79, 79, True),
        (1, 80, 80, False),
        (10, 0, 80, True),
        (1, 10, 90, False),
        (1, 0, 119, True),
        (1, 0, 120, False),
    ],
)
def test_reserve_is_bounded_and_only_for_small_holders(size, held, total, expected):
    assert fits(size, held=held, total=total, limit=80) is expected
