"""Long polls and rolling restarts behind the load balancer in ``ops/haproxy``."""

import asyncio
import re
from pathlib import Path

import httpx
import pytest

from relay.gateway.api.v1 import receipts
from relay.services.pull import models as pull
from tests.support.installation import Installation, api, eventually
from tests.support.raw_http import RawConnection, request
from tests.support.servers.haproxy import SETTINGS, HAProxy, balanced, is_ok
from tests.web.server.serving import hello, served

DEADLINE = 30.0
SENDERS = 8


def test_documented_haproxy_config_is_valid(haproxy: HAProxy, tmp_path: Path) -> None:
    result = haproxy.check_config(tmp_path, SETTINGS)
    assert (result.returncode, result.stderr) == (0, "")


@pytest.mark.slow
async def test_rolling_restart_is_invisible_to_idempotent_senders(
    installation: Installation, haproxy: HAProxy, tmp_path: Path
) -> None:
    """A request that races with the close of a keep-alive connection gets an empty response, which HAProxy retries.

    HAProxy would not retry after a connection reset.
    """
    statuses = await _rolling_restart(installation, haproxy, tmp_path, SETTINGS)
    assert set(statuses) == {202}
    assert await installation.value("select count(*) from receipts") == len(statuses)


@pytest.mark.slow
async def test_rolling_restart_with_shutdown_delay_needs_no_retries(
    installation: Installation, haproxy: HAProxy, tmp_path: Path
) -> None:
    retry_lines = ("    option redispatch 1\n", "    retry-on conn-failure empty-response\n")
    settings = SETTINGS.replace("    retries 2\n", "    retries 0\n")
    for line in retry_lines:
        settings = settings.replace(line, "")
    installation.environment["RELAY_SHUTDOWN_DELAY_SECS"] = "5"
    statuses = await _rolling_restart(installation, haproxy, tmp_path, settings)
    assert set(statuses) == {202}


def test_documented_timeout_outlasts_every_long_poll():
    timeouts = re.findall(r"timeout server (\d+)s", SETTINGS)
    assert min(map(int, timeouts)) > max(pull.MAX_WAIT_SECONDS, receipts.MAX_WAIT_SECONDS)


@pytest.mark.slow
async def test_longest_polls_return_200(installation, haproxy, tmp_path):
    gateway, wait = installation.gateway(), {"wait_seconds": pull.MAX_WAIT_SECONDS}
    async with balanced(haproxy, tmp_path, SETTINGS, [gateway, gateway]) as (client, url, _):
        client.base_url, client.timeout = url, pull.MAX_WAIT_SECONDS + DEADLINE
        receipt = (await client.post("/v1/events", json={"type": "never.routed"})).json()["receipt_id"]
        endpoint = (await client.post("/v1/endpoints", json={"transport": "pull", "name": "worker"})).json()["id"]
        cursor = (await client.post("/v1/listen", json={})).json()["next_after"]
        received, heard, waited = responses = await asyncio.gather(
            client.post(f"/v1/endpoints/{endpoint}/receive", json=wait),
            client.post("/v1/listen", json=wait | {"after": cursor}),
            client.get(f"/v1/receipts/{receipt}/wait", params={"timeout": receipts.MAX_WAIT_SECONDS}),
        )
    assert [each.status_code for each in responses] == [200, 200, 200]
    assert (received.json()["data"], heard.json()["data"], waited.json()["state"]) == ([], [], "open")


async def test_closed_poll_is_reported_to_the_server(haproxy, tmp_path):
    waiting, left = asyncio.Event(), asyncio.Event()

    async def poll(scope, receive, send):
        if scope["method"] == "POST":
            waiting.set()
            while (await receive())["type"] != "http.disconnect":
                pass
            left.set()
        await hello(scope, receive, send)

    async with (
        served(poll) as server,
        balanced(haproxy, tmp_path, SETTINGS, [server, server]) as (_, url, _),
        asyncio.timeout(DEADLINE),
    ):
        async with await RawConnection.connect(url) as consumer:
            await consumer.write(request("POST", "/receive", body=b"{}"))
            await waiting.wait()
            assert not left.is_set()
        await left.wait()


async def test_vendors_request_depends_on_no_idle_connection(haproxy, tmp_path):
    """An idle connection may lead to a lost machine. Caddy sends a HEAD request before each vendor's."""
    requests = []

    async def record(scope, receive, send):
        if scope["method"] != "GET":
            requests.append((scope["method"], scope["client"]))
        await hello(scope, receive, send)

    async with served(record) as server, balanced(haproxy, tmp_path, SETTINGS, [server, server]) as (client, url, _):
        for _ in range(6):
            assert (await client.head(f"{url}/healthz")).status_code == 200
            assert (await client.post(f"{url}/in/source")).status_code == 200

    assert [method for method, _ in set(requests)] == ["POST"] * 6


@pytest.mark.slow
def test_gateway_ignores_service_links_and_client_settings(installation):
    installation.environment |= {"RELAY_GATEWAY_PORT": "tcp://127.0.0.1:8080", "RELAY_API_KEY_FILE": "absent"}
    assert installation.gateway().started


@pytest.mark.slow
def test_head_matches_get(installation):
    with api(installation.gateway()) as client:
        documented = [path for path, item in client.get("/openapi.json").json()["paths"].items() if "get" in item]
        for path in ("/", "/healthz", "/readyz", "/metrics", "/docs", "/console/", "/portal/", *documented):
            head, get = (client.request(method, path, headers={"accept": "text/html"}) for method in ("HEAD", "GET"))
            assert head.status_code == get.status_code, path
            assert head.headers.get("content-type") == get.headers.get("content-type"), path


@pytest.mark.slow
async def test_keep_alive_setting_closes_an_idle_connection(installation):
    installation.environment["RELAY_KEEP_ALIVE_SECS"] = "1"
    async with await RawConnection.connect(installation.gateway().url) as wire, asyncio.timeout(DEADLINE):
        assert (await wire.exchange(request("GET", "/healthz"))).status == 200
        await wire.wait_closed()


async def _rolling_restart(installation: Installation, haproxy: HAProxy, directory: Path, settings: str) -> list[int]:
    """Restart two gateways in turn while senders post through HAProxy, and return all status codes."""
    gateways = [installation.gateway(), installation.gateway()]
    async with balanced(haproxy, directory, settings, gateways) as (client, url, monitor_url):
        stop = asyncio.Event()
        names = [f"sender-{each}" for each in range(SENDERS)]
        senders = [asyncio.create_task(_send(client, url, name, stop)) for name in names]
        for gateway in gateways:
            assert await asyncio.to_thread(gateway.stop) == 0
            gateway.start()
            assert await asyncio.to_thread(lambda each=gateway: each.started)  # type: ignore[misc] # mypy cannot infer the lambda's type
            await eventually(lambda: is_ok(client, monitor_url), DEADLINE, "HAProxy sees the restarted gateway")
        stop.set()
        return [status for sent in await asyncio.gather(*senders) for status in sent]


async def _send(client: httpx.AsyncClient, url: str, name: str, stop: asyncio.Event) -> list[int]:
    """Post events with distinct idempotency keys until stopped, and return the status codes."""
    statuses: list[int] = []
    while not stop.is_set():
        key = {"Idempotency-Key": f"{name}-{len(statuses)}"}
        response = await client.post(f"{url}/v1/events", json={"type": "order.paid"}, headers=key)
        statuses.append(response.status_code)
    return statuses
