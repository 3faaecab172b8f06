"""Routes for portal sessions."""

from fastapi import Request, Response

from relay.extras.portal.services import sessions
from relay.extras.portal.services.models import PortalSessionCreated, PortalSessionNew
from relay.gateway.api.idempotent_route import IdempotentRoute
from relay.gateway.api.routing import BODY_ERRORS, ApiClient, Router, TenantInPath
from relay.web.errors import ErrorCode
from relay.web.public_url import base_url

router = Router("portal")

_DEFAULT_SESSION = PortalSessionNew.model_construct()


@router.operation(
    "create_portal_session",
    "POST /tenants/{id}/portal-sessions",
    sessions.create_portal_session.permission,
    ErrorCode.NOT_FOUND,
    *BODY_ERRORS,
    ErrorCode.INVALID,
    status=201,
    route_class=IdempotentRoute,
)
async def create_portal_session(
    client: ApiClient,
    tenant: TenantInPath,
    request: Request,
    response: Response,
    body: PortalSessionNew = _DEFAULT_SESSION,
) -> PortalSessionCreated:
    """Create a portal session for a customer. Use the organization's key, and the customer's id or uid.

    Send the customer's browser to `url`, or use `token` to build your own pages.
    """
    response.headers["cache-control"] = "no-store"
    return await sessions.create_portal_session(client, tenant, body, base_url(request.scope))


@router.operation(
    "revoke_portal_sessions",
    "DELETE /tenants/{id}/portal-sessions",
    sessions.revoke_portal_sessions.permission,
    ErrorCode.NOT_FOUND,
    status=204,
)
async def revoke_portal_sessions(client: ApiClient, tenant: TenantInPath) -> Response:
    """Revoke all of a customer's portal sessions. Their tokens and unused links stop working immediately."""
    await sessions.revoke_portal_sessions(client, tenant)
    return Response(status_code=204)
