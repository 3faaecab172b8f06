"""Store the event catalog. It describes event types to people, and does not affect validation or routing."""

from __future__ import annotations

from dataclasses import dataclass

from relay.domain.auth.audit import AuditAction, AuditActor
from relay.store.auth import audit
from relay.store.auth.tenants import hold_tenant
from relay.store.db import statements
from relay.store.db.database import Connection, Database
from relay.store.db.errors import LimitReached

MAX_EVENT_TYPES = 10_000
"""Maximum number of entries in one catalog."""


class CatalogInherited(Exception):
    """The tenant is a customer, so its catalog belongs to its organization. Nothing was changed."""


@dataclass(frozen=True, slots=True)
class CatalogEntry:
    """The description of an event type. `example` is a payload as JSON text."""

    description: str
    example: bytes | None
    archived: bool


@dataclass(frozen=True, slots=True)
class EventType:
    """An event type, its catalog entry, and its schema versions in ascending order."""

    type: str
    entry: CatalogEntry
    numbers: tuple[int, ...]


class EventTypeStore:
    """Storage for event catalogs. A customer reads the catalog of its organization."""

    def __init__(self, database: Database) -> None:
        self._database = database

    async def put(self, tenant: str, event_type: str, entry: CatalogEntry, author: AuditActor) -> bool:
        """Create or replace an entry, and return whether it is new.

        Raise `CatalogInherited`, `LimitReached` or `NoSuchTenant` on failure.
        """
        async with self._database.transaction() as connection:
            await _hold_own_catalog(connection, tenant)
            values = (entry.description, entry.example, entry.archived)
            is_new: bool | None = await connection.fetchval(
                statements.text("put_event_type"), tenant, event_type, *values, MAX_EVENT_TYPES
            )
            if is_new is None:
                raise LimitReached(MAX_EVENT_TYPES)
            details = {"archived": entry.archived}
            await audit.append(
                connection, author, tenant, AuditAction.EVENT_TYPE_PUT, event_type, name=event_type, details=details
            )
        return is_new

    async def remove(self, tenant: str, event_type: str, author: AuditActor) -> bool:
        """Remove an entry, and return whether it existed. Raise `CatalogInherited` or `NoSuchTenant` on failure."""
        async with self._database.transaction() as connection:
            await _hold_own_catalog(connection, tenant)
            if await connection.fetchval(statements.text("delete_event_type"), tenant, event_type) is None:
                return False
            await audit.append(connection, author, tenant, AuditAction.EVENT_TYPE_REMOVE, event_type, name=event_type)
        return True

    async def get(self, tenant: str, event_type: str) -> EventType | None:
        found = await self._list(tenant, event_type, "", 1)
        return found[0] if found and found[0].type == event_type else None

    async def page(self, tenant: str, *, after: str, limit: int) -> list[EventType]:
        """List the event types that have a catalog entry or a schema, starting after `after`."""
        return await self._list(tenant, after, after, limit)

    async def _list(self, tenant: str, start: str, skipped: str, limit: int) -> list[EventType]:
        async with self._database.connection() as connection:
            owner = await connection.fetchval(statements.text("catalog_owner"), tenant)
            rows = await connection.fetch(statements.text("list_event_types"), tenant, owner, start, skipped, limit)
        return [
            EventType(name, CatalogEntry(description, example, archived), tuple(versions))
            for name, description, example, archived, versions in rows
        ]


async def _hold_own_catalog(connection: Connection, tenant: str) -> None:
    await hold_tenant(connection, tenant)
    if await connection.fetchval(statements.text("catalog_owner"), tenant) != tenant:
        raise CatalogInherited
