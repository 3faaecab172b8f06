"""Ingest tests that need a real socket and the production HTTP server."""

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

import pytest

from relay.gateway.ingest.routes import batch
from relay.gateway.ingest.routes.single import PATH
from relay.web.middleware import route_by_path
from tests.gateway.ingest.harness import MAX_BATCH_BYTES, MAX_PAYLOAD_BYTES, Harness, element, event
from tests.support.asgi import served

BATCH_HEAD = f"POST {batch.PATH} HTTP/1.1\r\nHost: relay\r\nContent-Type: application/json\r\n"
HEAD = f"POST {PATH} HTTP/1.1\r\nHost: relay\r\nContent-Type: application/json\r\n"


class Client:
    """A raw HTTP connection."""

    def __init__(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self.reader = reader
        self.writer = writer

    async def send(self, *pieces: bytes) -> None:
        for piece in pieces:
            self.writer.write(piece)
        await self.writer.drain()

    async def read_response(self) -> tuple[int, dict[str, str], bytes]:
        """Read the next response and return its status, lowercased headers and body."""
        head = (await self.reader.readuntil(b"\r\n\r\n")).decode("latin-1")
        status, *lines = head.rstrip().split("\r\n")
        headers = dict(line.lower().split(": ", 1) for line in lines)
        return int(status.split()[1]), headers, await self.reader.readexactly(int(headers["content-length"]))

    async def is_closed(self) -> bool:
        """Return whether the server closed the connection without sending more data."""
        try:
            return await self.reader.read() == b""
        except ConnectionResetError:
            return True


@asynccontextmanager
async def client(harness: Harness) -> AsyncIterator[Client]:
    async with (
        served(route_by_path(harness.gateway.routes, harness.gateway.routes[PATH])) as (host, port),
        asyncio.timeout(30),
    ):
        reader, writer = await asyncio.open_connection(host, port)
        try:
            yield Client(reader, writer)
        finally:
            writer.close()


def chunk(data: bytes) -> bytes:
    return b"%x\r\n%b\r\n" % (len(data), data)


def raw_request(body: bytes, *lines: str) -> bytes:
    return "".join([HEAD, *(f"{line}\r\n" for line in lines), f"Content-Length: {len(body)}\r\n\r\n"]).encode() + body


async def test_keep_alive_connection_serves_several_events(harness: Harness) -> None:
    async with client(harness) as connection:
        for n in range(3):
            await connection.send(raw_request(event(n=n)))
            assert (await connection.read_response())[0] == 202
    assert await harness.count("journal") == 3


async def test_pipelined_requests_get_responses_in_order(harness: Harness) -> None:
    async with client(harness) as connection:
        await connection.send(raw_request(event("a")) + raw_request(b"{}") + raw_request(event("b")))
        assert [(await connection.read_response())[0] for _ in range(3)] == [202, 400, 202]


async def test_chunked_event_is_accepted(harness: Harness) -> None:
    body = event(x="x" * 1000)
    async with client(harness) as connection:
        await connection.send(
            HEAD.encode(), b"Transfer-Encoding: chunked\r\n\r\n", chunk(body[:500]), chunk(body[500:])
        )
        await connection.send(b"0\r\n\r\n")
        assert (await connection.read_response())[0] == 202


@pytest.mark.parametrize(
    ("head", "limit"), [(HEAD, MAX_PAYLOAD_BYTES), pytest.param(BATCH_HEAD, MAX_BATCH_BYTES, marks=pytest.mark.slow)]
)
async def test_endless_body_is_rejected_and_connection_closed(harness: Harness, head: str, limit: int) -> None:
    async with client(harness) as connection:
        await connection.send(head.encode(), b"Transfer-Encoding: chunked\r\n\r\n")
        sent = 0
        response = asyncio.create_task(connection.read_response())
        while not response.done():
            await connection.send(chunk(b"x" * 16_384))
            sent += 16_384
            await asyncio.wait([response], timeout=0.001)
        status, headers, _ = await response
        assert (status, headers["connection"]) == (413, "close")
        assert sent < limit + 8 * 1024 * 1024
        assert await connection.is_closed()
    assert await harness.stored_nothing()


@pytest.mark.parametrize(("head", "limit"), [(HEAD, MAX_PAYLOAD_BYTES), (BATCH_HEAD, MAX_BATCH_BYTES)])
async def test_oversized_content_length_is_rejected_before_body(harness: Harness, head: str, limit: int) -> None:
    async with client(harness) as connection:
        announced = f"Content-Length: {limit + 1}\r\nExpect: 100-continue\r\n\r\n"
        await connection.send(head.encode(), announced.encode())
        status, headers, _ = await connection.read_response()
        assert (status, headers["connection"]) == (413, "close")
    assert await harness.stored_nothing()


async def test_batch_chunks_may_split_a_payload(harness: Harness) -> None:
    body = b"[%b,%b]" % (element(payload=b'{"text":"' + "€".encode() * 500 + b'"}'), element(event_id="last"))
    async with client(harness) as connection:
        await connection.send(BATCH_HEAD.encode(), b"Transfer-Encoding: chunked\r\n\r\n", chunk(body[:100]))
        await connection.send(*[chunk(body[at : at + 7]) for at in range(100, len(body), 7)], b"0\r\n\r\n")
        assert (await connection.read_response())[0] == 202
    rows = await harness.sql("select length(payload) as size from journal order by number")
    assert [row["size"] for row in rows] == [1511, 2]


async def test_endless_form_is_rejected_by_content_type(harness: Harness) -> None:
    head = HEAD.replace("application/json", "multipart/form-data; boundary=zz")
    async with client(harness) as connection:
        await connection.send(head.encode(), b"Transfer-Encoding: chunked\r\n\r\n", chunk(b"no boundary\r\n" * 500))
        status, headers, _ = await connection.read_response()
        assert (status, headers["connection"]) == (415, "close")


async def test_disconnect_during_body_stores_nothing(harness: Harness) -> None:
    async with client(harness) as connection:
        await connection.send(HEAD.encode(), b"Content-Length: 1000\r\n\r\n", b'{"type":"a"')
        connection.writer.close()
        await connection.writer.wait_closed()
    assert await harness.stored_nothing()


@pytest.mark.parametrize(
    "line", ["Content-Length: 5\r\nTransfer-Encoding: chunked", "Content-Length: -1", "Content-Length: 5, 5"]
)
async def test_conflicting_length_headers_are_rejected(harness: Harness, line: str) -> None:
    async with client(harness) as connection:
        await connection.send(HEAD.encode(), f"{line}\r\n\r\n".encode(), chunk(event()), b"0\r\n\r\n")
        assert (await connection.read_response())[0] == 400
        assert await connection.is_closed()
    assert await harness.stored_nothing()


async def test_invalid_chunk_returns_400(harness: Harness) -> None:
    async with client(harness) as connection:
        await connection.send(HEAD.encode(), b"Transfer-Encoding: chunked\r\n\r\n", chunk(b'{"type"'), b"zz\r\n")
        assert (await connection.read_response())[0] == 400
        assert await connection.is_closed()
    assert await harness.stored_nothing()


async def test_event_is_appended_after_client_disconnects(harness: Harness) -> None:
    async with client(harness) as connection, harness.appends_blocked():
        await connection.send(raw_request(event()))
        await harness.until_append_blocks()
        connection.writer.transport.abort()
    await harness.gateway.appender.drain(10.0)
    assert await harness.count("journal") == 1
