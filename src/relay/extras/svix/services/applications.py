"""Manage an organization's customers as Svix applications.

An application is named by its Svix-format id, its uid or its tenant id. A Svix-format id either was imported from Svix
and is stored, or is an encoding of the tenant id.
"""

from collections.abc import Mapping
from dataclasses import replace
from typing import Any

from relay.domain.auth.credentials import Scope
from relay.domain.auth.references import ID_PREFIX, UidOrId, is_reference, uid_first
from relay.domain.auth.tenants import InvalidTenant, TenantConfig, TenantKind, Unrouted
from relay.domain.svix import ids
from relay.services.auth.tenants import require_manager, require_settable
from relay.services.context import Context, command, query
from relay.services.parsing import invalid_field
from relay.store.auth.tenants import TenantRow
from relay.store.db.errors import NameTaken, NoSuchTenant
from relay.web.errors import ErrorCode, Problem

NO_SUCH_APPLICATION = Problem(ErrorCode.NOT_FOUND, "No application with that id or uid exists.")


class ApplicationExists(Exception):
    """Another application of the organization has the same uid or imported id."""


@command(Scope.ADMIN, Scope.PORTAL)
async def create_application(ctx: Context, name: str, settings: Mapping[str, Any]) -> TenantRow:
    """Create a customer. `settings` holds fields of `TenantConfig`. Raise `ApplicationExists` on a conflict."""
    require_manager(ctx)
    defaults = TenantConfig(name, TenantKind.CUSTOMER, ctx.tenant, unrouted=Unrouted.CLOSE)
    config = _with_settings(ctx, defaults, settings)
    if config.svix_id is not None and await _find(ctx, config.svix_id) is not None:
        raise ApplicationExists
    try:
        return await ctx.tenants.create(ID_PREFIX + ctx.new_id().hex, config)
    except NameTaken:
        raise ApplicationExists from None
    except InvalidTenant as error:
        raise invalid_field(error.field, str(error)) from None


@command(Scope.ADMIN, Scope.PORTAL)
async def change_application(ctx: Context, reference: str, settings: Mapping[str, Any]) -> TenantRow | None:
    """Change the fields of `TenantConfig` that `settings` holds. Return None if there is no such application.

    Raise `ApplicationExists` on a conflict.
    """
    require_manager(ctx)
    application = await _find(ctx, reference)
    if application is None:
        return None
    if uid := settings.get("uid"):
        # The database keeps uids unique, but a uid must not hide another application's tenant ID either.
        owner = await _find(ctx, uid)
        if owner is not None and owner.id != application.id:
            raise ApplicationExists
    try:
        return await ctx.tenants.change(application.id, lambda old: _with_settings(ctx, old, settings))
    except NoSuchTenant:
        return None
    except NameTaken:
        raise ApplicationExists from None
    except InvalidTenant as error:
        raise invalid_field(error.field, str(error)) from None


@query(Scope.READ, Scope.PORTAL, portal=True)
async def find_application(ctx: Context, reference: str) -> TenantRow | None:
    return await _find(ctx, reference)


@query()
async def list_applications(ctx: Context, *, start: str | None, ascending: bool, limit: int) -> list[TenantRow]:
    """List applications by creation time, starting just past the application id `start`, which need not exist."""
    require_manager(ctx)
    start_tenant: str | None = None
    if start is not None:
        # Unless the id was imported, it encodes the tenant ID, which `customer_references` returns last.
        start_tenant = await ctx.tenants.find_imported(ctx.tenant, start) or ids.customer_references(start)[-1]
    return await ctx.tenants.customers(ctx.tenant, start=start_tenant, ascending=ascending, limit=limit)


def _with_settings(ctx: Context, config: TenantConfig, settings: Mapping[str, Any]) -> TenantConfig:
    # A POST or PUT has a value for every field, so only the changed ones need permission.
    require_settable(ctx, config, (name for name, value in settings.items() if value != getattr(config, name)))
    return replace(config, **settings)


async def _find(ctx: Context, application: str) -> TenantRow | None:
    """Find an application of the caller's organization. A caller that acts in an application finds only that one."""
    organization = ctx.caller.organization
    # `uid_first` returns a `UidOrId` for a uid that looks like a tenant ID. A customer with that uid takes precedence.
    if organization and isinstance(uid := uid_first(application), UidOrId):
        customers = await ctx.tenants.find_customers([(organization, uid)])
        application = next((customer.id for customer in customers.values()), application)
    for reference in filter(is_reference, ids.customer_references(application)):
        found = await ctx.tenants.get(reference, organization)
        if not found or not organization:
            continue
        is_visible = ctx.tenant in (found.id, organization)
        if found.config.parent == organization and is_visible:
            return found
    return None
