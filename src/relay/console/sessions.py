"""Session cookies and CSRF tokens.

The session's key is checked on every request, so revoking a key ends its sessions. A form submission needs the CSRF
token for its cookie and must come from the same origin. Signing in always issues a new session token. While no keys
exist, the console serves only requests addressed to the local host.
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
from relay.web.auth.caller import ANONYMOUS, FROM_ELSEWHERE, Caller, read_bearer, require
from relay.web.auth.origin import is_of_own_page, is_own_name
from relay.web.problems import ErrorCode, Refused, refuse

COOKIE = "relay_console"

SESSION_SECONDS = 12 * 3600.0
"""Session lifetime, long enough for one working day."""

_ENTROPY_BYTES = 32
_FORM = "relay console form"
_HALF = 32
"""A CSRF token has two parts of this length. The first is bound to the browser, and the second also to the tenant."""

NO_KEY = "This is not a valid API key. Keys start with rlk_ and are shown once, when they are created."


class NotOurForm(Exception):
    """A form has the wrong CSRF token or came from another origin."""


@dataclass(frozen=True, slots=True)
class Visitor:
    """A browser and its cookie token. `caller` is None if the user must sign in."""

    token: str
    is_new: bool
    caller: Caller | None

    @property
    def is_anonymous(self) -> bool:
        """Return whether access is anonymous because no keys exist."""
        return self.caller is not None and self.caller.actor == ANONYMOUS.actor

    @property
    def form_token(self) -> str:
        """Return the CSRF token. It is bound to the tenant, so a form cannot act on a tenant selected later."""
        tenant = "" if self.caller is None else self.caller.tenant
        return self._half(_FORM) + self._half(f"{_FORM}:{tenant}")

    def _half(self, of: str) -> str:
        return hmac.new(self.token.encode(), of.encode(), hashlib.sha256).hexdigest()[:_HALF]


async def find_visitor(deps: ConsoleDeps, request: Request) -> Visitor:
    """Identify the visitor. Raise `StoreUnavailable`, or `Refused` for an anonymous request to another hostname."""
    given = request.cookies.get(COOKIE)
    token = given or new_token(deps)
    session = None if given is None else await deps.sessions.read(given)
    try:
        if session is None:
            caller = await deps.services.prover.prove_again(None, None)
        else:
            caller = await _caller_of(deps, session.secret_sha256, session.tenant)
    except Refused:
        return Visitor(token, given is None, None)
    visitor = Visitor(token, given is None, caller)
    if visitor.is_anonymous and not is_own_name(request.headers.get("host", "")):
        raise Refused(FROM_ELSEWHERE)
    return visitor


async def _caller_of(deps: ConsoleDeps, secret_sha256: bytes, tenant: str | None) -> Caller:
    caller = await deps.services.prover.prove_again(secret_sha256, tenant)
    require(caller, Scope.READ)
    return caller


def new_token(deps: ConsoleDeps) -> str:
    return urlsafe_b64encode(deps.ambient.entropy(_ENTROPY_BYTES)).rstrip(b"=").decode()


async def open_session(deps: ConsoleDeps, key: str) -> Visitor:
    """Sign in with a key. Raise `Refused` if it is invalid or lacks the `read` scope."""
    try:
        # Keys contain only characters that are valid in a header.
        bearer = read_bearer(b"Bearer " + key.strip().encode("ascii", "replace"))
    except Refused:
        raise refuse(ErrorCode.CREDENTIAL_INVALID, NO_KEY) from None
    assert bearer is not None, "the Bearer scheme was added above"
    caller = await _caller_of(deps, bearer, None)
    token = new_token(deps)
    await deps.sessions.open(token, bearer, seconds=SESSION_SECONDS)
    return Visitor(token, True, caller)


def keep_cookie(request: Request, response: Response, token: str) -> None:
    response.set_cookie(
        COOKIE,
        token,
        max_age=int(SESSION_SECONDS),
        path="/console",
        secure=is_https(request),
        httponly=True,
        samesite="lax",
    )


def drop_cookie(response: Response) -> None:
    response.delete_cookie(COOKIE, path="/console", httponly=True, samesite="lax")


def is_https(request: Request) -> bool:
    """Return whether the browser used TLS to reach Relay or its proxy.

    A forged header only gives the client a cookie that its browser will not send back.
    """
    return request.url.scheme == "https" or request.headers.get("x-forwarded-proto") == "https"


def require_own_form(request: Request, visitor: Visitor, given: str, *, in_any_tenant: bool = False) -> None:
    """Raise `CsrfFailure` unless the form has this browser's token and came from the same origin."""
    part = slice(_HALF if in_any_tenant else None)
    is_ours = hmac.compare_digest(given[part].encode(), visitor.form_token[part].encode())
    if not (is_ours and is_of_own_page(dict(request.headers.raw))):
        raise NotOurForm
