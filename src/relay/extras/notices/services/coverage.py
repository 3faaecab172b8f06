"""Explain which problems a recipient of notices will not hear about."""

from __future__ import annotations

from collections.abc import Sequence

from relay.domain.auth.tenants import TenantKind
from relay.extras.notices.services.models import NoticeRecipient
from relay.services.context import Context
from relay.services.credentials import tenants
from relay.store.notices.setup import NoticeSetup

_INSTALLATION = (
    "The disk, the backups and the database. Those notices go to the operator's tenant, so also add it with an "
    "operator key, without choosing a tenant."
)
_OTHER_TENANTS = "Other tenants and organizations. Add it in each one that you have."
_CUSTOMERS = "A single customer's failing endpoint. To tell the customer, give it a notification email address."
_ITSELF = "Its own failures. Add a second recipient."
_OUTAGE = "An outage of Relay itself. Point an uptime monitor on another machine at /readyz."


async def list_gaps(ctx: Context, added: NoticeRecipient, recipients: Sequence[NoticeRecipient]) -> list[str]:
    is_alone = not any(each.state == "active" and each.id != added.id for each in recipients)
    itself = [_ITSELF] if added.endpoint_id and is_alone else []
    config = (await tenants.find_tenant(ctx, ctx.tenant)).config
    if config.parent is not None:  # The installation is not a customer's business.
        return itself
    elsewhere = (
        _OTHER_TENANTS if await ctx.deps.store(NoticeSetup).hears_about_installation(ctx.tenant) else _INSTALLATION
    )
    customers = [_CUSTOMERS] if config.kind is TenantKind.ORGANIZATION else []
    return [elsewhere, *customers, *itself, _OUTAGE]
