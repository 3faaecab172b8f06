"""The tenants page.

Only operators see other tenants. Switching tenants affects only the current session.
"""

from __future__ import annotations

from starlette.responses import Response
from starlette.routing import Route

from relay.console.lists import FROM, ListRequest, form_errors
from relay.console.pages.settings.durability import PAGES, PATH
from relay.console.requests import PageVisit, page_endpoint
from relay.domain.auth.credentials import Scope
from relay.services.credentials import tenants
from relay.services.credentials.tenant_models import TenantChange, TenantNew, TenantQuery
from relay.services.parsing import parse_body, parse_tenant_id
from relay.web.problems import ErrorCode, ProblemError, reject

TENANTS = f"{PATH}/tenants"

PAGE_SIZE = 50


async def show_tenants(visit: PageVisit, errors: dict[str, str] | None = None) -> Response:
    listing = ListRequest.read(TENANTS, visit.request.query_params, ())
    result = await tenants.list_tenants(visit.client, listing.params(TenantQuery, limit=PAGE_SIZE))
    return visit.page(
        "settings/tenants.html",
        status=422 if errors else 200,
        title="Tenants",
        pages=PAGES,
        tenants=result.data,
        links=listing.links(result.next_cursor),
        is_operator=visit.is_operator,
        form=visit.form,
        errors=errors or {},
    )


async def create_tenant(visit: PageVisit) -> Response:
    try:
        await tenants.create_tenant(visit.client, parse_body(TenantNew, visit.form.filled("id", "name")))
    except ProblemError as rejection:
        return await show_tenants(visit, form_errors(rejection, ("id", "name")))
    return visit.redirect_with_notice(TENANTS, "tenant_made")


async def change_tenant(visit: PageVisit) -> Response:
    change = TenantChange(strict_schemas=visit.form.text("strict") == "yes")
    await tenants.change_tenant(visit.client, parse_tenant_id(visit.request.path_params["id"]), change)
    return visit.redirect_with_notice(TENANTS, "tenant_changed")


async def remove_tenant(visit: PageVisit) -> Response:
    try:
        await tenants.remove_tenant(visit.client, parse_tenant_id(visit.request.path_params["id"]))
    except ProblemError as rejection:
        return await show_tenants(visit, form_errors(rejection, ()))
    if visit.request.path_params["id"] == visit.caller.tenant:
        # A session becomes invalid if its selected tenant does not exist.
        await visit.deps.sessions.switch_tenant(visit.visitor.token, None)
    return visit.redirect_with_notice(TENANTS, "tenant_removed")


async def switch_tenant(visit: PageVisit) -> Response:
    """Switch the session to another tenant, or back to the tenant that owns the session's API key."""
    session = await visit.deps.sessions.read(visit.visitor.token)
    if session is None:
        raise reject(
            ErrorCode.CREDENTIAL_MISSING, "You must be signed in to switch tenants. Create a key and sign in with it."
        )
    requested = visit.form.text("tenant") or None
    # Check that the tenant exists, because the session would otherwise become invalid.
    await visit.deps.services.authenticator.authenticate_digest(session.secret_sha256, requested)
    await visit.deps.sessions.switch_tenant(visit.visitor.token, requested)
    return visit.redirect_with_notice("/console/", "moved")


routes = [
    Route(TENANTS, page_endpoint(show_tenants, FROM), methods=["GET"]),
    Route(TENANTS, page_endpoint(create_tenant, form_scope=Scope.OPERATOR), methods=["POST"]),
    Route(f"{TENANTS}/look", page_endpoint(switch_tenant, form_scope=Scope.OPERATOR), methods=["POST"]),
    Route(f"{TENANTS}/{{id}}/change", page_endpoint(change_tenant, form_scope=Scope.OPERATOR), methods=["POST"]),
    Route(f"{TENANTS}/{{id}}/remove", page_endpoint(remove_tenant, form_scope=Scope.OPERATOR), methods=["POST"]),
]
