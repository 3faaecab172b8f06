"""A vendor that sends to its own source on the gateway harness."""

import json
from dataclasses import dataclass
from uuid import UUID, uuid4

from starlette.responses import Response

from relay.domain.auth.secret import Secret
from relay.domain.vendors.options import parse_options
from relay.store.sources.vendors import VendorStore
from tests.gateway.ingest.harness import TENANT, Harness
from tests.store.timeouts import DEADLINE
from tests.support.asgi import call
from tests.support.vendor_requests import HMAC_OPTIONS, signed_request, vendor_secret

ORIGIN = "http://127.0.0.1:8080"


@dataclass
class Vendor:
    harness: Harness
    provider: str
    id: UUID
    store: VendorStore
    api_key: str

    @classmethod
    async def create(cls, harness, provider="stripe", *, has_secret=True, name=None, tenant=TENANT):
        key = await harness.credentials.key("admin", "ingest")
        source_id, store = uuid4(), VendorStore(harness.credentials.issuer, tenant, None)
        options = parse_options(provider, {"hmac": HMAC_OPTIONS} if provider == "hmac" else {})
        secret = Secret(vendor_secret(provider)) if has_secret and provider != "token" else None
        name, token = name or uuid4().hex, Secret(source_id.hex)
        await store.create(source_id, name, options, url_token=token, secret=secret, verify_token="verify")
        return cls(harness, provider, source_id, store, key.secret)

    @property
    def path(self):
        return f"/in/{self.id.hex}"

    @property
    def app(self):
        return self.harness.gateway.app(Response(status_code=418))

    async def send(self, body=None, **options):
        """Sign a body, and send it in two chunks."""
        request = signed_request(self.provider, ORIGIN + self.path, body, **options)
        path, chunks = request.url.removeprefix(ORIGIN), [request.body[:5], request.body[5:]]
        return await call(self.app, "POST", path, headers=request.headers.items(), body=chunks)

    async def last(self, kind):
        """Return the stored `event` or `rejection`."""
        await self.harness.gateway.activity.finish(DEADLINE)
        (row,) = await self.harness.sql("select * from sources where id = $1", self.id)
        return json.loads(row[f"last_{kind}"] or "null")
