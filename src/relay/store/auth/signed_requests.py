"""Record signed requests so that replays can be detected.

Each request is stored with its fingerprint (a hash of the request). While the signature is valid, a replay gets back
the fingerprint of the original request.
"""

from collections.abc import Collection, Sequence
from typing import NamedTuple

from relay.domain.auth.signed_requests import REPLAY_RETENTION_SECONDS
from relay.store.db.database import Database


class SignedRequest(NamedTuple):
    """The identity of signed content: its tenant, its source, and a digest of the timestamp and body."""

    tenant: str
    source: str
    digest: bytes


class SignedRequests:
    """Storage for recently seen signed requests."""

    def __init__(self, database: Database) -> None:
        self._database = database

    async def claim(
        self,
        requests: Sequence[tuple[SignedRequest, bytes]],
        idempotency_keys: Collection[tuple[str, str, str]] = (),
        *,
        seconds: float = REPLAY_RETENTION_SECONDS,
    ) -> dict[SignedRequest, bytes]:
        """Record each (signed request, fingerprint) pair for `seconds`. Return each request's first fingerprint.

        `requests` must not contain duplicates. Any existing `idempotency_keys`, given as (tenant, source, key), are
        extended to last at least as long, so that they cannot expire while a replay is possible.

        Can raise `StoreUnavailable`.
        """
        # The statement takes one array per column.
        records = [(*request, fingerprint) for request, fingerprint in requests]
        request_columns = [list(column) for column in zip(*records, strict=True)]
        key_columns = [list(column) for column in zip(*idempotency_keys, strict=True)] or [[], [], []]
        # This write does not need a synchronous commit. It precedes the event in the WAL, so it reaches the disk no
        # later than the event does.
        rows = await self._database.fetch("claim_signed_requests", *request_columns, float(seconds), *key_columns)
        return {SignedRequest(tenant, source, digest): fingerprint for tenant, source, digest, fingerprint in rows}

    async def release(self, request: SignedRequest) -> None:
        """Forget a request, so that it can be claimed again. Can raise `StoreUnavailable`."""
        await self._database.fetch("release_signed_request", *request)
