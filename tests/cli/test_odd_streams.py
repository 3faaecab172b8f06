"""Tests that run every API command with unusual streams and text.

The exit code reports whether the operation succeeded. Unusual text from the server is escaped, and a broken pipe is not
an error.
"""

from __future__ import annotations

import errno
import json
import os
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from scripts.docs.cli_reference import commands
from tests.cli.conftest import EXAMPLE_KEY, Shell, on_a_terminal, only_line
from tests.cli.scripted_api import Answer, Call, ScriptedApi, scripted
from tests.cli.test_streams import ASCII, ODD
from tests.support.installation import RELAY, START_SECONDS

RECEIPT_ID = "rcp_" + "1" * 32
ENDPOINT_ID = "ep_" + "2" * 32
KEY_ID = "key_" + "3" * 32
SOURCE_ID = "src_" + "4" * 32
TENANT_ID = "acct_odd"
DELIVERY_ID = "0198c0de-4b5e-7a3c-9f10-d2b4a6c8e0f1"
AT = "2026-01-31T09:05:00.120Z"

DELIVERY = {
    "id": DELIVERY_ID,
    "receipt_id": RECEIPT_ID,
    "endpoint_id": ENDPOINT_ID,
    "consumer": ODD,
    "status": "dead",
    "attempts": 1,
    "generation": 0,
    "acked_at": None,
    "next_attempt_at": None,
    "waiting_for": None,
    "reason": "permanent_failure",
    "boundary": "B3",
    "last_error": ODD,
    "redriven_at": None,
    "discarded_at": None,
    "endpoint_state": "active",
}
ATTEMPT = {
    "attempt": 1,
    "generation": 0,
    "at": AT,
    "outcome_class": "permanent",
    "reason": None,
    "deferred_for_ms": None,
    "status_code": 400,
    "error_class": None,
    "snippet": ODD,
    "wait_ms": 0.1,
    "connect_ms": None,
    "send_ms": None,
    "first_byte_ms": None,
    "total_ms": 1.5,
}
RECEIPT = {
    "receipt_id": RECEIPT_ID,
    "event_id": ODD,
    "type": ODD,
    "received_at": AT,
    "state": "closed",
    "outcome": "closed_incomplete",
    "reason": None,
    "deliveries": [DELIVERY],
    "delivery_count": 1,
    "discarded": 1,
    "timeline": [{"boundary": "B1", "what": "checked", "at_ms": 0.1, "consumer": ODD}],
}
ENDPOINT = {
    "id": ENDPOINT_ID,
    "name": ODD,
    "url": f"https://example.com/{ODD}",
    "event_types": ["*"],
    "state": "active",
    "headers": {"X-Odd": ODD},
    "closed_by": None,
    "opens_at": None,
    "previous_secret_expires_at": None,
}
LETTER = {
    "receipt_id": RECEIPT_ID,
    "delivery_id": DELIVERY_ID,
    "consumer": ODD,
    "type": ODD,
    "reason": "permanent_failure",
    "attempts": 1,
    "last_error": ODD,
    "dead_at": AT,
}
REDRIVEN = {"id": DELIVERY_ID, "endpoint_id": ENDPOINT_ID, "consumer": ODD, "generation": 1}

KEY = {"id": KEY_ID, "tenant": TENANT_ID, "name": ODD, "scopes": ["read"], "source": ODD, "created_at": AT}
SOURCE = {
    "id": SOURCE_ID,
    "tenant": TENANT_ID,
    "name": ODD,
    "auth": ["hmac"],
    "certificate_subject": ODD,
    "previous_secret_expires_at": None,
}
TENANT = {"id": TENANT_ID, "name": ODD, "strict_schemas": False, "created_at": AT}
SCHEMA = {"name": "invoice.paid/v3", "type": "invoice.paid", "version": "v3", "created_at": AT, "digest": ODD}

