"""Manage tenants.

An operator manages every tenant. An organization manages its customers, and its own settings other than `kind` and
`limits`. A standard tenant's admin can change only its notices. Everyone else can only read their own tenant.

A `reference` is a tenant's ID or a customer's uid. `caller.home` is set only while a caller acts in a tenant other than
its credential's own.
"""

from collections.abc import Awaitable, Callable, Collection, Iterable, Mapping, Sequence
from dataclasses import replace
from functools import partial
from typing import Any

from relay.domain.auth.credentials import Scope
from relay.domain.auth.portal import PortalSettings
from relay.domain.auth.references import ID_PREFIX, check_uid
from relay.domain.auth.source_names import MAX_NAME_LENGTH, InvalidName, check_name, check_tenant_id
from relay.domain.auth.tenants import (
    SETTINGS,
    InvalidTenant,
    TenantConfig,
    TenantKind,
    Unrouted,
    check_config,
    initial_config,
)
from relay.services.auth.changes import apply_change
from relay.services.auth.tenant_models import (
    TenantChange,
    TenantLimits,
    TenantNew,
    TenantPage,
    TenantQuery,
    TenantShown,
)
from relay.services.auth.tenant_stakes import change_stakes, deletion_stakes, strictness_stakes
from relay.services.context import Context, command, query
from relay.services.endpoints.default_warnings import old_default_warnings
from relay.services.endpoints.defaults import changed_customer_defaults, changed_defaults
from relay.services.endpoints.retry_warnings import warn_of_defaults
from relay.services.endpoints.transformations.shared import check_shared_script, offer_resend
from relay.services.fields import without_duplicates
from relay.services.parsing import invalid_field, not_found, parse_tenant_id
from relay.services.sources.stakes import unseen_requests_as_412
from relay.store.auth.tenants import HasCustomers, TenantRow
from relay.store.db.errors import NameTaken, NoSuchTenant
from relay.store.erasure.customers import CustomerDeletions
from relay.web import paging
from relay.web.auth.caller import NO_SUCH_CUSTOMER, require_scope
from relay.web.errors import ErrorCode, ProblemError, reject
from relay.wording.stakes import Stake, texts_of, warnings_of

_BY_ID = paging.CursorCodec(str.encode, lambda raw: check_tenant_id(raw.decode()))

_MAX_PUT_RACES = 5
"""How many times `put_customer` tries while other requests create or delete the same customer."""

_PORTAL_SCOPE_FIELDS = frozenset({"name", "uid", "metadata", "notification_emails"})
NOTICE_FIELDS = frozenset({"notification_emails", "notify_after_seconds"})

_TAKEN = {
    "id": "A current or removed tenant already has this id.",
    "uid": "Another customer of this organization already has this uid.",
}

_MAX_SUGGESTED_ORGANIZATIONS = 3


@command()
async def create_tenant(ctx: Context, new: TenantNew) -> TenantShown:
    if new.kind is TenantKind.CUSTOMER or (new.kind is None and new.uid is not None):
        await _require_organization(ctx, "uid" if new.kind is None else "kind")
    require_manager(ctx)
    if not ctx.is_operator and new.id is not None:
        # Ids are global, so choosing one would reveal whether another tenant has it.
        raise invalid_field("id", "Relay generates a customer's id. Put your own id in `uid`.")
    tenant = new.id or ID_PREFIX + ctx.new_id().hex
    initial = _new_config(ctx, new)
    config = with_fields(ctx, initial, new, await _parent_defaults(ctx, initial, new))
    await check_shared_script(ctx, initial, config)
    shown = await _write(ctx, config, lambda version: ctx.tenants.create(tenant, config, credentials_version=version))
    shown.warnings += warn_of_defaults(ctx, None, config)
    return shown


