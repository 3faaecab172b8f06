"""Run a role (a gateway, dispatcher or test receiver) as a task of the command's own process, without workers.

The role starts and stops within the same timeouts as a worker, and is canceled where a worker would be killed. Nothing
restarts it. If it crashes, the command fails, so that the command's supervisor restarts the whole process.
"""

import asyncio
import logging
import socket
from types import TracebackType
from typing import Self

from relay.observability.logs.formatting import LogHandler, current_process
from relay.process.context import WorkerContext, WorkerMain
from relay.process.errors import CannotRun, import_error_message
from relay.process.roles import START_TIMEOUT_SECONDS, Role, shutdown_timeouts
from relay.process.worker import Shutdown, log_crash, tune_garbage_collection
from relay.process.worker_pool import FAILED_START_DELAY_SECONDS, KILL_TIMEOUT_SECONDS, OnWarning, shutdown_delay_notice
from relay.settings import Settings, SettingsError

CANCEL_AGAIN_SECONDS = 0.1
"""A canceled role still runs its cleanup steps. Each further cancellation ends one of them."""


class InProcessWorker:
    """One role on the running event loop, used as an async context manager like a `WorkerPool`.

    If the role cannot start, entering raises `CannotRun`. Setting `force_stop` cuts a shutdown short.
    """

    def __init__(
        self,
        role: Role,
        body: WorkerMain,
        settings: Settings,
        *,
        listener: socket.socket,
        warn: OnWarning,
        force_stop: asyncio.Event,
    ) -> None:
        self._role = role
        self._body = body
        self._warn = warn
        self._force_stop = force_stop
        self._timeouts = shutdown_timeouts(role, settings)
        self._shutdown = Shutdown(self._timeouts.delay)
        self._ready = asyncio.Event()
        self._context = WorkerContext(
            settings=settings,
            listener=listener,
            slot=None,
            drain_seconds=self._timeouts.drain,
            leaving=self._shutdown.leaving,
            stop=self._shutdown.stop,
            close_listener=self._shutdown.close_listener,
            log_writer=next(handler for handler in logging.getLogger().handlers if isinstance(handler, LogHandler)),
            ready=self._ready.set,
        )

    async def __aenter__(self) -> Self:
        self._task = asyncio.create_task(self._run(), name=self._role)
        try:
            await self._wait_until_ready()
        except BaseException:
            await self._stop(min(self._timeouts.delay, FAILED_START_DELAY_SECONDS))
            raise
        tune_garbage_collection()
        return self

    async def __aexit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        await self._stop(self._timeouts.delay)

    async def watch(self) -> None:
        """Raise `CannotRun` when the role ends. Canceling this call does not affect the role."""
        await asyncio.wait([self._task])
        reason = None if self._task.cancelled() else self._task.result()
        raise CannotRun(reason or f"The {self._role} stopped unexpectedly. See its log above.")

    async def _run(self) -> str | None:
        """Run the role. Return the reason it could not start, if any."""
        current_process.set(self._role.value)
        try:
            await self._body(self._context)
        except (CannotRun, SettingsError) as error:
            return str(error)
        except ImportError as error:
            return import_error_message(error)
        except Exception:  # noqa: BLE001 - `watch` ends the command
            log_crash(self._role)
        return None

    async def _wait_until_ready(self) -> None:
        if await self._wait_for_exit(START_TIMEOUT_SECONDS, self._ready):
            await self.watch()  # The role has ended, so this raises at once.
        if not self._ready.is_set():
            raise CannotRun(f"The {self._role} was not ready within {START_TIMEOUT_SECONDS:.0f} s. See its log above.")

    async def _stop(self, delay: float) -> None:
        """Keep serving for `delay` seconds, then ask the role to stop. Cancel it if it does not stop in time."""
        if delay and not self._task.done():
            self._shutdown.leaving.set()
            self._warn(shutdown_delay_notice(self._role, delay))
            await self._wait_for_exit(delay, self._force_stop)
            self._force_stop.clear()  # A first request skips only the delay. Another one cuts the stop short.
        self._shutdown.stop_now()
        seconds_to_stop = self._timeouts.stop - self._timeouts.delay  # `stop` includes the delay.
        if await self._wait_for_exit(seconds_to_stop, self._force_stop):
            return
        self._warn(f"The {self._role} did not stop in time. Canceling its work.")
        for _ in range(round(KILL_TIMEOUT_SECONDS / CANCEL_AGAIN_SECONDS)):
            if not self._task.cancel():
                return
            await asyncio.wait([self._task], timeout=CANCEL_AGAIN_SECONDS)

    async def _wait_for_exit(self, timeout: float, interruption: asyncio.Event) -> bool:
        """Return whether the role ended before the timeout and the interruption."""
        interrupted = asyncio.create_task(interruption.wait())
        try:
            await asyncio.wait([self._task, interrupted], timeout=timeout, return_when=asyncio.FIRST_COMPLETED)
        finally:
            interrupted.cancel()
        return self._task.done()
