"""Add up the workload of an organization's customers: their throughput and backlog.

A small organization is measured on demand. That would take seconds for a large one, so the dispatcher that reports the
queue metrics measures it and stores the result. Large organizations take turns.
"""

from collections.abc import Callable
from dataclasses import dataclass

import msgspec

from relay.domain.telemetry.customers import CustomerActivity
from relay.domain.telemetry.measuring_turns import MeasuringTurns
from relay.store.auth.small_organizations import MAX_CUSTOMERS, customers_if_few
from relay.store.db.calls import Connection, on, read_row
from relay.store.db.database import transaction
from relay.store.maintenance.health import MEASUREMENT_TIMEOUT_SECONDS, DeliveryDeadlines, QueueReporter
from relay.store.signals.workload import BusyTenants, Workload, read_busy_workload, read_workload
from relay.store.stats.activity import read_customer_activity

ROUND_SECONDS = 5.0
"""The time after which a round (one call of `save`) starts no further measurement.

The organizations that it left out go first in the next round.
"""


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
        stored = await on(connection).fetch_value("read_customer_totals", organization)
        return msgspec.json.decode(stored, type=CustomerTotals) if stored else None
    activity = await read_customer_activity(connection, organization)
    return CustomerTotals(activity, await read_workload(connection, customers, deadlines))


class CustomerTotalsRecorder:
    """Measures and stores the totals of large organizations. `monotonic` returns the process's clock in seconds."""

    def __init__(self, monotonic: Callable[[], float]) -> None:
        self._monotonic = monotonic
        self._turns = MeasuringTurns()

    async def save(self, reporter: QueueReporter) -> int:
        """Run one round, and return the number of large organizations. Call `reporter.measure` first."""
        connection, activity = reporter.connection, reporter.activity
        large = await on(connection).fetch_value("large_organizations", list(activity), MAX_CUSTOMERS)
        due = self._turns.due(large, self._monotonic())
        workloads = await self._read_workloads(reporter, due) if due else {}
        for organization, workload in workloads.items():
            totals = CustomerTotals(activity[organization], workload)
            await on(connection).execute("save_customer_totals", organization, msgspec.json.encode(totals).decode())
        await on(connection).execute("prune_customer_totals", large)
        return len(large)

    async def _read_workloads(self, reporter: QueueReporter, organizations: list[str]) -> dict[str, Workload]:
        """Measure each organization's busy customers, which are those with a backlog or recent traffic.

        All queries share one snapshot, because the customers with a delivery in flight change within milliseconds.
        """
        connection = reporter.connection
        workloads: dict[str, Workload] = {}
        async with transaction(connection, snapshot=True):
            rows = await on(connection).fetch("busy_customers", timeout=MEASUREMENT_TIMEOUT_SECONDS)
            busy = {row["organization"]: read_row(row, BusyTenants) for row in rows}
            deadline = self._monotonic() + ROUND_SECONDS
            for organization in organizations:
                started = self._monotonic()
                try:
                    workloads[organization] = await read_busy_workload(
                        connection,
                        busy.get(organization, BusyTenants()),
                        reporter.scheduled.get(organization, 0),
                        reporter.oldest_open.get(organization),
                        MEASUREMENT_TIMEOUT_SECONDS,
                    )
                finally:
                    now = self._monotonic()
                    self._turns.record(organization, started, now, failed=organization not in workloads)
                if now >= deadline:
                    break
        return workloads
