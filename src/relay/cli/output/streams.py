"""Write to stdout and stderr, and choose between text and JSON output.

Messages on stderr are escaped, so untrusted text cannot control the terminal. A write failure, such as a closed pipe or
a full disk, never makes a completed change look as if it failed.
"""

from __future__ import annotations

import contextlib
import json
import os
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from typing import TextIO

from relay.cli.errors import DONE, FAILED
from relay.cli.output.escaping import printable


class Streams:
    """A command's stdout and stderr. `json_requested` and `text_requested` reflect --json and --text."""

    def __init__(self, out: TextIO, err: TextIO) -> None:
        self._out = out
        self._err = err
        self._is_terminal = out.isatty()
        self.json_asked = False
        self.text_asked = False
        self._loss: OSError | None = None
        self._deed: str | None = None

    @property
    def json(self) -> bool:
        """Return whether to print JSON: --json was given, or stdout is not a terminal and --text was not given."""
        return self.json_asked or not (self._is_terminal or self.text_asked)

    @property
    def watched(self) -> bool:
        """Return whether stdout is a terminal that shows text and can be redrawn."""
        return self._is_terminal and not self.json_asked

    def for_progress(self) -> TextIO | None:
        """Return the stream for progress bars, or None if they should be hidden."""
        return self._err if self._err.isatty() and not self.json_asked else None

    def done(self, deed: str) -> None:
        """Record that the change succeeded. `action` is a clause that `finish` prints if the output is lost."""
        self._deed = deed

    def document(self, value: object) -> None:
        """Write indented JSON. The output is ASCII, so it is valid in any locale."""
        self.line(json.dumps(value, indent=2))

    def record(self, value: object) -> None:
        """Write JSON on a single line."""
        self.line(json.dumps(value))

    def line(self, text: str) -> None:
        """Write a line without escaping it. The caller must escape untrusted text."""
        with self.written() as out:
            out.write(text + "\n")
            out.flush()

    def fault(self, text: str) -> None:
        """Write an error to stderr, prefixing each line."""
        for line in text.splitlines():
            self.note(line)

    def note(self, text: str) -> None:
        """Write an escaped line to stderr, ignoring write errors because they cannot be reported."""
        with contextlib.suppress(OSError):
            self._err.write(f"relay: {printable(text)}\n")
            self._err.flush()

    def finish(self, code: int) -> int:
        """Flush stdout and return the final exit code, given the command's own."""
        with self.written():
            self._out.flush()
        if self._loss is None:
            return code
        if isinstance(self._loss, BrokenPipeError):
            return code  # The reader closed the pipe, as `head` does.
        if code != DONE:
            return code
        done = f"{self._deed}, but " if self._deed else ""
        self.note(f"{done}the output could not be written: {self._loss.strerror}")
        return DONE if self._deed else FAILED

    def lost(self, loss: OSError) -> None:
        """Record the first write error and discard all further output to stdout."""
        self._loss = self._loss or loss
        _silence(self._out)

    @contextmanager
    def written(self) -> Iterator[TextIO]:
        """Yield stdout. Write errors in the block are reported later by `finish`."""
        try:
            yield self._out
        except OSError as loss:
            self.lost(loss)


@contextmanager
def prepared_streams() -> Iterator[Streams]:
    """Yield this process's streams. Unencodable characters are escaped, and closed streams discard their output."""
    _fill_descriptors()
    yield Streams(_prepared("stdout"), _prepared("stderr"))


def _fill_descriptors() -> None:
    """Open /dev/null on any closed standard descriptor, so that a socket or file cannot take its number and receive
    output.
    """
    for descriptor in range(3):
        try:
            os.fstat(descriptor)
        except OSError:
            os.open(os.devnull, os.O_RDWR)  # This takes the lowest free descriptor, which is the closed one.
            os.set_inheritable(descriptor, True)  # Child processes need the same protection.


def _prepared(name: str) -> TextIO:
    stream = getattr(sys, name)
    if stream is None:
        stream = open(os.devnull, "w", encoding="utf-8")  # noqa: PTH123, SIM115 - stays open for the life of the process
        setattr(sys, name, stream)
    if hasattr(stream, "reconfigure"):
        stream.reconfigure(errors="backslashreplace")
    return stream  # type: ignore[no-any-return] # getattr() on sys returns Any


def _silence(stream: TextIO) -> None:
    """Redirect the stream to /dev/null, so that the interpreter's final flush does not fail again."""
    with contextlib.suppress(OSError, ValueError):
        swallow = os.open(os.devnull, os.O_WRONLY)
        os.dup2(swallow, stream.fileno())
        os.close(swallow)
