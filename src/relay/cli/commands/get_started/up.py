"""`relay up`: run all of Relay on this machine."""

import asyncio
import threading
from pathlib import Path
from typing import TYPE_CHECKING

import click

from relay.app.up import LocalStack, local_roles, run_local_stack
from relay.cli.foreground import configure_logging, log_notice, run, worker_environment
from relay.cli.input.options import Command, example, json_option, workers_option
from relay.cli.input.settings import ALL, read_settings
from relay.cli.output.streams import Streams
from relay.cli.output.welcome import print_welcome
from relay.operations.backup.schedule import daily_backups
from relay.portability.imports import LazyModule
from relay.process.prefork import ForkedWorkers
from relay.settings import Settings

if TYPE_CHECKING:
    import uvloop

    from relay.cli import demo as demos
    from relay.cli import demo_portal as portal_demo
else:
    uvloop = LazyModule("uvloop")
    demos = LazyModule("relay.cli.demo")
    portal_demo = LazyModule("relay.cli.demo_portal")

DEFAULTS = {"RELAY_METRICS_BIND": "127.0.0.1:9091"}

SINGLE_PROCESS_DEFAULTS = {"RELAY_CLAIM_BATCH": "25"}
"""Small claims keep a single process responsive: it accepts no events while it signs and starts a claim's requests."""

QUORUM_OF_THREE = "2"
"""The default quorum for three database servers. Relay keeps accepting events if any one server fails."""


@click.command("up", Command, epilog=example("relay up --dev --demo"))
@click.option(
    "--dev",
    is_flag=True,
    help="Allow private addresses, plain HTTP and any port, need no key, and start the test receiver.",
)
@click.option("--demo", is_flag=True, help="Send a sample event and show its receipt. Requires --dev.")
@click.option(
    "--demo-portal", is_flag=True, help="Create a sample organization and link to its portal. Requires --dev."
)
@workers_option
@click.option(
    "--single-process",
    is_flag=True,
    help="Run the gateway and dispatcher in one process, which uses less memory. Ignores RELAY_WORKERS.",
)
@click.option(
    "--container",
    is_flag=True,
    help="Save a first API key in the data directory, and warn if that is not on a volume. The default image adds it.",
)
@click.option(
    "--data",
    type=click.Path(path_type=Path, file_okay=False),
    metavar="DIR",
    help="Data directory of the embedded database, created if missing [RELAY_DATA_DIR].",
)
@click.option(
    "--replicas",
    type=click.Choice(["1", "3"]),
    default="1",
    show_default=True,
    help="Number of database servers. With 3, each event is stored on two servers before Relay returns 202.",
)
@json_option
@click.pass_obj
def command(  # noqa: PLR0913 - one argument per option
    streams: Streams,
    *,
    dev: bool,
    demo: bool,
    demo_portal: bool,
    workers: int | None,
    single_process: bool,
    container: bool,
    data: Path | None,
    replicas: str,
) -> None:
    """Run the gateway and dispatcher, with an embedded database unless DATABASE_URL is set.

    Runs migrations first. Without --dev, a new installation gets an API key in the data directory.
    Ctrl-C or SIGTERM shuts everything down gracefully.
    """
    if (demo or demo_portal) and not dev:
        raise click.UsageError(f"{'--demo' if demo else '--demo-portal'} needs the test receiver. Add --dev.")
    command_line = _worker_settings(workers, single_process=single_process)
    if dev:
        command_line["RELAY_ALLOW_PRIVATE_ENDPOINTS"] = "true"
    if data is not None:
        command_line["RELAY_DATA_DIR"] = str(data)
    defaults = DEFAULTS if replicas == "1" else {**DEFAULTS, "RELAY_JOURNAL_QUORUM": QUORUM_OF_THREE}
    if single_process:
        defaults = defaults | SINGLE_PROCESS_DEFAULTS
    settings = read_settings(ALL, command_line=command_line, command_defaults=defaults)
    configure_logging(settings)
    # The workers' environment is built from `command_line`, so add the resolved values to it.
    if replicas != "1":
        command_line["RELAY_JOURNAL_QUORUM"] = str(settings.journal_quorum)
    command_line["RELAY_DATA_DIR"] = str(settings.data_dir.expanduser().absolute())

    def report(text: str) -> None:
        starts_with_word = text.partition(" ")[0].isalpha()  # A server's name or a path keeps its case.
        sentence = text[0].upper() + text[1:] if starts_with_word else text
        streams.status({"progress": text}, sentence)

    async def body(forked: ForkedWorkers, force_stop: asyncio.Event) -> None:
        stack = run_local_stack(
            settings,
            worker_environment(command_line),
            forked=forked,
            receiver=dev,
            replicas=int(replicas),
            log=report,
            warn=log_notice,
            force_stop=force_stop,
            single_process=single_process,
            container=container,
        )
        async with stack as running, daily_backups(settings, container=container, log=report, warn=log_notice):
            await _welcome_and_demo(running, settings, streams, demo=demo)
            if demo_portal:
                await asyncio.to_thread(portal_demo.show_sample_organization, running, settings, streams)
            if not streams.json:
                streams.line("\nPress Ctrl-C to stop.")
            await running.watch()

    roles = local_roles(receiver=dev, single_process=single_process)
    run(roles, settings, body, uvloop.new_event_loop if single_process else None)
    report("stopped")


def _worker_settings(workers: int | None, *, single_process: bool) -> dict[str, str]:
    if not single_process:
        return {} if workers is None else {"RELAY_WORKERS": str(workers)}
    if workers not in (None, 1):
        raise click.UsageError("--single-process cannot run several workers. Remove it or --workers.")
    return {"RELAY_WORKERS": "1"}


async def _welcome_and_demo(stack: LocalStack, settings: Settings, streams: Streams, *, demo: bool) -> None:
    """Print the welcome message, then run the demo if requested. Skip the demo if a required API key is missing."""
    lacks_key = stack.requires_auth and settings.api_key is None
    public_url = settings.public_url or stack.gateway
    print_welcome(stack, streams, public_url=public_url, cli_url=settings.url, with_demo=demo and not lacks_key)
    if demo and lacks_key:
        demos.report_missing_key(streams)
    elif demo:
        await _run_demo(stack, settings, streams)


async def _run_demo(stack: LocalStack, settings: Settings, streams: Streams) -> None:
    """Run the demo in a thread. If this coroutine is canceled, tell the thread to stop."""
    stopped = threading.Event()
    try:
        await asyncio.to_thread(demos.Demo(stack, settings, streams, stopped).run)
    finally:
        stopped.set()
