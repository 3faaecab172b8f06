"""Inspect the service's database. This runs as the service's user, with Relay's Python.

database.py activity    Print `migrating`, `idle` or `unreachable`.
database.py keys        Print `none` if the installation has never had a credential, or else `some`.
database.py open        Start the database if needed, print `open`, and keep it running until standard input ends.
"""

import asyncio
import sys
from functools import partial

from relay.admin.database import existing_database
from relay.app.installation import database_errors, find_installation
from relay.cli.input.settings import DATABASE, read_settings, startup_errors
from relay.command_errors import CommandFailed
from relay.process.errors import CannotRun
from relay.settings import Settings
from relay.store.auth.credentials import CredentialStore

IS_MIGRATING = """
select exists (select from pg_stat_activity
               where datname = current_database() and application_name = 'relay migrate')"""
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


if __name__ == "__main__":
    action = {"activity": print_activity, "keys": print_keys, "open": keep_open}[sys.argv[1]]
    try:
        with startup_errors():
            asyncio.run(action(read_settings(DATABASE)))
    except CommandFailed as error:
        print(error, file=sys.stderr)
        sys.exit(error.exit_code)
