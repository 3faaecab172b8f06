"""Validate and try an organization's `chat_transformation`, the script that its customers' chats share."""

from relay.domain.auth.tenants import AllTenants, TenantConfig
from relay.domain.delivery.lifecycle import DeadReason
from relay.domain.endpoints.config import EndpointConfig
from relay.domain.transformations.script import Script
from relay.services.context import Context
from relay.services.endpoints.transformations.rules import find_mistake
from relay.services.left_behind import quoted_command
from relay.services.parsing import invalid_field
from relay.store.auth.tenants import TenantRow
from relay.store.db.errors import StoreUnavailable
from relay.store.db.filters import DeadLetterFilter
from relay.transports.registry import CHAT_TRANSPORTS


async def check_shared_script(ctx: Context, old: TenantConfig, new: TenantConfig) -> None:
    """Raise `ProblemError` if the script has changed, and could not be saved as an endpoint's either."""
    code = new.chat_transformation
    # `relay apply` has already checked the code while it planned its changes.
    if code is None or code == old.chat_transformation or ctx.client.is_apply_step:
        return
    if mistake := await find_mistake(ctx, code, by_customer=False):
        raise invalid_field("chat_transformation", mistake)


async def offer_resend(ctx: Context, organization: TenantRow, new_code: str | None) -> list[str]:
    """Return a warning with the command that resends the dead letters that the replaced script may have caused."""
    if organization.config.chat_transformation in (None, new_code) or ctx.client.is_apply_step:
        return []
    reason = DeadReason.TRANSFORMATION_FAILED
    command = quoted_command(ctx, "events", "resend", "--reason", reason, tenant=organization.id)
    scope, matching = AllTenants(organization.id), DeadLetterFilter(reason=reason)
    try:
        page = await ctx.deps.dead_letters.list_all(scope, matching, limit=1)
    except StoreUnavailable:
        return [f"The database was too busy to check for events that failed in a script. To send any, run {command}."]
    return [f"Some events failed in a script. To send them again, run {command}."] if page.items else []


async def shared_script(ctx: Context, config: EndpointConfig) -> Script | None:
    """Return the organization's script for a customer's chat without an enabled script. Never show it to a customer."""
    organization = ctx.caller.organization
    if organization is None or organization == ctx.tenant:
        return None
    if config.transport not in CHAT_TRANSPORTS or (config.transformation and config.transformation.enabled):
        return None
    return (await ctx.deps.destinations.shared_scripts([organization])).get(organization)
