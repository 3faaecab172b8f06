"""Work out what changing a tenant or deleting a customer puts at stake."""

from dataclasses import replace
from uuid import UUID

from relay.domain import ids
from relay.domain.auth.tenants import TenantConfig
from relay.domain.events.operational import OPERATIONAL_SOURCE
from relay.domain.transformations.script import Script
from relay.services.context import Context
from relay.services.endpoints.fates import SCRIPT_SECONDS, ScriptTrial
from relay.services.endpoints.stakes import count_undecided, read_backlogs
from relay.services.preview.proposal import Proposal
from relay.services.preview.service import preview_changes
from relay.store.auth.tenants import TenantRow
from relay.store.db.errors import StoreUnavailable
from relay.store.endpoints.config import NEWEST
from relay.store.endpoints.excluded import AffectedDeliveries
from relay.store.erasure.expiry import count_expiring
from relay.store.journal.matching import StoredEvents
from relay.transports.registry import CHAT_TRANSPORTS
from relay.web.errors import ProblemError
from relay.web.paging import MAX_LIMIT
from relay.wording import lockouts
from relay.wording.stakes import NONE, Backlog, Count, DeleteCustomer, EditTenant, Stake, at_stake

_MAX_EVENTS = 10_000
_MAX_CHATS = 100
_NEWEST_EVENTS = 100  # More than one, because tests and Relay's own events do not count.


async def change_stakes(ctx: Context, tenant: TenantRow, new: TenantConfig) -> list[Stake]:
    old = tenant.config
    is_unrestricted = old.restrict_customer_keys and not new.restrict_customer_keys and new.kind is old.kind
    edit = EditTenant(lifts_restrictions=is_unrestricted)
    seconds = await _shorter_retention(ctx, old, new)
    starts_honoring = new.svix_payload_retention and not old.svix_payload_retention
    if seconds or starts_honoring:
        found = await count_expiring(
            ctx.deps.database, tenant.id, seconds, _MAX_EVENTS, honors_messages=starts_honoring
        )
        is_exact = found.examined < _MAX_EVENTS
        skipped = Count(found.skipped, is_exact) if found.skipped else NONE
        edit = replace(edit, payloads=Count(found.payloads, is_exact), skipped=skipped, kept=Count(found.kept))
    if new.chat_transformation != old.chat_transformation:
        affected = await _count_chat_events(ctx, tenant, new.chat_transformation)
        edit = (
            replace(edit, unsent_by_script=affected)
            if new.chat_transformation
            else replace(edit, untransformed=affected)
        )
    return at_stake(edit) + await _uid_stakes(ctx, tenant, new)


async def _uid_stakes(ctx: Context, tenant: TenantRow, new: TenantConfig) -> list[Stake]:
    old_uid = tenant.config.uid
    if old_uid is None or new.uid == old_uid:
        return []
    samples = ctx.deps.store(StoredEvents).samples
    try:
        receipts = list(await samples.of_tenant(tenant.id, _NEWEST_EVENTS))
        events = await samples.describe([tenant.id], receipts)
    except StoreUnavailable:
        return [lockouts.UNCHECKED]
    since = ctx.deps.runtime.now() - lockouts.RECENT
    if any(event.received_at >= since and event.source != OPERATIONAL_SOURCE for event in events):
        return [lockouts.changing_uid(old_uid)]
    covers_the_week = len(receipts) < _NEWEST_EVENTS or ids.time_of(receipts[-1]) < since
    return [] if covers_the_week else [lockouts.UNCHECKED]


async def strictness_stakes(ctx: Context, tenant: TenantRow, new: TenantConfig) -> list[Stake]:
    """Preview strict schemas, if the change turns them on. That takes seconds, so only a question calls this."""
    if tenant.config.strict_schemas or not new.strict_schemas:
        return []
    try:
        impact = await preview_changes((await ctx.in_tenant(tenant.id)).client, Proposal(strict_schemas=True))
    except ProblemError, StoreUnavailable:
        return [lockouts.UNCHECKED]
    if impact.rejected:
        types = [part.type for part in impact.breakdown if part.type and part.rejected]
        return [lockouts.requiring_schemas(impact.rejected, types)]
    return [lockouts.UNCHECKED] if impact.coverage.gaps else []


async def _shorter_retention(ctx: Context, old: TenantConfig, new: TenantConfig) -> int | None:
    """Return the new retention, which a customer may inherit, if it is shorter."""
    if new.payload_retention_seconds == old.payload_retention_seconds:
        return None
    parent = await ctx.tenants.get(old.parent) if old.parent else None
    inherited = parent.config.payload_retention_seconds if parent else None
    before, after = old.payload_retention_seconds or inherited, new.payload_retention_seconds or inherited
    return after if after and (before is None or after < before) else None


async def _count_chat_events(ctx: Context, organization: TenantRow, code: str | None) -> Count:
    """Count the chats' waiting events that a new shared script would not send. Without one, count them all."""
    store = ctx.deps.store(AffectedDeliveries)
    chats = await store.waiting_chats(organization.id, CHAT_TRANSPORTS, _MAX_CHATS)
    old = (await ctx.deps.destinations.shared_scripts([organization.id])).get(organization.id)
    deadline = ctx.deps.runtime.monotonic() + SCRIPT_SECONDS
    total = Count(is_exact=len(chats) < _MAX_CHATS)
    for endpoint_id, customer in chats.items():
        if ctx.deps.runtime.monotonic() >= deadline:
            return replace(total, is_exact=False)
        affected, is_exact = await store.oldest(endpoint_id, ["pending"])
        if code and (chat := await ctx.endpoints.get(customer, endpoint_id)):
            trial = ScriptTrial(ctx, old, Script(code, is_shared=True), deadline)
            affected, has_tried_all = await trial.find_unsent(chat, chat.config, affected)
            is_exact &= has_tried_all
        total += Count(len(affected), is_exact)
    return total


async def deletion_stakes(ctx: Context, customer: str) -> list[Stake]:
    backlogs: list[Backlog] = []
    undecided, before = NONE, NEWEST
    while endpoints := await ctx.endpoints.list(customer, before=before, limit=MAX_LIMIT):
        endpoint_ids = [endpoint.id for endpoint in endpoints]
        backlogs += await read_backlogs(ctx, customer, endpoint_ids)
        undecided += await count_undecided(ctx, customer, endpoint_ids)
        before = endpoints[-1].id
    vendors: list[UUID] = []
    before = NEWEST
    while sources := await ctx.sources.sources(customer, before=before, limit=MAX_LIMIT):
        vendors += (source.id for source in sources if source.vendor)
        before = sources[-1].id
    kept = await ctx.deps.rejections.read_kept(customer, vendors)
    return at_stake(DeleteCustomer(backlogs, Count(kept.total), undecided, kept.version))
