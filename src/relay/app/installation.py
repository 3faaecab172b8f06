"""Locate an installation's database and encryption keys, and check them at startup.

The database is either external or embedded. With the embedded database, the encryption keys are stored in a file that
is written atomically and is readable only by its owner. Relay never removes a key from that file.
"""

import os
from collections.abc import AsyncIterator, Awaitable, Callable, Iterator
from contextlib import asynccontextmanager, contextmanager
from dataclasses import dataclass, field
from pathlib import Path

from relay.app.wiring.embedded import embedded_dsn
from relay.app.wiring.runtime import system_runtime
from relay.domain.auth.secret import Secret
from relay.domain.files.text import InvalidFile
from relay.embedded.layout import ServerPaths
from relay.portability.atomic_files import write_atomically
from relay.portability.files import flush_path
from relay.process.errors import CannotRun
from relay.settings import BindAddress, Settings, check_database
from relay.settings.conninfo import ConnectionString, InvalidConninfo, parse_conninfo
from relay.settings.files import read_lines
from relay.store.auth.credentials import CredentialStore
from relay.store.db.database import CommitMode, Database
from relay.store.db.errors import (
    ConnectionRejected,
    HostUnknown,
    LoginRejected,
    NoSuchDatabase,
    NotMigrated,
    NotPermitted,
    QuorumNotConfigured,
    StoreUnavailable,
    TlsFailed,
    TooManyConnections,
    UnexpectedPooler,
)
from relay.store.db.migrate import check_migrated
from relay.store.disk.guard import DiskGuard
from relay.store.disk.volume import Volume
from relay.store.encryption.keys import EncryptionKeyMismatch, register_keys
from relay.store.encryption.vault import InvalidKey, Vault, new_key
from relay.store.maintenance.health import HealthStore
from relay.store.upgrade.conversion import check_converted

KEY_FILE = "secret-keys"


_DEFAULT_ADVICE = "Check that the server is running and that DATABASE_URL points to it."
_ADVICE = (
    (LoginRejected, "Check the role and password in DATABASE_URL."),
    (NoSuchDatabase, "Create it with `createdb --owner=ROLE NAME`, or set DATABASE_URL to another database."),
    (ConnectionRejected, "Check the parameters in DATABASE_URL."),
    (TlsFailed, "Check the server's TLS setup, and sslmode and sslrootcert (a CA file or `system`) in DATABASE_URL."),
    (HostUnknown, "Check the host in DATABASE_URL."),
    (UnexpectedPooler, "Point DATABASE_URL directly at the server. Only RELAY_API_POOLER_URL may use a pooler."),
    (NotPermitted, "Make the role in DATABASE_URL the owner: `ALTER DATABASE name OWNER TO role`."),
)


@dataclass(frozen=True, slots=True)
class Installation:
    """The database's connection string and the encryption keys."""

    dsn: ConnectionString
    keys: tuple[Secret, ...]
    pooler: ConnectionString | None = None
    """The connection string of an optional pooler, for work that needs no session state."""
    volume: Volume | None = field(default=None, compare=False)
    """The embedded database's volume."""

    def warnings(self) -> list[str]:
        """Return a warning for each connection parameter that Relay ignores or replaces."""
        dsns = {"DATABASE_URL": self.dsn, "RELAY_API_POOLER_URL": self.pooler}
        warnings = []
        for setting, dsn in dsns.items():
            if dsn is not None:
                warnings += [f"{setting}: {warning}" for warning in parse_conninfo(dsn.expose()).warnings]
        return warnings

    def vault(self) -> Vault:
        """Return a vault that uses these keys. Raise `CannotRun` if a key is invalid."""
        return open_vault(self.keys)

    async def open(
        self, name: str, size: int, *, commits: CommitMode = CommitMode.LOCAL, timeout: float | None = None
    ) -> Database:
        """Open a pool of up to `size` connections named `name`. `timeout` limits each use of a connection.

        Raise `CannotRun` if the database is unavailable.
        """
        with database_errors():
            database = await Database.connect(self.dsn, name=name, size=size, commits=commits, timeout=timeout)
        database.disk = None if self.volume is None else DiskGuard(self.volume, system_runtime())
        return database

    @asynccontextmanager
    async def pooled(self, name: str, size: int, *, timeout: float) -> AsyncIterator[Database]:
        """Yield a pool for work that needs no session state, using the pooler if there is one.

        Raise `CannotRun` if the pooler or the database is unavailable.
        """
        if self.pooler is None:
            async with self.database(name, size, timeout=timeout) as database:
                yield database
            return
        try:
            database = await Database.connect(self.pooler, name=name, size=size, timeout=timeout, pooled=True)
        except StoreUnavailable as error:
            raise CannotRun(
                f"{str(error).rstrip('.')}. Check the pooler at RELAY_API_POOLER_URL and its target."
            ) from error
        try:
            yield database
        finally:
            await database.close()

    @asynccontextmanager
    async def database(
        self, name: str, size: int, *, commits: CommitMode = CommitMode.LOCAL, timeout: float | None = None
    ) -> AsyncIterator[Database]:
        database = await self.open(name, size, commits=commits, timeout=timeout)
        try:
            yield database
        finally:
            await database.close()