ANSWERS = {
    "POST /v1/events": {"receipt_id": RECEIPT_ID, "deliveries": [{"consumer": ODD}]},
    "POST /v1/events/batch": {"data": [{"receipt_id": RECEIPT_ID, "deliveries": [{"consumer": ODD}]}]},
    "POST /v1/endpoints": {**ENDPOINT, "secret": ODD},
    f"PATCH /v1/endpoints/{ENDPOINT_ID}": ENDPOINT,
    f"DELETE /v1/endpoints/{ENDPOINT_ID}": None,
    f"POST /v1/endpoints/{ENDPOINT_ID}/resume": ENDPOINT,
    "GET /v1/keys": {"data": [KEY], "next_cursor": None},
    "POST /v1/keys": {**KEY, "secret": "rk_x"},
    f"DELETE /v1/keys/{KEY_ID}": None,
    "GET /v1/sources": {"data": [SOURCE], "next_cursor": None},
    "POST /v1/sources": {**SOURCE, "secret": ODD},
    f"PATCH /v1/sources/{SOURCE_ID}": SOURCE,
    f"DELETE /v1/sources/{SOURCE_ID}": None,
    f"POST /v1/sources/{SOURCE_ID}/rotate": {"id": SOURCE_ID, "secret": ODD, "previous_secret_expires_at": AT},
    "POST /v1/tenants": TENANT,
    f"PATCH /v1/tenants/{TENANT_ID}": TENANT,
    f"DELETE /v1/tenants/{TENANT_ID}": None,
    "GET /v1/schemas": {"data": [SCHEMA], "next_cursor": None},
    "PUT /v1/schemas/invoice.paid/v3": SCHEMA,
    f"GET /v1/receipts/{RECEIPT_ID}": RECEIPT,
    "GET /v1/receipts": {"data": [RECEIPT], "next_cursor": None},
    f"POST /v1/receipts/{RECEIPT_ID}/redrive": {"receipt_id": RECEIPT_ID, "redriven": [REDRIVEN]},
    "GET /v1/endpoints": {"data": [ENDPOINT], "next_cursor": None},
    f"GET /v1/endpoints/{ENDPOINT_ID}": ENDPOINT,
    f"GET /v1/endpoints/{ENDPOINT_ID}/deliveries": {"data": [DELIVERY], "next_cursor": None},
    f"POST /v1/endpoints/{ENDPOINT_ID}/rotate-secret": {
        "id": ENDPOINT_ID,
        "secret": "whsec_x",
        "previous_secret_expires_at": AT,
    },
    f"POST /v1/endpoints/{ENDPOINT_ID}/pause": ENDPOINT,
    f"POST /v1/endpoints/{ENDPOINT_ID}/test": {"receipt_id": RECEIPT_ID, "deliveries": []},
    f"GET /v1/deliveries/{DELIVERY_ID}": {**DELIVERY, "attempts": [ATTEMPT]},
    f"POST /v1/deliveries/{DELIVERY_ID}/redrive": {**DELIVERY, "generation": 1},
    "GET /v1/dead-letters": {"data": [LETTER], "next_cursor": None},
    "POST /v1/dead-letters/redrive": {"dry_run": False, "count": 2, "more": False},
    "POST /v1/dead-letters/discard": {"dry_run": False, "count": 2, "more": False},
}

