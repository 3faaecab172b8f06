"""Tests for the workload and the verdicts of `make bench-customers`."""

from __future__ import annotations

import random
import re
import subprocess
import sys
from collections import Counter

import pytest

from benchmarks.compare.versions import ROOT
from benchmarks.production.population import FAILURE_PROBABILITY, Behavior, behavior, only, traffic
from benchmarks.production.verdict import checks

FLAT = [100.0] * 20


def test_one_percent_of_endpoints_are_dead():
    counts = Counter(map(behavior, range(1, 10_001)))
    assert (counts[Behavior.HANGING], counts[Behavior.REFUSING]) == (50, 50)


def test_traffic_is_skewed_and_two_percent_of_it_fails():
    times, customers = zip(*traffic(random.Random(0), 10_000, rate=200, seconds=100), strict=True)
    shares = {kind: count / len(times) for kind, count in Counter(map(behavior, customers)).items()}
    assert (len(times), sorted(times)) == (20_000, list(times))
    assert sum(number <= 100 for number in customers) > len(customers) / 2
    assert shares[Behavior.FAILING] * FAILURE_PROBABILITY == pytest.approx(0.02, rel=0.15)
    assert shares[Behavior.HANGING] + shares[Behavior.REFUSING] == pytest.approx(0.01, rel=0.25)


def test_baseline_keeps_the_times_of_healthy_customers():
    events = [(0.1, 1), (0.2, 7), (0.3, 20), (0.4, 120), (0.5, 2)]
    assert only(events, {Behavior.HEALTHY}) == [(0.1, 1), (0.5, 2)]


@pytest.mark.parametrize(
    ("p99", "memory", "met"),
    [
        (12.0, FLAT, [True, True]),
        (12.1, FLAT, [False, True]),
        (10.0, [50.0] * 4 + FLAT[4:], [True, True]),
        (10.0, [*FLAT[1:], 200.0], [True, True]),
        (10.0, [100 + number / 2 for number in range(20)], [True, False]),
    ],
    ids=["at the limit", "slowed down", "warm-up", "one spike", "leak"],
)
def test_verdicts(p99, memory, met):
    assert [check.is_met for check in checks(10.0, p99, memory)] == met


@pytest.mark.slow
@pytest.mark.timeout(600)
@pytest.mark.parametrize(
    ("arguments", "verdicts"),
    [
        ("benchmarks.production --customers 200 --rate 100 --seconds 3", 2),
        ("benchmarks.organization --customers 100 --rounds 1", 4),
    ],
)
def test_short_run_exits_with_its_verdict(arguments, verdicts):
    command = [sys.executable, "-m", *arguments.split()]
    result = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False, timeout=600)
    found = re.findall(r": (met|missed)$", result.stdout, re.MULTILINE)
    assert (len(found), result.returncode) == (verdicts, int("missed" in found)), result.stderr
