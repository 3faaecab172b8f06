"""Build the loop that sends notices."""

from functools import partial
from typing import TYPE_CHECKING

from relay.app.wiring.sender import private_cas
from relay.domain.runtime import Runtime
from relay.domain.telemetry.events import Listener
from relay.extras.notices.notifier import NoticeStores, Notifier
from relay.portability.imports import LazyModule
from relay.settings import Settings
from relay.store.backup.status import BackupStore
from relay.store.db.database import Database
from relay.store.db.snapshots import SnapshotStore
from relay.store.disk.forecast import DiskForecast
from relay.store.notices.channels import ChannelChecks
from relay.store.notices.problems import ProblemStore
from relay.store.notices.recipients import RecipientStore
from relay.store.notices.setup import NoticeSetup
from relay.store.replication.quorum import read_redundancy

if TYPE_CHECKING:
    from relay.extras.notices import smtp
else:
    smtp = LazyModule("relay.extras.notices.smtp")


def notice_stores(database: Database, disk: DiskForecast, quorum: int = 1) -> NoticeStores:
    return NoticeStores(
        RecipientStore(database),
        ProblemStore(database),
        NoticeSetup(database),
        BackupStore(database),
        disk,
        SnapshotStore(database),
        ChannelChecks(database),
        partial(read_redundancy, database, quorum),
    )


def create_notifier(settings: Settings, stores: NoticeStores, runtime: Runtime, emit: Listener) -> Notifier:
    """Build the notifier. Raise `CannotRun` if email is configured and RELAY_CA_FILE is unusable."""
    mailer = None
    if settings.smtp_url is not None and settings.email_from is not None:
        mailer = smtp.Mailer(smtp.SmtpServer.from_url(settings.smtp_url), settings.email_from, private_cas(settings))
    return Notifier(
        stores, mailer, runtime, emit, settings.retry, settings.retain_dead_days, settings.retain_delivered_days
    )
