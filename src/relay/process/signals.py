"""Signal handling for a parent process that runs in the foreground.

The first SIGINT, SIGTERM or SIGHUP starts a graceful shutdown, and a later one forces a quick one. Cleanup has finished
when `until_interrupted` returns, and signals after that are ignored.
"""

import asyncio
import signal
from collections.abc import Callable, Coroutine
from types import FrameType

DUPLICATE_SIGNAL_SECONDS = 0.5

STOP_SIGNALS = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)


async def until_interrupted(
    body: Callable[[asyncio.Event], Coroutine[None, None, None]], *, same_seconds: float = DUPLICATE_SIGNAL_SECONDS
) -> bool:
    """Run `body` until it finishes or a stop signal cancels it. Return whether it was interrupted.

    A second signal sets the event passed to `body`, asking it to cut its cleanup short. Call this only once, as the
    process's last action, because stop signals are ignored afterward.
    """
    force_stop = asyncio.Event()
    task = asyncio.create_task(body(force_stop))
    loop = asyncio.get_running_loop()
    # A signal within `same_seconds` of the previous one is ignored, because some programs signal both a process and its
    # process group.
    last_signal_at = 0.0

    def interrupt() -> None:
        nonlocal last_signal_at
        if not task.cancelling():  # This is the first signal.
            last_signal_at = loop.time()
            task.cancel()
        elif loop.time() - last_signal_at > same_seconds:
            last_signal_at = loop.time()
            force_stop.set()

    def handle(_: int, __: FrameType | None) -> None:
        loop.call_soon_threadsafe(interrupt)

    # Avoid `loop.add_signal_handler`. The loop removes its handlers on close, and a signal would then be fatal.
    handled = _handled_signals()
    for signum in handled:
        signal.signal(signum, handle)
    try:
        await asyncio.wait([task])
    finally:
        for signum in handled:
            signal.signal(signum, signal.SIG_IGN)
    if task.cancelled():
        return True
    task.result()
    return False


def _handled_signals() -> list[signal.Signals]:
    """Return the signals to handle. SIGHUP stays ignored if the process was started that way (`nohup`).

    SIGINT is always handled. A shell without job control makes background processes ignore it, but a user who sends it
    explicitly expects the process to stop.
    """
    if signal.getsignal(signal.SIGHUP) is signal.SIG_IGN:
        return [number for number in STOP_SIGNALS if number is not signal.SIGHUP]
    return list(STOP_SIGNALS)
