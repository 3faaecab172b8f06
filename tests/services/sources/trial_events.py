"""Create a vendor source, and send it test events and real ones."""

from urllib.parse import urlsplit

from tests.support.asgi import call
from tests.support.vendor_requests import signed_request, source_fields

HANDLER = "https://example.com/hook"


async def create(harness, provider="stripe", name="shop", **fields):
    reply = await harness.send("POST", "/v1/sources", {"name": name, **source_fields(provider), **fields})
    assert reply.status == 201, reply
    return reply.json()


async def send_test(harness, source, **fields):
    reply = await harness.send("POST", f"/v1/sources/{source['id']}/test", fields)
    assert reply.status == 202, reply
    return reply.json()


async def send_real(harness, source, **options):
    request = signed_request(source["provider"], source["ingest_url"], **options)
    path, headers = urlsplit(request.url).path, list(request.headers.items())
    assert (await call(harness.app, "POST", path, headers=headers, body=request.body)).status == 200
    return request