def open_vault(keys: tuple[Secret, ...]) -> Vault:
    """Return a vault that uses the keys. Raise `CannotRun` if a key is invalid."""
    try:
        return Vault(keys)
    except InvalidKey as error:
        raise CannotRun(str(error)) from error


def find_installation(settings: Settings) -> Installation:
    """Return the database at `DATABASE_URL`, or else the embedded server running in the data directory.

    Raise `SettingsError` for an external database without keys. Raise `CannotRun` if no embedded server is running or
    its key file is missing, or if flushing a key file fails.
    """
    if key_file := settings.files.get("RELAY_SECRET_KEYS"):
        _flush_keys(key_file)
    if settings.database_url is not None:
        check_database(settings)
        pooler = settings.api_pooler_url
        return Installation(
            complete_dsn(settings, "DATABASE_URL", settings.database_url),
            settings.secret_keys or (),
            None if pooler is None else complete_dsn(settings, "RELAY_API_POOLER_URL", pooler),
        )
    directory = settings.data_dir.expanduser().absolute()
    dsn = embedded_dsn(directory)
    keys = settings.secret_keys or read_keys(directory)
    if keys is None:
        raise CannotRun(f"{directory / KEY_FILE} is missing. Restore it from a backup, or set RELAY_SECRET_KEYS.")
    return Installation(ConnectionString(dsn), keys, volume=Volume(ServerPaths(directory).home))


def complete_dsn(settings: Settings, name: str, dsn: Secret) -> ConnectionString:
    """Add the parameters from `PG*` variables and the service file. May raise `CannotRun`."""
    try:
        return ConnectionString(dsn.expose(), os.environ, settings.files.get(name))
    except InvalidConninfo as error:
        raise CannotRun(f"{name} {error}.") from None


async def check_ready(database: Database, vault: Vault) -> None:
    """Raise `CannotRun` unless the database is upgraded and its secrets are encrypted with the vault's keys."""
    with database_errors(NotMigrated, EncryptionKeyMismatch):
        await check_migrated(database)
        await check_converted(database)
        await register_keys(database, vault)


async def check_pooler(installation: Installation, direct: Database, pooled: Database) -> None:
    """Raise `CannotRun` if the pooler points to a different database."""
    if installation.pooler is None:
        return
    with database_errors():
        if await HealthStore(direct).identity() != await HealthStore(pooled).identity():
            raise CannotRun("RELAY_API_POOLER_URL and DATABASE_URL must point to the same database.")


async def check_quorum(check: Callable[[], Awaitable[object]]) -> None:
    """Raise `CannotRun` if the server is not configured for the requested quorum."""
    try:
        await check()
    except QuorumNotConfigured as error:
        raise CannotRun(f"RELAY_JOURNAL_QUORUM cannot be met: {error}") from error
    except StoreUnavailable as error:
        raise database_error(error) from error


