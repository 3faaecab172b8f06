"""Store the responses that the Svix-compatible API repeats for an idempotency key.

A request leases its key while it runs, without holding a connection. If its process dies, the lease expires.
"""

from __future__ import annotations

from dataclasses import dataclass

from relay.store.db.calls import on
from relay.store.db.database import Database
from relay.store.dead_letters.idempotency import RequestInProgress, StoredResponse


@dataclass(frozen=True, slots=True)
class KeyLease:
    """One request's claim on a key. `token` is random."""

    tenant: str
    key: str
    token: bytes


class ResponseStore:
    """Storage for repeatable responses. All methods can raise `StoreUnavailable`."""

    def __init__(self, database: Database) -> None:
        self._database = database

    async def claim(self, lease: KeyLease, seconds: float) -> StoredResponse | None:
        """Lease the key for `seconds` and return None, or return the response that is already stored for it.

        Raise `RequestInProgress` if another request holds the lease.
        """
        async with self._database.connection() as connection:
            if await on(connection).fetch("claim_request_key", lease.tenant, lease.key, lease.token, seconds):
                return None
            row = await on(connection).fetch_one("read_request_key", lease.tenant, lease.key)
        if row is None or row["status"] is None:
            raise RequestInProgress("a request with this idempotency key is in progress")
        return StoredResponse(row["status"], row["body"])

    async def keep(self, lease: KeyLease, response: StoredResponse, seconds: float) -> None:
        """Store the response, unless another request has taken over the key."""
        await self._database.execute(
            "save_svix_response", lease.tenant, lease.key, lease.token, response.status, response.body, seconds
        )

    async def release(self, lease: KeyLease) -> None:
        await self._database.execute("release_response_key", lease.tenant, lease.key, lease.token)
