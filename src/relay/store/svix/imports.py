"""Store the record that `relay admin import svix` keeps for each item.

A record is a JSON object in the item's row. The database maintains `importedAt`, when Relay created the item, and
`writtenAt`, when an import last changed it. The import sets the other fields.
"""

from collections.abc import Mapping
from datetime import datetime
from typing import Any, Literal

import msgspec

from relay.store.db.database import Database

Kind = Literal["event_types", "applications", "endpoints"]

_LIST = {
    "event_types": "list_imported_event_types",
    "applications": "list_imported_applications",
    "endpoints": "list_imported_endpoints",
}
_RECORD = {
    "event_types": "record_imported_event_types",
    "applications": "record_imported_applications",
    "endpoints": "record_imported_endpoints",
}


class ImportStore:
    """Storage for import records. An item's key is its id, or the name of an event type."""

    def __init__(self, database: Database) -> None:
        self._database = database

    async def page(self, kind: Kind, tenant: str, after: str, limit: int) -> list[dict[str, Any]]:
        rows = await self._database.fetch(_LIST[kind], tenant, after, limit)
        return [msgspec.json.decode(row[0]) for row in rows]

    async def save(
        self, kind: Kind, tenant: str, key: str, changes: Mapping[str, object], created_at: datetime | None
    ) -> bool:
        """Change an item's record, and return whether the item exists. An earlier `created_at` backdates the item."""
        document = msgspec.json.encode(changes).decode()
        return bool(await self._database.fetch_value(_RECORD[kind], tenant, key, document, created_at))
