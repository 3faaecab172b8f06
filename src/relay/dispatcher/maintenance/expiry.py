"""Disable endpoints that have failed for too long, and dead-letter deliveries that have waited for too long.

Both time limits also apply while no attempt is made, such as behind an open circuit breaker, so they have their own
loop. The loop also ends the expired leases of pull consumers, because the reaper runs too rarely for them.
"""

import asyncio
from dataclasses import dataclass, replace

from relay.dispatcher.maintenance.runner import Round
from relay.domain.delivery.pull import expired_attempt
from relay.domain.telemetry.events import Listener
from relay.store.endpoints.destinations import Destinations
from relay.store.queue.deliveries import Queue
from relay.store.queue.expiry import ExpiryStore
from relay.store.queue.pull import dead_lettered

INTERVAL_SECONDS = 3.0
BATCH = 500


@dataclass(frozen=True, slots=True)
class Expirer:
    """Enforces the time limits of all endpoints."""

    store: ExpiryStore
    queue: Queue
    destinations: Destinations
    caught_up: asyncio.Event
    """Set once the deliveries that were already expired at startup are handled. The claim loop waits for this."""
    emit: Listener

    async def step(self) -> Round:
        """Process one batch each of endpoints, deliveries and pull leases."""
        checked = await self.store.check_failing(batch=BATCH)
        for disabled in checked.disabled:
            self.emit(disabled)
        expired = 0
        for dead_letters in await self.store.expire_deliveries(batch=BATCH):
            self.emit(dead_letters)
            expired += dead_letters.count
        has_more = max(checked.count, expired) >= BATCH
        if not has_more:
            self.caught_up.set()
        expired_leases = await self._expire_leases()
        return Round(checked.count + expired, has_more=has_more or expired_leases >= BATCH)

    async def _expire_leases(self) -> int:
        """Record a failed attempt for a batch of expired pull leases, and return their number."""
        leased = await self.store.pull.find_expired(batch=BATCH)
        if not leased:
            return 0
        policies = await self.destinations.retry_policies(list({delivery.endpoint_id for delivery in leased}))
        attempts = []
        for delivery in leased:
            _, policy = policies[delivery.endpoint_id]
            attempts.append(expired_attempt(delivery, policy))
        recorded = await self.queue.record(attempts, may_postpone=True)
        # A write is postponed if its endpoint is locked, and a later step finds that lease again. Passing it as lost
        # keeps it from being reported as a dead letter now.
        unrecorded = recorded.lost | recorded.postponed
        for event in dead_lettered(leased, attempts, replace(recorded, lost=unrecorded)):
            self.emit(event)
        return len(leased) - len(recorded.postponed)
