"""Name, schedule and rotate backups, and classify their status.

Each installation writes its own series of numbered files. The numbers give their order, so a wrong clock cannot make
rotation delete the wrong file.

An installation on a copied volume has the same series as the original, and its data does not show that it is a copy.
Each installation therefore writes a timestamped claim on the series every minute, both in its database and in the
backup directory. If the directory has a later claim than the database, two copies are running. The one that started
later leaves the files to the other, and begins a new series.
"""

import math
import re
from collections.abc import Iterable
from dataclasses import dataclass, replace
from datetime import UTC, datetime, timedelta
from enum import StrEnum

INTERVAL = timedelta(days=1)
KEPT = 7
OVERDUE = 2 * INTERVAL
ARCHIVE_DELAY = timedelta(minutes=5)
"""How long a WAL segment may wait before its archive counts as failing."""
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
    """Return the claim to write to the directory, or None if the series belongs to another copy.

    `found` is the claim that is in the directory now, and `mine` is this process's new claim.
    """
    latest = series.claimed_at
    if found is not None and (latest is None or found.at > latest):
        # Another copy wrote this claim. The copy that started first keeps the series.
        if found.started < mine.started:
            return None
        latest = found.at
    # Claims stay in order even if the clock jumps back.
    return mine if latest is None else Claim(max(mine.at, latest + timedelta.resolution), mine.started)


def next_file(series: str, newest: BackupFile | None, now: datetime) -> BackupFile:
    number = 1 if newest is None else newest.number + 1
    return BackupFile(number, now, f"relay-{series}-{number:05}-{now.astimezone(UTC):%Y%m%dT%H%M%SZ}.dump")


def parse_file(series: str, name: str) -> BackupFile | None:
    """Parse a name such as `relay-<series>-00042-20261130T090000Z.dump`. Return None if it is not in the series."""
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


@dataclass(frozen=True, slots=True)
class Inventory:
    """The backups that Relay last saw in a directory. If they go missing, `files` still lists them."""

    directory: str | None
    files: list[str]
    is_on_other_disk: bool
    missing_since: datetime | None = None


def update_inventory(known: Inventory, found: Inventory, now: datetime) -> Inventory:
    """Return the inventory to store, given the last one (`known`) and the directory's present content (`found`).

    If all known backups are gone, they are marked as missing until one returns or a full set replaces them. Files on
    the database's disk do not replace those on another disk, which is probably still unmounted.
    """
    if found.directory != known.directory or not known.files or set(known.files) & set(found.files):
        return found
    if len(found.files) >= KEPT and (found.is_on_other_disk or not known.is_on_other_disk):
        return found
    return replace(known, missing_since=known.missing_since or now)


class BackupState(StrEnum):
    """Whether backups protect the database."""

    RECENT = "recent"
    OVERDUE = "overdue"
    FAILING = "failing"
    MISSING = "missing"
    STOPPED = "stopped"
    """Relay had a schedule, and was restarted without one."""
    ARCHIVE_FAILING = "archive_failing"
    NONE = "none"
    EXTERNAL = "external"
    """Other tools may back up the database: it is external and has no schedule, or the user turned backups off."""


@dataclass(frozen=True, slots=True)
class BackupStatus:
    """An installation's backups. `age` and `last_at` are those of the last one, whether scheduled or manual.

    `directory` is None without a schedule. `error` and `failing_since` are set while scheduled backups fail.
    `is_off` means that the user chose to have no schedule. `has_wal_archive` is true only for the embedded database.
    """

    is_embedded: bool = False
    directory: str | None = None
    age: timedelta | None = None
    error: str | None = None
    failing_since: datetime | None = None
    last_at: datetime | None = None
    missing_since: datetime | None = None
    stopped_at: datetime | None = None
    is_off: bool = False
    has_wal_archive: bool = False
    archive_failing_since: datetime | None = None

    @property
    def state(self) -> BackupState:
        if self.archive_failing_since is not None and self.error is None:
            return BackupState.ARCHIVE_FAILING
        return self._daily_state()

    def _daily_state(self) -> BackupState:
        if self.error is not None:
            return BackupState.FAILING
        if self.missing_since is not None:
            return BackupState.MISSING
        if self.directory is None and self.stopped_at is not None:
            return BackupState.STOPPED
        if self.directory is None and (self.is_off or not self.is_embedded):
            return BackupState.EXTERNAL
        if self.age is None:
            return BackupState.NONE
        return BackupState.RECENT if self.age < OVERDUE else BackupState.OVERDUE

    @property
    def problem_since(self) -> datetime | None:
        """When the current problem with backups began, or None if there is none."""
        is_scheduled = self.directory is not None
        return {
            BackupState.FAILING: self.failing_since,
            BackupState.MISSING: self.missing_since,
            BackupState.STOPPED: self.stopped_at,
            BackupState.ARCHIVE_FAILING: self.archive_failing_since,
            BackupState.OVERDUE: self.last_at + OVERDUE if is_scheduled and self.last_at else None,
        }.get(self.state)

    @property
    def needs_attention(self) -> bool:
        """Whether daily backups have a problem, or the only backups are old manual ones."""
        return self.problem_since is not None or self.state is BackupState.OVERDUE

    @property
    def is_failing(self) -> bool:
        """Whether backups have a problem that their age does not show yet."""
        return self.state in {
            BackupState.FAILING,
            BackupState.MISSING,
            BackupState.STOPPED,
            BackupState.ARCHIVE_FAILING,
        }

    @property
    def monitored_age(self) -> float:
        """The age in seconds that an alert compares with `OVERDUE`, or 0 if Relay is not expected to have a backup."""
        if self.age is None:
            return 0.0 if self.directory is None else math.inf
        return 0.0 if self._daily_state() is BackupState.EXTERNAL else self.age.total_seconds()
