"""Tests for metrics shared by several workers. Every worker serves the same totals, even after others die."""

import signal
import subprocess
import sys
from collections.abc import Iterator
from math import isnan
from pathlib import Path

import pytest

from relay.domain.telemetry import events as t
from relay.observability.metrics import Metrics, MetricsSlot, record_worker_lost
from relay.observability.metrics.consumer_labels import FILE
from relay.observability.metrics.layout import build_layout
from relay.observability.metrics.registry import expose_directory
from tests.docs.tree import ROOT
from tests.observability.metrics.samples import REPORT
from tests.observability.metrics.scraping import Scrape, scrape

TIMEOUT_SECONDS = 60
DISPATCHER = t.Process.DISPATCHER


def expose(directory: Path, *, consumers: int = 1000) -> tuple[str, bytes]:
    """Return the content type and body for an instance, without taking a slot."""
    return expose_directory(build_layout(DISPATCHER, consumers), directory, "")


@pytest.fixture
def directory(tmp_path: Path) -> Path:
    (tmp_path / "metrics").mkdir()
    return tmp_path / "metrics"


def start_worker(directory: Path, slot: int, count: int, end: str, *times: int) -> subprocess.Popen[bytes]:
    """Start a worker process. With `times`, run that many workers in sequence."""
    command = [
        sys.executable,
        "-m",
        "tests.observability.metrics.worker",
        str(directory),
        str(slot),
        str(count),
        end,
        *map(str, times),
    ]
    return subprocess.Popen(command, cwd=ROOT)


def read(directory: Path) -> Scrape:
    """Scrape the metrics as the parent, which has no slot."""
    return Scrape(expose(directory)[1])


def open_slots(directory: Path, *numbers: int, clock: float = 1.0) -> Iterator[Metrics]:
    """Open worker metrics in these slots, with a frozen clock."""
    return (Metrics(DISPATCHER, slot=MetricsSlot(directory, number), clock=lambda: clock) for number in numbers)


def test_replacement_worker_keeps_counters_and_resets_gauges(directory: Path) -> None:
    assert start_worker(directory, 0, 10, "die").wait(TIMEOUT_SECONDS) == -signal.SIGKILL
    assert read(directory).value("relay_in_flight") == 7
    (successor,) = open_slots(directory, 0)
    successor.listener(t.LeasesReaped(1))
    after = scrape(successor)
    assert (after.value("relay_leases_reaped_total"), after.value("relay_in_flight")) == (11, 0)


def test_killed_workers_counts_survive_and_cleanup_resets_its_gauges(directory: Path) -> None:
    """The worker had seven requests in flight when it was killed and has not been replaced yet."""
    assert start_worker(directory, 0, 10, "die").wait(TIMEOUT_SECONDS) == -signal.SIGKILL
    before = read(directory)
    assert (before.value("relay_leases_reaped_total"), before.value("relay_in_flight")) == (10, 7)
    assert before.value("dlq_inflow_total", consumer="worker-0", reason="exhausted") == 10
    record_worker_lost(DISPATCHER, MetricsSlot(directory, 0))
    after = read(directory)
    assert (after.value("relay_leases_reaped_total"), after.value("relay_in_flight")) == (10, 0)


def test_each_lost_worker_is_counted(directory: Path) -> None:
    for _ in range(3):
        (worker,) = open_slots(directory, 0)
        worker.close()
        record_worker_lost(DISPATCHER, MetricsSlot(directory, 0))
    assert read(directory).value("relay_workers_lost_total") == 3


def test_cleanup_clears_dead_workers_queue_report(directory: Path) -> None:
    (reporter,) = open_slots(directory, 0)
    reporter.listener(REPORT)
    reporter.close()
    record_worker_lost(DISPATCHER, MetricsSlot(directory, 0))
    assert read(directory).value("relay_queue_depth", status="pending") == 0


def test_cleanup_of_unused_slot_creates_no_file(directory: Path) -> None:
    record_worker_lost(DISPATCHER, MetricsSlot(directory, 0))
    assert list(directory.iterdir()) == []


@pytest.mark.slow
def test_hundred_killed_workers_lose_no_counts_and_leak_no_files(directory: Path) -> None:
    """Kill 25 workers in each of four slots while scraping at least 50 times."""
    parents = [start_worker(directory, slot, 40, "die", 25) for slot in range(4)]
    samples: list[float] = []
    while len(samples) < 50 or any(parent.poll() is None for parent in parents):
        samples.append(read(directory).value("relay_leases_reaped_total"))
    assert [parent.wait(TIMEOUT_SECONDS) for parent in parents] == [0] * 4
    assert samples == sorted(samples)
    assert read(directory).value("relay_leases_reaped_total") == 4_000
    assert sorted(path.name for path in directory.iterdir()) == [FILE, *(f"slot-{slot}.cells" for slot in range(4))]


