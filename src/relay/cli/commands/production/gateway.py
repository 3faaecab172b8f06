"""`relay gateway`: run a gateway in the foreground."""

import click

from relay.cli.foreground import serve
from relay.cli.input.options import Command, example, json_option, workers_option
from relay.cli.output.streams import Streams
from relay.process.roles import Role


@click.command("gateway", Command, epilog=example("relay gateway --workers 2"))
@workers_option
@json_option
@click.pass_obj
def command(streams: Streams, workers: int | None) -> None:
    """Run the gateway, which accepts events and serves the HTTP API at RELAY_BIND.

    Run `relay migrate` first. Until credentials exist, the gateway listens only on loopback. On SIGTERM, it finishes
    requests in progress and exits with 0.
    """
    serve(Role.GATEWAY, streams, workers)
