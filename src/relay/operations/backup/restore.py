"""Restore a backup, or prepare a database that another tool restored.

The file, its schema version and the encryption keys are checked before the database or data directory is touched.

A restore moves the journal's positions forward, so that no position from after the backup is issued again.
"""

from contextlib import AsyncExitStack, aclosing
from datetime import datetime
from functools import partial
from pathlib import Path
from typing import NamedTuple

from relay.app.installation import (
    KEY_FILE,
    Installation,
    database_errors,
    find_installation,
    one_line,
    open_vault,
    read_keys,
)
from relay.app.local_database import LogMessage, local_database
from relay.app.migration import migrate_database, upgrade_database
from relay.app.volume import forget_external_database
from relay.app.wiring.retention import retention_windows
from relay.app.wiring.runtime import system_runtime
from relay.domain.disk import DiskState, DiskStatus
from relay.domain.events.restores import ClockBehind, Restore
from relay.operations.backup.archive import Archive, BackupContents
from relay.operations.backup.programs import TIMEOUT_SECONDS, configured_program, format_size, show_progress
from relay.operations.backup.selection import Selection
from relay.operations.database import count_replicas, existing_database, warn_of_new_database
from relay.operations.reencryption import ReencryptionResult, reencrypt
from relay.process.errors import CannotRun
from relay.settings import Settings, check_database
from relay.store.backup.restores import LoadedDump, RestoreRejected, describe_schema, load_dump, record_restore
from relay.store.db.database import CommitMode
from relay.store.db.errors import NotMigrated
from relay.store.db.inspection import DatabaseInspector
from relay.store.db.migrate import migrations, pending_migrations, reject_later_schema
from relay.store.disk.forecast import DiskForecast
from relay.store.encryption.keys import EncryptionKeyMismatch, check_keys
from relay.wording.disk import REMEDY, format_space

_COMMITS = CommitMode.SERVER_DEFAULT
"""A restore waits for synchronous standbys, so that a failover cannot undo the jump in positions."""


_GIVE_UP = "If a key is lost, add --give-up to restore everything except the secrets that it encrypted."


class Restored(NamedTuple):
    """The record of a restore, and the result of giving up lost keys if that was requested."""

    restore: Restore
    secrets: ReencryptionResult | None


async def restore_backup(
    settings: Settings, path: Path, log: LogMessage, pg_restore: Path | None = None, *, give_up: bool = False
) -> Restored:
    """Fill an empty database from a backup, and migrate it. May raise `CannotRun` or `SettingsError`.

    With `give_up`, a missing encryption key is no longer required, and its secrets stay unreadable.
    """
    check_database(settings, advice="set the backup's keys, or a new one from `relay admin secret-key` with --give-up")
    is_embedded = settings.database_url is None
    directory = settings.data_dir.expanduser().absolute()
    archive = Archive(path, pg_restore or configured_program(settings, "pg_restore"))
    async with show_progress(log, lambda: f"Checking {path}: {format_size(archive.bytes_read)} of rows"):
        contents = await archive.inspect()
    total = format_size(archive.bytes_read)
    archive.bytes_read = 0  # The restore reads the file again, and shows its own progress.
    try:
        # Called only to reject a backup whose migrations this version cannot continue from.
        pending_migrations(contents.migrations, migrations())
    except NotMigrated as error:
        raise CannotRun(f"Cannot restore {path}: {error}.") from error
    if not give_up:
        _check_backup_keys(settings, directory, contents)
    selection = contents.selection  # The PostgreSQL schema that has Relay's tables, and the dump's entries for it.
    warn_of_new_database(settings, log)
    async with AsyncExitStack() as stack:
        if is_embedded:
            await stack.enter_async_context(local_database(settings, count_replicas(directory), log=log, warn=log))
        installation = find_installation(settings)
        async with (
            installation.database("relay restore", 1, commits=_COMMITS, timeout=TIMEOUT_SECONDS) as database,
            show_progress(log, lambda: f"Restoring: {format_size(archive.bytes_read)} of {total}, then the indexes"),
        ):
            with database_errors(RestoreRejected, ClockBehind):
                async with load_dump(database, partial(archive.steps, selection.entries, selection.schema)) as loaded:
                    await _restore_others(loaded, archive, selection, log)
        if loaded.schema != selection.schema:
            log(f"The backup's schema {selection.schema} was restored as {loaded.schema}, which this connection uses")
        if is_embedded:
            forget_external_database(directory)
        secrets = await _give_up_keys(installation, settings, log) if give_up else None
        await _migrate(installation, settings, log)
        disk = await _forecast_disk(settings, installation, log) if is_embedded else None
    if is_embedded and read_keys(directory) is None:
        log(f"Keep RELAY_SECRET_KEYS set when you start Relay, or put the keys in {directory / KEY_FILE}")
    if disk is not None:  # The server has stopped, so it has deleted the WAL that it no longer needs.
        _warn_of_little_space(disk.cached_status(), log)
    return Restored(loaded.restore, secrets)


