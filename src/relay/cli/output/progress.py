"""Progress bars for long operations.

Bars go to stderr, and only if it is a terminal. A failure to draw one never interrupts the work.
"""

import contextlib
from types import TracebackType
from typing import TYPE_CHECKING, Self

from relay.cli.output.streams import Streams
from relay.portability.imports import LazyModule

if TYPE_CHECKING:
    from rich import console, progress
else:
    console = LazyModule("rich.console")
    progress = LazyModule("rich.progress")


class ProgressBar:
    """A progress bar. `steps` is None if the total is unknown. No bar is shown for `threshold` steps or fewer."""

    def __init__(self, streams: Streams, label: str, steps: int | None, *, threshold: int) -> None:
        out = streams.progress_stream() if steps is None or steps > threshold else None
        self._bar = None
        if out is not None:
            columns = (progress.TextColumn("{task.description}"), progress.BarColumn(), progress.MofNCompleteColumn())
            terminal = console.Console(file=out, highlight=False, markup=False, emoji=False)
            self._bar = progress.Progress(*columns, console=terminal, transient=True)
            self._task = self._bar.add_task(label, total=steps)

    def __enter__(self) -> Self:
        if self._bar is not None:
            with contextlib.suppress(OSError):
                self._bar.start()
        return self

    def update(self, step: int) -> None:
        """Set the number of completed steps."""
        if self._bar is not None:
            with contextlib.suppress(OSError):
                self._bar.update(self._task, completed=step, refresh=True)

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        if self._bar is not None:
            with contextlib.suppress(OSError):
                self._bar.stop()


class StatusLine:
    """A line of progress for work of unknown size. Each text replaces the last, and an empty one clears the line."""

    def __init__(self, streams: Streams) -> None:
        self._out = streams.progress_stream()
        self._width = 0

    def show(self, text: str) -> None:
        if self._out is not None and (text or self._width):
            with contextlib.suppress(OSError):
                self._out.write(f"\r{text:<{self._width}}\r")
                self._out.flush()
            self._width = len(text)


class LazyProgressBar:
    """A progress bar that appears once the total is known."""

    def __init__(self, streams: Streams, label: str, *, threshold: int) -> None:
        self._streams = streams
        self._label = label
        self._threshold = threshold
        self._progress: ProgressBar | None = None

    def update(self, done: int, total: int) -> None:
        """Set the number of completed steps, creating the bar on the first call."""
        if self._progress is None:
            self._progress = ProgressBar(self._streams, self._label, total, threshold=self._threshold).__enter__()
        self._progress.update(done)

    def close(self) -> None:
        if self._progress is not None:
            self._progress.__exit__(None, None, None)
