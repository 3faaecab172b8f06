"""Assemble the console application.

Every response, including an error, is a console page or asset and carries the security headers.
"""

from pathlib import PurePosixPath
from urllib.parse import quote

from starlette.applications import Starlette
from starlette.exceptions import HTTPException
from starlette.requests import Request
from starlette.responses import RedirectResponse, Response
from starlette.routing import Match, Route
from starlette.types import ASGIApp, Message, Receive, Scope, Send

from relay.extras.console.deps import ConsoleDeps
from relay.extras.console.feeds import Feeds
from relay.extras.console.forms import FORM_BYTES
from relay.extras.console.pages.customers import routes as customers
from relay.extras.console.pages.dead_letters import bulk
from relay.extras.console.pages.dead_letters import routes as dead_letters
from relay.extras.console.pages.endpoints import actions, filters, forms, impact, transformations
from relay.extras.console.pages.endpoints import routes as endpoints
from relay.extras.console.pages.erasures import routes as erasures
from relay.extras.console.pages.events import routes as events
from relay.extras.console.pages.export import routes as export
from relay.extras.console.pages.overview import routes as overview
from relay.extras.console.pages.receipts import actions as receipt_actions
from relay.extras.console.pages.receipts import canceling
from relay.extras.console.pages.receipts import routes as receipts
from relay.extras.console.pages.recoveries import routes as recoveries
from relay.extras.console.pages.replays import routes as replays
from relay.extras.console.pages.search import routes as search
from relay.extras.console.pages.settings import audit, credentials, durability, event_types, notices, schemas, tenants
from relay.extras.console.pages.sign_in import routes as signing_in
from relay.extras.console.pages.start import receive
from relay.extras.console.pages.start import routes as start
from relay.extras.console.pages.vendors import pausing, testing
from relay.extras.console.pages.vendors import routes as vendors
from relay.extras.console.rendering import ASSETS
from relay.extras.console.requests import ERROR_HANDLERS, PageVisit, error_page, page_endpoint
from relay.web.bodies import BodyReader
from relay.web.errors import ErrorCode, reject
from relay.web.middleware import ErrorMiddleware

PREFIX = "/console"
_ANY = f"{PREFIX}/{{rest:path}}"

PAGE_MODULES = (
    signing_in,
    overview,
    start,
    search,
    events,
    dead_letters,
    bulk,
    receipts,
    receipt_actions,
    canceling,
    erasures,
    export,
    forms,
    filters,
    transformations,
    impact,
    replays,
    recoveries,
    actions,
    durability,
    credentials,
    receive,
    vendors,
    testing,
    pausing,
    event_types,
    schemas,
    tenants,
    notices,
    customers,
    audit,
    endpoints,
)


def create_console(deps: ConsoleDeps) -> ASGIApp:
    """Create the application that serves `/console` and every path under it."""
    app = Starlette(
        routes=ROUTES,
        exception_handlers={**ERROR_HANDLERS, HTTPException: _show_framework_error},
    )
    app.router.redirect_slashes = False
    app.state.deps = deps
    app.state.feeds = Feeds(deps.runtime, deps.is_draining)
    app.state.bodies = BodyReader(FORM_BYTES)
    return ErrorMiddleware(SecurityHeadersMiddleware(app))


async def _to_overview(_: Request) -> Response:
    return RedirectResponse(f"{PREFIX}/", 308)


async def _not_found(visit: PageVisit) -> Response:
    request = visit.request
    if "POST" in _allowed_methods(request):  # The user reopened the address of a form's result.
        for parent in map(str, PurePosixPath(request.url.path).parents):
            if "GET" in _allowed_methods(Request({**request.scope, "path": parent})):
                return RedirectResponse(quote(parent), 303)
    raise reject(ErrorCode.NOT_FOUND, "This page does not exist.")


async def _show_framework_error(request: Request, error: Exception) -> Response:
    assert isinstance(error, HTTPException), error
    title, detail = "Not found", "This page does not exist."
    headers = {}
    if error.status_code == 405:
        title, detail = "Method not allowed", "This page does not support that HTTP method."
        headers["allow"] = ", ".join(_allowed_methods(request))
    response = error_page(request, None, error.status_code, title, detail)
    response.headers.update(headers)
    return response


def _allowed_methods(request: Request) -> list[str]:
    methods: set[str] = set()
    for route in request.app.routes:
        if not isinstance(route, Route) or route.path == _ANY:
            continue
        match, _ = route.matches(request.scope)
        if match is not Match.NONE:
            methods.update(route.methods or ())
    return sorted(methods)


ROUTES = (
    Route(PREFIX, _to_overview, methods=["GET"]),
    ASSETS.route(),
    *(route for module in PAGE_MODULES for route in module.routes),
    Route(_ANY, page_endpoint(_not_found, is_page=False), methods=["GET"]),
)


# Pages may load only the console's own assets, and cannot be framed or cached.
POLICY = (
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; font-src 'self';"
    " form-action 'self'; base-uri 'none'; frame-ancestors 'none'"
)

_HEADERS = (
    (b"content-security-policy", POLICY.encode()),
    (b"x-content-type-options", b"nosniff"),
    (b"x-frame-options", b"DENY"),
    (b"referrer-policy", b"same-origin"),
    (b"cross-origin-opener-policy", b"same-origin"),
    (b"cross-origin-resource-policy", b"same-origin"),
    (b"permissions-policy", b"camera=(), geolocation=(), microphone=(), payment=(), usb=()"),
)
_NO_STORE = (b"cache-control", b"no-store")


class SecurityHeadersMiddleware:
    """ASGI middleware that adds `Content-Security-Policy` and related headers to every response."""

    def __init__(self, app: ASGIApp) -> None:
        self._app = app

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:

        async def send_with_headers(message: Message) -> None:
            if message["type"] == "http.response.start":
                headers = list(message.get("headers", ()))
                if not any(name == b"cache-control" for name, _ in headers):
                    headers.append(_NO_STORE)
                message = {**message, "headers": [*headers, *_HEADERS]}
            await send(message)

        await self._app(scope, receive, send_with_headers)
