"""The calls on how endpoints do.

Owns the routes. Invariant: the list has the endpoints of the list of endpoints, page by page.
"""

from __future__ import annotations

from fastapi import APIRouter, Depends

from relay.api.deps import Deps, Tenant
from relay.api.json_route import JsonRoute
from relay.api.openapi.document import operation_id
from relay.api.openapi.problems import LISTED, problems
from relay.api.requests import Cursor, EndpointId, Limit, no_such, only_known_parameters
from relay.api.v1.endpoint_health.models import EndpointHealthPage, EndpointHealthShown, listed, shown
from relay.api.v1.endpoints.routes import OnlyState, page_of_endpoints
from relay.web import paging
from relay.web.problems import ErrorCode

router = APIRouter(
    prefix="/v1",
    tags=["endpoints"],
    route_class=JsonRoute,
    generate_unique_id_function=operation_id,
)


@router.get("/endpoint-health", responses=problems(*LISTED), dependencies=[Depends(only_known_parameters)])
async def list_endpoint_health(
    deps: Deps,
    tenant: Tenant,
    state: OnlyState = None,
    limit: Limit = paging.DEFAULT_LIMIT,
    cursor: Cursor = None,
) -> EndpointHealthPage:
    """List how the endpoints do, newest first. A page has the endpoints of that page of `GET /v1/endpoints`."""
    endpoints, following = await page_of_endpoints(deps, tenant, state, limit, cursor)
    found = await deps.endpoints_health.of_each(tenant, [endpoint.id for endpoint in endpoints])
    health = {each.lane.endpoint_id: each for each in found}
    # one that was removed since the page was read has none any more
    data = [listed(endpoint, health[endpoint.id]) for endpoint in endpoints if endpoint.id in health]
    return EndpointHealthPage(data=data, next_cursor=following)


@router.get("/endpoints/{id}/health", responses=problems(ErrorCode.NOT_FOUND))
async def get_endpoint_health(endpoint_id: EndpointId, deps: Deps, tenant: Tenant) -> EndpointHealthShown:
    """Show how an endpoint does: its gates, what came of the last attempts, and why some failed."""
    endpoint = await deps.endpoints.get(tenant, endpoint_id)
    health = None if endpoint is None else await deps.endpoints_health.of(tenant, endpoint_id)
    if endpoint is None or health is None:
        raise no_such("endpoint")
    return shown(endpoint, health)
