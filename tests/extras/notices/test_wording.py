"""Tests for the text of notices."""

from dataclasses import replace
from datetime import UTC, datetime, timedelta
from uuid import UUID, uuid4

import pytest

from relay.domain.auth.vendor_sources import RequestCount, SignedRejected
from relay.domain.notices.changes import Finding, Item, Problem, Report
from relay.domain.notices.notice import Kind
from relay.domain.notices.rejections import KeptSummary
from relay.domain.notices.subjects import MAX_COUNTED, Affected, Backlog, Failure, WatchedEndpoint, WatchedSource
from relay.domain.notices.widespread import Stage, WidespreadFailure
from relay.domain.telemetry.customers import CustomerActivity
from relay.domain.vendors.outcomes import Rejection
from relay.domain.vendors.providers import PROVIDERS
from relay.extras.notices.wording.lists import write_list
from relay.extras.notices.wording.others import write_widespread
from relay.extras.notices.wording.reader import Reader
from relay.transports.discord.message import MAX_CONTENT_LENGTH
from relay.wording.causes import cause
from tests.domain.notices.listener import HEALTHY, Listener, failing, letters

START = datetime(2026, 1, 1, 12, 30, 45, tzinfo=UTC)
TEAM = Reader("acct_default", "default", "default", "https://relay.example.com")
CUSTOMER = Reader("acct_ada", "Ada", "Acme", "https://relay.example.com", is_customer=True, is_email=True)
FAILING, WORKING = CustomerActivity(36, 35, "tls_certificate", 600), CustomerActivity(36, 0, None, 600)


def write(reader, kind, *subjects, affected=Affected(12, 3)):  # noqa: B008 - immutable
    report = Report(kind, START, START, returns=2)
    items = [Item(kind, Finding("", each, kind, Problem(kind, START)), report, None) for each in subjects]
    return write_list(reader, items, {each.id: affected for each in subjects})


def test_notice_has_the_name_time_counts_command_and_link():
    endpoint = WatchedEndpoint(UUID(int=1), "ledger", "acct_default", description="Books", last_error="http_500")
    notice = write(TEAM, Kind.ENDPOINT_FAILING, endpoint)
    reference = f"ep_{endpoint.id.hex}"
    for fact in ("Books (ledger)", "2026-01-01 12:30 UTC", "HTTP 500", "12 waiting", "3 dead"):
        assert fact in notice.text
    assert f"  relay recover --endpoint {reference}" in notice.text.splitlines()
    assert notice.url == f"https://relay.example.com/console/endpoints/{reference}"
    email = TEAM.email(notice)
    assert (email.subject, email.text) == (notice.text.splitlines()[0], f"{notice.text}\n\n{notice.url}\n")


def test_notice_offers_no_recovery_for_events_of_a_former_source():
    dead_letters = replace(letters(10), failure=Failure("invoice.paid", "source_changed"))
    text = write(TEAM, Kind.DEAD_LETTERS, replace(HEALTHY, dead_letters=dead_letters)).text
    assert cause("source_changed").operator in text
    commands = [line.strip() for line in text.splitlines() if line.startswith("  relay ")]
    assert commands == [f"relay deliveries list --endpoint ep_{HEALTHY.id.hex} --status dead"]


def test_customer_is_not_told_to_resend_events_of_a_former_source():
    def advice(error):
        dead_letters = replace(letters(10), failure=Failure("invoice.paid", error))
        text = write(CUSTOMER, Kind.DEAD_LETTERS, replace(HEALTHY, dead_letters=dead_letters)).text
        return text.partition(cause(error).customer)[2]

    assert advice("http_500") == advice("http_404") != advice("source_changed")


