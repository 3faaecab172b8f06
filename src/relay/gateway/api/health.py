"""Liveness, readiness and metrics. These routes need no credential and never wait long for the database."""

import asyncio
from typing import Annotated, Literal

from fastapi import APIRouter, Query, Request, Response
from pydantic import BaseModel

from relay.gateway.api.openapi.problems import problems_at_root
from relay.services.readiness import ReadinessShown
from relay.services.status import check_readiness
from relay.web.auth.origin import is_direct
from relay.web.errors import ErrorCode, reject

router = APIRouter(tags=["health"])

_FOR = (
    "Set to `intake` for load balancer health checks. Relay then checks only the database and the quorum, so the "
    "console stays reachable while deliveries stall or a full disk rejects events."
)
_METRICS = {"schema": {"type": "string"}, "example": "idempotent_replays_total 0.0\n"}
_NOT_READY = {
    "ready": False,
    "checks": {"database": "the database does not respond"},
    "durability": {"confirmed": 1, "of": 1},
}


class Alive(BaseModel):
    """The process is running."""

    status: Literal["ok"] = "ok"


@router.get("/healthz", operation_id="healthz")
async def healthz() -> Alive:
    """Check that this process is running. Its dependencies are not checked."""
    return Alive()


@router.get(
    "/readyz",
    operation_id="readyz",
    response_model_exclude_none=True,
    responses={
        **problems_at_root(ErrorCode.BAD_FILTER),
        503: {
            "description": "Not ready. See `checks` for the reason.",
            "model": ReadinessShown,
            "content": {"application/json": {"example": _NOT_READY}},
        },
    },
)
async def readyz(
    request: Request,
    response: Response,
    part: Annotated[Literal["intake"] | None, Query(alias="for", description=_FOR)] = None,
) -> ReadinessShown:
    """Check that events can be accepted and delivered. The result is cached for up to five seconds."""
    readiness = await check_readiness(request.app.state.deps, ingest_only=part is not None)
    response.status_code = 200 if readiness.ready else 503
    return readiness


@router.get(
    "/metrics",
    operation_id="metrics",
    response_class=Response,
    responses={
        200: {
            "description": "The metrics, in the format requested by the `Accept` header.",
            "content": {"text/plain": _METRICS, "application/openmetrics-text": _METRICS},
        },
        **problems_at_root(ErrorCode.NOT_FOUND),
    },
)
async def metrics(request: Request) -> Response:
    """Retrieve Prometheus metrics for all workers of this gateway."""
    # With a bare `proxy_pass`, nginx adds no header, but it uses HTTP/1.0. Scrapers do not.
    is_proxied = request.scope["http_version"] == "1.0" or not is_direct(dict(request.headers.raw))
    if is_proxied and not request.app.state.public_metrics:
        raise reject(
            ErrorCode.NOT_FOUND, "RELAY_PUBLIC_METRICS is off. Request the gateway's private address directly."
        )
    # Rendering is slow enough to delay ingest, so it runs in a thread.
    content_type, text = await asyncio.to_thread(request.app.state.exposition, request.headers.get("accept", ""))
    return Response(text, headers={"content-type": content_type})
