"""Server-side reasons for not accepting an event.

Each value is the error code of a 5xx response, so metrics can be compared with what senders saw. Client errors are in
`RejectReason`.
"""

from __future__ import annotations

from enum import StrEnum


class IngestFailureReason(StrEnum):
    """The server-side reason why an event was not accepted."""

    INTERNAL = "internal"
    JOURNAL_QUORUM = "journal_quorum"
    DATABASE_UNAVAILABLE = "database_unavailable"
    OVERLOADED = "overloaded"
    DRAINING = "draining"
