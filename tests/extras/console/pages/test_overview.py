"""Test the overview's alerts, signal cards and bar geometry."""

import re
from copy import deepcopy
from datetime import UTC, datetime, timedelta
from typing import Any
from uuid import UUID

import pytest

from relay.domain.delivery.lifecycle import DeadReason, DeliveryTransition
from relay.domain.delivery.outcome import OutcomeClass
from relay.domain.notices.notice import Kind
from relay.domain.notices.rejections import FailingProducer, ProducerError
from relay.domain.notices.subjects import Backlog
from relay.domain.notices.summary import OpenProblem, ProblemSummary
from relay.domain.telemetry.customers import CustomerActivity
from relay.domain.telemetry.maintenance import BacklogLimit, BacklogLimited
from relay.extras.console.pages.overview.holds import MAX_HELD, list_holds
from relay.extras.console.pages.overview.signals import OPEN_END, STATES
from relay.extras.console.pages.overview.view import MAX_ROWS, overview
from relay.services.signals.problems import OpenProblemShown
from relay.services.signals.service import SignalsShown
from relay.wording.signals import format_count, format_dead_letters, format_seconds
from tests.extras.console.harness import Browser, ConsoleHarness
from tests.gateway.api.openapi_document import response_example
from tests.support.credentials import bearer
from tests.support.failing import exhaust, fail
from tests.support.harness_vendor import create_vendor
from tests.support.notices import pass_time
from tests.support.organizations import create_organization

SIGNALS: dict[str, Any] = response_example("read_signals")
CUSTOMERS = {
    "active": 35,
    "failing": 35,
    "common_error": "tls_certificate",
    "window_seconds": 600,
    "verdict": "page",
    "new_dead_letters": {},
    "at": SIGNALS["at"],
}


def view_of(document):
    return overview("acct_default", SignalsShown.model_validate(document), {})


def signals(**changes: Any) -> dict[str, Any]:
    """Return the documented example of the signals response, with the changes applied."""
    return {**deepcopy(SIGNALS), **changes}


def outage(symptom=None) -> dict[str, Any]:
    """Return the fields of the signals in a widespread failure."""
    activity = CustomerActivity(35, 35, "tls_certificate", 600, shared_symptom=symptom)
    problem = OpenProblem(Kind.WIDESPREAD_FAILURE, datetime.now(UTC), "acct_default", customers=activity)
    return {"customers": CUSTOMERS, "problems": [OpenProblemShown.of(problem)]}


def alert_links(document: dict[str, Any]) -> list[tuple[str, str]]:
    """Return the tone and the link of each alert."""
    return [(each.tone, each.action.url) for each in view_of(document).alerts]


def test_outage_comes_first_and_slow_commits_are_only_a_warning():
    document = signals(**outage(), customers_unmeasured=True)
    document["commit_latency"] |= {"verdict": "page", "p99_seconds": 0.08}
    assert ("warn", "#commit") not in alert_links(document)
    document["commit_latency"]["p99_seconds"] = 2
    document["oldest_open_receipt"]["tenant"] = "acct_ada"
    document["depth"]["dead"] = 0
    first, *others = alert_links(document)
    assert (first, others[-1]) == (("bad", "/console/recoveries"), ("warn", "#commit"))
    view = view_of(document)
    assert (view.commit.state.tone, view.oldest.url.endswith("?tenant=acct_ada")) == ("warn", True)


@pytest.mark.parametrize(
    "changes", [{"customers_unmeasured": True}, {"customers": CUSTOMERS | {"at": "2020-01-01T00:00:00.000Z"}}]
)
def test_missing_or_stale_customer_totals_cause_a_warning(changes):
    assert ("warn", "/console/settings") in alert_links(signals(**changes))


def test_customers_inflow_omits_skipped_events_as_the_backlog_does():
    customers = CUSTOMERS | {"new_dead_letters": {"permanent_failure": 1, "endpoint_disabled": 3}}
    assert view_of(signals(customers=customers)).customer_letters == 1


def test_two_slow_events_cause_no_alert():
    document = signals()
    document["commit_latency"] |= {"verdict": "page", "events": 2, "p99_seconds": 2}
    assert "#commit" not in [url for _, url in alert_links(document)]
    assert view_of(document).commit.state.tone == "wait"


