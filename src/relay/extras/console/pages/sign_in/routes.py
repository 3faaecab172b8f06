"""Sign in with an API key or single sign-on, and sign out.

The key never appears in a URL, cookie or page. Signing in redirects only to console pages. A "login" is one attempt at
single sign-on, from the redirect to the identity provider until its callback.
"""

import hmac
import re
from urllib.parse import urlencode, urlsplit, urlunsplit

from starlette.requests import Request
from starlette.responses import HTMLResponse, RedirectResponse, Response
from starlette.routing import Route

from relay.domain.auth.credentials import Scope
from relay.domain.auth.secret import Secret
from relay.extras.console.deps import ConsoleDeps
from relay.extras.console.flash_messages import with_flash
from relay.extras.console.forms import Form
from relay.extras.console.oidc import IdentityProvider, Login, LoginFailed, explain_callback_error
from relay.extras.console.pages.sign_in.login_cookies import LOGIN_SECONDS, OIDC, delete_login, read_login, save_login
from relay.extras.console.rendering import render
from relay.extras.console.requests import SIGN_IN, PageVisit, catch_bugs, layout_context, page_endpoint
from relay.extras.console.sessions import (
    check_csrf,
    delete_session_cookie,
    find_visitor,
    new_token,
    open_session,
    open_session_for,
    set_session_cookie,
)
from relay.extras.ui.posted_forms import read_fields
from relay.web.errors import ErrorCode, ProblemError, reject
from relay.web.head import is_head
from relay.web.public_url import base_url

HOME = "/console/"
SIGN_OUT = "/console/sign-out"

_PAGE = re.compile(r"/console/[\w./-]*", re.ASCII)


def safe_redirect(url: str | None) -> str:
    """Return the URL if it is a console page, or the home page otherwise."""
    try:
        parts = urlsplit(url or "")
    except ValueError:
        return HOME
    is_console_page = bool(url) and not parts.scheme and not parts.netloc and _PAGE.fullmatch(parts.path) is not None
    if not is_console_page or ".." in parts.path or parts.path.startswith((SIGN_IN, SIGN_OUT, OIDC)):
        return HOME
    # Drop the fragment, which would swallow the notice parameter that is appended later.
    return urlunsplit(("", "", parts.path, parts.query, ""))


async def show_sign_in(request: Request) -> Response:
    """Show the form, or redirect if the user is already signed in."""
    deps: ConsoleDeps = request.app.state.deps
    visitor = await find_visitor(deps, request)
    destination = safe_redirect(request.query_params.get("next"))
    if visitor.caller is not None:
        return RedirectResponse(destination, 303)
    return _form(request, visitor.form_token(), destination, token=visitor.token if visitor.is_new else None)


async def sign_in(request: Request) -> Response:
    """Verify the key and open a session with a new token."""
    deps: ConsoleDeps = request.app.state.deps
    visitor = await find_visitor(deps, request)
    form = Form(await read_fields(request))
    check_csrf(request, visitor, form.text("csrf"))
    destination = safe_redirect(form.text("next"))
    try:
        opened = await open_session(deps, form.text("key"))
    except ProblemError as rejection:
        error = rejection.problem.detail
        return _form(request, visitor.form_token(), destination, status=rejection.problem.kind.status, error=error)
    response = RedirectResponse(with_flash(destination, "signed_in"), 303)
    set_session_cookie(request, response, opened.token)
    return response


async def start_login(request: Request) -> Response:
    """Redirect to the identity provider. A cookie keeps the login's secret and destination until the callback."""
    deps: ConsoleDeps = request.app.state.deps
    secret, destination = new_token(deps), safe_redirect(request.query_params.get("next"))
    login = _login(request, secret)
    try:
        response = RedirectResponse(await _provider(deps).authorization_url(login), 303)
    except LoginFailed as failure:
        return await _failed_login(request, destination, failure)
    save_login(request, response, login.derive("state"), secret, destination)
    return response


