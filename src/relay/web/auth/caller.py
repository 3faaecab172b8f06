"""The authenticated caller and the cache of credentials.

A request can read and change only its caller's tenant. It is never rejected because of credentials that were loaded
before it arrived.
"""

from __future__ import annotations

import asyncio
import re
from collections.abc import Awaitable, Callable
from dataclasses import dataclass, replace
from typing import assert_never

from relay.domain.auth.credentials import (
    KEY_ACTOR,
    NOTHING,
    OPERATOR_SOURCE,
    CredentialFault,
    Credentials,
    Identity,
    Proofs,
    Scope,
    Unproven,
    digest_of,
    held,
)
from relay.store.db.errors import StoreUnavailable
from relay.web.problems import ErrorCode, Problem, refuse

_BEARER = re.compile(rb"bearer +([A-Za-z0-9._~+/-]+=*)", re.IGNORECASE)
"""RFC 6750, section 2.1."""

Read = Callable[[int | None], Awaitable[Credentials | None]]
"""A function that loads the active credentials, or returns None if they are still at the given version."""


@dataclass(frozen=True, slots=True)
class Caller:
    """The identity and permissions of a request.

    `actor` names the credential for the audit log: `key:<name>`, `source:<name>` or `anonymous`. `scopes` includes
    implied scopes. `presented` is what the request authenticated with, and `version` is the version of the credentials
    that accepted it. `home` is an operator's own tenant while it acts in another.
    """

    tenant: str
    source: str
    actor: str
    scopes: frozenset[Scope]
    proofs: Proofs = NOTHING
    version: int = 0
    home: str | None = None

    @property
    def actors_tenant(self) -> str:
        """The tenant that owns the credential."""
        return self.home or self.tenant


ANONYMOUS = Caller("acct_default", "anonymous", "anonymous", held({Scope.OPERATOR}))
"""The caller of every request until a credential is configured. The first migration creates its tenant and source."""


class Register:
    """One process's cache of credentials.

    `is_private` means that only this machine can connect. Requests are then anonymous as long as no credential exists.
    """

    def __init__(self, read: Read, *, monotonic: Callable[[], float], is_private: bool) -> None:
        self._read = read
        self._monotonic = monotonic
        self._is_private = is_private
        self._known: Credentials | None = None
        self._by_key: dict[bytes, Caller] = {}
        self._anonymous = ANONYMOUS
        self._reading = asyncio.Lock()
        self.changing = asyncio.Lock()
        """Held while changing credentials, so that changes from one process do not conflict with each other."""
        self._asked = self._answered = 0
        self._failed: StoreUnavailable | None = None

    async def known(self) -> Credentials:
        """Return the cached credentials, loading them on first use. Raises `StoreUnavailable`."""
        return self._known or await self.newest()

    async def newest(self) -> Credentials:
        """Return credentials that are at least as new as this call. Raises `StoreUnavailable`.

        One query runs at a time. Callers that arrive during a query share the next one, because the current one may
        have started too early for them.
        """
        self._asked += 1
        mine = self._asked
        async with self._reading:
            if self._answered < mine:
                await self._look()
            if self._failed is not None:
                raise self._failed
            assert self._known is not None, "a successful refresh sets the credentials"
            return self._known

    async def _look(self) -> None:
        answers, self._failed = self._asked, None
        try:
            newer = await self._read(None if self._known is None else self._known.version)
        except StoreUnavailable as fault:
            self._failed = fault
        else:
            if newer is not None:
                self._known = newer
                self._by_key = {}
                self._anonymous = replace(ANONYMOUS, version=newer.version)
        self._answered = answers

    def by_key(self, bearer: bytes) -> Caller | None:
        """Return the cached caller for an API key's digest, if any."""
        return self._by_key.get(bearer)

    def judge(self, credentials: Credentials, proofs: Proofs) -> Caller | Problem:
        """Return the caller for the presented credentials, or the authentication error."""
        if credentials.is_empty and self._is_private:
            return self._anonymous
        judged = credentials.judge(proofs, self._monotonic())
        match judged:
            case Identity(tenant, source, actor, scopes):
                caller = Caller(tenant, source, actor, scopes, proofs, credentials.version)
                bearer = proofs.bearer
                # Cache only API keys, because a source's secret can expire without a version change.
                lasts = proofs == Proofs(bearer) and actor.startswith(KEY_ACTOR) and credentials is self._known
                if bearer is not None and lasts:
                    self._by_key[bearer] = caller
                return caller
            case Unproven():
                return _refusal(judged)
            case _:
                assert_never(judged)

    def still_holds(self, credentials: Credentials, caller: Caller) -> Problem | None:
        """Return why these credentials reject an already authenticated caller, or None if they accept it."""
        judged = self.judge(credentials, caller.proofs)
        if isinstance(judged, Problem):
            return judged
        if caller.home is not None:
            inside = in_tenant(judged, credentials, caller.tenant)
            if isinstance(inside, Problem):
                return REVOKED
            judged = inside
        same = (judged.source, judged.actor, judged.scopes) == (caller.source, caller.actor, caller.scopes)
        if not same or caller.tenant not in credentials.tenants:
            return REVOKED
        return None


