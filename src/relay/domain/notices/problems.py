"""Find the problems that a recipient should hear about.

One cause gives one notice. The dead letters, retries and backlog of a failing endpoint are therefore part of its
failure, and a source that rejects its requests is not also silent.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass, replace
from datetime import datetime, timedelta
from enum import StrEnum
from uuid import UUID

from relay.domain.disk import DiskState, DiskStatus
from relay.domain.notices.changes import MEMORY_TIME, Finding, Memory, Problem
from relay.domain.notices.notice import Kind
from relay.domain.notices.subjects import DeadLetters, Installation, WatchedEndpoint, WatchedSource, WatchedTenant

RECOVERY_TIME = timedelta(minutes=10)
"""The time after a widespread failure that an organization has to re-enable endpoints before they are reported."""

REMINDER_TIME = timedelta(days=1)
"""Further dead letters are reported at most this often."""

FAILING_EVENT_TIME = timedelta(hours=2)

BACKLOG_AGE = timedelta(minutes=10)
BACKLOG_WINDOW = timedelta(minutes=5)
"""A backlog of `BACKLOG_AGE` is growing if its arrivals exceed its departures within this window."""
BACKLOG_TIME = BACKLOG_WINDOW + timedelta(minutes=1)
"""It must keep growing for this long, so that the window no longer includes an outage or a pause that has ended."""

REJECTING_TIME = timedelta(minutes=1)
STRAY_TIME = timedelta(hours=1)
"""A single rejected request counts as a stray until its source has accepted nothing for this long."""

DISK_MARGIN = 0.8
"""Low disk space has ended once this share of the available space would be enough."""


class Topic(StrEnum):
    """What a finding's key starts with. The subject's ID follows."""

    ENDPOINT = "endpoint"
    DEAD_LETTERS = "dead_letters"
    FAILING_EVENT = "failing_event"
    BACKLOG = "backlog"
    REJECTING = "rejecting"
    SILENT = "silent"
    UNROUTED = "unrouted"
    DISK = "disk"
    BACKUP = "backup"

    def key(self, subject: UUID) -> str:
        return f"{self}:{subject}"


def remembered_subjects(memory: Memory) -> set[UUID]:
    """Return the endpoints and sources whose problems have yet to end."""
    return {UUID(key.partition(":")[2]) for key in memory.reports if ":" in key and memory.open_report(key)}


def has_operator_problem(memory: Memory) -> bool:
    return any(map(memory.open_report, (Topic.DISK, Topic.BACKUP)))


def needs_operator(installation: Installation) -> bool:
    has_space = installation.disk is None or installation.disk.state is DiskState.OK
    return not has_space or installation.backups.failing_since is not None


@dataclass(frozen=True, slots=True)
class Observer:
    """A recipient's view at one moment. If the recipient is an endpoint, that is `own_endpoint`.

    `held_at` is the last time of a widespread failure in its organization.
    """

    memory: Memory
    delay: timedelta
    held_at: datetime
    now: datetime
    is_customer: bool = False
    own_endpoint: UUID | None = None

    def check_tenant(self, tenant: WatchedTenant) -> Iterator[Finding]:
        for endpoint in tenant.endpoints:
            if endpoint.id != self.own_endpoint:
                yield self._check_endpoint(endpoint)
                yield from self._check_deliveries(endpoint)
        for source in tenant.sources:
            yield from self._check_source(source)
        unrouted = Finding(Topic.UNROUTED, tenant, Kind.UNROUTED_EVENTS_CLEARED)
        yield from self._check_dead_letters(unrouted, Kind.UNROUTED_EVENTS, tenant.unrouted, self.now - MEMORY_TIME)

    def check_installation(self, installation: Installation) -> Iterator[Finding]:
        disk = Finding(Topic.DISK, installation, Kind.DISK_RECOVERED)
        yield disk if installation.disk is None else self._check_disk(disk, installation.disk)
        since = installation.backups.failing_since
        problem = None if since is None else Problem(Kind.BACKUP_FAILING, since)
        yield Finding(Topic.BACKUP, installation, Kind.BACKUP_RECOVERED, problem, is_over=problem is None)

    def _check_disk(self, finding: Finding, disk: DiskStatus) -> Finding:
        if disk.state is DiskState.OK:
            space = replace(disk.space, free=disk.space.free - int(disk.space.available * (1 - DISK_MARGIN)))
            with_margin = DiskStatus(space, disk.days_left and disk.days_left * DISK_MARGIN)
            return replace(finding, is_over=with_margin.state is DiskState.OK)
        kind, report = (
            Kind.DISK_FULL if disk.state is DiskState.FULL else Kind.DISK_LOW,
            self.memory.open_report(finding.key),
        )
        is_worse = report is not None and (report.kind, kind) == (Kind.DISK_LOW, Kind.DISK_FULL)
        return replace(finding, problem=Problem(kind, self.now, is_worse=is_worse))

    def _check_endpoint(self, endpoint: WatchedEndpoint) -> Finding:
        finding = Finding(Topic.ENDPOINT.key(endpoint.id), endpoint, Kind.ENDPOINT_RECOVERED)
        failing_since, disabled_at = endpoint.failing_since, endpoint.disabled_at
        if disabled_at is not None:
            if self._is_held(endpoint, disabled_at) and self.now < self.held_at + RECOVERY_TIME:
                return finding
            report = self.memory.open_report(finding.key)
            since, is_worse = (
                min(failing_since or disabled_at, disabled_at),
                bool(report and report.latest != disabled_at),
            )
            return replace(
                finding, problem=Problem(Kind.ENDPOINT_DISABLED, since, latest=disabled_at, is_worse=is_worse)
            )
        if failing_since is None:
            return replace(finding, is_over=endpoint.is_ok)
        # After a widespread failure, a working endpoint still counts as failing until its next attempt.
        has_failed_again = endpoint.last_failed_at is not None and not self._is_held(endpoint, endpoint.last_failed_at)
        if endpoint.can_fix and has_failed_again and not endpoint.fails_one_event:
            return replace(finding, problem=Problem(Kind.ENDPOINT_FAILING, failing_since, self.delay))
        return finding

    def _is_held(self, endpoint: WatchedEndpoint, failed_at: datetime) -> bool:
        """Return whether a widespread failure covers this one. Its notice is only about customers."""
        return endpoint.customer is not None and failed_at <= self.held_at

    def _check_deliveries(self, endpoint: WatchedEndpoint) -> Iterator[Finding]:
        """Find the problems of an endpoint that works for most events."""
        explained_until = self._explained_until(endpoint)
        letters = Finding(Topic.DEAD_LETTERS.key(endpoint.id), endpoint, Kind.DEAD_LETTERS_CLEARED)
        yield from self._check_dead_letters(letters, Kind.DEAD_LETTERS, endpoint.dead_letters, explained_until)

        retried = Finding(Topic.FAILING_EVENT.key(endpoint.id), endpoint, Kind.EVENT_FAILING_ENDED)
        event, report = endpoint.failing_event, self.memory.open_report(retried.key)
        if event is not None and self.now >= event.since + FAILING_EVENT_TIME:
            problem = Problem(Kind.EVENT_FAILING, event.since, self.delay)
            yield replace(retried, problem=problem) if event.last_tried_at > explained_until else retried
        elif self.memory.open_report(letters.key) or not (
            report and endpoint.dead_letters and endpoint.dead_letters.last_at > max(report.sent_at, explained_until)
        ):  # Otherwise the notice about its dead letter is the follow-up.
            yield replace(retried, is_over=True)

        backlog = endpoint.backlog
        waiting = Finding(Topic.BACKLOG.key(endpoint.id), endpoint, Kind.BACKLOG_CLEARED, is_over=backlog is None)
        if backlog is not None and backlog.is_growing and self.now > explained_until:
            delay = max(BACKLOG_TIME, self.delay - BACKLOG_AGE)
            waiting = replace(
                waiting, problem=Problem(Kind.BACKLOG_GROWING, backlog.since, delay, needs_confirmation=True)
            )
        yield waiting

    def _explained_until(self, endpoint: WatchedEndpoint) -> datetime:
        """Return the time up to which an endpoint's trouble is part of a failure, or follows from a user's action."""
        key = Topic.ENDPOINT.key(endpoint.id)
        # A resumed endpoint is not reported as failing until its next attempt, which may never come.
        is_known = endpoint.last_failed_at is not None or self.memory.open_report(key) is not None
        if not endpoint.is_active or (endpoint.failing_since is not None and is_known and not endpoint.fails_one_event):
            return self.now + MEMORY_TIME
        times = [self.now - MEMORY_TIME]
        if endpoint.customer is not None:
            times.append(self.held_at)
        if report := self.memory.reports.get(key):
            times.append(report.ended_at or report.sent_at + REMINDER_TIME)
        return max(times)

    def _check_dead_letters(
        self, finding: Finding, kind: Kind, letters: DeadLetters | None, explained_until: datetime
    ) -> Iterator[Finding]:
        if letters is None:
            yield replace(finding, is_over=True)
        elif letters.last_at > explained_until:
            report = self.memory.open_report(finding.key)
            is_worse = bool(report and letters.last_at > report.sent_at and self.now >= report.sent_at + REMINDER_TIME)
            problem = Problem(kind, letters.first_at, self.delay, latest=letters.last_at, is_worse=is_worse)
            yield replace(finding, problem=problem)
        elif (
            letters.last_at > self.now - MEMORY_TIME
        ):  # Older ones are forgotten, so that their expiry is no good news.
            yield finding

    def _check_source(self, source: WatchedSource) -> Iterator[Finding]:
        accepted_at, rejected = source.accepted_at, source.rejected
        quiet_since = accepted_at or source.created_at
        rejecting = Finding(Topic.REJECTING.key(source.id), source, Kind.SOURCE_ACCEPTING)
        if rejected is None or rejected.until < quiet_since:
            rejecting = replace(rejecting, is_over=True)
        elif source.rejection is not None and rejected.until > self.now - MEMORY_TIME:
            # Gateways count in batches, so a series can include an accepted request. Only its last one is certain.
            is_series = rejected.count > 1 and rejected.since > quiet_since
            if is_series or accepted_at is None or self.now >= accepted_at + STRAY_TIME:
                since = rejected.since if is_series else rejected.until
                delay = self.delay if self.is_customer else min(self.delay, REJECTING_TIME)
                rejecting = replace(rejecting, problem=Problem(Kind.SOURCE_REJECTING, since, delay))
        yield rejecting

        if source.expect_every_seconds is not None:
            silent = Finding(Topic.SILENT.key(source.id), source, Kind.SOURCE_RESUMED)
            report, limit = self.memory.open_report(silent.key), timedelta(seconds=source.expect_every_seconds)
            if self.now < quiet_since + limit:
                yield replace(silent, is_over=bool(report and report.since and quiet_since > report.since))
            else:
                yield silent if rejecting.problem else replace(silent, problem=Problem(Kind.SOURCE_SILENT, quiet_since))
