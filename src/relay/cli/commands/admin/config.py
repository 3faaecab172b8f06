"""`relay admin config`: show the effective settings, with secrets masked."""

import click
from rich.text import Text

from relay.app.wiring.broker import broker_address
from relay.cli.input.options import Command, example, json_option
from relay.cli.input.settings import ALL, read_settings, startup_errors
from relay.cli.output.streams import Streams
from relay.cli.output.tables import escaped_text, key_values, show, table
from relay.portability.resources import fitting_pool_size, hard_open_file_limit
from relay.settings import EffectiveSetting, Origin, effective_settings, memory_warnings, security_warnings


@click.command("config", Command, epilog=example("RELAY_WORKERS=2 relay admin config"))
@json_option
@click.pass_obj
def command(streams: Streams) -> None:
    """Show every setting with its effective value and source.

    The values are those of this shell, so run it with your service's environment and limits. Secrets are masked. If any
    settings are invalid, all of the errors are shown instead.
    """
    settings = read_settings(ALL)
    with startup_errors():
        broker_address(settings)  # Report the errors that a dispatcher would report at startup.
    for warning in (*security_warnings(settings), *memory_warnings(settings)):
        streams.note(warning)
    size = fitting_pool_size(settings.http_pool, settings.global_concurrency, hard_open_file_limit())
    if size < settings.http_pool:
        streams.note(
            f"The open file limit lowers RELAY_HTTP_POOL to {size}. Raise the limit to four times the setting."
        )
    rows = effective_settings(settings)
    if streams.json:
        streams.document([{"name": row.name, "value": row.value or None, "origin": row.origin} for row in rows])
        return
    fallback = key_values((row.name, Text.assemble(escaped_text(row.value), "  ", _origin(row))) for row in rows)
    cells = [(row.name, row.value, _origin(row)) for row in rows]
    show(streams, table(("setting", "value", "from"), cells, wrappable=("from",), fallback=fallback))


def _origin(row: EffectiveSetting) -> Text:
    not_set_by_user = (Origin.DEFAULT, Origin.FOLLOWS)
    return escaped_text(row.origin, "dim" if row.origin in not_set_by_user else "bold")
