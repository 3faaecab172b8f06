"""Sign in to the portal, change an endpoint, and load it as a dispatcher does."""

from relay.domain import ids
from tests.gateway.api.harness import ENDPOINTS
from tests.services.customers.access import portal_headers

OAUTH2 = {"token_url": "https://auth.example.com/token", "client_id": "org", "client_secret": "org-secret"}


async def sign_in(harness, organization):
    harness.default_headers[:] = await portal_headers(harness, organization, "ada")


async def change(harness, endpoint, **fields):
    return await harness.send("PATCH", f"{ENDPOINTS}/{endpoint['id']}", fields)


async def destination(harness, endpoint):
    (found,) = (await harness.destinations.read([ids.parse(ids.ENDPOINT, endpoint["id"])])).values()
    return found
