"""Store the responses that the APIs repeat for an idempotency key.

A request reserves its key before it runs, without holding a connection. The key stays reserved if the request's process
dies, because its change may have been committed.
"""

from dataclasses import dataclass

from relay.store.db.calls import on
from relay.store.db.database import Database
from relay.store.request_keys.outcomes import RequestInProgress, StoredResponse


@dataclass(frozen=True, slots=True)
class KeyLease:
    """One request's claim on a key. `token` is random."""

    tenant: str
    key: str
    token: bytes


class ResponseLost(Exception):
    """The request that holds the key stopped without storing a response. It may have taken effect."""


class ResponseStore:
    """Storage for repeatable responses. All methods can raise `StoreUnavailable`."""

    def __init__(self, database: Database) -> None:
        self._database = database

    async def claim(self, lease: KeyLease, *, running_seconds: float, kept_seconds: float) -> StoredResponse | None:
        """Reserve the key for `kept_seconds` and return None, or return the response that is already stored for it.

        If another request holds the key, raise `RequestInProgress` for its first `running_seconds`, and then
        `ResponseLost`.
        """
        async with self._database.connection() as connection:
            reserved = await on(connection).fetch(
                "reserve_response_key",
                tenant=lease.tenant,
                key=lease.key,
                lease_token=lease.token,
                running_seconds=running_seconds,
                kept_seconds=kept_seconds,
            )
            if reserved:
                return None
            row = await on(connection).fetch_one("read_response_key", lease.tenant, lease.key)
        if row is not None and row["status"] is not None:
            return StoredResponse(row["status"], row["body"])
        if row is not None and row["has_stopped"]:
            raise ResponseLost
        raise RequestInProgress("a request with this idempotency key is in progress")

    async def keep(self, lease: KeyLease, response: StoredResponse) -> None:
        await self._database.execute(
            "save_response",
            tenant=lease.tenant,
            key=lease.key,
            lease_token=lease.token,
            status=response.status,
            response_body=response.body,
        )

    async def release(self, lease: KeyLease) -> None:
        """Free the key of a request that had no effect."""
        await self._database.execute("release_response_key", lease.tenant, lease.key, lease.token)

    async def abandon(self, lease: KeyLease) -> None:
        """Keep the key of a request that failed but may have taken effect, and stop repeats from waiting for it."""
        await self._database.execute("abandon_response_key", lease.tenant, lease.key, lease.token)