@pytest.mark.parametrize("symptom", [None, "http_500", "no_response"])
def test_network_is_suspected_only_without_responses(symptom):
    alert = view_of(signals(**outage(symptom))).alerts[0]
    assert ("DNS" in alert.advice) == (symptom == "no_response")


def numbers(text: str) -> list[str]:
    return re.findall(r"\d+(?:\.\d+)?", text)


def test_missing_dispatcher_is_critical_before_anything_is_late() -> None:
    document = signals()
    document["processes"]["dispatchers"] = 0
    document["depth"] |= {"pending": 1, "in_flight": 0}
    assert alert_links(document)[0] == ("bad", "/console/settings")


@pytest.mark.parametrize(("dispatchers", "pending"), [(1, 1), (0, 0)])
def test_no_dispatcher_alert_if_one_runs_or_backlog_is_empty(dispatchers: int, pending: int) -> None:
    document = signals()
    document["processes"]["dispatchers"] = dispatchers
    document["depth"] |= {"pending": pending, "in_flight": 0}
    assert ("bad", "/console/settings") not in alert_links(document)


def test_old_receipt_shows_only_in_its_signal() -> None:
    document = signals()
    before = alert_links(document)
    document["oldest_open_receipt"] |= {"verdict": "warn", "seconds": 480.0}
    card = view_of(document).oldest
    assert (card.state, card.value) == (STATES["warn"], "8 min")
    assert card.url == f"/console/receipts/{document['oldest_open_receipt']['receipt_id']}"
    assert alert_links(document) == before


def test_unrouted_events_are_one_alert_that_links_to_the_no_route_filter() -> None:
    problem = OpenProblem(Kind.UNROUTED_EVENTS, datetime.now(UTC), "acct_default")
    document = signals(problems=[OpenProblemShown.of(problem).model_dump()])
    document["dead_letter_inflow"]["data"][0] |= {
        "consumer": None, "letters": 1, "reasons": {"no_route": 1}, "verdict": "page"
    }  # fmt: skip
    unrouted = "/console/dead-letters?reason=no_route"
    assert alert_links(document) == [("warn", unrouted)]
    assert view_of(document).inflow.url.startswith(f"{unrouted}&")


def test_forgotten_channels_are_a_warning_that_links_to_every_type():
    now = datetime.now(UTC)
    producer = FailingProducer(UUID(int=1), "org:events", ProducerError.NO_CHANNELS, "order.paid", 5, now, now)
    problem = OpenProblem(Kind.PRODUCER_FAILING, now, "acct_default", producer.name, producer=producer)
    shown = OpenProblemShown.of(problem)
    link = "/console/events?source=org%3Aevents&state=not_sent"
    assert ("warn", link) in alert_links(signals(problems=[shown.model_dump()]))
    assert "--source org:events --status not_sent --until" in shown.command


def test_backlog_alert_has_no_command():
    command = "relay endpoints update ep_1 --tenant acct_default --rate 20 --burst 20"
    options = {"rate_per_second": 20, "burst": 20}
    measured = BacklogLimited("ledger", "ep_1", "acct_default", BacklogLimit.RATE_LIMIT, 10, 900, 90, command, options)
    backlog = Backlog(datetime.now(UTC), is_growing=True, measured=measured)
    problem = OpenProblem(Kind.BACKLOG_GROWING, backlog.since, "acct_default", "ledger", "ep_1", backlog=backlog)
    shown = OpenProblemShown.of(problem)
    alert = view_of(signals(problems=[shown])).alerts[0]
    assert (command in shown.advice, "900" in alert.advice, "ep_1" in alert.advice) == (True, True, False)
    assert "advice_for_button" not in shown.model_dump()


def test_dead_letters_that_are_no_open_problem_are_a_note() -> None:
    assert alert_links(signals()) == [("note", "/console/dead-letters")]


