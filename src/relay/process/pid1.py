"""A minimal init for running as PID 1, as in a container.

PID 1 must reap orphaned processes and only receives signals for which it has a handler. The process therefore forks:
the parent forwards signals and reaps, and the child runs the service.
"""

from __future__ import annotations

import os
import signal
from types import FrameType

from relay.process.signals import SIGNALS

FIRST = 1


def leave_first_place() -> None:
    """If this is PID 1, fork and return in the child. The parent exits with the child's status.

    Call this before starting any thread or event loop.
    """
    if os.getpid() != FIRST:
        return
    signal.pthread_sigmask(signal.SIG_BLOCK, SIGNALS)  # Hold signals until they can be forwarded.
    child = os.fork()
    if child:
        _look_after(child)
    signal.pthread_sigmask(signal.SIG_UNBLOCK, SIGNALS)


def _look_after(child: int) -> None:
    """Forward signals to the child, reap all processes, and exit with the child's status."""

    def pass_on(number: int, _: FrameType | None) -> None:
        os.kill(child, number)  # The pid is valid until the child is reaped.

    for number in SIGNALS:
        signal.signal(number, pass_on)
    signal.pthread_sigmask(signal.SIG_UNBLOCK, SIGNALS)
    pid = status = 0
    while pid != child:
        pid, status = os.wait()
    ended = os.waitstatus_to_exitcode(status)
    os._exit(ended if ended >= 0 else 128 - ended)
