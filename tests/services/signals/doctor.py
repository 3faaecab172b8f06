"""Run the delivery checks of `relay doctor` against the API harness, or in this process."""

import asyncio
from contextlib import contextmanager

import httpx

from relay.api_client import ApiClient
from relay.operations.doctor.deliveries import diagnose_deliveries
from relay.operations.doctor.documents import Documents, over_http
from relay.operations.doctor.in_process import InProcessDocuments
from relay.settings import read


@contextmanager
def _client(transport, key):
    """Open a client whose requests, from any other thread, reach an asynchronous transport in this event loop."""
    loop = asyncio.get_running_loop()

    async def exchange(request):
        response = await transport.handle_async_request(request)
        return httpx.Response(response.status_code, headers=response.headers, content=await response.aread())

    bridge = httpx.MockTransport(lambda request: asyncio.run_coroutine_threadsafe(exchange(request), loop).result(60))
    headers = {} if key is None else {"authorization": f"Bearer {key}"}
    with httpx.Client(transport=bridge, base_url="http://127.0.0.1", headers=headers) as http:
        yield ApiClient(http)


async def doctor(transport, key, *, tenant=None, endpoint=None, within=60.0):
    with _client(transport, key) as client:
        return await diagnose_deliveries(Documents(over_http(client), tenant, within), endpoint)


async def local_doctor(database, vault=None):
    """Check with database access. Without a `vault`, nothing can be decrypted, as in a shell that lacks the keys."""
    return await diagnose_deliveries(InProcessDocuments(database, read({}), vault))


def levels(findings):
    return {each.check: each.level for each in findings}
