"""Serve the receiver with uvicorn.

`serve` returns within twice `GRACE_SECONDS` after `stop` is set, even if modes are holding connections open.
"""

from __future__ import annotations

import asyncio
import socket
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING, cast

import uvicorn
from uvicorn.protocols.http.httptools_impl import HttpToolsProtocol

from relay.tools.testkit.app import ReceiverApp
from relay.tools.testkit.responses import TRANSPORT

if TYPE_CHECKING:
    from uvicorn._types import ASGI3Application

GRACE_SECONDS = 2.0
KEEP_ALIVE_SECONDS = 75
BACKLOG = 2048


@dataclass(frozen=True, slots=True)
class Tls:
    """Paths of a PEM certificate chain and of its key."""

    certificate: Path
    key: Path


class _TransportInScope(HttpToolsProtocol):
    """Exposes the transport in the ASGI scope, which `/reset` needs to set socket options."""

    def on_message_begin(self) -> None:
        super().on_message_begin()
        self.scope["extensions"] = {TRANSPORT: {"transport": self.transport}}


class _Server(uvicorn.Server):
    """A uvicorn server that waits for an event to stop, instead of handling signals and polling."""

    def __init__(
        self, config: uvicorn.Config, app: ReceiverApp, stop: asyncio.Event, ready: Callable[[], None]
    ) -> None:
        super().__init__(config)
        self._app = app
        self._stop = stop
        self._ready = ready

    async def main_loop(self) -> None:
        self._ready()
        await self._stop.wait()

    async def shutdown(self, sockets: list[socket.socket] | None = None) -> None:
        """Abort hanging connections, give other responses `GRACE_SECONDS` to finish, then abort all connections."""
        for server in self.servers:
            server.close()
        for listener in sockets or ():
            listener.close()
        self._app.release()
        for connection in tuple(self.server_state.connections):
            connection.shutdown()
        await self._wait_for_tasks(GRACE_SECONDS)
        for connection in tuple(self.server_state.connections):
            connection.transport.abort()
        await self._wait_for_tasks(GRACE_SECONDS)

    async def _wait_for_tasks(self, timeout: float) -> None:
        if self.server_state.tasks:
            await asyncio.wait(self.server_state.tasks, timeout=timeout)

    @contextmanager
    def capture_signals(self) -> Iterator[None]:
        yield


async def serve(
    app: ReceiverApp,
    listener: socket.socket,
    *,
    stop: asyncio.Event,
    ready: Callable[[tuple[str, int]], None] | None = None,
    tls: Tls | None = None,
) -> None:
    """Serve the receiver until `stop` is set, then close the socket and the application.

    `ready` is called with the host and port once connections are accepted. With `tls`, only HTTPS is served.
    """
    host, port = listener.getsockname()[:2]
    server = _Server(_config(app, tls), app, stop, lambda: None if ready is None else ready((host, port)))
    try:
        await server.serve([listener])
    finally:
        listener.close()
        await app.close()


def _config(app: ReceiverApp, tls: Tls | None) -> uvicorn.Config:
    return uvicorn.Config(
        cast("ASGI3Application", app),
        http=_TransportInScope,
        ws="none",
        lifespan="off",
        interface="asgi3",
        log_config=None,
        log_level="error",  # Do not log malformed requests.
        access_log=False,
        proxy_headers=False,
        server_header=False,
        date_header=False,
        backlog=BACKLOG,
        timeout_keep_alive=KEEP_ALIVE_SECONDS,
        ssl_certfile=None if tls is None else tls.certificate,
        ssl_keyfile=None if tls is None else tls.key,
    )
