"""Tests that run every API command with unusual streams and text.

The exit code reports whether the operation succeeded. Unusual text from the server is escaped, and a broken pipe is not
an error.
"""

import errno
import json
import os
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from relay.services.dead_letters.models import DeadLettersCounted
from scripts.docs.cli_reference import commands
from tests.cli.conftest import EXAMPLE_KEY, Shell, only_line, run_on_terminal
from tests.cli.output.samples import ASCII, UNUSUAL_TEXT
from tests.cli.scripted_api import Call, ScriptedApi, ScriptedResponse, scripted
from tests.support.installation import RELAY, START_SECONDS

RECEIPT_ID = "rcp_" + "1" * 32
DELIVERED_ID = "rcp_" + "7" * 32
ENDPOINT_ID = "ep_" + "2" * 32
KEY_ID = "key_" + "3" * 32
SOURCE_ID = "src_" + "4" * 32
VENDOR_SOURCE_ID = "src_" + "6" * 32
TENANT_ID = "acct_odd"
DELIVERY_ID = "0198c0de-4b5e-7a3c-9f10-d2b4a6c8e0f1"
REPLAY_ID = "rpl_" + "5" * 32
AT = "2026-01-31T09:05:00.120Z"

DELIVERY = {
    "id": DELIVERY_ID,
    "receipt_id": RECEIPT_ID,
    "endpoint_id": ENDPOINT_ID,
    "consumer": UNUSUAL_TEXT,
    "status": "dead",
    "state": "dead",
    "attempts": 1,
    "generation": 0,
    "acked_at": None,
    "next_attempt_at": None,
    "waiting_for": None,
    "reason": "permanent_failure",
    "boundary": "B3",
    "last_error": UNUSUAL_TEXT,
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
    "snippet": UNUSUAL_TEXT,
    "wait_ms": 0.1,
    "connect_ms": None,
    "send_ms": None,
    "first_byte_ms": None,
    "total_ms": 1.5,
}
RECEIPT = {
    "receipt_id": RECEIPT_ID,
    "event_id": UNUSUAL_TEXT,
    "type": UNUSUAL_TEXT,
    "received_at": AT,
    "state": "closed",
    "outcome": "closed_incomplete",
    "reason": None,
    "deliveries": [DELIVERY],
    "delivery_count": 1,
    "discarded": 1,
    "tenant": TENANT_ID,
    "erased_at": AT,
    "journal_pos": "p00:1",
    "diagnosis": {"code": "permanent_failure", "text": UNUSUAL_TEXT},
    "timeline": [{"boundary": "B1", "what": "checked", "at_ms": 0.1, "consumer": UNUSUAL_TEXT, "delivery_id": None}],
}
ENDPOINT = {
    "id": ENDPOINT_ID,
    "tenant": "acct_default",
    "name": UNUSUAL_TEXT,
    "url": f"https://example.com/{UNUSUAL_TEXT}",
    "transport": "http",
    "signature": "relay",
    "source": None,
    "wildcard_sources": [],
    "warnings": [],
    "event_types": ["*"],
    "state": "active",
    "headers": {"X-Odd": UNUSUAL_TEXT},
    "closed_by": None,
    "opens_at": None,
    "health": "unknown",
    "failing_since": None,
    "last_error": None,
    "previous_secret_expires_at": None,
}
BACKLOG = dict.fromkeys(("pending", "scheduled", "in_flight", "dead", "skipped"), 1)
COUNTED = DeadLettersCounted(dry_run=False, count=2, more=False, next_cursor=None, as_of=AT).model_dump(mode="json")
LETTER = {
    "receipt_id": RECEIPT_ID,
    "delivery_id": DELIVERY_ID,
    "consumer": UNUSUAL_TEXT,
    "type": UNUSUAL_TEXT,
    "reason": "permanent_failure",
    "attempts": 1,
    "last_error": UNUSUAL_TEXT,
    "dead_at": AT,
}
REDRIVEN = {"id": DELIVERY_ID, "endpoint_id": ENDPOINT_ID, "consumer": UNUSUAL_TEXT, "generation": 1}

