"""Run the checks of Relay's start that change nothing. Print `empty` if an external database has no installation yet.

This runs as the service's user, with the new version's Python. Unlike `database.py`, it never meets an older version.
"""

import asyncio
import sys
from contextlib import suppress
from functools import partial

from relay.app.connections import check_connections, embedded_max_connections, total_connections
from relay.app.installation import check_pooler, check_quorum, database_errors, find_installation, open_vault
from relay.app.up import check_replicas
from relay.app.wiring.sender import private_cas
from relay.cli.commands.get_started.up import DEFAULTS
from relay.cli.input.settings import ALL, read_settings, startup_errors
from relay.command_errors import CommandFailed
from relay.operations.database import count_replicas
from relay.process.errors import CannotRun
from relay.settings import Settings
from relay.store.backup.objects import find_dump_scope
from relay.store.db.errors import StoreUnavailable
from relay.store.encryption.keys import EncryptionKeyMismatch, check_keys, has_encrypted_data
from relay.store.replication.quorum import check_quorum_configuration
from relay.web.server.tls import tls_from_settings

NAME = "relay install"
TIMEOUT_SECONDS = 60.0


async def check_external(settings: Settings) -> None:
    installation = find_installation(settings)
    async with (
        installation.database(NAME, 1, timeout=TIMEOUT_SECONDS) as database,
        installation.pooled(NAME, 1, timeout=TIMEOUT_SECONDS) as pooled,
    ):
        await check_connections(database, total_connections(settings), settings)
        if await find_dump_scope(database) is None:
            print("empty")
        elif await has_encrypted_data(database):  # Otherwise, its first migration may be unfinished.
            await check_keys(database, installation.vault())
            await check_pooler(installation, database, pooled)
            if settings.journal_quorum > 1:
                await check_quorum(partial(check_quorum_configuration, database, settings.journal_quorum))


async def check_embedded(settings: Settings) -> None:
    embedded_max_connections(settings)
    check_replicas(settings, count_replicas(settings.data_dir))
    with suppress(CannotRun, StoreUnavailable):  # The database may be down, and the restart may be its repair.
        installation = find_installation(settings)
        async with installation.database(NAME, 1, timeout=TIMEOUT_SECONDS) as database:
            if await has_encrypted_data(database):
                await check_keys(database, installation.vault())


def main() -> None:
    settings = read_settings(ALL, command_defaults=DEFAULTS)
    tls_from_settings(settings)
    private_cas(settings)
    if settings.secret_keys:
        open_vault(settings.secret_keys)
    check = check_embedded if settings.database_url is None else check_external
    with database_errors(EncryptionKeyMismatch):
        asyncio.run(check(settings))


if __name__ == "__main__":
    try:
        with startup_errors():
            main()
    except CommandFailed as error:
        sys.exit(str(error))
