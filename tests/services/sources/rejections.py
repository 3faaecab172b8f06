"""Have a source with a mistyped secret reject requests, then fix it and retry them."""

from relay.domain import ids
from relay.domain.auth.secret import Secret
from relay.store.sources.vendors import VendorStore
from tests.gateway.api.harness import DEADLINE
from tests.services.sources.management import SOURCES, create_source
from tests.services.sources.vendor_sources import get
from tests.support.asgi import call
from tests.support.installation import eventually
from tests.support.vendor_requests import signed_request, source_fields, vendor_secret

NO_RESULTS = {"accepted": 0, "duplicates": 0, "handshakes": 0, "rejected": 0}


async def mistyped(harness, provider="github", **fields):
    wrong = {"secret": vendor_secret(provider, "wrong")}
    return await create_source(harness, provider, **source_fields(provider) | wrong | fields)


async def fix(harness, source):
    """Store the right secret without the retry that the API adds, as if that had been interrupted."""
    store = VendorStore(harness.api.state.deps.credentials, source["tenant"], credentials_version=None)
    await store.change(ids.parse(ids.SOURCE, source["id"]), {}, Secret(vendor_secret(source["provider"])))


async def send(harness, source, body=None, query="", **options):
    request = signed_request(source["provider"], source["ingest_url"] + query, body, **options)
    path = request.url[request.url.index("/in/") :]
    return (await call(harness.app, "POST", path, headers=request.headers.items(), body=request.body)).status


async def retry(harness, source):
    """Retry, and return the counts that are not zero."""
    reply = await harness.send("POST", f"{SOURCES}/{source['id']}/rejections/retry")
    assert reply.status == 200, reply
    return {name: count for name in NO_RESULTS if (count := reply.json()[name])}


async def shown_once(harness, source, field):
    async def shown():
        return (await get(harness, source))[field]

    return await eventually(shown, DEADLINE, field)
