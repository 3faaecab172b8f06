"""The calls on endpoints.

Owns the routes and their order of doing things. Invariant: a secret leaves in exactly two answers, that of its creation
and that of its rotation.
"""

from __future__ import annotations

import logging
from collections.abc import Sequence
from typing import Annotated

from fastapi import APIRouter, Depends, Query, Response
from starlette.background import BackgroundTask

from relay.api.deps import ApiDeps, By, Calling, Deps, Tenant, new_id
from relay.api.json_route import JsonRoute
from relay.api.openapi.document import operation_id
from relay.api.openapi.ingest import ACCEPTED
from relay.api.openapi.problems import LISTED, problems
from relay.api.requests import Cursor, EndpointId, Limit, no_such, only_known_parameters
from relay.api.v1.endpoints.models import (
    EndpointChange,
    EndpointCreated,
    EndpointNew,
    EndpointPage,
    EndpointShown,
    SecretGiven,
    SecretRotated,
    created,
)
from relay.api.v1.endpoints.preconditions import TAGGED, IfMatch, changed_meanwhile, tag
from relay.api.v1.endpoints.validation import (
    check_change,
    check_profile,
    read_change,
    read_new,
    read_rotation,
    read_secret,
)
from relay.api.v1.receipts.models import DeliveryPage, Status
from relay.api.v1.receipts.views import list_delivery
from relay.domain import ids
from relay.domain.delivery.lifecycle import DeadReason, DeliveryStatus
from relay.domain.endpoints.config import Destination, Endpoint, EndpointState, Transport
from relay.domain.endpoints.signing import SECRET_ENTROPY_BYTES, new_secret
from relay.domain.telemetry.events import DeadLettered, Listener
from relay.store.db.errors import EndpointChanged, NameTaken, StoreUnavailable
from relay.store.endpoints.config import NEWEST
from relay.store.queue.deliveries import Queue
from relay.web import paging, timestamps
from relay.web.problems import ErrorCode, FieldFault, Refused, invalid, pointer

router = APIRouter(
    prefix="/v1/endpoints",
    tags=["endpoints"],
    route_class=JsonRoute,
    generate_unique_id_function=operation_id,
)

OnlyState = Annotated[EndpointState | None, Query(description="Endpoints in this state alone.")]
"""The filter of a list of endpoints."""

logger = logging.getLogger(__name__)

_NAMES_DRAWN = 5
_BURIED_AT_ONCE = 500

_UNKNOWN = problems(ErrorCode.NOT_FOUND)
_CHANGE = problems(ErrorCode.NOT_FOUND, ErrorCode.JOURNAL_QUORUM)
_BODY = (
    ErrorCode.JOURNAL_QUORUM,
    ErrorCode.MALFORMED,
    ErrorCode.BODY_TIMEOUT,
    ErrorCode.OVERLOADED,
    ErrorCode.PAYLOAD_TOO_LARGE,
    ErrorCode.CONTENT_TYPE,
    ErrorCode.INVALID,
    ErrorCode.URL_REFUSED,
)
_CONDITIONAL = (ErrorCode.NOT_FOUND, ErrorCode.PRECONDITION_FAILED, *_BODY)
_ROTATION = problems(*(code for code in _CONDITIONAL if code is not ErrorCode.URL_REFUSED))

_NO_SECRET = SecretGiven()


@router.post("", status_code=201, responses={201: TAGGED, **problems(*_BODY)})
async def create_endpoint(
    wanted: EndpointNew, deps: Deps, tenant: Tenant, author: By, response: Response
) -> EndpointCreated:
    """Create an endpoint. The answer has its secret, this once."""
    secret = read_secret(wanted)
    if secret is None:
        secret = new_secret(deps.ambient.entropy(SECRET_ENTROPY_BYTES))
    # a drawn name may be taken, however unlikely that is
    for left in reversed(range(1 if wanted.name else _NAMES_DRAWN)):
        try:
            config = read_new(deps, wanted)
            endpoint = await deps.endpoints.by(author).create(
                tenant, new_id(deps), config, secret_id=new_id(deps), secret=secret
            )
        except NameTaken:
            if not left:
                raise _name_taken() from None
        else:
            response.headers["location"] = f"/v1/endpoints/{ids.write(ids.ENDPOINT, endpoint.id)}"
            tag(response, endpoint.revision)
            return created(endpoint, secret.expose())
    raise AssertionError("the last try returns or raises")


