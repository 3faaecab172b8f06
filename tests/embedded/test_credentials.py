"""Tests for database authentication and password storage."""

import re
import stat
from collections.abc import Callable
from pathlib import Path
from urllib.parse import unquote

import asyncpg
import pytest

from relay.embedded import running_dsn
from relay.embedded.errors import StartFailed, UnusableDataDirectory
from relay.embedded.server import EmbeddedServer
from tests.embedded.conftest import fetch, message_with

MakeServer = Callable[..., EmbeddedServer]


def socket_dir(server: EmbeddedServer) -> Path:
    found = re.search(r"host=([^&]*)", server.dsn)
    assert found is not None
    return Path(unquote(found[1]))


@pytest.mark.parametrize("role", ["relay", "postgres"])
@pytest.mark.parametrize("password", ["", ":wrong"])
async def test_wrong_or_missing_password_is_rejected(shared: EmbeddedServer, role: str, password: str) -> None:
    address = re.sub(r"//[^@]*@", f"//{role}{password}@", shared.dsn)
    with pytest.raises((asyncpg.InvalidPasswordError, asyncpg.InterfaceError)):
        await fetch(address, "SELECT 1")


async def test_all_connections_require_scram(shared: EmbeddedServer) -> None:
    rows = await fetch(shared.superuser_dsn, "SELECT DISTINCT type, auth_method, error FROM pg_hba_file_rules")
    assert rows == [("local", "scram-sha-256", None)]


def test_socket_directory_is_closed_to_others(shared: EmbeddedServer) -> None:
    mode = stat.S_IMODE(socket_dir(shared).stat().st_mode)
    assert mode & 0o027 == 0


def test_password_file_is_private(initialized: Path) -> None:
    file = initialized / "pg" / "credentials.json"
    assert stat.S_IMODE(file.stat().st_mode) == 0o600


def test_two_databases_have_different_passwords(shared: EmbeddedServer, template: Path) -> None:
    passwords = set(re.findall(r"[0-9a-f]{48}", (template / "pg" / "credentials.json").read_text()))
    passwords |= set(re.findall(r"[0-9a-f]{48}", shared.dsn + shared.superuser_dsn))
    assert len(passwords) == 4


def test_passwords_are_not_logged(shared) -> None:
    log = socket_dir(shared).with_name("r1.log").read_text()
    assert log
    assert re.search(r"[0-9a-f]{48}", log) is None


async def test_lost_passwords_are_reset(initialized: Path, make_server: MakeServer) -> None:
    server = make_server(initialized)
    server.start()
    await fetch(server.dsn, "CREATE TABLE kept AS SELECT 1 AS n")
    before = server.dsn
    server.stop()
    (initialized / "pg" / "credentials.json").unlink()
    server.start()
    assert server.dsn != before
    assert await fetch(server.dsn, "SELECT n FROM kept") == [(1,)]


async def test_wrong_password_file_is_rejected_with_advice(initialized: Path, make_server: MakeServer) -> None:
    file = initialized / "pg" / "credentials.json"
    file.write_text('{"owner": "no", "superuser": "no"}')
    server = make_server(initialized)
    with pytest.raises(StartFailed, match=message_with("password authentication failed", file)):
        server.start()
    assert running_dsn(initialized) is None
    file.unlink()
    server.start()
    assert await fetch(server.dsn, "SELECT 1") == [(1,)]


@pytest.mark.parametrize("text", ["", "[]", '{"owner": "half"}', "\x00\xff"])
def test_corrupt_password_file_is_named(initialized: Path, make_server: MakeServer, text: str) -> None:
    (initialized / "pg" / "credentials.json").write_text(text)
    with pytest.raises(UnusableDataDirectory, match=r"credentials\.json"):
        make_server(initialized).start()


def test_missing_password_file_of_running_server_is_reported(initialized: Path, make_server: MakeServer) -> None:
    make_server(initialized).start()
    (initialized / "pg" / "credentials.json").unlink()
    with pytest.raises(UnusableDataDirectory, match=r"credentials\.json"):
        running_dsn(initialized)
