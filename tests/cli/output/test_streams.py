"""Tests that output works with any stream and locale, and that an output error never hides a successful change."""

import json
import os
import subprocess
from pathlib import Path

import pytest

from relay.cli.output.escaping import printable
from tests.cli.conftest import Shell, only_line
from tests.cli.output.samples import ASCII, UNUSUAL_TEXT
from tests.support.installation import RELAY, START_SECONDS


@pytest.mark.parametrize(
    ("text", "shown"),
    [
        ("invoice.paid", "invoice.paid"),
        ("caf\u00e9 \U0001f469\u200d\U0001f52c", "caf\u00e9 \U0001f469\u200d\U0001f52c"),
        ("narrow\u202fspace", "narrow\u202fspace"),
        ("\x1b[2J", "\\x1b[2J"),
        ("two\nlines\r", "two\\nlines\\r"),
        ("\u202egnp.exe", "\\u202egnp.exe"),
        ("\x9b31m", "\\x9b31m"),
        ("\ud800", "\\ud800"),
        ("back\\slash", "back\\slash"),
    ],
)
def test_only_control_characters_are_escaped(text: str, shown: str) -> None:
    assert printable(text) == shown


def test_secret_key_is_printed_bare_when_piped(offline: Shell) -> None:
    key = offline.run("admin", "secret-key").stdout.decode().strip()
    assert len(key) == 44
    assert json.loads(offline.run("admin", "secret-key", "--json").stdout)["key"] != key


def test_piped_output_is_json_in_ascii_in_every_locale(offline: Shell) -> None:
    data = {"RELAY_DATA_DIR": "/srv/caf\u00e9"}
    done = offline.spawn("admin", "config", environment={**ASCII, **data})
    assert done.returncode == 0, done.stderr
    assert done.stdout.isascii()
    (value,) = [row["value"] for row in json.loads(done.stdout) if row["name"] == "RELAY_DATA_DIR"]
    # Python decodes bytes that are invalid in the locale as surrogates, and JSON preserves them.
    assert value.encode("utf-8", "surrogateescape").decode() == "/srv/caf\u00e9"


def test_config_redacts_secrets_and_shows_origins(offline: Shell) -> None:
    settings = {"DATABASE_URL": "postgresql://relay:hunter2@db/relay", "RELAY_ALLOW_PRIVATE_ENDPOINTS": "true"}
    done = offline.run("admin", "config", environment=settings)
    shown = {row["name"]: row for row in json.loads(done.stdout)}
    assert shown["DATABASE_URL"]["value"] == "postgresql://relay:***@db/relay"
    assert shown["RELAY_REQUIRE_HTTPS"]["origin"] == "follows RELAY_ALLOW_PRIVATE_ENDPOINTS"
    assert b"hunter2" not in done.stdout


@pytest.mark.parametrize("command", ["admin config", "--help"])
def test_broken_pipe_is_not_an_error(offline: Shell, command: str) -> None:
    reading, writing = os.pipe()
    os.close(reading)
    with os.fdopen(writing, "wb") as pipe:
        done = offline.spawn(*command.split(), stdout=pipe)
    assert (done.returncode, done.stderr) == (0, b"")


def test_read_command_fails_when_output_fails(offline: Shell) -> None:
    with Path("/dev/full").open("wb") as full:
        done = offline.spawn("admin", "config", stdout=full)
    assert done.returncode == 1
    assert "No space left on device" in only_line(done.stderr)


def test_send_succeeds_when_output_fails(shell: Shell) -> None:
    with Path("/dev/full").open("wb") as full:
        done = shell.run("send", "disk.full", stdout=full, environment=ASCII)
    assert done.returncode == 0
    assert "rcp_" in only_line(done.stderr)


@pytest.mark.parametrize("closed", ["<&-", "<&- >&- 2>&-"])
def test_closed_streams_are_not_an_error(shell: Shell, closed: str) -> None:
    args = ["sh", "-c", f'exec "$0" send streams.closed {closed}', str(RELAY)]
    done = subprocess.run(args, env=shell.environment, timeout=START_SECONDS, capture_output=True, check=False)
    assert (done.returncode, done.stderr) == (0, b"")


def test_unusual_text_yields_valid_json_in_ascii_locale(shell: Shell) -> None:
    payload = json.dumps({"type": "odd.text", "text": UNUSUAL_TEXT}).encode()
    accepted = json.loads(shell.run("send", "odd.text", "-", stdin=payload, environment=ASCII).stdout)
    done = shell.run("events", "show", accepted["receipt_id"], environment=ASCII)
    assert done.returncode == 0, done.stderr
    assert json.loads(done.stdout)["receipt_id"] == accepted["receipt_id"]
