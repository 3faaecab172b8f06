"""The operations that Relay adds for `relay import svix`. They change nothing."""

from __future__ import annotations

from relay.services.svix import endpoints
from relay.svix.models import Body
from relay.svix.resources.applications import ApplicationIn
from relay.svix.resources.endpoints import ENDPOINT, EndpointIn, path_endpoint, read_new
from relay.svix.resources.event_types import EventTypeIn
from relay.svix.routing import NO_CONTENT, Request, Router, respond
from relay.web.responses import HttpResponse

router = Router()


class _SecretIn(Body):
    key: str


@router.operation("POST /import/check/event_types")
async def check_event_type(request: Request) -> HttpResponse:
    await request.json(EventTypeIn)
    return NO_CONTENT


@router.operation("POST /import/check/applications")
async def check_application(request: Request) -> HttpResponse:
    await request.json(ApplicationIn)
    return NO_CONTENT


@router.operation("POST /import/check/endpoints")
async def check_endpoint(request: Request) -> HttpResponse:
    """Validate a new endpoint of any application, and return its normalized URL."""
    new = await read_new(request.client, await request.json(EndpointIn))
    return respond({"url": await endpoints.validate_endpoint(request.client, new)})


@router.operation(f"POST {ENDPOINT}/secret/compare")
async def compare_secret(request: Request) -> HttpResponse:
    """Compare a secret with the endpoint's. Reading the secret instead would add to the audit log on every import."""
    given = await request.json(_SecretIn)
    client, endpoint = await path_endpoint(request)
    return respond({"matches": await endpoints.has_secret(client, endpoint.id, given.key)})
