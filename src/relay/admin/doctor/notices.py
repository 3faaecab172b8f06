"""Warn about tenants that have no recipient of notices. This check never fails, because events are still delivered."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence

from relay.admin.doctor.api import ApiFailed, ApiReader, CheckedTenant
from relay.admin.doctor.findings import CHECK_TIMEOUT_SECONDS, NOT_CHECKED, Findings, warning
from relay.app.installation import one_line
from relay.domain.auth.tenants import TenantKind
from relay.store.db.database import Database
from relay.store.db.errors import StoreUnavailable
from relay.store.notices.setup import NoticeSetup

CHECK = "notices"

_MAX_NAMED = 5


async def diagnose_notices(database: Database) -> Findings:
    setup = NoticeSetup(database)
    try:
        settings = await setup.settings()
        # One extra tenant shows whether there are more than the warning can name.
        return _findings(await setup.unnotified_tenants(_MAX_NAMED + 1, sends_email=settings.may_send_email))
    except StoreUnavailable as error:
        return (warning(CHECK, f"{NOT_CHECKED}. {one_line(error)}"),)


async def diagnose_notices_through_api(api: ApiReader, tenants: Sequence[CheckedTenant]) -> Findings:
    try:
        async with asyncio.timeout(CHECK_TIMEOUT_SECONDS):
            return _findings([tenant.id for tenant in tenants if await _is_unnotified(api, tenant)])
    except (ApiFailed, TimeoutError) as error:
        return (warning(CHECK, f"{NOT_CHECKED}. {one_line(error) or 'The API is slow.'}"),)


async def _is_unnotified(api: ApiReader, tenant: CheckedTenant) -> bool:
    notices = await api.notices(tenant.id)
    if notices is None or any(recipient["state"] == "active" for recipient in notices["data"]):
        return False
    return tenant.kind == TenantKind.ORGANIZATION or await api.has_endpoints(tenant.id)


def _findings(tenants: Sequence[str | None]) -> Findings:
    """Warn about these tenants. None stands for the key's own tenant."""
    if not tenants:
        return ()
    names = ", ".join(tenant or "your tenant" for tenant in tenants[:_MAX_NAMED])
    if len(tenants) > _MAX_NAMED:
        names += " and more"
    option = f" --tenant {tenants[0]}" if tenants[0] else ""
    text = (
        f"Nobody would be notified of a failure in {names}. Run `relay notices add TARGET{option}` with a Slack or "
        "Discord webhook URL, or with an email address if RELAY_SMTP_URL is set."
    )
    return (warning(CHECK, text),)
