"""Tests for the commands that call a running Relay."""

import json
import re
import shlex
from collections.abc import Sequence
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

import httpx
import pytest

from relay.cli.commands.resources import redrive
from tests.cli.commands.resources.receiver import receiver_url
from tests.cli.conftest import CATALOGED_TYPE, Shell, only_line, run_on_terminal
from tests.support.installation import LOOPBACK, NO_CA_CONTEXT, START_SECONDS, Service, eventually
from tests.support.messages import numbers


def received_requests(relay: Service, path: str) -> list[dict[str, Any]]:
    response = httpx.get(
        f"{relay.started['receiver']}/received", params={"path": path}, trust_env=False, verify=NO_CA_CONTEXT
    )
    return list(response.json()["data"])


@pytest.mark.parametrize(
    ("payload", "content_type"),
    [
        (b'{"amount": 1e400, "amount": 2}', "application/json"),
        (b"\x00\xff no JSON", "application/octet-stream"),
        (b"[" * 100_000, "application/octet-stream"),
    ],
    ids=["json", "bytes", "too deep for JSON"],
)
def test_payload_arrives_byte_for_byte(
    relay: Service, shell: Shell, payload: bytes, content_type: str, request: pytest.FixtureRequest
) -> None:
    event_type = f"bytes.{request.node.callspec.id.replace(' ', '-')}"
    path = f"/ok/{event_type}"
    shell.run_json("endpoints", "create", receiver_url(relay, f"{path}?body=1"), "--type", event_type)
    accepted = shell.run_json("send", event_type, "-", stdin=payload)
    assert shell.run_json("events", "show", accepted["receipt_id"], "--watch")["outcome"] == "delivered"

    (delivery,) = received_requests(relay, path)
    body = httpx.get(
        f"{relay.started['receiver']}/received/{delivery['delivery_id']}/body", trust_env=False, verify=NO_CA_CONTEXT
    )
    assert body.content == payload
    assert dict(delivery["headers"])["content-type"] == content_type


def test_resending_file_with_same_key_is_a_replay(shell: Shell, tmp_path: Path) -> None:
    (tmp_path / "event.json").write_text('{"amount": 12}')
    words = ("send", "sent.twice", str(tmp_path / "event.json"), "--key", "invoice-4711")
    first = shell.run_json(*words)
    assert shell.run_json(*words) == first
    assert first["event_id"] == "invoice-4711"
    replayed = run_on_terminal(shell, *words)
    fresh = run_on_terminal(shell, *words[:-1], "invoice-4712")
    assert first["receipt_id"] in replayed
    assert re.sub(r"rcp_\w+", "", replayed) != re.sub(r"rcp_\w+", "", fresh)


def test_endpoint_lifecycle_by_name(relay: Service, shell: Shell) -> None:
    url = receiver_url(relay, "/ok/lives")
    words = ("--name", "lives", "--type", "lives.*", "--rate", "50", "--header", "X-Team: billing")
    created = shell.run_json("endpoints", "create", url, *words)
    assert created["secret"].startswith("whsec_")
    assert (created["event_types"], created["rate_per_second"], created["headers"]) == (
        ["lives.*"],
        50,
        {"X-Team": "billing"},
    )

    shown = shell.run_json("endpoints", "show", "lives")
    assert shown["id"] == created["id"]
    assert "secret" not in shown
    assert shell.run_json("endpoints", "pause", "lives")["state"] == "paused"
    assert shell.run_json("endpoints", "resume", created["id"])["state"] == "active"
    assert shell.run_json("endpoints", "rotate-secret", "lives")["secret"] != created["secret"]
    assert "lives" in [each["name"] for each in shell.run_json("endpoints", "list")]
    assert shell.run_json("endpoints", "delete", "lives", "--yes") == {"id": created["id"], "removed": True}
    gone = shell.run("endpoints", "show", "lives")
    assert (gone.returncode, "lives" in only_line(gone.stderr)) == (1, True)


def test_custom_secret_is_read_from_stdin_not_arguments(relay: Service, shell: Shell) -> None:
    url = receiver_url(relay, "/ok/own-secret")
    words = ("endpoints", "create", url, "--name", "own-secret", "--type", "own.secret", "--secret-file", "-")
    created = shell.run_json(*words, stdin=b"my-own-secret-of-some-length\n")
    assert created["secret"] == "***"
    assert "--secret " not in shell.run("endpoints", "create", "--help").stdout.decode()


def test_api_error_prints_its_code_and_exits_1(shell: Shell) -> None:
    done = shell.run("endpoints", "create", f"ftp://{LOOPBACK}/hooks")
    assert done.returncode == 1
    assert "(url_refused: scheme)" in only_line(done.stderr)


