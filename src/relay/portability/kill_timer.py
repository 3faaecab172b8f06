"""A timer that kills this process unless it is postponed. It works even if Python code can no longer run.

An ordinary timer expires during SIGSTOP or in a paused container, and kills the process as it resumes. With glibc, this
one has two stages instead. When it expires, it starts a C thread that calls `alarm`, and the alarm kills the process
after a delay. That thread cannot run during a pause, so a resumed process always has that delay to postpone the timer.

Without glibc, the timer counts CPU time. It then misses a process that sleeps while it holds the GIL.
"""

import ctypes
import faulthandler
import math
import os
import signal
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager

Postpone = Callable[[], object]

_SIGEV_THREAD = 2
_THREAD_START_SECONDS = 0.1


class _SigEvent(ctypes.Structure):
    """C's `struct sigevent`. With `_SIGEV_THREAD`, an expired timer calls `function(argument)` in a new thread."""

    _fields_ = (
        ("argument", ctypes.c_void_p),
        ("signal", ctypes.c_int),
        ("notify", ctypes.c_int),
        ("function", ctypes.c_void_p),
        ("unused", ctypes.c_byte * 48),
    )


def kill_timer(seconds: float) -> AbstractContextManager[Postpone]:
    """Print all tracebacks and die about `seconds` after the latest call of the yielded function.

    Enter this on the main thread.
    """
    is_glibc = sys.platform == "linux" and hasattr(ctypes.CDLL(None), "sysv_signal")
    return _alarm_timer(seconds) if is_glibc else cpu_timer(seconds)


@contextmanager
def cpu_timer(seconds: float) -> Iterator[Postpone]:
    """Like `kill_timer`, but count this process's CPU time."""
    with _fatal(signal.SIGVTALRM):
        try:
            yield lambda: signal.setitimer(signal.ITIMER_VIRTUAL, seconds)
        finally:
            signal.setitimer(signal.ITIMER_VIRTUAL, 0)


@contextmanager
def _alarm_timer(seconds: float) -> Iterator[Postpone]:
    """Run the two-stage timer. The first stage takes two thirds of `seconds`, and the alarm takes the rest."""
    libc, timer = ctypes.CDLL("librt.so.1", use_errno=True), ctypes.c_void_p()
    delay = math.ceil(seconds / 3)
    period, expires_at = 2 * delay, math.inf

    def restart(interval: int) -> None:
        """Restart the first stage, or stop it if `interval` is 0. Cancel any pending alarm."""
        nonlocal expires_at
        started = time.monotonic()
        schedule = (ctypes.c_long * 4)(interval, 0, interval, 0)  # C's `struct itimerspec`: repeat at this interval.
        _check(libc.timer_settime(timer, 0, schedule, None))
        if time.monotonic() >= expires_at:
            # The first stage has expired. Wait for its thread to set the alarm, so that the alarm is canceled below.
            time.sleep(_THREAD_START_SECONDS)
        expires_at = started + period
        signal.alarm(0)

    with _fatal(signal.SIGALRM):
        # Printing blocks if stderr is a full pipe. Make the handler run only once, so that the next alarm kills.
        libc.signal.restype = ctypes.c_void_p
        print_tracebacks = libc.signal(signal.SIGALRM, None)  # This returns the handler that `_fatal` installed.
        libc.sysv_signal(signal.SIGALRM, ctypes.c_void_p(print_tracebacks))
        event = _SigEvent(delay, 0, _SIGEV_THREAD, ctypes.cast(libc.alarm, ctypes.c_void_p))
        _check(libc.timer_create(time.CLOCK_MONOTONIC, ctypes.byref(event), ctypes.byref(timer)))
        try:
            yield lambda: restart(period)
        finally:
            restart(0)
            _check(libc.timer_delete(timer))


@contextmanager
def _fatal(number: signal.Signals) -> Iterator[None]:
    """Make a signal print all tracebacks, and then end the process."""
    previous = signal.signal(number, signal.SIG_DFL)
    faulthandler.register(number, chain=True)
    try:
        yield
    finally:
        faulthandler.unregister(number)
        signal.signal(number, previous)


def _check(result: int) -> None:
    if result != 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))
