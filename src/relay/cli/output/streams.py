"""Write to stdout and stderr, and choose between text and JSON output.

Messages on stderr are escaped, so untrusted text cannot control the terminal. A write failure, such as a closed pipe or
a full disk, never makes a completed change look as if it failed.

In a hint, note, warning or error, a `relay` command in backticks gets the caller's `--tenant`. Results never change.
"""

import contextlib
import json
import os
import sys
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from importlib import import_module
from itertools import islice
from typing import TextIO

from relay.cli.output.escaping import printable
from relay.command_errors import DONE, FAILED

AcceptsTenant = Callable[[Sequence[str], str], bool]

_FRAGMENTS_PER_WRITE = 10_000


class Streams:
    """A command's stdout and stderr. `json_requested` and `text_requested` reflect --json and --text.

    `accepts_tenant` returns whether the command line that starts with the given words takes this `--tenant`.
    """

    def __init__(self, out: TextIO, err: TextIO, accepts_tenant: AcceptsTenant = lambda _words, _tenant: False) -> None:
        self._accepts_tenant = accepts_tenant
        self._out = out
        self._err = err
        self._is_terminal = out.isatty()
        self.json_requested = False
        self.text_requested = False
        self.tenant: str | None = None
        self.arguments: Sequence[str] = ()
        self._write_error: OSError | None = None
        self._completed_action: str | None = None

    @property
    def json(self) -> bool:
        """Return whether to print JSON: --json was given, or stdout is not a terminal and --text was not given."""
        return self.json_requested or not (self._is_terminal or self.text_requested)

    @property
    def is_live_terminal(self) -> bool:
        """Return whether stdout is a terminal that shows text and can be redrawn."""
        return self._is_terminal and not self.json_requested

    def progress_stream(self) -> TextIO | None:
        """Return the stream for progress bars, or None if they should be hidden."""
        return self._err if self._err.isatty() and not self.json_requested else None

    def mark_done(self, action: str) -> None:
        """Record that the command's change was made. `action` describes it, such as "the key was revoked".

        If stdout cannot be written, `finish` prints `action` to stderr, so that the user still knows the outcome.
        """
        self._completed_action = action

    def result(self, value: object, text: str) -> None:
        """Write a command's result: `value` in JSON mode, and otherwise `text` without escaping it."""
        if self.json:
            self.document(value)
        else:
            self.line(text)

    def status(self, value: object, text: str) -> None:
        """Write a running service's status on one line: `value` in JSON mode, and otherwise `text`."""
        self.line(json.dumps(value) if self.json else text)

    def document(self, value: object) -> None:
        """Write indented JSON. The output is ASCII, so it is valid in any locale."""
        fragments = json.JSONEncoder(indent=2).iterencode(value)
        with self.writing() as out:
            while piece := "".join(islice(fragments, _FRAGMENTS_PER_WRITE)):  # `json.dumps` holds all of them at once.
                out.write(piece)
        self.line("")

    def record(self, value: object) -> None:
        """Write JSON on a single line."""
        self.line(json.dumps(value))

    def line(self, text: str) -> None:
        """Write a line without escaping it. The caller must escape untrusted text."""
        with self.writing() as out:
            out.write(text + "\n")
            out.flush()

    def hint(self, text: str) -> None:
        """Write an escaped line of advice to stdout."""
        self.line(printable(self._with_tenant(text)))

    def _with_tenant(self, text: str) -> str:
        if self.tenant is None:
            return text
        # Import this lazily, so that `relay --help` loads no other package.
        wording = import_module("relay.wording.commands")
        rewritten: str = wording.commands_in_tenant(text, self.tenant, self.arguments, self._accepts_tenant)
        return rewritten

    def error(self, text: str) -> None:
        """Write an error message to stderr, starting each line with `relay:`."""
        for line in text.splitlines():
            self.note(line)

    def warn(self, *warnings: str) -> None:
        for warning in warnings:
            self.note(f"Warning: {warning}")

    def note(self, text: str) -> None:
        self.note_verbatim(self._with_tenant(text))

    def note_verbatim(self, text: str) -> None:
        """Write an escaped line to stderr, ignoring write errors because they cannot be reported."""
        with contextlib.suppress(OSError):
            self._err.write(f"relay: {printable(text)}\n")
            self._err.flush()

    def finish(self, code: int) -> int:
        """Flush stdout and return the final exit code. `code` is the exit code that the command returned."""
        with self.writing():
            self._out.flush()
        if self._write_error is None:
            return code
        if isinstance(self._write_error, BrokenPipeError):
            return code  # The reader closed the pipe, as `head` does.
        if code != DONE:
            return code
        prefix = f"{self._completed_action}, but " if self._completed_action else ""
        self.note(f"{prefix}the output could not be written: {self._write_error.strerror}")
        return DONE if self._completed_action else FAILED

    @contextmanager
    def writing(self) -> Iterator[TextIO]:
        """Yield stdout. Write errors in the block are reported later by `finish`."""
        try:
            yield self._out
        except OSError as error:
            self._write_error = self._write_error or error
            _silence(self._out)


@contextmanager
def open_streams(accepts_tenant: AcceptsTenant) -> Iterator[Streams]:
    """Yield this process's streams. Unencodable characters are escaped, and closed streams discard their output."""
    _fill_descriptors()
    yield Streams(_prepare_stream("stdout"), _prepare_stream("stderr"), accepts_tenant)


def _fill_descriptors() -> None:
    """Open /dev/null in place of a closed stdin, stdout or stderr, so that no socket or file reuses the descriptor."""
    for descriptor in range(3):
        try:
            os.fstat(descriptor)
        except OSError:
            os.open(os.devnull, os.O_RDWR)  # This takes the lowest free descriptor, which is the closed one.
            # Child processes inherit the descriptor, so that their sockets cannot take its number.
            os.set_inheritable(descriptor, True)


def _prepare_stream(name: str) -> TextIO:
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
        devnull = os.open(os.devnull, os.O_WRONLY)
        os.dup2(devnull, stream.fileno())
        os.close(devnull)
