"""The three signals: what they are now.

Owns what is read of them for one tenant, and the counting of what they are made of; their days are in `signal_days`.
Invariants: a dead letter is counted once, in the transaction in which it died, whatever becomes of it; and a reading
costs the tenant's lanes, never its deliveries.
"""

from __future__ import annotations

import json
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta
from uuid import UUID

from relay.domain import ids
from relay.domain.delivery.backoff import PATIENT
from relay.domain.delivery.lifecycle import DeadReason
from relay.domain.telemetry import signals
from relay.domain.telemetry.signals import Marks, NormalRange, SignalVerdict
from relay.store.db import statements
from relay.store.db.database import Connection, Database
from relay.store.maintenance.health import DEFAULT_PROMISES, PRESENT_SECONDS, Promises

GATEWAY_SESSION = "relay gateway checks"
"""Each gateway worker has one session of this name, by which it is counted."""

COMMIT_MINUTES = 5
"""The 99th percentile is that of so many minutes: it pages where it has been above its mark for so long."""

MOST_CONSUMERS = 100
MOST_OF_YESTERDAY = 20
"""So many consumers are named, and of those that have no dead letters now but had yesterday."""

MOST_COUNTED = 10_000
"""Deliveries are counted up to so many: more are more than a page can show, and would cost each reading more."""

ACCEPTED_SECONDS = 60.0
MOST_ACCEPTED = 2_000
"""The pace of what is accepted is that of the last minute, or of so many events if those came in less."""

ACKED_SECONDS = 60.0

ADDED_UP_AT_ONCE = 10_000


@dataclass(frozen=True, slots=True)
class Signal:
    """A signal: its value now (None where there is none), what is normal (None until that is known), its marks."""

    value: float | None
    normal: NormalRange | None
    marks: Marks
    verdict: SignalVerdict


@dataclass(frozen=True, slots=True)
class Inflow:
    """One consumer's dead letters of the last quarter of an hour, by reason; `consumer` is empty for events that no
    endpoint wanted."""

    consumer: str
    letters: int
    reasons: Mapping[DeadReason, int]
    normal: NormalRange | None
    verdict: SignalVerdict


@dataclass(frozen=True, slots=True)
class Lane:
    """Whose lane it is."""

    consumer: str
    endpoint: UUID


@dataclass(frozen=True, slots=True)
class ClosedLanes:
    """How many lanes a gate keeps closed while something in them is due, and the first of them by name."""

    lanes: int
    first: Sequence[Lane]


@dataclass(frozen=True, slots=True)
class Lanes:
    """By how much the latest lane is late, what each gate keeps closed, how many breakers are not closed, and the first
    of those by name."""

    late_seconds: float
    gates: Mapping[str, ClosedLanes]
    open_breakers: int
    with_open_breaker: Sequence[Lane]


@dataclass(frozen=True, slots=True)
class Depth:
    """How many deliveries there are, each number up to `MOST_COUNTED`."""

    pending: int
    in_flight: int
    dead: int


@dataclass(frozen=True, slots=True)
class SignalsRead:
    """The signals of a tenant at one moment, and what explains them. Times and ages are in seconds; the commits are
    those of all tenants, who share the journal."""

    at: datetime
    commit: Signal
    commits: int
    oldest_open: Signal
    oldest_receipt: UUID | None
    inflow: Sequence[Inflow]
    more_inflow: int
    accepted_per_second: float
    acked_per_second: float
    depth: Depth
    lanes: Lanes
    gateways: int
    dispatchers: int


class Signals:
    """The signals of one database. All raise `StoreUnavailable`."""

    def __init__(self, database: Database, promises: Promises = DEFAULT_PROMISES) -> None:
        self._database = database
        self._promises = promises

    async def read(self, tenant: str) -> SignalsRead:
        """What the signals of a tenant say now."""
        async with self._database.connection() as connection:
            there = await connection.fetchrow(statements.text("processes_now"), GATEWAY_SESSION, PRESENT_SECONDS)
            assert there is not None, "counts answer one row"
            commit, commits = await _commit(connection)
            oldest, receipt = await self._oldest_open(connection, tenant)
            inflow, more = await _inflow(connection, tenant)
            return SignalsRead(
                at=there["now"],
                commit=commit,
                commits=commits,
                oldest_open=oldest,
                oldest_receipt=receipt,
                inflow=inflow,
                more_inflow=more,
                accepted_per_second=await _accepted(connection, tenant, there["now"]),
                acked_per_second=await connection.fetchval(statements.text("acked_lately"), tenant) / ACKED_SECONDS,
                depth=await _depth(connection, tenant),
                lanes=await _lanes(connection, tenant),
                gateways=there["gateways"],
                dispatchers=there["dispatchers"],
            )

    async def add_commits(self, counts: Sequence[int]) -> None:
        """Add commits, counted by the bucket of how long they took, to this minute's."""
        async with self._database.connection() as connection:
            await connection.execute(statements.text("add_commits"), sum(counts), counts)

    async def add_acks(self, acks: Mapping[str, int]) -> None:
        """Add acks of tenants, as of now."""
        async with self._database.connection() as connection:
            await connection.execute(statements.text("add_acks"), list(acks), list(acks.values()))

    async def add_up_dead_letters(self) -> int:
        """Add noted dead letters up by the minute, at most `ADDED_UP_AT_ONCE`; answers how many those were."""
        async with self._database.connection() as connection:
            added: int = await connection.fetchval(statements.text("add_up_dead_letters"), ADDED_UP_AT_ONCE)
        return added

    async def _oldest_open(self, connection: Connection, tenant: str) -> tuple[Signal, UUID | None]:
        promises = self._promises
        row = await connection.fetchrow(
            statements.text("oldest_open"),
            tenant,
            promises.retry_window_seconds,
            PATIENT.window_seconds,
            promises.ack_seconds,
        )
        days = await connection.fetch(statements.text("normal_open"), tenant, signals.DAYS, *signals.DAYS_RANGE)
        age = 0.0 if row is None else max(row["age"], 0.0)
        marks = signals.OPEN_SECONDS
        found = Signal(age, signals.normal_range([tuple(day) for day in days]), marks, marks.verdict(age))
        return found, None if row is None else row["receipt_id"]