@router.get("", responses=problems(*LISTED), dependencies=[Depends(only_known_parameters)])
async def list_endpoints(
    deps: Deps,
    tenant: Tenant,
    state: OnlyState = None,
    limit: Limit = paging.DEFAULT_LIMIT,
    cursor: Cursor = None,
) -> EndpointPage:
    """List the endpoints, newest first."""
    endpoints, following = await page_of_endpoints(deps, tenant, state, limit, cursor)
    return EndpointPage(data=[EndpointShown.of(endpoint) for endpoint in endpoints], next_cursor=following)


@router.get("/{id}", responses={200: TAGGED, **_UNKNOWN})
async def get_endpoint(endpoint_id: EndpointId, deps: Deps, tenant: Tenant, response: Response) -> EndpointShown:
    """Show an endpoint."""
    return _shown(await deps.endpoints.get(tenant, endpoint_id), response)


@router.get(
    "/{id}/deliveries",
    responses=problems(ErrorCode.NOT_FOUND, *LISTED),
    dependencies=[Depends(only_known_parameters)],
)
async def list_deliveries(
    endpoint_id: EndpointId,
    deps: Deps,
    tenant: Tenant,
    status: Annotated[Status | None, Query(description="Deliveries of this status alone.")] = None,
    limit: Limit = paging.DEFAULT_LIMIT,
    cursor: Cursor = None,
) -> DeliveryPage:
    """List what was and is owed to an endpoint, newest first."""
    if await deps.endpoints.get(tenant, endpoint_id) is None:
        raise no_such("endpoint")
    listing = paging.Listing("deliveries", paging.BY_ID, (endpoint_id.hex, status))
    page = await deps.history.deliveries(
        tenant,
        endpoint_id,
        status=None if status is None else DeliveryStatus(status),
        before=NEWEST if cursor is None else listing.read_cursor(cursor),
        limit=limit,
    )
    return DeliveryPage(
        data=[list_delivery(delivery) for delivery in page.items],
        next_cursor=None if page.next is None else listing.write_cursor(page.next),
    )


@router.patch("/{id}", responses={200: TAGGED, **problems(*_CONDITIONAL)})
async def change_endpoint(
    endpoint_id: EndpointId,
    wanted: EndpointChange,
    deps: Deps,
    tenant: Tenant,
    author: By,
    revisions: IfMatch,
    response: Response,
) -> EndpointShown:
    """Change an endpoint. What is left out stays as it is."""
    check_change(deps, wanted)
    endpoint = await deps.endpoints.get(tenant, endpoint_id)
    if endpoint is None:
        raise no_such("endpoint")
    change = read_change(deps, endpoint.config.transport, wanted)
    if wanted.signature is not None and endpoint.config.transport is Transport.HTTP:
        # a secret never changes but by rotation, and what a rotation makes suits every profile
        read = (await deps.destinations.read([endpoint_id]))[endpoint_id]
        if isinstance(read, Destination):
            check_profile(wanted.signature, filter(None, (read.secret, read.previous_secret)))
        else:
            raise read
    if not wanted.model_fields_set:
        if revisions is not None and endpoint.revision not in revisions:
            raise changed_meanwhile()
        return _shown(endpoint, response)
    try:
        changed = await deps.endpoints.by(author).update(tenant, endpoint_id, change, revisions=revisions)
    except EndpointChanged:
        raise changed_meanwhile() from None
    except NameTaken:
        raise _name_taken() from None
    # a wider limit lets out what waits for the narrower one
    deps.wake()
    return _shown(changed, response)


@router.delete("/{id}", status_code=204, responses=_CHANGE)
async def remove_endpoint(endpoint_id: EndpointId, deps: Deps, tenant: Tenant, author: By) -> Response:
    """Remove an endpoint. What it is still owed becomes dead letters, `endpoint_removed`."""
    if not await deps.endpoints.by(author).remove(tenant, endpoint_id):
        raise no_such("endpoint")
    return Response(status_code=204, background=BackgroundTask(_bury_removed, deps.queue, deps.emit))


@router.post("/{id}/pause", responses={200: TAGGED, **_CHANGE})
async def pause_endpoint(
    endpoint_id: EndpointId, deps: Deps, tenant: Tenant, author: By, response: Response
) -> EndpointShown:
    """Pause an endpoint. Its deliveries are held until it is resumed; new events still match it.

    One that its own answer has disabled (a 410; a chat's 401, 403 or 404) stays disabled, with its reason: it is held
    already.
    """
    return _shown(await deps.endpoints.by(author).set_state(tenant, endpoint_id, EndpointState.PAUSED), response)