KEY = {
    "id": KEY_ID,
    "tenant": TENANT_ID,
    "name": UNUSUAL_TEXT,
    "scopes": ["read"],
    "source": UNUSUAL_TEXT,
    "created_at": AT,
}
SOURCE = {
    "id": SOURCE_ID,
    "tenant": TENANT_ID,
    "name": UNUSUAL_TEXT,
    "auth": ["hmac"],
    "certificate_subject": UNUSUAL_TEXT,
    "previous_secret_expires_at": None,
}
VENDOR_SOURCE = {
    **SOURCE,
    "id": VENDOR_SOURCE_ID,
    "name": "code",
    "provider": "github",
    "type_prefix": "github",
    "has_secret": True,
    "last_event": None,
    "last_rejection": None,
    "endpoints": [ENDPOINT],
}
TENANT = {
    "id": TENANT_ID,
    "name": UNUSUAL_TEXT,
    "kind": "customer",
    "uid": UNUSUAL_TEXT,
    "strict_schemas": False,
    "limits": {"max_endpoints": 20},
    "metadata": {"plan": UNUSUAL_TEXT},
    "endpoint_defaults": {},
    "created_at": AT,
}
EVENT_TYPE = {
    "channels": {},
    "type": "invoice.paid",
    "description": UNUSUAL_TEXT,
    "example": {"note": UNUSUAL_TEXT},
    "versions": ["v3"],
    "payload_schema": {"properties": {UNUSUAL_TEXT: {}}},
}
REPLAY = {
    "id": REPLAY_ID,
    "status": "done",
    "dry_run": False,
    "types": [UNUSUAL_TEXT],
    "progress": 1.0,
    "mode": "missing",
    "count": 0,
}
RECOVERY = {
    "id": "rcv_" + "5" * 32,
    "status": "done",
    "dry_run": False,
    "since": AT,
    "count": 0,
    "redriven": 0,
    "replayed": 0,
    "retries": 0,
    "left_alone": {"endpoint_stopped": 1},
    "endpoints": dict.fromkeys(("found", "recovered", "enabled", "probed", "left_alone"), 0),
}
SCHEMA = {"name": "invoice.paid/v3", "type": "invoice.paid", "version": "v3", "created_at": AT, "digest": UNUSUAL_TEXT}

RECIPIENT = {
    **dict.fromkeys(("name", "url", "detail"), UNUSUAL_TEXT),
    **dict.fromkeys(("id", "endpoint_id"), ENDPOINT_ID),
    "state": "active",
    "last_result": "delivered",
}

COUNTS = dict.fromkeys(("delivered", "within_minute", "waiting", "failed", "canceled", "skipping_endpoints"), 1)
WORST = {**COUNTS, "tenant": TENANT_ID, "endpoint_id": ENDPOINT_ID, "consumer": UNUSUAL_TEXT}

PREVIEW = {
    "impact": {
        "checked": 1,
        **dict.fromkeys(("rejected", "removed", "added", "failed"), 0),
        "breakdown": [],
        "unreached": [],
        "coverage": {"gaps": [], "not_tried": []},
        "assumptions": [],
    },
    "warnings": [],
}

