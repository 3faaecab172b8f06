"""Read single key presses. The terminal mode is restored afterward, even on a signal."""

from __future__ import annotations

import contextlib
import os
import select
import signal
import sys
import termios
import time
import tty
from collections.abc import Iterator
from contextlib import contextmanager
from types import FrameType

_QUIT = (b"q", b"Q", b"\x04", b"")
"""The input that quits: q, Q, Ctrl-D, or the empty read from a closed terminal."""


class Keyboard:
    """Reads key presses from a terminal. `descriptor` is None if stdin is not a terminal."""

    def __init__(self, descriptor: int | None) -> None:
        self._descriptor = descriptor

    def quits_within(self, seconds: float) -> bool:
        """Wait up to `seconds`, and return True as soon as the user quits."""
        deadline = time.monotonic() + seconds
        while (remaining := deadline - time.monotonic()) > 0:
            if self._descriptor is None:
                time.sleep(remaining)
            elif select.select([self._descriptor], [], [], remaining)[0] and os.read(self._descriptor, 1) in _QUIT:
                return True
        return False


@contextmanager
def keyboard() -> Iterator[Keyboard]:
    """Read keys unbuffered and without echo inside the block. SIGTERM and SIGHUP act like Ctrl-C."""
    previous_handlers = {number: signal.signal(number, _interrupt) for number in (signal.SIGTERM, signal.SIGHUP)}
    try:
        if not sys.stdin.isatty():
            yield Keyboard(None)
            return
        descriptor = sys.stdin.fileno()
        mode = termios.tcgetattr(descriptor)
        try:
            tty.setcbreak(descriptor)
            yield Keyboard(descriptor)
        finally:
            with contextlib.suppress(termios.error):  # The terminal may already be closed.
                termios.tcsetattr(descriptor, termios.TCSADRAIN, mode)
    finally:
        for number, handler in previous_handlers.items():
            signal.signal(number, handler)


def _interrupt(_: int, __: FrameType | None) -> None:
    raise KeyboardInterrupt
