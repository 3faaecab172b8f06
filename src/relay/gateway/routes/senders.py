"""Authenticate and authorize ingest requests, and protect signed requests against replay.

This is the only source of an event's tenant and source. A request that is rejected here stores nothing.
"""

from __future__ import annotations

from collections.abc import Sequence

from relay.domain.auth.credentials import Scope
from relay.domain.auth.signed_requests import fingerprint, name_of
from relay.gateway.parsing.headers import Headers
from relay.store.auth.signed_requests import SignedRequests
from relay.store.db.errors import StoreUnavailable
from relay.web.auth.authenticator import Proven, Prover
from relay.web.auth.caller import Caller, Register, require
from relay.web.auth.certificates import Peer
from relay.web.auth.replay_guard import Once
from relay.web.bodies import BodyReader, Intake
from relay.web.problems import ErrorCode, Problem, Refused

AWAY = Problem(ErrorCode.DATABASE_UNAVAILABLE, "The database did not respond. Send the event again in a moment.")


class Senders:
    """The authentication checks of the ingest routes."""

    def __init__(self, *, prover: Prover, requests: SignedRequests) -> None:
        self._prover = prover
        self._once = Once(requests)

    @property
    def register(self) -> Register:
        return self._prover.register

    async def identify(self, peer: Peer | None, headers: Headers, intake: Intake, bodies: BodyReader) -> Proven:
        """Authenticate a request.

        Raises `Refused` if the credential is invalid or lacks the ingest scope, or if the body cannot be read.
        """
        try:
            proven = await self._prover.prove(peer, headers, lambda: bodies.read(intake))
        except StoreUnavailable:
            raise Refused(AWAY) from None
        require(proven.caller, Scope.INGEST)
        return proven

    async def check_again(self, caller: Caller) -> None:
        """Raise `Refused` if the credential is no longer valid. Use this when no append will check it."""
        try:
            refusal = self.register.still_holds(await self.register.newest(), caller)
        except StoreUnavailable:
            raise Refused(AWAY) from None
        if refusal is not None:
            raise Refused(refusal)

    async def take_once(
        self, proven: Proven, path: str, name: str | None, event_type: str | None, names: Sequence[str] = ()
    ) -> None:
        """Raise `Refused` (`signature_invalid`) if a signature is reused for a different request.

        `key` is the request's idempotency key, and `keys` are those of all its events. Unsigned requests always pass.
        """
        if proven.digest is None:
            return
        try:
            await self._once.take(proven, fingerprint(path, name, event_type), names)
        except StoreUnavailable:
            raise Refused(AWAY) from None


def named(proven: Proven, name: str | None, place: int | None = None) -> str | None:
    """Return the client's idempotency key. A signed request without one gets a key derived from its digest."""
    if name is not None or proven.digest is None:
        return name
    return name_of(proven.digest, place)
