"""Read and write import records, and stop the endpoints that an import finds unsafe.

An import record is the saved state of `relay admin import svix` for one copied event type, application or endpoint.
"""

from collections.abc import Mapping
from datetime import datetime
from typing import Any
from uuid import UUID

from relay.domain.auth.credentials import Scope
from relay.domain.endpoints.config import EndpointState
from relay.domain.endpoints.stops import StopCause
from relay.services.context import Context, command, query
from relay.store.svix.imports import ImportStore, Kind
from relay.web.errors import ErrorCode, reject


@query(Scope.ADMIN)
async def list_records(ctx: Context, kind: Kind, after: str, limit: int) -> list[dict[str, Any]]:
    return await ctx.deps.store(ImportStore).page(kind, ctx.tenant, after, limit)


@command()
async def save_record(
    ctx: Context, kind: Kind, key: str, changes: Mapping[str, object], created_at: datetime | None
) -> None:
    if not (key.isprintable() and await ctx.deps.store(ImportStore).save(kind, ctx.tenant, key, changes, created_at)):
        raise reject(ErrorCode.NOT_FOUND, "No item with that id or name exists.")


@command()
async def stop_endpoint(ctx: Context, endpoint_id: UUID, state: EndpointState, *, reopen: bool) -> None:
    """Pause or disable an endpoint. A recovery will not enable it, even if Relay had disabled it first.

    A disabled endpoint stays disabled, unless `reopen` allows changing it to paused.
    """
    await ctx.endpoints.set_state(ctx.tenant, endpoint_id, state, StopCause.IMPORT, reopen=reopen)
