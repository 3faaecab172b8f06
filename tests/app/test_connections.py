"""Tests for the database connection budget across all processes."""

import asyncio
import contextlib
import itertools
from collections.abc import Iterator
from pathlib import Path

import asyncpg
import httpx
import pytest

from relay.app.connections import (
    MAX_EMBEDDED_CONNECTIONS,
    SPARE_CONNECTIONS,
    check_connections,
    embedded_max_connections,
    total_connections,
)
from relay.embedded import running_dsn
from relay.process.errors import CannotRun
from relay.settings import Settings, read
from relay.store.db.database import Database
from tests.support.installation import START_SECONDS, Installation, Service, add_endpoint, eventually, post
from tests.support.messages import numbers

RESERVED = 3
"""Connections that PostgreSQL reserves for superusers."""


def settings(workers: int, pool: int) -> Settings:
    return read({"RELAY_WORKERS": str(workers), "RELAY_DATABASE_POOL": str(pool)})


@pytest.mark.parametrize(("workers", "pool"), [*itertools.product([1, 2, 5, 6, 8, 16, 64], [6, 9, 12, 100, 1000])])
def test_embedded_server_fits_every_pool_or_fails_to_start(workers: int, pool: int) -> None:
    requested = settings(workers, pool)
    if total_connections(requested) * 1.25 > MAX_EMBEDDED_CONNECTIONS - SPARE_CONNECTIONS:
        with pytest.raises(CannotRun, match="DATABASE_URL"):
            embedded_max_connections(requested)
    else:
        assert total_connections(requested) + RESERVED < embedded_max_connections(requested) <= MAX_EMBEDDED_CONNECTIONS


def test_default_pool_fits_any_worker_count() -> None:
    assert all(embedded_max_connections(settings(workers, 8)) for workers in range(1, 65))


async def test_connection_check_allows_exactly_the_server_limit(database: Database) -> None:
    async with database.connection() as connection:
        allowed = int(await connection.fetchval("show max_connections")) - RESERVED
    await check_connections(database, allowed, settings(1, 8))
    with pytest.raises(CannotRun, match=rf"\b{allowed}\b.*max_connections"):
        await check_connections(database, allowed + 1, settings(1, 8))


@pytest.fixture
def external(tmp_path: Path, database_dsn: str) -> Iterator[Installation]:
    """Provide an installation that uses an external database."""
    installation = Installation(tmp_path, database_dsn)
    try:
        yield installation
    finally:
        installation.close()


def startup_error(service: Service) -> str:
    """Return the single line logged by a service that fails to start."""
    assert service.wait(START_SECONDS) == 1
    (line,) = service.log.read_text().splitlines()
    return line


@pytest.mark.slow
@pytest.mark.parametrize("kind", ["gateway", "dispatcher"])
def test_service_exceeding_connection_limit_does_not_start(external: Installation, kind: str) -> None:
    line = startup_error(getattr(external, kind)(workers="2", database_pool="150"))
    assert {2, 150, 300} <= set(numbers(line))
    assert all(name in line for name in ("RELAY_WORKERS", "RELAY_DATABASE_POOL", "max_connections"))


def test_up_counts_gateway_and_dispatcher_workers(external: Installation) -> None:
    assert 200 in numbers(startup_error(external.up(database_pool="100")))
    assert external.processes() == []


@pytest.mark.slow
async def test_eight_workers_of_each_kind_connect_and_deliver(standalone: Installation) -> None:
    service = standalone.up("--dev", "--workers", "8")
    assert service.started
    assert len(service.workers()) == 8
    dsn = running_dsn(standalone.directory / "data")
    assert dsn is not None
    add_endpoint(service, f"{service.started['receiver']}/ok")
    posts = [asyncio.to_thread(post, service, b'{"type": "a.type"}') for _ in range(64)]
    assert {reply.status_code for reply in await asyncio.gather(*posts)} == {202}
    connection = await asyncpg.connect(dsn)
    try:

        async def all_closed() -> bool:
            return bool(await connection.fetchval("select count(*) = 64 from receipts where outcome = 'delivered'"))

        await eventually(all_closed, START_SECONDS, "every receipt closes")
        await fill(connection, dsn, total_connections(settings(8, 8)))
    finally:
        await connection.close()
    async with httpx.AsyncClient(base_url=service.url, trust_env=False) as client:
        assert (await client.get("/readyz")).status_code == 200


async def fill(connection: asyncpg.Connection, dsn: str, total: int) -> None:
    """Open connections until the total equals the combined size of all pools."""
    existing = int(await connection.fetchval("select count(*) from pg_stat_activity where usename = session_user"))
    async with contextlib.AsyncExitStack() as stack:
        for _ in range(total - existing):
            stack.push_async_callback((await asyncpg.connect(dsn)).close)
