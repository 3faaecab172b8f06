"""Build the overview page's view model from the signals.

Every gauge has a text alternative and a fixed scale. Values are rounded to their displayed precision, so two snapshots
that look the same compare equal.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from urllib.parse import quote, urlencode

from relay.console.pages.events.routes import State
from relay.console.rendering import as_json
from relay.services.signals.service import (
    ClosedLanesShown,
    CommitShown,
    InflowShown,
    LaneShown,
    MarksShown,
    NormalShown,
    OldestOpenShown,
    SignalsShown,
)
from relay.web.story.limits import PAUSED, gate_words
from relay.web.story.signals import (
    COMMIT,
    NO_ROUTE,
    NOT_KNOWN_YET,
    OLDEST,
    VERDICTS,
    Json,
    inflow_marks,
    letters,
    normal_range,
    seconds,
    whole,
)

DEAD_LETTERS, ENDPOINTS = "/console/dead-letters", "/console/endpoints"

COMMIT_END, OPEN_END, LETTERS_END = 0.060, 1200.0, 30.0
"""The maximum of each gauge, in its signal's unit. Larger values are clamped."""

_LEAST = 0.01
"""Minimum width of the normal range, as a fraction of the gauge."""

_NEAR_THE_EDGE = 0.1
"""A centered label closer than this to the left edge would be clipped."""

MOST_CONSUMERS, FEW_CONSUMERS = 12, 4
"""Bounds on the number of endpoints listed under dead-letter inflow."""

MOST_NAMES = 12
"""Maximum number of endpoint names in one list."""

MOST_ALARMS = 5
"""Maximum number of alerts listed. The rest are counted."""

DISABLED = "disabled"

_Signal = CommitShown | OldestOpenShown | InflowShown

_TONES = {"normal": "good", "warn": "warn", "page": "bad", "unknown": "wait"}


@dataclass(frozen=True, slots=True)
class Alarm:
    """A critical or warning condition, with a link to the details."""

    state: State
    label: str
    url: str


@dataclass(frozen=True, slots=True)
class Mark:
    """A threshold on a gauge, with its position in percent, its label and the label's SVG anchor."""

    at: str
    label: str
    anchor: str


@dataclass(frozen=True, slots=True)
class Bar:
    """A signal on its scale. Positions are percentages of the width, and `summary` is the text alternative."""

    value_at: str | None
    is_beyond: bool
    normal_at: str | None
    normal_width: str
    warn: Mark | None
    page: Mark
    end: str
    summary: str


@dataclass(frozen=True, slots=True)
class Card:
    """A signal's value, normal range, status and gauge."""

    value: str
    normal: str
    state: State
    bar: Bar


@dataclass(frozen=True, slots=True)
class ConsumerRow:
    """An endpoint's dead letters in the last 15 minutes."""

    name: str
    url: str
    reasons: str
    card: Card


@dataclass(frozen=True, slots=True)
class Fact:
    """A figure that gives context to the signals."""

    name: str
    value: str
    note: str = ""


@dataclass(frozen=True, slots=True)
class Named:
    """An endpoint's name and the URL of its page."""

    name: str
    url: str


@dataclass(frozen=True, slots=True)
class Gate:
    """The first endpoints that one limit blocks, and the number of others."""

    name: str
    label: str
    first: Sequence[Named]
    more: int


@dataclass(frozen=True, slots=True)
class Overview:
    """The content of the overview page."""

    alerts: Sequence[Alarm]
    more_alerts: int
    commit: Card
    commit_events: int
    oldest: Card
    oldest_url: str | None
    inflow: State
    consumers: Sequence[ConsumerRow]
    more_consumers: int
    waiting: str | None
    facts: Sequence[Fact]
    blocked: Sequence[Gate]
    breakers: Sequence[Named]
    more_breakers: int


