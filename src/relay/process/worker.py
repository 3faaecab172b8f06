"""The event loop, signal handling and shutdown that all worker processes share.

Each role's module, such as `relay.app.gateway`, has a `program` that calls `main`. Only a worker pool starts it. On
SIGTERM, or when the parent exits, the worker finishes its work in progress within a timeout. A worker that cannot start
reports the reason to its parent.
"""

import argparse
import asyncio
import contextlib
import gc
import logging
import os
import signal
import socket
import sys
import time
from collections.abc import Sequence
from pathlib import Path

import uvloop

from relay.observability.logs.formatting import LogHandler, configure, install_exception_hooks
from relay.observability.metrics import MetricsSlot
from relay.portability.resources import raise_open_file_limit, tune_allocator
from relay.process.context import WorkerContext, WorkerMain
from relay.process.control_socket import ControlSocket, Ready, StartupFailure
from relay.process.errors import CannotRun, import_error_message
from relay.process.metrics_dir import lock_directory
from relay.process.roles import EXIT_CRASHED, Role, ShutdownTimeouts, shutdown_timeouts
from relay.process.watchdog import HEARTBEAT_SECONDS
from relay.settings import Settings, SettingsError, read

MAX_OPEN_FILES = 65_536
"""The open file limit to request. The usual limit of 1,024 is too low for a dispatcher's concurrent connections."""

# With Python's default of 700, a collection runs every few dozen requests, frees little, and costs the gateway a tenth
# of its CPU time.
GC_THRESHOLD = 20_000
"""Allocations between garbage collections of the youngest generation."""


def main(role: Role, body: WorkerMain, arguments: Sequence[str] | None = None) -> int:
    """Run `body`, the role's entry point, until the worker stops. Return the process's exit status."""
    options = _parse_options(role, arguments)
    control_socket = ControlSocket(options.control)
    # The parent handles Ctrl-C, even if the signal is sent to the whole process group.
    signal.signal(signal.SIGINT, signal.SIG_IGN)
    prepare_process()
    try:
        settings = read(os.environ)
        log_writer = configure(settings.log_format, settings.log_level, process=role.value)
        install_exception_hooks()
        if options.metrics_dir is not None:
            lock_directory(options.metrics_dir)  # The lock is held until the process exits.
        with asyncio.Runner(loop_factory=uvloop.new_event_loop) as runner:
            runner.run(
                _run_worker(body, shutdown_timeouts(role, settings), settings, options, control_socket, log_writer)
            )
    except (CannotRun, SettingsError) as error:
        control_socket.report(StartupFailure(str(error)))
        return 1
    except ImportError as error:
        control_socket.report(StartupFailure(import_error_message(error)))
        return 1
    except Exception:  # noqa: BLE001 - The parent replaces this worker.
        log_crash(role)
        return EXIT_CRASHED
    finally:
        control_socket.close()
    return 0


def prepare_process() -> None:
    """Apply the process-wide settings that every role needs."""
    raise_open_file_limit(MAX_OPEN_FILES)
    tune_allocator()
    # asyncpg's pool warns when the database is unavailable. Relay already logs that outage, once and without a
    # traceback.
    logging.getLogger("asyncpg.pool").setLevel(logging.ERROR)


def log_crash(role: Role) -> None:
    """Log the exception that is being handled."""
    logging.getLogger("relay").critical(
        "worker_crashed", exc_info=sys.exception(), extra={"fields": {"role": role.value}}
    )


def _parse_options(role: Role, arguments: Sequence[str] | None) -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog=f"python -m {role.module}", description="Internal command that Relay starts.")
    parser.add_argument("--slot", type=int, required=True)
    # These two are inherited file descriptors: the listening socket, and the control socket to the parent.
    parser.add_argument("--listen", type=int, required=True)
    parser.add_argument("--control", type=int, required=True)
    parser.add_argument("--metrics-dir", type=Path)
    return parser.parse_args(arguments)


async def _run_worker(
    body: WorkerMain,
    timeouts: ShutdownTimeouts,
    settings: Settings,
    options: argparse.Namespace,
    control_socket: ControlSocket,
    log_writer: LogHandler,
) -> None:
    shutdown = Shutdown(timeouts.delay)
    loop = asyncio.get_running_loop()
    loop.add_signal_handler(signal.SIGTERM, shutdown.begin)
    control_socket.watch(lambda: _on_parent_exit(loop, shutdown, timeouts, log_writer))
    _send_heartbeats(loop, control_socket)
    listener = socket.socket(fileno=options.listen)
    # uvloop passes every inheritable descriptor to a child, and a sandbox process would then hold the port.
    listener.set_inheritable(False)
    await body(
        WorkerContext(
            settings=settings,
            listener=listener,
            slot=None if options.metrics_dir is None else MetricsSlot(options.metrics_dir, options.slot),
            drain_seconds=timeouts.drain,
            leaving=shutdown.leaving,
            stop=shutdown.stop,
            close_listener=shutdown.close_listener,
            log_writer=log_writer,
            ready=lambda: ready(control_socket),
        )
    )


class Shutdown:
    """The events that signal the stages of a worker's shutdown.

    `leaving` makes readiness checks fail. `stop` follows `delay_seconds` later. `close_listener` asks the worker to
    free its port. It is set at once if the parent has exited, because a new parent needs the port.
    """

    def __init__(self, delay_seconds: float) -> None:
        self._delay_seconds = delay_seconds
        self.leaving = asyncio.Event()
        self.stop = asyncio.Event()
        self.close_listener = asyncio.Event()

    def begin(self) -> None:
        """Start the shutdown. A second call skips the rest of the delay."""
        if self.leaving.is_set() or not self._delay_seconds:
            self.stop_now()
            return
        self.leaving.set()
        asyncio.get_running_loop().call_later(self._delay_seconds, self.stop.set)

    def stop_now(self) -> None:
        self.leaving.set()
        self.stop.set()

    def stop_as_orphan(self) -> None:
        self.stop_now()
        self.close_listener.set()


def ready(control_socket: ControlSocket) -> None:
    """Tune garbage collection, and tell the parent process that this worker is ready."""
    tune_garbage_collection()
    control_socket.report(Ready())


def tune_garbage_collection() -> None:
    """Make collections rare and short. Call this once a role has started."""
    gc.collect()
    # Scanning the long-lived startup objects would block the event loop for 50 to 100 ms in each full collection.
    gc.freeze()
    gc.set_threshold(GC_THRESHOLD)


def _send_heartbeats(loop: asyncio.AbstractEventLoop, control_socket: ControlSocket) -> None:
    loop.call_later(HEARTBEAT_SECONDS, _send_heartbeats, loop, control_socket)
    control_socket.heartbeat()


def _on_parent_exit(
    loop: asyncio.AbstractEventLoop, shutdown: Shutdown, timeouts: ShutdownTimeouts, log_writer: LogHandler
) -> None:
    """Stop the worker after its parent process has exited, and force an exit if the stop timeout passes.

    This runs in the control socket's thread, so its sleep does not block the event loop.
    """
    with contextlib.suppress(RuntimeError):  # The loop is already closed.
        loop.call_soon_threadsafe(shutdown.stop_as_orphan)
    time.sleep(timeouts.stop)
    log_writer.flush()
    os._exit(EXIT_CRASHED)