@pytest.mark.parametrize(
    ("minutes", "fields"), [(30, {"blocked_since": START}), (25 * 60, {})], ids=["blocked", "overdue"]
)
def test_notices_at_the_end_of_an_outage_have_one_command(minutes, fields):
    listener, commands = Listener(), {}
    listener.hear(2, failing(0))
    endpoint = replace(HEALTHY, dead_letters=letters(10), **fields)
    for is_in_transit in (True, False):
        (kind,) = listener.hear(minutes, endpoint, is_in_transit=is_in_transit)
        notice = write_list(TEAM, listener.items, {endpoint.id: Affected(0, 1)})
        (commands[kind],) = (line for line in notice.text.splitlines() if line.startswith("  relay "))
    assert commands[Kind.DEAD_LETTERS] == commands[Kind.ENDPOINT_RECOVERED]


def test_dead_letters_of_a_paused_endpoint_need_a_resume():
    listener = Listener()
    listener.hear(2, failing(0))
    endpoint = replace(HEALTHY, dead_letters=letters(10), blocked_since=START)
    assert listener.hear(30, endpoint, is_in_transit=True) == [Kind.DEAD_LETTERS]
    (item,) = listener.items
    paused = item._replace(finding=replace(item.finding, subject=replace(endpoint, is_active=False)))
    assert "  relay endpoints resume" in write_list(TEAM, [paused], {endpoint.id: Affected(0, 1)}).text


def test_customers_email_names_ten_endpoints_in_the_portals_words():
    urls = [f"https://shop.example/hook-{number}" for number in range(10)]
    endpoints = [replace(HEALTHY, id=uuid4(), url=url, dead_letters=letters(10)) for url in urls]
    text = write(CUSTOMER, Kind.DEAD_LETTERS, *endpoints).text
    assert all(url in text for url in urls)
    assert "dead letter" not in text.lower()


def test_other_dead_letters_are_resent():
    assert "  relay recover --endpoint" in write(TEAM, Kind.DEAD_LETTERS, HEALTHY).text


@pytest.mark.parametrize("number", [1, 2, 500])
@pytest.mark.parametrize("uid", [None, "'" * 80, "c.@" * 85], ids=["no uid", "quotes", "links"])
def test_longest_notices_fit_in_a_chat_message(number, uid):
    reader = Reader("acct_" + "o" * 64, "o" * 100, "o" * 100, "https://relay.example.com/webhooks")
    names = {"tenant": "acct_" + "c" * 32, "customer": "c.@" * 700, "customer_uid": uid}
    endpoints = [
        WatchedEndpoint(uuid4(), "n." * 31, description="d.@" * 700, last_error=error, blocked_since=START, **names)
        for error in ("transformation_failed", "signing_failed", "refused_url", "tls_certificate") * 150
    ]
    rejection = max((each.message for each in Rejection), key=len)
    source = WatchedSource(
        uuid4(),
        "s." * 50,
        START - timedelta(days=1),
        signed=SignedRejected(9, START, START),
        rejection=rejection,
        **names,
    )
    for kind, subjects in ((Kind.ENDPOINT_FAILING, endpoints), (Kind.SOURCE_REJECTING, [source] * 500)):
        notice = write(reader, kind, *subjects[:number], affected=Affected(MAX_COUNTED, MAX_COUNTED, START))
        assert len(notice.text) + len(notice.url) < MAX_CONTENT_LENGTH - 200
        assert max(map(len, notice.text.splitlines())) < 998
        assert number == 1 or f"{number} " in notice.text.splitlines()[0]


@pytest.mark.parametrize(
    ("url", "description", "shown"),
    [
        ("https://a.example/in/9f8a7b6c5d4e?t=hunter2", None, ["https://a.example/in/***?t=***"]),
        ("https://a.example/in", "Orders\nand refunds", ["https://a.example/in", "Orders and refunds"]),
        ("", "Orders", ["Orders"]),
        ("", None, ["a.example-9ca10f"]),
    ],
)
def test_endpoint_is_named_as_a_customer_knows_it(url, description, shown):
    endpoint = WatchedEndpoint(uuid4(), "a.example-9ca10f", "acct_ada", "Ada", url, description)
    text = write(CUSTOMER, Kind.ENDPOINT_FAILING, endpoint).text
    assert all(text.count(each) == 1 for each in shown)
    assert ("a.example-9ca10f" in text) == ("a.example-9ca10f" in shown)


