"""`relay admin testkit`: run the test receiver in the foreground.

The receiver runs in a pool of one worker process, so it stops and restarts like the other services.
"""

import asyncio

import click

from relay.app.service import bind_socket, worker_pool
from relay.cli.foreground import configure_logging, log_notice, run, worker_environment
from relay.cli.input.options import Command, example, json_option
from relay.cli.input.settings import TESTKIT, read_settings
from relay.cli.output.streams import Streams
from relay.process.prefork import ForkedWorkers
from relay.process.roles import Role
from relay.process.sockets import bound_address, local_url


@click.command("testkit", Command, epilog=example("relay admin testkit", "curl http://127.0.0.1:9099/"))
@json_option
@click.pass_obj
def command(streams: Streams) -> None:
    """Run a test receiver at RELAY_TESTKIT_BIND that simulates healthy and failing endpoints.

    The first path segment selects the mode, such as /ok, /verify or /slow?ms=200. `GET /` lists the modes, and `GET
    /received` lists the requests received.

    It also simulates the Telegram Bot API and the webhooks of Discord and Slack. Set RELAY_TELEGRAM_URL and
    RELAY_SLACK_URL to its address, and RELAY_DISCORD_URL to its address followed by /api.
    """
    settings = read_settings(TESTKIT)
    configure_logging(settings)

    async def body(forked: ForkedWorkers, force_stop: asyncio.Event) -> None:
        listener = bind_socket(Role.RECEIVER, settings)
        url = local_url(bound_address(listener))
        pool = worker_pool(
            Role.RECEIVER,
            settings,
            worker_environment({}, TESTKIT),
            listener=listener,
            forked=forked,
            warn=log_notice,
            force_stop=force_stop,
        )
        async with pool as running:
            streams.status({"running": "testkit", "url": url}, f"Test receiver running at {url}. Press Ctrl-C to stop.")
            await running.watch()

    run([Role.RECEIVER], settings, body)
