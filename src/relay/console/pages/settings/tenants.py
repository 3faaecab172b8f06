"""The tenants page.

Only operators see other tenants. Switching tenants affects only the current session.
"""

from __future__ import annotations

from starlette.responses import Response
from starlette.routing import Route

from relay.console.lists import FROM, Asked, form_errors
from relay.console.pages.settings.durability import PAGES, PATH
from relay.console.requests import Visit, visited
from relay.domain.auth.credentials import Scope
from relay.services.credentials import tenants
from relay.services.credentials.models import TenantChange, TenantNew
from relay.services.fields import PageQuery
from relay.services.parsing import parse_body, parse_tenant_id
from relay.web.problems import ErrorCode, Refused, refuse

TENANTS = f"{PATH}/tenants"

PAGE = 50


async def show_tenants(visit: Visit) -> Response:
    return await _tenants(visit)


async def _tenants(visit: Visit, errors: dict[str, str] | None = None) -> Response:
    listing = Asked.read(TENANTS, visit.request.query_params, ())
    answer = await tenants.list_tenants(visit.client, listing.params(PageQuery, limit=PAGE))
    return visit.page(
        "settings/tenants.html",
        status=422 if errors else 200,
        title="Tenants",
        pages=PAGES,
        tenants=answer.data,
        links=listing.links(answer.next_cursor),
        is_operator=visit.is_operator,
        form=visit.form,
        errors=errors or {},
    )


async def create_tenant(visit: Visit) -> Response:
    try:
        await tenants.create_tenant(visit.client, parse_body(TenantNew, visit.form.filled("id", "name")))
    except Refused as refused:
        return await _tenants(visit, form_errors(refused, ("id", "name")))
    return visit.say(TENANTS, "tenant_made")


async def change_tenant(visit: Visit) -> Response:
    change = TenantChange(strict_schemas=visit.form.text("strict") == "yes")
    await tenants.change_tenant(visit.client, parse_tenant_id(visit.request.path_params["id"]), change)
    return visit.say(TENANTS, "tenant_changed")


async def remove_tenant(visit: Visit) -> Response:
    try:
        await tenants.remove_tenant(visit.client, parse_tenant_id(visit.request.path_params["id"]))
    except Refused as refused:
        return await _tenants(visit, form_errors(refused, ()))
    if visit.request.path_params["id"] == visit.caller.tenant:
        # A session becomes invalid if its selected tenant does not exist.
        await visit.deps.sessions.move(visit.visitor.token, None)
    return visit.say(TENANTS, "tenant_removed")


async def look_at_tenant(visit: Visit) -> Response:
    """Switch the session to another tenant, or back to its key's own."""
    session = await visit.deps.sessions.read(visit.visitor.token)
    if session is None:
        raise refuse(
            ErrorCode.CREDENTIAL_MISSING, "You must be signed in to switch tenants. Create a key and sign in with it."
        )
    wanted = visit.form.text("tenant") or None
    # Check that the tenant exists, because the session would otherwise become invalid.
    await visit.deps.services.prover.prove_again(session.secret_sha256, wanted)
    await visit.deps.sessions.move(visit.visitor.token, wanted)
    return visit.say("/console/", "moved")


routes = [
    Route(TENANTS, visited(show_tenants, FROM), methods=["GET"]),
    Route(TENANTS, visited(create_tenant, form_scope=Scope.OPERATOR), methods=["POST"]),
    Route(f"{TENANTS}/look", visited(look_at_tenant, form_scope=Scope.OPERATOR), methods=["POST"]),
    Route(f"{TENANTS}/{{id}}/change", visited(change_tenant, form_scope=Scope.OPERATOR), methods=["POST"]),
    Route(f"{TENANTS}/{{id}}/remove", visited(remove_tenant, form_scope=Scope.OPERATOR), methods=["POST"]),
]
