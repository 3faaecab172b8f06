"""Count the active and failing customers of organizations."""

from collections.abc import Sequence

import msgspec

from relay.domain.telemetry.customers import (
    WINDOW_SECONDS,
    CustomerActivity,
    CustomerGroup,
    InstallationActivity,
    customer_activity,
    installation_activity,
)
from relay.store.db.calls import Connection, on


async def read_customer_activity(connection: Connection, organization: str) -> CustomerActivity:
    """Return the organization's counts of active and failing customers.

    A large organization's counts are those that `CustomerTotalsRecorder` last stored.
    """
    if stored := await on(connection).fetch_value("stored_customer_activity", organization):
        return msgspec.json.decode(stored, type=CustomerActivity)
    groups = await _groups(connection, [organization])
    return customer_activity(groups[organization])


async def read_installation_activity(connection: Connection, timeout: float | None = None) -> InstallationActivity:
    organizations = await on(connection).fetch_value("organization_ids", timeout=timeout)
    return installation_activity(await _groups(connection, organizations, timeout) if organizations else {})


async def _groups(
    connection: Connection, organizations: Sequence[str], timeout: float | None = None
) -> dict[str, list[CustomerGroup]]:
    """Count each organization's customers, grouped by how recently they were active and by how they are failing."""
    groups: dict[str, list[CustomerGroup]] = {organization: [] for organization in organizations}
    rows = await on(connection).fetch("customer_groups", organizations, WINDOW_SECONDS, timeout=timeout)
    for organization, *group in rows:
        groups[organization].append(CustomerGroup(*group))
    return groups
