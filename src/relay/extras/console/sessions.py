"""Session cookies and CSRF tokens.

Signing in always issues a new session token. The session's API key or role is checked on every request, so removing
either ends its sessions. With no API key and no single sign-on, the console is open, but only to direct local requests.
"""

import hashlib
import hmac
from base64 import urlsafe_b64encode
from dataclasses import dataclass

from starlette.requests import Request
from starlette.responses import Response

from relay.domain.auth.credentials import Scope, User
from relay.domain.auth.portal import PortalQuota
from relay.domain.auth.sso import UserSession
from relay.extras.console.deps import ConsoleDeps
from relay.extras.ui.one_time_forms import count_stored_token
from relay.services.context import Client
from relay.services.parsing import not_found
from relay.web.anonymous import mark_authenticated
from relay.web.auth.caller import ANONYMOUS, NO_KEY_YET, WRONG_TENANT, Caller, read_bearer, require_scope
from relay.web.auth.origin import is_direct, is_same_origin
from relay.web.errors import ErrorCode, Problem, ProblemError, reject

COOKIE = "relay_console"

SESSION_SECONDS = 12 * 3600.0
"""Session lifetime, long enough for one working day."""

_ENTROPY_BYTES = 32
_FORM = "relay console form"
_TOKEN_PART_LENGTH = 32
"""Length of each half of a CSRF token. The first half is derived from the cookie, the second from cookie and tenant."""

INVALID_KEY = "This is not a valid API key. Keys that Relay creates start with rlk_ and are shown only once."


class CsrfFailure(Exception):
    """A form has the wrong CSRF token or came from another origin."""


@dataclass(frozen=True, slots=True)
class Visitor:
    """A browser and its cookie token. `is_new` means that the cookie has yet to be set.

    `caller` acts in the key's own tenant, and is None if the user must sign in.
    """

    token: str
    is_new: bool
    caller: Caller | None
    has_lost_key: bool = False
    """Whether the session is still open, but its API key no longer works."""

    @property
    def is_anonymous(self) -> bool:
        return self.caller is not None and self.caller.actor == ANONYMOUS.actor

    def form_token(self, tenant: str = "") -> str:
        """Return the CSRF token for a tenant's forms. A form can never be applied to a different tenant."""
        return self._token_part(_FORM) + self._token_part(f"{_FORM}:{tenant}")

    def _token_part(self, purpose: str) -> str:
        return hmac.new(self.token.encode(), purpose.encode(), hashlib.sha256).hexdigest()[:_TOKEN_PART_LENGTH]


async def find_visitor(deps: ConsoleDeps, request: Request) -> Visitor:
    """Identify the visitor from the session cookie.

    Raise `StoreUnavailable` if the database is down, or `ProblemError` if the visitor needs a key and none exists.
    """
    submitted = request.cookies.get(COOKIE)
    token = submitted or new_token(deps)
    owner = None if submitted is None else await deps.sessions.read(submitted)
    if isinstance(owner, UserSession) and not (deps.identity_provider and deps.identity_provider.admits(owner)):
        await deps.sessions.close(token)
        return Visitor(token, is_new=False, caller=None)
    try:
        caller = await _authenticate(deps, owner)
    except ProblemError as error:
        if error.problem is NO_KEY_YET:
            raise
        return Visitor(token, is_new=submitted is None, caller=None, has_lost_key=isinstance(owner, bytes))
    visitor = Visitor(token, is_new=submitted is None, caller=caller)
    if visitor.is_anonymous and not is_direct(dict(request.headers.raw)):
        raise ProblemError(NO_KEY_YET)
    mark_authenticated(request.scope)
    return visitor


async def _authenticate(deps: ConsoleDeps, owner: bytes | UserSession | None) -> Caller:
    """Authenticate a session's owner: an API key's SHA-256, a single sign-on user, or None without a session."""
    authenticator = deps.services.authenticator
    if isinstance(owner, UserSession):
        user = User(owner.subject, owner.name, owner.role.tenant, owner.role.scope)
        return await authenticator.authenticate_user(user)
    caller = await authenticator.authenticate_digest(owner)
    require_scope(caller, Scope.READ)
    return caller


async def select_tenant(deps: ConsoleDeps, caller: Caller, tenant: str) -> Caller:
    """Return the caller acting in a tenant, given as an id or uid. Raise `ProblemError` if it has no access."""
    selected = (await deps.services.authenticator.switch(caller, [tenant]))[tenant]
    if selected is WRONG_TENANT and Scope.OPERATOR in caller.scopes:  # An operator has access to all that exist.
        raise not_found("tenant")
    if isinstance(selected, Problem):
        raise ProblemError(selected)
    return selected


def new_token(deps: ConsoleDeps) -> str:
    return urlsafe_b64encode(deps.runtime.entropy(_ENTROPY_BYTES)).rstrip(b"=").decode()


async def open_session(deps: ConsoleDeps, key: str) -> Visitor:
    """Sign in with a key. Raise `ProblemError` if it is invalid or lacks the `read` scope."""
    try:
        # Keys contain only characters that are valid in a header.
        key_digest = read_bearer(b"Bearer " + key.strip().encode("ascii", "replace"))
    except ProblemError:
        raise reject(ErrorCode.CREDENTIAL_INVALID, INVALID_KEY) from None
    assert key_digest is not None, "the Bearer scheme was added above"
    return await open_session_for(deps, key_digest)


async def open_session_for(deps: ConsoleDeps, owner: bytes | UserSession) -> Visitor:
    """Sign in as a user, or with a key's SHA-256. Raise `ProblemError` if the owner has no access."""
    caller = await _authenticate(deps, owner)
    await count_stored_token(Client(deps.services, caller), PortalQuota.CONSOLE_SIGN_INS)
    token = new_token(deps)
    await deps.sessions.open(token, owner, seconds=SESSION_SECONDS)
    return Visitor(token, is_new=True, caller=caller)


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


def check_csrf(request: Request, visitor: Visitor, submitted: str, tenant: str | None = None) -> None:
    """Raise `CsrfFailure` unless the form has this browser's token, for `tenant` if given, and is same-origin."""
    expected = visitor.form_token(tenant or "")
    if tenant is None:  # Compare only the first half, which is the same for every tenant.
        submitted, expected = submitted[:_TOKEN_PART_LENGTH], expected[:_TOKEN_PART_LENGTH]
    is_valid = hmac.compare_digest(submitted.encode(), expected.encode())
    if not (is_valid and is_same_origin(dict(request.headers.raw))):
        raise CsrfFailure
