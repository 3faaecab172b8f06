"""Create and change sources through the API, and post events with their credentials."""

from typing import Any

from tests.gateway.api.harness import JSON, Harness
from tests.support.asgi import Reply, call
from tests.support.credentials import bearer, signature_headers

SOURCES, KEYS, EVENTS = "/v1/sources", "/v1/keys", "/v1/events"
OTHER = "acct_other"
SUBJECT = "billing.example.com"


async def authenticate(harness: Harness) -> None:
    """Authenticate all later requests with an operator key."""
    harness.default_headers[:] = [bearer((await harness.credentials.key("operator")).secret)]


async def create_source(harness: Harness, name: str = "billing", **fields: object) -> Any:
    reply = await harness.send("POST", SOURCES, {"name": name, **fields})
    assert reply.status == 201, reply
    return reply.json()


async def create_vendor(harness: Harness, name: str = "pay") -> Any:
    """Authenticate, and create a vendor source that needs no secret."""
    await authenticate(harness)
    return await create_source(harness, name, provider="token")


async def try_patch(harness: Harness, source: Any, **fields: object) -> Reply:
    return await harness.send("PATCH", f"{SOURCES}/{source['id']}", fields)


async def patch(harness: Harness, source: Any, **fields: object) -> Any:
    reply = await try_patch(harness, source, **fields)
    assert reply.status == 200, reply
    return reply.json()


def error_summary(reply: Reply) -> tuple[int, str, list[str]]:
    return reply.status, reply.code, [each["pointer"] for each in reply.json().get("errors", [])]


counter = iter(range(1_000_000))


async def post(harness: Harness, *, by: str | None = None, signed_by: str | None = None) -> int:
    """Post an event with a bearer token, a signature or both, and return the status."""
    body = b'{"type":"a","n":%d}' % next(counter)
    headers = [JSON]
    if by is not None:
        headers.append(bearer(by))
    if signed_by is not None:
        headers += signature_headers("billing", signed_by, body)
    return (await call(harness.app, "POST", EVENTS, headers=headers, body=body)).status
