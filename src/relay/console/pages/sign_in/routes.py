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
from relay.console.notices import with_notice
from relay.console.rendering import render
from relay.console.requests import SIGN_IN, PageVisit, catch_bugs, layout_context, page_endpoint, read_form
from relay.console.sessions import check_csrf, delete_session_cookie, find_visitor, open_session, set_session_cookie
from relay.domain.auth.credentials import Scope
from relay.web.problems import ProblemError

HOME = "/console/"
SIGN_OUT = "/console/sign-out"

_PAGE = re.compile(r"/console/[\w./-]*", re.ASCII)


def _safe_redirect(url: str | None) -> str:
    """Return the URL if it is a console page, or the home page otherwise."""
    try:
        parts = urlsplit(url or "")
    except ValueError:
        return HOME
    is_console_page = bool(url) and not parts.scheme and not parts.netloc and _PAGE.fullmatch(parts.path) is not None
    if not is_console_page or ".." in parts.path or parts.path in {SIGN_IN, SIGN_OUT}:
        return HOME
    # Drop the fragment, which would swallow the notice parameter that is appended later.
    return urlunsplit(("", "", parts.path, parts.query, ""))


async def show_sign_in(request: Request) -> Response:
    """Show the form, or redirect if the user is already signed in."""
    deps: ConsoleDeps = request.app.state.deps
    visitor = await find_visitor(deps, request)
    destination = _safe_redirect(request.query_params.get("next"))
    if visitor.caller is not None:
        return RedirectResponse(destination, 303)
    return _form(request, visitor.form_token(), destination, token=visitor.token if visitor.is_new else None)


async def sign_in(request: Request) -> Response:
    """Verify the key and open a session with a new token."""
    deps: ConsoleDeps = request.app.state.deps
    visitor = await find_visitor(deps, request)
    form = await read_form(request)
    check_csrf(request, visitor, form.text("csrf"))
    destination = _safe_redirect(form.text("next"))
    try:
        opened = await open_session(deps, form.text("key"))
    except ProblemError as rejection:
        error = rejection.problem.detail
        return _form(request, visitor.form_token(), destination, status=rejection.problem.kind.status, error=error)
    response = RedirectResponse(with_notice(destination, "signed_in"), 303)
    set_session_cookie(request, response, opened.token)
    return response


def _form(
    request: Request,
    form_token: str,
    destination: str,
    *,
    status: int = 200,
    error: str | None = None,
    token: str | None = None,
) -> Response:
    view = {
        **layout_context(request, None),
        "title": "Sign in",
        "csrf": form_token,
        "next": destination,
        "error": error,
    }
    response = HTMLResponse(render("sign_in/form.html", view), status)
    if token is not None:
        set_session_cookie(request, response, token)
    return response


async def sign_out(visit: PageVisit) -> Response:
    """End the session on the server, which also invalidates copies of its cookie."""
    await visit.deps.sessions.close(visit.visitor.token)
    response = RedirectResponse(with_notice(SIGN_IN, "signed_out"), 303)
    delete_session_cookie(response)
    return response


routes = [
    Route(SIGN_IN, catch_bugs(show_sign_in), methods=["GET"]),
    Route(SIGN_IN, catch_bugs(sign_in), methods=["POST"]),
    Route(SIGN_OUT, page_endpoint(sign_out, form_scope=Scope.READ, in_any_tenant=True), methods=["POST"]),
]