async def forget_tenant(connection: Connection, tenant: str) -> None:
    """Let go of whatever the signals have of a tenant."""
    await connection.execute(statements.text("forget_signals_of_tenant"), tenant)


async def _depth(connection: Connection, tenant: str) -> Depth:
    row = await connection.fetchrow(statements.text("depth_of_tenant"), tenant, MOST_COUNTED)
    assert row is not None, "counts answer one row"
    pending, in_flight, dead = (min(row[name], MOST_COUNTED) for name in ("pending", "in_flight", "dead"))
    return Depth(pending, in_flight, dead)


async def _commit(connection: Connection) -> tuple[Signal, int]:
    rows = await connection.fetch(statements.text("recent_commits"), COMMIT_MINUTES)
    days = await connection.fetch(statements.text("normal_commits"), signals.DAYS)
    p99 = signals.percentile(signals.add_up(row["counts"] for row in rows), 0.99)
    marks = signals.COMMIT_SECONDS
    normal = signals.normal_range([tuple(day) for day in days])
    return Signal(p99, normal, marks, marks.verdict(p99)), sum(row["commits"] for row in rows)


async def _inflow(connection: Connection, tenant: str) -> tuple[list[Inflow], int]:
    """Of each consumer that has any now, those with most first, then of some that had any yesterday; and of how many
    consumers more there are any now."""
    found: dict[str, dict[DeadReason, int]] = {}
    for row in await connection.fetch(statements.text("recent_dead_letters"), tenant):
        found.setdefault(row["consumer"], {})[DeadReason(row["reason"])] = row["letters"]
    named = sorted(found, key=lambda each: (each != "", -sum(found[each].values()), each))[:MOST_CONSUMERS]
    others = await connection.fetch(statements.text("consumers_of_yesterday"), tenant, MOST_OF_YESTERDAY)
    named += [row["consumer"] for row in others if row["consumer"] not in found]
    rows = await connection.fetch(statements.text("normal_dead_letters"), tenant, signals.DAYS, named)
    past = {row["consumer"]: list(zip(row["lows"], row["highs"], strict=True)) for row in rows}
    known = await connection.fetch(statements.text("days_counted"), tenant, named)
    days = {row["consumer"]: min(row["days"], signals.DAYS) for row in known}
    inflow = [_of_consumer(each, found.get(each, {}), past.get(each, []), days.get(each, 0)) for each in named]
    return inflow, max(len(found) - MOST_CONSUMERS, 0)


async def _lanes(connection: Connection, tenant: str) -> Lanes:
    row = await connection.fetchrow(statements.text("lanes_now"), tenant, MOST_CONSUMERS)
    assert row is not None, "an aggregate answers one row"
    gates = {
        gate: ClosedLanes(lanes, _named(first)) for gate, (lanes, first) in json.loads(row["gates"] or "{}").items()
    }
    return Lanes(row["late"] or 0.0, gates, row["open_breakers"], _named(json.loads(row["breakers"] or "[]")))


def _named(lanes: Sequence[tuple[str, str]]) -> list[Lane]:
    return [Lane(consumer, UUID(endpoint)) for consumer, endpoint in lanes]


def _of_consumer(
    consumer: str, reasons: Mapping[DeadReason, int], past: Sequence[tuple[float, float]], days: int
) -> Inflow:
    """A day without a row is one without dead letters."""
    letters = sum(reasons.values())
    normal = signals.normal_range([*past, *([(0.0, 0.0)] * (days - len(past)))])
    return Inflow(consumer, letters, reasons, normal, signals.verdict_of_dead_letters(letters, reasons))


async def _accepted(connection: Connection, tenant: str, now: datetime) -> float:
    since = ids.first_at(now - timedelta(seconds=ACCEPTED_SECONDS))
    row = await connection.fetchrow(statements.text("accepted_lately"), tenant, since, MOST_ACCEPTED)
    assert row is not None, "a count answers one row"
    if row["events"] < MOST_ACCEPTED:
        return float(row["events"]) / ACCEPTED_SECONDS
    # by the gateways' clocks, which may be ahead
    return float(row["events"]) / max(now.timestamp() - ids.unix_ms(row["first"]) / 1000, 0.1)
