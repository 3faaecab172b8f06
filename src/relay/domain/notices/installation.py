"""Find the problems that only an operator can fix: the disk, backups, standbys and old snapshots.

A "snapshot" is a database transaction that has been open for so long that it slows Relay.
"""

from collections.abc import Iterator
from dataclasses import replace
from datetime import timedelta

from relay.domain.backups import BackupState
from relay.domain.disk import DiskState, DiskStatus
from relay.domain.notices.changes import Finding, Memory, Problem
from relay.domain.notices.notice import Kind
from relay.domain.notices.problems import Observer, Topic
from relay.domain.notices.subjects import Installation

BACKUP_TIME = timedelta(hours=1)
"""The delay of a notice about an overdue backup. It gives Relay time to make one after being stopped for days."""

REDUNDANCY_TIME = timedelta(minutes=2)
"""The delay of a notice about a missing standby. A restart or a switchover takes less."""
REDUNDANCY_REMINDER_TIME = timedelta(days=7)
"""Its reminders stop after this long, because an operator may run without a spare on purpose."""

DISK_MARGIN = 0.8
"""Low disk space has ended once this share of the available space would be enough."""


def has_operator_problem(memory: Memory) -> bool:
    return not memory.unfinished().isdisjoint((Topic.DISK, Topic.BACKUP, Topic.SNAPSHOT, Topic.REDUNDANCY))


def needs_operator(installation: Installation) -> bool:
    has_space = installation.disk is None or installation.disk.state is DiskState.OK
    is_protected = installation.backups.problem_since is None and not installation.redundancy.is_lost
    return not has_space or not is_protected or installation.snapshot is not None


def check_installation(observer: Observer, installation: Installation) -> Iterator[Finding]:
    disk = Finding(Topic.DISK, installation, Kind.DISK_RECOVERED)
    yield disk if installation.disk is None else _check_disk(observer, disk, installation.disk)

    backups = installation.backups
    finding = Finding(Topic.BACKUP, installation, Kind.BACKUP_RECOVERED, is_over=backups.problem_since is None)
    since = backups.failing_since if observer.is_customer else backups.problem_since
    if since:
        cause = None if observer.is_customer else backups.state.value
        problem = Problem(Kind.BACKUP_FAILING, since, grew_at=observer.now, cause=cause)
        if backups.state is BackupState.OVERDUE:
            problem = replace(problem, delay=BACKUP_TIME, needs_confirmation=True)
        finding = replace(finding, problem=problem)
    yield finding

    snapshot = installation.snapshot
    finding = Finding(Topic.SNAPSHOT, installation, Kind.OLD_SNAPSHOT_ENDED, is_over=snapshot is None)
    if snapshot is not None and snapshot.is_lasting and not observer.is_customer:
        finding = replace(finding, problem=Problem(Kind.OLD_SNAPSHOT, observer.now, grew_at=observer.now))
    yield finding

    yield _check_redundancy(observer, installation)


def _check_redundancy(observer: Observer, installation: Installation) -> Finding:
    redundancy = installation.redundancy
    finding = Finding(Topic.REDUNDANCY, installation, Kind.REDUNDANCY_RESTORED, is_over=not redundancy.is_lost)
    if finding.is_over or observer.is_customer:
        return finding
    report = observer.memory.open_report(finding.key)
    since = report.since if report and report.since else observer.now
    grew_at = observer.now if observer.now < since + REDUNDANCY_REMINDER_TIME else None
    problem = Problem(Kind.REDUNDANCY_LOST, observer.now, REDUNDANCY_TIME, needs_confirmation=True)
    return replace(finding, problem=replace(problem, grew_at=grew_at, cause=redundancy.cause))


def _check_disk(observer: Observer, finding: Finding, disk: DiskStatus) -> Finding:
    if disk.state is DiskState.OK:
        # The problem is over only if the disk would still be OK with less space and fewer days left.
        margin_bytes = int(disk.space.available * (1 - DISK_MARGIN))
        space = replace(disk.space, free=disk.space.free - margin_bytes)
        days_left = None if disk.days_left is None else disk.days_left * DISK_MARGIN
        with_margin = DiskStatus(space, days_left)
        return replace(finding, is_over=with_margin.state is DiskState.OK)
    kind = Kind.DISK_FULL if disk.state is DiskState.FULL else Kind.DISK_LOW
    report = observer.memory.open_report(finding.key)
    is_worse = report is not None and (report.kind, kind) == (Kind.DISK_LOW, Kind.DISK_FULL)
    return replace(finding, problem=Problem(kind, observer.now, is_worse=is_worse, grew_at=observer.now))
