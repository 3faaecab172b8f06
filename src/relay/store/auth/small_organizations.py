"""Find a small organization's customers, so that a list can visit them instead of skipping other tenants' rows."""

from relay.store.db.calls import Connection, on

MAX_CUSTOMERS = 500


async def customers_if_few(connection: Connection, organization: str | None) -> list[str] | None:
    """Return the ids of the organization's customers. Return None if it has too many, or if `organization` is None."""
    if organization is None:
        return None
    found: list[str] = await on(connection).fetch_value("customer_ids", organization, MAX_CUSTOMERS + 1)
    return found if len(found) <= MAX_CUSTOMERS else None
