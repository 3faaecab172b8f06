"""Tests for measuring the CPU time of processes."""

import os

from relay.extras.loadtest.measurement.cpu import child_seconds, tree_seconds
from relay.extras.loadtest.sink import SINK_MODULE, start_sink
from relay.portability.resources import machine_cpu_seconds


def test_child_is_matched_by_exact_arguments() -> None:
    with start_sink(seed=17) as sink:
        before = tree_seconds(sink.pid)
        found = child_seconds(SINK_MODULE, "--ports=1", "--seed=17")
        assert 0 < before <= found <= tree_seconds(sink.pid)
        assert child_seconds("--seed=1") is None
    assert child_seconds(SINK_MODULE, "--ports=1", "--seed=17") is None


def test_machine_cpu_time_exceeds_process_cpu_time() -> None:
    assert machine_cpu_seconds() > tree_seconds(os.getpid()) > 0
