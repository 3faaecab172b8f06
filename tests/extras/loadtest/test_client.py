"""Tests that the load generator's HTTP client reports exactly one result for each request."""

import asyncio
import time
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import asynccontextmanager

import pytest

from relay.extras.loadtest.generator.client import (
    CONNECTION_LOST,
    PROTOCOL_ERROR,
    TIMED_OUT,
    LoadClient,
    encode_request,
)

OK = b"HTTP/1.1 202 Accepted\r\nContent-Length: 3\r\n\r\nyes"
CLOSING = b"HTTP/1.1 503 Unavailable\r\nConnection: close\r\nContent-Length: 2\r\n\r\nno"
TIMEOUT_SECONDS = 30.0

Serve = Callable[[asyncio.StreamReader, asyncio.StreamWriter], Awaitable[None]]


class ResultRecorder:
    """A result callback that records its calls."""

    def __init__(self) -> None:
        self.items: list[tuple[int, str, bytes]] = []
        self._changed = asyncio.Event()

    def __call__(self, index: int, status: str, body: bytes) -> None:
        self.items.append((index, status, body))
        self._changed.set()

    async def until(self, number: int) -> list[tuple[int, str, bytes]]:
        """Wait for `number` results and return them in request order."""
        async with asyncio.timeout(TIMEOUT_SECONDS):
            while len(self.items) < number:
                self._changed.clear()
                await self._changed.wait()
        return sorted(self.items)


