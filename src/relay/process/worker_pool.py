"""Start, restart and stop the worker processes of one gateway or dispatcher.

Workers share a listening socket that the parent binds. Each has a slot number, which its replacement reuses. While the
pool runs, every slot has a live worker or a restart due within `MAX_RESTART_SECONDS`. No worker is left when `stop`
returns.
"""

from __future__ import annotations

import asyncio
import contextlib
import os
import signal
import socket
import sys
import time
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from pathlib import Path
from types import TracebackType
from typing import Any, Self

from relay.process.control_socket import Ready, Refused, decode
from relay.process.errors import CannotRun
from relay.process.roles import START_SECONDS, Bounds, Role

FIRST_PAUSE_SECONDS = 0.2
LONGEST_PAUSE_SECONDS = 10.0
STEADY_SECONDS = 30.0
"""The restart delay is reset after a worker has run this long."""

STDERR = 2

UNSTARTED_SECONDS = 1.0
"""The shutdown delay of a pool that failed to start. It is short because no traffic was routed to the pool."""

KILLED_SECONDS = 10.0
"""How long to wait for a worker to exit after SIGKILL."""

Notice = Callable[[str], None]
"""Receives a one-line warning for the operator."""

Burial = Callable[[int], None]
"""Receives the slot of a worker that exited unexpectedly, before its replacement starts. It must not block or raise."""


def _nothing_left(_: int) -> None:
    """Do nothing."""


@dataclass(frozen=True, slots=True)
class Duty:
    """The configuration of a pool of `workers` processes that share a role and a socket.

    `environment` is the workers' complete environment. `metrics_dir` is None for a role without metrics. `on_exit`
    cleans up after a worker that exited.
    """

    role: Role
    workers: int
    listener: socket.socket
    environment: Mapping[str, str]
    bounds: Bounds
    numbers: Path | None = None
    bury: Burial = _nothing_left

    def command(self, slot: int, tether: int) -> list[str]:
        """Return a worker's command line. `-P` keeps the working directory off the module search path."""
        words = [sys.executable, "-P", "-m", f"relay.app.{self.role}"]
        words += [f"--slot={slot}", f"--listen={self.listener.fileno()}", f"--tether={tether}"]
        return words if self.numbers is None else [*words, f"--numbers={self.numbers}"]


@dataclass(frozen=True, slots=True)
class _End:
    """A worker's exit status (negative for a signal) and the reason it could not start, if it reported one."""

    status: int
    refusal: str | None

    def __str__(self) -> str:
        if self.refusal is not None:
            return f"cannot start ({self.refusal.rstrip('.')})"
        if self.status < 0:
            return f"was killed by signal {signal.Signals(-self.status).name}"
        return f"exited with status {self.status}"


