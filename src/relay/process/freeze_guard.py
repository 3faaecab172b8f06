"""End this process if its event loop stops running. This is for a process that has no parent to watch it.

A thread checks the loop. If the loop is stuck, the thread logs where, and exits the process. It counts its checks
instead of reading a clock, so a pause of the whole process counts as only one missed check.

That thread cannot run while C code holds the GIL. It therefore also keeps postponing a timer, which kills the process
in that case. Neither exit runs any cleanup, so the next start recovers as it does after `kill -9`.
"""

import asyncio
import logging
import os
import signal
import sys
import threading
import traceback
from collections.abc import Iterator
from contextlib import contextmanager

from relay.portability.kill_timer import Postpone, kill_timer
from relay.process.roles import EXIT_CRASHED
from relay.process.watchdog import FROZEN_SECONDS

CHECKS = 10
"""The loop is frozen once it misses this many checks in a row."""

LOG_SECONDS = 10
"""The time limit for logging a freeze. Logging blocks if stderr is a full pipe."""


@contextmanager
def exit_if_frozen(seconds: float = FROZEN_SECONDS) -> Iterator[None]:
    """Exit if the running loop is blocked for `seconds` during the block. Call this on the main thread."""
    finished = threading.Event()
    with kill_timer(seconds) as postpone:
        arguments = (asyncio.get_running_loop(), seconds, finished, postpone)
        thread = threading.Thread(target=_watch, args=arguments, name="freeze guard", daemon=True)
        thread.start()
        try:
            yield
        finally:
            finished.set()
            thread.join()


def _watch(loop: asyncio.AbstractEventLoop, seconds: float, finished: threading.Event, postpone: Postpone) -> None:
    responded, missed = threading.Event(), 0
    while missed < CHECKS:
        postpone()
        responded.clear()
        loop.call_soon_threadsafe(responded.set)
        if finished.wait(seconds / CHECKS):
            return
        missed = 0 if responded.is_set() else missed + 1
    signal.alarm(LOG_SECONDS)  # SIGALRM kills the process if logging blocks.
    frame = sys._current_frames().get(threading.main_thread().ident or 0)
    fields = {"seconds": seconds, "traceback": "".join(traceback.format_stack(frame))}
    logging.getLogger("relay").critical("process_frozen", extra={"fields": fields})
    logging.shutdown()
    os._exit(EXIT_CRASHED)
