"""Tests that the load test page matches the recorded measurements."""

import json

from benchmarks.compare import chart
from relay.tools.loadtest.reports import sweep as sweep_report
from scripts.docs import sweep_file
from scripts.generate_docs import COMMAND, SWEEP, SWEEP_PAGE, SWEEP_RESULT

HINT = f"run `{COMMAND}` and commit the result; `make load-test` repeats the measurement"


def test_tables_match_recorded_result() -> None:
    assert SWEEP.read() == SWEEP.make(), HINT


def test_plots_match_recorded_result() -> None:
    drawn = sweep_report.plots(sweep_file.decode(SWEEP_RESULT.read_bytes()))
    latencies = json.loads(SWEEP_RESULT.with_name("latency.json").read_bytes())
    drawn["latency.svg"] = chart.draw(latencies["rounds"], chart.RATES)
    assert {path.name: path.read_text() for path in SWEEP_RESULT.parent.glob("*.svg")} == drawn, HINT


def test_recorded_run_is_complete_and_lost_nothing() -> None:
    measured = sweep_file.decode(SWEEP_RESULT.read_bytes())
    assert measured.is_complete
    assert [each.step for each in measured.measured if each.steady is not None and each.steady.lost] == []


def test_page_has_section_for_generated_report() -> None:
    sweep_report.check_page(SWEEP_PAGE)
