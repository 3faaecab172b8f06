"""Tests for configuring receiver behavior in a load test."""

import pytest

from relay.extras.loadtest.receivers import ALL_HEALTHY, ReceiverBehavior, TimedShare, parse_share
from relay.extras.loadtest.sink import Behavior


def test_healthy_receivers_need_no_description() -> None:
    assert ALL_HEALTHY.describe() == ""


def test_shares_reach_the_sink() -> None:
    assert ReceiverBehavior(0.1, TimedShare(0.2, 3), TimedShare(0.4, 5)).in_sink() == Behavior(
        fail=0.1, throttle=0.2, retry_after=3, slow=0.4, delay=5, arrival="success"
    )


@pytest.mark.parametrize(("share", "number"), [(0.0, 0), (0.1, 10), (0.25, 25), (0.99, 99)])
def test_requested_share_is_dead_except_first_endpoint(share: float, number: int) -> None:
    receivers = ReceiverBehavior(dead=share)
    dead = [index for index in range(100) if receivers.is_dead(index)]
    assert len(dead) == number
    assert 0 not in dead


@pytest.mark.parametrize(
    "shares",
    [
        {"failing": -0.1},
        {"failing": 0.6, "slow": TimedShare(0.5, 1)},
        {"throttled": TimedShare(1.1, 1)},
        {"dead": 1.0},
        {"dead": -0.1},
    ],
)
def test_invalid_shares_are_rejected(shares: dict[str, float]) -> None:
    with pytest.raises(ValueError):  # noqa: PT011 - only the shares are validated
        ReceiverBehavior(**shares)  # type: ignore[arg-type]  # each name has its own type


def test_share_is_parsed_with_seconds() -> None:
    assert parse_share("0.05:2") == TimedShare(0.05, 2)


@pytest.mark.parametrize("text", ["0.05", "", "a:b", "0.05:"])
def test_share_without_seconds_is_rejected(text: str) -> None:
    with pytest.raises(ValueError):  # noqa: PT011 - any ValueError becomes a usage error
        parse_share(text)
