"""Manage tenants. Only operators can change tenants. Other callers can see only their own tenant."""

from __future__ import annotations

from relay.domain.auth.credentials import Scope
from relay.domain.auth.source_names import check_tenant_id
from relay.services.context import Context, command, query
from relay.services.credentials.changes import apply_change
from relay.services.credentials.models import TenantChange, TenantNew, TenantPage, TenantShown
from relay.services.fields import PageQuery
from relay.services.parsing import invalid_field, not_found
from relay.store.db.errors import NameTaken, NoSuchTenant
from relay.web import paging

_LISTING = paging.Paginator("tenants", paging.CursorCodec(str.encode, lambda raw: check_tenant_id(raw.decode())))


@command(Scope.OPERATOR)
async def create_tenant(ctx: Context, new: TenantNew) -> TenantShown:
    tenant = new.id or f"acct_{ctx.new_id().hex}"
    try:
        row = await apply_change(
            ctx, lambda seen: ctx.credentials.create_tenant(tenant, new.name, credentials_version=seen)
        )
    except NameTaken:
        raise invalid_field("id", "A current or removed tenant already has this id.") from None
    return TenantShown.of(row)


@query()
async def list_tenants(ctx: Context, params: PageQuery) -> TenantPage:
    after = "" if params.cursor is None else _LISTING.read_cursor(params.cursor)
    rows = await ctx.credentials.tenants(None if ctx.is_operator else ctx.tenant, after=after, limit=params.limit + 1)
    tenants, cursor = _LISTING.page(rows, params.limit, lambda tenant: tenant.id)
    return TenantPage(data=[TenantShown.of(tenant) for tenant in tenants], next_cursor=cursor)


@command(Scope.OPERATOR)
async def change_tenant(ctx: Context, tenant: str, change: TenantChange) -> TenantShown:
    if change.strict_schemas is not None:
        await ctx.schemas.set_strict(tenant, strict=change.strict_schemas)
    found = await ctx.credentials.tenants(tenant, after="", limit=1)
    if not found:
        raise not_found("tenant")
    return TenantShown.of(found[0])


@command(Scope.OPERATOR)
async def remove_tenant(ctx: Context, tenant: str) -> None:
    async def remove(seen: int) -> None:
        try:
            await ctx.credentials.remove_tenant(tenant, credentials_version=seen)
        except NoSuchTenant:
            raise not_found("tenant") from None

    await apply_change(ctx, remove)
