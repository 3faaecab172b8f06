"""Tests for how `relay send` reads its payload."""

import json
import os
import re
import subprocess
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

import httpx
import pytest

from relay.gateway.ingest.append.problems import UNAVAILABLE
from tests.cli.conftest import Shell, only_line, run_on_terminal
from tests.cli.scripted_api import scripted
from tests.support.installation import NO_CA_CONTEXT, RELAY, START_SECONDS, Service

PAYLOAD = b'{"amount":12}'


def payload_of(relay: Service, accepted: Any) -> bytes:
    return httpx.get(
        f"{relay.url}/v1/receipts/{accepted['receipt_id']}/payload", trust_env=False, verify=NO_CA_CONTEXT
    ).content


@pytest.mark.parametrize(("piped", "sent"), [(PAYLOAD, PAYLOAD), (b"", b"{}")], ids=["something", "nothing"])
def test_piped_stdin_is_the_default_payload(relay: Service, shell: Shell, piped: bytes, sent: bytes) -> None:
    reading, writing = os.pipe()
    os.write(writing, piped)
    os.close(writing)
    with os.fdopen(reading, "rb") as pipe:
        assert payload_of(relay, json.loads(shell.run("send", "piped.in", stdin=pipe).stdout)) == sent


@pytest.mark.parametrize(("held", "sent"), [(PAYLOAD, PAYLOAD), (b"", b"{}")], ids=["something", "nothing"])
def test_redirected_file_is_the_payload(relay: Service, shell: Shell, tmp_path: Path, held: bytes, sent: bytes) -> None:
    (tmp_path / "event").write_bytes(held)
    with (tmp_path / "event").open("rb") as stdin:
        done = shell.run("send", "redirected.in", stdin=stdin)
    assert payload_of(relay, json.loads(done.stdout)) == sent


def test_stdin_is_ignored_for_device_or_named_file(relay: Service, shell: Shell, tmp_path: Path) -> None:
    with Path(os.devnull).open("rb") as null:
        done = shell.run("send", "null.in", stdin=null)
    assert payload_of(relay, json.loads(done.stdout)) == b"{}"

    (tmp_path / "event.json").write_bytes(PAYLOAD)
    accepted = shell.run_json("send", "named.in", str(tmp_path / "event.json"), stdin=b"something else")
    assert payload_of(relay, accepted) == PAYLOAD


@pytest.mark.parametrize(
    ("args", "stdin", "warnings"),
    [
        *(((), data, 1) for data in (b"", b"\n", b"cus_2\ncus_3\n", b"2\n", b"null\n", b"{}\n{}\n", b'"{}"')),
        *(((), data, 0) for data in (None, PAYLOAD, b"[]", b"[1]")),
        (("-",), b"", 1),
        (("-",), b"\n", 1),
        (("-",), b"cus_2\n", 0),
        (("-",), b'"[1]"', 1),
        (("-",), b'"[INFO] started"', 0),
        (("--content-type", "text/csv"), b"", 1),
        (("--content-type", "text/csv"), b"a,b", 0),
        (("--content-type", "application/json"), b"cus_2\n", 1),
    ],
)
def test_unintended_input_is_sent_with_a_warning(shell, args, stdin, warnings):
    done = shell.run("send", "stray.in", *args, stdin=stdin)
    assert done.stderr.count(b"Warning") == warnings
    assert done.returncode == 0 or "application/json" in args


def test_rest_of_a_loops_file_gets_a_warning(shell, tmp_path):
    (tmp_path / "lines").write_bytes(b"{}\n{}\n")
    with (tmp_path / "lines").open("rb", buffering=0) as stdin:
        stdin.readline()
        done = shell.run("send", "stray.in", stdin=stdin)
    assert (done.returncode, done.stderr.count(b"Warning")) == (0, 1)


@pytest.mark.parametrize(
    "command",
    [
        "send --batch -",
        "apply -",
        "endpoints create http://127.0.0.1:1/ --name empty --transformation-file -",
        "endpoints create http://127.0.0.1:1/ --name empty --variables-file -",
        "endpoints create http://127.0.0.1:1/ --name empty --filter-file -",
        "endpoints create http://127.0.0.1:1/ --name empty --secret-file -",
    ],
)
def test_no_command_takes_an_empty_pipe_silently(shell, command):
    done = shell.run(*command.split(), stdin=b"")
    assert done.returncode or b"Warning" in done.stderr
    assert b"No such" not in done.stderr


