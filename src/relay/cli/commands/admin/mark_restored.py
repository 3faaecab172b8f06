"""`relay admin mark-restored`: prepare a database that another tool restored."""

from datetime import UTC, datetime
from pathlib import Path

import click

from relay.cli.input.options import Command, as_rfc_3339, data_option, example, json_option
from relay.cli.input.settings import UPGRADE, read_settings
from relay.cli.interruptible import run_interruptible
from relay.cli.output.restores import show_restore
from relay.cli.output.streams import Streams
from relay.operations.backup.restore import mark_restored


class _ExactTime(click.DateTime):
    """A time with a time zone. A date or an age would be too vague for a restore."""

    def convert(self, value: str, param: click.Parameter | None, ctx: click.Context | None) -> datetime:
        return super().convert(as_rfc_3339(value), param, ctx)


@click.command("mark-restored", Command, epilog=example("relay admin mark-restored --since 2026-11-30T09:00:00Z"))
@click.option(
    "--since",
    type=_ExactTime(["%Y-%m-%dT%H:%M:%S%z", "%Y-%m-%dT%H:%M:%S.%f%z"]),
    metavar="TIME",
    help="The time that the database was restored to, with a time zone. Defaults to the last activity in it.",
)
@data_option
@json_option
@click.pass_obj
def command(streams: Streams, since: datetime | None, data: Path | None) -> None:
    """Prepare a database that you restored with another tool.

    Run it after restoring a snapshot, a point in time or a copy of the data directory, before you start Relay. Like
    `relay admin restore`, it moves journal positions forward, records the restore for `relay admin verify`, and runs
    migrations.
    """
    if since is not None and not datetime.fromtimestamp(0, UTC) <= since <= datetime.now(UTC):
        raise click.UsageError("--since must be a time between 1970 and now.")
    settings = read_settings(UPGRADE, command_line={} if data is None else {"RELAY_DATA_DIR": str(data)})
    show_restore(streams, run_interruptible(mark_restored(settings, since, streams.note)))
