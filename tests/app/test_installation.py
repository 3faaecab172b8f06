"""Tests for locating the database and for the embedded database's key file."""

import errno
import os
import stat
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from urllib.parse import urlsplit

import pytest

from relay.app.installation import KEY_FILE, Installation, check_ready, ensure_keys, find_installation, read_keys
from relay.domain.auth.secret import Secret
from relay.portability import atomic_files
from relay.process.errors import CannotRun
from relay.settings import SettingsError, read
from relay.settings.conninfo import ConnectionString
from relay.store.encryption.vault import new_key
from tests.support.database import Server

KEY = "kfZbZCwrqZg0cxyVZxVGmOn9KdVsz8jzbz8BPzrWmv8="


def test_new_key_file_is_readable_only_by_owner(tmp_path: Path) -> None:
    folder = tmp_path / "data"
    (key,) = ensure_keys(folder)
    assert stat.S_IMODE((folder / KEY_FILE).stat().st_mode) == 0o600
    assert [entry.name for entry in folder.iterdir()] == [KEY_FILE]
    assert Installation(ConnectionString("unused"), (key,)).vault().encrypt(Secret("text"))


def test_existing_key_is_kept(tmp_path: Path) -> None:
    assert ensure_keys(tmp_path) == ensure_keys(tmp_path)


def test_concurrent_creation_yields_one_key(tmp_path: Path) -> None:
    with ThreadPoolExecutor(16) as pool:
        created = list(pool.map(ensure_keys, [tmp_path] * 64))
    assert len(set(created)) == 1
    assert [entry.name for entry in tmp_path.iterdir()] == [KEY_FILE]


def test_key_is_created_without_hard_link_support(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    def deny(*_: object) -> None:
        raise PermissionError(errno.EPERM, "Operation not permitted")

    monkeypatch.setattr(os, "link", deny)
    created = ensure_keys(tmp_path)
    assert read_keys(tmp_path) == created == ensure_keys(tmp_path)
    assert [each.name for each in tmp_path.iterdir()] == [KEY_FILE]
    assert stat.S_IMODE((tmp_path / KEY_FILE).stat().st_mode) == 0o600


def test_directory_is_synced_before_key_is_used(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    synced: list[tuple[Path, bool]] = []
    monkeypatch.setattr(
        atomic_files, "fsync_directory", lambda folder: synced.append((folder, (folder / KEY_FILE).exists()))
    )
    ensure_keys(tmp_path)
    assert synced == [(tmp_path, True)]


def test_several_keys_are_read_newest_first(tmp_path: Path) -> None:
    (tmp_path / KEY_FILE).write_text("new\nold\n")
    assert read_keys(tmp_path) == (Secret("new"), Secret("old"))


def test_empty_key_file_is_rejected_and_unchanged(tmp_path: Path) -> None:
    (tmp_path / KEY_FILE).touch()
    with pytest.raises(CannotRun, match=KEY_FILE):
        ensure_keys(tmp_path)
    assert (tmp_path / KEY_FILE).read_bytes() == b""


def test_uncreatable_directory_gives_readable_error(tmp_path: Path) -> None:
    (tmp_path / "file").touch()
    with pytest.raises(CannotRun, match="Not a directory"):
        ensure_keys(tmp_path / "file")


def test_invalid_key_gives_readable_error() -> None:
    with pytest.raises(CannotRun, match="relay admin secret-key"):
        Installation(ConnectionString("unused"), (Secret("no key"),)).vault()


def test_external_database_requires_secret_keys() -> None:
    with pytest.raises(SettingsError, match="RELAY_SECRET_KEYS"):
        find_installation(read({"DATABASE_URL": "postgresql://relay@db/relay"}))


def test_external_database_url_is_used_unchanged() -> None:
    dsn = "postgresql://relay:pw@db1,db2/relay"
    assert find_installation(read({"DATABASE_URL": dsn, "RELAY_SECRET_KEYS": KEY})) == Installation(
        ConnectionString(dsn), (Secret(KEY),)
    )


def test_missing_database_suggests_relay_up(tmp_path: Path) -> None:
    with pytest.raises(CannotRun, match=r"relay up.*RELAY_DATA_DIR"):
        find_installation(read({"RELAY_DATA_DIR": str(tmp_path)}))


async def test_unreachable_database_gives_one_line_without_password() -> None:
    unreachable = Installation(ConnectionString("postgresql://relay:hunter2@127.0.0.1:1/relay"), ())
    with pytest.raises(CannotRun) as error:
        await unreachable.open("tests", 1)
    assert "DATABASE_URL" in str(error.value)
    assert "\n" not in str(error.value)
    assert "hunter2" not in str(error.value)


async def test_connection_limit_error_mentions_max_connections(database_server: Server, database_dsn: str) -> None:
    await database_server.run("create role crowded login password 'pw' connection limit 0")
    try:
        parts = urlsplit(database_dsn)
        dsn = parts._replace(netloc="crowded:pw@" + parts.netloc.rpartition("@")[2]).geturl()
        with pytest.raises(CannotRun, match="max_connections"):
            await Installation(ConnectionString(dsn), ()).open("tests", 1)
    finally:
        await database_server.run("drop role crowded")


async def test_migrated_database_is_ready(database_dsn: str) -> None:
    installation = Installation(ConnectionString(database_dsn), (Secret(KEY),))
    async with installation.database("tests", 1) as database:
        await check_ready(database, installation.vault())


async def test_keys_of_another_installation_are_rejected(database_dsn: str) -> None:
    installation = Installation(ConnectionString(database_dsn), (Secret(KEY),))
    async with installation.database("tests", 1) as database:
        await check_ready(database, installation.vault())
        with pytest.raises(CannotRun, match="RELAY_SECRET_KEYS"):
            await check_ready(database, Installation(ConnectionString(database_dsn), (new_key(),)).vault())
