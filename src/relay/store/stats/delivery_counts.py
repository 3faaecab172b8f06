"""Count deliveries by outcome, one hour at a time, and add up those counts for a period."""

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import NamedTuple
from uuid import UUID

from relay.store.db.database import Database

KEPT = timedelta(hours=62 * 24)
"""This always includes the previous calendar month."""
MIN_AGE = timedelta(minutes=4)
"""A newer count is not repeated, so more dispatchers do not cause more recounts."""
MIN_AGE_FOR_PROGRESS = timedelta(minutes=30)
"""The same, for an hour in which waiting deliveries have finished. That cannot lower its shares."""
UNCOUNTED_BATCH = 48
MAX_WORST = 20


class DueHour(NamedTuple):
    """An hour to count, and when it was last counted."""

    hour: datetime
    counted_at: datetime | None


class CountedPeriod(NamedTuple):
    """A period that was counted without a gap."""

    since: datetime
    until: datetime


@dataclass(frozen=True, slots=True)
class TenantCounts:
    """A tenant's deliveries by outcome."""

    tenant: str
    delivered: int
    within_minute: int
    waiting: int
    failed: int
    canceled: int
    skipping_endpoints: int


@dataclass(frozen=True, slots=True)
class EndpointCounts(TenantCounts):
    """The same for one endpoint, whose name is `consumer`."""

    endpoint_id: UUID
    consumer: str


class DeliveryCountStore:
    """The hourly counts. Only an organization can be read `with_customers`. Methods can raise `StoreUnavailable`."""

    def __init__(self, database: Database) -> None:
        self._database = database

    async def start_pass(
        self, min_age: timedelta = MIN_AGE, min_age_for_progress: timedelta = MIN_AGE_FOR_PROGRESS
    ) -> list[DueHour]:
        """Delete expired counts, and return the hours to count, in order."""
        await self._database.execute("expire_delivery_counts", KEPT)
        await self._database.execute("cover_empty_hours", KEPT)
        return await self._database.fetch(
            "hours_to_count", KEPT, min_age, min_age_for_progress, UNCOUNTED_BATCH, into=DueHour
        )

    async def count(self, due: DueHour) -> bool:
        """Count an hour. Return False if the disk is nearly full, or another process is counting or has counted it."""
        return bool(await self._database.fetch_value("count_hour", due.hour, due.counted_at))

    async def period(self, since: datetime | None, until: datetime | None, length: timedelta) -> CountedPeriod | None:
        """Return the latest part of a period that was counted without a gap. `length` applies without `since`."""
        return await self._database.fetch_one("counted_period", since, until, length, into=CountedPeriod)

    async def totals(
        self, tenants: Sequence[str], period: CountedPeriod, *, with_customers: bool
    ) -> list[TenantCounts]:
        return await self._database.fetch(
            "delivery_counts_of_tenants", tenants, with_customers, *period, into=TenantCounts
        )

    async def worst(self, tenant: str, period: CountedPeriod, *, with_customers: bool) -> list[EndpointCounts]:
        return await self._database.fetch(
            "worst_endpoints", tenant, with_customers, *period, MAX_WORST, into=EndpointCounts
        )
