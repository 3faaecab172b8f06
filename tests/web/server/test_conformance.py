"""Less common forms of HTTP and ASGI."""

import asyncio
from contextlib import closing

import pytest

from relay.web.bodies import ABORT_RESPONSE
from relay.web.server.parser import MAX_HEADERS
from tests.support.raw_http import RawConnection, request
from tests.web.server.serving import CHUNKED, POST, TIMEOUT_SECONDS, echo, hello, host_and_port, served


async def stream_path(scope, receive, send):
    await receive()
    await send({"type": "http.response.start", "status": 200, "headers": [[b"x-pair", b"list"]]})
    await send({"type": "http.response.body", "body": scope["raw_path"], "more_body": True})
    await send({"type": ABORT_RESPONSE if scope["path"] == "/abort" else "http.response.body"})


async def read_to_end(data):
    async with served(stream_path) as server, asyncio.timeout(TIMEOUT_SECONDS):
        reader, writer = await asyncio.open_connection(*host_and_port(server))
        with closing(writer):
            writer.write(data)
            return await reader.read()


async def test_http_10_gets_neither_chunks_nor_100_continue():
    response = await read_to_end(b"POST /a HTTP/1.0\r\nexpect: 100-continue\r\ncontent-length: 1\r\n\r\nx")
    assert response.startswith(b"HTTP/1.1 200 ")
    assert response.endswith(b"x-pair: list\r\nconnection: close\r\n\r\n/a")


async def test_aborted_http_10_stream_does_not_look_complete():
    with pytest.raises(ConnectionResetError):
        await read_to_end(b"GET /abort HTTP/1.0\r\n\r\n")


async def test_absolute_target_without_a_path_means_the_root():
    response = await read_to_end(request("GET", "http://relay.test", headers={"connection": "close"}))
    assert response.endswith(b"\r\n\r\n1\r\n/\r\n0\r\n\r\n")


@pytest.mark.parametrize("coding", [b"gzip", b"gzip, chunked"])
async def test_unknown_transfer_coding_returns_501(coding):
    async with served(stream_path) as server, await RawConnection.connect(server.url) as wire:
        reply = await wire.exchange(POST + b"transfer-encoding: %b\r\n\r\n" % coding)
    assert (reply.status, reply.json()["status"], reply.json()["code"]) == (501, 501, "malformed")


@pytest.mark.parametrize("hosts", [b"", b"host: a\r\nhost: b\r\n"], ids=["missing", "repeated"])
async def test_only_probes_need_no_single_host(hosts):
    expected = {
        b"/healthz": 200,
        b"/readyz?for=intake": 200,
        b"/prefix/readyz": 200,
        b"/metrics": 200,
        b"/v1/keys": 400,
    }
    async with served(hello) as server, await RawConnection.connect(server.url) as wire:
        for target, status in expected.items():
            assert (await wire.exchange(b"GET %b HTTP/1.1\r\n%b\r\n" % (target, hosts))).status == status


@pytest.mark.parametrize(("start", "used"), [(POST, 1), (CHUNKED + b"0\r\n", 2)], ids=["headers", "trailers"])
async def test_number_of_headers_is_limited(start, used):
    most = start + b"a:b\r\n" * (MAX_HEADERS - used)
    async with served(echo) as server, await RawConnection.connect(server.url) as wire:
        for _ in range(2):
            assert (await wire.exchange(most + b"\r\n")).status == 200
        reply = await wire.exchange(most + b"a:b\r\n\r\n")
    assert (reply.status, reply.json()["code"]) == (431, "malformed")


async def test_deep_pipeline_is_served_in_order():
    paths = [b"/%d" % number for number in range(1500)]
    requests = b"".join(b"GET %b HTTP/1.1\r\nhost: a\r\n\r\n" % path for path in paths)
    response = await read_to_end(requests + request("GET", "/last", headers={"connection": "close"}))
    assert [line for line in response.split(b"\r\n") if line.startswith(b"/")] == [*paths, b"/last"]


async def test_body_of_many_small_chunks_arrives_whole():
    chunks = [b"%08d" % number for number in range(20_000)]
    async with served(echo) as server, await RawConnection.connect(server.url) as wire:
        reply = await wire.exchange(CHUNKED + b"".join(b"8\r\n%b\r\n" % chunk for chunk in chunks) + b"0\r\n\r\n")
    assert reply.body == b"".join(chunks)