RESPONSES = {
    "GET /v1/delivery-counts": {**COUNTS, "id": TENANT_ID, "since": AT, "until": AT, "worst": [WORST]},
    "GET /v1/notices": {"data": [RECIPIENT], "notify_after_seconds": 120, "warnings": []},
    "POST /v1/notices/recipients": {**RECIPIENT, "secret": UNUSUAL_TEXT, "warnings": []},
    "POST /v1/notices/recipients/remove": {**RECIPIENT, "endpoint_deleted": True, "warnings": []},
    "POST /v1/notices/test": {"data": [RECIPIENT]},
    "POST /v1/events": {"receipt_id": RECEIPT_ID, "deliveries": [{"consumer": UNUSUAL_TEXT}]},
    "POST /v1/events/batch": {"data": [{"receipt_id": RECEIPT_ID, "deliveries": [{"consumer": UNUSUAL_TEXT}]}]},
    "POST /v1/endpoints": {**ENDPOINT, "secret": UNUSUAL_TEXT},
    f"PATCH /v1/endpoints/{ENDPOINT_ID}": ENDPOINT,
    f"POST /v1/endpoints/{ENDPOINT_ID}/preview": PREVIEW,
    f"DELETE /v1/endpoints/{ENDPOINT_ID}": None,
    f"POST /v1/endpoints/{ENDPOINT_ID}/resume": ENDPOINT,
    f"POST /v1/endpoints/{ENDPOINT_ID}/disable": ENDPOINT,
    f"POST /v1/endpoints/{ENDPOINT_ID}/dismiss": {**ENDPOINT, "dismissed": 1, "more": False},
    f"GET /v1/endpoints/{ENDPOINT_ID}/health": {"id": ENDPOINT_ID, **BACKLOG},
    f"POST /v1/endpoints/{ENDPOINT_ID}/replays": REPLAY,
    "POST /v1/recoveries": RECOVERY,
    "POST /v1/stakes": {"stakes": [], "as_of": AT},
    f"DELETE /v1/replays/{REPLAY_ID}": REPLAY,
    "PATCH /v1/event-types/invoice.paid": EVENT_TYPE,
    "GET /v1/event-types/invoice.new": {**EVENT_TYPE, "description": "", "example": None, "archived": False},
    "PUT /v1/event-types/invoice.new": EVENT_TYPE,
    "DELETE /v1/event-types/invoice.paid": None,
    "POST /v1/receipts/cancel": {"dry_run": False, "count": 1, "left_out": 0, "not_found": [], "deliveries": []},
    f"DELETE /v1/receipts/{RECEIPT_ID}/payload": None,
    "GET /v1/keys": {"data": [KEY], "next_cursor": None},
    "POST /v1/keys": {**KEY, "secret": "rk_x"},
    f"DELETE /v1/keys/{KEY_ID}": None,
    "GET /v1/sources": {"data": [SOURCE, VENDOR_SOURCE], "next_cursor": None},
    "POST /v1/sources": {**SOURCE, "secret": UNUSUAL_TEXT},
    f"PATCH /v1/sources/{SOURCE_ID}": SOURCE,
    f"DELETE /v1/sources/{SOURCE_ID}": None,
    f"POST /v1/sources/{SOURCE_ID}/rotate": {"id": SOURCE_ID, "secret": UNUSUAL_TEXT, "previous_secret_expires_at": AT},
    f"POST /v1/sources/{SOURCE_ID}/test": {
        "receipt_id": RECEIPT_ID,
        "type": "a",
        "deliveries": [{"id": DELIVERY_ID, "consumer": UNUSUAL_TEXT}],
        "notes": [UNUSUAL_TEXT],
    },
    f"POST /v1/sources/{SOURCE_ID}/rejections/retry": {
        "id": SOURCE_ID,
        "accepted": 1,
        "duplicates": 0,
        "handshakes": 0,
        "not_kept": {"count": 3, "since": AT, "until": AT},
        "rejected": 1,
        "next_cursor": None,
    },
    "POST /v1/tenants": TENANT,
    "GET /v1/tenants/acct_default": {**TENANT, "id": "acct_default", "kind": "standard", "uid": None},
    "GET /v1/tenants": {"data": [TENANT], "next_cursor": None},
    f"GET /v1/tenants/{TENANT_ID}": TENANT,
    "GET /v1/event-types/invoice.paid": {**EVENT_TYPE, "archived": False},
    f"PATCH /v1/tenants/{TENANT_ID}": {**TENANT, "portal": {"name": UNUSUAL_TEXT, "logo": None}},
    f"DELETE /v1/tenants/{TENANT_ID}": None,
    f"POST /v1/tenants/{TENANT_ID}/portal-sessions": {
        "url": "https://example.com/",
        "token": "rlp_x",
        "expires_at": AT,
    },
    f"DELETE /v1/tenants/{TENANT_ID}/portal-sessions": None,
    "GET /v1/schemas": {"data": [SCHEMA], "next_cursor": None},
    "PUT /v1/schemas/invoice.paid/v3": {**SCHEMA, "sha256": "0" * 64},
    "POST /v1/schemas/invoice.paid/v3/preview": PREVIEW,
    "POST /v1/schemas/preview": PREVIEW,
    "DELETE /v1/schemas/invoice.paid/v3": None,
    "POST /v1/config/apply": {"tenant": "acct_default", "dry_run": False, "changes": [], "warnings": []},
    f"GET /v1/receipts/{RECEIPT_ID}": RECEIPT,
    f"GET /v1/receipts/{DELIVERED_ID}": {
        **RECEIPT,
        "receipt_id": DELIVERED_ID,
        "outcome": "delivered",
        "discarded": 0,
        "deliveries": [{**DELIVERY, "status": "acked", "state": "delivered"}],
    },
    f"GET /v1/receipts/{RECEIPT_ID}/excluded-endpoints": {
        "data": [{"name": UNUSUAL_TEXT, "reason": "filter", "text": UNUSUAL_TEXT, "changed_after_event": True}],
        "total": 2,
    },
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
    f"POST /v1/deliveries/{DELIVERY_ID}/cancel": DELIVERY,
    f"POST /v1/deliveries/{DELIVERY_ID}/send-now": DELIVERY,
    f"POST /v1/deliveries/{DELIVERY_ID}/redrive": {**DELIVERY, "generation": 1},
    "GET /v1/dead-letters": {"data": [LETTER], "next_cursor": None},
    "POST /v1/dead-letters/redrive": COUNTED,
    "POST /v1/dead-letters/discard": COUNTED,
}

