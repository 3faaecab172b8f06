"""Check the database's connection limit, and find sessions that block or slow Relay."""

from relay.app.connections import check_connections, dispatcher_connections, gateway_connections, total_connections
from relay.app.installation import one_line
from relay.operations.doctor.findings import NOT_CHECKED, Finding, Findings, failure, ok, warning
from relay.process.errors import CannotRun
from relay.settings import Settings
from relay.store.db.database import Database
from relay.store.db.errors import StoreUnavailable
from relay.store.db.inspection import DatabaseInspector, LockHolder
from relay.store.db.snapshots import SnapshotStore
from relay.store.maintenance.health import HealthStore
from relay.store.replication.barrier import APPLICATION_NAME as BARRIER
from relay.wording.snapshots import describe_snapshot

MIN_LOCK_WAIT_SECONDS = 1.0
"""The shortest lock wait to report. Waits during normal operation are much shorter."""

# The `application_name` of each worker's dedicated connections. `BARRIER` is the one that waits for standbys.
_GATEWAY_SESSION_NAMES = ("relay gateway wake-ups", "relay gateway checks", BARRIER)
_DISPATCHER_SESSION_NAMES = ("relay dispatcher wake-ups", "relay dispatcher claims")


async def diagnose_connections(database: Database, settings: Settings) -> Findings:
    """Check that the database allows enough connections for both the configured workers and the running workers."""
    needed = total_connections(settings)
    try:
        await check_connections(database, needed, settings)
    except CannotRun as error:
        return (failure("connections", str(error)),)
    sessions_by_name = await DatabaseInspector(database).sessions()
    # A worker opens at most one connection with each of these names, so the highest count is the number of workers.
    gateways = max(sessions_by_name.get(name, 0) for name in _GATEWAY_SESSION_NAMES)
    dispatchers = max(sessions_by_name.get(name, 0) for name in _DISPATCHER_SESSION_NAMES)
    allowed = await HealthStore(database).connections_allowed()
    # These functions count the connections of all of a service's workers, so divide to get one worker's share.
    undivided = gateways * gateway_connections(settings) + dispatchers * dispatcher_connections(settings)
    possible = undivided // settings.workers
    connected = (
        f"{gateways} gateway and {dispatchers} dispatcher workers are connected and may open up to {possible} "
        "connections (based on RELAY_DATABASE_POOL)"
    )
    if possible > allowed.connections:
        limit = f"the database allows only {allowed.connections}. Raise its {allowed.limit}."
        return (warning("connections", f"{connected}; {limit}"),)
    sufficient = (
        f"The database allows the {needed} connections that one gateway and one dispatcher need "
        "(based on RELAY_WORKERS)"
    )
    return (ok("connections", f"{sufficient}; {connected}" if possible else f"{sufficient}; no workers are connected"),)


async def diagnose_locks(database: Database, *, held_seconds: float = MIN_LOCK_WAIT_SECONDS) -> Findings:
    """Report the sessions that hold locks for which Relay's statements are waiting."""
    holders = await DatabaseInspector(database).lock_holders(held_seconds)
    return tuple(_lock_finding(holder) for holder in holders)


async def diagnose_snapshots(database: Database) -> Findings:
    """Warn about an old database snapshot that slows Relay down."""
    try:
        snapshot = await SnapshotStore(database).slowing()
    except StoreUnavailable as error:
        return (warning("snapshots", f"{NOT_CHECKED}. {one_line(error)}"),)
    return () if snapshot is None else (warning("snapshots", describe_snapshot(snapshot)),)


def _lock_finding(holder: LockHolder) -> Finding:
    who = f"Process {holder.pid} of user {holder.role or 'unknown'}" if holder.pid else "A prepared transaction"
    name = f" ({holder.name})" if holder.name else ""
    began = "" if holder.began_ago is None else f" in a transaction that began {holder.began_ago:.0f} s ago"
    waiting = f"It has blocked {holder.waiters} of Relay's statements for {holder.waiting_for:.0f} s"
    remedy = (
        f"Wait for it to finish, or run `select pg_terminate_backend({holder.pid})`"
        if holder.pid
        else "See pg_prepared_xacts"
    )
    return warning("locks", f"{who}{name} holds a lock on {holder.table or 'a row'}{began}. {waiting}. {remedy}.")
