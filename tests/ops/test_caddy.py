"""The shipped Caddyfile, on a real Caddy. A restart takes the steps of relay.service."""

import asyncio
import json

import httpx
import psutil
import pytest

from tests.gateway.api.scopes.routes import ALLOWED
from tests.support import systemd_units
from tests.support.doc_blocks import block
from tests.support.installation import LOOPBACK, START_SECONDS, Installation, eventually
from tests.support.servers import caddy

SENDERS = 8


@pytest.fixture
def installation(tmp_path, database_dsn):
    created = Installation(tmp_path, database_dsn)
    yield created
    created.close()


async def restart(gateway, directory):
    for command in systemd_units.unit(systemd_units.SINGLE)["ExecStop"]:
        words = command.removeprefix("-").replace("/run/relay", str(directory)).split()
        assert await (await asyncio.create_subprocess_exec(*words)).wait() == 0
    assert await asyncio.to_thread(gateway.stop) == 0
    (directory / "stopping").unlink()
    gateway.start()


async def test_requests_wait_for_a_restart_and_keep_their_bodies(installation, tmp_path):
    key = json.loads(installation.run("keys", "create", "--local", "--json").stdout)["secret"]
    gateway = installation.gateway()
    sent, done = {}, asyncio.Event()

    async def send(client, sender):
        while not done.is_set():
            body = json.dumps({"type": "sample", "sender": sender, "number": len(sent), "text": "x" * 900 * sender})
            response = await client.post("/v1/events", content=body)
            assert response.status_code == 202, response.text
            sent[response.json()["receipt_id"]] = body

    async def wait_for_traffic():
        target = len(sent) + 3 * SENDERS
        await eventually(lambda: asyncio.to_thread(lambda: len(sent) >= target), START_SECONDS, "events are accepted")

    async with caddy.proxy(tmp_path, gateway.url, wait="120s") as client:
        client.headers.update({"authorization": f"Bearer {key}", "content-type": "application/json"})
        async with asyncio.TaskGroup() as senders:
            for sender in range(SENDERS):
                senders.create_task(send(client, sender))
            await wait_for_traffic()
            await restart(gateway, tmp_path)
            await wait_for_traffic()
            done.set()
        for receipt, body in sent.items():
            assert (await client.get(f"/v1/receipts/{receipt}/payload")).text == body


async def test_check_reuses_its_connection(installation, tmp_path):
    gateway = installation.gateway()
    async with caddy.proxy(tmp_path, gateway.url, wait="30s") as client:
        for _ in range(40):
            assert (await client.get("/healthz")).status_code == 200
        address = (LOOPBACK, httpx.URL(gateway.url).port)
        assert 0 < sum(address in (each.laddr, each.raddr) for each in psutil.net_connections("tcp")) < 20


async def test_wait_ends_with_502_and_logs_no_credentials(installation, tmp_path):
    gateway = installation.gateway()
    async with caddy.proxy(tmp_path, gateway.url, wait="1s") as client:
        gateway.stop()
        response = await client.post("/in/hidden-path", headers={"X-Gitlab-Token": "hidden-header"})
    log = (tmp_path / caddy.LOG).read_text()
    assert response.status_code == 502
    assert '"status":502' in log
    assert "hidden" not in log


async def test_manuals_paths_admit_a_customers_routes_and_no_administration(installation, tmp_path):
    paths = block("docs/guides/portal.md", "path /api/v1").text
    edits = {"/readyz\n": f"/readyz\n{paths}\n", "203.0.113.0/24": "203.0.113.1"}
    customers = {route.split()[1] for route, users in ALLOWED.items() if "viewer" in users}
    private = {"/metrics", "/console/", "/v1/events", "/v1/keys", "/v1/tenants", "/v1/endpoints/%2e%2e/keys"}

    async with caddy.proxy(tmp_path, installation.gateway().url, wait="30s", edits=edits) as outsider:
        responses = {path: await outsider.get(path) for path in customers | private}

    assert {path for path, response in responses.items() if "team's addresses" in response.text} == private
