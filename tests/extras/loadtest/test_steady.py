"""Tests for the steady load test: its options, loss accounting and a short end-to-end run."""

import json
import os
import subprocess
import uuid
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from relay.cli.main import main
from relay.extras.loadtest.measurement.histogram import Histogram
from relay.extras.loadtest.measurement.machine import this_machine
from relay.extras.loadtest.measurement.progress import BacklogTrend
from relay.extras.loadtest.receivers import ReceiverBehavior, TimedShare
from relay.extras.loadtest.reports.steady import as_json, result, text
from relay.extras.loadtest.scenarios import steady
from relay.extras.loadtest.scenarios.steady import LoadSpec, SettledLoad, SteadyResult, with_arrivals
from tests.extras.loadtest.texts import has_line_with, numbers
from tests.support.installation import RELAY
from tests.support.run import once

LOAD = LoadSpec(100, 10, 12, 500, gateways=1, dispatchers=1)
TIMES = dict.fromkeys(("p50", "p90", "p95", "p99", "p99.9", "max"), 4.0)
HEALTHY = SteadyResult(LOAD, {"202": 1_000}, TIMES, TIMES, 0, 0, 100, 200, 300, deliveries=12_000)


def command(*words: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run(
        [str(RELAY), "admin", "loadtest", "steady", *words],
        capture_output=True,
        text=True,
        timeout=600,
        check=False,
        env={"PATH": os.environ["PATH"]},
    )


@pytest.mark.parametrize(
    ("load", "fan_out", "types"),
    [
        (LOAD, 12, 0),
        (replace(LOAD, fan_out=12), 12, 0),
        (replace(LOAD, fan_out=3), 3, 4),
        (replace(LOAD, fan_out=1), 1, 12),
        (replace(LOAD, in_turn=True), 1, 12),
    ],
)
def test_each_event_goes_to_one_group_of_endpoints(load: LoadSpec, fan_out: int, types: int) -> None:
    assert (load.endpoints_per_event, load.types) == (fan_out, types)


def test_endpoint_count_must_be_multiple_of_fan_out() -> None:
    with pytest.raises(ValueError, match=r"\b5\b"):
        replace(LOAD, fan_out=5)


@pytest.mark.parametrize(
    ("measured", "faults"),
    [
        (HEALTHY, []),
        (replace(HEALTHY, lost=3), [{3, 12_000}]),
        (replace(HEALTHY, lost=3, owed=3), [{3, steady.SETTLE_SECONDS}]),
        (replace(HEALTHY, deliveries=0), [set()]),
    ],
)
def test_failures_are_described(measured: SteadyResult, faults: list[set[float]]) -> None:
    assert [set(numbers(error)) for error in measured.errors()] == faults


LEVEL = (1, 1, 1, 1)


@pytest.mark.parametrize(
    ("waiting", "flat"),
    [((9, 10, 9, 11), True), ((100, 200, 300, 300), True), ((100, 200, 300, 301), False), ((0, 0, 0, 25), True)],
)
def test_queue_is_flat_unless_it_grows_in_second_half(waiting: tuple[int, ...], flat: bool) -> None:
    assert BacklogTrend(waiting, 25, LEVEL).is_flat is flat


def test_growing_unanswered_requests_count_as_growth() -> None:
    assert not BacklogTrend(LEVEL, 25, (10, 500, 1_000, 1_500)).is_flat


def test_text_shows_receiver_behavior() -> None:
    mixed = replace(LOAD, receivers=ReceiverBehavior(0.01, TimedShare(0.02, 1), TimedShare(0.05, 2), dead=0.25))
    shown = text(replace(HEALTHY, load=mixed, undeliverable=7, refusals={"failed": 3}))
    assert has_line_with(shown, 1, 500, 2, 429, 5, 25)
    assert has_line_with(shown, 3, 7)


def test_json_includes_verdicts() -> None:
    read = json.loads(as_json(replace(HEALTHY, lost=1, queue=BacklogTrend(LEVEL, 5, LEVEL))))
    assert (read["queue"]["is_flat"], len(read["faults"])) == (True, 1)


def test_result_includes_machine_and_load() -> None:
    read = json.loads(result(HEALTHY, this_machine("18.6")))
    assert read["machine"]["postgresql"] == "18.6"
    assert read["load"]["rate"] == 100


IDS = [str(uuid.UUID(int=number)) for number in range(4)]


@pytest.mark.parametrize(
    ("backlog", "undeliverable", "lost", "still_pending"),
    [
        (0, 0, 1, 0),  # One of three is missing and not pending.
        (1, 0, 1, 1),  # The missing one is still pending.
        (5, 5, 1, 0),  # All pending deliveries are for dead endpoints.
        (6, 5, 1, 1),
        (3, 5, 3, 0),  # Two deliveries for dead endpoints are also missing from the backlog.
        (None, 5, 1, 0),  # The backlog is ignored when it may include other deliveries.
    ],
)
def test_delivery_neither_arrived_nor_pending_is_lost(
    backlog: int | None, undeliverable: int, lost: int, still_pending: int
) -> None:
    arrivals = {IDS[0]: 1.0, IDS[1]: 1.5}
    settled = SettledLoad(dict.fromkeys(IDS[:3], 0.5), successes=2, backlog=backlog)
    updated = with_arrivals(replace(HEALTHY, undeliverable=undeliverable), arrivals, settled)
    assert (updated.lost, updated.owed, updated.duplicates) == (lost, still_pending, 0)


def test_successes_beyond_the_arrivals_are_duplicates() -> None:
    arrivals = {IDS[0]: 1.0, IDS[1]: 1.0}
    updated = with_arrivals(HEALTHY, arrivals, SettledLoad(dict.fromkeys(IDS[:2], 0.5), successes=3, backlog=0))
    assert (updated.lost, updated.duplicates) == (0, 1)
    assert Histogram.decode(updated.arrived).seconds_at(1.0) == pytest.approx(0.5, rel=0.001)


def test_unknown_arrival_has_no_latency() -> None:
    arrivals = {IDS[0]: 1.0, IDS[3]: 1.0}
    updated = with_arrivals(HEALTHY, arrivals, SettledLoad({IDS[0]: 0.5}, successes=2, backlog=0))
    assert (Histogram.decode(updated.arrived).total, updated.lost, updated.duplicates) == (1, 0, 0)


@pytest.mark.parametrize(("lost", "code"), [(0, 0), (2, 1)])
def test_command_fails_on_loss_but_still_reports(
    lost: int, code: int, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str], tmp_path: Path
) -> None:
    monkeypatch.setattr(steady, "run", lambda *_: (replace(HEALTHY, lost=lost), this_machine("18.6")))
    assert main(["admin", "loadtest", "steady", "--output", str(tmp_path / "made.json")]) == code
    output = capsys.readouterr()
    assert has_line_with(output.err, 2, 12_000) == bool(lost)
    assert json.loads(output.out)["lost"] == json.loads((tmp_path / "made.json").read_text())["lost"] == lost


