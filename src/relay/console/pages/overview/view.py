"""What the overview shows, out of the API's signals.

Owns its words, and where all lies on a bar. Pure. Invariants: what is drawn is said in words as well; a bar's end
is fixed, so that two looks at it can be compared; and nothing here is finer than what is shown, so that a look which
shows nothing new is equal to the one before.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from urllib.parse import quote, urlencode

from relay.console.calls import Json
from relay.console.pages.events.routes import State
from relay.web.story.limits import PAUSED, gate_words
from relay.web.story.signals import (
    COMMIT,
    NO_ROUTE,
    NOT_KNOWN_YET,
    OLDEST,
    VERDICTS,
    inflow_marks,
    letters,
    normal_range,
    seconds,
    whole,
)

DEAD_LETTERS, ENDPOINTS = "/console/dead-letters", "/console/endpoints"

COMMIT_END, OPEN_END, LETTERS_END = 0.060, 1200.0, 30.0
"""Where each bar ends, in its signal's unit; what is more is at its end."""

_LEAST = 0.01
"""How much of a bar the narrowest range takes, so that one sees it."""

_NEAR_THE_EDGE = 0.1
"""Words that stand about a place nearer to the beginning of a bar would be cut off."""

MOST_CONSUMERS, FEW_CONSUMERS = 12, 4
"""How many consumers with dead letters are shown, and how many anyway."""

MOST_NAMES = 12
"""How many endpoints are named in one place."""

MOST_ALARMS = 5
"""How many consumers stand in what is said first; the rest is counted."""

DISABLED = "disabled"

_TONES = {"normal": "good", "warn": "warn", "page": "bad", "unknown": "wait"}


@dataclass(frozen=True, slots=True)
class Alarm:
    """What pages or warns, and where more is told of it."""

    state: State
    words: str
    url: str


@dataclass(frozen=True, slots=True)
class Mark:
    """A mark on a bar, in percent of its width, what it says, and which part of that stands at it."""

    at: str
    words: str
    anchor: str


@dataclass(frozen=True, slots=True)
class Bar:
    """A signal on its scale; places are in percent of the bar's width. `said` says all of it in words."""

    value_at: str | None
    is_beyond: bool
    normal_at: str | None
    normal_width: str
    warn: Mark | None
    page: Mark
    end: str
    said: str


@dataclass(frozen=True, slots=True)
class Card:
    """One signal: its value in words, what is normal in words, its bar."""

    value: str
    normal: str
    state: State
    bar: Bar


@dataclass(frozen=True, slots=True)
class ConsumerRow:
    """A consumer's dead letters of the last quarter of an hour; `url` is the list of what waits of them."""

    name: str
    url: str
    reasons: str
    card: Card


@dataclass(frozen=True, slots=True)
class Fact:
    """A number that explains the signals."""

    name: str
    value: str
    note: str = ""


@dataclass(frozen=True, slots=True)
class Named:
    """An endpoint, and its page."""

    name: str
    url: str


@dataclass(frozen=True, slots=True)
class Gate:
    """A gate, what it means that it is closed, the endpoints of the first lanes that it keeps closed, and how many
    more there are."""

    name: str
    words: str
    first: Sequence[Named]
    more: int


@dataclass(frozen=True, slots=True)
class Overview:
    """Everything on the page."""

    alarms: Sequence[Alarm]
    more_alarms: int
    commit: Card
    commit_events: int
    oldest: Card
    oldest_url: str | None
    inflow: State
    consumers: Sequence[ConsumerRow]
    more_consumers: int
    waiting: str | None
    facts: Sequence[Fact]
    gates: Sequence[Gate]
    breakers: Sequence[Named]
    more_breakers: int


def overview(signals: Json) -> Overview:
    """The page's view."""
    commit, oldest, inflow = (signals[name] for name in ("commit_latency", "oldest_open_receipt", "dead_letter_inflow"))
    rows = inflow["data"]
    shown = min(max(sum(each["letters"] > 0 for each in rows), FEW_CONSUMERS), MOST_CONSUMERS)
    breakers = signals["open_breakers"]
    receipt = oldest["receipt_id"]
    oldest_url = None if receipt is None else f"/console/receipts/{receipt}"
    alarms = [*_nobody(signals), *_alarms(commit, oldest, oldest_url, rows, signals["closed_lanes"])]
    dead = signals["depth"]["dead"]
    return Overview(
        alarms=alarms[:MOST_ALARMS],
        more_alarms=max(len(alarms) - MOST_ALARMS, 0),
        commit=_card(commit["p99_seconds"], commit, seconds, COMMIT_END),
        commit_events=commit["events"],
        oldest=_card(oldest["seconds"], oldest, seconds, OPEN_END),
        oldest_url=oldest_url,
        inflow=_state(inflow["verdict"]),
        consumers=[_consumer(each, inflow["marks"]) for each in rows[:shown]],
        more_consumers=inflow["more"] + max(sum(each["letters"] > 0 for each in rows) - shown, 0),
        waiting=_waiting(dead, signals["depth"]["counted_up_to"]),
        facts=_facts(signals),
        gates=[_gate(name, closed) for name, closed in sorted(signals["closed_lanes"].items())],
        breakers=_named(breakers),
        more_breakers=max(signals["open_breaker_count"] - MOST_NAMES, 0),
    )


def _nobody(signals: Json) -> list[Alarm]:
    """That nobody is there to deliver what is owed, which no signal says before it is late."""
    depth = signals["depth"]
    if signals["processes"]["dispatchers"] or not depth["pending"] + depth["in_flight"]:
        return []
    words = "No dispatcher has reported lately: nothing is delivered until one runs"
    return [Alarm(_state("page"), words, "/console/settings")]


