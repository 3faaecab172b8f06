"""An executor for file operations and DNS lookups that may hang.

Python waits for an ordinary executor's threads at exit, so one hung call would prevent a command from ending.
"""

from collections.abc import Callable
from concurrent.futures import Future, ThreadPoolExecutor
from threading import Thread


class DaemonThreadExecutor(ThreadPoolExecutor):
    """An executor that runs each call in its own daemon thread.

    It subclasses `ThreadPoolExecutor` only because the event loop accepts no other default executor.
    """

    def submit[**P, T](self, work: Callable[P, T], /, *args: P.args, **kwargs: P.kwargs) -> Future[T]:
        future: Future[T] = Future()

        def run() -> None:
            if not future.set_running_or_notify_cancel():
                return
            try:
                future.set_result(work(*args, **kwargs))
            except BaseException as error:  # noqa: BLE001 - The future re-raises it.
                future.set_exception(error)

        Thread(target=run, name="blocking call", daemon=True).start()
        return future

    def shutdown(self, wait: bool = True, *, cancel_futures: bool = False) -> None:
        """Return without waiting for any thread."""