def test_terminal_stdin_is_not_waited_for(shell: Shell) -> None:
    assert re.search(r"rcp_[0-9a-f]{32}", run_on_terminal(shell, "send", "typed.in"))


@contextmanager
def idle_pipe() -> Iterator[tuple[int, int]]:
    reading, writing = os.pipe()
    try:
        yield reading, writing
    finally:
        os.close(reading)


def test_idle_pipe_prints_notice_and_is_then_read(relay: Service, shell: Shell) -> None:
    with idle_pipe() as (reading, writing):
        process = subprocess.Popen(
            [str(RELAY), "send", "late.in"],
            stdin=reading,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            env=shell.environment,
        )
        assert process.stderr is not None
        kill = threading.Timer(START_SECONDS, process.kill)
        kill.start()
        notice = process.stderr.readline()
        os.write(writing, PAYLOAD)
        os.close(writing)
        out, _ = process.communicate()
        kill.cancel()
    assert "stdin" in only_line(notice)
    assert payload_of(relay, json.loads(out)) == PAYLOAD


def test_unreadable_stdin_is_a_usage_error(offline: Shell, tmp_path: Path) -> None:
    with (tmp_path / "file").open("wb") as write_only:
        done = offline.run("send", "unreadable.in", stdin=write_only)
    assert done.returncode == 2
    assert re.search(r"stdin.*Bad file descriptor", only_line(done.stderr))


@pytest.mark.parametrize("payload", [b'{"s":"x\\ud83d"}', b'{"\\ud800":1}', b'{"s":"\\udc00\\ud800"}'])
def test_lone_surrogate_is_sent_and_receipt_is_shown(relay: Service, shell: Shell, payload: bytes) -> None:
    accepted = shell.run_json("send", "half.pair", stdin=payload)
    assert payload_of(relay, accepted) == payload
    assert "half.pair" in run_on_terminal(shell, "events", "show", accepted["receipt_id"])


def test_lone_surrogate_is_allowed_in_batch_payload_but_not_event_id(relay: Service, shell: Shell) -> None:
    """An event ID may contain only visible ASCII characters."""
    payload = b'{"s":"x\\ud83d"}'
    sent = shell.run_json("send", "--batch", "-", stdin=b'{"type":"half.pair","payload":%b}' % payload)
    assert payload_of(relay, sent["data"][0]) == payload
    done = shell.run("send", "--batch", "-", stdin=b'{"type":"half.pair","event_id":"\\ud800","payload":1}')
    assert (done.returncode, "(malformed)" in only_line(done.stderr)) == (1, True)


def test_retry_advice_depends_on_key_option(offline: Shell) -> None:
    problem = {"code": "database_unavailable", "detail": UNAVAILABLE.detail}
    with scripted(lambda _: (503, problem)) as api:
        offline.environment["RELAY_URL"] = api.url
        errors = {only_line(offline.run("send", "a", *given).stderr) for given in ((), ("--key", "a"))}
    assert len(errors) == 2
    for error in errors:
        assert ("--key" in error, "database_unavailable" in error, "Idempotency-Key" in error) == (True, True, False)


def test_deliver_at_takes_a_duration(relay: Service, shell: Shell) -> None:
    shell.run_json("endpoints", "create", "http://127.0.0.1:9/", "--type", "later.on", "--name", "later")
    before = datetime.now(UTC) - timedelta(milliseconds=1)  # The API truncates times to milliseconds.
    accepted = shell.run_json("send", "later.on", "--deliver-at", "2h")
    shown = shell.run_json("events", "show", accepted["receipt_id"])
    due = {datetime.fromisoformat(each["next_attempt_at"]) for each in shown["deliveries"]}
    assert before <= min(due) - timedelta(hours=2) <= datetime.now(UTC)


@pytest.mark.parametrize("time", ["2026-12-01", "2026-12-01T09:00:00", "8d"])
def test_invalid_deliver_at_is_a_usage_error(shell: Shell, time: str) -> None:
    assert shell.run("send", "later.on", "--deliver-at", time).returncode == 2


def test_channels_reach_the_receipt(relay: Service, shell: Shell) -> None:
    receipt = shell.run_json("send", "a", "--channel", "shape-1", "--channel", "shape-2")["receipt_id"]
    assert shell.run_json("events", "show", receipt)["channels"] == ["shape-1", "shape-2"]
    assert b"shape-2" in shell.run("events", "show", receipt).stdout
    assert shell.run("send", "a", "--channel", "not one").returncode == 2
