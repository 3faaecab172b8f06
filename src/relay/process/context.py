"""The resources that a worker process receives."""

import asyncio
import socket
from collections.abc import Awaitable, Callable
from dataclasses import dataclass

from relay.observability.logs.formatting import LogHandler
from relay.observability.metrics import MetricsSlot
from relay.settings import Settings


@dataclass(frozen=True, slots=True)
class WorkerContext:
    """A worker's settings, listening socket and shutdown events."""

    settings: Settings
    listener: socket.socket
    slot: MetricsSlot | None
    """Identifies the worker's metrics file. If None, metrics are kept in memory."""
    drain_seconds: float
    leaving: asyncio.Event
    """Set when shutdown begins, no later than `stop`. Its only effect is to make readiness checks fail."""
    stop: asyncio.Event
    """When this is set, the worker must accept no new work, finish within `drain_seconds` and return."""
    close_listener: asyncio.Event
    """Asks the worker to free its port. It is set with `stop` if the parent has exited, because a new parent needs
    the port. A worker may also set it.
    """
    log_writer: LogHandler
    ready: Callable[[], None]
    """The worker calls this once, when it has started."""


WorkerMain = Callable[[WorkerContext], Awaitable[None]]
"""The entry point of a gateway, dispatcher or test receiver. It may raise `CannotRun` before it calls `ready`."""
