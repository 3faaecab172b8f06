"""Sign in with an API key, and sign out.

The key never appears in a URL, cookie or page. Signing in redirects only to console pages.
"""

from __future__ import annotations

import re
from urllib.parse import urlsplit, urlunsplit

from starlette.requests import Request
from starlette.responses import HTMLResponse, RedirectResponse, Response
from starlette.routing import Route

from relay.console.deps import ConsoleDeps
from relay.console.notices import saying
from relay.console.rendering import render
from relay.console.requests import SIGN_IN, Visit, frame_of, guarded, read_form, visited
from relay.console.sessions import drop_cookie, find_visitor, keep_cookie, open_session, require_own_form
from relay.domain.auth.credentials import Scope
from relay.web.problems import Refused

HOME = "/console/"
SIGN_OUT = "/console/sign-out"

_PAGE = re.compile(r"/console/[\w./-]*", re.ASCII)


def _next(given: str | None) -> str:
    """Return the URL if it is a console page, or the home page otherwise."""
    try:
        parts = urlsplit(given or "")
    except ValueError:
        return HOME
    is_ours = bool(given) and not parts.scheme and not parts.netloc and _PAGE.fullmatch(parts.path) is not None
    if not is_ours or ".." in parts.path or parts.path in {SIGN_IN, SIGN_OUT}:
        return HOME
    # Drop the fragment, which would swallow the notice parameter that is appended later.
    return urlunsplit(("", "", parts.path, parts.query, ""))


async def show_sign_in(request: Request) -> Response:
    """Show the form, or redirect if the user is already signed in."""
    deps: ConsoleDeps = request.app.state.deps
    visitor = await find_visitor(deps, request)
    going = _next(request.query_params.get("next"))
    if visitor.caller is not None:
        return RedirectResponse(going, 303)
    return _form(request, deps, visitor.form_token, going, token=visitor.token if visitor.is_new else None)


async def sign_in(request: Request) -> Response:
    """Verify the key and open a session with a new token."""
    deps: ConsoleDeps = request.app.state.deps
    visitor = await find_visitor(deps, request)
    form = await read_form(request)
    require_own_form(request, visitor, form.text("csrf"))
    going = _next(form.text("next"))
    try:
        opened = await open_session(deps, form.text("key"))
    except Refused as refused:
        error = refused.problem.detail
        return _form(request, deps, visitor.form_token, going, status=refused.problem.kind.status, error=error)
    response = RedirectResponse(saying(going, "signed_in"), 303)
    keep_cookie(request, response, opened.token)
    return response


def _form(
    request: Request,
    deps: ConsoleDeps,
    form_token: str,
    going: str,
    *,
    status: int = 200,
    error: str | None = None,
    token: str | None = None,
) -> Response:
    view = {**frame_of(request, deps, None), "title": "Sign in", "csrf": form_token, "next": going, "error": error}
    response = HTMLResponse(render("sign_in/form.html", view), status)
    if token is not None:
        keep_cookie(request, response, token)
    return response


async def sign_out(visit: Visit) -> Response:
    """End the session on the server, which also invalidates copies of its cookie."""
    await visit.deps.sessions.close(visit.visitor.token)
    response = RedirectResponse(saying(SIGN_IN, "signed_out"), 303)
    drop_cookie(response)
    return response


routes = [
    Route(SIGN_IN, guarded(show_sign_in), methods=["GET"]),
    Route(SIGN_IN, guarded(sign_in), methods=["POST"]),
    Route(SIGN_OUT, visited(sign_out, form_scope=Scope.READ, in_any_tenant=True), methods=["POST"]),
]
