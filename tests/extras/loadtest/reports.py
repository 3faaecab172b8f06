"""A `relay admin loadtest bench` report that meets every target, and helpers that vary it."""

from dataclasses import replace
from typing import Any

from relay.extras.loadtest.backlog import BacklogShape
from relay.extras.loadtest.measurement.cpu import DeliveryCost
from relay.extras.loadtest.measurement.progress import BacklogTrend
from relay.extras.loadtest.scenarios.bench import Baseline, BenchPlan, BenchReport, DrainResult, SustainedResult
from relay.extras.loadtest.scenarios.steady import LoadSpec, SteadyResult

LOAD = LoadSpec(4_000, 15, endpoints=1, payload_bytes=500, gateways=1, dispatchers=2, in_turn=True)
TIMES = {"p50": 5.0, "p95": 9.0, "p99": 40.0, "max": 80.0}
COST = DeliveryCost(
    {"gateway": 70, "dispatcher": 90, "postgres": 80, "sink": 10, "load": 40, "machine": 300}, 3_000.0, 0.2
)
STEADY = SteadyResult(
    LOAD, {"202": 60_000}, TIMES, TIMES, 0, 0, 70, 90, 80, queue=BacklogTrend((90, 80, 70, 100), 1_000)
)
DRAIN = DrainResult(9_000, 100, 60, 10, 180, 1_800, 0.01, 60_000, 0, 0)
REPORT = BenchReport(
    BenchPlan(BacklogShape(60_000, 1, 500), 2, LOAD),
    busy=0.1,
    cores=2,
    client_floor=Baseline(20_000, 30, 0, 8, 40, 0, 0),
    queue_floor=Baseline(15_000, 20, 40, 0, 65, 1_700, 0.008),
    drain=DRAIN,
    sustained=SustainedResult(STEADY, COST),
    ratio=0.6,
)


def with_load(**changes: Any) -> BenchReport:
    """Return the report with these steady-load results changed."""
    return replace(REPORT, sustained=SustainedResult(replace(STEADY, **changes), COST))


def with_drain(**changes: Any) -> BenchReport:
    """Return the report with these drain results changed."""
    return replace(REPORT, drain=replace(DRAIN, **changes))


def with_cost(wal_bytes: float = COST.wal_bytes, commits: float = COST.commits, **us: float) -> BenchReport:
    """Return the report with these costs changed."""
    return replace(REPORT, sustained=SustainedResult(STEADY, DeliveryCost({**COST.us, **us}, wal_bytes, commits)))
