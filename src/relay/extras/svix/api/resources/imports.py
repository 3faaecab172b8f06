"""Serve the operations that Relay adds to Svix's API for `relay admin import svix`.

Each imported item (an event type, application or endpoint) has an import record, which tracks it between imports. A
later import must not overwrite a user's edits, so the record holds the time of the import's own last write. A write
with `?own=true` updates that time in the same request. Even after an interruption, any newer change is therefore a
user's edit.
"""

from typing import Annotated, Any

from pydantic import Field

from relay.domain.auth.credentials import Scope
from relay.domain.delivery.headers import MAX_BYTES
from relay.domain.endpoints.config import EndpointState
from relay.extras.svix.api.models import Body, Identifier, Query, Timestamp
from relay.extras.svix.api.resources.applications import ApplicationIn, patch_application
from relay.extras.svix.api.resources.endpoint_credentials import change_headers, rotate_secret
from relay.extras.svix.api.resources.endpoints import (
    ENDPOINT,
    ENDPOINTS,
    EndpointIn,
    EndpointPatch,
    apply_change,
    convert_new,
    path_endpoint,
)
from relay.extras.svix.api.resources.event_types import EventTypeIn, patch_event_type
from relay.extras.svix.api.resources.transformations import patch_transformation
from relay.extras.svix.api.routing import NO_CONTENT, Handler, Request, Router, respond
from relay.extras.svix.rules.endpoints import digest
from relay.extras.svix.services import endpoints, imports
from relay.services.context import Client
from relay.services.request_model import could_fit_in
from relay.store.svix.imports import Kind
from relay.web.responses import HttpResponse

PAGE_SIZE = 250

router = Router()


class _SecretIn(Body):
    key: str
    headers: Annotated[dict[str, str], could_fit_in(MAX_BYTES)] = Field(default_factory=dict)


class _RecordIn(Body):
    """Changes to an import record.

    `source` labels an application's Svix organization. `version` is the original's `updatedAt` when it was last copied,
    and `gaps` has hashes of the parts that could not be. `leftover` marks an endpoint that was deleted in Svix.
    `fingerprint` is a hash of the original endpoint as it was last copied, and `credentials` of its secret and headers.
    """

    created_at: Timestamp | None = None
    source: Identifier | None = None
    version: Timestamp | None = None
    gaps: Annotated[list[Identifier], Field(max_length=1_000)] | None = None
    fingerprint: Identifier | None = None
    credentials: Identifier | None = None
    leftover: bool | None = None


class _StopIn(Body):
    """A pause, unless `disable` is set. A disabled endpoint is paused only with `reopen`."""

    disable: bool = False
    reopen: bool = False


class _WriteQuery(Query):
    own: bool = False


class _RecordQuery(Query):
    iterator: Identifier = ""


def _recording_own_write(write: Handler) -> Handler:
    """Wrap a handler so that, with `?own=true`, it also records its write as the import's own."""

    async def handle(request: Request) -> HttpResponse:
        is_own = request.query(_WriteQuery).own
        response = await write(request)
        if is_own:
            await _save(request, {"own": True})
        return response

    return handle


router.operation("PATCH /import/event-type/{name}")(_recording_own_write(patch_event_type))
router.operation("PATCH /import/app/{app}")(_recording_own_write(patch_application))
router.operation(f"PATCH /import{ENDPOINT}/headers")(_recording_own_write(change_headers))
router.operation(f"PATCH /import{ENDPOINT}/transformation")(_recording_own_write(patch_transformation))
router.operation(f"POST /import{ENDPOINT}/secret/rotate")(_recording_own_write(rotate_secret))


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
    new = await convert_new(request.client, await request.json(EndpointIn))
    return respond({"url": await endpoints.validate_endpoint(request.client, new)})


@router.operation(f"POST {ENDPOINT}/secret/compare")
async def compare_secret(request: Request) -> HttpResponse:
    """Compare a secret and headers with the endpoint's. Reading the secret would add to the audit log every time."""
    given = await request.json(_SecretIn)
    client, endpoint = await path_endpoint(request)
    key_digest = await endpoints.key_digest(client, endpoint.id)
    current = {name.lower(): value for name, value in endpoint.config.headers.items()}
    different = [name for name, value in given.headers.items() if current.get(name.lower()) != value]
    return respond({"matches": key_digest == digest(given.key), "keyDigest": key_digest, "differentHeaders": different})


@router.operation(f"PATCH /import{ENDPOINT}")
@_recording_own_write
async def change_imported_endpoint(request: Request) -> HttpResponse:
    """Change an endpoint. Like a newly imported one, it can subscribe to archived types."""
    given = (await request.json(EndpointPatch)).given()
    return await apply_change(*await path_endpoint(request), given)


@router.operation(f"POST /import{ENDPOINT}/stop")
@_recording_own_write
async def stop_imported_endpoint(request: Request) -> HttpResponse:
    given = await request.json(_StopIn)
    client, endpoint = await path_endpoint(request)
    state = EndpointState.DISABLED if given.disable else EndpointState.PAUSED
    await imports.stop_endpoint(client, endpoint.id, state, reopen=given.reopen)
    return NO_CONTENT


@router.operation("GET /import/event-type", Scope.ADMIN)
async def list_event_type_records(request: Request) -> HttpResponse:
    return await _list(request, request.client, "event_types")


@router.operation("GET /import/app", Scope.ADMIN)
async def list_application_records(request: Request) -> HttpResponse:
    return await _list(request, request.client, "applications")


@router.operation(f"GET /import{ENDPOINTS}", Scope.ADMIN)
async def list_endpoint_records(request: Request) -> HttpResponse:
    return await _list(request, await request.application(), "endpoints")


@router.operation("PUT /import/event-type/{name}")
@router.operation("PUT /import/app/{app}")
@router.operation(f"PUT /import{ENDPOINT}")
@_recording_own_write
async def save_record(request: Request) -> HttpResponse:
    await _save(request, (await request.json(_RecordIn)).given())
    return NO_CONTENT


async def _list(request: Request, client: Client, kind: Kind) -> HttpResponse:
    records = await imports.list_records(client, kind, request.query(_RecordQuery).iterator, PAGE_SIZE)
    iterator = records[-1]["id"] if records else None
    return respond({"data": records, "iterator": iterator, "done": len(records) < PAGE_SIZE})


async def _save(request: Request, changes: dict[str, Any]) -> None:
    created_at = changes.pop("created_at", None)
    await imports.save_record(*await _path_item(request), changes, created_at)


async def _path_item(request: Request) -> tuple[Client, Kind, str]:
    """Return a client in the tenant that owns the path's item, the item's kind, and its key."""
    if "endpoint" in request.path:
        client, endpoint = await path_endpoint(request)
        return client, "endpoints", str(endpoint.id)
    if "app" in request.path:
        return request.client, "applications", (await request.application()).caller.tenant
    return request.client, "event_types", request.path["name"]