async def finish_login(request: Request) -> Response:
    """Handle the identity provider's callback. A HEAD request leaves the one-time code unused."""
    if is_head(request.scope):
        return RedirectResponse(SIGN_IN, 303)
    state = request.query_params.get("state", "")
    secret, saved_destination = read_login(request, state)
    destination = safe_redirect(saved_destination)
    try:
        token = await _open_user_session(request, secret)
    except LoginFailed as failure:
        return await _failed_login(request, destination, failure)
    response = RedirectResponse(with_flash(destination, "signed_in"), 303)
    set_session_cookie(request, response, token)
    delete_login(response, state)
    return response


async def _open_user_session(request: Request, secret: str) -> str:
    """Verify the callback and return a new session token, or raise `LoginFailed`."""
    deps: ConsoleDeps = request.app.state.deps
    provider, login, params = _provider(deps), _login(request, secret), request.query_params
    if not secret or not hmac.compare_digest(params.get("state", "").encode(), login.derive("state").encode()):
        raise LoginFailed(
            f"This browser has no cookie for this sign-in. It is already finished, is over {LOGIN_SECONDS // 60} "
            f"minutes old, or did not start at {base_url(request.scope)}. Sign in again."
        )
    if "code" not in params:
        raise LoginFailed(explain_callback_error(params))
    user = await provider.identify(login, params["code"])
    try:
        return (await open_session_for(deps, user)).token
    except ProblemError:
        detail = f"Your role names {user.role.tenant}, which is not a top-level tenant."
        raise LoginFailed(f"{detail} Ask an operator to correct RELAY_OIDC_ROLES.") from None


def _provider(deps: ConsoleDeps) -> IdentityProvider:
    if deps.identity_provider is None:
        raise reject(ErrorCode.NOT_FOUND, "Single sign-on is not configured. Sign in with an API key.")
    return deps.identity_provider


def _login(request: Request, secret: str) -> Login:
    return Login(Secret(secret), f"{base_url(request.scope)}{OIDC}/callback")


async def _failed_login(request: Request, destination: str, failure: LoginFailed) -> Response:
    visitor = await find_visitor(request.app.state.deps, request)
    token = visitor.token if visitor.is_new else None
    return _form(request, visitor.form_token(), destination, status=failure.status, error=str(failure), token=token)


def _form(
    request: Request,
    form_token: str,
    destination: str,
    *,
    status: int = 200,
    error: str | None = None,
    token: str | None = None,
) -> Response:
    """Render the sign-in form. `form_token` is its CSRF token, and `token` is a new visitor's session cookie."""
    deps: ConsoleDeps = request.app.state.deps
    view = {
        **layout_context(request, None),
        "title": "Sign in",
        "csrf": form_token,
        "next": destination,
        "error": error,
        "is_key_submitted": request.method == "POST",
        "sso_url": deps.identity_provider and f"{OIDC}/login?{urlencode({'next': destination})}",
    }
    response = HTMLResponse(render("sign_in/form.html", view), status)
    if token is not None:
        set_session_cookie(request, response, token)
    return response


async def sign_out(visit: PageVisit) -> Response:
    """End the session on the server, which also invalidates copies of its cookie."""
    await visit.deps.sessions.close(visit.visitor.token)
    response = RedirectResponse(with_flash(SIGN_IN, "signed_out"), 303)
    delete_session_cookie(response)
    return response


routes = [
    Route(SIGN_IN, catch_bugs(show_sign_in), methods=["GET"]),
    Route(SIGN_IN, catch_bugs(sign_in), methods=["POST"]),
    Route(f"{OIDC}/login", catch_bugs(start_login), methods=["GET"]),
    Route(f"{OIDC}/callback", catch_bugs(finish_login), methods=["GET"]),
    Route(SIGN_OUT, page_endpoint(sign_out, form_scope=Scope.READ, in_any_tenant=True), methods=["POST"]),
]
