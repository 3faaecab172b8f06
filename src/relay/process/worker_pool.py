"""Start, restart and stop the worker processes of one gateway or dispatcher.

Workers share a listening socket that the parent binds. Each worker has a slot number, which its replacement reuses. A
worker that exits while the pool is running is restarted within `MAX_RESTART_SECONDS`. A frozen worker is killed and
restarted too. All workers have exited by the time `stop` returns.
"""

import asyncio
import contextlib
import os
import signal
import socket
import sys
import time
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from pathlib import Path
from types import TracebackType
from typing import Any, Self

from relay.process.control_socket import Ready, StartupFailure, decode
from relay.process.errors import CannotRun
from relay.process.prefork import ForkedWorker, ForkedWorkers
from relay.process.roles import START_TIMEOUT_SECONDS, Role, ShutdownTimeouts
from relay.process.watchdog import FROZEN_SECONDS, Watchdog

MIN_RESTART_SECONDS = 0.2
MAX_RESTART_SECONDS = 10.0
STABLE_SECONDS = 30.0
"""How long a worker must run before its restart backoff is reset."""

STDERR = 2

FAILED_START_DELAY_SECONDS = 1.0
"""Shutdown delay for a pool that failed to start. No traffic was routed to the pool, so the delay is short."""

KILL_TIMEOUT_SECONDS = 10.0

_Process = asyncio.subprocess.Process | ForkedWorker

OnWarning = Callable[[str], None]

OnWorkerExit = Callable[[int], None]
"""A callback that gets the slot number of a worker that exited unexpectedly. It must not block or raise."""


def _no_cleanup(_: int) -> None:
    """Do nothing."""


@dataclass(frozen=True, slots=True)
class WorkerSpec:
    """The configuration of a pool of `workers` processes that share a role and a socket.

    `environment` is the workers' complete environment. `metrics_dir` is None for a role without metrics. `on_exit`
    cleans up after a worker that exited. `forked` holds idle processes that were forked in advance. The pool uses
    those first, and then spawns new interpreters.
    """

    role: Role
    workers: int
    listener: socket.socket
    environment: Mapping[str, str]
    timeouts: ShutdownTimeouts
    metrics_dir: Path | None = None
    on_exit: OnWorkerExit = _no_cleanup
    forked: ForkedWorkers = field(default_factory=ForkedWorkers)
    frozen_seconds: float = FROZEN_SECONDS

    def arguments(self, slot: int) -> list[str]:
        """Return a worker's arguments, except for its file descriptors."""
        arguments = [f"--slot={slot}"]
        if self.metrics_dir is not None:
            arguments.append(f"--metrics-dir={self.metrics_dir}")
        return arguments

    def command(self, slot: int, control_fd: int) -> list[str]:
        """Return a worker's command line. `-P` keeps the working directory off the module search path."""
        descriptors = [f"--listen={self.listener.fileno()}", f"--control={control_fd}"]
        return [sys.executable, "-P", "-m", self.role.module, *self.arguments(slot), *descriptors]


@dataclass(frozen=True, slots=True)
class _WorkerExit:
    """A worker's exit status (negative for a signal) and the reason it could not start, if it reported one."""

    status: int
    start_error: str | None

    def __str__(self) -> str:
        if self.start_error is not None:
            return f"cannot start ({self.start_error.rstrip('.')})"
        if self.status < 0:
            return f"was killed by signal {signal.Signals(-self.status).name}"
        return f"exited with status {self.status}"


