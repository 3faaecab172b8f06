"""Test the rest between steps of background work."""

from relay.domain.pacing import check_interval, rest_after


def test_rest_follows_the_step_but_not_a_suspension():
    assert [rest_after(seconds, 2.0) for seconds in (0.5, 86_400)] == [1.0, 60.0]


def test_only_a_faster_heartbeat_changes_the_interval_of_a_check():
    assert [check_interval(20, heartbeat) for heartbeat in (1, 5, 15)] == [4, 20, 20]
