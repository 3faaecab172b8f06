"""Anonymous connections cannot fill a gateway. Memory is measured as the sum of its processes' peaks."""

import asyncio
import json
import re
import signal
import socket
from concurrent.futures import ThreadPoolExecutor
from contextlib import AsyncExitStack, suppress
from pathlib import Path
from urllib.parse import urlsplit

import httpx
import pytest

from relay.portability.resources import raise_open_file_limit
from relay.portability.tls import client_context
from relay.web.server.parser import MAX_HEADERS
from tests.support.certificates import issue
from tests.support.credentials import signature_headers
from tests.support.installation import LOOPBACK, Service, api, free_port, kill
from tests.support.raw_http import RawConnection, request
from tests.support.vendor_requests import signed_request, source_fields

CONNECTIONS = 2000
MEMORY_CAP = 512 * 1024 * 1024
DEADLINE = 120.0
JSON = {"content-type": "application/json"}
FORM = {"content-type": "application/x-www-form-urlencoded"}
EVENT = b'{"type": "order.placed"}'
HEAD = b"POST /v1/events HTTP/1.1\r\nhost: relay.test\r\n"


def start_gateway(installation, *wrapper, **settings):
    """Return a gateway and the Authorization header of its operator."""
    key = installation.run("keys", "create", "operator", "--scope", "operator", "--local", "--json")
    assert key.returncode == 0, key.stderr
    environment = installation.environment | {"RELAY_BIND": f"{LOOPBACK}:{free_port()}"}
    gateway = Service("gateway", ("gateway",), environment, installation.directory / "gateway.log", wrapper)
    installation.services.append(gateway)
    gateway.configure(**settings)
    gateway.start()
    return gateway, {"authorization": "Bearer " + json.loads(key.stdout)["secret"]}


def peak_memory(pid):
    return 1024 * int(re.search(r"VmHWM:\s+(\d+)", Path(f"/proc/{pid}/status").read_text())[1])


def create(client, path, **fields):
    return client.post(path, json=fields).raise_for_status().json()


def unfinished_requests(ingest_path):
    signed, body = dict(signature_headers("nobody", "wrong", b"")), bytes(250_000)
    uploads = {
        "/v1/events": JSON | signed,
        "/v1/endpoints": JSON | signed,
        ingest_path: JSON,
        "/console/sign-in": FORM,
        "/portal/acct_default/sign-in": FORM,
    }
    chunked = f"POST {ingest_path} HTTP/1.1\r\nhost: a\r\ntransfer-encoding: chunked\r\n\r\n".encode()
    return {
        "short headers": [HEAD + b"ab:cd\r\n" * 8600, HEAD + b"ab:cd\r\n" * (MAX_HEADERS - 1)],
        "long heads": [HEAD + b"a:" + b"b" * 65_000, b"GET /" + b"a" * 65_000, b""],
        "bodies": [request("POST", path, headers=headers, body=body)[:-1] for path, headers in uploads.items()],
        "unread responses": [request("GET", "/healthz") * 4000, request("GET", "/docs") * 4000],
        "tiny chunks": [chunked + b"1\r\na\r\n" * 40_000],
    }


def flood(stack, url, payloads, tls=None):
    """Open all the connections first, and then send as much on each as the kernel takes."""
    address = urlsplit(url)

    def connect(_):
        plain = socket.create_connection((address.hostname, address.port), DEADLINE)
        return stack.enter_context(tls.wrap_socket(plain, server_hostname=LOOPBACK) if tls else plain)

    def send(opened):
        for number, connection in enumerate(opened):
            connection.setblocking(False)
            with suppress(OSError):  # The gateway has shed the connection, or is not reading.
                connection.sendall(payloads[number % len(payloads)])

    with ThreadPoolExecutor(50) as threads:
        opened = list(threads.map(connect, range(CONNECTIONS)))
        # A failed write stays in its thread's OpenSSL error queue. In this thread, it would break the real senders.
        threads.submit(send, opened).result()


@pytest.mark.slow
@pytest.mark.timeout(600)
@pytest.mark.parametrize(
    ("scheme", "kind"),
    [
        *(("http", kind) for kind in unfinished_requests("")),
        ("https", "bodies"),
        ("https", "handshakes"),
    ],
)
@pytest.mark.real_start
async def test_flood_replaces_no_worker_and_senders_get_through(installation, tmp_path, scheme, kind):
    raise_open_file_limit(2 * CONNECTIONS)
    issued = issue(tmp_path, LOOPBACK)
    trusting = client_context(cafile=issued.ca_file)
    tls, settings = None, {}
    if scheme == "https":
        tls, settings = trusting, {"tls_cert": str(issued.certificate), "tls_key": str(issued.key)}
    gateway, authorization = start_gateway(installation, keep_alive_secs="600", **settings)
    worker, event = gateway.worker(), request("POST", "/v1/events", headers=JSON | authorization, body=EVENT)
    with httpx.Client(base_url=gateway.url, headers=authorization, verify=trusting, trust_env=False) as client:
        source = create(client, "/v1/sources", name="vendor", **source_fields("stripe"))
    payloads = unfinished_requests(urlsplit(source["ingest_url"]).path)
    payloads["handshakes"] = [b"\x16\x03\x01\x00\x04\x01\x01\xff\xff"]

    async with AsyncExitStack() as stack:
        regular = await stack.enter_async_context(await RawConnection.connect(gateway.url, tls))
        assert (await regular.exchange(event)).status == 202
        flood(stack, gateway.url, payloads[kind], None if kind == "handshakes" else tls)
        for _ in range(5):
            assert (await regular.exchange(event, DEADLINE)).status == 202
            async with await RawConnection.connect(gateway.url, tls) as new:
                assert (await new.exchange(event, DEADLINE)).status == 202
        assert gateway.worker() == worker
        assert peak_memory(gateway.pid) + peak_memory(worker) < MEMORY_CAP
    assert '"level":"error"' not in gateway.log.read_text().replace(" ", "")


