"""Monitor standbys and decide when to restart or rebuild one.

A standby that is connected or still replaying WAL is left alone, unless the WAL it needs is gone.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from enum import Enum

from relay.tools.embedded.query import Line

LONGEST_STANDSTILL_SECONDS = 600.0
"""Upper limit of the standstill timeout, which doubles after each rebuild that did not help."""

_FOLLOWERS = """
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
class Follower:
    """The primary's view of a standby. `lost` means that the WAL it needs has been removed."""

    streams: bool
    connected: bool
    lost: bool


def make_slots(line: Line, names: tuple[str, ...]) -> None:
    """Create any missing replication slots. A new slot retains no WAL until its standby connects."""
    line.ask(_MAKE_SLOTS.format(names=",".join(names)))


def followers(line: Line, names: tuple[str, ...], seconds: float) -> Mapping[str, Follower]:
    """Query the primary for the status of each standby. May raise `NoAnswer`."""
    answers = line.ask(_FOLLOWERS.format(names=",".join(names)), seconds=seconds)
    return {name: Follower(state == "streaming", state != "", slot == "lost") for name, slot, state in answers}


def position(line: Line, seconds: float) -> str:
    """Return the last WAL position that a standby has replayed. May raise `NoAnswer`."""
    return line.ask("SELECT coalesce(pg_last_wal_replay_lsn()::text, '')", seconds=seconds)[0][0]


class Remedy(Enum):
    """The action to take on a standby. The values are used in progress messages."""

    NONE = "Leaving it alone"
    RESTART = "Restarting it"
    REBUILD = "Rebuilding it from the primary"


class Patience:
    """Tracks one standby's progress, and escalates from a restart to a rebuild if it stalls."""

    def __init__(self, standstill: float) -> None:
        self._standstill = standstill
        self._limit = standstill
        self._restarted = False
        self._place: str | None = None
        self._since: float | None = None

    def judge(self, now: float, follower: Follower, place: str | None) -> Remedy:
        """Choose an action. `lsn` is the standby's replay position, or None if unknown. `now` is monotonic seconds."""
        if follower.connected:
            self._limit, self._restarted, self._since = self._standstill, False, None
            return Remedy.NONE
        if follower.lost:
            return Remedy.REBUILD
        if self._since is None or (place is not None and place != self._place):
            self._since, self._place = now, place
        if now - self._since < self._limit:
            return Remedy.NONE
        self._since = now
        if not self._restarted:
            self._restarted = True
            return Remedy.RESTART
        self._limit = min(self._limit * 2, LONGEST_STANDSTILL_SECONDS)
        return Remedy.REBUILD