def test_multiple_field_errors_name_their_options(shell: Shell) -> None:
    done = shell.run("endpoints", "create", f"https://{LOOPBACK}:1", "--rate", "-1", "--burst", "0")
    assert done.returncode == 1
    assert re.search(r"--rate: .*--burst: ", only_line(done.stderr))


def test_unknown_receipt_exits_1(shell: Shell) -> None:
    done = shell.run("events", "show", "rcp_0198c0de4b5e7a3c9f10d2b4a6c8e0f1")
    assert done.returncode == 1
    assert "(not_found)" in only_line(done.stderr)


def test_watching_unrouted_event_suggests_adding_endpoint(shell: Shell) -> None:
    accepted = shell.run_json("send", "unmatched.event")
    done = shell.run("events", "show", accepted["receipt_id"], "--watch")
    assert done.returncode == 1
    assert "relay endpoints create" in only_line(done.stderr)
    assert json.loads(done.stdout)["reason"] == "no_route"


def test_watching_dead_letter_stops_and_suggests_redrive(relay: Service, shell: Shell) -> None:
    shell.run_json("endpoints", "create", receiver_url(relay, "/status/400"), "--type", "always.refused")
    accepted = shell.run_json("send", "always.refused")
    done = shell.run("events", "show", accepted["receipt_id"], "--watch")
    assert done.returncode == 1
    assert f"relay events resend {accepted['receipt_id']}" in only_line(done.stderr)
    assert json.loads(done.stdout)["state"] == "open"


def test_watching_discarded_event_exits_1(relay: Service, shell: Shell) -> None:
    shell.run_json("endpoints", "create", receiver_url(relay, "/status/400"), "--name", "drop", "--type", "is.dropped")
    receipt = shell.run_json("send", "is.dropped")["receipt_id"]
    shell.run("events", "show", receipt, "--watch")
    shell.run_json("dlq", "discard", "--endpoint", "drop", "--yes")
    done = shell.run("events", "show", receipt, "--watch")
    assert (done.returncode, json.loads(done.stdout)["outcome"]) == (1, "closed_incomplete")
    assert "discarded" in only_line(done.stderr)


def test_watching_canceled_event_exits_1(shell: Shell) -> None:
    tomorrow = (datetime.now(UTC) + timedelta(days=1)).isoformat()
    receipt = shell.run_json("send", "is.canceled", "--deliver-at", tomorrow)["receipt_id"]
    shell.run_json("events", "cancel", receipt, "--yes")
    done = shell.run("events", "show", receipt, "--watch")
    assert (done.returncode, json.loads(done.stdout)["state"]) == (1, "closed")
    assert "canceled" in only_line(done.stderr)


def test_watch_times_out(relay: Service, shell: Shell) -> None:
    shell.run_json("endpoints", "create", receiver_url(relay, "/hang"), "--name", "held-up", "--type", "held.up")
    accepted = shell.run_json("send", "held.up")
    done = shell.run("events", "show", accepted["receipt_id"], "--watch", "--timeout", "0.3")
    assert done.returncode == 1
    assert numbers(only_line(done.stderr)) == [0.3]


async def test_watch_prints_each_delivery_error_once(relay: Service, shell: Shell) -> None:
    shell.run_json(
        "endpoints", "create", receiver_url(relay, "/429?retry_after=600"), "--name", "busy", "--type", "is.busy"
    )
    receipt = shell.run_json("send", "is.busy")["receipt_id"]

    async def attempted():
        return shell.run_json("events", "show", receipt)["deliveries"][0]["last_error"]

    error = await eventually(attempted, START_SECONDS, "the first attempt is recorded")
    shown = shell.run("events", "show", receipt, "--watch", "--timeout", "2", "--text").stdout.decode()
    # Before the receipt ID, the error appears once while watching, despite the polls, and once in the final diagnosis.
    meanwhile, _, story = " ".join(shown.split()).partition(receipt)
    assert meanwhile.count(error) == 2
    assert error in story


def test_watching_paused_delivery_stops_and_suggests_resume(relay: Service, shell: Shell) -> None:
    shell.run_json("endpoints", "create", receiver_url(relay, "/ok/held"), "--name", "on hold", "--type", "on.hold")
    shell.run_json("endpoints", "pause", "on hold")
    accepted = shell.run_json("send", "on.hold")
    done = shell.run("events", "show", accepted["receipt_id"], "--watch")
    assert done.returncode == 1
    assert "relay endpoints resume 'on hold'" in only_line(done.stderr)


