"""`relay-outbox status`, `retry` and `discard`, on a 0.2.0 table whose rejected row 1 blocks row 2."""

import json
import subprocess
import sys

import psycopg
import pytest

from relay_client import APIError
from relay_client.__main__ import main
from tests.support.outbox import released_tables
from tests.support.releases import ROOT
from tests.support.servers.scripted_server import ScriptedServer


@pytest.fixture
def run(shared_dsn, monkeypatch, capsys):
    def run(command):
        monkeypatch.setattr(sys, "argv", ["relay-outbox", *command.split()])
        main()
        return capsys.readouterr().out

    monkeypatch.setenv("DATABASE_URL", shared_dsn)
    with released_tables(shared_dsn):
        yield run


def counts(run):
    status = json.loads(run("status --json"))
    return status["pending"], status["rejected"], status["blocked"]


def test_status_lists_rejected_rows(run):
    [row] = json.loads(run("status --json"))["rejected_rows"]
    assert (row["id"], row["retrying"]) == (1, False)
    assert row["error"] in run("status")


@pytest.mark.parametrize(("code", "retrying"), [("schema_violation", True), ("reserved_type", False)])
def test_only_a_rejection_that_can_heal_is_retried(run, shared_dsn, code, retrying):
    with psycopg.connect(shared_dsn) as db:
        db.execute("update relay_outbox set error = %s where id = 1", [str(APIError(422, {"code": code}))])
    assert json.loads(run("status --json"))["rejected_rows"][0]["retrying"] is retrying


@pytest.mark.parametrize("key", ["", "key"])
def test_the_forwarder_names_a_missing_key(run, monkeypatch, key):
    def reject(peer):
        while peer.read_request() is not None:
            peer.respond(401, b"{}")

    monkeypatch.setenv("RELAY_API_KEY", key)
    monkeypatch.setenv("PYTHONPATH", str(ROOT / "clients/python/src"))
    with ScriptedServer(reject) as server:
        command = [sys.executable, "-m", "relay_client", "forward", "--once", "--url", server.url("")]
        result = subprocess.run(command, capture_output=True, text=True, timeout=60, check=False)
    assert (result.returncode, "RELAY_API_KEY" in result.stderr) == (1, not key)


@pytest.mark.parametrize(
    ("command", "expected"),
    [
        ("create-tables", (3, 1, 1)),
        ("retry 1", (5, 0, 0)),
        ("retry --all", (5, 0, 0)),
        ("discard 1", (4, 0, 0)),
        ("discard --all", (4, 0, 0)),
        ("discard --tenant other", (3, 1, 1)),
        ("discard --tenant acct_outbox --blocked", (3, 0, 0)),
    ],
)
def test_a_command_changes_only_the_chosen_rows(run, command, expected):
    run(command)
    assert counts(run) == expected


@pytest.mark.parametrize(
    ("scope", "kept"),
    [("--tenant a", ["another person", "another tenant", "blocked"]), ("--all", ["another person", "blocked"])],
)
def test_a_subject_selects_only_its_rejected_rows(run, shared_dsn, scope, kept):
    with psycopg.connect(shared_dsn, autocommit=True) as db:
        db.execute(
            "truncate relay_outbox;"
            "insert into relay_outbox (type, payload, tenant, subject, ordering_key, rejected_at) values"
            " ('rejected', '1', 'a', 'ada', 'k', now()), ('another person', '1', 'a', 'bo', null, now()),"
            " ('another tenant', '1', 'b', 'ada', null, now()), ('blocked', '1', 'a', 'ada', 'k', null)"
        )
        run(f"discard --subject ada {scope}")
        assert [row[0] for row in db.execute("select type from relay_outbox order by id")] == kept


@pytest.mark.parametrize(
    "command",
    [
        "discard",
        "discard 1 4",
        "discard 1 --all",
        "discard --subject ada",
        "discard 1 --subject ada",
        "discard --all --subject=",
        "discard --all --subject ada --blocked",
        "retry 1 99",
        "retry x",
    ],
)
def test_a_mistake_changes_nothing(run, command):
    with pytest.raises(SystemExit) as caught:
        run(command)
    assert caught.value.code
    assert counts(run) == (3, 1, 1)


@pytest.mark.parametrize(
    "start", ["", "status ", "retry ", "status --dsn=", "status --json=", "status --database-url "]
)
def test_a_misplaced_url_is_not_printed(run, capsys, start):
    with pytest.raises(SystemExit) as caught:
        run(f"{start}mysql://user:hunter2@localhost/app")
    assert "hunter2" not in f"{caught.value} {capsys.readouterr()}"
