"""Change API keys, sources and tenants, and make sure that the caller's own credential is still valid.

All credentials share one version number, which is used for optimistic locking. Within a process, each change also
holds a lock while it runs. An apply is a run of `relay apply`, which makes many changes in one transaction.
"""

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import asynccontextmanager
from uuid import UUID

from relay.domain.auth.credentials import Scope
from relay.services.context import Context
from relay.services.parsing import invalid_field
from relay.store.auth.credentials import AdminKeyRequired, LastAdminKey, OperatorKeyProtected, TenantInUse
from relay.store.auth.versions import ApplyInProgress, CredentialsChanged
from relay.store.db.errors import NoSuchTenant
from relay.store.sources.sources import OperatorRequired
from relay.web.errors import ErrorCode, Problem, ProblemError, reject

# Maximum number of times that a change is attempted when other processes change credentials first.
_MAX_ATTEMPTS = 10

FIRST_KEY = Problem(
    ErrorCode.FIRST_KEY,
    "No credentials exist yet. First create a key with the admin or operator scope: `relay keys create --scope admin`.",
)
_BUSY = Problem(ErrorCode.OVERLOADED, "Too many credential changes are in progress. Try again shortly.")
_STALE = Problem(
    ErrorCode.PRECONDITION_FAILED,
    "Nothing was changed, because the source got a new secret after you opened this page. Reload the page.",
)


async def apply_change[T](ctx: Context, change: Callable[[int], Awaitable[T]], *, takes_turn: bool = True) -> T:
    """Run `change`, which modifies keys, sources or tenants, and convert its errors to `ProblemError`.

    `change` receives the current version of the credentials, for optimistic locking. On a conflict, the caller's
    credential is checked again and `change` is retried. Changes in one process run one at a time, except
    for a long one, which sets `takes_turn` to False.
    """
    try:
        if ctx.client.is_apply_step:
            return await change(ctx.caller.version)  # The apply checks the caller's credential when it commits.
        if takes_turn:
            return await _with_lock(ctx, change)
        return await _with_retries(ctx, change)
    except AdminKeyRequired:
        raise ProblemError(FIRST_KEY) from None
    except LastAdminKey:
        detail = "This is the last key that can manage its tenant. First create another admin or operator key."
        raise reject(ErrorCode.LAST_KEY, detail) from None
    except OperatorKeyProtected:
        detail = "Only an operator can revoke an operator's key."
        raise reject(ErrorCode.SCOPE_MISSING, detail, scope=str(Scope.OPERATOR)) from None
    except OperatorRequired:
        detail = (
            "Only an operator can set `certificate_subject` when there are several tenants, because each "
            "subject must be unique across all tenants."
        )
        raise reject(ErrorCode.SCOPE_MISSING, detail, scope=str(Scope.OPERATOR)) from None
    except TenantInUse:
        detail = (
            "You cannot remove the default tenant, or a tenant that still has customers, endpoints, sources or keys."
        )
        raise reject(ErrorCode.TENANT_IN_USE, detail) from None
    except NoSuchTenant:
        raise invalid_field("tenant", "No tenant with that id exists.") from None


async def _with_lock[T](ctx: Context, change: Callable[[int], Awaitable[T]]) -> T:
    """Run `change` under the process's lock. Release the lock while waiting for an apply, so others can proceed."""
    for _ in range(_MAX_ATTEMPTS):
        try:
            async with _change_lock(ctx):
                return await _with_retries(ctx, change)
        except ApplyInProgress as error:
            await ctx.credentials.wait_for_apply(error.tenant)
    raise ProblemError(_BUSY)


@asynccontextmanager
async def _change_lock(ctx: Context) -> AsyncIterator[None]:
    lock = ctx.deps.authenticator.credential_cache.change_lock
    try:
        async with asyncio.timeout(ctx.deps.credential_turn_seconds):
            await lock.acquire()
    except TimeoutError:
        raise ProblemError(_BUSY) from None
    try:
        yield
    finally:
        lock.release()


async def apply_source_change[T](
    ctx: Context, source_id: UUID, secret_version: str | None, change: Callable[[int], Awaitable[T]]
) -> T:
    """Like `apply_change`, but reject the change if `secret_version` is given and is no longer the source's.

    A rotation between the check and the write changes the credentials' version, so the check and the write run again.
    """

    async def checked(credentials_version: int) -> T:
        if secret_version and (await ctx.sources.source(ctx.tenant, source_id)).secret_version != secret_version:
            raise ProblemError(_STALE)
        return await change(credentials_version)

    return await apply_change(ctx, checked)


async def _with_retries[T](ctx: Context, change: Callable[[int], Awaitable[T]]) -> T:
    cache = ctx.deps.authenticator.credential_cache
    version = ctx.caller.version
    for _ in range(_MAX_ATTEMPTS):
        try:
            return await change(version)
        except CredentialsChanged:
            newest = await cache.latest()
            rejection = cache.recheck(newest, ctx.caller)
            if rejection is not None:
                raise ProblemError(rejection) from None
            version = newest.version
    raise ProblemError(_BUSY)