REVOKED = Problem(ErrorCode.CREDENTIAL_INVALID, "The credential is unknown, revoked or expired.")
MISSING = Problem(
    ErrorCode.CREDENTIAL_MISSING,
    (
        "Authentication is required. Send an API key as `Authorization: Bearer <secret>`, sign the request, or "
        "present a client certificate."
    ),
)
FROM_ELSEWHERE = Problem(
    ErrorCode.CREDENTIAL_MISSING,
    (
        "Without an API key, Relay accepts browser requests only from its own pages at a local hostname or IP "
        "address. Create an API key and send it with the request."
    ),
)
ELSEWHERE = Problem(ErrorCode.SCOPE_MISSING, "The credential does not have access to that tenant.")
UNSIGNED = Problem(ErrorCode.SIGNATURE_INVALID, "The signature does not match this source, timestamp and body.")


def _refusal(judged: Unproven) -> Problem:
    match judged.fault:
        case CredentialFault.INVALID:
            return REVOKED
        case CredentialFault.UNSIGNED:
            return UNSIGNED
        case CredentialFault.MISSING if judged.lacking:
            lacking = " and ".join(sorted(judged.lacking))
            return Problem(ErrorCode.CREDENTIAL_MISSING, f"This source must also authenticate with {lacking}.")
        case CredentialFault.MISSING:
            return MISSING
        case _:
            assert_never(judged.fault)


def read_bearer(authorization: bytes | None) -> bytes | None:
    """Return the SHA-256 of the bearer secret, or None. Raises `Refused` (`credential_invalid`).

    Other authentication schemes are ignored.
    """
    if authorization is None or authorization[:6].lower() != b"bearer":
        return None
    found = _BEARER.fullmatch(authorization.strip())
    if found is None:
        raise refuse(
            ErrorCode.CREDENTIAL_INVALID,
            "Send exactly one Authorization header, in the form `Authorization: Bearer <secret>`.",
        )
    return digest_of(found[1])


def in_tenant(caller: Caller, credentials: Credentials, wanted: str | None) -> Caller | Problem:
    """Return the caller acting in `tenant` (by default its own), or a problem if it has no access."""
    if wanted is None or wanted == caller.tenant:
        return caller
    if Scope.OPERATOR not in caller.scopes or wanted not in credentials.tenants:
        return ELSEWHERE
    source = caller.source
    if source.startswith(KEY_ACTOR):
        source = OPERATOR_SOURCE + source.removeprefix(KEY_ACTOR)
    return replace(caller, tenant=wanted, source=source, home=caller.tenant)


def require(caller: Caller, scope: Scope) -> None:
    """Raise `Refused` (`scope_missing`) unless the caller has the scope."""
    if scope not in caller.scopes:
        raise refuse(ErrorCode.SCOPE_MISSING, f"The credential does not have the {scope} scope.", scope=str(scope))
