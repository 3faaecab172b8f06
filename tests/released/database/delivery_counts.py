"""Add the hourly counts of the scenario's deliveries."""

import asyncio
from datetime import UTC, datetime, timedelta

from tests.released.database.customers import ORGANIZATION
from tests.released.database.scenario import DISTANT_RETRY

_COUNT_HOURS = """
select count_hour(h.hour, (select c.counted_at from counted_hours c where c.hour = h.hour))
from generate_series(date_bin('1 hour', $1::timestamptz, 'epoch'), now(), '1 hour') h (hour)
"""
_TIME = "%Y-%m-%dT%H:%M:%SZ"


class DeliveryCounts:
    """The counts' part of a `Scenario`. It counts in the database of `relay`, instead of waiting for a dispatcher."""

    def __init__(self, scenario, relay):
        self.scenario = scenario
        self.relay = relay
        self.started = datetime.now(UTC)

    def write_history(self):
        """Cancel a delivery that has failed, so that it counts as failed."""
        scenario = self.scenario
        event = scenario.event_for("abandoned", 503, DISTANT_RETRY, waiting_for="retry")
        (delivery,) = scenario.receipt(event)["deliveries"]
        scenario.call("POST", f"/v1/deliveries/{delivery['id']}/cancel")

    def write_backlog(self):
        assert all(is_counted for (is_counted,) in asyncio.run(self.relay.fetch(_COUNT_HOURS, self.started)))
        period = f"since={self.started:{_TIME}}&until={self.started + timedelta(hours=1):{_TIME}}"
        path = f"/v1/delivery-counts?{period}&include_customers=true"
        for tenant in ({}, ORGANIZATION):
            counts = self.scenario.call("GET", path, headers=tenant)
            assert counts["delivered"], counts
            assert counts["worst"], counts
            self.scenario.reads.append((path, tenant))
