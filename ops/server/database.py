"""Inspect the service's database. This runs as the service's user, with Relay's Python.

database.py activity    Print `migrating`, `idle` or `unreachable`.
database.py keys        Print `none` if the installation has never had a credential, or else `some`.
database.py open        Start the database if needed, print `open`, and keep it running until standard input ends.
database.py facts       Print what a copy of the backup needs, as JSON. This includes the secret keys.
database.py verify      Start the database if needed, print what it holds, and verify it.
"""

import asyncio
import json
import sys
from functools import partial

from relay.app.installation import Installation, database_errors, find_installation
from relay.cli.input.settings import DATABASE, read_settings, startup_errors
from relay.command_errors import CommandFailed
from relay.operations.database import existing_database
from relay.process.errors import CannotRun
from relay.settings import Settings
from relay.settings.conninfo import parse_conninfo
from relay.store.auth.credentials import CredentialStore
from relay.store.backup.status import BackupStore

IS_MIGRATING = """
select exists (select from pg_stat_activity
               where datname = current_database() and application_name = 'relay migrate')"""
COUNTS = """
select (select count(*) from tenants where removed_at is null) as tenants,
       (select count(*) from endpoints where removed_at is null) as endpoints,
       (select count(*) from sources where removed_at is null and (auth <> '{}' or provider is not null)) as sources,
       (select count(*) from keys where revoked_at is null) as keys"""
FILE_PARAMETERS = ("sslrootcert", "sslcert", "sslkey", "sslcrl", "passfile")
TIMEOUT_SECONDS = 60.0


async def print_activity(settings: Settings) -> None:
    try:
        async with find_installation(settings).database("relay install", 1, timeout=TIMEOUT_SECONDS) as database:
            with database_errors():
                async with database.connection() as connection:
                    print("migrating" if await connection.fetchval(IS_MIGRATING) else "idle")
    except CannotRun:
        print("unreachable")


async def print_keys(settings: Settings) -> None:
    installation = find_installation(settings)
    async with installation.database("relay install", 1, timeout=TIMEOUT_SECONDS) as database:
        print("some" if await CredentialStore(database, installation.vault()).has_had_credential() else "none")


async def keep_open(settings: Settings) -> None:
    async with existing_database(settings, partial(print, file=sys.stderr)):
        print("open", flush=True)
        await asyncio.to_thread(sys.stdin.read)


def connection_files(installation: Installation) -> list[str]:
    """Return the files that the connection strings name."""
    files = []
    for dsn in (installation.dsn, installation.pooler):
        if dsn is not None:
            parameters = parse_conninfo(dsn.expose()).parameters
            files += [parameters[name] for name in FILE_PARAMETERS if name in parameters]
    return files


async def print_facts(settings: Settings) -> None:
    installation = find_installation(settings)
    async with installation.database("relay install", 1, timeout=TIMEOUT_SECONDS) as database:
        with database_errors():
            series = await BackupStore(database).series()
            async with database.connection() as connection:
                (counts,) = await connection.fetch(COUNTS)
                size = await connection.fetchval("select pg_database_size(current_database())")
    facts = {
        "series": series.id,
        "is_empty": counts["tenants"] == 1 and not counts["endpoints"] and not counts["sources"],
        "is_external": settings.database_url is not None,
        "bytes": size,
        "reserve_bytes": installation.volume.measure().reserve if installation.volume else 0,
        "connection_files": connection_files(installation),
        "secret_keys": [key.expose() for key in installation.keys],
    }
    print(json.dumps(facts))


async def verify(settings: Settings) -> None:
    async with (
        existing_database(settings, partial(print, file=sys.stderr)),
        find_installation(settings).database("relay install", 1, timeout=TIMEOUT_SECONDS) as database,
    ):
        async with database.connection() as connection:
            (counts,) = await connection.fetch(COUNTS)
            for name, count in counts.items():
                print(f"{name}: {count:,}", flush=True)
        process = await asyncio.create_subprocess_exec(sys.executable, "-Im", "relay", "admin", "verify", "--text")
        if await process.wait() != 0:
            raise CannotRun("The data did not pass the verification.")


ACTIONS = {"activity": print_activity, "keys": print_keys, "open": keep_open, "facts": print_facts, "verify": verify}

if __name__ == "__main__":
    action = ACTIONS[sys.argv[1]]
    try:
        with startup_errors():
            asyncio.run(action(read_settings(DATABASE)))
    except CommandFailed as error:
        print(error, file=sys.stderr)
        sys.exit(error.exit_code)