@pytest.mark.parametrize("name", ["-staging", "--json"])
def test_suggested_command_works_for_a_name_that_looks_like_an_option(relay: Service, shell: Shell, name: str) -> None:
    event_type = f"dashed.{name}"
    endpoint = shell.run_json(
        "endpoints", "create", receiver_url(relay, "/ok/dash"), f"--name={name}", "--type", event_type
    )
    shell.run_json("endpoints", "pause", endpoint["id"])
    receipt = shell.run_json("send", event_type)["receipt_id"]
    done = shell.run("events", "show", receipt, "--watch", "--tenant", "acct_default")
    (command,) = re.findall(r"`relay (endpoints resume .*?)`", only_line(done.stderr))
    assert shell.run(*shlex.split(command)).returncode == 0
    assert shell.run_json("endpoints", "show", endpoint["id"])["state"] == "active"


def test_test_event_and_redrive_warn_about_disabled_endpoint(relay: Service, shell: Shell) -> None:
    shell.run_json("endpoints", "create", receiver_url(relay, "/status/410"), "--name", "went", "--type", "went.away")
    receipt = shell.run_json("send", "went.away")["receipt_id"]
    (delivery,) = json.loads(shell.run("events", "show", receipt, "--watch").stdout)["deliveries"]
    for words in (("endpoints", "test", "went"), ("redrive", receipt), ("redrive", delivery["id"])):
        done = shell.run(*words)
        assert done.returncode == 0
        message = only_line(done.stderr)
        assert 410 in numbers(message)
        assert "relay endpoints resume went" in message


def skip_reason(status):
    (reason,) = [
        text for text, applies in redrive._SKIP_REASONS.items() if applies({"status": status, "state": status})
    ]
    return reason


def test_empty_redrive_explains_why(relay: Service, shell: Shell) -> None:
    def redrive_stderr(receipt: str, *words: str) -> str:
        done = shell.run("redrive", receipt, *words)
        assert (done.returncode, json.loads(done.stdout)["redriven"]) == (0, [])
        return done.stderr.decode()

    shell.run_json("endpoints", "create", receiver_url(relay, "/ok"), "--name", "taker", "--type", "why.acked")
    acked = shell.run_json("send", "why.acked")["receipt_id"]
    shell.run("events", "show", acked, "--watch")
    reason, hint = redrive_stderr(acked).splitlines()
    assert reason == f"relay: taker: {skip_reason('delivered')}"
    assert "delivery ID" in hint
    shell.run_json("endpoints", "create", receiver_url(relay, "/ok"), "--name", "bystander", "--type", "why.other")
    assert "bystander" in redrive_stderr(acked, "--consumer", "bystander")
    assert "why.unmatched" in redrive_stderr(shell.run_json("send", "why.unmatched")["receipt_id"])

    shell.run_json("endpoints", "create", receiver_url(relay, "/status/400"), "--name", "left", "--type", "why.removed")
    dead = shell.run_json("send", "why.removed")["receipt_id"]
    shell.run("events", "show", dead, "--watch")
    shell.run_json("endpoints", "delete", "left", "--yes")
    assert f"left: {skip_reason('dead')}" in redrive_stderr(dead)

    shell.run_json("endpoints", "create", receiver_url(relay, "/ok"), "--name", "rests", "--type", "why.paused")
    shell.run_json("endpoints", "pause", "rests")
    assert "relay endpoints resume rests" in redrive_stderr(shell.run_json("send", "why.paused")["receipt_id"])


def test_chat_token_is_never_printed(shell: Shell, tmp_path: Path) -> None:
    token = tmp_path / "token"
    token.write_text("110201543:AAHdqTcvCH1vGWJxfSeofSAs0K5PALDsaw\n")
    words = ("--name", "given", "--type", CATALOGED_TYPE, "--secret-file", str(token))
    for done in (
        shell.run("endpoints", "create", "telegram://42", *words),
        shell.run("endpoints", "rotate-secret", "given", "--secret-file", str(token)),
    ):
        assert done.returncode == 0
        assert json.loads(done.stdout)["secret"] == "***"
        assert only_line(done.stderr)
        assert b"AAHdqTcv" not in done.stdout + done.stderr


def test_field_errors_use_option_names(shell: Shell) -> None:
    output = only_line(shell.run("endpoints", "create", "telegram://42").stderr)
    assert output.startswith("--secret-file: ")
    shell.run_json("endpoints", "create", f"https://{LOOPBACK}:1/named", "--name", "named", "--type", "named.*")
    assert only_line(shell.run("endpoints", "update", "named", "--rate", "-1").stderr).startswith("--rate: ")


