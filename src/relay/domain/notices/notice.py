"""A notice, its kinds, and its form as an email."""

from enum import StrEnum
from typing import NamedTuple


class Kind(StrEnum):
    """What a notice reports. The values are public. If several notices are due, they are sent in this order."""

    TEST = "test"
    DISK_FULL = "disk_full"
    REDUNDANCY_LOST = "redundancy_lost"
    WIDESPREAD_FAILURE = "widespread_failure"
    SOURCE_REJECTING = "source_rejecting"
    PRODUCER_FAILING = "producer_failing"
    ENDPOINT_DISABLED = "endpoint_disabled"
    ENDPOINT_FAILING = "endpoint_failing"
    DEAD_LETTERS = "dead_letters"
    UNROUTED_EVENTS = "unrouted_events"
    SOURCE_SILENT = "source_silent"
    BACKLOG_GROWING = "backlog_growing"
    EVENT_FAILING = "event_failing"
    KEY_EXPIRING = "key_expiring"
    DISK_LOW = "disk_low"
    BACKUP_FAILING = "backup_failing"
    OLD_SNAPSHOT = "old_snapshot"

    EVENTS_LOST = "events_lost"
    WIDESPREAD_FAILURE_ENDED = "widespread_failure_ended"
    SOURCE_ACCEPTING = "source_accepting"
    PRODUCER_RECOVERED = "producer_recovered"
    ENDPOINT_RECOVERED = "endpoint_recovered"
    DEAD_LETTERS_CLEARED = "dead_letters_cleared"
    UNROUTED_EVENTS_CLEARED = "unrouted_events_cleared"
    SOURCE_RESUMED = "source_resumed"
    BACKLOG_CLEARED = "backlog_cleared"
    EVENT_FAILING_ENDED = "event_failing_ended"
    REDUNDANCY_RESTORED = "redundancy_restored"
    DISK_RECOVERED = "disk_recovered"
    BACKUP_RECOVERED = "backup_recovered"
    OLD_SNAPSHOT_ENDED = "old_snapshot_ended"


class Notice(NamedTuple):
    """A message for a person. The first line of `text` is its headline. A customer has no `url`."""

    kind: Kind
    text: str
    url: str | None


class Email(NamedTuple):
    """A plain-text email. `sender_name` and `subject` are safe to put in a header."""

    sender_name: str
    subject: str
    text: str


class EmailFailed(Exception):
    """The server did not accept an email. The message contains no password."""


class EmailRejected(EmailFailed):
    """The server rejected the recipient or the message with a permanent error."""


class MailServerUnavailable(EmailFailed):
    """Connecting or logging in failed, so other emails would fail too."""