class WorkerPool:
    """A pool of worker processes, used as an async context manager.

    If a worker cannot start, the pool stops all workers and raises `CannotRun`. The caller sets `force_stop` on each
    further stop signal, which cuts the current wait of a shutdown short.
    """

    def __init__(self, spec: WorkerSpec, *, warn: OnWarning, force_stop: asyncio.Event) -> None:
        self._spec = spec
        self._warn = warn
        self._force_stop = force_stop
        self._stopping = asyncio.Event()
        self._has_started = False
        self._alive: dict[int, _Process] = {}  # The running workers, by slot.
        self._supervisors: list[asyncio.Task[None]] = []

    async def __aenter__(self) -> Self:
        try:
            await self._start()
            self._has_started = True
        except BaseException:
            await self.stop()
            raise
        return self

    async def __aexit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        await self.stop()

    async def watch(self) -> None:
        """Wait until the pool has stopped, and re-raise any exception from the tasks that supervise the workers.

        Canceling this call does not affect the pool.
        """
        done, _ = await asyncio.wait(self._supervisors, return_when=asyncio.FIRST_EXCEPTION)
        for supervisor in done:
            supervisor.result()

    async def stop(self) -> None:
        """Stop the workers gracefully, and kill any that exceed the timeouts. Calling this again is safe."""
        timeouts = self._spec.timeouts
        self._stopping.set()
        # Close the parent's copy of the listening socket, so that new connections are refused once the workers have
        # closed their copies.
        self._spec.listener.close()
        self._terminate_all()
        if timeouts.delay:
            await self._wait_shutdown_delay(timeouts.delay if self._has_started else FAILED_START_DELAY_SECONDS)
        if not await self._wait_for_exit(timeouts.stop - timeouts.delay):
            for slot, process in self._alive.items():
                self._warn(f"The {self._name(slot)} did not stop in time. Killing it.")
                _signal(process, signal.SIGKILL)
            await self._wait_for_exit(KILL_TIMEOUT_SECONDS, interruptible=False)

    def _terminate_all(self) -> None:
        for process in self._alive.values():
            _signal(process, signal.SIGTERM)

    async def _wait_shutdown_delay(self, seconds: float) -> None:
        """Let the workers keep accepting requests for `seconds` before they start to shut down.

        A second stop signal ends this delay early. A third also skips the wait for requests in progress.
        """
        if self._alive:
            self._warn(shutdown_delay_notice(self._spec.role, seconds))
        if not await self._wait_for_exit(seconds):
            self._force_stop.clear()  # The next stop signal sets it again.
            self._terminate_all()  # A second SIGTERM ends the workers' own delay.

    async def _wait_for_exit(self, timeout: float, *, interruptible: bool = True) -> bool:
        """Return whether all workers exited in time. If `interruptible`, a forced stop ends the wait."""
        if not self._supervisors:
            return True
        all_exited: asyncio.Future[Any] = asyncio.gather(*self._supervisors, return_exceptions=True)
        waiting = {all_exited}
        if interruptible:
            waiting.add(asyncio.ensure_future(self._force_stop.wait()))
        try:
            await asyncio.wait(waiting, timeout=timeout, return_when=asyncio.FIRST_COMPLETED)
            return all_exited.done()
        finally:
            for waiter in waiting - {all_exited}:
                waiter.cancel()

    async def _start(self) -> None:
        loop = asyncio.get_running_loop()
        ready: list[asyncio.Future[None]] = [loop.create_future() for _ in range(self._spec.workers)]
        self._supervisors = [
            asyncio.create_task(self._supervise(slot, future), name=self._name(slot))
            for slot, future in enumerate(ready)
        ]
        done, pending = await asyncio.wait(ready, timeout=START_TIMEOUT_SECONDS, return_when=asyncio.FIRST_EXCEPTION)
        for future in pending:
            future.cancel()
        # Retrieve every exception, or asyncio would log the others.
        errors = [future.exception() for future in done]
        for error in errors:
            if error is not None:
                raise error
        if pending:
            raise CannotRun(
                f"The {self._spec.role} was not ready within {START_TIMEOUT_SECONDS:.0f} s. See its log above."
            )

    async def _supervise(self, slot: int, ready: asyncio.Future[None]) -> None:
        """Keep a worker running in this slot. If supervision itself fails, also fail the `ready` future."""
        try:
            await self._run_with_restarts(slot, ready)
        except BaseException as error:
            if not ready.done():
                ready.set_exception(error)
            raise

    async def _run_with_restarts(self, slot: int, ready: asyncio.Future[None]) -> None:
        """Start a worker and restart it after each exit, until the pool stops. `ready` reports the first start."""
        delay = MIN_RESTART_SECONDS
        while not self._stopping.is_set():
            started = time.monotonic()
            worker_exit = await self._run_worker(slot, ready)
            if self._stopping.is_set():
                return
            self._spec.on_exit(slot)
            if not ready.done():
                ready.set_exception(
                    CannotRun(worker_exit.start_error or f"The {self._name(slot)} {worker_exit}. See its log above.")
                )
                return
            if time.monotonic() - started >= STABLE_SECONDS:
                delay = MIN_RESTART_SECONDS
            self._warn(f"The {self._name(slot)} {worker_exit}. Restarting in {delay:g} s.")
            with contextlib.suppress(TimeoutError):
                async with asyncio.timeout(delay):
                    await self._stopping.wait()
            delay = min(2 * delay, MAX_RESTART_SECONDS)

    async def _run_worker(self, slot: int, ready: asyncio.Future[None]) -> _WorkerExit:
        try:
            process, parent_end = await self._start_worker(slot)
        except OSError as error:
            return _WorkerExit(1, f"Cannot create a worker process: {error.strerror}.")
        self._alive[slot] = process
        if self._stopping.is_set():
            _signal(process, signal.SIGTERM)
        watchdog = Watchdog(START_TIMEOUT_SECONDS, asyncio.sleep)
        watching = asyncio.create_task(self._kill_if_frozen(slot, process, watchdog))
        try:
            start_error = await self._read_reports(parent_end, ready, watchdog)
            return _WorkerExit(await process.wait(), start_error)
        finally:
            watching.cancel()
            del self._alive[slot]

    async def _kill_if_frozen(self, slot: int, process: _Process, watchdog: Watchdog) -> None:
        await watchdog.expired()
        if not self._stopping.is_set():  # A shutdown has its own timeout.
            _signal(process, signal.SIGKILL)
            self._warn(f"The {self._name(slot)} is frozen. Killing it.")

    async def _start_worker(self, slot: int) -> tuple[_Process, socket.socket]:
        """Return the new worker and the parent's end of its control socket. May raise `OSError`."""
        spec = self._spec
        if (worker := await spec.forked.take(spec.role)) is not None:
            await worker.start(spec.arguments(slot), spec.environment, spec.listener)
            return worker, worker.control
        parent_end, worker_end = socket.socketpair()
        try:
            with worker_end:
                return await self._spawn(slot, worker_end), parent_end
        except OSError:
            parent_end.close()
            raise

    async def _spawn(self, slot: int, worker_end: socket.socket) -> asyncio.subprocess.Process:
        return await asyncio.create_subprocess_exec(
            *self._spec.command(slot, worker_end.fileno()),
            stdin=asyncio.subprocess.DEVNULL,
            # Workers write only to stderr. Stdout is reserved for the command's output.
            stdout=STDERR,
            env=self._spec.environment,
            pass_fds=(worker_end.fileno(), self._spec.listener.fileno()),
            # Only the parent receives Ctrl-C, so that it can stop the workers in order.
            start_new_session=True,
        )

    async def _read_reports(
        self, parent_end: socket.socket, ready: asyncio.Future[None], watchdog: Watchdog
    ) -> str | None:
        """Read the worker's reports until it exits. Return the reason it could not start, if any."""
        reader, writer = await asyncio.open_connection(sock=parent_end)
        start_error = None
        try:
            while line := await reader.readline():
                watchdog.reset(self._spec.frozen_seconds)
                match decode(line):
                    case Ready() if not ready.done():
                        ready.set_result(None)
                    case StartupFailure(reason):
                        start_error = reason
                    case _:
                        pass
        except ConnectionResetError:
            pass  # The worker exited with unread data on its socket.
        finally:
            writer.close()
        return start_error

    def _name(self, slot: int) -> str:
        return self._spec.role.value if self._spec.workers == 1 else f"{self._spec.role} {slot}"


def shutdown_delay_notice(role: Role, seconds: float) -> str:
    return f"The {role} keeps accepting requests for {seconds:g} s. Send the stop signal again to stop now."


def _signal(process: _Process, signum: signal.Signals) -> None:
    """Send a signal to a process unless it has already exited.

    This avoids `Process.send_signal`, which polls the process first. Polling can reap the process before the event loop
    reads its exit status.
    """
    if process.returncode is None:
        with contextlib.suppress(ProcessLookupError):
            os.kill(process.pid, signum)
