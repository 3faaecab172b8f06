"""Tests for the benchmark runner: its options, the order of rounds, and its report."""

import ast
import contextlib
import json
import signal
import subprocess
import sys

import pytest

from benchmarks.__main__ import main, parse_options
from benchmarks.page import BEGIN
from benchmarks.report import table, tables
from benchmarks.runner import Scenario, find_scenarios, run_scenario
from benchmarks.versions import ROOT, WORKING_TREE, Version, find_version


def cells(text):
    return [[cell.strip() for cell in line.strip("|").split("|")] for line in text.splitlines()[2:]]


def test_benchmarks_import_nothing_from_the_tests():
    packages = set()
    for path in (ROOT / "benchmarks").rglob("*.py"):
        for node in ast.walk(ast.parse(path.read_text())):
            if isinstance(node, ast.Import | ast.ImportFrom):
                packages |= {getattr(node, "module", each.name).partition(".")[0] for each in node.names}
    assert packages & {"relay", "tests", "scripts"} == {"relay"}  # Scripts import from the tests.


def test_table_shows_medians_ranges_and_their_ratio():
    old, new = {"CPU": [9000, 1000, 2000], "idle": [0]}, {"CPU": [500, 400, 600], "idle": [0.25], "added": [1.234]}
    assert cells(table("light", {"old": old, "new": new})) == [
        ["CPU", "2,000 (1,000 to 9,000)", "500 (400 to 600)", "0.25"],
        ["idle", "0", "0.250", ""],
        ["added", "", "1.23", ""],
    ]


def test_many_cases_get_a_row_each():
    results = {case: {"current": {"p50": [100], "p99": [200]}} for case in "abcdef"}
    assert cells(tables("noisy", results)) == [[case, "100", "200"] for case in "abcdef"]


async def test_rounds_alternate_and_the_counting_round_gives_only_calls():
    turns = []

    def deploy(version, *, scale, count_calls, snapshot):
        return contextlib.nullcontext((version.name, count_calls))

    async def measure(relay, *, case):
        version, traced = relay
        turns.append(f"{case}-{version}")
        return {"statements": len(turns)} | ({"Python calls": 7} if traced else {})

    scenario = Scenario("example", "", measure, {"a": {"case": "a"}, "b": {"case": "b"}})
    versions = [Version("old", ""), Version("new", "")]
    results = await run_scenario(scenario, versions, rounds=2, scale=1, count_calls=True, deploy=deploy)
    assert turns[:8] == ["a-old", "a-new", "b-old", "b-new", "b-new", "b-old", "a-new", "a-old"]
    assert results["a"]["new"] == {"statements": [2, 7], "Python calls": [7]}


def test_list_names_every_scenario(capsys):
    main(["--list"])
    listed = [line.split()[0] for line in capsys.readouterr().out.splitlines() if line[0] != " "]
    assert listed == list(find_scenarios())
    assert "console-live" in listed


def test_selected_cases_run_beside_the_first():
    selected = parse_options(["--only", "idle,flat:tls flat:history"]).only
    assert {each.name: list(each.cases) for each in selected} == {"idle": [""], "flat": ["plain", "history", "tls"]}


@pytest.mark.parametrize(
    ("option", "value", "named"),
    [
        ("--only", "light,heavy", "'heavy'"),
        ("--only", "flat:steep", "fan-out"),
        ("--only", "", "ordering"),
        ("--rounds", "1.5", "1.5"),
        *(("--scale", text, repr(text)) for text in ("0", "nan", "inf")),
        ("--output", "missing/figures.json", "missing"),
        ("--page", "README.md", BEGIN),
    ],
)
def test_bad_option_is_rejected(capsys, option, value, named):
    with pytest.raises(SystemExit, match="2"):
        parse_options([option, value])
    assert named in capsys.readouterr().err


def test_installed_checkout_is_used_as_it_is(tmp_path):
    python = tmp_path / ".venv/bin/python"
    python.parent.mkdir(parents=True)
    python.symlink_to(sys.executable)
    assert find_version(str(tmp_path), pytest.fail).python == str(python)


def test_unknown_commit_is_rejected():
    with pytest.raises(RuntimeError, match="no-such-commit"):
        find_version("no-such-commit", pytest.fail)


_INTERRUPTED = """
import asyncio, os, sys
from benchmarks.__main__ import run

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


@pytest.mark.slow
def test_run_writes_times_and_counts(tmp_path):
    output = tmp_path / "figures.json"
    options = ["--only", "light", "--rounds", "1", "--scale", "0.01", "--output", output]
    subprocess.run([sys.executable, "-m", "benchmarks", *options], cwd=ROOT, check=True, timeout=600)
    figures = json.loads(output.read_text())["light"][""]["current"]
    for name in ("post to arrival p50, ms", "statements per event", "WAL bytes per event", "Python calls per event"):
        assert figures[name][0] > 0


@pytest.mark.slow
async def test_kept_seed_is_reused_without_the_changes_of_earlier_runs(tmp_path):
    seeded = []

    async def seed(relay):
        seeded.append(True)
        await relay.sql.execute("create table marks as select 1")

    async def measure(relay):
        await relay.sql.execute("insert into marks values (2)")
        return {"marks": await relay.sql.fetchval("select count(*) from marks")}

    scenario = Scenario("example", "", measure, {"": {}}, seed)
    for _ in range(2):
        results = await run_scenario(scenario, [WORKING_TREE], rounds=1, scale=1, count_calls=False, seeds=tmp_path)
        assert results[""]["current"] == {"marks": [2]}
    assert len(seeded) == 1


@pytest.mark.slow
@pytest.mark.parametrize(
    "name",
    [
        *("aged:aged", "claims:paused", "console:", "customers:mixed", "ordering:parked", "scale:keys"),
        *("neighbors:reorder", "neighbors:keys", "search:million", "preview:million", "snapshot:"),
        "outbox:ten-keys",
        "search-scan:",
        "month:million",
        "month-idle:",
    ],
)
async def test_scenario_with_its_own_sql_fits_the_schema(name):
    name, case = name.split(":")
    scenario = find_scenarios()[name].with_cases({case})
    results = await run_scenario(scenario, [WORKING_TREE], rounds=1, scale=0.002, count_calls=False)
    (headline,), *_ = results[case]["current"].values()
    assert headline > 0


@pytest.mark.slow
@pytest.mark.parametrize(
    ("case", "figure"), [("cost", "acks and receipt: statements, times plain"), ("quorum", "time to 202 p50, ms")]
)
async def test_services_scenario_follows_events_to_their_closed_receipts(case, figure):
    scenario = find_scenarios()["services"].with_cases({case})
    results = await run_scenario(scenario, [WORKING_TREE], rounds=1, scale=0.01, count_calls=False)
    (value,) = results[case]["current"][figure]
    assert value > 0
