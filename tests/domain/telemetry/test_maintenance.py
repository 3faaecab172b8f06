"""The delay between polls that can become expensive."""

import pytest

from relay.domain.telemetry.maintenance import poll_delay


@pytest.mark.parametrize(
    ("duration", "delay"), [(0.0, 5.0), (0.26, 5.0), (0.27, 5.13), (1.35, 25.65), (1.6, 30.0), (100.0, 30.0)], ids=str
)
def test_poll_uses_five_percent_of_time_within_delay_bounds(duration: float, delay: float) -> None:
    assert poll_delay(duration, interval=5.0, maximum=30.0) == pytest.approx(delay)


@pytest.mark.parametrize(
    ("previous", "duration", "delay"), [(0.01, 9.0, 5.0), (9.0, 0.01, 5.0), (1.0, 9.0, 19.0)], ids=str
)
def test_shorter_of_last_two_polls_sets_delay(previous: float, duration: float, delay: float) -> None:
    assert poll_delay(duration, previous_duration=previous, interval=5.0, maximum=30.0) == pytest.approx(delay)
