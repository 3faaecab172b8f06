"""Svix's authentication operations, which create and revoke portal sessions."""

from typing import Annotated

from pydantic import Field

from relay.domain.auth.credentials import Scope
from relay.domain.auth.portal import MAX_SESSION_SECONDS
from relay.extras.portal.services import sessions
from relay.extras.portal.services.models import Actor, PortalSessionNew
from relay.extras.svix.api import responses
from relay.extras.svix.api.errors import error, invalid
from relay.extras.svix.api.models import FeatureFlags, ResourceBody
from relay.extras.svix.api.resources.applications import ApplicationIn, find_or_create
from relay.extras.svix.api.routing import NO_CONTENT, Request, Router, respond
from relay.web.public_url import base_url
from relay.web.responses import HttpResponse

router = Router()


class AppPortalAccessIn(ResourceBody):
    """The parameters of a portal session. Only Relay has `actor`, and only hosted Svix those after `featureFlags`."""

    actor: Actor | None = None
    application: ApplicationIn | None = None
    feature_flags: FeatureFlags = Field(default_factory=list)
    expiry: Annotated[int, Field(ge=1, le=MAX_SESSION_SECONDS)] | None = None
    read_only: bool | None = None
    capabilities: list[str] | None = None

    @property
    def is_read_only(self) -> bool:
        return bool(self.read_only) or (self.capabilities is not None and "ManageEndpoint" not in self.capabilities)


class _ExpireAllIn(ResourceBody):
    expiry: int | None = None
    session_ids: list[str] | None = None


@router.operation("POST /auth/app-portal-access/{app}", Scope.ADMIN, Scope.PORTAL, Scope.SUPPORT)
@router.describe(responses.PortalAccessOut, body=AppPortalAccessIn)
async def create_portal_access(request: Request) -> HttpResponse:
    return await _open_session(request, await request.json(AppPortalAccessIn))


@router.operation("POST /auth/dashboard-access/{app}", Scope.ADMIN, Scope.PORTAL)
@router.describe(responses.PortalAccessOut)
async def create_dashboard_access(request: Request) -> HttpResponse:
    return await _open_session(request, AppPortalAccessIn())


async def _open_session(request: Request, given: AppPortalAccessIn) -> HttpResponse:
    customer = (await find_or_create(request, given.application)).caller.tenant
    new = PortalSessionNew(
        expires_in_seconds=given.expiry or MAX_SESSION_SECONDS, read_only=given.is_read_only, actor=given.actor
    )
    base = base_url(request.scope)
    session = await sessions.create_portal_session(request.client, customer, new, base, given.feature_flags)
    return respond({"url": session.url, "token": session.token})


@router.operation("POST /auth/app/{app}/expire-all")
@router.describe(body=_ExpireAllIn)
async def expire_all_tokens(request: Request) -> HttpResponse:
    given = await request.json(_ExpireAllIn)
    for name, value in {"expiry": given.expiry, "sessionIds": given.session_ids}.items():
        if value:
            raise invalid(("body", name), "This field is not supported. Omit it to revoke all tokens now.")
    await sessions.revoke_portal_sessions(request.client, (await request.application()).caller.tenant)
    return NO_CONTENT


@router.operation("POST /auth/logout", Scope.READ, portal=True)
@router.describe()
async def logout(request: Request) -> HttpResponse:
    if not await sessions.end_own_session(request.client):
        raise error(501, "Logging out is not supported for API keys. Revoke the key with `relay keys delete`.")
    return NO_CONTENT