def overview(signals: SignalsShown) -> Overview:
    commit, oldest, inflow = signals.commit_latency, signals.oldest_open_receipt, signals.dead_letter_inflow
    rows = inflow.data
    shown = min(max(sum(each.letters > 0 for each in rows), FEW_CONSUMERS), MOST_CONSUMERS)
    breakers = signals.open_breakers
    receipt = oldest.receipt_id
    oldest_url = None if receipt is None else f"/console/receipts/{receipt}"
    alerts = [*_nobody(signals), *_alarms(commit, oldest, oldest_url, rows, signals.closed_lanes)]
    dead = signals.depth.dead
    return Overview(
        alerts=alerts[:MOST_ALARMS],
        more_alerts=max(len(alerts) - MOST_ALARMS, 0),
        commit=_card(commit.p99_seconds, commit, as_json(commit.marks), seconds, COMMIT_END),
        commit_events=commit.events,
        oldest=_card(oldest.seconds, oldest, as_json(oldest.marks), seconds, OPEN_END),
        oldest_url=oldest_url,
        inflow=_state(inflow.verdict),
        consumers=[_consumer(each, inflow.marks) for each in rows[:shown]],
        more_consumers=inflow.more + max(sum(each.letters > 0 for each in rows) - shown, 0),
        waiting=_waiting(dead, signals.depth.counted_up_to),
        facts=_facts(signals),
        blocked=[_gate(name, closed) for name, closed in sorted(signals.closed_lanes.items())],
        breakers=_named(breakers),
        more_breakers=max(signals.open_breaker_count - MOST_NAMES, 0),
    )


def _nobody(signals: SignalsShown) -> list[Alarm]:
    """Alert if there is a backlog but no dispatcher. The signals would show this only after deliveries are late."""
    depth = signals.depth
    if signals.processes.dispatchers or not depth.pending + depth.in_flight:
        return []
    label = "No dispatcher is running. Start one to resume deliveries."
    return [Alarm(_state("page"), label, "/console/settings")]


def _alarms(
    commit: CommitShown,
    oldest: OldestOpenShown,
    oldest_url: str | None,
    inflow: Sequence[InflowShown],
    closed: Mapping[str, ClosedLanesShown],
) -> list[Alarm]:
    """Return the critical alerts, then the warnings, then one warning per disabled endpoint."""
    told: list[tuple[_Signal, str, str]] = [
        (commit, f"{COMMIT}: {seconds(commit.p99_seconds or 0.0)}, {_events(commit.events)}", "#commit"),
        (oldest, f"{OLDEST}: {seconds(oldest.seconds)}", oldest_url or "#oldest"),
        *((each, _inflow_words(each), _url_of(each)) for each in inflow),
    ]
    disabled = closed[DISABLED].first if DISABLED in closed else []
    return [
        *(
            Alarm(_state(verdict), label, url)
            for verdict in ("page", "warn")
            for each, label, url in told
            if each.verdict == verdict
        ),
        *(
            Alarm(
                _state("warn"),
                f"{each.name} was disabled because of its response. Its deliveries are on hold.",
                each.url,
            )
            for each in _named(disabled)
        ),
    ]


def _events(number: int) -> str:
    return f"over {whole(number)} {'event' if number == 1 else 'events'}"


def _inflow_words(row: InflowShown) -> str:
    number, name = row.letters, row.consumer
    what = f"{whole(number)} {'dead letter' if number == 1 else 'dead letters'} in 15 minutes"
    return f"No route: {what}" if name is None else f"{name}: {what} ({_reasons(row)})"


def _state(verdict: str) -> State:
    return State(VERDICTS[verdict], _TONES[verdict])


def _card(value: float | None, signal: _Signal, marks: Json, formatter: Callable[[float], str], end: float) -> Card:
    normal = signal.normal
    if normal is None:
        usual = "The normal range appears after three days of data"
    else:
        usual = f"Normal: {normal_range(as_json(normal), formatter)}, based on the last {normal.days} days"
    shown = "none" if value is None else formatter(value)
    return Card(shown, usual, _state(signal.verdict), _bar(value, normal, marks, formatter, end, shown))


