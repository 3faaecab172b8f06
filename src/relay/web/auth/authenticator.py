"""Authenticate a request from its headers, client certificate and signature.

Authorization is up to each route. A signature is verified over the exact bytes of the body, and takes the same time
whether or not its source exists.
"""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Mapping
from dataclasses import replace
from typing import NamedTuple
from uuid import UUID

from relay.domain.auth.credentials import NOTHING, Credentials, Proof, Proofs, Source
from relay.domain.auth.secret import Secret
from relay.domain.auth.signed_requests import InvalidSignature, Signed, read_signature
from relay.domain.endpoints.config import SignatureProfile
from relay.domain.endpoints.signing import Signer, prepare
from relay.domain.runtime import Ambient
from relay.web.auth import origin
from relay.web.auth.caller import ANONYMOUS, FROM_ELSEWHERE, UNSIGNED, Caller, Register, in_tenant, read_bearer
from relay.web.auth.certificates import CLIENT_CERT, Peer, subjects_of
from relay.web.problems import ErrorCode, Problem, Refused, refuse

AUTHORIZATION = b"authorization"
SOURCE = b"relay-source"
TIMESTAMP = b"relay-timestamp"
SIGNATURE = b"relay-signature"
TENANT = b"relay-tenant"

HEADERS = frozenset({AUTHORIZATION, SOURCE, TIMESTAMP, SIGNATURE, TENANT, CLIENT_CERT, *origin.HEADERS})
"""The lowercase names of all headers that authentication reads."""

Signers = Callable[[UUID], Signer | None]
"""A function that returns the signer for a secret id, or None if the secret is not active."""

ReadBody = Callable[[], Awaitable[bytes]]

_NOBODY = prepare(SignatureProfile.RELAY, (Secret("whsec_" + "A" * 43 + "="),))
"""Used in place of a missing secret, so that verification takes the same time."""

_NOBODYS = UUID(int=0)

_MTLS_ALONE = ". A source that uses only mtls is identified by its certificate and does not need Relay-Source"

_MOST_SECRETS = 2
"""A source has at most two secrets, during a rotation."""


class Proven(NamedTuple):
    """An authenticated request.

    `body` is set if it was read to verify a signature. `digest` identifies the signed content, for replay protection.
    """

    caller: Caller
    body: bytes | None = None
    digest: bytes | None = None


class Prover:
    """The authenticator of one process's requests."""

    def __init__(self, *, register: Register, signers: Signers, ambient: Ambient) -> None:
        self.register = register
        self._signers = signers
        self._ambient = ambient

    async def prove(self, peer: Peer | None, headers: Mapping[bytes, bytes], read_body: ReadBody) -> Proven:
        """Authenticate a request against cached credentials, which may be slightly out of date.

        Before writing anything, the caller must check that the credentials' version is current. The body is read only
        to verify a signature. Raises `Refused` if the latest credentials reject the request or the body cannot be read.
        """
        bearer = read_bearer(headers.get(AUTHORIZATION))
        subjects = () if peer is None else self._subjects(peer, headers)
        if bearer is not None and not subjects and SOURCE not in headers and TENANT not in headers:
            # The fast path for most events. It is skipped with a certificate, which the cache does not consider.
            known = self.register.by_key(bearer)
            if known is not None:
                return Proven(known)
        return await self._prove(await self.register.known(), Proofs(bearer, None, subjects), headers, read_body)

    async def prove_anew(self, peer: Peer | None, headers: Mapping[bytes, bytes], read_body: ReadBody) -> Proven:
        """Authenticate a request against the latest credentials. Raises `Refused`."""
        bearer = read_bearer(headers.get(AUTHORIZATION))
        subjects = () if peer is None else self._subjects(peer, headers)
        return await self._prove(await self.register.newest(), Proofs(bearer, None, subjects), headers, read_body)

    async def prove_again(self, secret_sha256: bytes | None, tenant: str | None) -> Caller:
        """Authenticate a bearer secret's digest against the latest credentials. Raises `Refused`.

        `tenant` defaults to the credential's own. Without a digest, the caller is anonymous if that is still allowed.
        """
        credentials = await self.register.newest()
        judged = self._judge(credentials, Proofs(secret_sha256), tenant, None, b"")
        if isinstance(judged, Problem):
            raise Refused(judged)
        return judged

    def _subjects(self, peer: Peer, headers: Mapping[bytes, bytes]) -> tuple[str, ...]:
        return subjects_of(peer, headers, self._ambient.now().timestamp())

    async def _prove(
        self, credentials: Credentials, proofs: Proofs, headers: Mapping[bytes, bytes], read_body: ReadBody
    ) -> Proven:
        signed, body = None, None
        if credentials.is_empty and (proofs != NOTHING or SOURCE in headers):
            # The request's credential may have been created after the cache was loaded.
            credentials = await self.register.newest()
        if SOURCE in headers and not credentials.is_empty:
            signed = self._read_signature(headers, has_certificate=bool(proofs.subjects))
            body = await read_body()
        tenant = headers[TENANT].decode("latin-1") if TENANT in headers else None
        judged = self._judge(credentials, proofs, tenant, signed, body or b"")
        if isinstance(judged, Problem):
            newest = await self.register.newest()
            if newest is not credentials:
                judged = self._judge(newest, proofs, tenant, signed, body or b"")
        if isinstance(judged, Problem):
            raise Refused(judged)
        if judged.actor == ANONYMOUS.actor and origin.is_from_elsewhere(headers):
            raise Refused(FROM_ELSEWHERE)
        digest = None if signed is None or judged.proofs.signed is None else signed.digest(body or b"")
        return Proven(judged, body, digest)

    def _read_signature(self, headers: Mapping[bytes, bytes], *, has_certificate: bool) -> Signed:
        source, timestamp, signature = (headers.get(each, b"").decode("latin-1") for each in _SIGNED)
        try:
            return read_signature(source, timestamp, signature, self._ambient.now().timestamp())
        except InvalidSignature as fault:
            alone = _MTLS_ALONE if has_certificate and SIGNATURE not in headers else ""
            raise refuse(ErrorCode.SIGNATURE_INVALID, f"Invalid signature: {fault}{alone}.") from None

    def _judge(
        self, credentials: Credentials, proofs: Proofs, tenant: str | None, signed: Signed | None, body: bytes
    ) -> Caller | Problem:
        """Identify the caller from these credentials, acting in the requested tenant."""
        if signed is not None:
            secret_id = self._signing_secret(credentials.source(signed.source), signed, body)
            if secret_id is None:
                return UNSIGNED
            proofs = replace(proofs, signed=(signed.source, secret_id))
        judged = self.register.judge(credentials, proofs)
        return judged if isinstance(judged, Problem) else in_tenant(judged, credentials, tenant)

    def _signing_secret(self, source: Source | None, signed: Signed, body: bytes) -> UUID | None:
        """Return the id of the secret that signed the body, or None.

        A failure always tries two secrets, so timing does not reveal whether the source exists or how many it has.
        """
        secrets = () if source is None or Proof.HMAC not in source.auth else source.secrets
        ids = [secret.secret_id or _NOBODYS for secret in secrets]
        for secret_id in (*ids, _NOBODYS, _NOBODYS)[:_MOST_SECRETS]:
            # Look up the dummy id too, because even a lookup of a microsecond is measurable.
            signer = self._signers(secret_id)
            if signed.holds(signer or _NOBODY, body) and signer is not None:
                return secret_id
        return None


_SIGNED = (SOURCE, TIMESTAMP, SIGNATURE)
