"""The console's dependencies, which the application wiring provides."""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from dataclasses import dataclass, field

from relay.domain.runtime import Runtime
from relay.services.deps import ServiceDeps
from relay.store.auth.sessions import Sessions
from relay.store.auth.signed_requests import SignedRequests
from relay.store.journal.tail import JournalTail
from relay.store.replication.quorum import ReplicationStatus


@dataclass(frozen=True, slots=True)
class BulkLimits:
    """Size limits for a bulk re-drive or discard."""

    step: int = 500
    """Dead letters re-driven or discarded per batch. A batch takes well under a second, so the page shows steady
    progress.
    """
    max_counted: int = 2_500
    """Maximum number of dead letters counted at a time. Above this limit, the page reports only that there are more."""
    max_groups: int = 50
    """Maximum number of rows in the confirmation page's summary of dead letters by endpoint and reason."""


@dataclass(frozen=True, slots=True)
class ConsoleDeps:
    """Everything that the pages depend on.

    Streams end once `is_draining` returns true. `sight` reads the primary's replication status and raises
    `StoreUnavailable`. `quorum` is the required number of journal copies.
    """

    services: ServiceDeps
    sessions: Sessions
    requests: SignedRequests
    tail: JournalTail
    runtime: Runtime
    sight: Callable[[], Awaitable[ReplicationStatus]]
    quorum: int
    is_draining: Callable[[], bool]
    version: str
    bulk: BulkLimits = field(default_factory=BulkLimits)
