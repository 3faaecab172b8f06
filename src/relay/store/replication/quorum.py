"""Read which standbys have flushed the WAL, and whether the server is configured for the quorum.

Data has reached the quorum when it is on disk on the primary and on the required number of standbys. Only standbys in
`synchronous_standby_names` count. This module reads the current state, and the `barrier` module waits for it to change.
"""

from dataclasses import dataclass
from typing import NamedTuple

import asyncpg

from relay.domain.quorum import (
    Redundancy,
    ReplicationSettings,
    SynchronousStandbys,
    parse_standby_names,
    quorum_problem,
)
from relay.store.db import statements
from relay.store.db.calls import Connection
from relay.store.db.database import Database
from relay.store.db.errors import CannotWrite, QuorumNotConfigured

Lsn = int
"""A WAL position in bytes."""

VOID_AFTER_SECONDS = 0.05
"""Minimum time after an event's commit before the gateway may cancel the event for not being replicated."""

_XID_MODULUS = 1 << 32


class XidEpoch(NamedTuple):
    """The PostgreSQL timeline and session in which transaction ids were read.

    Only ids from the same timeline and session can be compared, because PostgreSQL can reuse ids after a failover or a
    crash. Both of those end the session.
    """

    timeline: int
    session: int


@dataclass(frozen=True, slots=True)
class ReplicatedSnapshot:
    """A PostgreSQL snapshot whose committed transactions have all reached the quorum.

    `xid`, `end` and `running` are the snapshot's `xmin`, `xmax` and in-progress transactions, as 64-bit ids.
    `numbering` is the timeline and session in which those ids were read.
    """

    numbering: XidEpoch
    xid: int
    end: int = 0
    running: frozenset[int] = frozenset()

    def covers(self, numbering: XidEpoch, before_xid: int, written_by: int) -> bool:
        """Return whether a committed transaction is visible in this snapshot, and has therefore reached the quorum.

        `written_by` is the low 32 bits of the transaction's id, and its full id is below `before_xid`. `numbering` says
        where both were read.
        """
        # Assume that the full id is the highest one below `before_xid` with these low bits. A very old transaction can
        # be mistaken for a newer one, which only delays its confirmation.
        newest = before_xid - 1
        xid = newest - (newest - written_by) % _XID_MODULUS
        has_ended = xid < self.xid or (xid < self.end and xid not in self.running)
        return numbering == self.numbering and has_ended


@dataclass(frozen=True, slots=True)
class ReplicationStatus:
    """The replication state at one point in time.

    Attributes:
        lsn: The WAL position that the standbys are compared with.
        standbys: The number of listed standbys that have flushed the WAL up to `lsn`.
        streaming: The number of listed standbys that are connected.
        releasing: Like `standbys`, but only those that can release a waiting commit, because PostgreSQL now treats them
            as synchronous. With `FIRST n`, the other listed standbys are spares.
        horizon: A snapshot of the committed transactions. It is valid only if `lsn` was the primary's flush position.
        listed: The parsed `synchronous_standby_names`. Its `awaited` is the number of standbys that a commit waits for.
    """

    lsn: Lsn
    standbys: int
    streaming: int
    releasing: int
    horizon: ReplicatedSnapshot
    settings: ReplicationSettings
    listed: SynchronousStandbys

    def configuration_problem(self, quorum: int) -> str | None:
        """Return why the server's configuration cannot guarantee this quorum, or None if it can."""
        return quorum_problem(self.settings, quorum)

    def confirms(self, quorum: int) -> bool:
        """Return whether the quorum has flushed up to `lsn` and the server is configured for it."""
        standbys_needed = quorum - 1  # The primary counts toward the quorum.
        return self.standbys >= standbys_needed and self.configuration_problem(quorum) is None

    def replaces_barrier(self, quorum: int) -> bool:
        """Return whether enough standbys have flushed `lsn` to satisfy both Relay's quorum and PostgreSQL's setting.

        If so, the caller needs no barrier, which is an empty commit that waits for the standbys. PostgreSQL may be
        configured to wait for more standbys than the quorum requires. Failover relies on that setting, so Relay waits
        for those standbys too.
        """
        return self.confirms(quorum) and self.releasing >= self.listed.awaited

    def redundancy(self, quorum: int) -> Redundancy:
        usable_standbys = 0 if self.configuration_problem(quorum) else self.streaming
        return Redundancy(quorum, 1 + usable_standbys)

    def describe_missing(self, quorum: int) -> str:
        """Explain why the quorum is not confirmed."""
        return self.configuration_problem(quorum) or (
            f"{self.standbys} of the standbys ({', '.join(self.listed.names)}) have the latest writes on "
            f"disk, but RELAY_JOURNAL_QUORUM={quorum} requires {quorum - 1}: check that the standbys are "
            "running and not lagging"
        )


async def read_replication_status(
    connection: Connection, lsn: Lsn | None = None, *, check_session: bool = False
) -> ReplicationStatus:
    """Read which standbys have flushed the WAL up to `lsn`, which defaults to the primary's flush position.

    Set `check_session` to also check that this session's `synchronous_commit` setting waits for standbys. Raise
    `CannotWrite` on a standby.
    """
    row = await connection.fetchrow(statements.text("read_replication_status"), lsn, check_session)
    assert row is not None, "expected one row, got none"
    if row["target_lsn"] is None:
        raise CannotWrite("the database cannot write: it is a standby")
    return _status(row, connection.get_server_pid())


async def fetch_replication_status(database: Database) -> ReplicationStatus:
    """Read the replication state without checking the configuration. Can raise `StoreUnavailable`."""
    async with database.connection() as connection:
        return await read_replication_status(connection)


async def read_redundancy(database: Database, quorum: int) -> Redundancy:
    """Count the available servers, unless the quorum is 1. Can raise `StoreUnavailable`."""
    if quorum == 1:
        return Redundancy()
    return (await fetch_replication_status(database)).redundancy(quorum)


async def check_quorum_configuration(
    database: Database, quorum: int, *, check_session: bool = False
) -> ReplicationStatus:
    """Read the replication state. Raise `QuorumNotConfigured` if the server is not configured for this quorum."""
    async with database.connection() as connection:
        status = await read_replication_status(connection, check_session=check_session)
    problem = status.configuration_problem(quorum)
    if problem is not None:
        raise QuorumNotConfigured(problem)
    return status


def _status(row: asyncpg.Record, session: int) -> ReplicationStatus:
    settings = ReplicationSettings(
        standby_names=row["standby_names"],
        levels=tuple(row["levels"]),
        fsync=row["fsync"],
        sees_standbys=row["sees_standbys"],
    )
    listed = parse_standby_names(settings.standby_names)
    return ReplicationStatus(
        lsn=row["target_lsn"],
        # A changed standby list can reach this session before it reaches the WAL senders.
        standbys=len(set(row["standbys"]).intersection(listed.names)),
        streaming=row["streaming"],
        releasing=row["releasing"],
        horizon=_parse_snapshot(XidEpoch(row["timeline"], session), row["snapshot"]),
        settings=settings,
        listed=listed,
    )


def _parse_snapshot(numbering: XidEpoch, snapshot: str) -> ReplicatedSnapshot:
    """Parse a PostgreSQL snapshot string of the form `xmin:xmax:xip_list`."""
    xmin, xmax, xip_list = snapshot.split(":")
    running = frozenset(map(int, xip_list.split(","))) if xip_list else frozenset()
    return ReplicatedSnapshot(numbering, xid=int(xmin), end=int(xmax), running=running)
