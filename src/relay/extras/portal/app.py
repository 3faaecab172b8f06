"""Assemble the portal application.

The portal uses no cookies, because browsers block them in frames. A request without a bearer token gets the shell: a
branded page with a script and no customer data. The script requests the same URL with the token and shows the result.
"""

from starlette.applications import Starlette
from starlette.requests import Request
from starlette.responses import JSONResponse, Response
from starlette.routing import Route
from starlette.types import ASGIApp

from relay.extras.portal.pages.catalog import routes as catalog
from relay.extras.portal.pages.deliveries import routes as deliveries
from relay.extras.portal.pages.endpoints import forms, transformations
from relay.extras.portal.pages.endpoints import routes as endpoints
from relay.extras.portal.pages.export import routes as export
from relay.extras.portal.pages.recoveries import routes as recoveries
from relay.extras.portal.pages.replays import routes as replays
from relay.extras.portal.rendering import ASSETS, PREFIX, security_headers, shell, theme_css
from relay.extras.portal.requests import FORM_BYTES, ROOT, Visit, load_settings, page, read_form
from relay.extras.portal.services.sessions import redeem_code
from relay.services.deps import ServiceDeps
from relay.services.parsing import not_found
from relay.web.bodies import BodyReader
from relay.web.middleware import ErrorMiddleware

PAGES = (
    *forms.routes,
    *transformations.routes,
    *endpoints.routes,
    *recoveries.routes,
    *replays.routes,
    *deliveries.routes,
    *export.routes,
    *catalog.routes,
)


def create_portal(deps: ServiceDeps) -> ASGIApp:
    """Create the application that serves `/portal` and every path under it."""
    app = Starlette(
        routes=ROUTES,
        exception_handlers={Exception: _reraise},
    )
    app.router.redirect_slashes = False
    app.state.deps = deps
    app.state.bodies = BodyReader(FORM_BYTES)
    return ErrorMiddleware(app)


async def _without_organization(_: Request) -> Response:
    return shell("", None)


async def _theme(request: Request) -> Response:
    settings = await load_settings(request)
    return Response(theme_css(settings.color), media_type="text/css", headers=security_headers(settings))


async def _sign_in(request: Request) -> Response:
    """Exchange the one-time code from a link's fragment for a bearer token."""
    code = (await read_form(request)).get("code", "")
    signed_in = await redeem_code(request.app.state.deps, request.path_params["organization"], code)
    body = {"token": signed_in.token.expose(), "customer": signed_in.session.tenant}
    return JSONResponse(body, headers=security_headers(None))


async def _not_found(_: Visit) -> Response:
    raise not_found("page")


async def _reraise(_: Request, error: Exception) -> Response:
    """Leave the response to `ErrorMiddleware`, instead of sending Starlette's own 500."""
    raise error


ROUTES = (
    Route(PREFIX, _without_organization),
    Route(f"{PREFIX}/", _without_organization),
    ASSETS.route(),
    Route(f"{ROOT}/theme.css", _theme),
    Route(f"{ROOT}/sign-in", _sign_in, methods=["POST"]),
    *PAGES,
    page("GET", "/{rest:path}", _not_found),
)
