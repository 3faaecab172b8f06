"""Tests for re-driving and discarding dead letters against a running Relay."""

import json
import re
import shlex

import httpx
import pytest

from tests.cli.commands.resources.receiver import receiver_url
from tests.cli.conftest import Shell, only_line, run_on_terminal
from tests.support.doc_blocks import block
from tests.support.installation import NO_CA_CONTEXT, Service
from tests.support.messages import numbers


def add_failing_endpoint(relay: Service, shell: Shell, name: str) -> str:
    """Add an endpoint that returns 400 for events of type `name`, and return its ID."""
    created = shell.run_json("endpoints", "create", receiver_url(relay, "/status/400"), "--name", name, "--type", name)
    return str(created["id"])


def fix_endpoint(relay: Service, endpoint: str) -> None:
    """Point the endpoint at a URL that accepts deliveries."""
    body = {"url": receiver_url(relay, "/ok/fixed")}
    httpx.patch(
        f"{relay.url}/v1/endpoints/{endpoint}", json=body, trust_env=False, verify=NO_CA_CONTEXT
    ).raise_for_status()


def send_dead_letter(shell: Shell, event_type: str) -> str:
    """Send an event, wait until it is a dead letter, and return its receipt ID."""
    receipt = str(shell.run_json("send", event_type)["receipt_id"])
    done = shell.run("events", "show", receipt, "--watch")
    assert f"`relay events resend {receipt}`" in only_line(done.stderr)
    return receipt


def test_suggested_redrive_closes_the_receipt(relay: Service, shell: Shell) -> None:
    endpoint = add_failing_endpoint(relay, shell, "advised")
    receipt = send_dead_letter(shell, "advised")
    fix_endpoint(relay, endpoint)
    response = shell.run_json("redrive", receipt)
    assert [(each["consumer"], each["generation"]) for each in response["redriven"]] == [("advised", 1)]
    assert shell.run_json("events", "show", receipt, "--watch")["outcome"] == "delivered_after_redrive"
    assert shell.run_json("redrive", receipt)["redriven"] == []


def test_redrive_routes_unrouted_event_again(relay: Service, shell: Shell) -> None:
    receipt = shell.run_json("send", "late.subscriber")["receipt_id"]
    shell.run_json("endpoints", "create", receiver_url(relay, "/ok"), "--name", "late", "--type", "late.subscriber")
    assert re.search(r"late +\d", run_on_terminal(shell, "redrive", receipt))
    assert shell.run_json("events", "show", receipt, "--watch")["outcome"] == "delivered_after_redrive"


def test_delivered_delivery_can_be_replayed(relay: Service, shell: Shell) -> None:
    shell.run_json("endpoints", "create", receiver_url(relay, "/ok"), "--name", "replayed", "--type", "replayed")
    receipt = shell.run_json("send", "replayed")["receipt_id"]
    (delivery,) = shell.run_json("events", "show", receipt, "--watch")["deliveries"]
    assert shell.run_json("redrive", delivery["id"])["generation"] == 1
    (again,) = shell.run_json("events", "show", receipt, "--watch")["deliveries"]
    assert (again["id"], again["generation"], again["status"]) == (delivery["id"], 1, "delivered")


def test_dead_letters_are_listed_counted_and_redriven(relay: Service, shell: Shell) -> None:
    endpoint = add_failing_endpoint(relay, shell, "counted")
    receipts = [send_dead_letter(shell, "counted") for _ in range(3)]
    only = ("--consumer", "counted")
    assert [each["receipt_id"] for each in shell.run_json("dlq", "list", *only)] == receipts[::-1]
    assert shell.run_json("dlq", "list", *only, "--reason", "exhausted") == []
    shown = run_on_terminal(shell, "dlq", "list", *only)
    assert re.search(rf"Z +{receipts[0]} +\S+ +counted +counted +permanent_failure +1", shown)

    assert shell.run_json("events", "resend", "--state", "dead", *only, "--dry-run")["count"] == 3
    fix_endpoint(relay, endpoint)
    assert shell.run_json("events", "resend", "--state", "dead", *only, "--limit", "1") == {
        "dry_run": False,
        "count": 1,
    }
    assert shell.run_json("events", "show", receipts[0], "--watch")["outcome"] == "delivered_after_redrive"
    assert shell.run_json("events", "resend", "--state", "dead", *only, "--since", "1h") == {
        "dry_run": False,
        "count": 2,
    }
    assert shell.run_json("events", "show", receipts[2], "--watch")["outcome"] == "delivered_after_redrive"
    assert shell.run_json("dlq", "list", *only) == []


