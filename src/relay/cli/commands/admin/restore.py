"""`relay admin restore`: fill an empty database from a backup."""

from pathlib import Path

import click

from relay.cli.commands.admin.reencrypt import unreadable_documents, unreadable_message
from relay.cli.input.options import Command, data_option, example, json_option
from relay.cli.input.settings import UPGRADE, read_settings
from relay.cli.interruptible import run_interruptible
from relay.cli.output.restores import show_restore
from relay.cli.output.streams import Streams
from relay.operations.backup.restore import restore_backup


@click.command("restore", Command, epilog=example("RELAY_SECRET_KEYS_FILE=relay.key relay admin restore relay.dump"))
@click.argument("file", type=click.Path(path_type=Path, readable=False))
@data_option
@click.option(
    "--pg-restore",
    type=click.Path(path_type=Path, dir_okay=False, exists=True, executable=True),
    metavar="PATH",
    help="Use this pg_restore, if FILE is from a newer pg_dump or is compressed with zstd or lz4.",
)
@click.option("--give-up", is_flag=True, help="Restore without a lost secret key, and list the secrets to replace.")
@json_option
@click.pass_obj
def command(streams: Streams, file: Path, data: Path | None, pg_restore: Path | None, give_up: bool) -> None:
    """Restore a backup into an empty database.

    Uses DATABASE_URL, or creates the embedded database in RELAY_DATA_DIR. Changes nothing if FILE is damaged, the
    secret keys are wrong or the database is not empty. Journal positions jump forward, so that none is issued twice.
    """
    settings = read_settings(UPGRADE, command_line={} if data is None else {"RELAY_DATA_DIR": str(data)})
    restore, secrets = run_interruptible(restore_backup(settings, file, streams.note, pg_restore, give_up=give_up))
    if secrets is None:
        show_restore(streams, restore)
        return
    show_restore(streams, restore, unreadable=unreadable_documents(secrets))
    if secrets.unreadable:
        streams.warn(unreadable_message(secrets))
    if secrets.given_up:
        streams.note("Save the secret keys that Relay now uses, and make a new backup.")
