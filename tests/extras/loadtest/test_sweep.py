"""Tests for the tuning sweep: its steps, results, advice and a short end-to-end run."""

import os
import pty
import signal
import subprocess
import sys
import tempfile
import xml.etree.ElementTree as ET
from dataclasses import replace
from pathlib import Path

import msgspec
import pytest

from relay.cli.main import main
from relay.extras.loadtest.measurement.histogram import Histogram
from relay.extras.loadtest.measurement.machine import this_machine
from relay.extras.loadtest.measurement.progress import BacklogTrend
from relay.extras.loadtest.reports import plot
from relay.extras.loadtest.reports.sweep import (
    check_page,
    noise,
    plots,
    recommendations,
    render_section,
    text,
    write_page,
)
from relay.extras.loadtest.scenarios import sweep as scenario
from relay.extras.loadtest.scenarios.steady import LoadSpec, SteadyResult
from relay.extras.loadtest.scenarios.sweep import (
    BASELINE,
    KNOBS,
    DrainMeasurement,
    StepResult,
    SweepConfiguration,
    SweepPlan,
    SweepResult,
    SweepStep,
    SweptSetting,
    encode,
    results_for_knob,
    steps,
)
from tests.extras.loadtest.texts import has_line_with, numbers
from tests.support.installation import RELAY

BATCH = SweptSetting("claim_batch", "`RELAY_CLAIM_BATCH`", (50, 300, 600))
POOL = SweptSetting("pool", "`RELAY_DATABASE_POOL`", (9, 16))
PLAN = SweepPlan(knobs=(BATCH, POOL), events=100, rates=(500.0,), loads=((1, 1),))
QUIET = replace(this_machine("18.6"), cores=2, busy=0.5)
PAGE = "# Page\n\n<!-- sweep: made by a test -->\n\nold\n\n<!-- sweep: end -->\n\nmore\n"


def drained(rate: float) -> DrainMeasurement:
    return DrainMeasurement(rate, 90, 60, 1_700, 0.02)


def steady(load: LoadSpec) -> SteadyResult:
    times = Histogram.from_seconds(each / 1000 for each in range(1, 101))
    every = times.percentiles()
    return SteadyResult(
        load,
        {"202": 100},
        every,
        every,
        0,
        0,
        1,
        2,
        3,
        arrived=times.encode(),
        deliveries=100,
        queue=BacklogTrend((1, 1, 1, 1), 9),
    )


def make_sweep(rates: dict[str, float], again: float) -> SweepResult:
    """Build a sweep from drain rates keyed by "knob=value". The base drains 1,000/s first and `again` on repeats."""
    sweep = SweepResult(PLAN, QUIET, steps=len(steps(PLAN)), seconds=60.0)
    for step in steps(PLAN):
        if step.rate:
            load = LoadSpec(step.rate, 8, 1, 500, step.configuration.gateways, step.configuration.dispatchers)
            sweep.measured.append(StepResult(step, steady=steady(load)))
            continue
        name = f"{step.knob}={getattr(step.configuration, step.knob)}"
        rate = again if step.again else 1_000 if step.configuration == BASELINE else rates[name]
        sweep.measured.append(StepResult(step, drained=drained(rate)))
    return sweep


SWEEP = make_sweep({"claim_batch=50": 500, "claim_batch=600": 1_400, "pool=16": 1_050}, again=1_020)


def test_each_configuration_runs_once_and_base_runs_three_times() -> None:
    measured = [(each.configuration, each.again) for each in steps(PLAN)]
    assert measured == [
        (BASELINE, False),
        (replace(BASELINE, claim_batch=50), False),
        (BASELINE, True),
        (replace(BASELINE, claim_batch=600), False),
        (replace(BASELINE, pool=16), False),
        (SweepConfiguration(1, 1), False),
        (BASELINE, True),
    ]


def test_knobs_share_base_measurement() -> None:
    assert [each.step.configuration.pool for each in results_for_knob(SWEEP, POOL)] == [BASELINE.pool, 16]


@pytest.mark.parametrize("knob", KNOBS, ids=lambda knob: knob.name)
def test_knob_values_include_the_default(knob: SweptSetting) -> None:
    assert knob.base in knob.configurations()
    assert getattr(knob.base, knob.name) in knob.values


def test_base_matches_default_settings() -> None:
    assert BASELINE.settings() == {
        "RELAY_CLAIM_BATCH": "300",
        "RELAY_DATABASE_POOL": "9",
        "RELAY_GLOBAL_CONCURRENCY": "512",
    }


def test_default_plan_has_at_most_31_steps() -> None:
    assert len(steps(SweepPlan())) <= 31


def decode(text):
    return msgspec.json.decode(text, type=SweepResult)


def test_result_round_trips() -> None:
    assert decode(encode(SWEEP)) == SWEEP