def test_change_updates_only_the_given_options(shell: Shell, tmp_path: Path) -> None:
    token = tmp_path / "token"
    token.write_text("Bearer abcdefgh\n")
    words = ("--name", "changed", "--type", "changed.*", "--header", "X-Team: billing", "--timeout", "4")
    created = shell.run_json(
        "endpoints", "create", f"https://{LOOPBACK}:1/a", *words, "--header-file", f"Authorization={token}",
        "--retry", "max_attempts=5", "--retry", "window_seconds=600",
    )  # fmt: skip
    assert created["retry"] == {"max_attempts": 5, "window_seconds": 600}
    assert created["headers"] == {"X-Team": "billing", "Authorization": "***"}

    changed = shell.run_json(
        "endpoints", "update", "changed", "--url", f"https://{LOOPBACK}:1/b", "--rate", "50", "--event-type", "b.*",
        "--header", "X-More: 1", "--remove-header", "x-team", "--reset", "retry",
    )  # fmt: skip
    expected = {
        "url": f"https://{LOOPBACK}:1/b", "rate_per_second": 50, "event_types": ["b.*"], "retry": None,
        "headers": {"Authorization": "***", "X-More": "1"}, "timeout_seconds": 4, "burst": created["burst"],
    }  # fmt: skip
    assert {name: changed[name] for name in expected} == expected
    assert shell.run_json("endpoints", "update", "changed", "--reset", "timeout")["timeout_seconds"] is None
    assert shell.run_json("endpoints", "update", "changed", "--preset", "patient")["retry"] == {"preset": "patient"}
    gone = shell.run("endpoints", "update", "changed", "--remove-header", "X-Team")
    assert (gone.returncode, "X-Team" in only_line(gone.stderr)) == (1, True)


def has_row(shown: str, columns: Sequence[str]) -> bool:
    return any(all(column in line for column in columns) for line in shown.splitlines())


def test_terminal_shows_tables_and_receipt_timeline(relay: Service, shell: Shell) -> None:
    shell.run_json("endpoints", "create", receiver_url(relay, "/ok/person"), "--name", "person", "--type", "person.*")
    accepted = shell.run_json("send", "person.saw")
    assert has_row(run_on_terminal(shell, "endpoints", "list"), ("id", "name", "url", "state"))

    shown = run_on_terminal(shell, "events", "show", accepted["receipt_id"], "--watch")
    assert re.findall(r"^ +(B\d) ", shown, re.MULTILINE)[0] == "B1"
    assert re.search(r"B4 Confirmed +acked +[\d.]+ ms +person", shown)
    assert has_row(shown, (accepted["receipt_id"], "closed", "delivered"))
    assert has_row(shown, ("B1 Accepted", "B2 Stored", "B3 Sent", "B4 Confirmed"))
    assert has_row(shown, ("person", "delivered", " 1 "))


def test_text_option_prints_receipt_timeline_to_pipe(relay: Service, shell: Shell) -> None:
    shell.run_json("endpoints", "create", receiver_url(relay, "/status/400"), "--name", "piped", "--type", "piped.*")
    accepted = shell.run_json("send", "piped.saw")
    shell.run("events", "show", accepted["receipt_id"], "--watch")
    shown = shell.run("events", "show", accepted["receipt_id"], "--text").stdout.decode()
    assert "\x1b" not in shown
    assert max(map(len, shown.splitlines())) <= 80
    assert f"relay events resend {accepted['receipt_id']} --endpoint piped" in " ".join(shown.split())
    assert re.search(r"^  x \+.* 1  400 .*permanent", shown, re.MULTILINE)


def test_json_option_overrides_text(shell: Shell) -> None:
    accepted = shell.run_json("send", "both.asked")
    assert shell.run_json("events", "show", accepted["receipt_id"], "--text", "--json")["type"] == "both.asked"


def test_json_option_works_on_terminal(shell: Shell) -> None:
    shown = json.loads(run_on_terminal(shell, "endpoints", "list", "--json"))
    document = shell.run_json("endpoints", "list")
    assert [each["id"] for each in shown] == [each["id"] for each in document]


def test_config_shows_origin_of_each_setting(offline: Shell) -> None:
    offline.environment["RELAY_WORKERS"] = "3"
    shown = run_on_terminal(offline, "admin", "config")
    assert re.search(r"RELAY_WORKERS +3 +environment", shown)


def test_migrate_finds_embedded_database_by_data_directory(relay: Service, shell: Shell) -> None:
    directory = str(relay.started["data_dir"])
    assert shell.run("migrate", environment={"RELAY_DATA_DIR": directory}).stdout == b'{\n  "applied": []\n}\n'
