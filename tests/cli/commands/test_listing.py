"""Tests for the commands that list and watch: filters, cursors, limits and terminal output."""

import json
import re
from typing import Any
from urllib.parse import parse_qsl, urlsplit

import httpx
import pytest

from relay.wording.disk import HISTORY_OMITTED
from tests.cli.commands.resources.receiver import receiver_url
from tests.cli.conftest import Shell, only_line, run_on_terminal
from tests.cli.scripted_api import Call, ScriptedResponse, scripted, without_tenants
from tests.support.installation import Service
from tests.support.messages import numbers


def send_event(shell: Shell, event_type: str, *words: str) -> str:
    return str(shell.run_json("send", event_type, *words)["receipt_id"])


def ids(listed: Any) -> list[str]:
    return [each["receipt_id"] for each in listed]


def test_receipts_are_filtered_and_listed_newest_first(relay: Service, shell: Shell) -> None:
    endpoint = receiver_url(relay, "/ok/listed")
    shell.run_json("endpoints", "create", endpoint, "--name", "listed", "--type", "listed.routed")
    first, second = send_event(shell, "listed.routed"), send_event(shell, "listed.routed", "--key", "listed-2")
    other = send_event(shell, "listed.unrouted")
    for receipt in (first, second):
        assert shell.run("events", "show", receipt, "--watch").returncode == 0

    def found(*words: str) -> list[str]:
        return ids(shell.run_json("events", "list", *words))

    assert found("--type", "listed.*") == [other, second, first]
    assert found("--type", "listed.*", "--status", "open") == [other]
    assert found("--consumer", "listed", "--since", "1h") == [second, first]
    assert found("--consumer", "listed", "--since", "2020-01-01") == [second, first]
    assert found("--consumer", "listed", "--until", "2020-01-01") == []
    assert found("--event-id", "listed-2") == [second]
    assert found("--type", "listed.*", "--until", "2020-01-01T00:00:00+01:00") == []


def test_truncated_list_suggests_all_option(shell: Shell) -> None:
    receipts = [send_event(shell, "cut.short") for _ in range(3)]
    done = shell.run("events", "list", "--type", "cut.short", "--limit", "2")
    assert ids(json.loads(done.stdout)) == receipts[:0:-1]
    assert numbers(only_line(done.stderr)) == [2]
    assert "--all" in only_line(done.stderr)

    done = shell.run("events", "list", "--type", "cut.short", "--all")
    assert (ids(json.loads(done.stdout)), done.stderr) == (receipts[::-1], b"")


@pytest.mark.parametrize(
    ("words", "says"),
    [
        (("events", "list", "--since", "yesterday"), r"'yesterday'"),
        (("events", "list", "--since", "2026-11-30T12:00:00"), r"'2026-11-30T12:00:00'"),
        (("events", "list", "--all", "--limit", "3"), r"--all"),
        (("events", "list", "--limit", "0"), r"0 is not in the range"),
        (
            ("deliveries", "list", "--endpoint", "ledger", "--status", "lost"),
            r"'lost' is not one of 'pending', 'in_flight'",
        ),
    ],
    ids=lambda case: " ".join(case) if isinstance(case, tuple) else "",
)
def test_invalid_options_are_usage_errors(offline: Shell, words: tuple[str, ...], says: str) -> None:
    done = offline.run(*words)
    assert done.returncode == 2
    assert re.search(says, only_line(done.stderr))


def test_unknown_consumer_returns_bad_filter(relay: Service, shell: Shell) -> None:
    shell.run_json("endpoints", "create", receiver_url(relay, "/ok"), "--name", "known", "--type", "known.*")
    done = shell.run("events", "list", "--consumer", "unknown")
    assert done.returncode == 1
    assert "(bad_filter)" in only_line(done.stderr)


def test_cursors_are_followed_over_empty_pages(offline: Shell) -> None:
    pages = {
        None: {"data": [{"receipt_id": "rcp_2"}], "next_cursor": "a+b/c="},
        "a+b/c=": {"data": [], "next_cursor": "last"},
        "last": {"data": [{"receipt_id": "rcp_1"}], "next_cursor": None},
    }

    def respond(call: Call) -> ScriptedResponse:
        query = query_of(call.path)
        assert query["type"] == "invoice.*"
        return 200, pages[query.get("cursor")]

    with scripted(without_tenants(respond)) as api:
        offline.environment["RELAY_URL"] = api.url
        assert ids(offline.run_json("events", "list", "--type", "invoice.*", "--all")) == ["rcp_2", "rcp_1"]


def query_of(path: str) -> dict[str, str]:
    return dict(parse_qsl(urlsplit(path).query))


def test_lists_endpoint_deliveries_and_shows_attempts(relay: Service, shell: Shell) -> None:
    shell.run_json(
        "endpoints", "create", receiver_url(relay, "/status/400"), "--name", "backlog", "--type", "backlog.*"
    )
    receipts = [send_event(shell, "backlog.first"), send_event(shell, "backlog.second")]
    for receipt in receipts:
        shell.run("events", "show", receipt, "--watch")

    listed = shell.run_json("deliveries", "list", "--endpoint", "backlog")
    assert ids(listed) == receipts[::-1]
    assert shell.run_json("deliveries", "list", "--endpoint", "backlog", "--status", "dead", "--limit", "5") == listed
    assert shell.run_json("deliveries", "list", "--endpoint", "backlog", "--status", "delivered") == []
    one = shell.run_json("deliveries", "show", listed[0]["id"])
    assert [each["status_code"] for each in one["attempts"]] == [400]

    shown = run_on_terminal(shell, "deliveries", "list", "--endpoint", "backlog")
    event = r"backlog\.second +evt_\S+"
    assert re.search(rf"{listed[0]['id']} +{receipts[1]} +{event} +dead +(?:- +)?1 +(?:- +)*permanent_failure", shown)
    shown = run_on_terminal(shell, "deliveries", "show", listed[0]["id"])
    assert re.search(r" 1 +0 +permanent.* 400 ", shown)