def test_inflow_shows_the_most_severe_endpoint() -> None:
    document = signals()
    (row,) = document["dead_letter_inflow"]["data"]
    document["dead_letter_inflow"]["data"] = [
        row | {"letters": 4, "verdict": "normal"},
        row | {"letters": 1, "reasons": {"refused": 1}},
    ]
    assert view_of(document).inflow.value == "1"


async def test_healthy_overview_shows_one_status_line(harness: ConsoleHarness, browser: Browser) -> None:
    await harness.relay.create()
    await harness.relay.post_event()
    await harness.relay.attempt(DeliveryTransition.ACK, OutcomeClass.SUCCESS)
    page = await browser.get("/console/")
    assert (page.markup.count("data-calm"), page.values("data-alert")) == (1, [])


def test_capped_count_is_marked() -> None:
    document = signals()
    document["depth"] |= {"pending": 10_000, "dead": 10_000}
    assert [each.value for each in view_of(document).backlog[:2]] == [f"{format_count(10_000)}+"] * 2


@pytest.mark.parametrize(("count", "listed"), [(1, 1), (30, MAX_HELD)])
def test_backlog_counts_its_blocked_endpoints(count: int, listed: int) -> None:
    document = signals(closed_lanes={"paused": {"lanes": count, "first": [*map(blocked_endpoint, range(count))]}})
    (hold,) = list_holds("acct_default", SignalsShown.model_validate(document), {}, {})
    assert (numbers(hold.name), len(hold.endpoints), hold.unlisted) == ([str(count)], listed, count - listed)
    assert hold.endpoints[0].url.startswith("/console/endpoints/ep_0")


@pytest.mark.parametrize(
    ("number", "expected"),
    [(0.0, "0"), (0.5, "0.5"), (1_234_567.0, "1\N{NARROW NO-BREAK SPACE}234\N{NARROW NO-BREAK SPACE}567")],
)
def test_dead_letter_count_is_formatted(number: float, expected: str) -> None:
    assert format_dead_letters(number) == expected


@pytest.mark.parametrize(
    ("consumer", "reason", "marks"),
    [
        (None, "no_route", (None, ["1"])),
        ("a", "refused", (["1"], ["20"])),
        ("a", "exhausted", (["5"], ["20"])),
    ],
)
def test_bar_marks_match_verdict_thresholds(
    consumer: str | None, reason: str, marks: tuple[list[str] | None, list[str]]
) -> None:
    document = signals()
    document["dead_letter_inflow"]["data"][0] |= {"consumer": consumer, "letters": 1, "reasons": {reason: 1}}
    bar = view_of(document).inflow.bar
    assert (bar.warn and numbers(bar.warn.label), numbers(bar.page.label)) == marks
    expected = [*(marks[0] or []), *marks[1]]
    assert numbers(bar.summary)[-len(expected) :] == expected


def blocked_endpoint(number: int) -> dict[str, str]:
    return {
        "consumer": f"n-{number}",
        "endpoint_id": f"ep_{number}",
        "tenant": "acct_default",
        "tenant_name": "default",
    }


def test_a_bar_shows_value_range_and_marks_on_one_scale() -> None:
    bar = view_of(signals()).commit.bar
    assert (bar.value_at, bar.normal_at, bar.normal_width) == ("13.7%", "11.5%", "8.2%")
    assert bar.warn is not None
    assert (bar.warn.at, bar.page.at) == ("50.0%", "83.3%")
    assert numbers(bar.summary) == ["8.2", "6.9", "11.8", "30", "50"]


@pytest.mark.parametrize("age", [OPEN_END + 1, 1e9])
def test_out_of_range_value_is_clamped_and_flagged(age: float) -> None:
    document = signals()
    document["oldest_open_receipt"]["seconds"] = age
    bar = view_of(document).oldest.bar
    assert (bar.value_at, bar.is_beyond) == ("100.0%", True)


@pytest.mark.parametrize(
    ("low", "high", "expected"),
    [(0.0, 0.0, ["0"]), (0.0, 1.0, ["1"]), (1.0, 4.0, ["1", "4"])],
    ids=["nothing", "from zero", "from nonzero"],
)
def test_normal_range_is_summarized(low: float, high: float, expected: list[str]) -> None:
    document = signals()
    document["dead_letter_inflow"]["data"][0]["normal"] = {"low": low, "high": high, "days": 30}
    assert numbers(view_of(document).inflow.normal) == expected


