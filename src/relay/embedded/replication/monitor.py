"""Monitor standbys and decide when to restart or rebuild one.

A standby that is connected or still replaying WAL is left alone, unless the WAL it needs is gone.
"""

from collections.abc import Mapping
from dataclasses import dataclass
from enum import Enum

from relay.embedded.query import PsqlClient

MAX_STALL_SECONDS = 600.0
"""The upper limit of the exponential backoff between rebuilds of a standby that fails to reconnect."""

_STANDBY_STATUS = """
    SELECT name, coalesce(max(slot.wal_status), ''), coalesce(max(sender.state), '')
    FROM unnest(string_to_array('{names}', ',')) AS name
    LEFT JOIN pg_replication_slots AS slot ON slot.slot_name = name
    LEFT JOIN pg_stat_replication AS sender
        ON sender.application_name = name AND sender.state IN ('catchup', 'streaming')
    GROUP BY name ORDER BY name
"""
_MAKE_SLOTS = """
    SELECT pg_create_physical_replication_slot(name)
    FROM unnest(string_to_array('{names}', ',')) AS name
    WHERE name NOT IN (SELECT slot_name FROM pg_replication_slots)
"""


@dataclass(frozen=True, slots=True)
class StandbyStatus:
    """The primary's view of a standby. `lost` means that the WAL it needs has been removed."""

    streaming: bool
    connected: bool
    lost: bool


def create_slots(client: PsqlClient, names: tuple[str, ...]) -> None:
    """Create any missing replication slots. A new slot retains no WAL until its standby connects."""
    client.query(_MAKE_SLOTS.format(names=",".join(names)))


def standby_statuses(client: PsqlClient, names: tuple[str, ...], seconds: float) -> Mapping[str, StandbyStatus]:
    """Query the primary for the status of each standby. May raise `QueryFailed`."""
    rows = client.query(_STANDBY_STATUS.format(names=",".join(names)), timeout=seconds)
    return {
        name: StandbyStatus(streaming=state == "streaming", connected=state != "", lost=wal_status == "lost")
        for name, wal_status, state in rows
    }


def replay_position(client: PsqlClient, seconds: float) -> str:
    """Return the last WAL position that a standby has replayed. May raise `QueryFailed`."""
    return client.query("SELECT coalesce(pg_last_wal_replay_lsn()::text, '')", timeout=seconds)[0][0]


class RecoveryAction(Enum):
    """The action to take on a standby. The values are used in progress messages."""

    NONE = "Leaving it alone"
    RESTART = "Restarting it"
    REBUILD = "Rebuilding it from the primary"


class StandbyWatchdog:
    """Tracks one standby's progress, and escalates from a restart to a rebuild if it stalls.

    `standstill` is how many seconds a disconnected standby may make no progress before it is restarted.
    """

    def __init__(self, standstill: float) -> None:
        self._standstill = standstill
        self._limit = standstill  # The current wait, which doubles when a stall leads to a rebuild.
        self._restarted = False
        self._position: str | None = None  # The last known replay position.
        self._since: float | None = None  # When the current wait began. None while the standby is connected.

    def decide(self, now: float, status: StandbyStatus, lsn: str | None) -> RecoveryAction:
        """Decide whether to restart the standby, rebuild it or leave it alone.

        `lsn` is the standby's replay position, or None if unknown. `now` is the monotonic time in seconds.
        """
        if status.connected:
            self._limit, self._restarted, self._since = self._standstill, False, None
            return RecoveryAction.NONE
        if status.lost:
            return RecoveryAction.REBUILD
        if self._since is None or (lsn is not None and lsn != self._position):
            self._since, self._position = now, lsn
        if now - self._since < self._limit:
            return RecoveryAction.NONE
        self._since = now
        if not self._restarted:
            self._restarted = True
            return RecoveryAction.RESTART
        self._limit = min(self._limit * 2, MAX_STALL_SECONDS)
        return RecoveryAction.REBUILD
