"""`relay dispatcher`: run a dispatcher in the foreground."""

import click

from relay.cli.foreground import serve
from relay.cli.input.options import Command, example, json_option, workers_option
from relay.cli.output.streams import Streams
from relay.process.roles import Role


@click.command("dispatcher", Command, epilog=example("relay dispatcher --workers 2"))
@workers_option
@json_option
@click.pass_obj
def command(streams: Streams, workers: int | None) -> None:
    """Run the dispatcher, which delivers events to endpoints.

    Run `relay migrate` first. You can run any number of dispatchers. Metrics and health checks are served at
    RELAY_METRICS_BIND. On SIGTERM, the dispatcher finishes requests in progress, releases its other deliveries and
    exits with 0.
    """
    serve(Role.DISPATCHER, streams, workers)