@pytest.mark.parametrize("kind", [Kind.ENDPOINT_DISABLED, Kind.ENDPOINT_RECOVERED])
def test_customer_is_pointed_to_the_button_that_sends_missed_events(kind):
    notice = write(CUSTOMER, kind, WatchedEndpoint(uuid4(), "shop", "acct_ada", "Ada"))
    assert ("Recover" in notice.text, "relay " in notice.text, notice.url) == (True, False, None)


@pytest.mark.parametrize("error", ["transformation_failed", "signing_failed", "refused_url", "refused_address"])
def test_unsent_request_names_its_customer_and_does_not_blame_the_receiver(error):
    text = write(
        TEAM, Kind.ENDPOINT_FAILING, WatchedEndpoint(uuid4(), "shop", "acct_g", "Globex", last_error=error)
    ).text
    assert ("Globex" in text, "2xx" in text) == (True, False)


@pytest.mark.parametrize("provider", ["stripe", "github"])
def test_advice_about_a_second_secret_fits_the_vendor(provider):
    kept = KeptSummary(3, START, START, START)
    source = WatchedSource(uuid4(), "shop", START, accepted_at=START, provider=provider, mismatches=kept)
    assert ("Stripe" in write(TEAM, Kind.SOURCE_REJECTING, source).text) == (provider == "stripe")


def test_backlog_names_its_limit():
    endpoint = WatchedEndpoint(uuid4(), "shop", backlog=Backlog(START, is_growing=True, blocked_by="rate_limit"))
    assert cause("rate_limit").clause.lower() in write(TEAM, Kind.BACKLOG_GROWING, endpoint).text.lower()


@pytest.mark.parametrize("dead", [0, 1])
def test_recovery_is_the_command_only_if_there_are_dead_letters(dead):
    notice = write(TEAM, Kind.ENDPOINT_FAILING, WatchedEndpoint(uuid4(), "shop"), affected=Affected(5, dead))
    assert ("  relay recover --endpoint" in notice.text) == bool(dead)
    assert "relay recover" in notice.text  # It also skips the wait of a backlog.


@pytest.mark.parametrize("stage", Stage)
def test_widespread_failure_has_the_cause_the_counts_and_the_next_step(stage):
    failure = WidespreadFailure(START, START + timedelta(minutes=20), FAILING, is_reported=False)
    text = write_widespread(TEAM, stage, failure, WORKING, 1234).text
    for fact in ("35 of 36", "0 of 36", "12:50", "tls_certificate", "1,234", "recover --since 2026-01-01T11:30:00Z"):
        assert fact in text


@pytest.mark.parametrize(("reader", "customer"), [(TEAM, None), (TEAM, "Ada"), (CUSTOMER, "Ada")])
def test_only_a_teams_own_blocked_endpoint_names_the_setting(reader, customer):
    endpoint = WatchedEndpoint(uuid4(), "shop", reader.tenant, customer, last_error="refused_address")
    assert ("RELAY_EGRESS_ALLOW_HOSTS" in write(reader, Kind.ENDPOINT_FAILING, endpoint).text) == (customer is None)


@pytest.mark.parametrize("uid", ["<!channel>", "@everyone", "evil.example", "*a*", "_a_", "a`b", "a\\b", "acct_other"])
def test_uid_that_a_chat_would_change_stays_out_of_commands(uid):
    notice = write(TEAM, Kind.DEAD_LETTERS, WatchedEndpoint(uuid4(), "shop", "acct_ada", "Ada", customer_uid=uid))
    (command,) = (line for line in notice.text.splitlines() if line.startswith("  relay"))
    assert command.endswith(" --tenant acct_ada")
    assert not [active for active in ("<!", "@every", "l.example", "acct_other") if active in notice.text]


def test_only_the_team_sees_a_customers_uid():
    endpoint = WatchedEndpoint(uuid4(), "shop", "acct_ada", "Ada", customer_uid="cus_42")
    assert '"cus_42"' in write(TEAM, Kind.DEAD_LETTERS, endpoint).text.splitlines()[0]
    assert "cus_42" not in write(CUSTOMER, Kind.DEAD_LETTERS, endpoint).text


