"""Who looks: the cookie of a browser, the session behind it, and the token that its forms bear.

Owns the cookie and the judgement of a request. Whose a key is and what it may do is the credentials' matter, looked at
anew for each request, so a revoked key ends its sessions. Invariants: nothing is changed by a request that does not
bear the token of its own cookie, or that another origin made; a session has a token that nobody had before it was
opened; and where nobody needs a credential, only this machine by its own name is answered.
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
"""How long a session lasts: a working day, and no night."""

_ENTROPY_BYTES = 32
_FORM = "relay console form"
_HALF = 32
"""Digits of a form's token that say for which browser it was made; as many more say for which tenant."""

NO_KEY = "that is no key: one begins with rlk_, and is shown once, when it is made"


class NotOurForm(Exception):
    """A form that was not made for this browser, or was sent from somewhere else."""


@dataclass(frozen=True, slots=True)
class Visitor:
    """Who looks. `token` is the cookie's; `caller` is None for somebody who has to sign in first."""

    token: str
    is_new: bool
    caller: Caller | None

    @property
    def is_anonymous(self) -> bool:
        """Whether nobody needs a credential, so that there is no session either."""
        return self.caller is not None and self.caller.actor == ANONYMOUS.actor

    @property
    def form_token(self) -> str:
        """What forms bear that are made for this browser, and for the tenant that it looks at: what is asked in one
        tenant is not done in another, wherever the session has gone since."""
        tenant = "" if self.caller is None else self.caller.tenant
        return self._half(_FORM) + self._half(f"{_FORM}:{tenant}")

    def _half(self, of: str) -> str:
        return hmac.new(self.token.encode(), of.encode(), hashlib.sha256).hexdigest()[:_HALF]


async def find_visitor(deps: ConsoleDeps, request: Request) -> Visitor:
    """Whose request this is. Raises `StoreUnavailable`, and `Refused` for what may not be answered to anybody."""
    given = request.cookies.get(COOKIE)
    token = given or new_token(deps)
    session = None if given is None else await deps.sessions.read(given)
    try:
        if session is None:
            caller = await deps.prover.prove_again(None, None)
        else:
            caller = await _caller_of(deps, session.secret_sha256, session.tenant)
    except Refused:
        return Visitor(token, given is None, None)
    visitor = Visitor(token, given is None, caller)
    if visitor.is_anonymous and not is_own_name(request.headers.get("host", "")):
        raise Refused(FROM_ELSEWHERE)
    return visitor


async def _caller_of(deps: ConsoleDeps, secret_sha256: bytes, tenant: str | None) -> Caller:
    caller = await deps.prover.prove_again(secret_sha256, tenant)
    require(caller, Scope.READ)
    return caller


def new_token(deps: ConsoleDeps) -> str:
    """A token that nobody has."""
    return urlsafe_b64encode(deps.ambient.entropy(_ENTROPY_BYTES)).rstrip(b"=").decode()


async def open_session(deps: ConsoleDeps, key: str) -> Visitor:
    """Sign in with a key. Raises `Refused` where it is no key or lacks the scope `read`."""
    try:
        # what is in no header is in no key either
        bearer = read_bearer(b"Bearer " + key.strip().encode("ascii", "replace"))
    except Refused:
        raise refuse(ErrorCode.CREDENTIAL_INVALID, NO_KEY) from None
    assert bearer is not None, "the header has the scheme"
    caller = await _caller_of(deps, bearer, None)
    token = new_token(deps)
    await deps.sessions.open(token, bearer, seconds=SESSION_SECONDS)
    return Visitor(token, True, caller)


def keep_cookie(request: Request, response: Response, token: str) -> None:
    """Have the browser keep the token, for this host's console alone."""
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
    """Have the browser forget it."""
    response.delete_cookie(COOKIE, path="/console", httponly=True, samesite="lax")


def is_https(request: Request) -> bool:
    """Whether the browser came over TLS, to Relay itself or to what stands before it. Who lies about that to his own
    browser gets a cookie that it does not send back."""
    return request.url.scheme == "https" or request.headers.get("x-forwarded-proto") == "https"


def require_own_form(request: Request, visitor: Visitor, given: str, *, in_any_tenant: bool = False) -> None:
    """Raises `NotOurForm` unless a form was made for this browser and sent from a page of this origin."""
    part = slice(_HALF if in_any_tenant else None)
    is_ours = hmac.compare_digest(given[part].encode(), visitor.form_token[part].encode())
    if not (is_ours and is_of_own_page(dict(request.headers.raw))):
        raise NotOurForm
