"""Tests for the rules by which tenants share a buffer."""

import pytest

from relay.domain.fair_share import fits, heaviest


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


def test_heaviest_owner_is_in_the_heaviest_group():
    held = {("a", "one"): 2, ("a", "two"): 3, ("b", "one"): 4, ("c",): 4}
    assert heaviest(held) == ("a", "two")
    assert heaviest(held | {("c",): 6}) == ("c",)
