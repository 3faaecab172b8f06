"""A minimal init for running as PID 1, as in a container.

PID 1 must reap orphaned processes, and it receives only the signals for which it has a handler. The process therefore
forks: the parent forwards signals and reaps orphans, and the child runs the service.
"""

import os
import signal
from types import FrameType

from relay.process.signals import STOP_SIGNALS


def fork_if_pid1() -> None:
    """If this is PID 1, fork and return in the child. The parent exits with the child's status.

    Call this before starting any thread or event loop.
    """
    if os.getpid() != 1:
        return
    signal.pthread_sigmask(signal.SIG_BLOCK, STOP_SIGNALS)  # Hold signals until they can be forwarded.
    child = os.fork()
    if child:
        _run_init(child)
    signal.pthread_sigmask(signal.SIG_UNBLOCK, STOP_SIGNALS)


def _run_init(child: int) -> None:
    """Forward signals to the child, reap all processes, and exit with the child's status."""

    def forward(signum: int, _: FrameType | None) -> None:
        os.kill(child, signum)  # The pid is valid until the child is reaped.

    for signum in STOP_SIGNALS:
        signal.signal(signum, forward)
    signal.pthread_sigmask(signal.SIG_UNBLOCK, STOP_SIGNALS)
    pid = status = 0
    while pid != child:
        pid, status = os.wait()
    exit_code = os.waitstatus_to_exitcode(status)
    os._exit(exit_code if exit_code >= 0 else 128 - exit_code)  # Report signal N as 128 + N, like a shell.
