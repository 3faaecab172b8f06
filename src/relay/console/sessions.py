"""Session cookies and CSRF tokens.

Signing in always issues a new session token. The session's API key is checked on every request, so revoking a key ends
its sessions. Until the first API key is created, the console needs no sign-in but accepts only a local `Host` header.
"""

from __future__ import annotations

import hashlib
import hmac
from base64 import urlsafe_b64encode
from dataclasses import dataclass

from starlette.requests import Request
from starlette.responses import Response

from relay.console.deps import ConsoleDeps
from relay.domain.auth.credentials import Scope
from relay.web.auth.caller import ANONYMOUS, CROSS_SITE, Caller, read_bearer, require_scope
from relay.web.auth.origin import is_local_host, is_same_origin
from relay.web.problems import ErrorCode, ProblemError, reject

COOKIE = "relay_console"

SESSION_SECONDS = 12 * 3600.0
"""Session lifetime, long enough for one working day."""

_ENTROPY_BYTES = 32
_FORM = "relay console form"
_TOKEN_PART_LENGTH = 32
"""Length of each half of a CSRF token. The first half is derived from the cookie, the second from cookie and tenant."""

INVALID_KEY = "This is not a valid API key. Keys start with rlk_ and are shown once, when they are created."


class CsrfFailure(Exception):
    """A form has the wrong CSRF token or came from another origin."""


@dataclass(frozen=True, slots=True)
class Visitor:
    """A browser and its cookie token. `caller` is None if the user must sign in."""

    token: str
    is_new: bool
    caller: Caller | None
    tenant_name: str | None = None
    """The name of the tenant that the user has switched to."""

    @property
    def is_anonymous(self) -> bool:
        return self.caller is not None and self.caller.actor == ANONYMOUS.actor

    @property
    def form_token(self) -> str:
        """Return the CSRF token for forms. It changes when the user switches tenants, which invalidates open forms."""
        tenant = "" if self.caller is None else self.caller.tenant
        return self._token_part(_FORM) + self._token_part(f"{_FORM}:{tenant}")

    def _token_part(self, purpose: str) -> str:
        return hmac.new(self.token.encode(), purpose.encode(), hashlib.sha256).hexdigest()[:_TOKEN_PART_LENGTH]


async def find_visitor(deps: ConsoleDeps, request: Request) -> Visitor:
    """Identify the visitor from the session cookie.

    Raise `StoreUnavailable` if the database is down, or `ProblemError` if an anonymous request is not addressed to the
    local host.
    """
    submitted = request.cookies.get(COOKIE)
    token = submitted or new_token(deps)
    session = None if submitted is None else await deps.sessions.read(submitted)
    try:
        if session is None:
            caller = await deps.services.authenticator.authenticate_digest(None, None)
        else:
            caller = await _authenticate(deps, session.secret_sha256, session.tenant)
    except ProblemError:
        return Visitor(token, submitted is None, None)
    visitor = Visitor(token, submitted is None, caller, None if session is None else session.tenant_name)
    if visitor.is_anonymous and not is_local_host(request.headers.get("host", "")):
        raise ProblemError(CROSS_SITE)
    return visitor


async def _authenticate(deps: ConsoleDeps, secret_sha256: bytes, tenant: str | None) -> Caller:
    caller = await deps.services.authenticator.authenticate_digest(secret_sha256, tenant)
    require_scope(caller, Scope.READ)
    return caller


def new_token(deps: ConsoleDeps) -> str:
    return urlsafe_b64encode(deps.runtime.entropy(_ENTROPY_BYTES)).rstrip(b"=").decode()


async def open_session(deps: ConsoleDeps, key: str) -> Visitor:
    """Sign in with a key. Raise `ProblemError` if it is invalid or lacks the `read` scope."""
    try:
        # Keys contain only characters that are valid in a header.
        bearer = read_bearer(b"Bearer " + key.strip().encode("ascii", "replace"))
    except ProblemError:
        raise reject(ErrorCode.CREDENTIAL_INVALID, INVALID_KEY) from None
    assert bearer is not None, "the Bearer scheme was added above"
    caller = await _authenticate(deps, bearer, None)
    token = new_token(deps)
    await deps.sessions.open(token, bearer, seconds=SESSION_SECONDS)
    return Visitor(token, True, caller)


def set_session_cookie(request: Request, response: Response, token: str) -> None:
    response.set_cookie(
        COOKIE,
        token,
        max_age=int(SESSION_SECONDS),
        path="/console",
        secure=is_https(request),
        httponly=True,
        samesite="lax",
    )


def delete_session_cookie(response: Response) -> None:
    response.delete_cookie(COOKIE, path="/console", httponly=True, samesite="lax")


def is_https(request: Request) -> bool:
    """Return whether the browser used TLS to reach Relay or its proxy.

    Trusting `X-Forwarded-Proto` is safe here. A client that forges it only gets a Secure cookie that its browser will
    not send back.
    """
    return request.url.scheme == "https" or request.headers.get("x-forwarded-proto") == "https"


def check_csrf(request: Request, visitor: Visitor, submitted: str, *, in_any_tenant: bool = False) -> None:
    """Raise `CsrfFailure` unless the form has this browser's token and came from the same origin."""
    part = slice(_TOKEN_PART_LENGTH if in_any_tenant else None)
    is_valid = hmac.compare_digest(submitted[part].encode(), visitor.form_token[part].encode())
    if not (is_valid and is_same_origin(dict(request.headers.raw))):
        raise CsrfFailure
