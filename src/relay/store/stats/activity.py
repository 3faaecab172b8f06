"""Count an organization's active and failing customers."""

from __future__ import annotations

from relay.domain.telemetry.customers import WINDOW_SECONDS, CustomerActivity, CustomerGroup, customer_activity
from relay.store.db import statements
from relay.store.db.database import Connection


async def read_customer_activity(connection: Connection, organization: str) -> CustomerActivity:
    """Return the organization's counts. Their `is_widespread` says whether it has a widespread failure."""
    rows = await connection.fetch(statements.text("customer_groups"), organization, WINDOW_SECONDS)
    return customer_activity([CustomerGroup(*row) for row in rows])
