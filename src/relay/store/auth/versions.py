"""Order the changes to tenants, sources and API keys with the credentials version.

The credentials version is a counter in the `versions` row. It tells gateways that their cached credentials are
outdated. An ordinary change increments it first, which locks that row. In this module, `seen_version` is the version
that the caller was authenticated against.

An apply (`relay apply`) makes many changes in one shared transaction, and locks that row last. It therefore excludes
its tenant's other changes with an advisory lock. Before it commits, it checks that the credentials have not changed.
"""

from collections.abc import Collection, Iterable

import asyncpg

from relay.store.db.calls import Connection, Queryable, execute_many, on
from relay.store.db.database import set_lock_timeout
from relay.store.db.shared_transaction import bump_version, current_shared


class CredentialsChanged(Exception):
    """The credentials changed after the caller was authenticated. Authenticate the caller again."""


class ApplyInProgress(Exception):
    """An apply is changing the tenant. Wait for it without holding a lock, and try again."""

    def __init__(self, tenant: str) -> None:
        super().__init__(tenant)
        self.tenant = tenant


async def exclude_applies(connection: Queryable, tenant: str, seen_version: int | None) -> None:
    """Keep applies out of the tenant until the transaction ends. Call this before taking any other lock.

    Without a `seen_version`, wait for a running apply to end. With one, raise `ApplyInProgress` instead. Such a caller
    blocks its process's other credential changes, so it must not wait.
    """
    if seen_version is None:
        await on(connection).execute("wait_for_apply", tenant)
    elif not await on(connection).fetch_value("try_exclude_applies", tenant):
        raise ApplyInProgress(tenant)


async def wait_for_applies(connection: Connection, tenants: Iterable[str]) -> None:
    """Call `exclude_applies` without a version for each tenant, in one round trip."""
    await execute_many(connection, "wait_for_apply", [(tenant,) for tenant in tenants])


async def bump_credentials(connection: Connection, seen_version: int | None) -> None:
    """Increment the version. Raise `CredentialsChanged` if `seen_version` is given and is outdated.

    A shared transaction postpones the increment until its end, and leaves the check to `require_unchanged`.
    """
    if current_shared():
        await bump_version(connection, "bump_credentials", None)
    elif await on(connection).fetch_value("bump_credentials", seen_version) is None:
        raise CredentialsChanged


async def require_unchanged(connection: Connection, seen_version: int, tenants: Collection[str] | None) -> None:
    """Raise `CredentialsChanged` if these tenants' credentials have changed since `seen_version`.

    The check runs now, and again at the shared transaction's end. If `tenants` is None, it covers all tenants. Call
    this before the transaction's first change.
    """

    async def check() -> None:
        if await on(connection).fetch_value("have_credentials_changed", seen_version, tenants):
            raise CredentialsChanged

    async def lock_and_check() -> None:
        # Other writers lock the `versions` row first, and may then wait for a row that this transaction has locked.
        # The timeout makes this transaction give way instead of deadlocking.
        await set_lock_timeout(connection)
        try:
            await on(connection).execute("lock_versions")
        except asyncpg.LockNotAvailableError:
            raise CredentialsChanged from None
        await connection.execute("set local lock_timeout to default")
        await check()

    await check()
    shared = current_shared()
    assert shared is not None, "only a shared transaction needs this check"
    shared.checks.append(lock_and_check)
