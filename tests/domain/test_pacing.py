"""Test the rest between steps of background work."""

from relay.domain.pacing import rest_after


def test_rest_follows_the_step_but_not_a_suspension():
    assert [rest_after(seconds, 2.0) for seconds in (0.5, 86_400)] == [1.0, 60.0]