def _alarms(commit: Json, oldest: Json, oldest_url: str | None, inflow: Sequence[Json], closed: Json) -> list[Alarm]:
    """What somebody who has no time should know: all that pages, then all that warns; and whose deliveries wait for a
    person without one having said so."""
    told = [
        (commit, f"{COMMIT}: {seconds(commit['p99_seconds'] or 0.0)}, {_events(commit['events'])}", "#commit"),
        (oldest, f"{OLDEST}: {seconds(oldest['seconds'])}", oldest_url or "#oldest"),
        *((each, _inflow_words(each), _url_of(each)) for each in inflow),
    ]
    disabled = closed.get(DISABLED, {"first": []})["first"]
    return [
        *(
            Alarm(_state(verdict), words, url)
            for verdict in ("page", "warn")
            for each, words, url in told
            if each["verdict"] == verdict
        ),
        *(
            Alarm(_state("warn"), f"{each.name} is disabled by its own answer: what it is owed waits for you", each.url)
            for each in _named(disabled)
        ),
    ]


def _events(number: int) -> str:
    return f"of {whole(number)} {'event' if number == 1 else 'events'}"


def _inflow_words(row: Json) -> str:
    number, name = row["letters"], row["consumer"]
    what = f"{whole(number)} {'dead letter' if number == 1 else 'dead letters'} in 15 minutes"
    return f"No route: {what}" if name is None else f"{name}: {what} ({_reasons(row)})"


def _state(verdict: str) -> State:
    return State(VERDICTS[verdict], _TONES[verdict])


def _card(value: float | None, signal: Json, words: Callable[[float], str], end: float) -> Card:
    normal = signal["normal"]
    if normal is None:
        usual = "What is normal is known after three days"
    else:
        usual = f"Normal: {normal_range(normal, words)}, by the last {normal['days']} days"
    shown = "none" if value is None else words(value)
    return Card(shown, usual, _state(signal["verdict"]), _bar(value, signal, words, end, shown))


def _bar(value: float | None, signal: Json, words: Callable[[float], str], end: float, shown: str) -> Bar:
    normal, marks = signal["normal"], signal["marks"]
    warn, page = (
        None if marks[name] is None else _mark(marks[name] / end, f"{name} {words(marks[name])}")
        for name in ("warn", "page")
    )
    assert page is not None, "whatever warns pages somebody in the end"
    warns = "" if warn is None else f"warns from {words(marks['warn'])} on, "
    low, high = (0.0, 0.0) if normal is None else (normal["low"], normal["high"])
    usual = f"what is normal is {NOT_KNOWN_YET}" if normal is None else f"normal {normal_range(normal, words)}"
    return Bar(
        value_at=None if value is None else _at(value, end),
        is_beyond=value is not None and value > end,
        normal_at=None if normal is None else _at(low, end),
        normal_width=_percent(max(min(high, end) - min(low, end), end * _LEAST) / end),
        warn=warn,
        page=page,
        end=words(end),
        said=f"{shown}, {usual}; {warns}pages from {words(marks['page'])} on",
    )


def _mark(share: float, words: str) -> Mark:
    return Mark(_percent(share), words, "start" if share < _NEAR_THE_EDGE else "middle")


def _at(value: float, end: float) -> str:
    return _percent(min(max(value, 0.0), end) / end)


def _percent(share: float) -> str:
    return f"{100 * share:.1f}%"


def _consumer(row: Json, marks: Json) -> ConsumerRow:
    card = _card(float(row["letters"]), {**row, "marks": inflow_marks(row, marks)}, letters, LETTERS_END)
    return ConsumerRow(row["consumer"] or NO_ROUTE, _url_of(row), _reasons(row), card)


def _url_of(row: Json) -> str:
    name = row["consumer"]
    return f"{DEAD_LETTERS}?{urlencode({'reason': 'no_route'} if name is None else {'consumer': name})}"


def _reasons(row: Json) -> str:
    counts = sorted(row["reasons"].items())
    return counts[0][0] if len(counts) == 1 else ", ".join(f"{whole(count)} {reason}" for reason, count in counts)


def _counted(number: int, most: int) -> str:
    return f"{whole(most)} or more" if number >= most else whole(number)


def _waiting(dead: int, most: int) -> str | None:
    """How many dead letters wait for a person; None where none does."""
    if not dead:
        return None
    return "1 dead letter waits for a person" if dead == 1 else f"{_counted(dead, most)} dead letters wait for a person"


def _facts(signals: Json) -> list[Fact]:
    depth, pace, there = signals["depth"], signals["throughput"], signals["processes"]
    most = depth["counted_up_to"]
    return [
        Fact("Accepted", f"{pace['accepted_per_second']:.1f}", "events a second, over the last minute"),
        Fact("Acked", f"{pace['acked_per_second']:.1f}", "deliveries a second, over the minute up to 20 s ago"),
        Fact("Late", seconds(round(signals["late_seconds"], 1)), "behind time, in the worst open lane"),
        Fact("Pending", _counted(depth["pending"], most), "deliveries"),
        Fact("In flight", _counted(depth["in_flight"], most), "deliveries"),
        Fact("Dispatchers", str(there["dispatchers"]), "processes"),
        Fact("Gateways", str(there["gateways"]), "processes"),
    ]


def _gate(gate: str, closed: Json) -> Gate:
    first = _named(closed["first"])
    words = {PAUSED: "a person has paused it", DISABLED: "its own answer has disabled it"}.get(gate) or gate_words(gate)
    return Gate(gate, words, first, closed["lanes"] - len(first))


def _named(lanes: Sequence[Json]) -> list[Named]:
    return [Named(each["consumer"], f"{ENDPOINTS}/{quote(each['endpoint_id'])}") for each in lanes[:MOST_NAMES]]
