"""`relay admin outbox`: run the Python client's `relay-outbox` command without installing the client."""

import click

from relay.cli.bundled_client import use_bundled_client
from relay.cli.input.options import Command, example
from relay.cli.output.streams import Streams
from relay.command_errors import CommandFailed


@click.command(
    "outbox",
    Command,
    context_settings={"allow_interspersed_args": False},
    epilog=example("relay admin outbox schema", "relay admin outbox status --database-url postgresql://localhost/shop"),
)
@click.argument("arguments", nargs=-1, required=True, metavar="COMMAND...")
@click.pass_obj
def command(streams: Streams, arguments: tuple[str, ...]) -> None:
    """Set up your application's outbox, and manage its rejected rows.

    COMMAND is schema, create-tables, status, retry or discard, and each has its own --help. The output is text, even
    when piped, except for `status --json`. To forward the rows, run `relay forward`.
    """
    use_bundled_client()
    from relay_client.__main__ import run  # noqa: PLC0415 - it is not on the path until now

    try:
        output = run(arguments, "relay admin outbox")
    except SystemExit as stop:
        if isinstance(stop.code, str):
            raise CommandFailed(" ".join(stop.code.removeprefix("Error: ").split())) from None
        raise click.exceptions.Exit(stop.code or 0) from None
    if arguments[0] in ("retry", "discard"):
        streams.mark_done("the rows were changed")
    with streams.writing() as out:
        out.write(output)