class ScriptedServer:
    """A server that runs the test's handler and counts connections."""

    def __init__(self, serve: Serve) -> None:
        self._serve = serve
        self.connections = 0
        self.url = ""

    async def __call__(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self.connections += 1
        try:
            await self._serve(reader, writer)
        except asyncio.IncompleteReadError:
            pass
        finally:
            writer.close()


@asynccontextmanager
async def client_and_server(
    serve: Serve, **options: int
) -> AsyncIterator[tuple[LoadClient, ResultRecorder, ScriptedServer]]:
    """Start a server with this handler and create a client for it."""
    server, results = ScriptedServer(serve), ResultRecorder()
    listening = await asyncio.start_server(server, "127.0.0.1", 0)
    server.url = f"http://127.0.0.1:{listening.sockets[0].getsockname()[1]}/v1/events"
    client = LoadClient(server.url, results, timeout_seconds=TIMEOUT_SECONDS, **options)
    try:
        yield client, results, server
    finally:
        client.close()
        listening.close()


async def read_request(reader: asyncio.StreamReader, body: bytes = b"{}") -> None:
    """Read one request."""
    await reader.readuntil(b"\r\n\r\n" + body)


def post(server: ScriptedServer) -> bytes:
    return encode_request(server.url, (("Content-Type", "application/json"),), b"{}")


def test_request_includes_content_length() -> None:
    text = encode_request("http://127.0.0.1:80/v1/events", (("Relay-Source", "shop"),), b'{"a":1}')
    assert text == (
        b'POST /v1/events HTTP/1.1\r\nHost: 127.0.0.1:80\r\nContent-Length: 7\r\nRelay-Source: shop\r\n\r\n{"a":1}'
    )


async def test_sequential_posts_share_a_connection() -> None:
    async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        while True:
            await read_request(reader)
            writer.write(OK)

    async with client_and_server(serve) as (client, results, server):
        for index in range(3):
            client.post(index, post(server))
            await results.until(index + 1)
        assert results.items == [(index, "202", b"yes") for index in range(3)]
        assert server.connections == 1


async def test_concurrent_posts_do_not_wait_for_each_other() -> None:
    all_here = asyncio.Barrier(5)

    async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        await read_request(reader)
        await all_here.wait()
        writer.write(OK)

    async with client_and_server(serve) as (client, results, server):
        for index in range(5):
            client.post(index, post(server))
        assert [index for index, _, _ in await results.until(5)] == list(range(5))


async def test_posts_queue_at_connection_limit() -> None:
    async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        while True:
            await read_request(reader)
            writer.write(OK)

    async with client_and_server(serve, connections=2) as (client, results, server):
        for index in range(20):
            client.post(index, post(server))
        assert [status for _, status, _ in await results.until(20)] == ["202"] * 20
        assert server.connections <= 2


async def test_queued_posts_reconnect_after_server_closes() -> None:
    async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        await read_request(reader)
        writer.write(CLOSING)

    async with client_and_server(serve, connections=1) as (client, results, server):
        for index in range(4):
            client.post(index, post(server))
        assert await results.until(4) == [(index, "503", b"no") for index in range(4)]
        assert server.connections == 4


@pytest.mark.parametrize(
    ("server_bytes", "expected_status"),
    [
        (b"", CONNECTION_LOST),
        (b"HTTP/1.1 202 Accepted\r\nContent-Length: 3\r\n\r\nye", CONNECTION_LOST),
        (b"220 mail.example ESMTP\r\n", PROTOCOL_ERROR),
    ],
)
async def test_closed_or_non_http_connection_is_reported_once(server_bytes: bytes, expected_status: str) -> None:
    async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        await read_request(reader)
        writer.write(server_bytes)

    async with client_and_server(serve) as (client, results, server):
        client.post(0, post(server))
        assert await results.until(1) == [(0, expected_status, b"")]
        client.post(1, post(server))
        assert await results.until(2) == [(0, expected_status, b""), (1, expected_status, b"")]


async def test_unreachable_server_is_reported_for_each_post() -> None:
    listening = await asyncio.start_server(lambda _, __: None, "127.0.0.1", 0)
    port = listening.sockets[0].getsockname()[1]
    listening.close()
    await listening.wait_closed()
    results = ResultRecorder()
    client = LoadClient(f"http://127.0.0.1:{port}/", results, timeout_seconds=TIMEOUT_SECONDS)
    for index in range(3):
        client.post(index, b"")
    assert await results.until(3) == [(index, CONNECTION_LOST, b"") for index in range(3)]
    client.close()


async def test_callback_exception_does_not_affect_other_posts() -> None:
    async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        while True:
            await read_request(reader)
            writer.write(OK)

    bugs: list[str] = []
    asyncio.get_running_loop().set_exception_handler(lambda _, context: bugs.append(str(context["exception"])))
    async with client_and_server(serve) as (client, results, server):

        def failing_callback(index: int, status: str, body: bytes) -> None:
            results(index, status, body)
            if index == 0:
                raise RuntimeError("a bug")

        client._on_result = failing_callback
        for index in range(3):
            client.post(index, post(server))
            await results.until(index + 1)
        assert results.items == [(index, "202", b"yes") for index in range(3)]
    assert bugs == ["a bug"]


async def test_post_without_connection_times_out() -> None:
    async def serve(_: asyncio.StreamReader, __: asyncio.StreamWriter) -> None:
        raise AssertionError("unexpected connection")

    async with client_and_server(serve, connections=0) as (client, results, server):
        before = time.monotonic()
        client.post(0, post(server))
        client.sweep(before + TIMEOUT_SECONDS - 1.0)
        assert results.items == []
        client.sweep(time.monotonic() + TIMEOUT_SECONDS + 1.0)
        assert results.items == [(0, TIMED_OUT, b"")]


async def test_post_without_response_times_out() -> None:
    received = asyncio.Event()

    async def serve(reader: asyncio.StreamReader, _: asyncio.StreamWriter) -> None:
        await read_request(reader)
        received.set()
        await reader.read()

    async with client_and_server(serve) as (client, results, server):
        before = time.monotonic()
        client.post(0, post(server))
        async with asyncio.timeout(TIMEOUT_SECONDS):
            await received.wait()
        client.sweep(before + TIMEOUT_SECONDS - 1.0)
        assert results.items == []
        client.sweep(time.monotonic() + TIMEOUT_SECONDS + 1.0)
        assert results.items == [(0, TIMED_OUT, b"")]
