"""Name, schedule and rotate backups, and classify their status.

Each installation writes its own series of files. Their numbers give their order, so a wrong clock cannot make rotation
delete the wrong file.

A copy of a volume has its original's series, and nothing in its data tells it so. An installation therefore renews a
claim on the series every minute, in its database and in the directory. If the directory has a later claim than the
database, two copies exist. The one that started later leaves the files to the other, and begins a new series.
"""

from __future__ import annotations

import math
import re
from collections.abc import Iterable
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from enum import StrEnum

INTERVAL = timedelta(days=1)
KEPT = 7
OVERDUE = 2 * INTERVAL
CLOCK_TOLERANCE = timedelta(hours=1)
"""How far in the future a backup's date may be. Beyond that, the clock has jumped back and the age is unknown."""


@dataclass(frozen=True, slots=True, order=True)
class BackupFile:
    """A file in a series. Later files sort last."""

    number: int
    at: datetime
    name: str


@dataclass(frozen=True, slots=True)
class Series:
    """An installation's record of its series: the names of the files that it wrote, and the time of its last claim."""

    id: str
    files: list[str]
    claimed_at: datetime | None


@dataclass(frozen=True, slots=True)
class Claim:
    """A claim on a series, made at `at` by a process that has run since `started`."""

    at: datetime
    started: datetime


def renew_claim(series: Series, found: Claim | None, mine: Claim) -> Claim | None:
    """Return the claim that replaces the one in the directory, or None if the series belongs to another copy."""
    latest = series.claimed_at
    if found is not None and (latest is None or found.at > latest):
        if found.started < mine.started:
            return None
        latest = found.at
    # Claims stay in order even if the clock jumps back.
    return mine if latest is None else Claim(max(mine.at, latest + timedelta.resolution), mine.started)


def next_file(series: str, newest: BackupFile | None, now: datetime) -> BackupFile:
    number = 1 if newest is None else newest.number + 1
    return BackupFile(number, now, f"relay-{series}-{number:05}-{now.astimezone(UTC):%Y%m%dT%H%M%SZ}.dump")


def parse_file(series: str, name: str) -> BackupFile | None:
    """Return the backup with this name, or None if it is not in the series."""
    if (match := re.fullmatch(rf"relay-{re.escape(series)}-([0-9]{{5,}})-(\d{{8}}T\d{{6}}Z)\.dump", name)) is None:
        return None
    try:
        return BackupFile(int(match[1]), datetime.fromisoformat(match[2]), name)
    except ValueError:
        return None


def is_due(newest: BackupFile | None, now: datetime) -> bool:
    return newest is None or not -CLOCK_TOLERANCE < now - newest.at < INTERVAL


def expired_files(files: Iterable[BackupFile]) -> list[BackupFile]:
    return sorted(files)[:-KEPT]


class BackupState(StrEnum):
    """Whether backups protect the database."""

    RECENT = "recent"
    OVERDUE = "overdue"
    FAILING = "failing"
    NONE = "none"
    EXTERNAL = "external"
    """The database is external and has no schedule, so other tools may back it up."""


@dataclass(frozen=True, slots=True)
class BackupStatus:
    """An installation's backups. `age` is that of the last one, whether scheduled or manual.

    `directory` is None without a schedule. `error` and `failing_since` are set while scheduled backups fail.
    """

    is_embedded: bool = False
    directory: str | None = None
    age: timedelta | None = None
    error: str | None = None
    failing_since: datetime | None = None

    @property
    def state(self) -> BackupState:
        if self.error is not None:
            return BackupState.FAILING
        if not self.is_embedded and self.directory is None:
            return BackupState.EXTERNAL
        if self.age is None:
            return BackupState.NONE
        return BackupState.RECENT if self.age < OVERDUE else BackupState.OVERDUE

    @property
    def monitored_age(self) -> float:
        """The seconds that an alert compares with `OVERDUE`. They are 0 if Relay is not expected to have a backup."""
        if self.age is None:
            return 0.0 if self.directory is None else math.inf
        return 0.0 if self.state is BackupState.EXTERNAL else self.age.total_seconds()