@command(Scope.ADMIN, Scope.PORTAL)
async def put_customer(ctx: Context, reference: str, change: TenantChange) -> tuple[TenantShown, bool]:
    """Create or update the customer with this uid. Return the customer, and whether it is new.

    If `reference` is an id instead of a uid, the customer must already exist.
    """
    is_uid = not reference.startswith(ID_PREFIX)
    if is_uid:
        await _require_organization(ctx, "uid")
    require_manager(ctx)

    def apply(config: TenantConfig, inherited: Mapping[str, Any] | None) -> TenantConfig:
        if config.kind is not TenantKind.CUSTOMER:
            raise invalid_field("kind", "This tenant is not a customer. Use PATCH to change it.")
        if "uid" in change.model_fields_set and change.uid != config.uid:
            raise invalid_field("uid", "The uid differs from the customer's. Omit it, or use PATCH to change it.")
        return with_fields(ctx, config, change, inherited)

    initial = _initial_customer(ctx, reference) if is_uid else None
    for _ in range(_MAX_PUT_RACES):
        try:
            if initial is None:
                tenant = await find_tenant(ctx, parse_tenant_id(reference))
            elif found := await ctx.tenants.get(reference, ctx.tenant):
                tenant = found
            else:
                config = apply(initial, await _parent_defaults(ctx, initial, change))
                return TenantShown.of(await ctx.tenants.create(ID_PREFIX + ctx.new_id().hex, config)), True
            update = partial(apply, inherited=await _parent_defaults(ctx, tenant.config, change))
            stakes = await change_stakes(ctx, tenant, update(tenant.config))
            shown = TenantShown.of(await ctx.tenants.change(tenant.id, update))
            shown.warnings += texts_of(stakes)
            return shown, False
        except NameTaken, NoSuchTenant:
            continue  # Another request created or deleted the customer after the lookup.
    raise reject(ErrorCode.OVERLOADED, "Other requests keep creating and deleting this customer. Try again.")


def _initial_customer(ctx: Context, uid: str) -> TenantConfig:
    try:
        check_uid(uid)
    except InvalidName as error:
        raise invalid_field("uid", f"Invalid uid in the path: {error}.") from None
    return TenantConfig(uid[:MAX_NAME_LENGTH], TenantKind.CUSTOMER, ctx.tenant, uid, unrouted=Unrouted.CLOSE)


@query()
async def get_tenant(ctx: Context, reference: str) -> TenantShown:
    return TenantShown.of(await find_tenant(ctx, reference))


@query()
async def list_tenants(ctx: Context, params: TenantQuery) -> TenantPage:
    tenants, cursor = await load_tenant_page(ctx, params)
    return TenantPage(data=[TenantShown.of(tenant) for tenant in tenants], next_cursor=cursor)


def visible_tenant(ctx: Context) -> str | None:
    """Return the tenant to which the caller's lists are limited, along with its customers. None means no limit."""
    return None if ctx.is_operator and not ctx.manages_own_customers else ctx.tenant


async def load_tenant_page(ctx: Context, params: TenantQuery) -> tuple[Sequence[TenantRow], str | None]:
    paginator = paging.Paginator("tenants", _BY_ID, tuple(filter(None, (params.kind, params.search))))
    after = "" if params.cursor is None else paginator.read_cursor(params.cursor)
    within = visible_tenant(ctx)
    rows = await ctx.tenants.page(within, kind=params.kind, search=params.search, after=after, limit=params.limit + 1)
    return paginator.page(rows, params.limit, lambda tenant: tenant.id)


@command(Scope.ADMIN, Scope.PORTAL)
async def change_tenant(ctx: Context, reference: str, change: TenantChange) -> TenantShown:
    tenant, update = await _prepare_change(ctx, reference, change)
    # `relay apply` has the stakes in its plan.
    stakes = [] if ctx.client.is_apply_step else await change_stakes(ctx, tenant, update(tenant.config))
    shown = await update_tenant(ctx, tenant, update)
    shown.warnings += texts_of(stakes)
    shown.warnings += await offer_resend(ctx, tenant, shown.chat_transformation)
    # `relay apply` has already produced these warnings in its plan.
    if "endpoint_defaults" in change.model_fields_set and not ctx.client.is_apply_step:
        changed = replace(tenant.config, kind=shown.kind, endpoint_defaults=shown.endpoint_defaults)
        shown.warnings += await old_default_warnings(ctx, tenant, changed)
    return shown


