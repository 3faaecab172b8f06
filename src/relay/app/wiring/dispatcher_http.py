"""The dispatcher's `/metrics`, `/healthz` and `/readyz` routes.

None of them queries the database, so they respond even when everything else is stuck.
"""

import asyncio
import json
import logging
from collections.abc import Callable

from starlette.types import ASGIApp, Receive, Scope, Send

from relay.web.bodies import RequestBody, send_response
from relay.web.errors import INTERNAL_ERROR, ErrorCode, Problem
from relay.web.responses import JSON, HttpResponse

logger = logging.getLogger(__name__)

RenderMetrics = Callable[[str], tuple[str, bytes]]
"""A function that takes an `Accept` header and returns the content type and body of the metrics response."""


BrokerCheck = Callable[[], str | None]
"""A function that returns why the broker is unavailable, or None if the broker is available."""


def dispatcher_http(
    render_metrics: RenderMetrics, draining: Callable[[], bool], broker_check: BrokerCheck | None = None
) -> ASGIApp:
    """Create the ASGI application for the dispatcher's metrics and health checks.

    `/healthz` and `/readyz` return 503 while the dispatcher shuts down. `/readyz` also returns 503 while the broker is
    unavailable. Omit `broker_check` if no broker is configured.
    """

    async def application(scope: Scope, receive: Receive, send: Send) -> None:
        try:
            response = await _respond(scope, render_metrics, draining, broker_check)
        except Exception:
            logger.exception("request_met_bug")
            response = INTERNAL_ERROR.to_response()
        await send_response(response, RequestBody.from_scope(scope, receive), send)

    return application


async def _respond(
    scope: Scope, render_metrics: RenderMetrics, draining: Callable[[], bool], broker_check: BrokerCheck | None
) -> HttpResponse:
    if scope["path"] not in ("/metrics", "/healthz", "/readyz"):
        return Problem(ErrorCode.NOT_FOUND, "The dispatcher serves only /metrics, /healthz and /readyz.").to_response()
    if scope["method"] not in ("GET", "HEAD"):
        return Problem(
            ErrorCode.METHOD_NOT_ALLOWED, "Use GET or HEAD.", headers=((b"allow", b"GET, HEAD"),)
        ).to_response()
    if scope["path"] == "/healthz":
        stopping = draining()
        body = json.dumps({"status": "draining" if stopping else "ok"}).encode()
        return HttpResponse(503 if stopping else 200, JSON, body)
    if scope["path"] == "/readyz":
        return _readiness(draining(), broker_check)
    accept = dict(scope["headers"]).get(b"accept", b"").decode("latin-1")
    media_type, text = await asyncio.to_thread(render_metrics, accept)
    return HttpResponse(200, media_type.encode(), text)


def _readiness(stopping: bool, broker_check: BrokerCheck | None) -> HttpResponse:
    checks = {"dispatcher": "draining" if stopping else "ok"}
    if broker_check is not None:
        error = broker_check()
        checks["broker"] = "ok" if error is None else f"polling for deliveries: {error}"
    ready = all(outcome == "ok" for outcome in checks.values())
    return HttpResponse(200 if ready else 503, JSON, json.dumps({"ready": ready, "checks": checks}).encode())