@pytest.mark.slow
def test_counters_never_decrease_as_workers_exit(directory: Path) -> None:
    workers = [start_worker(directory, slot, 20_000, end) for slot, end in enumerate(("leave", "die", "leave"))]
    samples: list[float] = []
    while any(worker.poll() is None for worker in workers):
        samples.append(read(directory).value("relay_leases_reaped_total"))
    assert [worker.wait(TIMEOUT_SECONDS) for worker in workers] == [0, -signal.SIGKILL, 0]
    assert samples
    assert samples == sorted(samples)
    after = read(directory)
    assert after.value("relay_leases_reaped_total") == 60_000
    assert after.value("dlq_inflow_total", consumer="shared", reason="exhausted") == 60_000
    assert after.value("dlq_inflow_total", consumer="worker-1", reason="exhausted") == 20_000
    assert after.value("dlq_inflow_total", consumer="other", reason="exhausted") == 0


def test_workers_and_parent_serve_same_metrics(directory: Path) -> None:
    first, second = open_slots(directory, 0, 1)
    first.listener(t.LeasesReaped(2))
    second.listener(t.LeasesReaped(3))
    second.listener(t.ConcurrencySlotAwaited(0.2))
    assert first.exposition() == second.exposition() == expose(directory)
    assert read(directory).value("relay_leases_reaped_total") == 5
    assert read(directory).value("relay_global_wait_seconds_count") == 1


def test_in_flight_gauge_is_summed(directory: Path) -> None:
    first, second = open_slots(directory, 0, 1)
    first.listener(t.InFlightChanged(3))
    second.listener(t.InFlightChanged(4))
    assert read(directory).value("relay_in_flight") == 7


def test_loop_success_time_is_latest_of_all_workers(directory: Path) -> None:
    (early,), (late,) = open_slots(directory, 0, clock=100.0), open_slots(directory, 1, clock=200.0)
    late.listener(t.LoopSucceeded(t.Loop.REAPER))
    early.listener(t.LoopSucceeded(t.Loop.REAPER))
    assert read(directory).value("relay_loop_last_success_timestamp_seconds", loop="reaper") == 200


def test_broker_mode_uses_latest_update(directory: Path) -> None:
    (early,), (late,) = open_slots(directory, 0, clock=100.0), open_slots(directory, 1, clock=200.0)
    late.listener(t.BrokerModeChanged(active=False, reason="gone"))
    early.listener(t.BrokerModeChanged(active=True, reason=""))
    assert read(directory).value("relay_broker_mode") == 0


def test_queue_report_is_not_summed(directory: Path) -> None:
    (first,), (second,) = open_slots(directory, 0, clock=100.0), open_slots(directory, 1, clock=200.0)
    first.listener(REPORT)
    second.listener(REPORT)
    assert read(directory).value("relay_queue_depth", status="pending") == REPORT.pending


def test_dead_workers_report_is_cleared_when_slot_is_reused(directory: Path) -> None:
    first, second = open_slots(directory, 0, 1)
    first.listener(REPORT)
    first.close()
    assert read(directory).value("relay_queue_depth", status="pending") == REPORT.pending
    (successor,) = open_slots(directory, 0)
    after = scrape(successor)
    assert after.value("relay_queue_depth", status="pending") == 0
    assert isnan(after.value("relay_queue_oldest_pending_age_seconds"))
    assert scrape(second).values.keys() == after.values.keys()


def test_events_after_close_are_ignored(directory: Path) -> None:
    (worker,) = open_slots(directory, 0)
    worker.listener(t.LeasesReaped(1))
    worker.close()
    worker.listener(t.LeasesReaped(1))
    assert read(directory).value("relay_leases_reaped_total") == 1


def test_restarts_add_no_files(directory: Path) -> None:
    for _ in range(100):
        for worker in open_slots(directory, 0, 1, 2):
            worker.register_consumers(["billing"])
            worker.close()
    assert sorted(path.name for path in directory.iterdir()) == [FILE, "slot-0.cells", "slot-1.cells", "slot-2.cells"]
    assert (directory / FILE).read_text().count("billing") == 1


def test_parent_serves_zeros_before_workers_start(directory: Path) -> None:
    alone = scrape(Metrics(DISPATCHER))
    assert read(directory).values.keys() == alone.values.keys()
    assert read(directory).value("relay_leases_reaped_total") == 0


def test_file_with_other_layout_is_ignored_and_replaced(directory: Path) -> None:
    (worker,) = open_slots(directory, 0)
    worker.listener(t.LeasesReaped(5))
    worker.close()
    assert Scrape(expose(directory, consumers=7)[1]).value("relay_leases_reaped_total") == 0
    other = Metrics(DISPATCHER, slot=MetricsSlot(directory, 0), consumers=7)
    other.listener(t.LeasesReaped(1))
    assert scrape(other).value("relay_leases_reaped_total") == 1


def test_missing_directory_raises(tmp_path: Path) -> None:
    with pytest.raises(FileNotFoundError):
        Metrics(DISPATCHER, slot=MetricsSlot(tmp_path / "gone", 0))


def test_workers_share_one_consumer_limit(directory: Path) -> None:
    first, second = (Metrics(DISPATCHER, slot=MetricsSlot(directory, number), consumers=2) for number in (0, 1))
    first.register_consumers(["a"])
    second.register_consumers(["b", "c"])
    first.register_consumers(["d", "e"])
    consumers = {dict(labels).get("consumer") for _, labels in scrape(first).values}
    assert consumers == {None, "", "a", "b", "other"}
