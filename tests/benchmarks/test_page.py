"""Tests for regenerating the performance page."""

from dataclasses import replace

import pytest

from benchmarks.__main__ import parse_options
from benchmarks.page import BEGIN, BOTH_LAYOUTS, END, WORKLOADS, Workload, write_page
from benchmarks.runner import run_scenario
from benchmarks.versions import ROOT
from relay.extras.loadtest.measurement.machine import this_machine

PAGE = ROOT / "docs/reference/performance.md"


def rows(section):
    lines = [line for line in section.splitlines() if line.startswith("|") and "---" not in line]
    return [[cell.strip() for cell in line.strip("|").split("|")] for line in lines]


def test_performance_page_can_be_regenerated():
    assert parse_options(["--page", str(PAGE)]).page == PAGE


@pytest.mark.parametrize("option", ["--only=light", "--against=main", "--single-process"])
def test_page_cannot_be_written_from_another_selection(option):
    with pytest.raises(SystemExit, match="2"):
        parse_options(["--page", str(PAGE), option])


def test_only_the_block_is_replaced(tmp_path):
    page = tmp_path / "page.md"
    page.write_text(f"before\n{BEGIN}\nstale\n{END}\nafter")
    write_page(page, ["first", "second"], this_machine("18"), rounds=1, scale=1)
    start, _conditions, *rest = page.read_text().split("\n\n")
    assert (start, rest) == (f"before\n{BEGIN}", ["first", "second", f"{END}\nafter"])


def test_section_has_the_chosen_figures_by_version_or_by_case():
    one, other = {"CPU": [100, 300, 200], "hidden": [1]}, {"CPU": [400], "hidden": [1]}
    figures, names = ["CPU", "200 (100 to 300)", "400"], [each.name for each in BOTH_LAYOUTS]
    by_version = Workload("x", "", "", ["CPU"], versions=BOTH_LAYOUTS).section({"": {names[0]: one, names[1]: other}})
    by_case = Workload("x", "", "", ["CPU"], {"a": "A", "b": "B"}).section(
        {"a": {"current": one}, "b": {"current": other}}
    )
    assert rows(by_version) == [["Figure", *names], figures]
    assert rows(by_case) == [["Figure", "A", "B"], figures]


def test_workloads_name_existing_cases():
    assert [set(each.scenario.cases) for each in WORKLOADS] == [set(each.cases) for each in WORKLOADS]


@pytest.mark.slow
@pytest.mark.parametrize("workload", WORKLOADS, ids=lambda each: f"{each.name}: {each.title}")
async def test_scenario_reports_the_figures_of_its_section(workload):
    last = replace(workload, cases=dict([*workload.cases.items()][-1:]), versions=workload.versions[-1:])
    results = await run_scenario(last.scenario, last.versions, rounds=1, scale=0.01, count_calls=False)
    assert [figure for figure, value in rows(last.section(results))[1:] if value] == list(workload.figures)
