"""Serve the receiver with Relay's HTTP server."""

import asyncio
import socket
from collections.abc import Callable

from relay.extras.testkit.app import ReceiverApp
from relay.web.anonymous import AnonymousLimits
from relay.web.server import server
from relay.web.server.tls import TlsConfig

_TRUST_EVERY_REQUEST = AnonymousLimits(has_valid_key=lambda _: True)
"""Otherwise, the server would shed connections that hang or carry large bodies, as a gateway does."""


async def serve(
    app: ReceiverApp,
    listener: socket.socket,
    *,
    stop: asyncio.Event,
    ready: Callable[[], None],
    tls: TlsConfig | None = None,
) -> None:
    """Serve until `stop` is set, then abort all connections, because modes such as `/hang` never finish."""
    try:
        await server.serve(
            app,
            listener,
            stop=stop,
            ready=ready,
            drain_seconds=None,
            tls=tls,
            limits=_TRUST_EVERY_REQUEST,
            is_lenient=True,
        )
    finally:
        listener.close()
        await app.close()
