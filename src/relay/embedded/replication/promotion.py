"""Choose and promote a standby after the primary is lost.

Relay waits until the old primary is gone and every standby has replayed all the WAL it received. It then compares their
WAL positions and promotes the standby that is furthest ahead.
"""

import time
from collections.abc import Mapping
from dataclasses import dataclass

from relay.embedded.errors import StartFailed
from relay.embedded.postgres.launch import StartupProgress
from relay.embedded.query import PsqlClient

REPLAY_TIMEOUT_SECONDS = 600.0
"""How long standbys may take to replay their WAL. It usually takes seconds."""

PROMOTE_SECONDS = 60
_POLL_SECONDS = 0.1

# The timeline comes from the WAL file names, because the control file lags. The receive position is unknown after a
# restart, in which case the replay position is used.
_POSITION = """
    SELECT
        (SELECT max(left(name, 8)) FROM pg_ls_waldir() WHERE name ~ '^[0-9A-F]{24}$'),
        greatest(pg_last_wal_receive_lsn(), pg_last_wal_replay_lsn()) - '0/0'::pg_lsn,
        NOT EXISTS (SELECT FROM pg_stat_wal_receiver WHERE status = 'streaming')
            AND EXISTS (
                SELECT FROM pg_stat_activity
                WHERE backend_type = 'startup'
                AND wait_event IN ('RecoveryWalStream', 'RecoveryRetrieveRetryInterval')
            )
"""


@dataclass(frozen=True, slots=True, order=True)
class WalPosition:
    """A position in the WAL, ordered by timeline and then by byte offset."""

    timeline: int
    bytes: int

    def __str__(self) -> str:
        return f"{self.bytes >> 32:X}/{self.bytes & 0xFFFFFFFF:X} of timeline {self.timeline}"


def furthest(positions: Mapping[str, WalPosition]) -> str:
    """Return the standby that is furthest ahead, breaking ties by name."""
    return max(sorted(positions), key=positions.__getitem__)


def final_positions(clients: Mapping[str, PsqlClient], progress: StartupProgress) -> Mapping[str, WalPosition]:
    """Wait until all standbys have finished replaying WAL, and return their positions. May raise `EmbeddedError`."""
    deadline = time.monotonic() + REPLAY_TIMEOUT_SECONDS
    previous: Mapping[str, WalPosition] = {}
    while True:
        samples = {name: _sample(client) for name, client in clients.items()}
        positions = {name: position for name, (position, _) in samples.items()}
        # Require two identical polls, because a standby may not yet report WAL that has just arrived.
        if positions == previous and all(settled for _, settled in samples.values()):
            return positions
        previous = positions
        progress.raise_if_canceled()
        if time.monotonic() > deadline:
            raise StartFailed(f"{' and '.join(clients)} are still replaying WAL after {REPLAY_TIMEOUT_SECONDS:.0f} s.")
        time.sleep(_POLL_SECONDS)


def _sample(client: PsqlClient) -> tuple[WalPosition, bool]:
    """Return a standby's position, and whether it has stopped receiving WAL and has replayed all that it has."""
    ((timeline, position, settled),) = client.query(_POSITION)
    return WalPosition(int(timeline, 16), int(position)), settled == "t"


def promote(client: PsqlClient) -> None:
    """Promote a standby to primary. May raise `EmbeddedError`."""
    rows = client.query(f"SELECT pg_promote(true, {PROMOTE_SECONDS})", timeout=PROMOTE_SECONDS + 10.0)
    if rows != [["t"]]:
        raise StartFailed(f"The standby at {client.sockets} was not promoted within {PROMOTE_SECONDS} s.")
