"""`relay migrate`: run database migrations. Concurrent runs wait for each other."""

import asyncio

import click

from relay.app.initial_key import IGNORED, InitialKey, apply_initial_key
from relay.app.installation import find_installation
from relay.app.migration import upgrade_database
from relay.cli.input.options import Command, example, json_option
from relay.cli.input.settings import UPGRADE, read_settings, startup_errors
from relay.cli.output.streams import Streams
from relay.settings import Settings
from relay.store.db.migrate import migrations


@click.command(
    "migrate",
    Command,
    epilog=example(
        "(umask 077; relay admin secret-key > relay.key)",
        "export RELAY_SECRET_KEYS_FILE=relay.key",
        "DATABASE_URL=postgresql://relay@db/relay relay migrate",
    ),
)
@click.option(
    "--revoke-web-access",
    is_flag=True,
    help="Close Relay's existing tables to PUBLIC and to web roles, such as Supabase's anon.",
)
@json_option
@click.pass_obj
def command(streams: Streams, *, revoke_web_access: bool) -> None:
    """Run database migrations.

    Uses DATABASE_URL, or the embedded database running in RELAY_DATA_DIR. Run this command before the first start and
    after each upgrade. `relay up` runs migrations automatically. Keep your encryption key file safe: stored secrets
    cannot be decrypted without it.
    """
    settings = read_settings((*UPGRADE, "initial_api_key"))
    with startup_errors():
        applied = asyncio.run(_migrate(settings, streams, close_existing=revoke_web_access))
    streams.mark_done("the database was migrated")
    streams.result(
        {"applied": applied}, f"Applied {len(applied)} migration(s)." if applied else "The database is up to date."
    )


async def _migrate(settings: Settings, streams: Streams, *, close_existing: bool) -> list[str]:
    installation, secret = find_installation(settings), settings.initial_api_key
    applied = await upgrade_database(installation, settings, streams.note, close_existing=close_existing)
    if secret is not None and await apply_initial_key(installation, secret, streams.note) is InitialKey.IGNORED:
        streams.note(IGNORED)
    if secret is None and migrations()[0].name in applied:
        streams.note("Next, create the first API key: relay keys create --local --scope operator")
    return applied