READ_COMMANDS = [
    "notices list",
    f"events show {RECEIPT_ID}",
    "events list --status closed",
    "endpoints list",
    f"endpoints show {ENDPOINT_ID}",
    f"deliveries list --endpoint {ENDPOINT_ID}",
    f"deliveries show {DELIVERY_ID}",
    "deliveries count --since 7d",
    "events list",
    f"events show {DELIVERED_ID} --watch",
    "customers list",
    f"keys show {KEY_ID}",
    "dlq list",
    "events resend --state dead --dry-run",
]
WRITE_COMMANDS = [
    "send invoice.paid {folder}/schema.json",
    "send --batch {folder}/events.jsonl",
    "endpoints create https://example.com/hooks",
    "notices add https://example.com/hooks",
    "notices test",
    "notices remove ops@example.com --yes",
    f"endpoints update {ENDPOINT_ID} --rate 50",
    f"endpoints disable {ENDPOINT_ID}",
    f"endpoints dismiss {ENDPOINT_ID} --yes",
    f"endpoints pause {ENDPOINT_ID}",
    f"endpoints delete {ENDPOINT_ID} --yes",
    f"endpoints resume {ENDPOINT_ID}",
    f"endpoints rotate-secret {ENDPOINT_ID}",
    f"endpoints test {ENDPOINT_ID}",
    f"events cancel {RECEIPT_ID} --yes",
    f"events uncancel {RECEIPT_ID} --yes",
    f"events erase {RECEIPT_ID} --yes",
    "event-types create invoice.new",
    "event-types delete invoice.paid --yes",
    f"events resend --status missing --endpoint {ENDPOINT_ID} --since 1d --no-wait --yes",
    f"admin replays cancel {REPLAY_ID}",
    "recover --since 1d --no-wait",
    "admin ops-files {folder}/ops",
    "keys create shop --scope read",
    f"keys delete {KEY_ID} --yes",
    "sources create billing --auth hmac",
    f"sources update {SOURCE_ID} --auth hmac",
    f"sources delete {SOURCE_ID} --yes",
    f"sources rotate-secret {SOURCE_ID}",
    f"sources pause {VENDOR_SOURCE_ID}",
    f"sources resume {VENDOR_SOURCE_ID}",
    f"sources test {SOURCE_ID}",
    f"sources rejections {SOURCE_ID} --retry",
    "admin tenants create Acme --strict-schemas",
    f"admin tenants update {TENANT_ID} --strict-schemas",
    f"admin tenants delete {TENANT_ID} --yes",
    f"portal session {TENANT_ID}",
    f"portal revoke {TENANT_ID}",
    f"portal settings {TENANT_ID} --name Acme",
    "schemas create invoice.paid/v3 {folder}/schema.json",
    "schemas delete invoice.paid/v3 --yes",
    "apply {folder}/schema.json",
    f"redrive {RECEIPT_ID}",
    f"redrive {DELIVERY_ID}",
    f"deliveries cancel {DELIVERY_ID}",
    f"deliveries send-now {DELIVERY_ID}",
    "dlq discard --yes",
    f"events resend {RECEIPT_ID}",
    "events resend --state dead --yes",
    "event-types update invoice.paid --archived",
    "customers create Acme",
    f"customers update {TENANT_ID} --name Acme",
    f"customers delete {TENANT_ID} --yes",
]
LOCAL_WRITE_COMMANDS = ["migrate", "keys create --local", "admin reencrypt", "admin secret-key --add"]
"""Commands that make changes without a running Relay."""

BACKUP_COMMANDS = ["admin backup {folder}/relay.dump", "admin mark-restored", "admin restore {folder}/relay.dump"]

IMPORT_COMMAND = "admin import svix"

OUTBOX_COMMAND = "admin outbox"
"""It needs an application's database, so tests/system/clients/test_forward_outbox.py tests its output."""

CATCH_UP_COMMAND = "sources catch-up"
"""It needs GitHub's API, so tests/system/ingest/test_catch_up.py tests its output."""

