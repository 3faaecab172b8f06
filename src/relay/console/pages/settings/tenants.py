"""Tenants, for operators: who there is, and whose things are looked at.

Owns the page and the move of a session into another tenant. Invariants: whoever is no operator sees its own tenant
alone; and what a session looks at is that session's matter, and no other one's.
"""

from __future__ import annotations

from urllib.parse import quote

from starlette.responses import Response
from starlette.routing import Route

from relay.console.calls import ApiRefused
from relay.console.forms import faults_of
from relay.console.lists import FROM, Asked
from relay.console.pages.settings.durability import PAGES, PATH
from relay.console.requests import Visit, visited
from relay.domain.auth.credentials import Scope
from relay.web.auth.caller import require
from relay.web.problems import ErrorCode, refuse

TENANTS = f"{PATH}/tenants"

PAGE = 50


async def show_tenants(visit: Visit) -> Response:
    """The tenants, and the form for another one."""
    return await _tenants(visit)


async def _tenants(visit: Visit, wrong: dict[str, str] | None = None) -> Response:
    asked = Asked.read(TENANTS, visit.request.query_params, ())
    answer = await visit.api.get("/v1/tenants", {**asked.query, "limit": str(PAGE)})
    return visit.page(
        "settings/tenants.html",
        status=422 if wrong else 200,
        title="Tenants",
        pages=PAGES,
        tenants=answer["data"],
        ways=asked.ways(answer["next_cursor"]),
        is_operator=visit.is_operator,
        form=visit.form,
        wrong=wrong or {},
    )


async def create_tenant(visit: Visit) -> Response:
    """Make a tenant."""
    wanted = {name: visit.form.text(name) for name in ("id", "name") if visit.form.text(name)}
    try:
        await visit.api.post("/v1/tenants", wanted)
    except ApiRefused as refused:
        return await _tenants(visit, faults_of(refused, ("id", "name")))
    return visit.say(TENANTS, "tenant_made")


async def change_tenant(visit: Visit) -> Response:
    """Have a tenant's events checked strictly, or not."""
    await visit.api.patch(f"/v1/tenants/{_id(visit)}", {"strict_schemas": visit.form.text("strict") == "yes"})
    return visit.say(TENANTS, "tenant_changed")


async def remove_tenant(visit: Visit) -> Response:
    """Remove a tenant that has nothing any more."""
    try:
        await visit.api.delete(f"/v1/tenants/{_id(visit)}")
    except ApiRefused as refused:
        return await _tenants(visit, faults_of(refused, ()))
    if visit.request.path_params["id"] == visit.caller.tenant:
        # a session that looks at what is not there would be none any more
        await visit.deps.sessions.move(visit.visitor.token, None)
    return visit.say(TENANTS, "tenant_removed")


async def look_at_tenant(visit: Visit) -> Response:
    """Have this session look at another tenant, or at its key's own again."""
    require(visit.caller, Scope.OPERATOR)
    session = await visit.deps.sessions.read(visit.visitor.token)
    if session is None:
        raise refuse(ErrorCode.CREDENTIAL_MISSING, "without keys there is no session to move: make a key, and sign in")
    wanted = visit.form.text("tenant") or None
    # a session that looks at what is not there would be none any more
    await visit.deps.prover.prove_again(session.secret_sha256, wanted)
    await visit.deps.sessions.move(visit.visitor.token, wanted)
    return visit.say("/console/", "moved")


def _id(visit: Visit) -> str:
    return quote(visit.request.path_params["id"], safe="")


routes = [
    Route(TENANTS, visited(show_tenants, FROM), methods=["GET"]),
    Route(TENANTS, visited(create_tenant), methods=["POST"]),
    Route(f"{TENANTS}/look", visited(look_at_tenant), methods=["POST"]),
    Route(f"{TENANTS}/{{id}}/change", visited(change_tenant), methods=["POST"]),
    Route(f"{TENANTS}/{{id}}/remove", visited(remove_tenant), methods=["POST"]),
]
