"""Tests for the running server's effective settings."""

from collections.abc import Callable
from pathlib import Path

import pytest

from relay.embedded.server import EmbeddedServer
from tests.embedded.conftest import fetch


@pytest.mark.parametrize(
    ("name", "value"),
    [
        ("fsync", "on"),
        ("synchronous_commit", "on"),
        ("full_page_writes", "on"),
        ("data_checksums", "on"),
        ("wal_segment_size", "2MB"),
        ("wal_level", "replica"),
        ("listen_addresses", ""),
        ("server_encoding", "UTF8"),
        ("TimeZone", "UTC"),
        ("dynamic_shared_memory_type", "mmap"),
        ("jit", "off"),
        ("autovacuum", "on"),
    ],
)
async def test_server_is_durable_and_local(shared: EmbeddedServer, name: str, value: str) -> None:
    assert await fetch(shared.dsn, f"SHOW {name}") == [(value,)]


async def test_every_generated_setting_is_applied(shared: EmbeddedServer) -> None:
    rows = await fetch(
        shared.superuser_dsn,
        "SELECT name, error FROM pg_file_settings"
        " WHERE sourcefile LIKE '%relay.conf' AND (NOT applied OR error IS NOT NULL)",
    )
    assert rows == []


async def test_text_sorts_by_code_point_with_unicode_case_mapping(shared: EmbeddedServer) -> None:
    assert await fetch(shared.dsn, "SELECT 'Z' < 'a', lower('GRÖSSE')") == [(True, "grösse")]


async def test_owner_role_can_monitor_but_is_not_superuser(shared: EmbeddedServer) -> None:
    rows = await fetch(
        shared.dsn,
        "SELECT rolsuper, rolcreaterole, rolcreatedb, rolreplication, pg_get_userbyid(datdba),"
        " pg_has_role('pg_monitor', 'MEMBER') FROM pg_roles, pg_database"
        " WHERE rolname = current_user AND datname = current_database()",
    )
    assert rows == [(False, False, False, False, "relay", True)]


async def test_user_settings_override_generated_ones(
    initialized: Path, make_server: Callable[..., EmbeddedServer]
) -> None:
    server = make_server(initialized)
    with (initialized / "pg" / "r1" / "postgresql.conf").open("a") as file:
        file.write("work_mem = '7MB'\nmax_wal_size = '5GB'\n")
    server.start()
    assert await fetch(server.dsn, "SELECT current_setting('work_mem'), current_setting('max_wal_size')") == [
        ("7MB", "5GB")
    ]


async def test_generated_files_are_rewritten_on_start(
    initialized: Path, make_server: Callable[..., EmbeddedServer]
) -> None:
    server = make_server(initialized)
    (initialized / "pg" / "r1" / "relay.conf").write_text("fsync = off\n")
    (initialized / "pg" / "r1" / "pg_hba.conf").write_text("local all all trust\n")
    server.start()
    assert await fetch(server.dsn, "SHOW fsync") == [("on",)]
    assert "trust" not in (initialized / "pg" / "r1" / "pg_hba.conf").read_text()
