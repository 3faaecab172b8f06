"""Delete a customer at once, and remove its data afterward in steps that any process can take."""

from __future__ import annotations

from relay.domain.auth.audit import AuditAction, AuditActor
from relay.domain.auth.tenants import TenantKind
from relay.store.auth import audit
from relay.store.db import statements
from relay.store.db.database import Database
from relay.store.db.errors import NoSuchTenant

BATCH = 500
"""The approximate number of rows that one step deletes from a table."""

SETTLE_SECONDS = 60.0
"""How long after a deletion a last step looks for rows from transactions that were already in progress."""


class CustomerDeletions:
    """Deletes customers. All methods can raise `StoreUnavailable`."""

    def __init__(self, database: Database, *, batch: int = BATCH, settle_seconds: float = SETTLE_SECONDS) -> None:
        self._database = database
        self._batch = batch
        self._settle_seconds = settle_seconds

    async def start(self, tenant: str, author: AuditActor | None = None) -> None:
        """Remove a customer with its endpoints and credentials, and queue its data. Can raise `NoSuchTenant`."""
        async with self._database.transaction() as connection:
            removed = await connection.fetchrow(statements.text("remove_customer"), tenant)
            if removed is None:
                raise NoSuchTenant
            await connection.execute(statements.text("remove_customer_endpoints"), tenant)
            await connection.execute(statements.text("revoke_customer_credentials"), tenant)
            parent, name, uid = removed
            details = {"kind": TenantKind.CUSTOMER, "uid": uid}
            await audit.append(
                connection, author, parent, AuditAction.TENANT_REMOVE, tenant, name=name, details=details
            )

    async def advance(self) -> bool:
        """Take one step of any deletion that is due. Return whether there was one."""
        async with self._database.connection() as connection:  # An idle poll needs no transaction.
            if not await connection.fetchval(statements.text("any_deletion_due")):
                return False
        async with self._database.transaction() as connection:
            tenant = await connection.fetchval(statements.text("lock_next_deletion"))
            if tenant is None:
                return False
            is_empty = await connection.fetchval(statements.text("purge_customer"), tenant, self._batch)
            await connection.execute(statements.text("schedule_deletion"), tenant, is_empty, self._settle_seconds)
        return True