def test_deferral_is_not_shown_as_an_attempt(offline: Shell) -> None:
    plain = {
        "at": "2026-01-31T09:05:00Z", "generation": 0, "status_code": None, "error_class": None, "snippet": None,
        "deferred_for_ms": None, "total_ms": None,
    }  # fmt: skip
    attempts = [
        {**plain, "attempt": 1, "outcome_class": "retryable", "reason": "500 (server_error)", "status_code": 500,
         "total_ms": 2.0},
        {**plain, "attempt": 1, "outcome_class": "deferred", "reason": "breaker", "deferred_for_ms": 30_250},
    ]  # fmt: skip
    delivery_id = "0198c0de-4b5e-7a3c-9f10-d2b4a6c8e0f1"
    one = {"id": delivery_id, "status": "pending", "state": "pending", "attempts": attempts}
    with scripted(without_tenants(lambda _: (200, one))) as api:
        offline.environment["RELAY_URL"] = api.url
        shown = run_on_terminal(offline, "deliveries", "show", delivery_id)
    assert re.search(r"Z +1 +0 +retryable: 500 \(server_error\) +500 +2\.0 +- *\r?$", shown, re.MULTILINE)
    assert re.search(r"Z +- +0 +deferred: circuit breaker +- +- +30\.2 s *\r?$", shown, re.MULTILINE)


@pytest.mark.parametrize("is_omitted", [False, True])
def test_delivery_says_that_its_history_is_incomplete(offline: Shell, is_omitted: bool) -> None:
    one = {"id": "0198c0de-4b5e-7a3c-9f10-d2b4a6c8e0f1", "status": "pending", "state": "pending", "attempts": []}
    with scripted(without_tenants(lambda _: (200, one | {"history_omitted": is_omitted}))) as api:
        offline.environment["RELAY_URL"] = api.url
        shown = run_on_terminal(offline, "deliveries", "show", one["id"])
    assert (HISTORY_OMITTED in " ".join(shown.split())) is is_omitted


def test_delivery_names_its_endpoint_and_stage(offline):
    delivery_id = "0198c0de-4b5e-7a3c-9f10-d2b4a6c8e0f1"
    one = {
        "id": delivery_id,
        "consumer": "ledger",
        "status": "dead",
        "state": "dead",
        "boundary": "B3",
        "test": False,
        "attempts": [],
    }
    with scripted(without_tenants(lambda _: (200, one))) as api:
        offline.environment["RELAY_URL"] = api.url
        shown = " ".join(run_on_terminal(offline, "deliveries", "show", delivery_id).split())
    assert "endpoint ledger state dead stage B3 Sent test false" in shown


def test_terminal_shows_one_line_per_receipt(shell: Shell) -> None:
    receipt = send_event(shell, "seen.as-line")
    shown = run_on_terminal(shell, "events", "list", "--type", "seen.as-line")
    assert re.search(rf"Z +{receipt} +seen\.as-line +evt_\S+ +Dead: no endpoint", shown)
    assert len(run_on_terminal(shell, "events", "list", "--type", "seen.never").splitlines()) == 1


def test_watch_long_polls_and_retries_when_overloaded(offline: Shell) -> None:
    receipt_id = "rcp_" + "1" * 32
    opened = {
        "receipt_id": receipt_id, "type": "a.b", "state": "open", "outcome": None, "reason": None, "timeline": [],
        "deliveries": [{"status": "pending", "state": "pending", "waiting_for": None}],
    }  # fmt: skip
    delivered = {"status": "acked", "state": "delivered", "waiting_for": None}
    responses = [
        (200, opened),
        (200, opened),
        (503, {"code": "overloaded", "title": "Too many wait"}),
        (200, opened),
        (200, {**opened, "state": "closed", "outcome": "delivered", "deliveries": [delivered]}),
    ]
    with scripted(without_tenants(lambda _: responses.pop(0))) as api:
        offline.environment["RELAY_URL"] = api.url
        assert offline.run_json("events", "show", receipt_id, "--watch")["outcome"] == "delivered"
    assert [call.path.partition("?")[0].removeprefix(f"/v1/receipts/{receipt_id}") for call in api.calls[1:]] == [
        "", "/wait", "/wait", "", "/wait",
    ]  # fmt: skip


def test_endpoint_list_shows_open_circuit_breaker(offline: Shell) -> None:
    endpoint = {"id": "ep_1", "name": "erp", "url": "http://erp.test/", "event_types": ["*"], "state": "active"}
    endpoint |= {"closed_by": "breaker", "failing_since": "2026-11-30T09:00:00Z"}
    page = {"data": [endpoint], "next_cursor": None}
    with scripted(without_tenants(lambda _: (200, page))) as api:
        offline.environment["RELAY_URL"] = api.url
        shown = run_on_terminal(offline, "endpoints", "list")
    assert "breaker" in shown
    assert "active" not in shown


def test_delivery_list_shows_a_manual_ack(relay: Service, shell: Shell) -> None:
    url = receiver_url(relay, "/ok")
    shell.run_json("endpoints", "create", url, "--name", "by-hand", "--type", "acked.*", "--delay", "1h")
    receipt = send_event(shell, "acked.first")
    ack = {"consumer": "by-hand", "manual": True}
    httpx.post(f"{relay.url}/v1/receipts/{receipt}/acks", json=ack, trust_env=False).raise_for_status()

    assert re.search(r"delivered +manual", run_on_terminal(shell, "deliveries", "list", "--endpoint", "by-hand"))
