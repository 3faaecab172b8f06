"""`relay admin backup`: write the database to a file or to stdout."""

import sys
from pathlib import Path

import click

from relay.cli.input.options import Command, data_option, example, json_option
from relay.cli.input.settings import DATABASE, read_settings
from relay.cli.interruptible import run_interruptible
from relay.cli.output.streams import Streams
from relay.operations.backup.dump import back_up, stream_backup
from relay.operations.backup.programs import format_size
from relay.operations.database import describe_database


@click.command("backup", Command, epilog=example("relay admin backup relay.dump"))
@click.argument("file", type=click.Path(path_type=Path, dir_okay=False, readable=False))
@click.option("--force", is_flag=True, help="Replace FILE if it exists.")
@data_option
@click.option(
    "--postgres-bin",
    type=click.Path(path_type=Path, file_okay=False, exists=True, resolve_path=True),
    metavar="DIR",
    help="Start the embedded database with these PostgreSQL programs, if an older major version created it.",
)
@click.option(
    "--pg-dump",
    type=click.Path(path_type=Path, dir_okay=False, exists=True, executable=True),
    metavar="PATH",
    help="Use this pg_dump, if the server is newer than the bundled one.",
)
@json_option
@click.pass_obj
def command(
    streams: Streams, file: Path, force: bool, data: Path | None, postgres_bin: Path | None, pg_dump: Path | None
) -> None:
    """Write a consistent backup of the database to FILE, or to stdout if FILE is `-`.

    Uses DATABASE_URL, or the embedded database in RELAY_DATA_DIR. Relay may be running or stopped. The backup does not
    contain the secret keys, so keep a copy of them too. Without them, a restore needs --give-up, and loses the stored
    secrets.
    """
    settings = read_settings(DATABASE, command_line={} if data is None else {"RELAY_DATA_DIR": str(data)})
    if str(file) == "-":
        if streams.json_requested or streams.is_live_terminal:
            raise click.UsageError("A backup is binary. Redirect stdout to a file or a pipe, and omit --json.")
        size = run_interruptible(
            stream_backup(settings, sys.stdout.fileno(), programs=postgres_bin, pg_dump=pg_dump, log=streams.note)
        )
        streams.note(_summary(format_size(size), describe_database(settings)))
        return
    size = run_interruptible(
        back_up(settings, file, overwrite=force, programs=postgres_bin, pg_dump=pg_dump, log=streams.note)
    )
    streams.mark_done("the backup was written")
    name = click.format_filename(file)
    database = click.format_filename(describe_database(settings))
    summary = _summary(f"{name} ({format_size(size)})", database)
    streams.result({"file": name, "bytes": size, "database": database}, summary)


def _summary(backup: str, database: str) -> str:
    return f"Wrote {backup} from the database at {database}. To restore the backup, you also need the secret keys."
