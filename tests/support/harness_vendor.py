"""A vendor source, for tests that use the API harness."""

import json
from urllib.parse import urlsplit

from tests.gateway.api.harness import JSON
from tests.support.asgi import call


async def create_vendor(harness):
    """Create a source in the harness's tenant. Return a function that sends it an event of the type `shop.NAME`."""
    source = await harness.send("POST", "/v1/sources", {"name": "shop", "provider": "token", "type_prefix": "shop"})
    assert source.status == 201, source
    path = urlsplit(source.json()["ingest_url"]).path

    async def send(name="paid"):
        reply = await call(harness.app, "POST", path, headers=[JSON], body=json.dumps({"type": name}).encode())
        assert reply.status == 200, reply

    return send
