"""Divide the embedded database's volume among events, WAL and a reserve. All sizes are in bytes.

Only deliveries, crash recovery and pruning may use the reserve. It grows with the database, so a small database on a
large shared disk that is nearly full keeps accepting events. A "reserve file" occupies part of the reserve, so that
other programs cannot take that space.
"""

from dataclasses import dataclass
from enum import StrEnum

MIB = 1024 * 1024

MAX_RESERVE = 512 * MIB
MAX_RESERVE_FILE = 32 * MIB

MIN_WAL, MAX_WAL = 32 * MIB, 3072 * MIB
"""The range of `max_wal_size`. PostgreSQL needs two WAL segments, of 16 MiB each in the oldest data directories."""

MIN_RESERVE = 3 * MIN_WAL
"""The reserve of a server that has no data.

It covers the reserve file, and the WAL of a nearly full volume, which can grow to twice its limit.
"""

DELIVERY_BYTES = 600
"""The space that a pending delivery still needs, to record its wait and its attempt."""

OPERATIONAL_EVENT_WEIGHT = 5
"""An operational event, with one delivery and its attempt, gets the space of this many pending deliveries.

Relay itself publishes such events, for example when an endpoint starts to fail. One with short names takes 2,340 bytes,
as measured in `tests/store/queue/test_full_disk.py`. The remaining space allows for longer names.
"""

CHANGE_SHARE = 0.5
"""Re-drives, recoveries and changes that add data need this share of the reserve to be free."""

MAX_REPAIRS = 1000
"""The number of repairs that each credential can still make once less than `CHANGE_SHARE` of the reserve is free.

A repair is a change that may be needed on a full disk. Each adds an audit entry, so their number is limited.
"""

LOW_BYTES, LOW_DAYS = 5120 * MIB, 7
"""The thresholds of `DiskState.LOW`: the space and the days that are left. The alert RelayDiskLow has the same ones."""


class DiskState(StrEnum):
    """Whether the volume has space for new events."""

    OK = "ok"
    LOW = "low"
    FULL = "full"


@dataclass(frozen=True, slots=True)
class DiskSpace:
    """One measurement of the volume. `free` includes the reserve file. Each of the `servers` stores all data.

    `data` is the size of one server's tables, or None if that is unknown. `pending_deliveries` also counts each
    operational event that the deliveries can cause, as `OPERATIONAL_EVENT_WEIGHT` deliveries.
    """

    total: int
    free: int
    servers: int = 1
    pending_deliveries: int = 0
    data: int | None = None

    @property
    def backlog(self) -> int:
        """The space that the pending deliveries still need."""
        return self.pending_deliveries * DELIVERY_BYTES * self.servers

    @property
    def reserve(self) -> int:
        """The space for recovery and pruning. An eighth of the data allows for the rows that they copy or update."""
        needed = MAX_RESERVE if self.data is None else (MIN_RESERVE + self.data // 8) * self.servers
        return min(needed, self.total // 6, MAX_RESERVE)

    @property
    def reserve_file(self) -> int:
        """The size of the reserve file."""
        return min(self.reserve // 3, MAX_RESERVE_FILE)

    @property
    def available(self) -> int:
        """The space that is left for new events."""
        return max(self.free - self.reserve - self.backlog, 0)

    @property
    def is_nearly_full(self) -> bool:
        """Whether so little space is left that even expensive clean-up is worthwhile, to keep accepting events."""
        return self.available <= self.reserve

    @property
    def shortfall(self) -> int:
        """The space to add so that a full volume accepts events again. A larger volume has a larger reserve."""
        missing_reserve = max(self.reserve - self.free, 0)
        needed = missing_reserve + MIN_WAL * self.servers
        # The reserve can take a sixth of the added space, so ask for 6/5 of the need.
        return needed * 6 // 5

    @property
    def keeps_attempt_history(self) -> bool:
        """Whether there is space to record responses and retried attempts. They may take a quarter of the reserve."""
        return self.free - self.backlog >= self.reserve * 3 // 4

    def admits(self, size: int) -> bool:
        """Return whether new data fits, in its table and in the WAL. The last write may take half of the reserve."""
        free_afterward = self.free - 2 * size * self.servers
        return self.available > 0 and free_afterward >= self.reserve // 2

    def can_copy(self, size: int) -> bool:
        """Return whether pruning may copy this much data in order to drop the table that holds it."""
        free_afterward = self.free - size * self.servers
        must_stay_free = min(self.reserve // 4, self.free // 2)
        return size == 0 or free_afterward >= must_stay_free

    def wal_limit(self, wal_bytes: int) -> int:
        """Return each server's `max_wal_size`, given the size of all WAL.

        Below `MAX_WAL`, it is rounded down to a power of two, so that it rarely changes.
        """
        for_all_servers = min(self.total // 16, (self.free + wal_bytes) // 4)
        share = max(for_all_servers // self.servers, MIN_WAL)
        return MAX_WAL if share >= MAX_WAL else 1 << (share.bit_length() - 1)

    def days_left(self, daily_growth: float, remaining_growth: int) -> float | None:
        """Return the days until new events are rejected, or None if retention stops the growth before that.

        `remaining_growth` is how much one server's data will still grow before retention keeps it level.
        """
        if not self.available:
            return 0.0
        if daily_growth <= 0 or remaining_growth * self.servers < self.available:
            return None
        return self.available / (daily_growth * self.servers)


@dataclass(frozen=True, slots=True)
class DiskStatus:
    """The volume's space, and the result of `DiskSpace.days_left`."""

    space: DiskSpace
    days_left: float | None

    @property
    def state(self) -> DiskState:
        if not self.space.available:
            return DiskState.FULL
        fills_soon = self.days_left is not None and self.days_left < LOW_DAYS
        is_low = fills_soon or self.space.available < min(self.space.total // 5, LOW_BYTES)
        return DiskState.LOW if is_low else DiskState.OK
