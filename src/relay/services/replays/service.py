"""Start, read and cancel replays. A replay is a background job that resends past events to one endpoint."""

from uuid import UUID

from relay.domain import ids
from relay.domain.auth.credentials import Scope
from relay.domain.auth.portal import PortalQuota
from relay.domain.delivery.replay import Replay, ReplayMode, ReplaySpec
from relay.services.context import Context, command, query
from relay.services.endpoints.service import load_endpoint
from relay.services.fields import PageQuery
from relay.services.parsing import invalid_field, not_found
from relay.services.replays.models import ReplayNew, ReplayPage, ReplayShown
from relay.services.retention import warn_of_period
from relay.store.endpoints.config import NEWEST
from relay.store.jobs.history import MAX_RUNNING, TooManyJobs
from relay.store.maintenance.clock import end_of_history
from relay.store.maintenance.horizon import Horizon, read_horizon
from relay.store.replays.jobs import ReplayStore
from relay.web import paging
from relay.web.errors import ErrorCode, reject


@command(Scope.ADMIN, Scope.SUPPORT, portal=True)
async def create_replay(ctx: Context, endpoint_id: UUID, new: ReplayNew) -> ReplayShown:
    if new.until is not None and new.until <= new.since:
        raise invalid_field("until", "Must be later than `since`.")
    if new.as_listed and new.mode is not ReplayMode.FAILED:
        raise invalid_field("as_listed", "Use it only with the mode `failed`.")
    await ctx.use_portal_quota(PortalQuota.REPLAYS)
    await ctx.use_storage(new.types, changes=1)  # The job and its audit entry both keep the types.
    types = None if new.types is None else tuple(new.types)
    end = await end_of_history(ctx.deps.database, ctx.deps.runtime.now())
    # Limit both times to the range in which events can exist.
    since, until = (min(max(time, ids.EPOCH), end) for time in (new.since, new.until or end))
    spec = ReplaySpec(new.mode, since, until, types, new.dry_run, new.as_listed)
    horizon = await read_horizon(ctx.deps.database)
    try:
        replay = await ctx.deps.store(ReplayStore).create(ctx.tenant, endpoint_id, ctx.new_id(), spec, ctx.author)
    except TooManyJobs:
        detail = f"An endpoint can have at most {MAX_RUNNING} running resends. Cancel one, or wait for one to finish."
        raise reject(ErrorCode.LIMIT_REACHED, detail) from None
    if replay is None:
        raise not_found("endpoint")
    return _shown(replay, horizon)


@query(portal=True)
async def list_replays(ctx: Context, endpoint_id: UUID, params: PageQuery) -> ReplayPage:
    await load_endpoint(ctx, endpoint_id)
    paginator = paging.Paginator("replays", paging.BY_ID, (endpoint_id.hex,))
    before = NEWEST if params.cursor is None else paginator.read_cursor(params.cursor)
    rows = await ctx.deps.store(ReplayStore).list(ctx.tenant, endpoint_id, before=before, limit=params.limit + 1)
    replays, cursor = paginator.page(rows, params.limit, lambda replay: replay.id)
    horizon = await read_horizon(ctx.deps.database)
    return ReplayPage(data=[_shown(replay, horizon) for replay in replays], next_cursor=cursor)


@query(portal=True)
async def get_replay(ctx: Context, replay_id: UUID) -> ReplayShown:
    horizon = await read_horizon(ctx.deps.database)
    return _shown(await ctx.deps.store(ReplayStore).get(ctx.tenant, replay_id), horizon)


@command(Scope.ADMIN, Scope.SUPPORT, portal=True, on_full_disk=True)
async def cancel_replay(ctx: Context, replay_id: UUID) -> ReplayShown:
    horizon = await read_horizon(ctx.deps.database)
    return _shown(await ctx.deps.store(ReplayStore).cancel(ctx.tenant, replay_id, ctx.author), horizon)


def _shown(replay: Replay | None, horizon: Horizon) -> ReplayShown:
    if replay is None:
        raise not_found("replay")
    spec = replay.spec
    has_no_start = spec.mode is ReplayMode.FAILED and spec.since == ids.EPOCH  # As in `mode_fields`.
    return ReplayShown.of(replay, [] if has_no_start else warn_of_period(horizon, "events", spec.since))
