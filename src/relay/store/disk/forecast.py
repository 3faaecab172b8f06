"""Report the space on the embedded database's volume, and how long it lasts at the last week's traffic.

Any process can do this. The space that is available for new events is the free space minus a reserve, and minus the
space that pending deliveries (the backlog) still need. The reserve is for deliveries, crash recovery and pruning.
`relay.domain.disk` has the rules.
"""

import math
from collections import Counter

from relay.domain.disk import (
    CHANGE_SHARE,
    DELIVERY_BYTES,
    MAX_REPAIRS,
    MIB,
    OPERATIONAL_EVENT_WEIGHT,
    DiskSpace,
    DiskStatus,
)
from relay.domain.runtime import Runtime
from relay.store.db.database import Database
from relay.store.db.errors import DiskFull
from relay.store.maintenance.growth import measure_growth
from relay.store.maintenance.retention import RetentionPeriods

GROWTH_SECONDS = 600.0
"""How long a measurement of the growth is used, unless the available space changes by a tenth."""

BACKLOG_SECONDS = 5.0
"""How long a count of the backlog is used while the backlog needs most of the remaining space.

At other times, a count is used for `GROWTH_SECONDS`.
"""


class DiskForecast:
    """The status of a database's volume. All methods can raise `StoreUnavailable`."""

    def __init__(self, database: Database, periods: RetentionPeriods, runtime: Runtime) -> None:
        self._runtime = runtime
        self._database = database
        self._periods = periods
        self._daily_growth = 0.0
        self._remaining_growth = 0  # The bytes that the database will gain before retention stops its growth.
        self._available_when_measured = 0  # The available space when the growth was measured.
        self._growth_expires_at = -math.inf  # When to measure the growth again.
        self._counted_at = -math.inf  # When the backlog was last counted.
        self._free_at_count = 0  # The free space at that time.
        self._repairs: Counter[tuple[str, str]] = Counter()  # By tenant and actor.

    async def status(self) -> DiskStatus | None:
        """Return the volume's space and how long it lasts, or None for an external database.

        This runs no query if only the reserve is left, because the server may then be down.
        """
        if self._database.disk is None:
            return None
        space = self._database.disk.measure()
        if space.free > space.reserve:
            await self.count_backlog()
        status = self.cached_status()
        if status is None or not status.space.available or not self._is_growth_outdated(status.space):
            return status
        growth = await measure_growth(self._database, self._periods)
        self._daily_growth = (growth.event_bytes + growth.attempt_bytes) / growth.days
        self._remaining_growth = growth.projected_bytes(self._periods) - growth.database_bytes
        self._available_when_measured = status.space.available
        self._growth_expires_at = self._runtime.monotonic() + GROWTH_SECONDS
        return self.cached_status()

    def cached_status(self) -> DiskStatus | None:
        """Return the current space with the last known growth."""
        if self._database.disk is None:
            return None
        space = self._database.disk.measure()
        return DiskStatus(space, space.days_left(self._daily_growth, self._remaining_growth))

    def require_space_for_change(self) -> None:
        """Raise `DiskFull` if a change that adds data would take space that pruning needs.

        Such a change needs `CHANGE_SHARE` of the reserve to be free, in addition to the backlog's space.
        """
        if self._database.disk is not None:
            self._database.disk.check_reserve(CHANGE_SHARE)

    def require_space_for_repair(self, tenant: str, actor: str) -> None:
        """Like `require_space_for_change`, but for a "repair": a change that may be needed on a full disk.

        Each credential (`actor`) may make `MAX_REPAIRS` of them. The counts restart once there is space again.
        """
        try:
            self.require_space_for_change()
        except DiskFull:
            self._repairs[tenant, actor] += 1
            if self._repairs[tenant, actor] > MAX_REPAIRS:
                raise
        else:
            self._repairs.clear()

    async def count_backlog(self) -> None:
        """Count the pending deliveries if the last count is old, or if the free space has changed by 2%."""
        disk, now = self._database.disk, self._runtime.monotonic()
        if disk is None:
            return
        space = disk.measure()
        if space.free < space.reserve * CHANGE_SHARE:
            return  # Re-drives and other changes are rejected now, so nothing can add to the backlog.
        seconds = BACKLOG_SECONDS if space.backlog > space.available else GROWTH_SECONDS
        is_old = now >= self._counted_at + seconds
        has_changed = abs(space.free - self._free_at_count) > space.free // 50
        if is_old or has_changed:
            limit = space.free // DELIVERY_BYTES  # This many would fill the disk, so there is no need to count more.
            count = await self._database.fetch_value("count_pending_for_disk", limit, OPERATIONAL_EVENT_WEIGHT)
            disk.set_pending_deliveries(count)
            self._counted_at, self._free_at_count = now, space.free

    def _is_growth_outdated(self, space: DiskSpace) -> bool:
        change = abs(space.available - self._available_when_measured)
        has_expired = self._runtime.monotonic() >= self._growth_expires_at
        return has_expired or change > max(self._available_when_measured // 10, MIB)
