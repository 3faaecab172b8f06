"""Give the Python client scripted responses."""

import inspect
import json
from contextlib import asynccontextmanager

import httpx
import pytest

from relay_client import AsyncRelay, Relay
from tests.support.installation import NO_CA_CONTEXT
from tests.support.servers.scripted_server import ScriptedServer

RESET = None


async def done(result):
    return await result if inspect.isawaitable(result) else result


@pytest.fixture(params=[(Relay, httpx.Client), (AsyncRelay, httpx.AsyncClient)], ids=["sync", "async"])
def scripted(request):
    """Return a context manager with a client and the requests of a server that sends the given responses."""
    client_class, http_class = request.param

    @asynccontextmanager
    async def start(*responses, version=(b"Relay-Version: 0.13.0",), **options):
        remaining = list(responses)

        def script(peer):
            while peer.read_request() is not None:
                if (response := remaining.pop(0)) is RESET:
                    peer.reset()
                    return
                peer.respond(response[0], json.dumps(response[1]).encode(), *version, *response[2:])

        http = http_class(verify=NO_CA_CONTEXT, trust_env=False)
        with ScriptedServer(script) as server:
            try:
                yield client_class(server.url(""), "key", http_client=http, **options), server.requests
            finally:
                await done(http.close() if client_class is Relay else http.aclose())

    return start
