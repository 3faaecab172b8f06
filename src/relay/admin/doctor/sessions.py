"""Check the database's connection limit and the locks that block Relay.

Workers are counted by connections that each opens exactly once.
"""

from __future__ import annotations

from relay.admin.doctor.findings import Finding, Findings, fault, ok, warning
from relay.app.connections import check_connections, of_dispatchers, of_everything, of_gateways
from relay.process.errors import CannotRun
from relay.settings import Settings
from relay.store.db.database import Database
from relay.store.db.inspection import Examination, Holder
from relay.store.maintenance.health import Health
from relay.store.replication.barrier import NAME as BARRIER

HELD_SECONDS = 1.0
"""The shortest lock wait to report. Relay's own statements block each other for far less."""

_ONE_OF_EACH_GATEWAY = ("relay gateway wake-ups", "relay gateway checks", BARRIER)
_ONE_OF_EACH_DISPATCHER = ("relay dispatcher wake-ups", "relay dispatcher claims")


async def examine_connections(database: Database, settings: Settings) -> Findings:
    """Check that the server allows enough connections for this machine's workers and for those already connected."""
    here = of_everything(settings)
    try:
        await check_connections(database, here, settings)
    except CannotRun as few:
        return (fault("connections", str(few)),)
    names = await Examination(database).sessions()
    gateways, dispatchers = (
        max(names.get(name, 0) for name in kind) for kind in (_ONE_OF_EACH_GATEWAY, _ONE_OF_EACH_DISPATCHER)
    )
    allowed = await Health(database).connections_allowed()
    may = (gateways * of_gateways(settings) + dispatchers * of_dispatchers(settings)) // settings.workers
    there = (
        f"{gateways} gateway and {dispatchers} dispatcher workers are connected and may open {may} connections "
        "with this shell's RELAY_DATABASE_POOL"
    )
    if may > allowed.connections:
        bound = f"the database allows only {allowed.connections}. Raise its {allowed.limit}."
        return (warning("connections", f"{there}; {bound}"),)
    ours = f"Enough for the {here} connections of a gateway and a dispatcher with this shell's RELAY_WORKERS"
    return (ok("connections", f"{ours}; {there}" if may else f"{ours}; no workers are connected"),)


async def examine_locks(database: Database, *, held_seconds: float = HELD_SECONDS) -> Findings:
    """Report the sessions that hold locks for which Relay's statements are waiting."""
    holders = await Examination(database).holders(held_seconds)
    return tuple(_held(holder) for holder in holders)


def _held(holder: Holder) -> Finding:
    who = f"Process {holder.pid} of user {holder.role or 'unknown'}" if holder.pid else "A prepared transaction"
    name = f" ({holder.name})" if holder.name else ""
    began = "" if holder.began_ago is None else f" in a transaction that began {holder.began_ago:.0f} s ago"
    waiting = f"It has blocked {holder.waiters} of Relay's statements for {holder.waiting_for:.0f} s"
    end = (
        f"Wait for it to finish, or run `select pg_terminate_backend({holder.pid})`"
        if holder.pid
        else "See pg_prepared_xacts"
    )
    return warning("locks", f"{who}{name} holds a lock on {holder.table or 'a row'}{began}. {waiting}. {end}.")
