"""Inspect the database for `relay doctor`.

All queries are read-only. They work on an unmigrated database unless their docstring says otherwise.
"""

from dataclasses import dataclass
from datetime import datetime
from uuid import UUID

from relay.store.db.database import Database
from relay.store.db.migrate.baseline import table_names

MIN_POSTGRES_VERSION = 15


@dataclass(frozen=True, slots=True)
class ServerInfo:
    """The server's version, encoding and current time, and the connected role's privileges."""

    version: str
    major: int
    clock: datetime
    role: str
    may_create: bool
    encoding: str

    def encoding_warning(self) -> str | None:
        if self.encoding == "UTF8":
            return None
        return (
            f"The database's encoding is {self.encoding}, so requests with some characters can fail. "
            "Restore a backup into a database created with `ENCODING 'UTF8' TEMPLATE template0`."
        )


@dataclass(frozen=True, slots=True)
class EndpointAddress:
    """An endpoint to check for reachability. For a chat endpoint, such as Telegram, `url` identifies the chat."""

    id: UUID
    name: str
    url: str
    transport: str
    public_only: bool
    tenant: str
    is_customer: bool


@dataclass(frozen=True, slots=True)
class LockHolder:
    """A database session that holds a lock that Relay is waiting for.

    `name` is its `application_name`. For a prepared (two-phase) transaction, `pid` is 0, and `role` and `name` are
    None. `table` is None if the lock is not on a table. `began_ago` is the age of its transaction, or None if Relay's
    database role may not see the session's details. `waiting_for` is the longest wait. Both are in seconds.
    """

    pid: int
    role: str | None
    name: str | None
    table: str | None
    began_ago: float | None
    waiters: int
    waiting_for: float


class DatabaseInspector:
    """Diagnostic queries. All methods can raise `StoreUnavailable`."""

    def __init__(self, database: Database) -> None:
        self._database = database

    async def server(self) -> ServerInfo:
        (server,) = await self._database.fetch("examine_server", into=ServerInfo)
        return server

    async def unowned_tables(self) -> tuple[str, ...]:
        """Return the Relay tables that the connected role does not own."""
        rows = await self._database.fetch("foreign_tables", table_names())
        return tuple(row["name"] for row in rows)

    async def missing_privileges(self) -> tuple[str, ...]:
        """Return the privileges that the connected role lacks, such as `DELETE ON deliveries`."""
        rows = await self._database.fetch("missing_privileges", table_names())
        return tuple(row["name"] for row in rows)

    async def other_writers(self) -> tuple[str, ...]:
        """Return the roles that were granted write access to a Relay table, and are not members of its owner."""
        rows = await self._database.fetch("other_writers", table_names())
        return tuple(row["name"] for row in rows)

    async def sessions(self) -> dict[str, int]:
        """Count Relay's sessions by `application_name`."""
        rows = await self._database.fetch("sessions_by_name")
        return {row["name"]: row["sessions"] for row in rows}

    async def has_older_processes(self) -> bool:
        """Return whether a gateway or dispatcher of an earlier version is connected."""
        return bool(await self._database.fetch_value("has_older_processes"))

    async def lock_holders(self, seconds: float) -> tuple[LockHolder, ...]:
        """Return the sessions that have blocked Relay for at least `seconds`, longest wait first."""
        return tuple(await self._database.fetch("list_lock_holders", seconds, into=LockHolder))

    async def endpoints(self, limit: int) -> tuple[EndpointAddress, ...]:
        """Return up to `limit` active endpoints across all tenants. Requires a migrated database."""
        return tuple(await self._database.fetch("endpoints_to_probe", limit, into=EndpointAddress))

    async def find_endpoints(self, name: str, endpoint: UUID | None) -> tuple[EndpointAddress, ...]:
        """Find endpoints by id or name across all tenants. Requires a migrated database."""
        return tuple(await self._database.fetch("find_endpoints_to_probe", name, endpoint, into=EndpointAddress))

    async def client_certificates(self, limit: int) -> list[tuple[str, str, str]]:
        """Return the tenant, name and certificate chain of up to `limit` active endpoints that have one."""
        rows = await self._database.fetch("client_certificates", limit)
        return [(row["tenant"], row["name"], row["chain"]) for row in rows]
