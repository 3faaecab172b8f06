"""Prevent a tenant's removal while one of its resources is being created.

The lock ensures that a removed tenant never gains a resource. Credentials do not need it because their changes are
serialized. Events do not need it because the append checks the credentials version.
"""

from __future__ import annotations

from relay.store.db import statements
from relay.store.db.database import Connection
from relay.store.db.errors import NoSuchTenant


async def hold_tenant(connection: Connection, tenant: str) -> None:
    """Block the tenant's removal until the transaction ends. Raise `NoSuchTenant` if it does not exist."""
    if await connection.fetchval(statements.text("hold_tenant"), tenant) is None:
        raise NoSuchTenant
