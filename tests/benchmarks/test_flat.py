"""Tests for the verdicts in the `make bench-flat` table."""

from __future__ import annotations

from dataclasses import replace

import pytest

from benchmarks.flat import DrainResult, Round, Row, rows
from benchmarks.flat_cases import CASES, PLAIN, FlatCase, hex_payload

CASE = FlatCase("wide", "something wide", max_ratio=1.5)
WITH_BASELINE = FlatCase("slow", "something slow", own_baseline=True, max_ratio=1.25)
PLAIN_RESULT = DrainResult(10_000, 100, 50, 1_700)


def make_round(processor_us: float, *, rate: float = 10_000) -> Round:
    """Return a round in which each delivery used this much CPU time."""
    return Round(PLAIN_RESULT, replace(PLAIN_RESULT, rate=rate, dispatcher_us=processor_us - 50))


def row_of(case: FlatCase, *rounds: Round) -> Row:
    """Return the case's row of the table."""
    return rows(case, list(rounds))[1]


def test_ratio_is_median_of_rounds() -> None:
    assert row_of(CASE, make_round(150), make_round(900), make_round(180)).ratio == pytest.approx(1.2)


@pytest.mark.parametrize(("processor_us", "met"), [(225, True), (226, False)])
def test_cpu_target_is_inclusive(processor_us: float, met: bool) -> None:
    assert row_of(CASE, make_round(processor_us)).met is met


def test_lower_rate_alone_does_not_miss_target() -> None:
    row = row_of(CASE, make_round(150, rate=2_000))
    assert (row.rate_ratio, row.met) == (0.2, True)


@pytest.mark.parametrize(("rate", "met"), [(800, True), (799, False)])
def test_case_with_own_baseline_is_rated_by_relative_rate(rate: float, met: bool) -> None:
    plain, case = replace(PLAIN_RESULT, floor=20_000), replace(PLAIN_RESULT, rate=rate, dispatcher_us=900, floor=2_000)
    assert row_of(WITH_BASELINE, Round(plain, case)).met is met


def test_cost_per_kib_is_reported() -> None:
    large = replace(CASE, payload_bytes=102_400)
    assert [row.us_per_kib for row in rows(large, [make_round(200)])] == pytest.approx([150 / (300 / 1024), 2.0])


def test_plain_case_has_no_special_options() -> None:
    special = [(case.due, case.history, case.tls, case.fan_out > 1, case.own_baseline) for case in (PLAIN, *CASES)]
    assert special[0] == (0, 0, False, False, False)
    assert {case.name for case in CASES} == {"due", "history", "endpoints", "fan-out", "payload", "tls"}


def test_payload_has_requested_size_and_no_repetition() -> None:
    payload = hex_payload(102_400)
    assert len(payload) == 102_400
    assert len({payload[offset : offset + 64] for offset in range(0, len(payload), 64)}) == 1_600
