"""Test the overview's alerts, signal cards and bar geometry."""

from __future__ import annotations

import re
from copy import deepcopy
from typing import Any

import pytest

from relay.console.pages.overview.view import OPEN_END, overview
from relay.domain.delivery.lifecycle import DeadReason, DeliveryMove
from relay.domain.delivery.outcome import OutcomeClass
from relay.services.signals.service import SignalsShown
from relay.web.story.limits import gate_words
from relay.web.story.signals import NO_ROUTE, VERDICTS, letters, seconds, whole
from tests.api.description import response_example
from tests.console.world import Browser, ConsoleWorld

SIGNALS: dict[str, Any] = response_example("read_signals")


def view_of(document):
    return overview(SignalsShown.model_validate(document))


def signals(**changes: Any) -> dict[str, Any]:
    """Return the documented example of the signals response, with the changes applied."""
    return {**deepcopy(SIGNALS), **changes}


def test_what_pages_is_said_first_and_named() -> None:
    told = signals()
    told["dead_letter_inflow"]["verdict"] = told["dead_letter_inflow"]["data"][0]["verdict"] = "page"
    told["commit_latency"]["verdict"] = "warn"
    assert said(told) == [("page", "/console/dead-letters?consumer=ledger"), ("warn", "#commit")]
    inflow, commit = view_of(told).alerts
    assert all(each in inflow.label for each in ("ledger", "7", "exhausted"))
    assert all(each in commit.label for each in ("8.2 ms", whole(61_240)))


def said(told: dict[str, Any]) -> list[tuple[str, str]]:
    """Return the verdict and the link of each alert."""
    verdicts = {words: verdict for verdict, words in VERDICTS.items()}
    return [(verdicts[each.state.label], each.url) for each in view_of(told).alerts]


def numbers(text: str) -> list[str]:
    return re.findall(r"\d+(?:\.\d+)?", text)


def test_that_nobody_is_there_to_deliver_is_said_before_anything_is_late() -> None:
    told = signals()
    told["processes"]["dispatchers"] = 0
    told["depth"] |= {"pending": 1, "in_flight": 0}
    assert said(told)[0] == ("page", "/console/settings")


@pytest.mark.parametrize(("dispatchers", "pending"), [(1, 1), (0, 0)])
def test_that_nobody_is_there_is_said_where_something_is_owed_and_it_is_so(dispatchers: int, pending: int) -> None:
    told = signals()
    told["processes"]["dispatchers"] = dispatchers
    told["depth"] |= {"pending": pending, "in_flight": 0}
    assert ("page", "/console/settings") not in said(told)


def test_an_oldest_receipt_that_warns_leads_to_it() -> None:
    told = signals()
    told["oldest_open_receipt"] |= {"verdict": "warn", "seconds": 480.0}
    receipt = told["oldest_open_receipt"]["receipt_id"]
    assert said(told)[0] == ("warn", f"/console/receipts/{receipt}")
    assert "8 min" in view_of(told).alerts[0].label


def test_an_event_that_no_endpoint_wanted_is_said_without_a_consumer() -> None:
    told = signals()
    told["dead_letter_inflow"]["data"][0] |= {
        "consumer": None, "letters": 1, "reasons": {"no_route": 1}, "verdict": "page"
    }  # fmt: skip
    assert said(told) == [("page", "/console/dead-letters?reason=no_route")]


def test_of_many_consumers_that_page_some_are_said_first_and_the_rest_counted() -> None:
    told = signals()
    told["dead_letter_inflow"]["data"] *= 50
    seen = view_of(told)
    assert len(seen.alerts) < 10
    assert len(seen.alerts) + seen.more_alerts == 50


async def test_all_that_is_normal_is_said_in_three_words(browser: Browser) -> None:
    page = await browser.get("/console/")
    assert len(page.texts('class="why"')) == 1
    assert page.texts('class="why ') == []


@pytest.mark.parametrize(
    ("number", "words"),
    [(0.0, "0"), (0.5, "0.5"), (1_234_567.0, "1\N{NARROW NO-BREAK SPACE}234\N{NARROW NO-BREAK SPACE}567")],
)
def test_a_number_of_dead_letters_is_written_out(number: float, words: str) -> None:
    assert letters(number) == words


