"""Read the replays of an organization's customers, which Svix calls background tasks."""

from collections.abc import Sequence
from uuid import UUID

from relay.domain.delivery.replay import Replay
from relay.services.auth.tenants import require_manager
from relay.services.context import Context, query
from relay.store.replays.jobs import ReplayFilter, ReplayStore


@query()
async def list_tasks(ctx: Context, wanted: ReplayFilter, *, ascending: bool, limit: int) -> Sequence[Replay]:
    require_manager(ctx)
    return await ctx.deps.store(ReplayStore).of_customers(ctx.tenant, wanted, ascending=ascending, limit=limit)


@query(portal=True)
async def find_task(ctx: Context, task_id: UUID) -> Replay | None:
    """Find a replay of one of the organization's customers. A portal session finds only those of its own customer."""
    if not ctx.is_organization:
        return await ctx.deps.store(ReplayStore).get(ctx.tenant, task_id)
    found = await ctx.deps.store(ReplayStore).of_customers(
        ctx.tenant, ReplayFilter(lowest=task_id, highest=task_id), ascending=True, limit=1
    )
    return found[0] if found else None