async def _give_up_keys(installation: Installation, settings: Settings, log: LogMessage) -> ReencryptionResult:
    """Give up the missing keys. This precedes the conversion of old endpoints, which would otherwise need them."""
    try:
        await migrate_database(installation, log)
        return await reencrypt(settings, give_up=True, on_progress=lambda _done, _total: None, log=log)
    except CannotRun as error:
        remedy = "Run `relay migrate`, `relay admin reencrypt --give-up`, and `relay migrate` again."
        raise CannotRun(f"The data is restored, but Relay cannot start yet. {remedy} {error}") from error


async def _forecast_disk(settings: Settings, installation: Installation, log: LogMessage) -> DiskForecast | None:
    """Measure the restored backlog while the server runs. The forecast can then be read after the server stops."""
    try:
        async with installation.database("relay restore", 1) as database:
            forecast = DiskForecast(database, retention_windows(settings), system_runtime())
            with database_errors():
                await forecast.status()
    except CannotRun as error:
        log(f"Warning: the volume's free space was not checked. {error}")
        return None
    return forecast


def _warn_of_little_space(status: DiskStatus | None, log: LogMessage) -> None:
    if status is None or status.state is DiskState.OK:
        return
    if status.state is DiskState.FULL:
        log(f"Warning: the volume is too full for new events, so Relay will reject them when it starts. {REMEDY}")
    else:
        log(f"Warning: the volume has only {format_space(status.space.available)} left for new events. {REMEDY}")


async def _restore_others(loaded: LoadedDump, archive: Archive, selection: Selection, log: LogMessage) -> None:
    """Restore the objects that are not Relay's one by one, so that a failure skips only that object."""
    if selection.others:
        log(f"Also restoring {len(selection.others):,} objects that are not Relay's, beyond the total above")
    for entry in selection.others:
        try:
            async with aclosing(archive.steps([entry], selection.schema, loaded.schema)) as steps:
                await loaded.add(steps)
        except (RestoreRejected, CannotRun) as error:
            log(f"Warning: skipped {entry}: {one_line(error)}")


async def mark_restored(settings: Settings, since: datetime | None, log: LogMessage) -> Restore:
    """Prepare a database that another tool restored: record the restore, move the positions and migrate.

    May raise `CannotRun` or `SettingsError`.
    """
    async with existing_database(settings, log):
        installation = find_installation(settings)
        async with installation.database("relay restore", 1, commits=_COMMITS, timeout=TIMEOUT_SECONDS) as database:
            with database_errors(RestoreRejected, ClockBehind, EncryptionKeyMismatch, NotMigrated):
                if not (await describe_schema(database)).is_relay:
                    raise CannotRun("The database has no Relay tables. Restore it first, or check DATABASE_URL.")
                await reject_later_schema(database)
                sessions = await DatabaseInspector(database).sessions()
                if any(name.startswith(("relay gateway", "relay dispatcher")) for name in sessions):
                    raise CannotRun("Relay is running on this database. Stop all gateways and dispatchers first.")
                await check_keys(database, installation.vault())
                restore = await record_restore(database, since)
        await _migrate(installation, settings, log)
    return restore


def _check_backup_keys(settings: Settings, directory: Path, contents: BackupContents) -> None:
    """Raise `CannotRun` unless the configured keys include every key that the backup's secrets need."""
    if not contents.key_markers:
        return
    keys = settings.secret_keys or read_keys(directory)
    if keys is None:
        raise CannotRun(
            "The backup needs its secret key, so nothing was changed. Set RELAY_SECRET_KEYS, or copy the original "
            f"data directory's {KEY_FILE} file to {directory / KEY_FILE}. {_GIVE_UP}"
        )
    vault = open_vault(keys)
    if any(vault.key_of(marker) is None for marker in contents.key_markers):
        source = "RELAY_SECRET_KEYS" if settings.secret_keys else directory / KEY_FILE
        raise CannotRun(
            f"{source} lacks a secret key that the backup needs, so nothing was changed. Use all the keys that "
            f"Relay had when the backup was made. {_GIVE_UP}"
        )


async def _migrate(installation: Installation, settings: Settings, log: LogMessage) -> None:
    try:
        await upgrade_database(installation, settings, log)
    except CannotRun as error:
        raise CannotRun(f"The data is restored, but not migrated. Run `relay migrate`. {error}") from error
