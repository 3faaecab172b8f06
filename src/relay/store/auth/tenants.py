"""Lock a tenant so that it cannot be removed while one of its resources is being created.

Credential changes do not need this lock because they are serialized. Appending an event does not need it either,
because the append checks the credentials version.
"""

from __future__ import annotations

from relay.store.db import statements
from relay.store.db.database import Connection
from relay.store.db.errors import NoSuchTenant


async def hold_tenant(connection: Connection, tenant: str) -> None:
    """Block the tenant's removal until the transaction ends. Raise `NoSuchTenant` if it does not exist."""
    if await connection.fetchval(statements.text("hold_tenant"), tenant) is None:
        raise NoSuchTenant
