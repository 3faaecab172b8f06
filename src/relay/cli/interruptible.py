"""Run a long command so that SIGTERM and SIGHUP, like Ctrl-C, let it stop its programs and remove its files."""

import asyncio
import signal
import threading
from collections.abc import Coroutine

from relay.cli.input.settings import startup_errors


def run_interruptible[T](work: Coroutine[None, None, T]) -> T:
    """Run `work` and return its result. Raise `KeyboardInterrupt` after a signal. May raise `CommandFailed`."""

    async def main() -> T:
        task = asyncio.create_task(work, name="command")
        if threading.current_thread() is threading.main_thread():  # Only the main thread can handle signals.
            for number in (signal.SIGTERM, signal.SIGHUP):
                if signal.getsignal(number) is not signal.SIG_IGN:  # `nohup` ignores SIGHUP.
                    asyncio.get_running_loop().add_signal_handler(number, task.cancel)
        return await task

    try:
        with startup_errors():
            return asyncio.run(main())
    except asyncio.CancelledError:
        raise KeyboardInterrupt from None