@pytest.mark.parametrize("kind", [Kind.UNROUTED_EVENTS, Kind.UNROUTED_EVENTS_CLEARED])
def test_placeholder_in_a_command_is_explained(kind):
    lines = write(
        TEAM, kind, WatchedSource(uuid4(), "stripe", START, "acct_default", provider="stripe")
    ).text.splitlines()
    assert [line.startswith("  relay") for line in lines if "HANDLER" in line] == [True, False]


def write_losses(reader, *providers):
    kind, items = Kind.EVENTS_LOST, []
    problem = Problem(kind, START, dropped=RequestCount(11, START, START + timedelta(minutes=2)))
    for provider in providers:
        source = WatchedSource(uuid4(), f"{provider}-events", START, reader.tenant, provider=provider)
        items.append(Item(kind, Finding("", source, None, problem), Report(kind, START, START, is_one_time=True), None))
    return write_list(reader, items, {})


@pytest.mark.parametrize("reader", [TEAM, CUSTOMER], ids=["team", "customer"])
def test_loss_has_the_source_count_period_and_remedy(reader):
    text = write_losses(reader, "github").text
    for fact in ("github-events", "at least 11 ", "12:30 UTC", "12:33 UTC"):
        assert fact in text
    assert text.endswith(PROVIDERS["github"].recovery_help)
    assert ("  relay sources catch-up" in text) is not reader.is_customer


def test_only_a_vendor_that_never_retries_has_a_certain_loss():
    def headline(provider):
        return write_losses(TEAM, provider).text.splitlines()[0].replace(provider, "")

    assert headline("github") == headline("gitlab") != headline("line") == headline("token") == headline("later")


def test_loss_has_the_vendors_schedule():
    assert "15 seconds" in write_losses(TEAM, "twilio").text


@pytest.mark.parametrize("skipped", range(4))
def test_longest_remedies_fit_in_a_chat_message(skipped):
    reader = Reader("acct_" + "o" * 64, "o" * 100, "o" * 100, "https://relay.example.com/webhooks")
    providers = [name for name, provider in PROVIDERS.items()]
    providers.sort(key=lambda name: len(PROVIDERS[name].retries + PROVIDERS[name].recovery_help), reverse=True)
    notice = write_losses(reader, *providers[skipped:] * 10)
    assert PROVIDERS[providers[skipped]].recovery_help in notice.text
    assert len(notice.text) + len(notice.url) < MAX_CONTENT_LENGTH - 200


def test_losses_that_do_not_fit_are_summed_up():
    notice = write_losses(TEAM, *10 * ("github", "gitlab", "woocommerce", "later"))
    listed = notice.text.count("at least 11 ")
    assert f"at least {11 * (40 - listed)} " in notice.text
    assert len(notice.text) + len(notice.url) < MAX_CONTENT_LENGTH


@pytest.mark.parametrize(
    "error", ["lease_expired", "too_old", "oauth2_failed", "refused_address", "http_429", "http_200"]
)
def test_each_reader_gets_its_own_sentence_about_the_error(error):
    endpoint = WatchedEndpoint(UUID(int=1), "ledger", "acct_ada", customer="Ada", last_error=error)
    team, customer = (write(reader, Kind.ENDPOINT_FAILING, endpoint).text for reader in (TEAM, CUSTOMER))
    assert (cause(error).operator in team, cause(error).customer in customer) == (True, True)
    assert cause(error).label in customer
    assert "Relay" not in customer


@pytest.mark.parametrize("kind", [Kind.ENDPOINT_DISABLED, Kind.ENDPOINT_FAILING])
@pytest.mark.parametrize("url", ["slack://T1/B2", "discord://4711"])
def test_customer_is_told_to_replace_a_deleted_chat_webhook(kind, url):
    endpoint = WatchedEndpoint(UUID(int=1), "chat", "acct_ada", "Ada", url, last_error="http_404")
    assert write(CUSTOMER, kind, endpoint).text.endswith(cause("chat_gone").customer)
    assert cause("chat_gone").operator in write(TEAM, kind, endpoint).text