READ_ONLY = {
    *("events list", "events show", "deliveries list", "deliveries show", "customers list", "customers show"),
    *("keys show", "admin completion", "notices list", "deliveries count"),
    *("admin audit", "admin config", "doctor", "endpoints list", "endpoints show", "keys list", "admin verify"),
    *("schemas list", "schemas show", "sources list", "admin tenants list", "top", "dlq list", "admin aws-identity"),
    *(
        "endpoints secret",
        "endpoints blocked-keys",
        "endpoints test-filter",
        "endpoints test-format",
        "endpoints test-transformation",
        "export",
        "admin export-attempts",
        "admin tenants show",
    ),
    *("event-types export", "event-types diff"),
    *("event-types list", "event-types show", "admin replays list", "admin replays show", "sources show"),
}
SERVICES = {"forward", "listen", "mcp", "up", "gateway", "dispatcher", "admin testkit"}

DISK_FULL = os.strerror(errno.ENOSPC)

QUIET: Any = {"stdin": subprocess.DEVNULL, "capture_output": True}
"""Keeps a subprocess from reading the test runner's stdin."""

each_command = pytest.mark.parametrize("command", [*READ_COMMANDS, *WRITE_COMMANDS], indirect=True)


@pytest.fixture
def command(request: pytest.FixtureRequest, tmp_path: Path) -> str:
    """Create the files that the command line refers to, and return the command line."""
    (tmp_path / "events.jsonl").write_text('{"type": "invoice.paid", "payload": {}}\n')
    (tmp_path / "schema.json").write_text("{}")
    return str(request.param).format(folder=tmp_path)


def test_every_command_is_classified() -> None:
    """Add each new command to one of the lists above."""
    every = {" ".join(context.command_path.split()[1:]) for context, _ in commands()}
    done = {
        name
        for name in every
        for line in (
            *WRITE_COMMANDS,
            *LOCAL_WRITE_COMMANDS,
            *BACKUP_COMMANDS,
            IMPORT_COMMAND,
            OUTBOX_COMMAND,
            CATCH_UP_COMMAND,
        )
        if f"{line} ".startswith(f"{name} ")
    }
    load_tests = {name for name in every if name.startswith("admin loadtest ")}
    assert every == done | READ_ONLY | SERVICES | load_tests
    assert not done & READ_ONLY


@pytest.fixture
def api(offline: Shell) -> Iterator[ScriptedApi]:
    """Provide a fake API whose text fields contain non-ASCII and control characters."""

    def respond(call: Call) -> ScriptedResponse:
        document = RESPONSES[f"{call.method} {call.path.partition('?')[0]}"]
        return 204 if document is None else 200, document

    with scripted(respond) as server:
        offline.environment |= {**ASCII, "RELAY_URL": server.url}
        yield server


@each_command
def test_ascii_locale_gets_ascii_json(api: ScriptedApi, offline: Shell, command: str) -> None:
    assert offline.run_json(*command.split())


@each_command
def test_ascii_terminal_gets_escaped_text(api: ScriptedApi, offline: Shell, command: str) -> None:
    shown = run_on_terminal(offline, *command.split(), columns=80)
    assert "Traceback" not in shown
    assert shown.isascii()
    assert not set(shown) & {"\x1b", "\x07"} - ({"\x1b"} if "\x1b[?25" in shown else set())


@each_command
def test_broken_pipe_is_not_an_error(api: ScriptedApi, offline: Shell, command: str) -> None:
    reading, writing = os.pipe()
    os.close(reading)
    with os.fdopen(writing, "wb") as pipe:
        gone = offline.run(*command.split(), stdout=pipe)
    assert (gone.returncode, gone.stderr) == (0, b"")


@pytest.mark.requires_tool("bash")
@pytest.mark.slow
def test_piping_into_head_succeeds(api: ScriptedApi, offline: Shell) -> None:
    args = ["bash", "-c", 'set -o pipefail; "$0" endpoints list | head -1', str(RELAY)]
    done = subprocess.run(args, env=offline.environment, timeout=START_SECONDS, check=False, **QUIET)
    assert (done.returncode, done.stderr) == (0, b"")


@pytest.mark.parametrize("command", ["dlq list"])
@pytest.mark.slow
def test_closed_stdout_is_not_an_error(api: ScriptedApi, offline: Shell, command: str) -> None:
    args = ["sh", "-c", f'exec "$0" {command} >&-', str(RELAY)]
    done = subprocess.run(args, env=offline.environment, timeout=START_SECONDS, check=False, **QUIET)
    assert (done.returncode, done.stderr) == (0, b"")


