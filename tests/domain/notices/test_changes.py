"""Tests for the rules and text of notification emails."""

from dataclasses import replace
from datetime import UTC, datetime, timedelta
from uuid import UUID, uuid4

import pytest

from relay.domain.notices.addresses import check_address
from relay.domain.notices.changes import (
    Change,
    Item,
    WatchedEndpoint,
    after_sending,
    due_items,
    reported_dead_letters,
    retry_delay,
)
from relay.domain.notices.message import MAX_LISTED, compose

NOW = datetime(2026, 1, 1, tzinfo=UTC)


def ago(minutes):
    return NOW - timedelta(minutes=minutes)


def failing(minutes):
    return WatchedEndpoint(uuid4(), "ledger", failing_since=ago(minutes), last_failed_at=ago(5), last_error="http_500")


def due(endpoints, reported=None, held=10_000):
    return due_items(endpoints, reported or {}, after=timedelta(hours=1), held_at=ago(held), now=NOW)


def test_each_change_is_reported_once():
    endpoint, reported = failing(60), {}
    for state, change in (
        (endpoint, Change.FAILING),
        (replace(endpoint, disabled_at=ago(2)), Change.DISABLED),
        (replace(endpoint, disabled_at=ago(1)), Change.DISABLED),
        (WatchedEndpoint(endpoint.id, "ledger", is_ok=True), Change.RECOVERED),
    ):
        items = due([state], reported)
        assert items == [(change, state)]
        reported = after_sending(reported, items)
        assert due([state], reported) == []


def test_nearly_due_endpoints_join_an_email():
    assert due([failing(59)]) == []
    assert len(due([failing(60), failing(30), failing(29)])) == 2


def test_widespread_failure_is_not_reported_afterward():
    assert [len(due([failing(60)], held=held)) for held in (4, 6)] == [0, 1]
    assert [len(due([replace(failing(60), disabled_at=ago(20))], held=held)) for held in (9, 10)] == [0, 1]


def test_dead_letter_is_reported_at_once_and_awaits_no_recovery():
    endpoint, now = replace(failing(1), dead_letter_at=ago(1)), ago(0)
    items = due_items([endpoint], {}, after=timedelta(hours=1), held_at=ago(600), now=now)
    assert items == [Item(Change.UNDELIVERED, endpoint)]
    assert (after_sending({}, items), reported_dead_letters(items)) == ({}, {endpoint.id: ago(1)})


def test_retries_back_off():
    assert [retry_delay(count, is_rejected=False).seconds for count in (0, 1, 1000)] == [5, 10, 160]
    assert retry_delay(0, is_rejected=True) == timedelta(hours=1)


def test_email_is_bounded_and_leads_with_the_worst_news():
    items = [Item(Change.RECOVERED, WatchedEndpoint(uuid4(), "crm")), *due([failing(60)] * 50)]
    email = compose("Acme", "Ada", items)
    assert "50" in email.subject
    assert (email.text.count("ledger"), email.text.count("crm")) == (MAX_LISTED, 1)


@pytest.mark.parametrize(
    ("url", "description", "shown"),
    [
        ("https://a.example/in/9f8a7b6c5d4e?t=hunter2", None, ["https://a.example/in/***?t=***"]),
        ("https://a.example/in", "Orders\nand refunds", ["https://a.example/in", "Orders and refunds"]),
        ("https://a.example" + "/in" * 600, "x" * 2000, ["https://a.example/in/in"]),
        ("", "Orders", ["Orders"]),
        ("", None, ["a-9ca10f"]),
    ],
)
def test_endpoint_is_named_as_its_owner_knows_it(url, description, shown):
    text = compose("Acme", "Ada", [Item(Change.FAILING, WatchedEndpoint(uuid4(), "a-9ca10f", url, description))]).text
    assert all(text.count(each) == 1 for each in shown)
    assert ("a-9ca10f" in text) == ("a-9ca10f" in shown)
    assert max(map(len, text.splitlines())) < 998


def test_domain_is_lowercased():
    assert check_address("O'Neil+x@Example.COM") == "O'Neil+x@example.com"


@pytest.mark.parametrize("text", ["", "a", "a@b\n", "a@b, c@d", "A <a@b>", "é@b", "a..b@c", "a@" + "b" * 253])
def test_invalid_address_is_rejected(text):
    with pytest.raises(ValueError, match="address"):
        check_address(text)


@pytest.mark.parametrize("change", [Change.DISABLED, Change.RECOVERED])
def test_email_names_the_button_that_sends_missed_events(change):
    assert "choose Recover" in compose("Acme", "Ada", [Item(change, replace(failing(60), disabled_at=ago(1)))]).text


@pytest.mark.parametrize("error", ["transformation_failed", "signing_failed"])
def test_unsent_request_names_its_customer_and_does_not_blame_the_server(error):
    broken = WatchedEndpoint(UUID(int=1), "shop", last_error=error, customer="Globex")
    text = compose("Acme", "Acme", [Item(Change.FAILING, broken)]).text
    assert ("Globex" in text, "2xx" in text) == (True, False)
