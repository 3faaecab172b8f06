"""A quorum barrier for tests that do not use replication."""

from __future__ import annotations

from relay.domain.telemetry.events import Happening
from relay.store.db.database import Database
from relay.store.replication.barrier import Barrier
from tests.support.world import real_ambient


def barrier_of_one(database: Database) -> Barrier:
    """Return a barrier with a quorum of one, which never waits."""
    return Barrier(database, quorum=1, seconds=0.25, ambient=real_ambient(), emit=_unheard)


def _unheard(_: Happening) -> None:
    """Discard the event."""
