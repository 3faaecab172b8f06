"""Refuse to migrate while a process older than the previous release is connected.

A live upgrade spans one release. This check runs before the first pending migration, on the schema of any release, so
it reads only PostgreSQL's own views. An older process that connects later is stopped by the checks in `upgrade_gate`.

Each process announces its version: one session with a known name holds an advisory lock on its schema number.
"""

from relay.store.db.calls import Connection
from relay.store.db.errors import NotMigrated
from relay.store.db.upgrade_gate import ANNOUNCING_SESSIONS, PREVIOUS_RELEASE, PREVIOUS_SCHEMA, SCHEMA_LOCK

# Read the names before the locks, because a session gets its name after its lock. Other sessions' names prove nothing,
# because a pooler keeps its sessions after their process has stopped.
_ANNOUNCING = "select pid from pg_stat_activity where datname = current_database() and application_name = any ($1)"
_ANNOUNCED = """
select l.pid, l.objid::integer as schema from pg_locks l join pg_database d on d.oid = l.database
where d.datname = current_database() and l.locktype = 'advisory' and l.mode = 'ShareLock'
  and l.classid = $1 and l.objsubid = 2"""


async def _connected_schemas(connection: Connection) -> dict[int, int]:
    """Return the schema number of each connected gateway and dispatcher, by PostgreSQL process."""
    announcing = await connection.fetch(_ANNOUNCING, ANNOUNCING_SESSIONS)
    # A session may have only its name, or only its lock if a pooler has renamed it.
    schemas = {row["pid"]: 0 for row in announcing}
    for row in await connection.fetch(_ANNOUNCED, SCHEMA_LOCK):
        schemas[row["pid"]] = row["schema"]
    return schemas


async def is_previous_release_connected(connection: Connection) -> bool:
    return PREVIOUS_SCHEMA in (await _connected_schemas(connection)).values()


async def reject_older_processes(connection: Connection) -> None:
    """Raise `NotMigrated` if a gateway or dispatcher of a release before the previous one is connected."""
    schemas = await _connected_schemas(connection)
    older = sorted(pid for pid, schema in schemas.items() if schema < PREVIOUS_SCHEMA)
    if older:
        raise NotMigrated(
            f"a gateway or dispatcher older than {PREVIOUS_RELEASE} is connected to this database (PostgreSQL process "
            f"{older[0]}), and this version runs only beside {PREVIOUS_RELEASE}. Nothing was changed. Stop the older "
            "gateways and dispatchers, including those that use another schema of the database, and run "
            f"`relay migrate`. To avoid downtime, upgrade them to {PREVIOUS_RELEASE} first"
        )
