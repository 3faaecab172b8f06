"""Anonymous connections are bounded, and a flood of them displaces only its own kind."""

import asyncio
from functools import partial

import pytest

from relay.portability.tls import client_context
from relay.web.anonymous import AnonymousConnections, AnonymousLimits, ConnectionMemoryAccount
from relay.web.server.tls import TlsConfig
from tests.support.certificates import issue
from tests.support.raw_http import request
from tests.web.server.anonymous import KIB, assert_shed, limited
from tests.web.server.serving import CHUNKED, GET, POST, TIMEOUT_SECONDS

SIGN_IN = request("GET", "/authenticate")
UPLOAD = POST + b"content-length: 1000000\r\n\r\n"


@pytest.mark.parametrize(
    "unfinished",
    [
        POST + b"a:b\r\n" * 400,
        POST + b"a:" + b"b" * 60 * KIB,
        b"GET /" + b"a" * 60 * KIB,
        UPLOAD + bytes(60 * KIB),
        CHUNKED + b"0\r\na:" + b"b" * 60 * KIB,
    ],
    ids=["short headers", "long header", "long URL", "body", "trailer"],
)
async def test_memory_limit_sheds_the_oldest_large_request(unfinished):
    async with limited(memory=150 * KIB) as connect:
        small = await connect(GET[:-1])
        flood = [await connect(unfinished) for _ in range(3)]
        await assert_shed(flood[0])
        assert (await small.exchange(GET[-1:])).status == 200


async def test_connection_limit_sheds_silent_and_idle_connections():
    async with limited(connections=2) as connect:
        idle = await connect()
        await idle.exchange(GET)
        silent, newer = await connect(), await connect()
        await idle.wait_closed()
        await connect()
        await assert_shed(silent)
        assert (await newer.exchange(GET)).status == 200


async def test_authenticated_connections_outlive_a_flood():
    async with limited(connections=2, memory=100 * KIB) as connect:
        idle, slow = await connect(SIGN_IN), await connect(SIGN_IN)
        for wire in (idle, slow):
            await wire.read_response()
        await idle.exchange(GET)
        await slow.write(GET[:-1])
        upload = request("POST", "/authenticate", headers={"expect": "100-continue"}, body=bytes(200 * KIB))
        uploading = await connect()
        assert (await uploading.exchange(upload[: -200 * KIB])).status == 100
        await uploading.write(upload[-200 * KIB : -1])
        flood = [await connect(UPLOAD + bytes(60 * KIB)) for _ in range(5)]
        await assert_shed(flood[2])
        for wire, rest in ((idle, GET), (slow, GET[-1:]), (uploading, upload[-1:])):
            assert (await wire.exchange(rest)).status == 200


async def test_anonymous_upload_through_a_proxy_is_counted():
    async with limited(memory=100 * KIB) as connect:
        proxy = await connect()
        await proxy.exchange(SIGN_IN)
        await proxy.write(UPLOAD + bytes(100 * KIB))
        await assert_shed(proxy)


async def test_valid_key_is_recognized_before_the_application_runs():
    async with limited(memory=10 * KIB, has_valid_key=lambda headers: (b"key", b"valid") in headers) as connect:
        valid, invalid = (request("POST", "/", headers={"key": key}, body=bytes(20 * KIB)) for key in ("valid", "no"))
        assert (await (await connect(valid)).read_response()).status == 200
        await assert_shed(await connect(invalid))


@pytest.mark.parametrize("has_left", [False, True])
async def test_request_that_waits_to_authenticate_is_canceled(has_left):
    events = asyncio.Queue()

    async def waiting(_scope, _receive, _send):
        events.put_nowait("started")
        try:
            await asyncio.Event().wait()
        finally:
            events.put_nowait("canceled")

    async with limited(waiting, connections=1) as connect, asyncio.timeout(TIMEOUT_SECONDS):
        first = await connect(GET)
        assert await events.get() == "started"
        if has_left:
            await first.close()
        await connect()
        assert await events.get() == "canceled"


async def test_client_that_never_reads_is_shed():
    async def large(_scope, _receive, send):
        await send({"type": "http.response.start", "status": 200})
        await send({"type": "http.response.body", "body": bytes(8192 * KIB)})

    async with limited(large) as connect:
        await (await connect(GET)).wait_closed()


@pytest.mark.parametrize(
    ("limits", "hello"),
    [({"connections": 1}, b""), ({"memory": 512 * KIB}, b"\x16\x03\x01\x00\x04\x01\x01\xff\xff")],
    ids=["silent", "announces 128 KiB"],
)
async def test_unfinished_tls_handshake_is_shed(tmp_path, limits, hello):
    issued = issue(tmp_path, "127.0.0.1")
    async with limited(tls=TlsConfig(issued.certificate, issued.key), **limits) as connect:
        first = await connect(hello)
        await connect(hello)
        await first.wait_closed()
        sender = await connect(tls=client_context(cafile=issued.ca_file))
        assert (await sender.exchange(GET)).status == 200


async def test_only_anonymous_connections_share_one_turn():
    order, connections = [], AnonymousConnections(AnonymousLimits())
    accounts = [ConnectionMemoryAccount(connections, pytest.fail, is_tls=False) for _ in range(4)]
    accounts[3].authenticate()
    for number, account in enumerate(accounts):
        account.take_turn(partial(order.append, number))
    last = asyncio.Event()
    accounts[0].take_turn(last.set)
    await last.wait()
    assert order == [0, 3, 1, 2]


async def test_closing_tls_connections_count_as_full():
    shed, connections = [], AnonymousConnections(AnonymousLimits(memory=1024 * KIB))
    for number in range(2):
        ConnectionMemoryAccount(connections, partial(shed.append, number), is_tls=True).begin_closing()
    assert shed == [0]


async def test_closed_connections_free_their_share():
    shed, connections = [], AnonymousConnections(AnonymousLimits(1, 100))
    for number in range(3):
        account = ConnectionMemoryAccount(connections, partial(shed.append, number), is_tls=False)
        account.add(100)
        account.close()
        account.add(100)
    assert shed == []


async def test_keep_alive_requests_do_not_add_up():
    async with limited(memory=10 * KIB) as connect:
        checker = await connect()
        assert {(await checker.exchange(GET)).status for _ in range(20)} == {200}
