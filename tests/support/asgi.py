"""Call an ASGI application directly, or serve it on a real socket.

Use `call` to control the individual ASGI messages. Use `served` only for behavior that needs a socket.
"""

import asyncio
import json
import socket
from collections.abc import AsyncIterator, Iterable, Mapping, Sequence
from contextlib import asynccontextmanager
from dataclasses import dataclass
from typing import Any

from starlette.types import ASGIApp, Message

from relay.web.server.connection import ConnectionTimeouts
from relay.web.server.server import serve

Headers = Iterable[tuple[str, str]]

_TIMEOUTS = ConnectionTimeouts(grace=0.0)


@dataclass(frozen=True, slots=True)
class Reply:
    """An application's response. Header names are lowercase, and `messages` holds the raw ASGI messages."""

    status: int
    headers: Mapping[str, str]
    body: bytes
    messages: Sequence[Message]

    def json(self) -> Any:
        return json.loads(self.body)

    @property
    def code(self) -> str:
        """The problem document's code. Fails if the response is not a problem document."""
        assert self.headers["content-type"] == "application/problem+json", self
        document = self.json()
        assert document["status"] == self.status
        assert {"type", "title", "status", "detail", "code"} <= document.keys()
        code: str = document["code"]
        return code


async def call(
    app: ASGIApp,
    method: str,
    path: str,
    *,
    headers: Headers = (),
    body: bytes | Iterable[bytes] = b"",
    declared: bool = True,
    stays_connected: bool = False,
) -> Reply:
    """Make one request. Body chunks arrive one at a time. If `declared` is false, omit `Content-Length`."""
    chunks = [body] if isinstance(body, bytes) else list(body)
    raw = [(name.lower().encode("latin-1"), value.encode("latin-1")) for name, value in headers]
    if not declared:
        raw.append((b"transfer-encoding", b"chunked"))
    elif any(chunks):
        raw.append((b"content-length", b"%d" % sum(map(len, chunks))))
    path, _, query = path.partition("?")
    sent: list[Message] = []
    remaining = list(reversed(chunks))

    async def receive() -> Message:
        if not remaining:
            if stays_connected or (sent and b"content-disposition" in dict(sent[0]["headers"])):
                await asyncio.Event().wait()  # Stay connected during a long poll or a download.
            return {"type": "http.disconnect"}
        chunk = remaining.pop()
        return {"type": "http.request", "body": chunk, "more_body": bool(remaining)}

    async def send(message: Message) -> None:
        sent.append(message)

    scope = {
        "type": "http",
        "http_version": "1.1",
        "method": method,
        "scheme": "http",
        "path": path,
        "raw_path": path.encode(),
        "query_string": query.encode(),
        "root_path": "",
        "headers": raw,
        "client": ("127.0.0.1", 50_000),
        "server": ("127.0.0.1", 8080),
    }
    await app(scope, receive, send)
    return _reply(sent)


def _reply(sent: Sequence[Message]) -> Reply:
    start, *rest = sent
    headers = {name.decode("latin-1").lower(): value.decode("latin-1") for name, value in start["headers"]}
    return Reply(start["status"], headers, b"".join(message.get("body", b"") for message in rest), sent)


@asynccontextmanager
async def served(app: ASGIApp) -> AsyncIterator[tuple[str, int]]:
    """Serve the application on a free loopback port with Relay's server, and yield the address."""
    stop = asyncio.Event()
    with socket.create_server(("127.0.0.1", 0)) as listener:
        serving = asyncio.create_task(
            serve(app, listener, stop=stop, ready=lambda: None, drain_seconds=30, timeouts=_TIMEOUTS)
        )
        try:
            yield listener.getsockname()
        finally:
            stop.set()
            async with asyncio.timeout(60):
                await serving