def test_bar_without_data_shows_only_thresholds() -> None:
    document = signals()
    document["commit_latency"] |= {"p99_seconds": None, "normal": None, "verdict": "unknown"}
    card = view_of(document).commit
    assert (card.bar.value_at, card.bar.normal_at, numbers(card.value)) == (None, None, [])
    assert card.state == STATES["unknown"]


def test_consumer_links_to_its_dead_letters() -> None:
    document = signals(at="2030-01-01T00:15:30.000Z")
    document["dead_letter_inflow"]["data"][0]["consumer"] = "a&b=<c>"
    assert view_of(document).inflow.url == "/console/dead-letters?consumer=a%26b%3D%3Cc%3E&since=2030-01-01T00:01:00Z"


def test_invisible_changes_give_equal_view() -> None:
    document = signals(at="2030-01-01T00:00:02.000Z")
    document["oldest_open_receipt"]["seconds"] += 0.01
    document["commit_latency"]["p99_seconds"] += 1e-6
    assert view_of(document) == view_of(signals(at="2030-01-01T00:00:00.000Z"))


@pytest.mark.parametrize(
    ("value", "expected"),
    [(0.0, "0 s"), (0.03, "30 ms"), (0.0068, "6.8 ms"), (41.7, "42 s"), (300.0, "5 min"), (5400.0, "90 min")],
)
def test_duration_uses_suitable_unit(value: float, expected: str) -> None:
    assert format_seconds(value) == expected


async def test_the_page_shows_the_tenants_signals(harness: ConsoleHarness, browser: Browser) -> None:
    await harness.relay.create(name="ledger")
    await harness.relay.post_event()
    await harness.relay.attempt(
        DeliveryTransition.DEAD_LETTER, OutcomeClass.PERMANENT, reason="400", dead_reason=DeadReason.PERMANENT_FAILURE
    )
    await harness.relay.post_event()
    page = await browser.get("/console/")
    assert page.status == 200
    assert ["1"] in [numbers(text) for text in page.texts('href="/console/dead-letters"')]
    assert 'href="/console/dead-letters?consumer=ledger"' in page.markup
    assert (page.values("data-alert"), len(page.values("data-cause"))) == (["dispatcher", "failing"], 1)
    assert any(link.startswith("/console/receipts/") for link in page.values("href"))


async def test_alert_says_that_a_vendor_does_not_resend(harness: ConsoleHarness, browser: Browser) -> None:
    relay, key = harness.relay, (await harness.relay.credentials.key("admin", "ingest")).secret
    relay.default_headers[:] = [bearer(key)]
    await browser.sign_in(key)
    await relay.create(name="ledger", event_types=["*", "shop.*"])
    alerts = []
    for send in (relay.post_event, await create_vendor(relay)):
        await send()
        await exhaust(relay)
        alerts.append("vendor" in "".join((await browser.get("/console/")).texts('data-alert="failing"')))
    assert alerts == [False, True]


async def test_consumer_name_is_escaped(harness: ConsoleHarness, browser: Browser) -> None:
    await harness.relay.create(name="<b>x</b>")
    await harness.relay.post_event()
    await harness.relay.attempt(
        DeliveryTransition.DEAD_LETTER, OutcomeClass.PERMANENT, reason="400", dead_reason=DeadReason.PERMANENT_FAILURE
    )
    page = await browser.get("/console/")
    assert "<b>x</b>" not in page.markup
    assert "&lt;b&gt;x&lt;/b&gt;" in page.markup


def rows(page) -> list[str]:
    """Return the markup of the rows that need attention."""
    return re.findall(r"<tr>\n(.*?)</tr>", page.markup, re.DOTALL)


