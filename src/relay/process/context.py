"""The resources that a worker process receives."""

from __future__ import annotations

import asyncio
import socket
from collections.abc import Awaitable, Callable
from dataclasses import dataclass

from relay.observability.logs.formatting import LogHandler
from relay.observability.metrics import MetricsSlot
from relay.settings import Settings


@dataclass(frozen=True, slots=True)
class WorkerContext:
    """A worker's settings, listening socket and shutdown events.

    When `stop` is set, the worker accepts no new work, finishes within `drain_seconds` and returns. `leaving` is set no
    later than `stop`, and its only effect is to make readiness checks fail. `slot` identifies the worker's metrics
    file, or is None to keep metrics in memory. The worker calls `ready` once, when it has started.
    """

    settings: Settings
    listener: socket.socket
    slot: MetricsSlot | None
    drain_seconds: float
    leaving: asyncio.Event
    stop: asyncio.Event
    log_writer: LogHandler
    ready: Callable[[], None]


WorkerMain = Callable[[WorkerContext], Awaitable[None]]
"""A role's entry point. It may raise `CannotRun` before it calls `ready`."""
