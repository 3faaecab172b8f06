"""The console's dependencies, which the application wiring provides."""

from collections.abc import Awaitable, Callable
from dataclasses import dataclass, field

from relay.domain.runtime import Runtime
from relay.extras.console.oidc import IdentityProvider
from relay.services.deps import ServiceDeps
from relay.store.auth.sessions import Sessions
from relay.store.receipts.statuses import EventStatuses
from relay.store.replication.quorum import ReplicationStatus


@dataclass(frozen=True, slots=True)
class BulkLimits:
    """Size limits for a bulk re-drive or discard."""

    max_counted: int = 2_500
    """Maximum number of dead letters to count. If more match, the page shows this number with a plus sign."""
    max_groups: int = 50
    """Maximum number of rows in the confirmation page's summary of dead letters by endpoint and reason."""


@dataclass(frozen=True, slots=True)
class ConsoleDeps:
    """The services and settings that the console's pages use."""

    services: ServiceDeps
    sessions: Sessions
    statuses: EventStatuses
    runtime: Runtime
    read_replication_status: Callable[[], Awaitable[ReplicationStatus]]
    """Returns the primary database's replication status, or raises `StoreUnavailable`."""
    quorum: int
    """The number of database servers that must store each event."""
    is_draining: Callable[[], bool]
    """Returns true once the process is shutting down, which ends all event streams."""
    version: str
    identity_provider: IdentityProvider | None = None
    bulk: BulkLimits = field(default_factory=BulkLimits)