@router.post("/{id}/resume", responses={200: TAGGED, **_CHANGE})
async def resume_endpoint(
    endpoint_id: EndpointId, deps: Deps, tenant: Tenant, author: By, response: Response
) -> EndpointShown:
    """Resume an endpoint. Its deliveries go again, whether a person paused it or its own answer disabled it."""
    resumed = await deps.endpoints.by(author).set_state(tenant, endpoint_id, EndpointState.ACTIVE)
    deps.wake()
    return _shown(resumed, response)


@router.post(
    "/{id}/test",
    status_code=202,
    response_class=Response,
    responses={
        **problems(ErrorCode.NOT_FOUND, ErrorCode.OVERLOADED, ErrorCode.DRAINING, ErrorCode.JOURNAL_QUORUM),
        202: {"description": "The test event is durable.", "content": {"application/json": {"schema": ACCEPTED}}},
    },
)
async def send_test_event(endpoint_id: EndpointId, deps: Deps, caller: Calling) -> Response:
    """Send a test event to an endpoint. An event of type `relay.test` is owed to it alone, whatever its patterns."""
    endpoint = await deps.endpoints.get(caller.tenant, endpoint_id)
    if endpoint is None:
        raise no_such("endpoint")
    answer = await deps.send_test(caller, endpoint.id, endpoint.config.name)
    return Response(answer.body, answer.status, media_type=answer.media_type.decode())


@router.post("/{id}/rotate-secret", responses={200: TAGGED, **_ROTATION})
async def rotate_secret(
    endpoint_id: EndpointId,
    deps: Deps,
    tenant: Tenant,
    author: By,
    revisions: IfMatch,
    response: Response,
    given: SecretGiven = _NO_SECRET,
) -> SecretRotated:
    """Rotate an endpoint's secret. Until the old one expires, requests are signed with both.

    A chat's new token is given, since its platform makes it; it counts from the next message on, and the old one no
    more.
    """
    endpoint = await deps.endpoints.get(tenant, endpoint_id)
    if endpoint is None:
        raise no_such("endpoint")
    token = read_rotation(endpoint, given)
    secret = token or new_secret(deps.ambient.entropy(SECRET_ENTROPY_BYTES))
    try:
        endpoint = await deps.endpoints.by(author).rotate_secret(
            tenant,
            endpoint_id,
            secret_id=new_id(deps),
            secret=secret,
            overlap_seconds=0.0 if token else deps.secret_overlap_seconds,
            revisions=revisions,
        )
    except EndpointChanged:
        raise changed_meanwhile() from None
    if endpoint is None:
        raise no_such("endpoint")
    tag(response, endpoint.revision)
    return SecretRotated(
        id=ids.write(ids.ENDPOINT, endpoint.id),
        secret=secret.expose(),
        previous_secret_expires_at=timestamps.write_optional(endpoint.previous_secret_expires_at),
    )


async def page_of_endpoints(
    deps: ApiDeps, tenant: str, state: EndpointState | None, limit: int, cursor: str | None
) -> tuple[Sequence[Endpoint], str | None]:
    """The endpoints of a page, and the cursor of the next one. Raises `Refused`."""
    listing = paging.Listing("endpoints", paging.BY_ID, (state,))
    before = NEWEST if cursor is None else listing.read_cursor(cursor)
    rows = await deps.endpoints.list(tenant, state=state, before=before, limit=limit + 1)
    return listing.page(rows, limit, lambda endpoint: endpoint.id)


async def _bury_removed(queue: Queue, emit: Listener) -> None:
    """Until nothing is left to bury: each round takes some rows away for good, and an empty one ends it."""
    try:
        while buried := await queue.bury_removed(batch=_BURIED_AT_ONCE):
            for consumer, count in buried.items():
                emit(DeadLettered(consumer, DeadReason.ENDPOINT_REMOVED, count))
    except StoreUnavailable as fault:
        logger.warning("burial_left_to_dispatcher", extra={"fields": {"detail": str(fault)}})


def _shown(endpoint: Endpoint | None, response: Response) -> EndpointShown:
    if endpoint is None:
        raise no_such("endpoint")
    tag(response, endpoint.revision)
    return EndpointShown.of(endpoint)


def _name_taken() -> Refused:
    return invalid([FieldFault(pointer("name"), "another endpoint has this name")])