@query(Scope.ADMIN, Scope.PORTAL)
async def get_change_stakes(ctx: Context, reference: str, change: TenantChange) -> list[Stake]:
    """Validate a change, and return what it would put at stake now."""
    tenant, update = await _prepare_change(ctx, reference, change)
    new = update(tenant.config)
    return await change_stakes(ctx, tenant, new) + await strictness_stakes(ctx, tenant, new)


async def _prepare_change(
    ctx: Context, reference: str, change: TenantChange
) -> tuple[TenantRow, Callable[[TenantConfig], TenantConfig]]:
    """Check the caller's permission, and return the tenant with a function that applies the change to its settings."""
    require_changeable(ctx, change.model_fields_set)
    tenant = await find_tenant(ctx, reference)
    if change.kind is not None or ("limits" in change.model_fields_set and tenant.id == ctx.tenant):
        require_scope(ctx.caller, Scope.OPERATOR)
    inherited = await _parent_defaults(ctx, tenant.config, change)
    if change.chat_transformation is not None:
        await check_shared_script(ctx, tenant.config, with_fields(ctx, tenant.config, change, inherited))
    return tenant, lambda old: with_fields(ctx, old, change, inherited)


async def update_tenant(ctx: Context, tenant: TenantRow, update: Callable[[TenantConfig], TenantConfig]) -> TenantShown:
    """Apply `update` to the tenant's latest settings. First check the permission with `require_changeable`."""

    async def apply(version: int | None) -> TenantRow:
        try:
            return await ctx.tenants.change(tenant.id, update, credentials_version=version)
        except NoSuchTenant:
            raise not_found("tenant") from None
        except HasCustomers:
            raise reject(ErrorCode.TENANT_IN_USE, "The organization still has customers. Delete them first.") from None

    return await _write(ctx, tenant.config, apply)


@command(on_full_disk=True)
async def remove_tenant(ctx: Context, reference: str, kept_version: str | None = None) -> list[str]:
    """Delete a customer with all its data, or remove another tenant that no longer owns anything.

    Return the warnings. Delete nothing if the customer's rejected requests have changed since `kept_version`.
    """
    require_manager(ctx)
    tenant = await find_tenant(ctx, reference)
    if tenant.config.kind is TenantKind.CUSTOMER:
        stakes = await deletion_stakes(ctx, tenant.id)
        try:
            with unseen_requests_as_412():
                await ctx.deps.store(CustomerDeletions).start(tenant.id, ctx.author, kept_version)
        except NoSuchTenant:
            raise ProblemError(NO_SUCH_CUSTOMER) from None
        return warnings_of(stakes)
    require_scope(ctx.caller, Scope.OPERATOR)

    async def remove(version: int) -> None:
        try:
            await ctx.credentials.remove_tenant(tenant.id, credentials_version=version)
        except NoSuchTenant:
            raise not_found("tenant") from None

    await apply_change(ctx, remove)
    return []


@query(Scope.ADMIN)
async def get_deletion_stakes(ctx: Context, reference: str) -> list[Stake]:
    """Return what deleting a tenant would put at stake now. Only a customer can be deleted with its data."""
    require_manager(ctx)
    tenant = await find_tenant(ctx, reference)
    return await deletion_stakes(ctx, tenant.id) if tenant.config.kind is TenantKind.CUSTOMER else []


def require_manager(ctx: Context) -> None:
    """Raise `ProblemError` (`scope_missing`) unless the caller is an operator or is acting in an organization."""
    if ctx.caller.home is not None and not ctx.is_operator:
        detail = "You cannot manage tenants while acting in a customer. Omit Relay-Tenant, --tenant or RELAY_TENANT."
        raise reject(ErrorCode.SCOPE_MISSING, detail)
    if not ctx.is_organization:
        require_scope(ctx.caller, Scope.OPERATOR)


def require_changeable(ctx: Context, fields: Collection[str]) -> None:
    """Like `require_manager`, but let a standard tenant's admin change the settings of its notices."""
    is_standard_admin = ctx.caller.organization is None and Scope.ADMIN in ctx.caller.scopes
    if not (is_standard_admin and fields and NOTICE_FIELDS.issuperset(fields)):
        require_manager(ctx)


