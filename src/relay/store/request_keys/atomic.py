"""Store idempotency keys for re-drive and discard requests.

The key, the change and the response are written in one transaction, so a key exists only if its change was made.
"""

from dataclasses import dataclass

from relay.store.db.calls import Connection, on, read_row
from relay.store.request_keys.outcomes import RequestInProgress, StoredResponse


@dataclass(frozen=True, slots=True)
class RequestKey:
    """An idempotency key and a digest of the request's method, path and body."""

    key: str
    fingerprint: bytes


class RequestKeyReused(Exception):
    """The idempotency key was used for a different request."""


async def claim(connection: Connection, tenant: str, key: RequestKey, seconds: float) -> StoredResponse | None:
    """Reserve an idempotency key in the caller's transaction, or return the stored response if the key was used before.

    If this returns None, the caller must call `store_response`. Raise `RequestKeyReused` if the key belongs to a
    different request, or `RequestInProgress` if a concurrent request is using it.
    """
    if not await on(connection).fetch_value("try_request_key", tenant, key.key):
        # Waiting for the other request would tie up a connection.
        raise RequestInProgress("a request with this idempotency key is in progress")
    if await on(connection).fetch("claim_request_key", tenant, key.key, key.fingerprint, seconds):
        return None
    row = await on(connection).fetch_one("read_request_key", tenant, key.key)
    assert row is not None, "the claim locked the row"
    if row["fingerprint"] != key.fingerprint:
        raise RequestKeyReused("this idempotency key was used for a different request")
    return read_row(row, StoredResponse)


async def store_response(connection: Connection, tenant: str, key: RequestKey, response: StoredResponse) -> None:
    await on(connection).execute("store_response", tenant, key.key, response.status, response.body)
