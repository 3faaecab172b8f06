"""Let a user's action probe an endpoint: send it a trial request before its circuit breaker's cooldown ends."""

from collections.abc import Mapping
from uuid import UUID

from relay.store.db.calls import Queryable, on


async def request_probes(connection: Queryable, tenant: str, deliveries: Mapping[UUID, UUID | None]) -> None:
    """Request a probe of each endpoint in `deliveries`, with the given delivery if it is due.

    This locks the endpoints' states, so call it after locking deliveries and receipts, and before locking endpoints.
    """
    await on(connection).execute("request_probes", tenant, list(deliveries), list(deliveries.values()))
