"""Routes for recoveries."""

from typing import Annotated

from fastapi import Query, Response

from relay.gateway.api.idempotent_route import IdempotentRoute
from relay.gateway.api.routing import BODY_ERRORS, ApiClient, RecoveryId, Router
from relay.services.recoveries import service
from relay.services.recoveries.models import RecoveryNew, RecoveryQuery, RecoveryShown
from relay.web.errors import ErrorCode

router = Router("recoveries")


@router.operation(
    "create_recovery",
    "POST /recoveries",
    service.create_recovery.permission,
    ErrorCode.NOT_FOUND,
    *BODY_ERRORS,
    ErrorCode.INVALID,
    ErrorCode.LIMIT_REACHED,
    ErrorCode.UPGRADE_IN_PROGRESS,
    status=202,
    route_class=IdempotentRoute,
)
async def create_recovery(
    client: ApiClient, params: Annotated[RecoveryQuery, Query()], body: RecoveryNew, response: Response
) -> RecoveryShown:
    """Recover from an outage.

    A background job probes blocked endpoints, re-enables those that Relay disabled for failing, resends failed
    deliveries and sends skipped events. It leaves alone the endpoints that a user has paused or disabled, and
    never resends a success or a discarded dead letter.
    """
    recovery = await service.create_recovery(client, body, params.tenant)
    response.headers["location"] = f"/v1/recoveries/{recovery.id}"
    return recovery


@router.operation("get_recovery", "GET /recoveries/{id}", service.get_recovery.permission, ErrorCode.NOT_FOUND)
async def get_recovery(client: ApiClient, recovery_id: RecoveryId) -> RecoveryShown:
    """Retrieve a recovery and its progress. An organization can also retrieve those of its customers."""
    return await service.get_recovery(client, recovery_id)


@router.operation("cancel_recovery", "DELETE /recoveries/{id}", service.cancel_recovery.permission, ErrorCode.NOT_FOUND)
async def cancel_recovery(client: ApiClient, recovery_id: RecoveryId) -> RecoveryShown:
    """Cancel a recovery. Re-enabled endpoints stay enabled, and queued deliveries are still sent."""
    return await service.cancel_recovery(client, recovery_id)
