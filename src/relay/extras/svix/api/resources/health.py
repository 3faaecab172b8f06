"""Health checks. They need no token."""

from relay.extras.svix.api import responses
from relay.extras.svix.api.routing import NO_CONTENT, Request, Router, respond
from relay.services.readiness import OK
from relay.services.status import check_readiness
from relay.web.responses import HttpResponse

router = Router()


@router.operation("GET /health", public=True)
@router.describe(responses.HealthOut, 200, 500)
async def health(request: Request) -> HttpResponse:
    """Report whether messages can be accepted. The database also does the work of Svix's queue and cache."""
    readiness = await check_readiness(request.client.deps, ingest_only=True)
    has_database = readiness.checks["database"] == OK
    parts = {"database": has_database, "queue": readiness.ready, "cache": has_database}
    report = {name: {"status": "ok" if is_healthy else "error"} for name, is_healthy in parts.items()}
    return respond(report, 200 if readiness.ready else 500)


@router.operation("GET /health/ping", public=True)
@router.describe()
async def ping(_: Request) -> HttpResponse:
    return NO_CONTENT
