"""`relay events cancel`, `uncancel` and `list --payloads`, for an organization and its customers."""

import re

import pytest

from relay.domain.events.receipt import MAX_CANCELED_AT_ONCE
from tests.cli.commands.resources.organization import Organization, acme, operator

__all__ = ["acme", "operator"]


def post(acme, endpoint, *payloads, event_type="invoice.paid"):
    events = [{"type": event_type, "payload": each} for each in payloads]
    response = acme.http.post("/v1/events/batch", json=events, headers={"relay-tenant": endpoint["tenant"]})
    return [each["receipt_id"] for each in response.raise_for_status().json()["data"]]


def canceled(acme):
    return {event["receipt_id"] for event in acme.run("events list --all")[0] if event["canceled_at"]}


def test_period_covers_the_customers_newest_first(acme):
    ada, bo = acme.add(), acme.add()
    wrong = post(acme, ada, *range(MAX_CANCELED_AT_ONCE)) + post(acme, ada, 0) + post(acme, bo, 1)
    post(acme, bo, 2, event_type="order.paid")
    selection = "--since 1h --type 'invoice.*'"
    preview, _ = acme.run(f"events cancel {selection} --dry-run")
    assert (preview["count"], canceled(acme)) == (len(wrong), set())

    result, _ = acme.run(f"events cancel {selection} --yes")

    assert (result["count"], canceled(acme)) == (len(wrong), set(wrong))
    assert {each["tenant"] for each in result["deliveries"]} == {ada["tenant"], bo["tenant"]}
    times = [acme.call("GET", f"receipts/{each}", ada["tenant"])["canceled_at"] for each in (wrong[-2], wrong[0])]
    assert times[0] < times[1]
    assert acme.run(f"events cancel {selection} --yes")[0]["count"] == 0
    assert acme.run(f"events uncancel {selection} --yes")[0]["count"] == len(wrong)
    assert not canceled(acme)


def test_dry_run_names_a_period_that_does_not_move(acme):
    ada = acme.add()
    wrong = post(acme, ada, 1)
    _, notes = acme.run("events cancel --since 1h --until 0s --dry-run")
    post(acme, ada, "correction")

    (period,) = re.findall(r"--since \S+ --until \S+Z", notes)
    acme.run(f"events cancel {period} --yes")

    assert canceled(acme) == set(wrong)


def test_search_takes_only_whole_matches(acme):
    whole, _ = post(acme, acme.add(), {"id": "inv_47"}, {"id": "inv_4711"})
    acme.run("events cancel --since 1h --search inv_47 --yes")
    assert canceled(acme) == {whole}


def test_only_the_sender_can_cancel_or_undo(acme, operator):
    endpoint = acme.add()
    (receipt,) = post(acme, endpoint, 1)
    customer, stranger = acme.shell_in(endpoint["tenant"]), Organization(operator)
    acme.run(f"events cancel {receipt} --yes", 1, customer)
    assert stranger.call("POST", "receipts/cancel", stranger.id, receipt_ids=[receipt])["not_found"] == [receipt]
    assert not canceled(acme)
    assert acme.run(f"events cancel {receipt} rcp_{'0' * 32} --yes", 1)[0]["count"] == 1
    acme.run(f"events uncancel {receipt} --yes", 1, customer)
    assert canceled(acme) == {receipt}


@pytest.mark.parametrize(
    "selection", ["--yes", "--type a --yes", "rcp_1 --since 1h --yes", "--since 1h", "--since 1h --search '' --yes"]
)
def test_unclear_request_is_rejected(acme, selection):
    acme.run(f"events cancel {selection}", 2)


def test_list_adds_the_payloads(acme):
    endpoint = acme.add()
    kept, erased = post(acme, endpoint, {"total": 7}, {"total": 8})
    acme.call("DELETE", f"receipts/{erased}/payload", endpoint["tenant"])
    events, _ = acme.run("events list --payloads")
    assert {each["receipt_id"]: each["payload"] for each in events} == {kept: {"total": 7}, erased: None}


@pytest.mark.parametrize("verb", ["cancel", "uncancel"])
@pytest.mark.parametrize("option", ["--endpoint crm", "--consumer crm", "--state pending", "--status open"])
def test_filter_on_deliveries_is_rejected(acme, verb, option):
    post(acme, acme.add(), 1)
    _, error = acme.run(f"events {verb} --since 1h {option} --yes", 2)
    assert "relay deliveries cancel" in error
    assert not canceled(acme)


def test_undo_counts_the_deliveries_that_it_leaves_out(acme):
    endpoint = acme.add()
    post(acme, endpoint, 1, 2)
    acme.run("events cancel --since 1h --yes")
    acme.call("PATCH", f"endpoints/{endpoint['id']}", endpoint["tenant"], event_types=["order.*"])
    result, _ = acme.run("events uncancel --since 1h --yes")
    assert (result["count"], result["left_out"]) == (2, 2)


def test_table_starts_with_the_most_affected_customer_and_is_summed_up(acme):
    few, many, some = acme.add(), acme.add(), acme.add()
    post(acme, few, 1)
    post(acme, many, 1, 2, 3)
    post(acme, some, 1, 2)

    for command in ("cancel --dry-run", "cancel --yes", "uncancel --dry-run"):
        done = acme.shell.run("events", *command.split(), "--since", "1h", "--text")
        assert re.findall(r"acct_\w+", done.stdout.decode()) == [many["tenant"], some["tenant"], few["tenant"]]
        assert "All deliveries: 0 arrived, 0 maybe, 6 not arrived." in done.stderr.decode()
