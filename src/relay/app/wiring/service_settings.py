"""Publish a service's settings in the database, so that `relay doctor` can check those instead of its shell's.

Three facts for notices are published too, because other processes need them: the base URL for links, whether the
dispatcher can send email, and whether backups are off.
"""

import logging

from relay.app.installation import one_line
from relay.domain.telemetry.events import Process
from relay.process.context import WorkerContext
from relay.process.sockets import bound_address, local_url
from relay.settings import Settings, effective_settings
from relay.settings.parsers import OFF
from relay.store.backup.status import BackupStore
from relay.store.db.database import Database
from relay.store.db.errors import StoreUnavailable
from relay.store.maintenance.service_settings import save_service_settings

logger = logging.getLogger("relay")

GATEWAY_SETTINGS = frozenset({"RELAY_JOURNAL_QUORUM", "RELAY_WORKERS", "RELAY_DATABASE_POOL", "RELAY_TRUSTED_PROXIES"})
"""The settings that `relay doctor` takes from the gateway. It takes the other published ones from the dispatcher."""

_PUBLISHED = GATEWAY_SETTINGS | {
    "RELAY_ALLOW_PRIVATE_ENDPOINTS",
    "RELAY_REQUIRE_HTTPS",
    "RELAY_ALLOWED_PORTS",
    "RELAY_EGRESS_ALLOW_CIDRS",
    "RELAY_EGRESS_ALLOW_HOSTS",
    "RELAY_EGRESS_PROXY",
    "RELAY_CA_FILE",
    "RELAY_HTTP_POOL",
    "RELAY_CONNECT_TIMEOUT_SECS",
    "RELAY_READ_TIMEOUT_SECS",
    "RELAY_TOTAL_TIMEOUT_SECS",
    "RELAY_RETAIN_DELIVERED_DAYS",
    "RELAY_RETAIN_DEAD_DAYS",
    "RELAY_RETAIN_ATTEMPTS_DAYS",
    "RELAY_BROKER_URL",
    "RELAY_TELEGRAM_URL",
    "RELAY_DISCORD_URL",
    "RELAY_SLACK_URL",
}


def published_settings(settings: Settings) -> dict[str, str]:
    """Return the settings that `relay doctor` depends on, as `relay admin config` shows them, with passwords masked."""
    return {setting.name: setting.value for setting in effective_settings(settings) if setting.name in _PUBLISHED}


async def publish_settings(database: Database, process: Process, work: WorkerContext) -> None:
    """Publish the settings. A failure does not affect deliveries, so it is logged and does not stop the service."""
    settings = work.settings
    if process is Process.GATEWAY:
        scheme = "http" if settings.tls_cert is None else "https"
        for_notices = {"base_url": settings.public_url or local_url(bound_address(work.listener), scheme)}
    else:
        for_notices = {"base_url": settings.public_url or "", "sends_email": str(settings.smtp_url is not None)}
    # The doctor needs these only for the egress policy. Its other checks use the ports of its own machine.
    binds = {"bind": str(settings.bind), "metrics_bind": str(settings.metrics_bind)}
    try:
        await save_service_settings(database, process.value, published_settings(settings) | binds | for_notices)
        if settings.database_url is not None:  # Otherwise `relay up` is running, and stores its own choice.
            await BackupStore(database).set_off(is_off=settings.backup_dir == OFF)
    except StoreUnavailable as error:
        detail = f"`relay doctor` cannot see this service's settings: {one_line(error)}"
        logger.warning("settings_not_published", extra={"fields": {"detail": detail}})
