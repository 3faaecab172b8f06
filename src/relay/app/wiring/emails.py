"""Build the loop that sends notification emails."""

from __future__ import annotations

from typing import TYPE_CHECKING

from relay.app.wiring.sender import private_cas
from relay.domain.runtime import Runtime
from relay.domain.telemetry.events import Listener
from relay.portability.imports import LazyModule
from relay.process.supervisor import LoopBody
from relay.settings import Settings
from relay.store.db.database import Database
from relay.store.notices.recipients import EmailStore

if TYPE_CHECKING:
    from relay.dispatcher.maintenance import emails
    from relay.net import smtp
else:
    emails, smtp = LazyModule("relay.dispatcher.maintenance.emails"), LazyModule("relay.net.smtp")


def email_loop(settings: Settings, database: Database, runtime: Runtime, emit: Listener) -> LoopBody | None:
    """Return None if email is not configured. Raise `CannotRun` if RELAY_CA_FILE is unusable."""
    if settings.smtp_url is None or settings.email_from is None:
        return None
    mailer = smtp.Mailer(smtp.SmtpServer.from_url(settings.smtp_url), settings.email_from, private_cas(settings))
    return emails.EmailSender(store=EmailStore(database), mailer=mailer, runtime=runtime, emit=emit).run
