"""The server settings that decide how durable a commit is. Reading them needs no WAL or replication function."""

from dataclasses import dataclass

from relay.domain.quorum import parse_standby_names

FSYNC_OFF = (
    "The database server runs with fsync=off, so a 202 does not wait for the disk, and a power failure can lose "
    "accepted events. Set fsync=on."
)


@dataclass(frozen=True, slots=True)
class CommitSettings:
    """The durability settings as one session sees them.

    Attributes:
        standby_names: The value of `synchronous_standby_names`.
        level: The session's `synchronous_commit`. It is the server's own only in a `SERVER_DEFAULT` pool.
        epoch: The server's start time, for `QuorumBarrier.confirmed` at quorum 1. None without synchronous standbys.
    """

    fsync: bool
    standby_names: str
    level: str
    epoch: int | None

    @property
    def servers(self) -> int:
        return 1 + len(parse_standby_names(self.standby_names).names)

    @property
    def unused_standbys_warning(self) -> str | None:
        if not self.standby_names or self.level not in {"off", "local"}:
            return None
        return (
            f"The server has synchronous standbys ({self.standby_names}), but its synchronous_commit is {self.level}, "
            "so Relay returns 202 without waiting for them. Set synchronous_commit=on."
        )
