"""Respond to a gateway's health checks while its API, which normally serves them, is still loading."""

from collections.abc import Awaitable

from starlette.types import ASGIApp, Receive, Scope, Send

from relay.services import ServiceDeps
from relay.services.status import check_readiness
from relay.web.bodies import RequestBody, send_response
from relay.web.lazy_app import LazyApp
from relay.web.responses import JSON, HttpResponse


def with_early_health(apis: LazyApp, deps: ServiceDeps) -> ASGIApp:
    """Return an app that forwards to `apis`, except for valid health checks that arrive before it is built."""

    async def serve_early(scope: Scope, receive: Receive, send: Send) -> None:
        if not apis.built.done() and (response := await _health_check(scope, deps)) is not None:
            await send_response(response, RequestBody.from_scope(scope, receive), send)
        else:
            await apis(scope, receive, send)

    def dispatch(scope: Scope, receive: Receive, send: Send) -> Awaitable[None]:
        return (apis.app or serve_early)(scope, receive, send)

    return dispatch


async def _health_check(scope: Scope, deps: ServiceDeps) -> HttpResponse | None:
    match scope["method"], scope["path"], scope["query_string"]:
        case "GET" | "HEAD", "/healthz", _:
            return HttpResponse(200, JSON, b'{"status":"ok"}')
        case "GET" | "HEAD", "/readyz", (b"" | b"for=intake") as query:
            readiness = await check_readiness(deps, ingest_only=bool(query))
            body = readiness.model_dump_json(exclude_none=True).encode()
            return HttpResponse(200 if readiness.ready else 503, JSON, body)
        case _:
            return None
