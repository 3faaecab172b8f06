"""Run a service in the foreground until it receives a signal, then exit with 0.

This module runs the parent process's event loop and converts startup errors to `CommandFailed`.
"""

import asyncio
import logging
import os
import signal
from collections.abc import Callable, Collection, Coroutine, Iterable, Mapping
from functools import partial

from relay.app.service import run_service, worker_count
from relay.cli.input.settings import ALL, SERVICE, read_settings, startup_errors
from relay.cli.output.streams import Streams
from relay.observability.logs.formatting import configure, install_exception_hooks
from relay.process.pid1 import fork_if_pid1
from relay.process.prefork import ForkedWorkers, forked_workers
from relay.process.roles import Role
from relay.process.signals import until_interrupted
from relay.settings import LogLevel, Settings
from relay.settings.loader import variable_warnings, without_unused


def run(
    roles: Iterable[Role],
    settings: Settings,
    body: Callable[[ForkedWorkers, asyncio.Event], Coroutine[None, None, None]],
    loop_factory: Callable[[], asyncio.AbstractEventLoop] | None = None,
) -> None:
    """Fork the workers of `roles`, then run `body` until a signal stops it. Raise `CommandFailed` if it cannot run."""
    # A launcher may have ignored this signal. The kernel would then discard every child's exit status.
    signal.signal(signal.SIGCHLD, signal.SIG_DFL)
    # As a container's first process, leave a parent behind to reap orphans and forward signals.
    fork_if_pid1()
    workers = [role for role in roles for _ in range(worker_count(role, settings))]
    with startup_errors(), forked_workers(workers) as forked, asyncio.Runner(loop_factory=loop_factory) as runner:
        runner.run(until_interrupted(partial(body, forked)))


def configure_logging(settings: Settings) -> None:
    """Configure this process's logs, and log unknown variables. httpx logs each request only at the debug level."""
    configure(settings.log_format, settings.log_level)
    install_exception_hooks()
    if settings.log_level is not LogLevel.DEBUG:
        logging.getLogger("httpx").setLevel(logging.WARNING)
    for warning in variable_warnings(os.environ):
        log_notice(warning)


def log_notice(text: str) -> None:
    logging.getLogger("relay").warning("notice", extra={"fields": {"detail": text}})


def worker_environment(command_line: Mapping[str, str], used: Collection[str] = ALL) -> dict[str, str]:
    """Return the environment without the settings that are not `used`, overridden by those from the command line."""
    return {**without_unused(os.environ, used), **command_line}


def serve(role: Role, streams: Streams, workers: int | None) -> None:
    """Run a gateway or dispatcher. `workers` overrides RELAY_WORKERS."""
    command_line = {} if workers is None else {"RELAY_WORKERS": str(workers)}
    settings = read_settings(SERVICE, command_line=command_line)
    configure_logging(settings)

    def started(url: str) -> None:
        streams.status(
            {"running": role, "url": url, "workers": settings.workers},
            f"Running {role} at {url} with {settings.workers} worker(s). Press Ctrl-C to stop.",
        )

    async def body(forked: ForkedWorkers, force_stop: asyncio.Event) -> None:
        environment = worker_environment(command_line, SERVICE)
        await run_service(
            role, settings, environment, forked=forked, on_started=started, warn=log_notice, force_stop=force_stop
        )

    run([role], settings, body)
