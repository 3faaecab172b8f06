"""Tests for the HTTP server's limits, timeouts and graceful shutdown."""

import asyncio
import json
import socket
from contextlib import suppress
from datetime import UTC
from email.utils import parsedate_to_datetime
from pathlib import Path
from types import SimpleNamespace

import httpx
import pytest
from starlette.types import ASGIApp, Receive, Scope, Send

from relay.app.wiring.dispatcher_http import dispatcher_http
from relay.portability.tls import client_context
from relay.process.errors import CannotRun
from relay.settings import read
from relay.web.server.connection import TRANSPORT, ConnectionTimeouts, HttpConnection
from relay.web.server.exchange import Exchange
from relay.web.server.parser import HEAD_BYTES
from relay.web.server.tls import tls_from_settings
from tests.support.certificates import issue
from tests.support.raw_http import ConnectionClosed, RawConnection, request
from tests.web.server.serving import (
    CHUNKED,
    GET,
    POST,
    TIMEOUT_SECONDS,
    RunningServer,
    echo,
    hello,
    host_and_port,
    served,
)

SHORT_HEAD = ConnectionTimeouts(head=0.05)


async def until_refused(server: RunningServer) -> None:
    """Wait until the server refuses connections."""
    while True:
        try:
            async with await RawConnection.connect(server.url):
                pass
        except OSError:
            return


