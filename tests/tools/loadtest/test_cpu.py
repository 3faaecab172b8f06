"""Tests for measuring the CPU time of processes."""

from __future__ import annotations

import os

from relay.portability.resources import machine_cpu_seconds
from relay.tools.loadtest.installation import sink_url
from relay.tools.loadtest.measurement.cpu import child_seconds, tree_seconds
from relay.tools.loadtest.processes import child_process


def test_child_is_matched_by_exact_arguments() -> None:
    with child_process("relay.tools.loadtest.sink", "--capacity", "17") as sink:
        sink_url(sink)
        before = tree_seconds(sink.pid)
        found = child_seconds("relay.tools.loadtest.sink", "--capacity", "17")
        assert 0 < before <= found <= tree_seconds(sink.pid)
        assert child_seconds("--capacity", "1") is None
    assert child_seconds("relay.tools.loadtest.sink", "--capacity", "17") is None


def test_machine_cpu_time_exceeds_process_cpu_time() -> None:
    assert machine_cpu_seconds() > tree_seconds(os.getpid()) > 0
