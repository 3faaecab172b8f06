"""Disable endpoints that have failed for too long, and dead-letter deliveries that may no longer wait.

Each call is one transaction. It also writes the operational events with which Relay reports these changes to
subscribers. Several processes can call at once.
"""

from collections.abc import Sequence
from dataclasses import dataclass

from relay.domain.delivery.lifecycle import DeadReason
from relay.domain.endpoints.reference import EndpointRef
from relay.domain.telemetry.events import DeadLettered, EndpointDisabled
from relay.store.db.database import Database
from relay.store.queue.pull import PullQueue
from relay.store.queue.sweep import Sweep

REPORT_AFTER_SECONDS = 10.0
"""An endpoint is reported as failing once all its attempts have failed for this long, however few they were."""


@dataclass(frozen=True, slots=True)
class FailingChecked:
    """The number of failing endpoints that needed action, and those among them that were disabled."""

    count: int
    disabled: Sequence[EndpointDisabled]


class ExpiryStore:
    """Enforces `disable_after_seconds`, `when_disabled` and `max_age_seconds`."""

    def __init__(self, database: Database) -> None:
        self._database = database
        self._expiring = Sweep(database, "expire_deliveries")
        self.pull = PullQueue(database)

    async def check_failing(self, *, batch: int) -> FailingChecked:
        """Report or disable up to `batch` endpoints that have been failing for long enough."""
        rows = await self._database.fetch("check_failing_endpoints", batch, REPORT_AFTER_SECONDS)
        disabled = [EndpointDisabled(EndpointRef(*endpoint), reason) for *endpoint, reason in rows if reason]
        return FailingChecked(len(rows), disabled)

    async def expire_deliveries(self, *, batch: int) -> list[DeadLettered]:
        """Dead-letter up to `batch` pending deliveries: those too old, and those that `when_disabled` says to skip."""
        return [
            DeadLettered(EndpointRef(name, tenant, endpoint), DeadReason(reason), count, is_customer=is_customer)
            for endpoint, name, is_customer, reason, count, tenant in await self._expiring.next_batch(batch)
        ]