SHOWING = [
    f"receipt {RECEIPT_ID}",
    f"receipt {RECEIPT_ID} --watch",
    "receipt --state closed",
    "endpoints list",
    f"endpoints show {ENDPOINT_ID}",
    f"deliveries {ENDPOINT_ID}",
    f"deliveries {DELIVERY_ID}",
    "dlq list",
    "dlq redrive --dry-run",
]
DOING = [
    "send invoice.paid {folder}/schema.json",
    "send --batch {folder}/events.jsonl",
    "endpoints add https://example.com/hooks",
    f"endpoints change {ENDPOINT_ID} --rate 50",
    f"endpoints pause {ENDPOINT_ID}",
    f"endpoints remove {ENDPOINT_ID} --yes",
    f"endpoints resume {ENDPOINT_ID}",
    f"endpoints rotate-secret {ENDPOINT_ID}",
    f"endpoints test {ENDPOINT_ID}",
    "keys create shop --scope read",
    f"keys revoke {KEY_ID} --yes",
    "sources create billing --auth hmac",
    f"sources change {SOURCE_ID} --auth hmac",
    f"sources remove {SOURCE_ID} --yes",
    f"sources rotate {SOURCE_ID}",
    "tenants create Acme --strict-schemas",
    f"tenants change {TENANT_ID} --strict-schemas",
    f"tenants remove {TENANT_ID} --yes",
    "schemas put invoice.paid/v3 {folder}/schema.json",
    f"redrive {RECEIPT_ID}",
    f"redrive {DELIVERY_ID}",
    "dlq redrive --yes",
    "dlq discard --yes",
]
AT_HOME = ["migrate", "keys create --local", "keys reencrypt", "secret-key --add"]
"""Commands that make changes without a running Relay."""

CHANGES_NOTHING = {
    *("audit", "config", "deliveries", "doctor", "endpoints list", "endpoints show", "keys list", "receipt", "verify"),
    *("schemas list", "schemas show", "sources list", "tenants list", "top", "dlq list"),
}
RUNS = {"up", "gateway", "dispatcher", "testkit"}

DISK_FULL = os.strerror(errno.ENOSPC)

QUIET: Any = {"stdin": subprocess.DEVNULL, "capture_output": True}
"""Keeps a subprocess from reading the test runner's stdin."""

each_command = pytest.mark.parametrize("command", [*SHOWING, *DOING], indirect=True)


@pytest.fixture
def command(request: pytest.FixtureRequest, tmp_path: Path) -> str:
    """Create the files that the command line refers to, and return the command line."""
    (tmp_path / "events.jsonl").write_text('{"type": "invoice.paid", "payload": {}}\n')
    (tmp_path / "schema.json").write_text("{}")
    return str(request.param).format(folder=tmp_path)


def test_every_command_that_changes_something_is_among_these() -> None:
    """Add each new command to one of the lists above."""
    every = {" ".join(context.command_path.split()[1:]) for context, _ in commands()}
    done = {name for name in every for line in (*DOING, *AT_HOME) if f"{line} ".startswith(f"{name} ")}
    measures = {name for name in every if name.startswith("loadtest ")}
    assert every == done | CHANGES_NOTHING | RUNS | measures
    assert not done & CHANGES_NOTHING


@pytest.fixture
def api(lonely: Shell) -> Iterator[ScriptedApi]:
    """Provide a fake API whose text fields contain non-ASCII and control characters."""

    def answer(call: Call) -> Answer:
        return 200, ANSWERS[f"{call.method} {call.path.partition('?')[0]}"]

    with scripted(answer) as odd:
        lonely.environment |= {**ASCII, "RELAY_URL": odd.url}
        yield odd


@each_command
def test_in_an_ascii_locale_the_output_is_json_in_ascii(api: ScriptedApi, lonely: Shell, command: str) -> None:
    assert lonely.document(*command.split())


@each_command
def test_on_an_ascii_terminal_odd_text_is_escaped(api: ScriptedApi, lonely: Shell, command: str) -> None:
    shown = on_a_terminal(lonely, *command.split(), columns=80)
    assert "Traceback" not in shown
    assert shown.isascii()
    assert not set(shown) & {"\x1b", "\x07"} - ({"\x1b"} if "\x1b[?25" in shown else set())


@each_command
def test_a_reader_who_leaves_early_is_no_fault(api: ScriptedApi, lonely: Shell, command: str) -> None:
    reading, writing = os.pipe()
    os.close(reading)
    with os.fdopen(writing, "wb") as pipe:
        gone = lonely.run(*command.split(), stdout=pipe)
    assert (gone.returncode, gone.stderr) == (0, b"")


