"""Tests for the help, and for the commands that errors suggest."""

import re

import pytest

from relay.cli.spellings import GUESSED_COMMANDS
from scripts.docs.cli_reference import commands
from tests.cli.conftest import only_line

CURRENT = {ctx.command_path: command for ctx, command in commands()}
ADMIN_COMMANDS = (
    *("audit", "aws-identity", "backup", "config", "export-attempts", "import", "loadtest", "mark-restored"),
    *("ops-files", "outbox", "replays", "restore", "secret-key", "tenants", "testkit", "verify"),
)


@pytest.mark.parametrize("group", [(), ("admin",)])
def test_help_fits_one_screen(offline, group):
    lines = offline.run(*group, "--help", environment={"COLUMNS": "80"}).stdout.decode().splitlines()
    assert 20 < len(lines) <= 41
    assert max(map(len, lines)) <= 80


def test_help_omits_unlisted_flags(offline):
    shown = offline.run("dlq", "list", "--help").stdout
    assert (b"--endpoint" in shown, b"--consumer" in shown) == (True, False)


def test_every_command_with_json_has_text():
    flags = [{flag for each in command.params for flag in each.opts} for command in CURRENT.values()]
    assert {"--text" in each for each in flags if "--json" in each} == {True}


def test_every_guess_names_a_command():
    named = {each.partition(" --")[0] for each in GUESSED_COMMANDS.values() if not each.startswith("-")}
    assert {each for each in named if not any(f"{path} ".startswith(f"relay {each} ") for path in CURRENT)} == set()


@pytest.mark.parametrize(
    ("typed", "meant"),
    [
        ("retry", "events resend"),
        ("replay rcp_1", "events resend"),
        ("resend", "events resend"),
        ("events retry", "events resend"),
        ("dlq retry", "events resend"),
        ("deliveries retry x", "events resend"),
        ("webhooks", "endpoints"),
        ("webhooks add", "endpoints create"),
        ("endpoint list", "endpoints list"),
        ("add endpoint", "endpoints create"),
        ("add", "endpoints create"),
        ("get event", "events show"),
        ("list customers", "customers list"),
        ("messages", "events list"),
        ("messages get", "events show"),
        ("logs", "events list"),
        ("endpoints rm", "endpoints delete"),
        ("endpoints lst", "endpoints list"),
        ("endpoints enable", "endpoints resume"),
        ("endpoints recover", "recover"),
        ("events get", "events show"),
        ("events create", "send"),
        ("customers add", "customers create"),
        ("completion", "admin completion"),
        ("admin doctor", "doctor"),
        ("bakup", "admin backup"),
        ("pause ledger", "endpoints pause"),
        ("xyzzy", None),
    ],
)
def test_unknown_word_is_corrected(offline, typed, meant):
    done = offline.run(*typed.split())
    assert done.returncode == 2
    assert re.findall(r"Did you mean `relay ([^`]+)`", only_line(done.stderr)) == ([meant] if meant else [])


@pytest.mark.parametrize(
    ("typed", "meant"),
    [
        *((name, [f"admin {name}"]) for name in ADMIN_COMMANDS),
        ("backup relay.dump --force", ["admin backup"]),
        ("restore backup", ["admin restore"]),
        ("import svix", ["admin import svix"]),
        ("receipt", ["events list"]),
        ("receipt rcp_1", ["events show", "events list"]),
        ("receipt --watch rcp_1", ["events show", "events list"]),
        ("deliveries ledger --status dead", ["deliveries show", "deliveries list"]),
        ("deliveries 0198c0de-4b5e-7a3c-9f10-d2b4a6c8e0f1", ["deliveries show", "deliveries list"]),
        ("dlq redrive --yes", ["events resend"]),
        ("replays start ledger --since 1d", ["events resend --status missing"]),
        ("admin replays start ledger --since 1d", ["events resend --status missing"]),
        ("replays list ledger", ["admin replays list"]),
        ("erase rcp_1 --yes", ["events erase"]),
        ("erase --subject ada --yes", ["events erase"]),
        ("endpoints add https://example.com", ["endpoints create"]),
        ("endpoints change ledger", ["endpoints update"]),
        ("endpoints remove ledger --yes", ["endpoints delete"]),
        ("event-types put a.b", ["event-types create"]),
        ("event-types remove a.b --yes", ["event-types delete"]),
        ("schemas put a.b/v1 -", ["schemas create"]),
        ("schemas withdraw a.b/v1 --yes", ["schemas delete"]),
        ("sources change shop", ["sources update"]),
        ("sources remove shop --yes", ["sources delete"]),
        ("sources rotate shop", ["sources rotate-secret"]),
        ("keys revoke shop --yes", ["keys delete"]),
        ("keys reencrypt", ["admin reencrypt"]),
        ("tenants change acct_a", ["admin tenants update"]),
        ("tenants remove acct_a --yes", ["admin tenants delete"]),
        ("admin tenants change acct_a", ["admin tenants update"]),
        ("admin tenants remove acct_a --yes", ["admin tenants delete"]),
    ],
)
def test_removed_spelling_runs_nothing_and_names_its_replacement(offline, typed, meant):
    done = offline.run(*typed.split())

    error = only_line(done.stderr)
    assert (done.returncode, done.stdout) == (2, b"")
    assert "No such command" in error
    assert re.findall(r"`relay ([^`]+)(?<!--help)`", error) == meant