async def test_oversized_head_is_rejected() -> None:
    async with served(hello) as server, await RawConnection.connect(server.url) as wire:
        await wire.write(b"GET / HTTP/1.1\r\nhost: relay.test\r\n")
        for _ in range(HEAD_BYTES // 1024 + 8):
            try:
                await wire.write(b"x-filler: " + b"x" * 1012 + b"\r\n")
            except OSError:
                break
        try:
            reply = await wire.read_response()
        except ConnectionClosed:  # Closing with unread data can reset the connection before the response arrives.
            return
        assert reply.status == 431
        assert reply.json()["code"] == "malformed"


async def test_non_http_input_gets_400_and_close() -> None:
    async with served(hello) as server, await RawConnection.connect(server.url) as wire:
        reply = await wire.exchange(b"\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03\r\n\r\n")
        assert reply.status == 400
        assert reply.headers["content-type"] == "application/problem+json"
        assert reply.headers["connection"] == "close"
        await wire.wait_closed()


async def test_head_sent_byte_by_byte_is_served() -> None:
    async with served(hello) as server, await RawConnection.connect(server.url) as wire:
        for position in range(len(GET) - 1):
            await wire.write(GET[position : position + 1])
        assert (await wire.exchange(GET[-1:])).body == b"hello"
        assert (await wire.exchange(GET)).body == b"hello"


UPGRADE_OFFERS = {
    "java": b"connection: Upgrade, HTTP2-Settings\r\nupgrade: h2c\r\nhttp2-settings: AAEAAEAAAAIAAAAB\r\n",
    "websocket": b"connection: upgrade\r\nupgrade: websocket\r\nsec-websocket-key: dGhlIHNhbXBsZSBub25jZQ==\r\n",
}


@pytest.mark.parametrize("offer", UPGRADE_OFFERS.values(), ids=UPGRADE_OFFERS)
@pytest.mark.parametrize(
    "framed", [b"content-length: 5\r\n\r\nhello", b"transfer-encoding: chunked\r\n\r\n5\r\nhello\r\n0\r\n\r\n"]
)
@pytest.mark.parametrize("step", [1, 7, 10_000])
async def test_upgrade_offer_does_not_drop_request_body(offer: bytes, framed: bytes, step: int) -> None:
    request_bytes = POST + offer + framed
    async with served(echo) as server, await RawConnection.connect(server.url) as wire:
        for _ in range(2):  # The second round shows that no bytes leak into the next request.
            for position in range(0, len(request_bytes), step):
                await wire.write(request_bytes[position : position + step])
            assert (await wire.read_response()).body == b"hello"
        await wire.write(2 * (b"GET / HTTP/1.1\r\nhost: relay.test\r\n" + offer + b"\r\n"))
        await wire.write(POST + b"connection: close\r\ncontent-length: 2\r\n\r\nok")
        await wire.wait_closed()
        assert (await wire.read_response()).body == b"ok"  # This joins the bodies of all three responses.


@pytest.mark.parametrize("space", [b" ", b"\t", b" \t  "])
async def test_whitespace_around_header_value_is_stripped(space: bytes) -> None:
    head = POST + b"content-length:" + space + b"5" + space + b"\r\nx-given:" + space + b"a b" + space + b"\r\n\r\n"
    async with served(echo) as server, await RawConnection.connect(server.url) as wire:
        reply = await wire.exchange(head + b"hello")
        assert (reply.body, reply.headers["x-echo"]) == (b"hello", "x-given=a b")


async def test_trailer_is_not_a_header() -> None:
    async with served(echo) as server, await RawConnection.connect(server.url) as wire:
        await wire.write(CHUNKED + b"5\r\nhello\r\n0\r\nx-late: 1\r\n")
        reply = await wire.exchange(b"\r\n")
        assert (reply.body, reply.headers["x-echo"]) == (b"hello", "")


@pytest.mark.parametrize(
    ("begin", "more"),
    [(b"0\r\n", b"x-filler: " + b"x" * 1012 + b"\r\n"), (b"5;", b"x" * 1024)],
    ids=["trailers", "extensions"],
)
async def test_oversized_chunk_framing_is_rejected(begin: bytes, more: bytes) -> None:
    async with served(echo) as server, await RawConnection.connect(server.url) as wire:
        await wire.write(CHUNKED + begin)
        written = 0
        while written < 64 * HEAD_BYTES:
            try:
                await wire.write(more)
            except OSError:
                break
            written += len(more)
        assert written < 64 * HEAD_BYTES


async def test_body_does_not_count_toward_next_head_limit() -> None:
    body = b"x" * (HEAD_BYTES + 1000)
    async with served(echo) as server, await RawConnection.connect(server.url) as wire:
        first = POST + b"content-length: %d\r\n\r\n" % len(body) + body
        await wire.write(first + POST[:10])
        assert (await wire.read_response()).body == body
        assert (await wire.exchange(POST[10:] + b"content-length: 2\r\n\r\nok")).body == b"ok"


@pytest.mark.parametrize(
    "rest",
    [
        CHUNKED + b"zz\r\n",
        CHUNKED + b"5\r\nhelloX",
        b"GET / HTTP/1.1\r\n\r\n",
        POST + b"host: other.test\r\n\r\n",
        POST + b"content-length: -1\r\n\r\n",
    ],
    ids=["invalid chunk size", "unterminated chunk", "no host", "two hosts", "negative length"],
)
async def test_invalid_framing_returns_400(rest: bytes) -> None:
    async with served(echo) as server, await RawConnection.connect(server.url) as wire:
        reply = await wire.exchange(rest)
        assert (reply.status, reply.json()["code"]) == (400, "malformed")
        await wire.wait_closed()


@pytest.mark.parametrize("garbage", [b"\x16\x03\x01 nonsense\r\n\r\n", CHUNKED + b"zz\r\n"], ids=["head", "body"])
async def test_garbage_after_request_does_not_affect_response(garbage: bytes) -> None:
    async with served(echo) as server, await RawConnection.connect(server.url) as wire:
        reply = await wire.exchange(POST + b"content-length: 2\r\n\r\nok" + garbage)
        assert (reply.status, reply.body, reply.headers["connection"]) == (200, b"ok", "close")
        await wire.wait_closed()


async def test_client_that_expects_continue_is_asked_for_its_body() -> None:
    async with served(echo) as server, await RawConnection.connect(server.url) as wire:
        assert (await wire.exchange(POST + b"expect: 100-continue\r\ncontent-length: 2\r\n\r\n")).status == 100
        assert (await wire.exchange(b"ok")).body == b"ok"


async def test_pipelined_requests_let_other_tasks_run() -> None:
    order: list[str] = []

    async def app(scope: Scope, receive: Receive, send: Send) -> None:
        order.append("request")
        asyncio.get_running_loop().call_soon(order.append, "other")
        await hello(scope, receive, send)

    async with served(app) as server, await RawConnection.connect(server.url) as wire:
        await wire.write(GET + request("GET", "/", headers={"connection": "close"}))
        await wire.wait_closed()
    assert order == ["request", "other", "request", "other"]


async def test_absorbed_cancellation_does_not_reach_next_request() -> None:
    pending: list[int] = []

    async def app(scope: Scope, receive: Receive, send: Send) -> None:
        task = asyncio.current_task()
        pending.append(task.cancelling())
        task.cancel()
        with suppress(asyncio.CancelledError):
            await asyncio.sleep(0)
        await hello(scope, receive, send)

    async with served(app) as server, await RawConnection.connect(server.url) as wire:
        await wire.exchange(GET)
        await wire.exchange(GET)
    assert pending == [0, 0]


async def test_work_after_response_delays_shutdown_but_not_next_request() -> None:
    may_finish, finished = asyncio.Event(), []

    async def app(scope: Scope, receive: Receive, send: Send) -> None:
        await hello(scope, receive, send)
        if scope["method"] == "DELETE":
            await may_finish.wait()
            finished.append(scope["path"])

    async with served(app) as server, asyncio.timeout(TIMEOUT_SECONDS):
        async with await RawConnection.connect(server.url) as wire:
            for each in (request("DELETE", "/a"), GET, request("DELETE", "/b"), GET):
                assert (await wire.exchange(each)).body == b"hello"
        server.stop.set()
        await until_refused(server)
        assert not server.task.done()
        may_finish.set()
    assert finished == ["/a", "/b"]


async def test_cancellation_that_escapes_application_is_logged(caplog: pytest.LogCaptureFixture) -> None:
    async def app(_: Scope, __: Receive, ___: Send) -> None:
        shared = asyncio.get_running_loop().create_future()
        shared.cancel()
        await shared

    head, _ = await raw_response(app)
    assert head[0].split()[1] == b"500"
    assert "request_met_bug" in caplog.text


async def raw_response(app: ASGIApp, method: str = "GET") -> tuple[list[bytes], bytes]:
    """Return the lines of the response's head, and everything that follows until the connection closes."""
    async with served(app) as server, asyncio.timeout(TIMEOUT_SECONDS):
        reader, writer = await asyncio.open_connection(*host_and_port(server))
        writer.write(request(method, "/", headers={"connection": "close"}))
        head, _, rest = (await reader.read()).partition(b"\r\n\r\n")
        writer.close()
        await writer.wait_closed()
    return head.split(b"\r\n"), rest


def responding(status: int, headers: list[tuple[bytes, bytes]], *chunks: bytes) -> ASGIApp:
    async def app(_: Scope, __: Receive, send: Send) -> None:
        await send({"type": "http.response.start", "status": status, "headers": headers})
        for number, chunk in enumerate(chunks, 1):
            await send({"type": "http.response.body", "body": chunk, "more_body": number < len(chunks)})

    return app


@pytest.mark.parametrize(
    ("method", "app", "framing", "body"),
    [
        ("GET", responding(200, [(b"Content-Length", b"3")], b"a", b"bc"), [b"content-length: 3"], b"abc"),
        (
            "GET",
            responding(200, [], b"a", b"", b"bc"),
            [b"transfer-encoding: chunked"],
            b"1\r\na\r\n2\r\nbc\r\n0\r\n\r\n",
        ),
        ("GET", responding(204, [], b""), [], b""),
        ("HEAD", hello, [b"content-length: 5"], b""),
        ("HEAD", responding(200, [], b"a"), [], b""),
    ],
)
async def test_response_framing(method: str, app: ASGIApp, framing: list[bytes], body: bytes) -> None:
    (_, date, *headers), rest = await raw_response(app, method)
    assert parsedate_to_datetime(date.removeprefix(b"date: ").decode()).tzinfo is UTC
    assert (sorted(headers), rest) == ([b"connection: close", *framing], body)


@pytest.mark.parametrize("header", [(b"x-a", b"1\r\nx-b: 2"), (b"x-a", b"1\n"), (b"x-a: 1\r\nx-b", b"2"), (b"", b"1")])
async def test_invalid_response_header_returns_500(header: tuple[bytes, bytes]) -> None:
    head, body = await raw_response(responding(200, [header], b""))
    assert (head[0].split()[1], json.loads(body)["code"]) == (b"500", "internal")


@pytest.mark.parametrize("chunks", [(), (b"a",), (b"abc",)], ids=["missing", "short", "long"])
async def test_body_of_wrong_length_is_not_sent(chunks: tuple[bytes, ...], caplog: pytest.LogCaptureFixture) -> None:
    assert await raw_response(responding(200, [(b"content-length", b"2")], *chunks)) == ([b""], b"")
    assert "request_met_bug" in caplog.text


async def test_half_closed_client_gets_its_response() -> None:
    may_respond = asyncio.Event()

    async def slow(scope: Scope, receive: Receive, send: Send) -> None:
        await may_respond.wait()
        await echo(scope, receive, send)

    async with (
        served(slow) as server,
        await RawConnection.connect(server.url) as wire,
        await RawConnection.connect(server.url) as other,
    ):
        await wire.write(POST + b"content-length: 5\r\n\r\nhello")
        wire.write_eof()
        await other.write(b"no http")  # The server responds to this only after it has read the first client's EOF.
        assert (await other.read_response()).status == 400
        may_respond.set()
        reply = await wire.read_response()
        assert (reply.body, reply.headers["connection"]) == (b"hello", "close")
        await wire.wait_closed()


@pytest.mark.parametrize("is_listening", [True, False])
async def test_departed_client_is_reported_at_once_or_times_out(is_listening, caplog) -> None:
    finished = asyncio.Event()

    async def waiting(scope: Scope, receive: Receive, _: Send) -> None:
        assert (await receive())["type"] == "http.request"
        if not is_listening:
            await finished.wait()
        assert (await receive())["type"] == "http.disconnect"

    async with (
        served(waiting, timeouts=ConnectionTimeouts(half_closed=3600 if is_listening else 0.05)) as server,
        await RawConnection.connect(server.url) as wire,
    ):
        await wire.write(GET)
        wire.write_eof()
        await wire.wait_closed(TIMEOUT_SECONDS)
        finished.set()
    assert "request_met_bug" not in caplog.text


async def test_truncated_body_returns_400() -> None:
    async with served(echo) as server, await RawConnection.connect(server.url) as wire:
        await wire.write(POST + b"content-length: 50\r\n\r\nhello")
        wire.write_eof()
        reply = await wire.read_response()
        assert (reply.status, reply.json()["code"]) == (400, "malformed")


@pytest.mark.parametrize("said", [b"", b"GET / HTTP/1.1\r\nhost: relay"], ids=["nothing", "partial head"])
async def test_incomplete_head_times_out(said: bytes) -> None:
    async with served(hello, timeouts=SHORT_HEAD) as server, await RawConnection.connect(server.url) as wire:
        await wire.write(said)
        await wire.wait_closed(TIMEOUT_SECONDS)


async def test_second_request_has_its_own_deadline() -> None:
    loop = asyncio.get_running_loop()
    async with served(hello, timeouts=SHORT_HEAD) as server, asyncio.timeout(TIMEOUT_SECONDS):
        # Blocking calls: the first request has arrived before the server accepts, so its own deadline cannot pass.
        with socket.create_connection(host_and_port(server)) as client:
            client.sendall(GET)
            client.setblocking(False)
            read = b""
            while not read.endswith(b"hello"):
                piece = await loop.sock_recv(client, 4096)
                assert piece
                read += piece
            await loop.sock_sendall(client, GET[:-2])
            assert await loop.sock_recv(client, 4096) == b""


async def test_shutdown_finishes_request_and_refuses_new_connections() -> None:
    entered, may_respond = asyncio.Event(), asyncio.Event()

    async def slow(scope: Scope, receive: Receive, send: Send) -> None:
        entered.set()
        await may_respond.wait()
        await hello(scope, receive, send)

    async with served(slow) as server, await RawConnection.connect(server.url) as wire:
        await wire.write(GET)
        async with asyncio.timeout(TIMEOUT_SECONDS):
            await entered.wait()
            server.stop.set()
            await until_refused(server)
        may_respond.set()
        assert (await wire.read_response()).body == b"hello"


async def test_shutdown_serves_last_keep_alive_request_with_close() -> None:
    async with (
        served(hello, timeouts=ConnectionTimeouts(grace=600.0)) as server,
        await RawConnection.connect(server.url) as wire,
    ):
        assert "connection" not in (await wire.exchange(GET)).headers
        server.stop.set()
        await until_refused(server)
        reply = await wire.exchange(GET)
        assert (reply.body, reply.headers["connection"]) == (b"hello", "close")
        await wire.wait_closed()


@pytest.mark.parametrize("why", ["stop", "idle"])
async def test_request_racing_keep_alive_close_is_not_reset(why: str, monkeypatch: pytest.MonkeyPatch) -> None:
    """HAProxy retries an unread request after a clean close, but not after a reset."""
    timeouts = ConnectionTimeouts(grace=0.0, keep_alive=0 if why == "idle" else 75)
    loop, part = asyncio.get_running_loop(), HttpConnection._close_gracefully
    with socket.socket() as client:

        def send_during_close(connection: HttpConnection) -> None:
            client.setblocking(True)
            client.sendall(GET)
            client.setblocking(False)
            part(connection)

        monkeypatch.setattr(HttpConnection, "_close_gracefully", send_during_close)
        async with served(hello, timeouts=timeouts) as server, asyncio.timeout(TIMEOUT_SECONDS):
            client.setblocking(False)
            await loop.sock_connect(client, host_and_port(server))
            await loop.sock_sendall(client, GET)
            read = b""
            while not read.endswith(b"hello"):
                read += await loop.sock_recv(client, 4096)
            if why == "stop":
                server.stop.set()
            assert await loop.sock_recv(client, 4096) == b""
            client.shutdown(socket.SHUT_WR)
            assert await loop.sock_recv(client, 4096) == b""


async def test_shutdown_serves_connections_in_backlog() -> None:
    """The kernel completes the connection even before the server accepts it."""
    loop = asyncio.get_running_loop()
    async with served(hello) as server:
        waiting = [socket.create_connection(host_and_port(server)) for _ in range(30)]
        for each in waiting:
            each.sendall(GET)
            each.setblocking(False)
        server.stop.set()
        async with asyncio.timeout(TIMEOUT_SECONDS):
            for each in waiting:
                read = b""
                while got := await loop.sock_recv(each, 4096):
                    read += got
                each.close()
                assert read.endswith(b"hello")


async def test_shutdown_cancels_requests_after_drain_timeout() -> None:
    async def never(_: Scope, __: Receive, ___: Send) -> None:
        await asyncio.Event().wait()

    async with served(never, drain_seconds=0.1) as server, await RawConnection.connect(server.url) as wire:
        await wire.write(GET)
        server.stop.set()
        async with asyncio.timeout(TIMEOUT_SECONDS):
            await server.task


async def test_serves_https_with_certificate(tmp_path: Path) -> None:
    issued = issue(tmp_path, "localhost", "127.0.0.1")
    settings = read({"RELAY_TLS_CERT": str(issued.certificate), "RELAY_TLS_KEY": str(issued.key)})
    async with served(hello, tls=tls_from_settings(settings)) as server:
        trusting = client_context(cafile=str(issued.ca_file))
        async with httpx.AsyncClient(verify=trusting, trust_env=False) as client:
            assert (await client.get(server.url.replace("http:", "https:"))).text == "hello"


@pytest.mark.parametrize("ending", ["close", "abort"])
async def test_departed_https_client_is_reported_at_once(tmp_path: Path, ending: str) -> None:
    issued = issue(tmp_path, "localhost", "127.0.0.1")
    tls = tls_from_settings(read({"RELAY_TLS_CERT": str(issued.certificate), "RELAY_TLS_KEY": str(issued.key)}))
    received = asyncio.Queue()

    async def waiting(scope: Scope, receive: Receive, _: Send) -> None:
        for _message in range(2):
            received.put_nowait((await receive())["type"])

    async with served(waiting, tls=tls, timeouts=ConnectionTimeouts(half_closed=3600)) as server:
        url, trusting = httpx.URL(server.url), client_context(cafile=str(issued.ca_file))
        _, writer = await asyncio.open_connection(url.host, url.port, ssl=trusting)
        writer.write(GET)
        async with asyncio.timeout(TIMEOUT_SECONDS):
            assert await received.get() == "http.request"
            getattr(writer.transport, ending)()
            assert await received.get() == "http.disconnect"
            await writer.wait_closed()


async def test_https_request_runs_although_its_client_has_hung_up(tmp_path: Path) -> None:
    issued = issue(tmp_path, "localhost", "127.0.0.1")
    tls = tls_from_settings(read({"RELAY_TLS_CERT": str(issued.certificate), "RELAY_TLS_KEY": str(issued.key)}))
    received = asyncio.Queue()

    async def app(scope: Scope, receive: Receive, send: Send) -> None:
        received.put_nowait((await receive()).get("body"))
        await hello(scope, receive, send)

    async with served(app, tls=tls) as server, asyncio.timeout(TIMEOUT_SECONDS):
        url, trusting = httpx.URL(server.url), client_context(cafile=str(issued.ca_file))
        _, writer = await asyncio.open_connection(url.host, url.port, ssl=trusting)
        writer.write(request("POST", "/", body=b"event"))
        writer.close()
        assert await received.get() == b"event"
        with suppress(OSError):  # The response may follow the close notification.
            await writer.wait_closed()


@pytest.mark.parametrize(("missing", "is_paused"), [(1_000_000, True), (100_000, False), (0, True)])
def test_https_never_pauses_just_before_the_end_of_a_body(missing: int, is_paused: bool) -> None:
    states = []
    channel = SimpleNamespace(pause_reading=lambda: states.append(True), resume_reading=lambda: states.append(False))
    scope = {"scheme": "https", "http_version": "1.1", "headers": [(b"content-length", b"2000000")]}
    exchange = Exchange(channel, scope, keep_alive=True, expects_continue=False)
    exchange.add_body(bytes(500_000))
    exchange.add_body(bytes(1_500_000 - missing))
    assert states == [True, is_paused]


@pytest.mark.parametrize("missing", [0, 1])
async def test_only_a_whole_body_outlives_its_connection(missing: int) -> None:
    received = asyncio.Queue()

    async def late(scope: Scope, receive: Receive, _: Send) -> None:
        scope[TRANSPORT].abort()
        await has_closed.wait()
        received.put_nowait([(await receive()).get("body") for _message in range(2)])

    has_closed, sent = asyncio.Event(), request("POST", "/", body=b"event")
    async with served(late) as server, await RawConnection.connect(server.url) as wire:
        await wire.write(sent[: len(sent) - missing])
        with pytest.raises((ConnectionClosed, ConnectionError)):
            await wire.read_response()
        has_closed.set()
        assert await asyncio.wait_for(received.get(), TIMEOUT_SECONDS) == [None if missing else b"event", None]


async def test_incomplete_handshake_does_not_delay_shutdown(tmp_path: Path) -> None:
    issued = issue(tmp_path, "localhost", "127.0.0.1")
    settings = read({"RELAY_TLS_CERT": str(issued.certificate), "RELAY_TLS_KEY": str(issued.key)})
    async with (
        served(hello, tls=tls_from_settings(settings), drain_seconds=600) as server,
        await RawConnection.connect(server.url) as wire,
    ):
        await wire.write(b"\x16\x03\x01")
        server.stop.set()
        async with asyncio.timeout(TIMEOUT_SECONDS):
            await server.task
        await wire.wait_closed()


async def test_silent_handshake_times_out(tmp_path: Path) -> None:
    issued = issue(tmp_path, "localhost", "127.0.0.1")
    settings = read({"RELAY_TLS_CERT": str(issued.certificate), "RELAY_TLS_KEY": str(issued.key)})
    async with (
        served(hello, timeouts=SHORT_HEAD, tls=tls_from_settings(settings)) as server,
        await RawConnection.connect(server.url) as wire,
    ):
        await wire.wait_closed(TIMEOUT_SECONDS)


async def test_unread_response_is_abandoned() -> None:
    finished = asyncio.Event()

    async def large(_: Scope, __: Receive, send: Send) -> None:
        await send({"type": "http.response.start", "status": 200, "headers": []})
        await send({"type": "http.response.body", "body": bytes(32 << 20), "more_body": True})
        # Blocks until the buffer drains or the connection closes.
        await send({"type": "http.response.body", "body": b""})
        finished.set()

    async with served(large, unread_seconds=0.5) as server:
        with socket.socket() as silent:
            silent.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
            silent.setblocking(False)
            await asyncio.get_running_loop().sock_connect(silent, host_and_port(server))
            await asyncio.get_running_loop().sock_sendall(silent, GET)
            async with asyncio.timeout(TIMEOUT_SECONDS):
                await finished.wait()


def test_unusable_certificate_error_names_settings(tmp_path: Path) -> None:
    issued = issue(tmp_path, "localhost")
    settings = read({"RELAY_TLS_CERT": str(issued.ca_file), "RELAY_TLS_KEY": str(issued.key)})
    with pytest.raises(CannotRun, match=r"RELAY_TLS_CERT.*RELAY_TLS_KEY"):
        tls_from_settings(settings)


def exposition(accept: str) -> tuple[str, bytes]:
    return "text/plain", f"relay_in_flight 0 for {accept}\n".encode()


async def test_dispatcher_serves_metrics_in_requested_format() -> None:
    async with (
        served(dispatcher_http(exposition, lambda: False)) as server,
        await RawConnection.connect(server.url) as wire,
    ):
        reply = await wire.exchange(request("GET", "/metrics", headers={"accept": "application/openmetrics-text"}))
        assert reply.status == 200
        assert reply.body == b"relay_in_flight 0 for application/openmetrics-text\n"


async def test_dispatcher_metrics_exception_returns_500_and_is_logged(
    caplog: pytest.LogCaptureFixture,
) -> None:
    def broken(_: str) -> tuple[str, bytes]:
        raise LookupError("a bug")

    async with (
        served(dispatcher_http(broken, lambda: False)) as server,
        await RawConnection.connect(server.url) as wire,
    ):
        reply = await wire.exchange(request("GET", "/metrics"))
        assert (reply.status, json.loads(reply.body)["code"]) == (500, "internal")
        assert (await wire.exchange(request("GET", "/healthz"))).status == 200
    assert "a bug" in caplog.text


@pytest.mark.parametrize(("draining", "status"), [(False, 200), (True, 503)])
async def test_dispatcher_healthz_fails_while_draining(draining: bool, status: int) -> None:
    async with (
        served(dispatcher_http(exposition, lambda: draining)) as server,
        await RawConnection.connect(server.url) as wire,
    ):
        reply = await wire.exchange(request("GET", "/healthz"))
        assert reply.status == status
        assert json.loads(reply.body) == {"status": "draining" if draining else "ok"}


@pytest.mark.parametrize(
    ("method", "path", "status", "code"),
    [("GET", "/", 404, "not_found"), ("POST", "/metrics", 405, "method_not_allowed")],
)
async def test_dispatcher_returns_problem_for_unsupported_requests(
    method: str, path: str, status: int, code: str
) -> None:
    async with (
        served(dispatcher_http(exposition, lambda: False)) as server,
        await RawConnection.connect(server.url) as wire,
    ):
        reply = await wire.exchange(request(method, path))
        assert (reply.status, reply.json()["code"]) == (status, code)
