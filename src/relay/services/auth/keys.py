"""Manage API keys. You cannot create a key with more permissions or a longer life than your own."""

from collections.abc import Sequence
from datetime import datetime
from uuid import UUID

from relay.domain import ids
from relay.domain.auth.credentials import ADMIN_SCOPES, SECRET_ENTROPY_BYTES, Scope, new_key_secret
from relay.services.auth.changes import apply_change
from relay.services.auth.models import KeyCreated, KeyNew, KeyPage, KeyShown, created_key
from relay.services.context import Context, command, query
from relay.services.fields import ScopedPageQuery
from relay.services.parsing import invalid_field, not_found
from relay.store.auth.credentials import NoSuchKey, NoSuchKeyEndpoint, NoSuchSource, SourceNotBearer
from relay.store.db.errors import NameTaken, StoreUnavailable
from relay.store.endpoints.config import NEWEST
from relay.web import paging, timestamps
from relay.web.auth.caller import require_scope
from relay.wording.stakes import RevokeKey, Stake, at_stake, warnings_of

_LISTING = paging.Paginator("keys", paging.BY_ID)

_PORTAL_SCOPES = frozenset({*ADMIN_SCOPES, Scope.PORTAL, Scope.SUPPORT})  # These can open a portal session.

MAX_NAMED = 10
"""How many keys a revocation's warning names. It is a header, whose size proxies limit."""


@command()
async def create_key(ctx: Context, new: KeyNew) -> KeyCreated:
    if new.name is None and new.endpoint is None:
        raise invalid_field("name", "Field required")
    name = new.name or f"consume-{ctx.deps.runtime.entropy(6).hex()}"
    tenant = await ctx.resolve_tenant(new.tenant, invalid_field)
    if Scope.OPERATOR in new.scopes:
        require_scope(ctx.caller, Scope.OPERATOR)
    expires_at = _expires_at(ctx, new.expires_at)
    await ctx.use_storage(changes=1)  # This pays for the revocation, which no quota may stop.
    secret = new_key_secret(ctx.deps.runtime.entropy(SECRET_ENTROPY_BYTES))
    try:
        key = await apply_change(
            ctx,
            lambda version: ctx.credentials.create_key(
                tenant,
                ctx.new_id(),
                name,
                new.scopes,
                secret=secret,
                source=new.source,
                expires_at=expires_at,
                endpoint=None if new.endpoint is None else ids.parse(ids.ENDPOINT, new.endpoint),
                credentials_version=version,
            ),
        )
    except NameTaken:
        raise invalid_field("name", "Another key already has this name.") from None
    except NoSuchSource:
        raise invalid_field("source", "The tenant has no source with that name.") from None
    except NoSuchKeyEndpoint:
        raise invalid_field("endpoint", "The tenant has no endpoint with that id.") from None
    except SourceNotBearer:
        raise invalid_field(
            "source", "That source does not use bearer authentication, so it cannot have keys."
        ) from None
    return created_key(key, secret.expose())


def _expires_at(ctx: Context, requested: datetime | None) -> datetime | None:
    """Return a new key's expiry. The expiry of the caller's own credential is both the default and the limit."""
    own = None if ctx.caller.expiry is None else ctx.caller.expiry.at
    if requested is None:
        return own
    if requested <= ctx.deps.runtime.now():
        raise invalid_field("expires_at", "Use a time in the future.")
    if own is not None and requested > own:
        raise invalid_field("expires_at", f"A key cannot outlive yours, which expires at {timestamps.write(own)}.")
    # Round down to a millisecond, because the driver would store the last microsecond of the year 9999 as infinity.
    return requested.replace(microsecond=requested.microsecond // 1000 * 1000)


@query()
async def list_keys(ctx: Context, params: ScopedPageQuery) -> KeyPage:
    before = NEWEST if params.cursor is None else _LISTING.read_cursor(params.cursor)
    # The extra row shows whether there is a next page.
    rows = await ctx.credentials.keys(await ctx.resolve_tenants(params.tenant), before=before, limit=params.limit + 1)
    keys, cursor = _LISTING.page(rows, params.limit, lambda key: key.id)
    return KeyPage(data=[KeyShown.of(key) for key in keys], next_cursor=cursor)


@query()
async def get_key(ctx: Context, key_id: UUID) -> KeyShown:
    if (key := await ctx.credentials.key(ctx.tenant, key_id)) is None:
        raise not_found("key")
    return KeyShown.of(key)


@query()
async def get_revocation_stakes(
    ctx: Context, keys: Sequence[KeyShown], own: str | None = None
) -> dict[str, list[Stake]]:
    """Return what revoking each key would put at stake. `own` is the ID of the one with which the user signed in."""
    only = await ctx.credentials.only_operator_key() if ctx.is_operator else None  # No other caller can revoke it.
    last_operator = only and ids.write(ids.KEY, only)
    stakes = {}
    for key in keys:
        revocation = RevokeKey(
            is_last_operator=key.id == last_operator,
            is_own=key.id == own,
            last_used_at=datetime.fromisoformat(key.last_used_at) if key.last_used_at else None,
            opens_portals=not _PORTAL_SCOPES.isdisjoint(key.scopes),
        )
        stakes[key.id] = at_stake(revocation)
    return stakes


@query()
async def find_last_admin_key(ctx: Context, listed: Sequence[KeyShown]) -> str | None:
    """Return the ID of the listed key that `revoke_key` would reject, because no other key can manage the tenant."""
    admin_keys = [key for key in listed if key.tenant == ctx.tenant and ADMIN_SCOPES & set(key.scopes)]
    now = ctx.deps.runtime.now()
    active = [key for key in admin_keys if key.expires_at is None or datetime.fromisoformat(key.expires_at) > now]
    if len(active) != 1 or await ctx.credentials.has_other_admin_key(ctx.tenant, ids.parse(ids.KEY, active[0].id)):
        return None
    return active[0].id


@command(on_full_disk=True)
async def revoke_key(ctx: Context, key_id: UUID) -> list[str]:
    """Revoke a key, and return the warnings."""
    (stakes,) = (await get_revocation_stakes(ctx.client, [await get_key(ctx.client, key_id)])).values()
    try:
        await apply_change(
            ctx,
            lambda version: ctx.credentials.revoke_key(
                ctx.tenant, key_id, by_operator=ctx.is_operator, credentials_version=version
            ),
        )
    except NoSuchKey:
        raise not_found("key") from None
    return warnings_of(stakes) + await _warn_of_created_keys(ctx, key_id)


async def _warn_of_created_keys(ctx: Context, key_id: UUID) -> list[str]:
    try:
        created = await ctx.credentials.keys_created_by(ctx.tenant, key_id, limit=MAX_NAMED + 1)
    except StoreUnavailable:  # The key is revoked, so the request must succeed.
        return ["Relay could not check whether this key created other keys. Look for them in the audit log."]
    if not created:
        return []
    names = []
    for created_id, tenant, name in created[:MAX_NAMED]:
        owner = "" if tenant == ctx.tenant else f" in {tenant}"
        names.append(f"{name} ({ids.write(ids.KEY, created_id)}{owner})")
    if len(created) > MAX_NAMED:
        names.append("and older ones that the audit log lists")
    return [f"This key created keys that still work: {', '.join(names)}. Revoke any that you no longer trust."]
