"""A quorum barrier for tests that do not use replication."""

from relay.domain.telemetry.events import TelemetryEvent
from relay.store.db.database import Database
from relay.store.replication.barrier import QuorumBarrier
from tests.support.runtime import real_runtime


def single_node_barrier(database: Database) -> QuorumBarrier:
    """Return a barrier with a quorum of one, which never waits."""
    return QuorumBarrier(database, quorum=1, seconds=0.25, runtime=real_runtime(), emit=_ignore)


def _ignore(_: TelemetryEvent) -> None:
    """Discard the event."""