async def check_public_bind(credentials: CredentialStore, address: BindAddress) -> None:
    """Raise `CannotRun` if the address is reachable from other machines and no credential exists."""
    with database_errors():
        if address.is_loopback or not await credentials.is_open():
            return
    raise CannotRun(
        f"RELAY_BIND is {address}, which other machines can reach, but no credential exists yet. Set "
        f"RELAY_INITIAL_API_KEY, run `relay keys create --local`, or set RELAY_BIND to 127.0.0.1:{address.port}."
    )


@contextmanager
def database_errors(*also: type[Exception]) -> Iterator[None]:
    """Raise `CannotRun` if the database is unavailable, or if the block raises one of the `also` exceptions."""
    try:
        yield
    except also as error:
        raise CannotRun(str(error)) from error
    except StoreUnavailable as error:
        raise database_error(error) from error


def database_error(error: StoreUnavailable) -> CannotRun:
    """Convert a database error into a `CannotRun` that includes the remedy."""
    if isinstance(error, TooManyConnections):
        return CannotRun(str(error))
    advice = next((advice for kind, advice in _ADVICE if isinstance(error, kind)), _DEFAULT_ADVICE)
    return CannotRun(f"{one_line(error).rstrip('.')}. {advice}")


def one_line(error: BaseException) -> str:
    return " ".join(str(error).split())


def read_keys(directory: Path) -> tuple[Secret, ...] | None:
    """Return the keys in the data directory, newest first, or None if there is no key file. May raise `CannotRun`."""
    path = directory / KEY_FILE
    try:
        lines = read_lines(path).split()
    except FileNotFoundError:
        return None
    except InvalidFile as error:
        raise CannotRun(error.describe(str(path))) from error
    except OSError as error:
        raise CannotRun(f"Cannot read {path}: {one_line(error)}. Run Relay as the file's owner.") from error
    if not lines:
        raise CannotRun(f"{path} is empty. Restore it from a backup, or delete it if you never created an endpoint.")
    _flush_keys(path)
    return tuple(Secret(line) for line in lines)


def _flush_keys(path: Path) -> None:
    """Flush a key file, because a power cut can empty one that was just edited or copied. May raise `CannotRun`."""
    try:
        flush_path(path)
    except OSError as error:
        raise CannotRun(f"Cannot flush {path}: {error.strerror}. Save its keys, then check the disk.") from error


def ensure_keys(directory: Path) -> tuple[Secret, ...]:
    """Return the keys in the data directory, creating one if there are none. May raise `CannotRun`."""
    existing = read_keys(directory)
    if existing is not None:
        return existing
    key = new_key()
    try:
        directory.mkdir(mode=0o700, parents=True, exist_ok=True)
        write_atomically(directory / KEY_FILE, key.expose() + "\n", overwrite=False)
    except FileExistsError:  # Another process created the file first, so use its key.
        return ensure_keys(directory)
    except OSError as error:
        raise CannotRun(f"Cannot write the encryption key to {directory}: {error.strerror}.") from error
    return (key,)


def add_key(directory: Path) -> int:
    """Add a new encryption key at the top of the key file and return the number of keys. May raise `CannotRun`."""
    existing = read_keys(directory)
    if existing is None:
        raise CannotRun(
            f"{directory / KEY_FILE} does not exist. `relay up` creates it with the embedded database. For an "
            "external database, set the keys in RELAY_SECRET_KEYS."
        )
    # A concurrent call may overwrite this new key. That loses no data, because the key has not been used yet.
    lines = "".join(f"{key.expose()}\n" for key in (new_key(), *existing))
    try:
        file_stat = (directory / KEY_FILE).stat()
        write_atomically(directory / KEY_FILE, lines, owner=(file_stat.st_uid, file_stat.st_gid))
    except OSError as error:
        raise CannotRun(
            f"Cannot replace {directory / KEY_FILE}: {error.strerror}. Run this command as the file's owner."
        ) from error
    return len(existing) + 1
