"""Warn about notices that reach nobody, because a tenant has no recipient or emails cannot be sent."""

from collections.abc import Mapping
from typing import TYPE_CHECKING

from relay.app.installation import one_line
from relay.command_errors import CommandFailed
from relay.operations.doctor.customers import is_organization
from relay.operations.doctor.documents import Documents, until_timeout
from relay.operations.doctor.findings import NOT_CHECKED, Finding, Findings, failure, skipped, warning
from relay.store.db.database import Database
from relay.store.db.errors import StoreUnavailable
from relay.store.notices.recipients import RecipientStore
from relay.wording.commands import in_tenant
from relay.wording.problems import NOBODY_REACHED

if TYPE_CHECKING:
    from relay.api_responses import SignalsShown

CHECK = "notices"

_SECONDS = 3.0
_MAX_ERRORS = 5


async def diagnose_notices(api: Documents, by_tenant: Mapping[str | None, SignalsShown]) -> Findings:
    """Warn if nobody would get a tenant's notices. This check never fails, because events are still delivered."""
    checked = 0
    try:
        for tenant, signals in until_timeout(by_tenant.items(), _SECONDS):
            notices = await api.notices(tenant)
            unheard = None if notices is None else notices.get("unheard")
            if unheard == "unreachable":
                return (_unreached(tenant),)
            if unheard == "no_recipient" and (is_organization(signals) or await api.has_endpoints(tenant)):
                return (_without_recipient(tenant),)
            checked += 1
    except CommandFailed as error:
        return (warning(CHECK, f"{NOT_CHECKED}. {error}"),)
    return () if checked == len(by_tenant) else (skipped(CHECK, f"Only {checked} tenants were checked."),)


def _without_recipient(tenant: str | None) -> Finding:
    whose = "your tenant" if tenant is None else f"the tenant {tenant}"
    return warning(
        CHECK,
        f"No recipient gets notices about the problems of {whose}. With an operator's key, run `relay notices add "
        "TARGET` with a Slack or Discord webhook URL, or with an email address if RELAY_SMTP_URL is set.",
    )


def _unreached(tenant: str | None) -> Finding:
    test = "relay notices test" if tenant is None else in_tenant("relay notices test", tenant)
    return warning(CHECK, f"{NOBODY_REACHED} Repair one, and run `{test}`.")


async def diagnose_emails(database: Database) -> Findings:
    try:
        failing = await RecipientStore(database).failing(_MAX_ERRORS)
    except StoreUnavailable as error:
        return (failure("email", one_line(error)),)
    return tuple(
        warning(
            "email",
            f"{unsent.emails:,} not sent, including one for tenant {unsent.tenant}: {unsent.error.rstrip('.')}. Relay "
            "keeps retrying. Check RELAY_SMTP_URL and the tenant's notification_emails.",
        )
        for unsent in failing
    )
