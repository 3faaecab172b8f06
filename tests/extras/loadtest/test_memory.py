"""Tests for measuring memory use and growth."""

import subprocess
import sys

import pytest

from relay.extras.loadtest.measurement.memory import slope, summarize_memory, tree_mib


def test_slope_of_straight_line() -> None:
    assert slope([(0, 1), (1, 3), (2, 5)]) == 2.0


@pytest.mark.parametrize("points", [[], [(1.0, 5.0)], [(1.0, 5.0), (1.0, 9.0)]])
def test_degenerate_points_have_zero_slope(points: list[tuple[float, float]]) -> None:
    assert slope(points) == 0.0


def test_warmup_in_first_quarter_is_not_growth() -> None:
    usage = summarize_memory([(0, 10), (10, 80), *((10 * index, 90) for index in range(2, 8))])
    assert (usage.start, usage.end, usage.most, usage.slope_per_minute) == (10, 90, 90, 0.0)


def test_growth_is_reported_per_minute() -> None:
    assert summarize_memory([(second, 50 + second / 2) for second in range(60)]).slope_per_minute == 30.0


def test_no_samples_raises() -> None:
    with pytest.raises(ValueError):  # noqa: PT011 - the function raises no other ValueError
        summarize_memory([])


def test_child_memory_is_included() -> None:
    """Measure a separate shell, because this process's children include other tests' servers."""
    hold = "import sys; held = bytearray(b'x' * 60_000_000); print('holds', flush=True); sys.stdin.read()"
    with subprocess.Popen(
        ["/bin/sh", "-c", '"$@"; exit', "sh", sys.executable, "-c", hold],
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        bufsize=0,
    ) as holding:
        assert holding.stdout is not None
        holding.stdout.readline()
        assert tree_mib(holding.pid) > 50
        assert holding.stdin is not None
        holding.stdin.close()


def test_exited_process_uses_no_memory() -> None:
    with subprocess.Popen([sys.executable, "-c", ""]) as ended:
        ended.wait()
        assert tree_mib(ended.pid) == 0.0
