"""The shipped proxies neither drop, repeat nor time out a vendor's request that waits for the database."""

import asyncio
import base64
import hmac
import json
import ssl
import subprocess
from contextlib import AsyncExitStack, asynccontextmanager

import httpx
import pytest

from relay.gateway.ingest.vendors.outage_queue import WaitLimits
from relay.portability.tls import client_context
from tests.support.certificates import issue
from tests.support.doc_blocks import block
from tests.support.installation import LOOPBACK, api, eventually, free_port
from tests.support.raw_http import RawConnection, request
from tests.support.servers import caddy
from tests.support.servers.faulty_proxy import FaultyProxy
from tests.support.servers.haproxy import SETTINGS, balanced, is_ok
from tests.support.servers.nginx import MAIN, running_nginx

pytestmark = pytest.mark.slow

DEADLINE = 30.0
SECRET = "the-vendors-secret"
HANG_UPS = 420  # More than nginx can hold by default.


def trusting(ca_file):
    trust = client_context(cafile=ca_file)
    trust.maximum_version = ssl.TLSVersion.TLSv1_2  # With TLS 1.3's unread tickets, closing would reset the connection.
    return trust


@asynccontextmanager
async def behind_caddy(directory, upstream):
    async with caddy.proxy(directory, upstream, wait="30s") as client:
        yield str(client.base_url), trusting(directory / caddy.ROOT_CERTIFICATE)


@asynccontextmanager
async def behind_nginx(directory, upstream):
    port, issued = free_port(), issue(directory, LOOPBACK)
    script = block("docs/operations/separate-services.md", "cat > /etc/nginx").text
    for old, new in {
        "/etc/nginx": str(directory),
        "listen 443": f"listen {LOOPBACK}:{port}",
        "http://127.0.0.1:8080": upstream,
        "systemctl reload nginx": "",
    }.items():
        assert old in script
        script = script.replace(old, new)
    (directory / "conf.d").mkdir()
    (directory / "nginx.conf").write_text(MAIN)
    values = {
        "HOST": LOOPBACK,
        "TEAM_NETWORK": LOOPBACK,
        "CERTIFICATE": issued.certificate,
        "CERTIFICATE_KEY": issued.key,
    }
    await asyncio.to_thread(subprocess.run, ["sh", "-ec", script], env=values, timeout=DEADLINE, check=True)
    async with running_nginx(directory, port):
        yield f"https://{LOOPBACK}:{port}", trusting(issued.ca_file)


class Shop:
    """A WooCommerce source. Its events have no ID, so a repeated request becomes a second event."""

    def __init__(self, gateway):
        with api(gateway) as client:
            key = client.post("/v1/keys", json={"name": "admin", "scopes": ["admin"]}).json()["secret"]
            client.headers["authorization"] = f"Bearer {key}"
            source = client.post("/v1/sources", json={"name": "shop", "provider": "woocommerce", "secret": SECRET})
        self._path = httpx.URL(source.raise_for_status().json()["ingest_url"]).path
        self.sent = 0

    async def send(self, url, trust=None):
        """Send a request, and return its open connection."""
        self.sent += 1
        body = json.dumps({"number": self.sent}).encode()
        headers = {
            "content-type": "application/json",
            "idempotency-key": str(self.sent),  # This lets a proxy retry, and the source ignores it.
            "x-wc-webhook-topic": "order.created",
            "x-wc-webhook-signature": base64.b64encode(hmac.digest(SECRET.encode(), body, "sha256")).decode(),
        }
        data = request("POST", self._path, headers=headers, body=body)
        connection = await RawConnection.connect(url, trust)
        await connection.write(data.replace(b"relay.test", LOOPBACK.encode()))
        return connection


@pytest.fixture
async def database(installation):
    async with FaultyProxy(installation.dsn) as proxy:
        installation.environment["DATABASE_URL"] = proxy.dsn
        yield proxy


@pytest.fixture
async def outage(installation, database, haproxy, tmp_path):
    """A shop whose gateway has lost its database, and the URL and TLS context of each chain of proxies."""
    gateway = installation.gateway()
    shop = await asyncio.to_thread(Shop, gateway)
    async with await shop.send(gateway.url) as connection:
        assert (await connection.read_response()).status == 200
    async with AsyncExitStack() as stack:
        client, url, monitor = await stack.enter_async_context(balanced(haproxy, tmp_path, SETTINGS, [gateway] * 2))
        chains = {"haproxy": (url, None)}
        for name, front, upstream in (
            ("caddy", behind_caddy, gateway.url),
            ("nginx", behind_nginx, gateway.url),
            ("caddy-haproxy", behind_caddy, url),
            ("nginx-haproxy", behind_nginx, url),
        ):
            (tmp_path / name).mkdir()
            chains[name] = await stack.enter_async_context(front(tmp_path / name, upstream))
        database.go_down()

        async def is_noticed():
            return not await is_ok(client, monitor)

        await eventually(is_noticed, DEADLINE, "HAProxy notices the outage")
        yield shop, chains


@pytest.mark.parametrize("chain", ["haproxy", "caddy", "nginx", "caddy-haproxy", "nginx-haproxy"])
async def test_request_is_stored_once_although_its_vendor_hangs_up(installation, database, outage, chain):
    shop, chains = outage
    for _ in range(HANG_UPS):
        connection = await shop.send(*chains[chain])
        await connection.close()

    async with await shop.send(*chains[chain]) as patient:
        database.come_up()
        assert (await patient.read_response()).status == 200

    async def are_stored():
        return await installation.value("select count(*) from receipts") >= shop.sent

    await eventually(are_stored, DEADLINE, "every event is stored")
    assert await installation.value("select count(*) from receipts") == shop.sent


async def test_longest_wait_ends_with_relays_own_response(outage):
    shop, chains = outage
    connections = [await shop.send(*chain) for chain in chains.values()]

    for connection in connections:
        async with connection:
            reply = await connection.read_response(WaitLimits().seconds + DEADLINE)
        assert (reply.status, reply.json()["code"]) == (503, "database_unavailable")
