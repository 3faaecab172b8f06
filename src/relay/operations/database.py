"""Start the embedded database, if needed, for commands that access it directly."""

import re
from collections.abc import AsyncIterator, Iterator
from contextlib import asynccontextmanager, contextmanager
from pathlib import Path

from relay.app.installation import Installation, complete_dsn, find_installation
from relay.app.local_database import LogMessage, local_database
from relay.app.migration import migrate_database
from relay.app.volume import check_not_external
from relay.app.wiring.embedded import SERVICE_SETTINGS_ADVICE, names_a_server
from relay.embedded import EmbeddedError, running_dsn
from relay.embedded.layout import ServerPaths, translate_os_errors
from relay.portability.paths import is_directory, is_present
from relay.process.errors import CannotRun
from relay.settings import Settings
from relay.settings.conninfo import ConnectionString, parse_conninfo

_REPLICA = re.compile(r"r[1-9]")  # Each embedded server has a directory in `pg`: r1, r2 and so on.


@asynccontextmanager
async def ensure_database(settings: Settings, log: LogMessage) -> AsyncIterator[Installation]:
    """Yield the database's connection details and encryption keys, starting the embedded database if needed.

    If this call started the database, it applies the SQL migrations, and stops the database on exit. It converts no
    endpoint, so that a lost key can be given up first.
    """
    directory = settings.data_dir.expanduser().absolute()
    if _running_dsn(settings, directory) is not None:
        yield find_installation(settings)
        return
    check_not_external(directory, settings.initial_api_key)
    warn_of_new_database(settings, log)
    async with local_database(settings, count_replicas(directory), log=log, warn=log):
        installation = find_installation(settings)
        await migrate_database(installation, log)
        yield installation


@asynccontextmanager
async def existing_database(
    settings: Settings, log: LogMessage, programs: Path | None = None
) -> AsyncIterator[ConnectionString]:
    """Yield the database's URL, starting the embedded database if needed, but never creating or migrating it.

    `programs` is a directory of PostgreSQL executables to use instead of the bundled ones.
    """
    directory = settings.data_dir.expanduser().absolute()
    if (dsn := _running_dsn(settings, directory)) is not None:
        yield dsn
        return
    require_database(settings)
    async with local_database(settings, count_replicas(directory), log=log, warn=log, programs=programs):
        yield find_installation(settings).dsn


def require_database(settings: Settings) -> None:
    """Raise `CannotRun` unless DATABASE_URL is set or the data directory has a database."""
    if not _has_database(settings):
        advice = SERVICE_SETTINGS_ADVICE if names_a_server() else "Set DATABASE_URL or RELAY_DATA_DIR."
        raise CannotRun(f"There is no database in {settings.data_dir.expanduser().absolute()}. {advice}")


def warn_of_new_database(settings: Settings, log: LogMessage) -> None:
    """Warn before creating an embedded database, because the user may have meant an existing one."""
    if not _has_database(settings):
        log(
            f"Warning: this creates a new database in {settings.data_dir.expanduser().absolute()}. If you meant "
            "an existing Relay's database, run the command on its server, with its DATABASE_URL or RELAY_DATA_DIR."
        )


def describe_database(settings: Settings) -> str:
    """Return the data directory, or the external database as `HOST:PORT/NAME`, without credentials."""
    if settings.database_url is None:
        return str(settings.data_dir.expanduser().absolute())
    info = parse_conninfo(complete_dsn(settings, "DATABASE_URL", settings.database_url).expose())
    servers = ",".join(f"{host or 'localhost'}:{port or 5432}" for host, port in info.addresses)
    name = info.parameters.get("dbname") or info.parameters.get("user", "")
    return f"{servers}/{name}"


def _has_database(settings: Settings) -> bool:
    if settings.database_url is not None:
        return True
    directory = settings.data_dir.expanduser().absolute()
    with _directory_errors(directory):
        return any(is_present(server / "PG_VERSION") for server in _server_directories(directory))


def _running_dsn(settings: Settings, directory: Path) -> ConnectionString | None:
    if settings.database_url is not None:
        return complete_dsn(settings, "DATABASE_URL", settings.database_url)
    with _directory_errors(directory):
        dsn = running_dsn(directory)
    return None if dsn is None else ConnectionString(dsn)


def count_replicas(directory: Path) -> int:
    """Return the number of embedded PostgreSQL servers in the data directory, or 1 if there are none yet."""
    with _directory_errors(directory):
        return max(1, len(_server_directories(directory)))


def _server_directories(directory: Path) -> list[Path]:
    home = ServerPaths(directory).home
    return [path for path in home.iterdir() if _REPLICA.fullmatch(path.name)] if is_directory(home) else []


@contextmanager
def _directory_errors(directory: Path) -> Iterator[None]:
    """Raise `CannotRun` if the block cannot read the data directory."""
    try:
        with translate_os_errors(ServerPaths(directory)):
            yield
    except EmbeddedError as error:
        raise CannotRun(str(error)) from error
