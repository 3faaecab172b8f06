"""Worker roles, and how long each may take to start and stop."""

from dataclasses import dataclass
from enum import StrEnum

from relay.settings import Settings


class Role(StrEnum):
    """The type of a worker process: gateway, dispatcher or test receiver."""

    GATEWAY = "gateway"
    DISPATCHER = "dispatcher"
    RECEIVER = "receiver"

    @property
    def module(self) -> str:
        """The module whose `program` runs a worker of this role."""
        return f"relay.app.{self}"


EXIT_CRASHED = 70
"""A worker's exit status after an unexpected exception (EX_SOFTWARE)."""

START_TIMEOUT_SECONDS = 60.0
"""How long a worker may take to become ready before it is considered stuck."""

GATEWAY_DRAIN_SECONDS = 10.0
"""How long a stopping gateway waits for requests in progress."""

LAST_APPENDS_SECONDS = 5.0
"""How long a stopping gateway waits for its last database writes. This must exceed the timeout of one write."""

# The margin must cover every cleanup step. A gateway needs `LAST_APPENDS_SECONDS`. A dispatcher needs one second to
# close its sender, `RECORD_GRACE_SECONDS` to write outcomes, and one second to finish metrics scrapes. Both need
# `CLOSE_SECONDS` per database pool, `FLUSH_SECONDS` to export spans and one second to flush logs. Closing the broker
# connection adds no time, because it runs concurrently.
STOP_MARGIN_SECONDS = 13.0
"""Time allowed for cleanup after a stopping worker has finished its requests."""


@dataclass(frozen=True, slots=True)
class ShutdownTimeouts:
    """The timeouts of a worker's shutdown, in seconds.

    The worker keeps running normally for `delay`, then has `drain` to finish its work. `stop` is the total time after
    which it is killed: `delay` plus `drain` plus `STOP_MARGIN_SECONDS`.
    """

    drain: float
    stop: float
    delay: float = 0.0


def shutdown_timeouts(role: Role, settings: Settings) -> ShutdownTimeouts:
    """Return the shutdown timeouts for a role."""
    # A dispatcher waits for the default request timeout. If an endpoint has a longer timeout, its unfinished deliveries
    # are returned to the queue.
    drain = settings.total_timeout_secs if role is Role.DISPATCHER else GATEWAY_DRAIN_SECONDS
    delay = settings.shutdown_delay_secs if role is Role.GATEWAY else 0.0
    return ShutdownTimeouts(drain, delay + drain + STOP_MARGIN_SECONDS, delay)
