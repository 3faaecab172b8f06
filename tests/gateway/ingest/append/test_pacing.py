"""Tests for the delay between appends."""

import pytest

from relay.gateway.ingest.append.writers import BUSY_REQUESTS, MAX_DELAY_SECONDS, AppendPacer


def test_first_append_is_not_delayed() -> None:
    assert AppendPacer().delay(100.0) == 0.0


@pytest.mark.parametrize("requests", [0, 1, BUSY_REQUESTS - 1])
def test_no_delay_after_small_append(requests: int) -> None:
    pacer = AppendPacer()
    pacer.record_append(100.0, 100.004, requests)
    assert pacer.delay(100.004) == 0.0


@pytest.mark.parametrize(("elapsed", "delay"), [(0.0, 0.004), (0.001, 0.003), (0.004, 0.0), (60.0, 0.0)])
def test_delay_after_busy_append_equals_its_duration(elapsed: float, delay: float) -> None:
    pacer = AppendPacer()
    pacer.record_append(100.0, 100.004, BUSY_REQUESTS)
    assert pacer.delay(100.004 + elapsed) == pytest.approx(delay, abs=1e-9)


def test_delay_is_capped() -> None:
    pacer = AppendPacer()
    pacer.record_append(100.0, 104.0, 1_000)
    assert pacer.delay(104.0) == pytest.approx(MAX_DELAY_SECONDS)


def test_small_append_ends_delay() -> None:
    pacer = AppendPacer()
    pacer.record_append(100.0, 100.01, BUSY_REQUESTS)
    pacer.record_append(100.011, 100.012, 1)
    assert pacer.delay(100.012) == 0.0
