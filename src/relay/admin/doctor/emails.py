"""Warn about notification emails that dispatchers fail to send."""

from __future__ import annotations

from relay.admin.doctor.findings import Findings, failure, warning
from relay.app.installation import one_line
from relay.store.db.database import Database
from relay.store.db.errors import StoreUnavailable
from relay.store.notices.recipients import RecipientStore

_MAX_ERRORS = 5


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
