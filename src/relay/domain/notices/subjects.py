"""The present state of everything that a notice can be about."""

from __future__ import annotations

from dataclasses import dataclass
from datetime import datetime
from uuid import UUID

from relay.domain.auth.vendor_sources import Rejected, SignedRejected
from relay.domain.backups import BackupStatus
from relay.domain.disk import DiskStatus
from relay.domain.notices.handlers import Routing
from relay.domain.notices.rejections import FailingProducer, KeptMismatches
from relay.domain.snapshots import OldSnapshot
from relay.domain.telemetry.maintenance import BacklogLimited

MAX_COUNTED = 100_000
"""A notice's counts stop here."""


@dataclass(frozen=True, slots=True)
class Affected:
    """The numbers of events that wait to be delivered, and of dead letters.

    `retries_until` is about when the oldest failing event gets its last attempt, if it never has to wait.
    `expires_at` is when it reaches the endpoint's maximum age.
    """

    waiting: int = 0
    dead: int = 0
    retries_until: datetime | None = None
    expires_at: datetime | None = None


@dataclass(frozen=True, slots=True)
class Failure:
    """A failed delivery's event type, and the code of its latest error. It `is_permanent` if it got no retry."""

    event_type: str | None = None
    error: str | None = None
    is_permanent: bool = False


@dataclass(frozen=True, slots=True)
class DeadLetters:
    """The times of the oldest and the newest of some dead letters, and the newest one's failure."""

    first_at: datetime
    last_at: datetime
    failure: Failure | None = None


@dataclass(frozen=True, slots=True)
class FailingEvent:
    """An endpoint's oldest delivery that is being retried. The newest such delivery first failed at `grew_at`."""

    receipt_id: UUID
    since: datetime
    last_tried_at: datetime
    grew_at: datetime | None = None
    failure: Failure | None = None


@dataclass(frozen=True, slots=True)
class Backlog:
    """Deliveries that wait for their turn. It `is_growing` if more arrive than leave, or if none leave.

    `blocked_by` is the limit that last blocked the endpoint. A large backlog at one of Relay's limits is `measured`.
    It `has_only_retries` if it is just a few failed events that wait for the circuit breaker.
    """

    since: datetime
    is_growing: bool
    blocked_by: str | None = None
    measured: BacklogLimited | None = None
    has_only_retries: bool = False

    @property
    def limit(self) -> str | None:
        return self.measured.limit if self.measured else self.blocked_by


@dataclass(frozen=True, slots=True)
class WatchedEndpoint:
    """An endpoint as one tenant sees it. `customer` names its tenant if that is a customer.

    `can_fix` is false if its failure is for another tenant to fix. `disabled_at` is set only if Relay disabled it.
    `last_failed_at` is set only if it is active, and has failed since it last succeeded or was resumed. With
    `fails_only_retries`, those failures are all retries of events that had failed before. With
    `fails_one_new_event`, one other event is among them. It `misses_events` if some wait,
    or if it skips them. `blocked_since` is the time of a dead letter that blocks later events.
    `user_disabled_until` is the last time at which it skipped events because a user had disabled it.
    """

    id: UUID
    name: str
    tenant: str = ""
    customer: str | None = None
    url: str = ""
    description: str | None = None
    customer_uid: str | None = None
    can_fix: bool = True
    is_active: bool = True
    is_ok: bool = False
    failing_since: datetime | None = None
    last_failed_at: datetime | None = None
    last_error: str | None = None
    fails_only_retries: bool = False
    fails_one_new_event: bool = False
    misses_events: bool = False
    blocked_since: datetime | None = None
    disabled_at: datetime | None = None
    user_disabled_until: datetime | None = None
    dead_letters: DeadLetters | None = None
    failing_event: FailingEvent | None = None
    backlog: Backlog | None = None


@dataclass(frozen=True, slots=True)
class WatchedSource:
    """A vendor source. `accepted_at` is the time of its last event or duplicate.

    `rejection` explains the last of the `rejected` requests, and is None if its cause is known to be fixed. It
    `is_overdue` if it has never had an event, or none for as long as its last ten took. Since its last event, it has
    kept `unsigned_events`, which are unsigned requests with an event ID.
    """

    id: UUID
    name: str
    created_at: datetime
    tenant: str = ""
    customer: str | None = None
    customer_uid: str | None = None
    accepted_at: datetime | None = None
    expect_every_seconds: int | None = None
    rejected: Rejected | None = None
    rejection: str | None = None
    has_kept_requests: bool = False
    rejection_cause: str | None = None
    mismatches: KeptMismatches | None = None
    signed: SignedRejected | None = None
    is_overdue: bool = False
    provider: str | None = None
    routing: Routing | None = None
    unsigned_events: int = 0


@dataclass(frozen=True, slots=True)
class WatchedTenant:
    """A tenant, with the endpoints and sources that may have a problem or had one reported."""

    id: str
    endpoints: tuple[WatchedEndpoint, ...] = ()
    sources: tuple[WatchedSource, ...] = ()
    unrouted: DeadLetters | None = None
    producers: tuple[FailingProducer, ...] = ()
    unrouted_types: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class Installation:
    """The operator's concerns. `disk` is None in a process that cannot see the embedded database's volume."""

    disk: DiskStatus | None
    backups: BackupStatus
    snapshot: OldSnapshot | None = None


Subject = WatchedEndpoint | WatchedSource | WatchedTenant | Installation