@pytest.mark.slow
async def test_burst_of_new_senders_is_not_shed(installation):
    raise_open_file_limit(2 * CONNECTIONS)
    gateway, authorization = start_gateway(installation)
    event = request("POST", "/v1/events", headers=JSON | authorization, body=EVENT)
    async with AsyncExitStack() as stack:
        wires = [await stack.enter_async_context(await RawConnection.connect(gateway.url)) for _ in range(CONNECTIONS)]
        replies = await asyncio.gather(*(wire.exchange(event, DEADLINE) for wire in wires))
    assert {reply.status for reply in replies} == {202}


@pytest.mark.slow
async def test_burst_of_signed_events_that_fits_the_append_queue_is_not_shed(installation):
    raise_open_file_limit(2 * CONNECTIONS)
    gateway, authorization = start_gateway(installation)
    with api(gateway) as client:
        client.headers.update(authorization)
        secret = create(client, "/v1/sources", name="signer", auth=["hmac"])["secret"]
    worker = gateway.worker()
    async with AsyncExitStack() as stack:
        wires = [await stack.enter_async_context(await RawConnection.connect(gateway.url)) for _ in range(CONNECTIONS)]
        assert (await wires[-1].exchange(request("GET", "/healthz"), DEADLINE)).status == 200
        kill(worker, signal.SIGSTOP)  # The worker then reads every request before it verifies the first.
        try:
            for number, wire in enumerate(wires):
                body = json.dumps({"type": "order.placed", "text": str(number).ljust(60_000)}).encode()
                headers = JSON | dict(signature_headers("signer", secret, body))
                await wire.write(request("POST", "/v1/events", headers=headers, body=body))
        finally:
            kill(worker, signal.SIGCONT)
        replies = await asyncio.gather(*(wire.read_response(DEADLINE) for wire in wires))
    assert {reply.status for reply in replies} == {202}


@pytest.mark.slow
async def test_every_kind_of_client_keeps_its_connection_under_a_low_file_limit(installation):
    gateway, authorization = start_gateway(installation, "prlimit", "--nofile=200", data_dir="$HOME/data")
    async with AsyncExitStack() as stack:

        async def connect():
            return await stack.enter_async_context(await RawConnection.connect(gateway.url))

        clients = [(await connect(), data) for data in requests_without_keys(gateway, authorization)]
        for wire, data in clients:
            assert (await wire.exchange(data)).status in (200, 202), data
        silent = [await connect() for _ in range(300)]
        assert (await silent[150].read_response()).status == 408
        clients.append((await connect(), request("POST", "/v1/events", headers=JSON | authorization, body=EVENT)))
        for wire, data in clients:
            assert (await wire.exchange(data)).status in (200, 202), data
    log = [json.loads(line) for line in gateway.log.read_text().splitlines()]
    assert "connections_not_accepted" not in str(log)
    assert str(log).count("RELAY_DATA_DIR") == 1


def requests_without_keys(gateway, authorization):
    """Return an authenticated request for each interface. None has an API key, which the server recognizes itself."""
    with api(gateway) as client:
        page = client.get("/console/sign-in")
        key = authorization["authorization"].removeprefix("Bearer ")
        client.post(
            "/console/sign-in", data={"key": key, "csrf": re.search(r'name="csrf" value="(.*?)"', page.text)[1]}
        )
        cookie = {"cookie": "; ".join(f"{name}={value}" for name, value in client.cookies.items())}
        client.headers.update(authorization)
        url = create(client, "/v1/sources", name="vendor", **source_fields("stripe"))["ingest_url"]
        secret = create(client, "/v1/sources", name="signer", auth=["hmac"])["secret"]
        create(client, "/v1/tenants", id="acct_org", name="org", kind="organization")
        client.headers["relay-tenant"] = "acct_org"
        customer = create(client, "/v1/tenants", name="customer")["id"]
        portal = {"authorization": "Bearer " + create(client, f"/v1/tenants/{customer}/portal-sessions")["token"]}
    vendor = signed_request("stripe", url)
    return [
        request("POST", urlsplit(url).path, headers=vendor.headers, body=vendor.body),
        request("POST", "/v1/events", headers=JSON | dict(signature_headers("signer", secret, EVENT)), body=EVENT),
        request("GET", "/console/endpoints", headers=cookie),
        request("GET", "/portal/acct_org/", headers=portal),
        request("GET", "/v1/endpoints", headers=portal),
        request("GET", f"/api/v1/app/{customer}/endpoint", headers=portal),
    ]
