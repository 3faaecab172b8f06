"""Convert the endpoints that are stored in an old form, once, after the SQL migrations.

SQL cannot do this, because it needs the encryption keys and Relay's settings. Each part finds its remaining work in the
endpoints' rows and commits in small batches, so an interrupted run resumes, and concurrent runs do no harm. A database
without such endpoints needs neither keys nor settings.

A row in `schema_backfills` records that the conversion has finished. A new database starts with that row.
"""

from collections.abc import Callable

from relay.domain.endpoints.handlers import HandlerDefaults
from relay.store.db.database import Database
from relay.store.db.errors import NotMigrated
from relay.store.db.migrate import find_later_schema
from relay.store.encryption.vault import Vault
from relay.store.upgrade.credentials import encrypt_credentials
from relay.store.upgrade.handlers import complete_handlers
from relay.store.upgrade.links import link_endpoints


async def convert_endpoints(
    database: Database, vault: Vault, defaults: HandlerDefaults, report: Callable[[str], None]
) -> None:
    """Finish the conversion. `report` receives each change that an endpoint's owner should review.

    Raise `EncryptionKeyMismatch` if an endpoint needs a key that the vault lacks, unless that key was given up.
    """
    if await database.fetch_value("is_conversion_finished") or await find_later_schema(database):
        return
    await encrypt_credentials(database, vault)
    await link_endpoints(database, vault, report)
    await complete_handlers(database, defaults, report)
    await database.execute("finish_conversion")


async def check_converted(database: Database) -> None:
    """Raise `NotMigrated` unless the conversion has finished."""
    if not await database.fetch_value("is_conversion_finished"):
        raise NotMigrated("the upgrade has not finished converting the database's endpoints: run `relay migrate`")
