"""Run the commands of ``docker-compose.yml`` in dependency order against a real PostgreSQL."""

from __future__ import annotations

import asyncio
import stat
from collections.abc import AsyncIterator, Iterator
from dataclasses import dataclass
from pathlib import Path
from urllib.parse import quote, urlsplit, urlunsplit

import httpx
import pytest

from tests.support.compose_stack import PASSWORD, ComposeStack, create_role, is_ready
from tests.support.database import Server
from tests.support.installation import NO_CA_CONTEXT, Installation, eventually
from tests.support.servers.faulty_proxy import FaultyProxy
from tests.support.servers.postgres import throwaway_server
from tests.system.conftest import managed

pytestmark = [pytest.mark.slow, pytest.mark.isolated]  # The images listen on 0.0.0.0.

DELIVERED_SECONDS = 30.0


@pytest.fixture(scope="module")
def container() -> Iterator[Server]:
    """A server like the `postgres` image with a new volume: only a superuser exists."""
    with throwaway_server() as server:
        yield Server(Server(server.superuser_dsn).dsn("postgres"))


@pytest.fixture
def relay_dsn(container: Server) -> Iterator[str]:
    """The DSN of the role and database that the Compose init script creates."""
    _reset(container)
    create_role(container.superuser_dsn)
    parts = urlsplit(container.dsn("relay"))
    password = quote(PASSWORD["POSTGRES_RELAY_PASSWORD"], safe="")
    yield urlunsplit(parts._replace(netloc=f"relay:{password}@"))
    _reset(container)


def _reset(container: Server) -> None:
    asyncio.run(container.run("drop database if exists relay with (force)"))
    asyncio.run(container.run("drop role if exists relay"))


@pytest.fixture
async def stack(relay_dsn: str, tmp_path: Path, request: pytest.FixtureRequest) -> AsyncIterator[ComposeStack]:
    """The stack with only the database running."""
    async with FaultyProxy(relay_dsn) as proxy:
        for installation in managed(Installation(tmp_path, None), request):
            yield ComposeStack(installation, proxy.dsn)


@dataclass(frozen=True, slots=True)
class _Caller:
    """An API client that uses the key that `init` wrote to the volume."""

    stack: ComposeStack

    async def call(self, method: str, path: str, body: object = None) -> httpx.Response:
        headers = {"authorization": f"Bearer {self.stack.read_key_file('api.key')}"}
        async with httpx.AsyncClient(
            base_url=f"http://127.0.0.1:{self.stack.ports['8080']}", verify=NO_CA_CONTEXT, trust_env=False, timeout=30
        ) as client:
            return await client.request(method, path, json=body, headers=headers)


async def test_stack_starts_and_delivers_an_event(stack: ComposeStack) -> None:
    assert await asyncio.to_thread(is_ready, int(stack.ports["5432"]))
    await stack.complete("init")
    for name in ("testkit", "dispatcher", "gateway"):
        stack.start(name)
    for name in ("testkit", "dispatcher", "gateway"):
        await stack.wait_until_healthy(name)
    caller = _Caller(stack)

    created = await caller.call(
        "POST", "/v1/endpoints", {"url": stack.localize("http://testkit:9099/ok"), "name": "demo"}
    )
    assert created.status_code == 201, created.text
    posted = await caller.call("POST", "/v1/events", {"type": "order.paid"})
    assert posted.status_code == 202, posted.text
    receipt = posted.json()["receipt_id"]
    closed = await caller.call("GET", f"/v1/receipts/{receipt}/wait?timeout={DELIVERED_SECONDS:g}")

    assert (closed.json()["state"], closed.json()["outcome"]) == ("closed", "delivered")


async def test_stack_rejects_unauthenticated_requests(stack: ComposeStack) -> None:
    await stack.complete("init")
    stack.start("gateway")
    async with httpx.AsyncClient(verify=NO_CA_CONTEXT, trust_env=False, timeout=30) as client:

        async def rejected() -> bool:
            try:
                response = await client.post(f"http://127.0.0.1:{stack.ports['8080']}/v1/events", json={"type": "a"})
            except httpx.ConnectError:
                return False
            assert response.status_code == 401, response.text
            return True

        await eventually(rejected, DELIVERED_SECONDS, "the gateway responds")


async def test_init_is_idempotent_and_prints_no_keys(stack: ComposeStack) -> None:
    output = await stack.complete("init")
    keys = {name: stack.read_key_file(name) for name in ("api.key", "secret.key")}
    output += await stack.complete("init")

    assert {name: stack.read_key_file(name) for name in keys} == keys
    assert [text for text in keys.values() if text in output] == []


async def test_key_files_are_private(stack: ComposeStack) -> None:
    await stack.complete("init")
    modes = {path.name: stat.S_IMODE(path.stat().st_mode) for path in stack.keys.iterdir()}
    assert modes == {"api.key": 0o600, "secret.key": 0o600}


async def test_role_owns_its_database_and_is_not_a_superuser(stack: ComposeStack, relay_dsn: str) -> None:
    await stack.complete("init")
    rows = await Installation(stack.keys, relay_dsn).fetch(
        "select rolsuper, rolcreaterole, rolcreatedb, pg_has_role('relay', 'pg_monitor', 'member') as monitors,"
        " (select datdba = pg_roles.oid from pg_database where datname = 'relay') as owns"
        " from pg_roles where rolname = 'relay'"
    )
    assert [tuple(row) for row in rows] == [(False, False, False, True, True)]