def test_knobs_are_ordered_by_gain() -> None:
    assert [(each.knob.name, each.best, round(each.gain, 2)) for each in recommendations(SWEEP)] == [
        ("claim_batch", 600, 1.4),
        ("pool", 16, 1.05),
    ]


def advice_row(sweep: SweepResult, knob: SweptSetting) -> tuple[list[float], list[float]]:
    """Return the measurements in the knob's row of the advice table, and the value that its last cell advises."""
    (row,) = (line for line in render_section(sweep, "plots").splitlines() if line.startswith(f"| {knob.called} |"))
    measured, _, advised = row.rstrip("| ").rpartition("|")
    return numbers(measured), numbers(advised)


def test_change_is_advised_only_for_significant_gain() -> None:
    assert advice_row(SWEEP, BATCH) == ([300, 600, 1.4, 50, 0.5], [600])
    assert advice_row(SWEEP, POOL) == ([9, 16, 1.05, 9, 1], [])


def test_no_advice_on_noisy_machine() -> None:
    noisy = make_sweep({"claim_batch=50": 500, "claim_batch=600": 1_400, "pool=16": 1_050}, again=1_300)
    assert noise(noisy) == pytest.approx(0.3)
    assert advice_row(noisy, BATCH)[1] == []


def test_no_advice_on_busy_machine() -> None:
    busy = replace(SWEEP, machine=replace(QUIET, busy=0.6))
    assert advice_row(busy, BATCH)[1] == []
    assert len(render_section(busy, "plots").splitlines()) > len(render_section(SWEEP, "plots").splitlines()), (
        "a warning is added"
    )


def test_partial_sweep_reports_completed_steps() -> None:
    partly = replace(SWEEP, measured=SWEEP.measured[:2])
    assert not partly.is_complete
    assert [each.knob.name for each in recommendations(partly)] == ["claim_batch"]
    assert set(plots(partly)) == {"claim-batch.svg", "pool.svg"}
    assert has_line_with(text(partly), 2, 7)


def test_failed_step_is_reported_with_reason() -> None:
    failed = replace(
        SWEEP, measured=[*SWEEP.measured[:-1], StepResult(SweepStep(BASELINE, rate=9_000.0), fault="it ended early")]
    )
    (line,) = (line for line in render_section(failed, "plots").splitlines() if "it ended early" in line)
    assert numbers(line) == [9_000, 1, 2]


def test_loss_is_reported_with_its_load() -> None:
    last = SWEEP.measured[-2]
    assert last.steady is not None
    lossy = replace(SWEEP, measured=[replace(last, steady=replace(last.steady, lost=1, deliveries=4_000))])
    assert [sorted(numbers(error)) for error in lossy.errors()] == [[1, 1, 1, 500, 4_000]]


def test_page_update_replaces_only_sweep_section(tmp_path: Path) -> None:
    page = tmp_path / "page.md"
    page.write_text(PAGE)
    write_page(page, SWEEP)
    shown = page.read_text()
    assert shown == PAGE.replace("old\n", render_section(SWEEP, "page"))
    for path in (tmp_path / "page").iterdir():
        assert f"(page/{path.name})" in shown
    write_page(page, SWEEP)
    assert page.read_text() == shown


def test_page_without_sweep_section_is_rejected(tmp_path: Path) -> None:
    page = tmp_path / "page.md"
    page.write_text("# Page\n")
    with pytest.raises(LookupError):
        check_page(page)


def parse_svg(svg: str) -> ET.Element:
    return ET.fromstring(svg)  # noqa: S314 - the SVG comes from our own code


def coordinates(svg: str) -> list[tuple[float, float]]:
    """Return the coordinates of every element in the SVG."""
    root = parse_svg(svg)
    found = []
    for each in root.iter():
        if each.get("x"):
            found.append((float(each.get("x", "")), float(each.get("y", ""))))
        for pair in each.get("points", "").split():
            x, y = pair.split(",")
            found.append((float(x), float(y)))
    return found


@pytest.mark.parametrize("name", ["claim-batch.svg", "pool.svg", "times.svg"])
def test_plot_stays_within_bounds(name: str) -> None:
    svg = plots(SWEEP)[name]
    height = float(parse_svg(svg).get("height", ""))
    assert all(0 <= x <= plot.WIDTH and 0 <= y <= height for x, y in coordinates(svg))


def test_plot_supports_dark_mode() -> None:
    assert "prefers-color-scheme: dark" in plots(SWEEP)["times.svg"]


def test_column_height_is_proportional_to_value() -> None:
    root = parse_svg(plot.bar_chart("a", "b", [plot.Bar("1", 50.0), plot.Bar("2", 100.0, highlighted=True)]))
    tall = [float(each.get("height", "")) for each in root.iter() if each.get("class", "").startswith("bar")]
    assert tall[1] == pytest.approx(2 * tall[0], abs=0.2)


