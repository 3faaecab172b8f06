"""Routes for replays."""

from fastapi import Response

from relay.gateway.api.idempotent_route import IdempotentRoute
from relay.gateway.api.routing import BODY_ERRORS, LIST_ERRORS, ApiClient, EndpointId, PageParams, ReplayId, Router
from relay.services.replays import service
from relay.services.replays.models import ReplayNew, ReplayPage, ReplayShown
from relay.web.errors import ErrorCode

router = Router("replays")


@router.operation(
    "create_replay",
    "POST /endpoints/{id}/replays",
    service.create_replay.permission,
    ErrorCode.NOT_FOUND,
    *BODY_ERRORS,
    ErrorCode.INVALID,
    ErrorCode.LIMIT_REACHED,
    status=202,
    route_class=IdempotentRoute,
)
async def create_replay(client: ApiClient, endpoint_id: EndpointId, body: ReplayNew, response: Response) -> ReplayShown:
    """Resend past events to one endpoint. This starts a background job, a `replay`, and live events go first."""
    replay = await service.create_replay(client, endpoint_id, body)
    response.headers["location"] = f"/v1/replays/{replay.id}"
    return replay


@router.operation(
    "list_replays", "GET /endpoints/{id}/replays", service.list_replays.permission, ErrorCode.NOT_FOUND, *LIST_ERRORS
)
async def list_replays(client: ApiClient, endpoint_id: EndpointId, params: PageParams) -> ReplayPage:
    """List an endpoint's replays, newest first."""
    return await service.list_replays(client, endpoint_id, params)


@router.operation("get_replay", "GET /replays/{id}", service.get_replay.permission, ErrorCode.NOT_FOUND)
async def get_replay(client: ApiClient, replay_id: ReplayId) -> ReplayShown:
    """Retrieve a replay and its progress."""
    return await service.get_replay(client, replay_id)


@router.operation("cancel_replay", "DELETE /replays/{id}", service.cancel_replay.permission, ErrorCode.NOT_FOUND)
async def cancel_replay(client: ApiClient, replay_id: ReplayId) -> ReplayShown:
    """Cancel a replay. Deliveries that it has already queued are still sent. A finished replay does not change."""
    return await service.cancel_replay(client, replay_id)
