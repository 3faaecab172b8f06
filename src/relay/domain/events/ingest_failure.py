"""Server-side reasons for not accepting an event.

Each value is also the error code in the 5xx response, so that metric labels match the errors that senders receive.
Client errors are in `RejectReason`.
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
