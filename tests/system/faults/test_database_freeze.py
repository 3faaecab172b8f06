"""The database is frozen and later resumed. Its connections stay open but unresponsive.

Every request gets a 503 while the database is still frozen, and a retry with the same key creates one event. The
gateway's tests check the exact timeouts with a fake clock.
"""

import asyncio
import signal
from collections.abc import AsyncIterator, Iterator
from contextlib import asynccontextmanager
from pathlib import Path

import httpx
import pytest

from relay.embedded.server import EmbeddedServer
from relay.process.watchdog import FROZEN_SECONDS
from tests.support.installation import Installation, Service, add_endpoint, api, eventually, kill, wait_for_new_worker
from tests.support.processes import children
from tests.support.servers.postgres import throwaway_server
from tests.support.servers.receiver import Receiver
from tests.system.conftest import managed

pytestmark = pytest.mark.slow

DEADLINE = 60.0
POSTS = 100


@pytest.fixture
def server() -> Iterator[EmbeddedServer]:
    """A dedicated PostgreSQL server."""
    with throwaway_server() as running:
        yield running


@pytest.fixture
def installation(server: EmbeddedServer, tmp_path: Path, request: pytest.FixtureRequest) -> Iterator[Installation]:
    """An installation on the dedicated server."""
    yield from managed(Installation(tmp_path, server.dsn), request)


@asynccontextmanager
async def frozen(server: EmbeddedServer) -> AsyncIterator[None]:
    """Suspend all of the server's processes inside the block."""
    stopped = [server.pid, *children(server.pid)]
    for pid in stopped:
        kill(pid, signal.SIGSTOP)
    try:
        yield
    finally:
        for pid in stopped:
            kill(pid, signal.SIGCONT)


async def post(client: httpx.AsyncClient, number: int) -> httpx.Response:
    headers = {"idempotency-key": f"key-{number}"}
    return await client.post("/v1/events", json={"type": "load.posted", "number": number}, headers=headers)


async def test_frozen_database_returns_503_and_retries_are_idempotent(
    installation: Installation, server: EmbeddedServer, receiver: Receiver
) -> None:
    assert installation.run("migrate").returncode == 0
    gateway, dispatcher = installation.gateway(), installation.dispatcher()
    dispatcher.worker()
    add_endpoint(gateway, receiver.url("/ok"))
    limits = httpx.Limits(max_connections=POSTS)
    async with httpx.AsyncClient(base_url=gateway.url, timeout=DEADLINE, limits=limits) as client:
        assert (await post(client, 0)).status_code == 202
        async with frozen(server):
            posts = [asyncio.create_task(post(client, number)) for number in range(POSTS)]
            async with httpx.AsyncClient(base_url=gateway.url, timeout=DEADLINE) as other:
                for path in ("/readyz", "/v1/endpoints"):
                    assert (await other.get(path)).status_code == 503
            for response in await asyncio.gather(*posts):
                assert (response.status_code, response.json()["code"]) == (503, "database_unavailable")
                assert "retry-after" in response.headers
        await wait_until_ready(gateway)
        again = [await post(client, number) for number in range(POSTS)]
    assert {response.status_code for response in again} == {202}
    assert await installation.value("select count(*) from journal") == POSTS
    await installation.wait_until_delivered(POSTS, DEADLINE)


async def test_frozen_database_does_not_block_shutdown(
    installation: Installation, server: EmbeddedServer, receiver: Receiver
) -> None:
    assert installation.run("migrate").returncode == 0
    gateway, dispatcher = installation.gateway(), installation.dispatcher()
    dispatcher.worker()
    add_endpoint(gateway, receiver.url("/slow?ms=500"))
    async with httpx.AsyncClient(base_url=gateway.url, timeout=DEADLINE) as client:
        assert (await post(client, 0)).status_code == 202
        async with frozen(server):
            waiting = asyncio.create_task(post(client, 1))
            await asyncio.sleep(0)  # Let this request take the existing connection first.
            assert (await client.get("/healthz")).status_code == 200
            codes = await asyncio.gather(asyncio.to_thread(gateway.stop), asyncio.to_thread(dispatcher.stop))
            assert (await waiting).status_code == 503
    assert list(codes) == [0, 0]
    for service in (gateway, dispatcher):
        assert '"process_stopped"' in service.log_tail()


async def wait_until_ready(gateway: Service) -> None:
    async def is_ready() -> bool:
        with api(gateway) as client:
            return (await asyncio.to_thread(client.get, "/readyz")).status_code == 200

    await eventually(is_ready, DEADLINE, "the gateway is ready again")


async def test_only_a_frozen_worker_is_replaced(installation, server, receiver):
    """Its neighbors wait for the database, or are suspended together with their parent, for just as long."""
    assert installation.run("migrate").returncode == 0
    gateway, waiting, suspended, stuck = installation.gateway(), *(installation.dispatcher() for _ in range(3))
    kept = {service: service.worker() for service in (gateway, waiting, suspended)}
    victim = stuck.worker()
    add_endpoint(gateway, receiver.url("/ok"))
    async with httpx.AsyncClient(base_url=gateway.url, timeout=DEADLINE) as client:
        async with frozen(server):
            for pid in (suspended.pid, kept[suspended]):
                kill(pid, signal.SIGSTOP)
            try:
                assert (await post(client, 0)).status_code == 503
                kill(victim, signal.SIGSTOP)

                async def is_killed():
                    return victim not in stuck.workers().values()

                await eventually(is_killed, FROZEN_SECONDS + DEADLINE, "the frozen worker is killed")
                kill(suspended.pid, signal.SIGCONT)  # The parent wakes up some seconds before its worker.
                assert (await post(client, 0)).status_code == 503
            finally:
                for pid in (suspended.pid, kept[suspended]):
                    kill(pid, signal.SIGCONT)

        async def is_accepted():
            return (await post(client, 0)).status_code == 202

        await eventually(is_accepted, DEADLINE, "the event is accepted")
    await installation.wait_until_delivered(1, DEADLINE)
    await wait_for_new_worker(stuck, victim)
    assert {service: service.worker() for service in kept} == kept