@pytest.mark.requires_tool("bash")
@pytest.mark.slow
def test_piping_into_head_succeeds(api: ScriptedApi, lonely: Shell) -> None:
    words = ["bash", "-c", 'set -o pipefail; "$0" endpoints list | head -1', str(RELAY)]
    done = subprocess.run(words, env=lonely.environment, timeout=START_SECONDS, check=False, **QUIET)
    assert (done.returncode, done.stderr) == (0, b"")


@pytest.mark.parametrize("command", ["dlq list"])
@pytest.mark.slow
def test_a_closed_stdout_is_no_fault(api: ScriptedApi, lonely: Shell, command: str) -> None:
    words = ["sh", "-c", f'exec "$0" {command} >&-', str(RELAY)]
    done = subprocess.run(words, env=lonely.environment, timeout=START_SECONDS, check=False, **QUIET)
    assert (done.returncode, done.stderr) == (0, b"")


def test_whoever_is_started_has_the_descriptors_that_were_closed() -> None:
    """Otherwise, the workers of `relay up` exit silently when its stderr is closed."""
    child = "import os; [os.fstat(each) for each in range(3)]"
    code = (
        "import subprocess, sys\nfrom relay.cli.output.streams import prepared_streams\n"
        f"with prepared_streams():\n    sys.exit(subprocess.run([sys.executable, '-c', {child!r}]).returncode)"
    )
    words = ["sh", "-c", 'exec "$0" -c "$1" <&- >&- 2>&-', sys.executable, code]
    assert subprocess.run(words, timeout=START_SECONDS, check=False).returncode == 0


@pytest.mark.parametrize("command", DOING, indirect=True)
def test_a_deed_whose_description_cannot_be_written_is_done(api: ScriptedApi, lonely: Shell, command: str) -> None:
    with Path("/dev/full").open("wb") as full:
        done = lonely.run(*command.split(), stdout=full)
    assert done.returncode == 0
    assert DISK_FULL in only_line(done.stderr)


@pytest.mark.parametrize("line", AT_HOME)
def test_a_deed_at_home_whose_description_cannot_be_written_is_done(
    lonely: Shell, database_dsn: str, tmp_path: Path, line: str
) -> None:
    """These commands change a database or a key file without a running Relay."""
    keys = tmp_path / "secret-keys"
    keys.touch(0o600)
    keys.write_text(f"{EXAMPLE_KEY}\n")
    home = {"RELAY_DATA_DIR": str(tmp_path)}
    there = {"DATABASE_URL": database_dsn, "RELAY_SECRET_KEYS": EXAMPLE_KEY}
    with Path("/dev/full").open("wb") as full:
        done = lonely.run(
            *line.split(), stdout=full, environment={**ASCII, **(home if line.startswith("secret-key") else there)}
        )
    assert done.returncode == 0, done.stderr
    assert DISK_FULL in done.stderr.decode().splitlines()[-1]


@pytest.mark.parametrize("command", SHOWING)
def test_what_only_shows_fails_where_it_cannot_show(api: ScriptedApi, lonely: Shell, command: str) -> None:
    with Path("/dev/full").open("wb") as full:
        done = lonely.run(*command.split(), stdout=full)
    assert done.returncode == 1
    assert DISK_FULL in only_line(done.stderr)


def test_a_deed_that_is_refused_is_not_done_whatever_the_output(api: ScriptedApi, lonely: Shell) -> None:
    api.answer = lambda _: (409, {"code": "not_redrivable", "detail": ODD})
    with Path("/dev/full").open("wb") as full:
        done = lonely.run("redrive", DELIVERY_ID, stdout=full)
    assert done.returncode == 1
    assert only_line(done.stderr).endswith("(not_redrivable)")
    assert done.stderr.isascii()


def test_odd_text_comes_back_from_json_as_it_was(api: ScriptedApi, lonely: Shell) -> None:
    assert json.loads(lonely.run("dlq", "list").stdout)[0]["last_error"] == ODD