def test_a_number_that_is_not_counted_to_its_end_has_its_thousands_apart() -> None:
    told = signals()
    told["depth"] |= {"pending": 10_000, "dead": 10_000}
    seen = view_of(told)
    assert any(whole(10_000) in each.value != whole(10_000) for each in seen.facts)
    assert whole(10_000) in seen.waiting


@pytest.mark.parametrize("gate", ["paused", "disabled"])
def test_a_closed_lane_names_its_endpoint_and_says_who_closed_it(gate: str) -> None:
    told = signals(closed_lanes={gate: {"lanes": 30, "first": [lane(number) for number in range(30)]}})
    (seen,) = view_of(told).blocked
    assert (seen.first[0].name, seen.first[0].url) == ("n-0", "/console/endpoints/ep_0")
    assert (seen.name, seen.label != gate_words("unknown")) == (gate, True)
    assert len(seen.first) + seen.more == 30


@pytest.mark.parametrize(
    ("consumer", "reason", "marks"),
    [
        (None, "no_route", (None, ["1"])),
        ("a", "refused", (["1"], ["20"])),
        ("a", "exhausted", (["5"], ["20"])),
    ],
)
def test_a_bars_marks_are_those_that_its_verdict_is_by(
    consumer: str | None, reason: str, marks: tuple[list[str] | None, list[str]]
) -> None:
    told = signals()
    told["dead_letter_inflow"]["data"][0] |= {"consumer": consumer, "letters": 1, "reasons": {reason: 1}}
    (row,) = view_of(told).consumers
    bar = row.card.bar
    assert (bar.warn and numbers(bar.warn.label), numbers(bar.page.label)) == marks
    expected = [*(marks[0] or []), *marks[1]]
    assert numbers(bar.summary)[-len(expected) :] == expected


def test_an_endpoint_that_its_own_answer_disabled_is_said_first_and_one_that_a_person_paused_is_not() -> None:
    told = signals(
        closed_lanes={"disabled": {"lanes": 1, "first": [lane(1)]}, "paused": {"lanes": 1, "first": [lane(2)]}}
    )
    told["dead_letter_inflow"] |= {"data": [], "verdict": "normal"}
    assert said(told) == [("warn", "/console/endpoints/ep_1")]


def lane(number: int) -> dict[str, str]:
    return {"consumer": f"n-{number}", "endpoint_id": f"ep_{number}"}


def test_rates_come_with_a_note_that_explains_them() -> None:
    told = signals(throughput={"accepted_per_second": 12.5, "acked_per_second": 11.5})
    notes = {each.value: each.note for each in view_of(told).facts}
    assert notes["12.5"]
    assert notes["11.5"]


def test_a_bar_shows_value_range_and_marks_on_one_scale() -> None:
    bar = view_of(signals()).commit.bar
    assert (bar.value_at, bar.normal_at, bar.normal_width) == ("13.7%", "11.5%", "8.2%")
    assert bar.warn is not None
    assert (bar.warn.at, bar.page.at) == ("50.0%", "83.3%")
    assert numbers(bar.summary) == ["8.2", "6.9", "11.8", "30", "50"]


@pytest.mark.parametrize("age", [OPEN_END + 1, 1e9])
def test_what_is_beyond_a_bar_is_at_its_end_and_says_so(age: float) -> None:
    told = signals()
    told["oldest_open_receipt"]["seconds"] = age
    bar = view_of(told).oldest.bar
    assert (bar.value_at, bar.is_beyond) == ("100.0%", True)


@pytest.mark.parametrize(
    ("low", "high", "shown"),
    [(0.0, 0.0, ["0"]), (0.0, 1.0, ["1"]), (1.0, 4.0, ["1", "4"])],
    ids=["nothing", "from zero", "from nonzero"],
)
def test_what_is_normal_is_said_shortly(low: float, high: float, shown: list[str]) -> None:
    told = signals()
    told["dead_letter_inflow"]["data"][0]["normal"] = {"low": low, "high": high, "days": 30}
    (row,) = view_of(told).consumers
    assert numbers(row.card.normal) == [*shown, "30"]