def test_child_processes_inherit_reopened_streams() -> None:
    """Otherwise, the workers of `relay up` exit silently when its stderr is closed."""
    child = "import os; [os.fstat(each) for each in range(3)]"
    code = (
        "import subprocess, sys\nfrom relay.cli.output.streams import open_streams\n"
        f"with open_streams(None):\n    sys.exit(subprocess.run([sys.executable, '-c', {child!r}]).returncode)"
    )
    args = ["sh", "-c", 'exec "$0" -c "$1" <&- >&- 2>&-', sys.executable, code]
    assert subprocess.run(args, timeout=START_SECONDS, check=False).returncode == 0


@pytest.mark.parametrize("command", WRITE_COMMANDS, indirect=True)
def test_write_command_succeeds_when_output_fails(api: ScriptedApi, offline: Shell, command: str) -> None:
    with Path("/dev/full").open("wb") as full:
        done = offline.run(*command.split(), stdout=full)
    assert done.returncode == 0
    assert DISK_FULL in only_line(done.stderr)


@pytest.mark.parametrize("line", LOCAL_WRITE_COMMANDS)
def test_local_write_command_succeeds_when_output_fails(
    offline: Shell, database_dsn: str, tmp_path: Path, line: str
) -> None:
    """These commands change a database or a key file without a running Relay."""
    keys = tmp_path / "secret-keys"
    keys.touch(0o600)
    keys.write_text(f"{EXAMPLE_KEY}\n")
    embedded = {"RELAY_DATA_DIR": str(tmp_path)}
    external = {"DATABASE_URL": database_dsn, "RELAY_SECRET_KEYS": EXAMPLE_KEY}
    with Path("/dev/full").open("wb") as full:
        done = offline.run(
            *line.split(),
            stdout=full,
            environment={**ASCII, **(embedded if line.startswith("admin secret-key") else external)},
        )
    assert done.returncode == 0, done.stderr
    assert DISK_FULL in done.stderr.decode().splitlines()[-1]


@pytest.mark.slow
def test_backup_commands_succeed_when_output_fails(offline: Shell, database_dsn: str, tmp_path: Path) -> None:
    for line in BACKUP_COMMANDS:
        target = (
            {"RELAY_DATA_DIR": str(tmp_path)} if line.startswith("admin restore") else {"DATABASE_URL": database_dsn}
        )
        with Path("/dev/full").open("wb") as full:
            environment = {**ASCII, "RELAY_SECRET_KEYS": EXAMPLE_KEY, **target}
            done = offline.run(*line.format(folder=tmp_path).split(), stdout=full, environment=environment)
        assert done.returncode == 0, done.stderr
        assert DISK_FULL in done.stderr.decode().splitlines()[-1]


def test_import_succeeds_when_output_fails(api: ScriptedApi, offline: Shell) -> None:
    api.respond = lambda _: (200, {"data": [], "done": True})
    offline.environment |= {"SVIX_AUTH_TOKEN": "testsk_x", "RELAY_API_KEY": "rk_x"}
    with Path("/dev/full").open("wb") as full:
        done = offline.run(*IMPORT_COMMAND.split(), "--url", api.url, stdout=full)
    assert done.returncode == 0, done.stderr
    assert DISK_FULL in done.stderr.decode().splitlines()[-1]


@pytest.mark.parametrize("command", READ_COMMANDS)
def test_read_command_fails_when_output_fails(api: ScriptedApi, offline: Shell, command: str) -> None:
    with Path("/dev/full").open("wb") as full:
        done = offline.run(*command.split(), stdout=full)
    assert done.returncode == 1
    assert DISK_FULL in only_line(done.stderr)


def test_rejected_command_fails_when_output_also_fails(api: ScriptedApi, offline: Shell) -> None:
    api.respond = lambda _: (409, {"code": "not_redrivable", "detail": UNUSUAL_TEXT})
    with Path("/dev/full").open("wb") as full:
        done = offline.run("redrive", DELIVERY_ID, stdout=full)
    assert done.returncode == 1
    assert only_line(done.stderr).endswith("(not_redrivable)")
    assert done.stderr.isascii()


def test_unusual_text_round_trips_through_json(api: ScriptedApi, offline: Shell) -> None:
    assert json.loads(offline.run("dlq", "list").stdout)[0]["last_error"] == UNUSUAL_TEXT
