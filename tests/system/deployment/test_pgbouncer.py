"""Run the gateway's API through a real PgBouncer in transaction mode.

PgBouncer has only two server connections, so nearly every transaction runs in a different session.
"""

import asyncio
import json
from collections.abc import Iterator
from pathlib import Path

import httpx
import pytest

from tests.support.database import Server
from tests.support.installation import (
    LOOPBACK,
    NO_CA_CONTEXT,
    Installation,
    Service,
    add_endpoint,
    api,
    eventually,
    free_port,
    post,
)
from tests.support.servers.pgbouncer import PgBouncer, Program
from tests.support.servers.receiver import Receiver
from tests.system.conftest import fresh_database

pytestmark = pytest.mark.slow

DEADLINE = 60.0
EVENTS = 60
CALLERS = 12


@pytest.fixture
def pooler(pgbouncer_program: Program, installation: Installation, tmp_path: Path) -> Iterator[PgBouncer]:
    """A PgBouncer in front of the installation's database, configured as the API pooler."""
    assert installation.dsn is not None
    with PgBouncer(pgbouncer_program, tmp_path / "pgbouncer", installation.dsn) as running:
        installation.environment["RELAY_API_POOLER_URL"] = running.dsn
        yield running
        installation.close()


async def test_api_works_through_a_transaction_pooler(
    installation: Installation, pooler: PgBouncer, receiver: Receiver
) -> None:
    """Concurrent clients read and write while events are delivered. The fixture then verifies the database."""
    gateway = installation.gateway(database_pool="14")
    installation.dispatcher()
    add_endpoint(gateway, receiver.url())
    limits = httpx.Limits(max_connections=CALLERS)
    async with httpx.AsyncClient(
        base_url=gateway.url, timeout=DEADLINE, trust_env=False, verify=NO_CA_CONTEXT, limits=limits
    ) as client:
        await asyncio.gather(*(_exercise_api(client, number, receiver.url()) for number in range(EVENTS)))
    await installation.wait_until_delivered(EVENTS, DEADLINE)
    names = "select application_name, count(*) from pg_stat_activity where datname = current_database() group by 1"
    sessions: dict[str, int] = dict(map(tuple, await installation.fetch(names)))
    assert sessions["relay gateway api"] <= 2, "the API must use only the pooler's connections"
    assert sessions["relay gateway appends"] >= 1, "appends must connect directly"
    assert sessions["relay dispatcher wake-ups"] == 1, "the listener must keep its own session"


async def _exercise_api(client: httpx.AsyncClient, number: int, url: str) -> None:
    """Post an event and read its receipt. Then create, update, list and delete an unrelated endpoint."""
    headers = {"relay-event-type": "load.posted"}
    accepted = await client.post("/v1/events", json={"number": number}, headers=headers)
    assert accepted.status_code == 202, accepted.text
    receipt = await client.get(f"/v1/receipts/{accepted.json()['receipt_id']}")
    assert receipt.status_code == 200, receipt.text
    created = await client.post("/v1/endpoints", json={"url": url, "name": f"other-{number}", "event_types": ["other"]})
    assert created.status_code == 201, created.text
    path = f"/v1/endpoints/{created.json()['id']}"
    changed = await client.patch(path, json={"rate_per_second": number + 1})
    assert changed.status_code == 200, changed.text
    assert (await client.get(path)).json()["rate_per_second"] == number + 1
    duplicate = await client.post("/v1/endpoints", json={"url": url, "name": f"other-{number}"})
    assert duplicate.status_code == 422, duplicate.text
    for listing in ("/v1/receipts?limit=5", "/v1/endpoints?limit=5", "/v1/audit?limit=5", "/v1/dead-letters"):
        assert (await client.get(listing)).status_code == 200, listing
    assert (await client.delete(path)).status_code == 204


async def test_pooler_outage_affects_the_api_but_not_events(
    installation: Installation, pooler: PgBouncer, receiver: Receiver
) -> None:
    gateway = installation.gateway()
    installation.dispatcher()
    add_endpoint(gateway, receiver.url())
    pooler.kill()
    assert _list(gateway).json()["code"] == "database_unavailable"
    for _ in range(5):
        assert post(gateway, b"{}", relay_event_type="load.posted").status_code == 202
    receiver.wait_for(5, DEADLINE)
    with api(gateway) as client:
        assert client.get("/readyz").status_code == 200
    pooler.start()

    async def responds() -> bool:
        return _list(gateway).status_code == 200

    await eventually(responds, DEADLINE, "the API responds again without a restart")


def _list(gateway: Service) -> httpx.Response:
    with api(gateway) as client:
        return client.get("/v1/endpoints")


def test_gateway_rejects_a_pooler_for_another_database(
    installation: Installation, pooler: PgBouncer, database_server: Server, template_database: str
) -> None:
    with fresh_database(database_server, template_database) as other:
        pooler.set_upstream(other)
        pooler.kill()
        pooler.start()
        installation.environment["RELAY_API_POOLER_URL"] = pooler.dsn
        gateway = installation.gateway()
        assert gateway.wait(DEADLINE) == 1
        assert "RELAY_API_POOLER_URL" in gateway.log_tail()
        assert _pooler_level(installation) == "fault"
        pooler.kill()


@pytest.mark.parametrize("mode", ["session", "transaction"])
@pytest.mark.parametrize("ignored", [False, True])
def test_database_url_must_not_point_at_a_pooler(
    installation: Installation, pooler: PgBouncer, mode: str, ignored: bool
) -> None:
    """A pooler can silently drop Relay's session settings, which would slow down commits and cause table scans."""
    names = (
        "plan_cache_mode,jit,enable_seqscan,idle_in_transaction_session_timeout,statement_timeout,synchronous_commit"
    )
    sockets = "tcp_keepalives_idle,tcp_keepalives_interval,tcp_keepalives_count,tcp_user_timeout"
    pooler.extra_config = f"pool_mode = {mode}" + (
        f"\nignore_startup_parameters = {names},{sockets}" if ignored else ""
    )
    assert installation.dsn is not None
    pooler.set_upstream(installation.dsn)
    pooler.kill()
    pooler.start()
    installation.environment |= {"DATABASE_URL": pooler.dsn, "RELAY_API_POOLER_URL": ""}
    for service in (installation.gateway(), installation.dispatcher()):
        assert service.wait(DEADLINE) == 1
        assert "RELAY_API_POOLER_URL" in service.log_tail()


def test_gateway_does_not_start_while_its_pooler_is_down(installation: Installation, pooler: PgBouncer) -> None:
    assert _pooler_level(installation) == "ok"
    pooler.kill()
    gateway = installation.gateway()
    assert gateway.wait(DEADLINE) == 1
    assert "RELAY_API_POOLER_URL" in gateway.log_tail()
    assert _pooler_level(installation) == "fault"


def _pooler_level(installation):
    """Return the level of the `pooler` check of `relay doctor`."""
    installation.environment["RELAY_URL"] = f"http://{LOOPBACK}:{free_port()}"
    checks = json.loads(installation.run("doctor", "--json").stdout)["checks"]
    (level,) = (each["level"] for each in checks if each["check"] == "pooler")
    return level