def test_without_events_and_history_a_bar_has_its_marks_alone() -> None:
    told = signals()
    told["commit_latency"] |= {"p99_seconds": None, "normal": None, "verdict": "unknown"}
    card = view_of(told).commit
    assert (card.bar.value_at, card.bar.normal_at, numbers(card.value)) == (None, None, [])
    assert card.state.label == VERDICTS["unknown"]


def test_a_consumer_leads_to_what_waits_of_it() -> None:
    told = signals()
    told["dead_letter_inflow"]["data"][0]["consumer"] = "a&b=<c>"
    (row,) = view_of(told).consumers
    assert row.url == "/console/dead-letters?consumer=a%26b%3D%3Cc%3E"


def test_events_that_no_endpoint_wants_lead_to_their_own_list() -> None:
    told = signals()
    told["dead_letter_inflow"]["data"][0] |= {"consumer": None, "reasons": {"no_route": 1}}
    (row,) = view_of(told).consumers
    assert (row.name, row.url) == (NO_ROUTE, "/console/dead-letters?reason=no_route")


def test_of_a_thousand_consumers_and_breakers_some_are_shown_and_the_rest_counted() -> None:
    told = signals(open_breakers=[lane(number) for number in range(100)], open_breaker_count=1000)
    told["dead_letter_inflow"]["data"] *= 100
    told["dead_letter_inflow"]["more"] = 900
    seen = view_of(told)
    assert len(seen.consumers) + seen.more_consumers == 1000
    assert len(seen.breakers) + seen.more_breakers == 1000
    assert len(seen.consumers) < 20 > len(seen.breakers)


def test_a_look_at_another_moment_that_shows_nothing_new_is_equal() -> None:
    told = signals(at="2030-01-01T00:00:00.000Z")
    told["oldest_open_receipt"]["seconds"] += 0.01
    told["commit_latency"]["p99_seconds"] += 1e-6
    assert view_of(told) == view_of(signals())


@pytest.mark.parametrize(
    ("value", "words"),
    [(0.0, "0 s"), (0.03, "30 ms"), (0.0068, "6.8 ms"), (41.7, "42 s"), (300.0, "5 min"), (5400.0, "90 min")],
)
def test_a_time_is_shown_in_the_unit_that_fits_it(value: float, words: str) -> None:
    assert seconds(value) == words


async def test_the_page_shows_the_tenants_signals(world: ConsoleWorld, browser: Browser) -> None:
    await world.relay.create(name="ledger")
    await world.relay.post_event()
    await world.relay.attempt(
        DeliveryMove.BURY, OutcomeClass.PERMANENT, reason="400", dead_reason=DeadReason.PERMANENT_FAILURE
    )
    await world.relay.post_event()
    page = await browser.get("/console/")
    assert page.status == 200
    assert ["1"] in [numbers(text) for text in page.texts('href="/console/dead-letters"')]
    assert 'href="/console/dead-letters?consumer=ledger"' in page.markup
    assert "permanent_failure" in page.text
    assert any(link.startswith("/console/receipts/") for link in page.values("href"))


async def test_what_a_consumer_is_called_stays_text(world: ConsoleWorld, browser: Browser) -> None:
    await world.relay.create(name="<b>x</b>")
    await world.relay.post_event()
    await world.relay.attempt(
        DeliveryMove.BURY, OutcomeClass.PERMANENT, reason="400", dead_reason=DeadReason.PERMANENT_FAILURE
    )
    page = await browser.get("/console/")
    assert "<b>x</b>" not in page.markup
    assert "&lt;b&gt;x&lt;/b&gt;" in page.markup


async def test_a_closed_lane_and_an_open_breaker_are_links_to_their_endpoints(
    world: ConsoleWorld, browser: Browser
) -> None:
    endpoint = (await world.relay.create(name="ledger"))["id"]
    await world.relay.post_event()
    await world.relay.sql("update endpoints set status = 'paused'")
    await world.relay.sql("update endpoint_state set breaker = 'open', cooldown_until = now() + interval '1 hour'")
    page = await browser.get("/console/")
    assert page.markup.count(f'href="/console/endpoints/{endpoint}">ledger</a>') == 3
    assert "paused" in page.texts('aria-labelledby="blocked"')[0]
