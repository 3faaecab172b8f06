"""Let an organization reach its customers' resources by ID, without naming the customer.

The API and the console first run a request in the caller's own tenant. If that finds nothing, they ask this module for
a client in the customer that owns the ID, and run the request again. That client is the one that naming the customer
would give, so the permissions, audit entries and limits are the same. Only IDs that Relay generated are unique across
tenants, so names are never looked up.
"""

from contextlib import suppress
from uuid import UUID

from relay.domain import ids
from relay.services.context import Client, store_errors
from relay.store.db.pool import borrowing_for
from relay.store.receipts.listing import HistoryReader
from relay.web.errors import Problem

_PREFIXES = (
    ids.RECEIPT,
    ids.EVENT,
    ids.ENDPOINT,
    ids.KEY,
    ids.SOURCE,
    ids.ERASURE,
    ids.REPLAY,
    ids.RECOVERY,
    ids.BULK_JOB,
)


def generated_id(text: str) -> UUID | None:
    """Parse a prefixed ID of any kind. Return None for other text, such as a name."""
    for prefix in _PREFIXES:
        with suppress(ids.InvalidId):
            return ids.parse(prefix, text)
    return None


async def client_in_owner(client: Client, resource: UUID) -> Client | None:
    """Return a client in the caller's customer that owns a resource, or None if none of them does.

    This needs no scope, because the use case that receives the client checks its own.
    """
    caller, deps = client.caller, client.deps
    if not caller.is_organization:
        return None
    with store_errors(), borrowing_for(caller.tenant):
        customer = await deps.store(HistoryReader).lookup.owning_customer(caller.tenant, resource)
        if customer is None:
            return None
        switched = (await deps.authenticator.switch(caller, [customer]))[customer]
    # The switch fails if the customer was just deleted.
    return None if isinstance(switched, Problem) else Client(deps, switched, customer)
