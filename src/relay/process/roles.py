"""Worker roles, and how long each may take to start and stop."""

from __future__ import annotations

from dataclasses import dataclass
from enum import StrEnum

from relay.settings import Settings


class Role(StrEnum):
    """The type of a worker process: gateway, dispatcher or test receiver."""

    GATEWAY = "gateway"
    DISPATCHER = "dispatcher"
    RECEIVER = "receiver"


START_TIMEOUT_SECONDS = 60.0
"""How long a worker may take to become ready before it is considered stuck."""

GATEWAY_DRAIN_SECONDS = 10.0
"""How long a stopping gateway waits for requests in progress."""

LAST_APPENDS_SECONDS = 5.0
"""How long a stopping gateway waits for its last journal writes. This must exceed the timeout of one write."""

STOP_MARGIN_SECONDS = 13.0
"""Time allowed for cleanup after a stopping worker has finished its requests.

A gateway needs `LAST_APPENDS_SECONDS`. A dispatcher needs one second for its sender, `RECORD_GRACE_SECONDS`, and one
second for metrics scrapes. Both need `CLOSE_SECONDS` per pool, `FLUSH_SECONDS` for spans and one second for logs.
Closing the broker connection adds no time, because it runs concurrently.
"""


@dataclass(frozen=True, slots=True)
class ShutdownTimeouts:
    """The durations of a worker's shutdown phases, in seconds.

    The worker keeps running normally for `delay` seconds, then has `drain` seconds to finish its work. It is killed if
    it is still running after `stop` seconds, which is the sum of the two plus a margin.
    """

    drain: float
    stop: float
    delay: float = 0.0


def shutdown_timeouts(role: Role, settings: Settings) -> ShutdownTimeouts:
    """Return the shutdown timeouts for a role.

    A dispatcher's drain timeout equals the default request timeout. If an endpoint has a longer timeout, its unfinished
    deliveries are returned to the queue.
    """
    drain = settings.total_timeout_secs if role is Role.DISPATCHER else GATEWAY_DRAIN_SECONDS
    delay = settings.shutdown_delay_secs if role is Role.GATEWAY else 0.0
    return ShutdownTimeouts(drain, delay + drain + STOP_MARGIN_SECONDS, delay)