def require_settable(ctx: Context, config: TenantConfig, fields: Iterable[str]) -> None:
    """Raise `ProblemError` (`scope_missing`) unless the caller's scope can set these fields of the tenant."""
    suits_portal_scope = config.kind is TenantKind.CUSTOMER and _PORTAL_SCOPE_FIELDS.issuperset(fields)
    if not suits_portal_scope and Scope.ADMIN not in ctx.caller.scopes:
        detail = (
            "The portal scope can set only a customer's name, uid, metadata and notification_emails. "
            "Use an admin key for the rest."
        )
        raise reject(ErrorCode.SCOPE_MISSING, detail, scope=str(Scope.ADMIN))


async def find_tenant(ctx: Context, reference: str) -> TenantRow:
    """Return the tenant with this id or uid. Raise `ProblemError` (`not_found`) unless the caller can see it."""
    tenant = await ctx.tenants.get(reference, ctx.caller.organization)
    if tenant is None or not (ctx.is_operator or ctx.tenant in (tenant.id, tenant.config.parent)):
        raise ProblemError(NO_SUCH_CUSTOMER) if ctx.is_organization else not_found("tenant")
    return tenant


def _new_config(ctx: Context, new: TenantNew) -> TenantConfig:
    """Return the defaults for a new tenant. An operator creates a customer only by asking for one."""
    if ctx.manages_own_customers or new.uid is not None:
        kind = new.kind or TenantKind.CUSTOMER
    else:
        kind = new.kind or TenantKind.STANDARD
    if kind is not TenantKind.CUSTOMER:
        require_scope(ctx.caller, Scope.OPERATOR)
        return initial_config(new.name, kind)
    return TenantConfig(new.name, kind, parent=ctx.tenant, unrouted=Unrouted.CLOSE)


async def _parent_defaults(
    ctx: Context, config: TenantConfig, request: TenantNew | TenantChange
) -> Mapping[str, Any] | None:
    """Load the organization's endpoint defaults if the request sets a customer's."""
    parent = await ctx.tenants.get(config.parent) if config.parent and request.endpoint_defaults else None
    return parent.config.endpoint_defaults if parent else None


def with_fields(
    ctx: Context, config: TenantConfig, request: TenantNew | TenantChange, inherited: Mapping[str, Any] | None = None
) -> TenantConfig:
    """Return the settings with the request's fields applied. Raise `ProblemError` (`invalid`) if they conflict.

    `inherited` is the organization's endpoint defaults. A customer without defaults of its own starts from them.
    """
    require_settable(ctx, config, request.model_fields_set)
    _check_name_change(config.name, request.name)
    _check_uid_change(config.uid, request.uid)
    given = {name: getattr(request, name) for name in request.model_fields_set - {"id", "limits"}}
    if request.limits is not None:
        given |= request.limits.model_dump(exclude_unset=True)
    elif "limits" in request.model_fields_set:  # An explicit null removes every limit.
        given |= TenantLimits().model_dump()
    if "notification_emails" in given:
        given["notification_emails"] = tuple(without_duplicates(request.notification_emails or []))
    if request.portal is not None:
        given["portal"] = request.portal.applied_to(config.portal or PortalSettings())
    if request.kind is TenantKind.STANDARD:  # Converting to a standard tenant clears these settings.
        given.setdefault("chat_transformation", None)
        given.setdefault("portal", None)
        given.setdefault("endpoint_defaults", None)
    elif (request.kind or config.kind) is TenantKind.ORGANIZATION:
        if config.kind is not TenantKind.ORGANIZATION:
            given.setdefault("restrict_customer_keys", True)
            given.setdefault("svix_payload_retention", True)
        change = given.get("endpoint_defaults", {})
        given["endpoint_defaults"] = changed_defaults(ctx.deps, config.endpoint_defaults, change)
    elif config.kind is TenantKind.CUSTOMER and request.endpoint_defaults:
        current = config.endpoint_defaults or inherited or {}
        given["endpoint_defaults"] = changed_customer_defaults(ctx.deps, current, request.endpoint_defaults)
    return _checked(replace(config, **given), given)


