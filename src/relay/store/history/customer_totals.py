"""Add up the workload of an organization's customers.

A small organization is measured on demand. That would take seconds for a large one, so the dispatcher that reports the
queue metrics measures it and stores the result.
"""

from __future__ import annotations

from dataclasses import dataclass

import msgspec

from relay.domain.telemetry.customers import CustomerActivity
from relay.store.auth.small_organizations import MAX_CUSTOMERS, customers_if_few
from relay.store.db import statements
from relay.store.db.database import Connection, transaction
from relay.store.history.workload import BusyTenants, Workload, read_busy_workload, read_workload
from relay.store.maintenance.health import MEASUREMENT_TIMEOUT_SECONDS, DeliveryDeadlines, QueueReporter
from relay.store.stats.activity import read_customer_activity


@dataclass(frozen=True, slots=True)
class CustomerTotals:
    """The condition of an organization's customers, and their combined workload."""

    activity: CustomerActivity
    workload: Workload


async def read_customer_totals(
    connection: Connection, organization: str, deadlines: DeliveryDeadlines
) -> CustomerTotals | None:
    """Return the totals, or None for a large organization that no dispatcher has measured yet."""
    customers = await customers_if_few(connection, organization)
    if customers is None:
        stored = await connection.fetchval(statements.text("read_customer_totals"), organization)
        return msgspec.json.decode(stored, type=CustomerTotals) if stored else None
    activity = await read_customer_activity(connection, organization)
    return CustomerTotals(activity, await read_workload(connection, customers, deadlines))


async def save_customer_totals(reporter: QueueReporter, deadlines: DeliveryDeadlines) -> int:
    """Store the totals of the large organizations, and return their number. Call `reporter.measure` first."""
    connection = reporter.connection
    large = await connection.fetchval(statements.text("large_organizations"), list(reporter.activity), MAX_CUSTOMERS)
    workloads = await _read_workloads(connection, large, deadlines) if large else {}
    for organization, workload in workloads.items():
        totals = msgspec.json.encode(CustomerTotals(reporter.activity[organization], workload))
        await connection.execute(statements.text("save_customer_totals"), organization, totals.decode())
    await connection.execute(statements.text("prune_customer_totals"), large)
    return len(large)


async def _read_workloads(
    connection: Connection, organizations: list[str], deadlines: DeliveryDeadlines
) -> dict[str, Workload]:
    """Measure in one snapshot, because the set of customers with a delivery in flight changes within milliseconds."""
    timeout = MEASUREMENT_TIMEOUT_SECONDS
    async with transaction(connection, snapshot=True):
        rows = await connection.fetch(statements.text("busy_customers"), timeout=timeout)
        busy = {row["organization"]: BusyTenants(row["backlogged"], row["senders"], row["acks"]) for row in rows}
        return {
            each: await read_busy_workload(connection, busy.get(each, BusyTenants()), deadlines, timeout)
            for each in organizations
        }