class Crew:
    """A pool of worker processes that runs as an async context manager.

    If a worker cannot start, entering stops all workers and raises `CannotRun`. Setting `force_stop` cuts a shutdown
    short.
    """

    def __init__(self, duty: Duty, *, notice: Notice, hurry: asyncio.Event) -> None:
        self._duty = duty
        self._notice = notice
        self._hurry = hurry
        self._stopping = asyncio.Event()
        self._has_started = False
        self._alive: dict[int, asyncio.subprocess.Process] = {}
        self._keepers: list[asyncio.Task[None]] = []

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

    @property
    def pids(self) -> Mapping[int, int]:
        """The process id of each live worker, by slot."""
        return {slot: process.pid for slot, process in self._alive.items()}

    async def watch(self) -> None:
        """Wait until the pool has stopped, and re-raise any exception from a slot's supervisor.

        Canceling this call does not affect the pool.
        """
        ended, _ = await asyncio.wait(self._keepers, return_when=asyncio.FIRST_EXCEPTION)
        for keeper in ended:
            keeper.result()

    async def stop(self) -> None:
        """Let the workers finish within the timeouts, then kill any that remain. This is idempotent."""
        bounds = self._duty.bounds
        self._stopping.set()
        # Close the parent's copy, so that new connections are refused once the workers have closed theirs.
        self._duty.listener.close()
        self._tell_to_stop()
        if bounds.delay:
            await self._delayed(bounds.delay if self._has_started else UNSTARTED_SECONDS)
        if not await self._all_ended(bounds.stop - bounds.delay):
            for slot, process in self._alive.items():
                self._notice(f"The {self._name(slot)} did not stop in time. Killing it.")
                _signal(process, signal.SIGKILL)
            await self._all_ended(KILLED_SECONDS, hurry=False)

    def _tell_to_stop(self) -> None:
        for process in self._alive.values():
            _signal(process, signal.SIGTERM)

    async def _delayed(self, seconds: float) -> None:
        """Wait out the shutdown delay. One forced stop ends the delay, and a second one skips the drain."""
        if self._alive:
            self._notice(f"The {self._duty.role} keeps accepting requests for {seconds:g} s. Signal again to stop now.")
        if not await self._all_ended(seconds):
            self._hurry.clear()
            self._tell_to_stop()

    async def _all_ended(self, within: float, *, hurry: bool = True) -> bool:
        """Return whether all workers exited in time. If `interruptible`, a forced stop ends the wait."""
        if not self._keepers:
            return True
        everyone: asyncio.Future[Any] = asyncio.gather(*self._keepers, return_exceptions=True)
        waiting = {everyone}
        if hurry:
            waiting.add(asyncio.ensure_future(self._hurry.wait()))
        try:
            await asyncio.wait(waiting, timeout=within, return_when=asyncio.FIRST_COMPLETED)
            return everyone.done()
        finally:
            for hurried in waiting - {everyone}:
                hurried.cancel()

    async def _start(self) -> None:
        loop = asyncio.get_running_loop()
        ready: list[asyncio.Future[None]] = [loop.create_future() for _ in range(self._duty.workers)]
        self._keepers = [
            asyncio.create_task(self._guard(slot, future), name=self._name(slot)) for slot, future in enumerate(ready)
        ]
        done, pending = await asyncio.wait(ready, timeout=START_SECONDS, return_when=asyncio.FIRST_EXCEPTION)
        for future in pending:
            future.cancel()
        faults = [fault for future in done if (fault := future.exception()) is not None]
        if faults:
            raise faults[0]
        if pending:
            raise CannotRun(f"The {self._duty.role} was not ready within {START_SECONDS:.0f} s. See its log above.")

    async def _guard(self, slot: int, ready: asyncio.Future[None]) -> None:
        """Supervise a slot. Pass any exception to `ready`, so that startup does not wait for a crashed supervisor."""
        try:
            await self._keep(slot, ready)
        except BaseException as fault:
            if not ready.done():
                ready.set_exception(fault)
            raise

    async def _keep(self, slot: int, ready: asyncio.Future[None]) -> None:
        """Keep a worker running in this slot until the pool stops. `ready` receives the result of the first start."""
        pause = FIRST_PAUSE_SECONDS
        while not self._stopping.is_set():
            began = time.monotonic()
            end = await self._live(slot, ready)
            if self._stopping.is_set():
                return
            self._duty.bury(slot)
            if not ready.done():
                ready.set_exception(CannotRun(end.refusal or f"The {self._name(slot)} {end}. See its log above."))
                return
            if time.monotonic() - began >= STEADY_SECONDS:
                pause = FIRST_PAUSE_SECONDS
            self._notice(f"The {self._name(slot)} {end}. Restarting in {pause:g} s.")
            await self._rest(pause)
            pause = min(2 * pause, LONGEST_PAUSE_SECONDS)

    async def _rest(self, seconds: float) -> None:
        try:
            async with asyncio.timeout(seconds):
                await self._stopping.wait()
        except TimeoutError:
            return

    async def _live(self, slot: int, ready: asyncio.Future[None]) -> _End:
        """Start one worker and wait for it to exit."""
        ours, its = socket.socketpair()
        try:
            with its:
                process = await self._spawn(slot, its)
        except OSError as fault:
            ours.close()
            return _End(1, f"Cannot create a worker process: {fault.strerror}.")
        self._alive[slot] = process
        if self._stopping.is_set():
            _signal(process, signal.SIGTERM)
        try:
            refusal = await self._listen(ours, ready)
            return _End(await process.wait(), refusal)
        finally:
            del self._alive[slot]

    async def _spawn(self, slot: int, its: socket.socket) -> asyncio.subprocess.Process:
        return await asyncio.create_subprocess_exec(
            *self._duty.command(slot, its.fileno()),
            stdin=asyncio.subprocess.DEVNULL,
            # Workers write only to stderr. Stdout is reserved for the command's output.
            stdout=STDERR,
            env=self._duty.environment,
            pass_fds=(its.fileno(), self._duty.listener.fileno()),
            # Only the parent receives Ctrl-C, so that it can stop the workers in order.
            start_new_session=True,
        )

    async def _listen(self, ours: socket.socket, ready: asyncio.Future[None]) -> str | None:
        """Read the worker's reports until it exits. Return the reason it could not start, if any."""
        reader, writer = await asyncio.open_connection(sock=ours)
        refusal = None
        try:
            while line := await reader.readline():
                match decode(line):
                    case Ready() if not ready.done():
                        ready.set_result(None)
                    case Refused(reason):
                        refusal = reason
                    case _:
                        pass
        except ConnectionResetError:
            pass  # The worker exited with unread data on its socket.
        finally:
            writer.close()
        return refusal

    def _name(self, slot: int) -> str:
        return self._duty.role.value if self._duty.workers == 1 else f"{self._duty.role} {slot}"


def _signal(process: asyncio.subprocess.Process, number: signal.Signals) -> None:
    """Signal a process that has not been reaped.

    `Process.send_signal` polls the process first, which can take its exit status away from the event loop.
    """
    if process.returncode is None:
        with contextlib.suppress(ProcessLookupError):
            os.kill(process.pid, number)