def _checked(changed: TenantConfig, given: Mapping[str, Any]) -> TenantConfig:
    """Validate the settings. Unless the tenant is an organization, reset those that only an organization has."""
    if changed.kind is TenantKind.ORGANIZATION and given.get("operational_events") is False:
        raise invalid_field("operational_events", "An organization always receives operational events.")
    if changed.kind is not TenantKind.ORGANIZATION:
        defaults: dict[str, Any] = {
            name: setting.default for name, setting in SETTINGS.items() if setting.organization_only
        }
        for name, default in defaults.items():
            if given.get(name, default) != default:
                raise invalid_field(name, "Only an organization has this setting.")
        changed = replace(changed, **defaults)
    try:
        return check_config(changed)
    except InvalidTenant as error:
        raise invalid_field(error.field, str(error)) from None


def _check_name_change(old: str, new: str | None) -> None:
    """Validate only a new name, because the Svix-compatible API accepts more names."""
    if new is not None and new != old:
        try:
            check_name(new)
        except InvalidName as error:
            raise invalid_field("name", f"Invalid name: {error}.") from None


def _check_uid_change(old: str | None, new: str | None) -> None:
    """Reject a new uid that looks like a tenant ID. Accept an unchanged one, which the Svix API may have set."""
    if new and new != old and new.startswith(ID_PREFIX):
        raise invalid_field("uid", f"A new uid cannot start with {ID_PREFIX}.")


async def _write(
    ctx: Context, config: TenantConfig, write: Callable[[int | None], Awaitable[TenantRow]]
) -> TenantShown:
    """Run `write` with the current version of the credentials, or with None for a customer.

    Customers are not cached with the credentials, so their writes need not wait for credential changes.
    """
    try:
        return TenantShown.of(await (apply_change(ctx, write) if config.parent is None else write(None)))
    except NameTaken as error:
        raise invalid_field(str(error), _TAKEN[str(error)]) from None
    except InvalidTenant as error:
        raise invalid_field(error.field, str(error)) from None


async def _require_organization(ctx: Context, field: str) -> None:
    """Raise `ProblemError` unless the caller acts in an organization.

    An operator gets `invalid` for `field`. Anyone else gets `scope_missing`.
    """
    if ctx.is_organization:
        return
    cause = f"A customer needs an organization, and {ctx.tenant} is not one."
    convert = f"`relay admin tenants update {ctx.tenant} --kind organization`"
    effect = "Its keys can then act in its customers."
    if not ctx.is_operator:
        if ctx.caller.organization is not None:  # The caller acts in a customer.
            remedy = "Use the organization's key, and omit Relay-Tenant, --tenant and RELAY_TENANT."
            missing_scope = {} if ctx.caller.home else {"scope": str(Scope.OPERATOR)}
            raise reject(ErrorCode.SCOPE_MISSING, f"{cause} {remedy}", **missing_scope)
        remedy = f"Your key cannot convert it. Use an organization's key, or ask an operator to run {convert}. {effect}"
        raise reject(ErrorCode.SCOPE_MISSING, f"{cause} {remedy}", scope=str(Scope.OPERATOR))
    if not (organizations := await _suggest_organizations(ctx)):
        raise invalid_field(field, f"{cause} To convert it, run {convert} and try again. {effect}")
    remedy = f"Name an organization, such as {organizations[0]}, in Relay-Tenant or a client's `tenant`."
    problem = invalid_field(field, f"{cause} {remedy}").problem
    raise ProblemError(replace(problem, extra={**problem.extra, "organizations": organizations}))


async def _suggest_organizations(ctx: Context) -> list[str]:
    """Return organizations that an operator may have meant. Suggest none if it selected a standard tenant."""
    if ctx.caller.organization is not None:
        return [ctx.caller.organization]
    if ctx.selected_tenant is not None:
        return []
    found = await ctx.tenants.page(
        None, kind=TenantKind.ORGANIZATION, search=None, after="", limit=_MAX_SUGGESTED_ORGANIZATIONS
    )
    return [organization.id for organization in found]
