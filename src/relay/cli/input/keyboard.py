"""Read single key presses. The terminal mode is restored afterward, even on a signal, and during a Ctrl-Z."""

import contextlib
import os
import select
import signal
import sys
import termios
import time
import tty
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from types import FrameType
from typing import Any

_QUIT = (b"q", b"Q", b"\x04", b"")
"""The input that quits: q, Q, Ctrl-D, or the empty read from a closed terminal."""


class Keyboard:
    """Reads key presses from a terminal. `descriptor` is None if stdin is not a terminal."""

    def __init__(self, descriptor: int | None) -> None:
        self._descriptor = descriptor
        self._saved_mode: list[Any] | None = None

    @property
    def is_active(self) -> bool:
        """Whether stdin is a terminal and this process is not one of its background jobs."""
        return self._descriptor is not None and _is_foreground(self._descriptor)

    def quits_within(self, seconds: float) -> bool:
        """Wait up to `seconds`, and return True as soon as the user quits."""
        deadline = time.monotonic() + seconds
        while (remaining := deadline - time.monotonic()) > 0:
            if self._descriptor is None:
                time.sleep(remaining)
            elif select.select([self._descriptor], [], [], remaining)[0] and os.read(self._descriptor, 1) in _QUIT:
                return True
        return False

    def pressed(self) -> bytes:
        """Return the keys pressed since the last call, without waiting. A background job reads nothing."""
        if self._descriptor is None or not _is_foreground(self._descriptor):
            self._saved_mode = None  # The shell has taken the terminal back and set its own mode.
            return b""
        try:
            self.capture()
            return os.read(self._descriptor, 1024) if select.select([self._descriptor], [], [], 0)[0] else b""
        except OSError, termios.error:  # The terminal was closed.
            return b""

    def capture(self) -> None:
        """Turn off line buffering and echo."""
        if self._descriptor is not None and self._saved_mode is None:
            self._saved_mode = termios.tcgetattr(self._descriptor)
            tty.setcbreak(self._descriptor)

    def release(self) -> None:
        """Restore the terminal's mode."""
        if self._descriptor is not None and self._saved_mode is not None and _is_foreground(self._descriptor):
            with contextlib.suppress(termios.error):  # The terminal may already be closed.
                termios.tcsetattr(self._descriptor, termios.TCSADRAIN, self._saved_mode)
        self._saved_mode = None


@contextmanager
def keyboard(
    *, allows_background: bool = False, interrupts: Sequence[signal.Signals] = (signal.SIGTERM, signal.SIGHUP)
) -> Iterator[Keyboard]:
    """Read keys unbuffered and without echo inside the block. The signals in `interrupts` act like Ctrl-C.

    A background job stops until it is in the foreground, unless `allows_background` is set.
    """
    keys = Keyboard(sys.stdin.fileno() if sys.stdin.isatty() else None)

    def take_default_action(number: int, _: FrameType | None) -> None:
        """Restore the terminal, then let the signal end or suspend the process."""
        keys.release()
        signal.signal(number, signal.SIG_DFL)
        signal.raise_signal(number)
        # Only a suspended process gets here, when it resumes.
        signal.signal(number, take_default_action)
        capture_if_allowed()

    def capture_if_allowed() -> None:
        if keys.is_active or not allows_background:
            keys.capture()

    previous_handlers = {}
    for number in (signal.SIGTERM, signal.SIGHUP, signal.SIGQUIT, signal.SIGTSTP):
        if signal.getsignal(number) is not signal.SIG_IGN:  # `nohup` ignores SIGHUP.
            new_handler = _interrupt if number in interrupts else take_default_action
            previous_handlers[number] = signal.signal(number, new_handler)
    try:
        capture_if_allowed()
        yield keys
    finally:
        keys.release()
        for number, handler in previous_handlers.items():
            signal.signal(number, handler)


def _is_foreground(descriptor: int) -> bool:
    try:
        return os.tcgetpgrp(descriptor) == os.getpgrp()
    except OSError:  # Job control applies only to the process's controlling terminal.
        return True


def _interrupt(_: int, __: FrameType | None) -> None:
    raise KeyboardInterrupt
