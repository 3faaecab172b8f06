"""A server that limits anonymous requests."""

from contextlib import AsyncExitStack, asynccontextmanager

from relay.web.anonymous import AnonymousLimits, mark_authenticated
from relay.web.server.connection import ConnectionTimeouts
from tests.support.raw_http import RawConnection
from tests.web.server.serving import echo, served

KIB = 1024
NO_TIMEOUTS = ConnectionTimeouts(keep_alive=3600, head=3600)


async def app(scope, receive, send):
    if scope["path"] == "/authenticate":
        mark_authenticated(scope)
    await echo(scope, receive, send)


@asynccontextmanager
async def limited(application=app, *, connections=100, memory=1024 * KIB, has_valid_key=lambda _: False, **options):
    """Yield a function that opens a connection and sends some bytes."""
    limits = AnonymousLimits(connections, memory, has_valid_key)
    async with served(application, timeouts=NO_TIMEOUTS, limits=limits, **options) as server, AsyncExitStack() as stack:

        async def connect(data=b"", tls=None):
            wire = await stack.enter_async_context(await RawConnection.connect(server.url, tls))
            await wire.write(data)
            return wire

        yield connect


async def assert_shed(wire):
    reply = await wire.read_response()
    assert (reply.status, reply.json()["code"]) == (408, "body_timeout")
    await wire.wait_closed()
