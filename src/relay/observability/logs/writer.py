"""Write log lines on a background thread, so that a slow reader cannot block Relay.

When the buffer is full, lines are dropped and counted, and a notice marks the gap in the stream. The buffer holds at
most `MAX_BUFFER_BYTES` plus `RESERVED_BYTES`. Lines are written in chunks small enough for a pipe to write atomically.
Output from different processes can therefore interleave only if a single line exceeds that size.
"""

import os
import select
import threading
from collections import deque
from collections.abc import Callable, Iterator

MAX_BUFFER_BYTES = 4 * 1024 * 1024
"""The buffer size, which holds a few seconds of a busy process's logs."""

RESERVED_BYTES = 1024 * 1024
"""Extra buffer space that only warnings and errors may use, so that they are logged even when the buffer is full."""

ATOMIC_WRITE_BYTES = select.PIPE_BUF
"""The largest write to a pipe that is atomic."""

POLL_SECONDS = 1.0
"""Interval between retries while the stream is not writable."""


class LineWriter:
    """A buffered background writer for a file descriptor. The caller must close the descriptor.

    `dropped_notice` takes a number of dropped lines and returns the log line that reports them.
    """

    def __init__(self, descriptor: int, dropped_notice: Callable[[int], bytes]) -> None:
        self._descriptor = descriptor
        self._dropped_notice = dropped_notice
        self._changed = threading.Condition()
        self._queue: deque[bytes] = deque()
        self._buffered_bytes = 0
        self._unreported_drops = 0
        self._thread: threading.Thread | None = None
        self._closed = False
        self.dropped = 0
        """The number of lines dropped because the buffer was full or the stream failed."""

    def write(self, lines: bytes, count: int = 1, *, important: bool = False) -> None:
        """Queue `count` complete lines, or drop them all if the buffer is full."""
        with self._changed:
            limit = MAX_BUFFER_BYTES + RESERVED_BYTES if important else MAX_BUFFER_BYTES
            # An empty buffer accepts lines of any size.
            is_full = self._buffered_bytes > 0 and self._buffered_bytes + len(lines) > limit
            if self._closed or is_full:
                self._record_drop(count)
                return
            self._report_drops()
            self._put(lines)
            if self._thread is None:
                self._thread = threading.Thread(target=self._run, name="log lines", daemon=True)
                self._thread.start()
            self._changed.notify_all()

    def flush(self, timeout: float) -> bool:
        """Wait up to `timeout` seconds for the buffer to empty, and return whether it did."""
        with self._changed:
            return self._changed.wait_for(lambda: not self._buffered_bytes, timeout)

    def close(self, timeout: float) -> None:
        """Stop accepting lines, and wait up to `timeout` seconds for the rest to be written."""
        with self._changed:
            self._closed = True
            self._changed.notify_all()
            thread = self._thread
        if thread is not None:
            thread.join(timeout)

    def _report_drops(self) -> None:
        if self._unreported_drops:
            self._put(self._dropped_notice(self._unreported_drops))
            self._unreported_drops = 0

    def _put(self, lines: bytes) -> None:
        self._queue.append(lines)
        self._buffered_bytes += len(lines)

    def _record_drop(self, count: int) -> None:
        self.dropped += count
        self._unreported_drops += count

    def _run(self) -> None:
        while True:
            with self._changed:
                self._changed.wait_for(lambda: self._queue or self._closed)
                if not self._queue:
                    return
                batch = list(self._queue)
                self._queue.clear()
            succeeded = self._write_all(b"".join(batch))
            with self._changed:
                if succeeded and not self._queue:
                    # Report the dropped lines now, because the next line may not come for a long time.
                    self._report_drops()
                self._changed.notify_all()

    def _write_all(self, lines: bytes) -> bool:
        """Write the lines in chunks, dropping any chunk that fails. Return whether the last chunk was written."""
        succeeded = True
        for chunk in _chunks(lines):
            succeeded = self._write_chunk(chunk)
            with self._changed:
                self._buffered_bytes -= len(chunk)
                if not succeeded:
                    self._record_drop(chunk.count(b"\n"))
        return succeeded

    def _write_chunk(self, chunk: bytes) -> bool:
        while chunk:
            try:
                written = os.write(self._descriptor, chunk)
                chunk = chunk[written:]
            except BlockingIOError:
                # Another process that shares the stream has made it non-blocking.
                self._wait_writable()
            except OSError:
                return False
        return True

    def _wait_writable(self) -> None:
        poll = select.poll()
        poll.register(self._descriptor, select.POLLOUT)
        poll.poll(POLL_SECONDS * 1000)


def _chunks(lines: bytes) -> Iterator[bytes]:
    """Split complete lines into chunks that can be written atomically. A longer line is its own chunk."""
    start = 0
    while len(lines) - start > ATOMIC_WRITE_BYTES:
        end = lines.rfind(b"\n", start, start + ATOMIC_WRITE_BYTES)
        if end < 0:
            end = lines.find(b"\n", start)
        yield lines[start : end + 1]
        start = end + 1
    if start < len(lines):
        yield lines[start:]