def _bar(
    value: float | None,
    normal: NormalShown | None,
    marks: Json,
    formatter: Callable[[float], str],
    end: float,
    shown: str,
) -> Bar:
    warn, page = marks["warn"], marks["page"]
    warning = "" if warn is None else f"warning at {formatter(warn)}, "
    low, high = (0.0, 0.0) if normal is None else (normal.low, normal.high)
    usual = NOT_KNOWN_YET if normal is None else normal_range(as_json(normal), formatter)
    return Bar(
        value_at=None if value is None else _at(value, end),
        is_beyond=value is not None and value > end,
        normal_at=None if normal is None else _at(low, end),
        normal_width=_percent(max(min(high, end) - min(low, end), end * _LEAST) / end),
        warn=None if warn is None else _mark(warn / end, f"warning {formatter(warn)}"),
        page=_mark(page / end, f"critical {formatter(page)}"),
        end=formatter(end),
        summary=f"{shown}, normal range {usual}; {warning}critical at {formatter(page)}",
    )


def _mark(share: float, label: str) -> Mark:
    return Mark(_percent(share), label, "start" if share < _NEAR_THE_EDGE else "middle")


def _at(value: float, end: float) -> str:
    return _percent(min(max(value, 0.0), end) / end)


def _percent(share: float) -> str:
    return f"{100 * share:.1f}%"


def _consumer(row: InflowShown, marks: MarksShown) -> ConsumerRow:
    card = _card(float(row.letters), row, inflow_marks(as_json(row), as_json(marks)), letters, LETTERS_END)
    return ConsumerRow(row.consumer or NO_ROUTE, _url_of(row), _reasons(row), card)


def _url_of(row: InflowShown) -> str:
    name = row.consumer
    return f"{DEAD_LETTERS}?{urlencode({'reason': 'no_route'} if name is None else {'consumer': name})}"


def _reasons(row: InflowShown) -> str:
    counts = sorted(row.reasons.items())
    return counts[0][0] if len(counts) == 1 else ", ".join(f"{whole(count)} {reason}" for reason, count in counts)


def _counted(number: int, most: int) -> str:
    return f"{whole(most)} or more" if number >= most else whole(number)


def _waiting(dead: int, most: int) -> str | None:
    if not dead:
        return None
    return "1 dead letter needs attention" if dead == 1 else f"{_counted(dead, most)} dead letters need attention"


def _facts(signals: SignalsShown) -> list[Fact]:
    depth, pace, there = signals.depth, signals.throughput, signals.processes
    most = depth.counted_up_to
    return [
        Fact("Accepted", f"{pace.accepted_per_second:.1f}", "events per second, last minute"),
        Fact("Acked", f"{pace.acked_per_second:.1f}", "deliveries per second, in the minute ending 20 s ago"),
        Fact("Lag", seconds(round(signals.late_seconds, 1)), "longest delay at an unblocked endpoint"),
        Fact("Pending", _counted(depth.pending, most), "deliveries"),
        Fact("In flight", _counted(depth.in_flight, most), "deliveries"),
        Fact("Dispatchers", str(there.dispatchers), "processes"),
        Fact("Gateways", str(there.gateways), "processes"),
    ]


def _gate(gate: str, closed: ClosedLanesShown) -> Gate:
    first = _named(closed.first)
    label = {PAUSED: "paused by an operator", DISABLED: "disabled because of its response"}.get(gate) or gate_words(
        gate
    )
    return Gate(gate, label, first, closed.lanes - len(first))


def _named(lanes: Sequence[LaneShown]) -> list[Named]:
    return [Named(each.consumer, f"{ENDPOINTS}/{quote(each.endpoint_id)}") for each in lanes[:MOST_NAMES]]
