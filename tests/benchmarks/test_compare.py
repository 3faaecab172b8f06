"""Tests for the comparison of two versions."""

from __future__ import annotations

import argparse
import json
import random
import signal
import subprocess
import sys
import zlib
from xml.etree import ElementTree as ET

import pytest

from benchmarks.compare.__main__ import scenario_names
from benchmarks.compare.chart import draw, figure_name
from benchmarks.compare.command import load_seconds, output_file, positive
from benchmarks.compare.load import Accepted
from benchmarks.compare.payloads import MIN_BYTES, order_event
from benchmarks.compare.report import table
from benchmarks.compare.scenarios import SCENARIOS, first_arrivals, percentiles
from benchmarks.compare.versions import ROOT, find_version

SVG = "{http://www.w3.org/2000/svg}"


def cells(text):
    return [[cell.strip() for cell in line.strip("|").split("|")] for line in text.splitlines()[2:]]


def test_table_shows_medians_ranges_and_their_ratio():
    old = [{"CPU": value, "idle": 0} for value in (9000, 1000, 2000)]
    new = [{"CPU": value, "idle": 0.25} for value in (500, 400, 600)]
    assert cells(table("light", {"old": old, "new": new})) == [
        ["CPU", "2,000 (1,000 to 9,000)", "500 (400 to 600)", "0.25"],
        ["idle", "0 (0 to 0)", "0.250 (0.250 to 0.250)", ""],
    ]


def test_single_round_of_one_version_has_no_range_or_ratio():
    assert cells(table("start", {"new": [{"s": 1.234}]})) == [["s", "1.23"]]


def test_percentiles_are_nearest_ranks_in_milliseconds():
    assert list(percentiles("x", range(200, 0, -1)).values()) == [100_000, 198_000]


def test_duplicate_does_not_count_as_an_arrival_of_another_event():
    accepted, arrivals = [Accepted(0, "a", 0, 0), Accepted(1, "b", 0, 0)], [("a", 1.0), ("a", 2.0)]
    assert first_arrivals(accepted, [*arrivals, ("b", 3.0)]) == {"a": 1.0, "b": 3.0}
    with pytest.raises(RuntimeError):
        first_arrivals(accepted, arrivals)


@pytest.mark.parametrize("size", [MIN_BYTES, 500, 2_048])
def test_payloads_are_distinct_json_of_the_exact_size_without_padding(size):
    rng = random.Random(0)
    bodies = {order_event(rng, size) for _ in range(100)}
    assert (len(bodies), {len(body) for body in bodies}) == (100, {size})
    assert all(json.loads(body)["data"]["items"] and len(zlib.compress(body)) > size / 4 for body in bodies)


def test_scenario_names_are_validated():
    assert scenario_names("idle,light") == ["idle", "light"]
    with pytest.raises(argparse.ArgumentTypeError):
        scenario_names("light,heavy")


@pytest.mark.parametrize("text", ["0", "-1", "nan", "inf", "soon"])
def test_durations_must_be_positive_and_finite(text):
    with pytest.raises(argparse.ArgumentTypeError, match=text):
        positive(float)(text)


@pytest.mark.parametrize("text", ["0.0001", "nan", "3600"])
def test_load_must_be_measurable(text):
    with pytest.raises(argparse.ArgumentTypeError):
        load_seconds(text)


@pytest.mark.parametrize("name", ["missing/figures.json", "."])
def test_unusable_output_path_is_rejected(tmp_path, name):
    with pytest.raises(argparse.ArgumentTypeError):
        output_file(str(tmp_path / name))


def test_installed_checkout_is_used_as_it_is(tmp_path):
    python = tmp_path / ".venv/bin/python"
    python.parent.mkdir(parents=True)
    python.symlink_to(sys.executable)
    assert find_version(str(tmp_path), pytest.fail).python == str(python)


def test_unknown_commit_is_rejected():
    with pytest.raises(RuntimeError, match="no-such-commit"):
        find_version("no-such-commit", pytest.fail)


def test_chart_has_two_lines_per_version_with_slower_ones_higher():
    def rounds(ms):
        return [
            {figure_name(rate, name): ms * scale for rate in (100, 500) for name, scale in (("p50", 1), ("p99", 2))}
        ]

    chart = ET.fromstring(draw({"old": rounds(10), "new": rounds(2)}, (100, 500)))  # noqa: S314 - generated here
    labels = [text for text in chart.iter(f"{SVG}text") if text.text.endswith(("p50", "p99"))]
    labels.sort(key=lambda text: float(text.get("y")))
    assert [label.text for label in labels] == ["old p99", "old p50", "new p99", "new p50"]
    assert [len(line.get("points").split()) for line in chart.iter(f"{SVG}polyline")] == [2] * 4


_INTERRUPTED = """
import asyncio, os, sys
from benchmarks.compare.command import run

async def benchmark():
    try:
        os.kill(os.getpid(), int(sys.argv[1]))
        await asyncio.sleep(60)
    finally:
        print("cleaned up")

run(benchmark())
"""


@pytest.mark.slow
@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM])
def test_signal_lets_the_benchmark_clean_up(number):
    command = [sys.executable, "-c", _INTERRUPTED, str(int(number))]
    result = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False, timeout=120)
    assert (result.returncode, result.stdout) == (130, "cleaned up\n")


def run(module, *arguments):
    command = [sys.executable, "-m", module, "--rounds", "1", "--seconds", "0.5", *map(str, arguments)]
    subprocess.run(command, cwd=ROOT, check=True, timeout=600)


@pytest.mark.slow
@pytest.mark.timeout(600)
def test_every_scenario_runs(tmp_path):
    run("benchmarks.compare", "--output", tmp_path / "figures.json")
    results = {name: each["current"][0] for name, each in json.loads((tmp_path / "figures.json").read_text()).items()}
    assert list(results) == list(SCENARIOS)
    assert all(value > 0 for name in ("light", "full", "drain", "start") for value in results[name].values())
    assert results["light"]["WAL per event, bytes"] > 300


@pytest.mark.slow
@pytest.mark.timeout(600)
def test_chart_compares_two_versions(tmp_path):
    run("benchmarks.compare.chart", "--against", ROOT, "--rates", 50, 100, "--output", tmp_path / "latency.svg")
    assert list(json.loads((tmp_path / "latency.json").read_text())["rounds"]) == [ROOT.name, "current"]
    assert (tmp_path / "latency.svg").read_text().count("<polyline") == 4