@pytest.fixture(scope="module")
def measured(tmp_path_factory: pytest.TempPathFactory) -> dict[str, Any]:
    return once("steady-load", lambda: run_mixed_load(tmp_path_factory.mktemp("results") / "mixed.json"))


def run_mixed_load(path: Path) -> dict[str, Any]:
    """Run a load that combines several options and return its result file."""
    groups = ("--endpoints", "6", "--fan-out", "3", "--dead", "0.34", "--arrivals", "poisson")
    mix = ("--fail", "0.05", "--slow", "0.05:0.3", "--payload-bytes", "100", "--payload-bytes", "20000")
    done = command("--rate", "60", "--seconds", "1", *groups, *mix, "--output", str(path))
    assert done.returncode == 0, done.stderr
    read: dict[str, Any] = json.loads(path.read_text())
    assert json.loads(done.stdout)["answers"] == read["answers"]
    return read


def test_all_events_are_accepted_and_reach_live_endpoints(measured: dict[str, Any]) -> None:
    assert (measured["answers"], measured["lost"]) == ({"202": 60}, 0)
    assert (measured["deliveries"], measured["undeliverable"]) == (180, 60)


def test_histograms_match_percentiles(measured: dict[str, Any]) -> None:
    responded, arrived = Histogram.decode(measured["answered"]), Histogram.decode(measured["arrived"])
    assert (responded.total, arrived.total) == (60, 120)
    assert (responded.percentiles(), arrived.percentiles()) == (measured["answered_ms"], measured["arrived_ms"])


def test_slow_response_counts_toward_latency(measured: dict[str, Any]) -> None:
    assert measured["refusals"]["slow"] > 0
    assert measured["arrived_ms"]["max"] >= 300


def test_memory_and_backlog_are_sampled(measured: dict[str, Any]) -> None:
    assert len(measured["queue"]["owed"]) == 4
    for tree in ("gateway", "dispatcher"):
        assert len(measured["memory"][tree]["samples"]) > 1
        assert measured["memory"][tree]["start"] > 10


def test_existing_result_is_not_overwritten(tmp_path: Path, capsys) -> None:
    (tmp_path / "earlier.json").write_text("earlier")
    assert main(["admin", "loadtest", "steady", "--output", str(tmp_path / "earlier.json")]) == 2
    assert "--force" in capsys.readouterr().err
    assert (tmp_path / "earlier.json").read_text() == "earlier"


@pytest.mark.parametrize(
    ("words", "named"),
    [
        (("--endpoints", "35", "--fan-out", "2"), "35"),
        (("--slow", "0.5"), "--slow"),
        (("--fail", "0.9", "--slow", "0.2:1"), "relay admin loadtest steady --help"),
        (("--output", "/nonexistent/result.json"), "/nonexistent"),
    ],
)
def test_invalid_load_is_a_usage_error(words: tuple[str, ...], named: str, capsys) -> None:
    assert main(["admin", "loadtest", "steady", *words]) == 2
    assert named in capsys.readouterr().err