def test_documented_resends_deliver_the_dead_letters(relay: Service, shell: Shell) -> None:
    endpoint = add_failing_endpoint(relay, shell, "crm")
    receipts = [send_dead_letter(shell, "crm") for _ in range(2)]
    fix_endpoint(relay, endpoint)
    example = block("docs/guides/recovery.md", "relay events list --state dead").text
    for line in example.replace("rcp_…", receipts[0]).splitlines():
        shell.run_json(*shlex.split(line)[1:])
    for receipt in receipts:
        assert shell.run_json("events", "show", receipt, "--watch")["outcome"] == "delivered_after_redrive"


def test_discard_removes_letters_and_closes_receipts(relay: Service, shell: Shell) -> None:
    add_failing_endpoint(relay, shell, "given-up")
    receipts = [send_dead_letter(shell, "given-up") for _ in range(2)]
    only = ("--consumer", "given-up")
    done = shell.run("dlq", "discard", *only)
    assert done.returncode == 2
    assert "--yes" in only_line(done.stderr)
    assert shell.run_json("dlq", "discard", *only, "--limit", "1") == {"dry_run": False, "count": 1}
    assert shell.run_json("dlq", "discard", *only, "--yes") == {"dry_run": False, "count": 1}
    assert shell.run_json("dlq", "list", *only) == []
    assert shell.run_json("events", "show", receipts[1])["outcome"] == "closed_incomplete"
    assert "discarded" in run_on_terminal(shell, "events", "show", receipts[0])


@pytest.mark.parametrize("command", [("events", "resend"), ("dlq", "discard")])
def test_bulk_change_asks_for_confirmation(relay: Service, shell: Shell, command: tuple[str, str]) -> None:
    name = f"asked-{command[1]}"
    add_failing_endpoint(relay, shell, name)
    for _ in range(2):
        send_dead_letter(shell, name)
    shown = run_on_terminal(shell, *command, "--endpoint", name, typed=b"n\n")
    assert numbers(shown.partition("[y/N]")[0]) == [2]
    assert len(shell.run_json("dlq", "list", "--consumer", name)) == 2
    shown = run_on_terminal(shell, *command, "--endpoint", name, typed=b"y\n")
    assert numbers(shown.partition("[y/N]")[2]) == [2]


def test_test_event_goes_only_to_its_endpoint(relay: Service, shell: Shell) -> None:
    shell.run_json("endpoints", "create", receiver_url(relay, "/ok"), "--name", "tested", "--type", "never.sent")
    shell.run_json("endpoints", "create", receiver_url(relay, "/ok"), "--name", "tested-not", "--type", "relay.test")
    accepted = shell.run_json("endpoints", "test", "tested")
    receipt = shell.run_json("events", "show", accepted["receipt_id"], "--watch")
    assert receipt["type"] == "relay.test"
    assert [each["consumer"] for each in receipt["deliveries"]] == ["tested"]
    assert (
        json.loads(shell.run("events", "list", "--type", "relay.test").stdout)[0]["receipt_id"]
        == accepted["receipt_id"]
    )


@pytest.mark.parametrize(
    ("words", "says"),
    [
        (("redrive", "0198c0de-4b5e-7a3c-9f10-d2b4a6c8e0f1", "--consumer", "ledger"), "--consumer"),
        (("events", "resend", "--state", "dead", "--reason", "bored"), "'bored' is not one of 'exhausted'"),
        (("dlq", "discard", "--limit", "0"), "0 is not in the range"),
    ],
    ids=lambda case: " ".join(case) if isinstance(case, tuple) else "",
)
def test_invalid_options_are_usage_errors(offline: Shell, words: tuple[str, ...], says: str) -> None:
    done = offline.run(*words)
    assert done.returncode == 2
    assert says in only_line(done.stderr)


def test_unknown_id_returns_not_found(shell: Shell) -> None:
    for words in (("redrive", "rcp_" + "0" * 32), ("redrive", "0198c0de-4b5e-7a3c-9f10-d2b4a6c8e0f1")):
        done = shell.run(*words)
        assert done.returncode == 1
        assert "(not_found)" in only_line(done.stderr)
