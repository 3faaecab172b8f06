"""Run the HTTP server with small applications and sample requests."""

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

from starlette.types import ASGIApp, Receive, Scope, Send

from relay.process.sockets import UNREAD_TIMEOUT_SECONDS, bound_address, listen
from relay.settings import BindAddress
from relay.web.bodies import RequestBody, send_response
from relay.web.responses import HttpResponse
from relay.web.server.connection import ConnectionTimeouts
from relay.web.server.server import DEFAULT_TIMEOUTS, serve
from relay.web.server.tls import TlsConfig
from tests.support.raw_http import request

TIMEOUT_SECONDS = 20.0
GET = request("GET", "/")


async def hello(_: Scope, __: Receive, send: Send) -> None:
    await send({"type": "http.response.start", "status": 200, "headers": [(b"content-length", b"5")]})
    await send({"type": "http.response.body", "body": b"hello"})


class RunningServer:
    """A server started for one test."""

    def __init__(self, url: str, stop: asyncio.Event, task: asyncio.Task[None]) -> None:
        self.url = url
        self.stop = stop
        self.task = task


@asynccontextmanager
async def served(
    app: ASGIApp,
    *,
    drain_seconds: float = TIMEOUT_SECONDS / 2,
    tls: TlsConfig | None = None,
    timeouts: ConnectionTimeouts = DEFAULT_TIMEOUTS,
    unread_seconds: float = UNREAD_TIMEOUT_SECONDS,
    **options,
) -> AsyncIterator[RunningServer]:
    stop, ready = asyncio.Event(), asyncio.Event()
    listener = listen(BindAddress("127.0.0.1", 0), "RELAY_BIND", unread_seconds=unread_seconds)
    url = f"http://{bound_address(listener)}"
    task = asyncio.create_task(
        serve(
            app,
            listener,
            stop=stop,
            ready=ready.set,
            drain_seconds=drain_seconds,
            tls=tls,
            timeouts=timeouts,
            **options,
        )
    )
    async with asyncio.timeout(TIMEOUT_SECONDS):
        await ready.wait()
    try:
        yield RunningServer(url, stop, task)
    finally:
        stop.set()
        async with asyncio.timeout(TIMEOUT_SECONDS):
            await task


def host_and_port(server: RunningServer) -> tuple[str, int]:
    host, _, port = server.url.removeprefix("http://").partition(":")
    return host, int(port)


async def echo(scope: Scope, receive: Receive, send: Send) -> None:
    """Echo the body, and echo the request's `x-` headers in one response header."""
    intake = RequestBody.from_scope(scope, receive)
    body = b"".join([await intake.read(1 << 20)])
    echoed = b";".join(b"%b=%b" % header for header in scope["headers"] if header[0].startswith(b"x-"))
    await send_response(HttpResponse(200, b"text/plain", body, ((b"x-echo", echoed),)), intake, send)


POST = b"POST / HTTP/1.1\r\nhost: relay.test\r\n"
CHUNKED = POST + b"transfer-encoding: chunked\r\n\r\n"