@pytest.mark.parametrize(
    ("state", "breaker", "has_failed", "tones"),
    [
        ("active", "closed", True, ["bad"]),
        ("active", "open", True, ["bad"]),
        ("disabled", "open", True, ["bad"]),
        ("disabled", "closed", False, ["bad"]),
        ("paused", "open", True, []),
    ],
)
async def test_endpoint_is_listed_once_by_severity(harness, browser, state, breaker, has_failed, tones):
    endpoint = (await harness.relay.create(description="Billing"))["id"]
    await harness.relay.post_event()
    await fail(harness.relay)
    await harness.relay.sql("update endpoints set status = $1", state)
    await harness.relay.sql(
        "update endpoint_state set breaker = $1, cooldown_until = now() + interval '1 hour',"
        " first_failed_at = case when $2 then now() end",
        breaker,
        has_failed,
    )
    await pass_time(harness.relay, timedelta(minutes=3))
    page = await browser.get("/console/")
    assert re.findall(r'class="state (\w+)"', "".join(rows(page))) == tones
    assert sum("Billing" in row for row in rows(page)) == len(tones)
    assert f"/console/endpoints/{endpoint}" in page.values("href")


async def test_recover_is_not_offered_for_an_endpoint_that_a_user_disabled(harness, browser):
    organization = await create_organization(harness.relay)
    organization.act_in("ada")
    endpoint = (await harness.relay.create(when_disabled="hold"))["id"]
    await harness.relay.post_event()
    await harness.relay.send("POST", f"/v1/endpoints/{endpoint}/disable")
    await browser.sign_in(organization.secret)
    page = await browser.get("/console/")
    assert rows(page)
    assert not [link for link in page.values("href") if link.startswith("/console/recoveries")]


async def test_noisy_customer_hides_no_other(harness, browser):
    other = await create_organization(harness.relay, "acct_other", ("zed",))
    other.act_in("zed")
    await harness.relay.create()
    organization = await create_organization(harness.relay)
    for uid in ("bob", *["ada"] * (MAX_ROWS + 2)):
        organization.act_in(uid)
        await harness.relay.create()
    await harness.relay.sql(
        "update endpoint_state s set failing_since = e.created_at, last_error = 'tls_certificate'"
        " from endpoints e where e.id = s.endpoint_id"
    )
    await pass_time(harness.relay, timedelta(minutes=3))
    await browser.sign_in(organization.secret)
    page = await browser.get("/console/")
    listed = [re.search(r"tenant=(\w+)", each)[1] for each in rows(page)]
    assert set(listed[:2]) == {organization.customers[uid] for uid in ("ada", "bob")}
    assert page.values("data-cause") == ["tls_certificate"] * MAX_ROWS


async def test_one_failed_request_at_a_customer_needs_no_attention(harness, browser):
    organization = await create_organization(harness.relay)
    organization.act_in("ada")
    await harness.relay.create()
    await harness.relay.post_event()
    await fail(harness.relay)
    await browser.sign_in(organization.secret)
    assert (await browser.get("/console/")).values("data-alert") == ["dispatcher"]


async def test_list_that_is_cut_short_hides_no_failing_endpoint(harness, browser, monkeypatch):
    async def read(*_):
        return ProblemSummary((), is_complete=False)

    monkeypatch.setattr("relay.store.notices.summary.ProblemReader.read", read)
    await harness.relay.create()
    await harness.relay.post_event()
    await fail(harness.relay)
    await pass_time(harness.relay, timedelta(minutes=3))
    page = await browser.get("/console/")
    assert page.values("data-alert") == ["dispatcher", "more"]
    (row,) = rows(await browser.get("/console/endpoints"))
    assert re.findall(r'class="state (\w+)"', row) == ["bad"]


async def test_long_table_is_cut_and_a_reader_gets_no_recover_button(harness, browser):
    for _ in range(MAX_ROWS + 2):
        await harness.relay.create()
    await harness.relay.post_event()
    await harness.relay.sql("update endpoint_state set failing_since = now(), last_failed_at = now()")
    await pass_time(harness.relay, timedelta(minutes=3))
    page = await browser.get("/console/")
    assert (len(rows(page)), len(page.texts('class="all"'))) == (MAX_ROWS, 1)
    assert "/console/recoveries" in page.values("href")
    await harness.relay.credentials.key("admin")
    await browser.sign_in((await harness.relay.credentials.key("read")).secret)
    assert "/console/recoveries" not in (await browser.get("/console/")).markup