def test_labels_are_escaped() -> None:
    assert "<b>" not in plot.bar_chart("<b>", "<b>", [plot.Bar("<b>", 1.0)])


def test_all_zero_values_can_be_plotted() -> None:
    parse_svg(plot.bar_chart("a", "b", [plot.Bar("1", 0.0)]))


def sweep_command(*words: str) -> list[str]:
    return [str(RELAY), "admin", "loadtest", "sweep", "--events", "100", *words]


@pytest.mark.slow
def test_short_sweep_writes_page_plots_and_result(tmp_path: Path) -> None:
    page, result = tmp_path / "page.md", tmp_path / "sweep.json"
    page.write_text(PAGE)
    words = ("--knob", "claim_batch", "--value", "100", "--seconds", "0", "--page", str(page), "--output", str(result))
    done = subprocess.run(sweep_command(*words), capture_output=True, timeout=800, check=False)
    assert done.returncode == 0, done.stderr
    measured = decode(result.read_bytes())
    assert decode(done.stdout) == measured
    assert [each.step.configuration.claim_batch for each in measured.measured] == [300, 300, 100, 300]
    assert all(each.drained is not None and each.drained.rate > 0 for each in measured.measured)
    assert page.read_text() == PAGE.replace("old\n", render_section(measured, "page"))
    assert [path.name for path in (tmp_path / "page").iterdir()] == ["claim-batch.svg"]


@pytest.mark.slow
def test_sigint_keeps_completed_measurements_and_leaves_no_files(tmp_path: Path) -> None:
    page, result = tmp_path / "page.md", tmp_path / "sweep.json"
    page.write_text(PAGE)
    directory = Path(tempfile.mkdtemp())  # Socket paths under tmp_path would be too long.
    master, slave = pty.openpty()
    words = ("--knob", "pool", "--seconds", "0", "--page", str(page), "--output", str(result))
    environ = {**os.environ, "TMPDIR": str(directory)}
    with subprocess.Popen(sweep_command(*words), stdout=subprocess.PIPE, stderr=slave, env=environ) as process:
        os.close(slave)
        # The result is written after the first step, just before the progress line of the second.
        while not result.exists():
            os.read(master, 4096)
        process.send_signal(signal.SIGINT)
        out, _ = process.communicate(timeout=120)
    os.close(master)
    assert process.returncode == 130
    kept = decode(result.read_bytes())
    assert not kept.is_complete
    assert kept.measured[0].drained.rate > 0
    assert decode(out) == kept
    assert page.read_text() == PAGE.replace("old\n", render_section(kept, "page"))
    directory.rmdir()  # This fails if the sweep left files behind.


def test_interrupt_keeps_completed_measurements(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys) -> None:
    def run_first_step_only(_: SweepPlan, step: SweepStep) -> StepResult:
        if result.exists():
            raise KeyboardInterrupt
        return StepResult(step, drained=drained(1_000))

    page, result = tmp_path / "page.md", tmp_path / "sweep.json"
    page.write_text(PAGE)
    monkeypatch.setattr(scenario, "_run_step", run_first_step_only)  # A real step starts a database and dispatchers.
    words = ("--knob", "pool", "--value", "16", "--seconds", "0", "--page", str(page), "--output", str(result))
    assert main(["admin", "loadtest", "sweep", *words]) == 130
    kept = decode(result.read_bytes())
    assert (kept.is_complete, [each.drained for each in kept.measured]) == (False, [drained(1_000)])
    assert decode(capsys.readouterr().out) == kept
    assert page.read_text() == PAGE.replace("old\n", render_section(kept, "page"))


INTERRUPTED = """
import os, signal
from relay.extras.loadtest.installation import defer_interrupts
try:
    with defer_interrupts():
        os.kill(os.getpid(), signal.SIGINT)
        print("all of it")
    print("too much")
except KeyboardInterrupt:
    print("interrupted")
"""


def test_interrupt_is_deferred_during_critical_section() -> None:
    """Use a subprocess, because another thread in this process could receive the signal."""
    done = subprocess.run([sys.executable, "-c", INTERRUPTED], capture_output=True, text=True, timeout=120, check=True)
    assert done.stdout.split("\n") == ["all of it", "interrupted", ""]


@pytest.mark.parametrize(
    ("words", "message"),
    [
        (("--value", "5"), "--knob"),
        (("--knob", "pool", "--knob", "dispatchers", "--value", "5"), "--knob"),
        (("--knob", "sails"), "sails"),
        (("--page", "/nonexistent/page.md"), "/nonexistent/page.md"),
    ],
)
def test_invalid_sweep_is_a_usage_error(words: tuple[str, ...], message: str, capsys) -> None:
    assert main(["admin", "loadtest", "sweep", *words]) == 2
    assert message in capsys.readouterr().err
