"""Configure the root logger and format logs as JSON or text.

Records from Relay, asyncio, warnings and uncaught exceptions all use the same format, with UTC timestamps.
Output never contains a `Secret`, a credential that `redaction` recognizes, or a control character that could split a
line or affect a terminal.

A record's message is its event name, and its fields are passed as `extra={"fields": {...}}`. A library's record becomes
a `library_message` event with the text as a field.
"""

import json
import logging
import os
import re
import sys
import threading
import time
from collections.abc import Callable, Iterable, Mapping, Sequence
from contextvars import ContextVar
from datetime import UTC, datetime
from math import isfinite
from typing import NamedTuple, Protocol, TextIO

import msgspec

from relay.observability.logs.redaction import redact
from relay.observability.logs.writer import LineWriter
from relay.settings import LogFormat, LogLevel

FLUSH_SECONDS = 1.0
"""Maximum time to wait for a blocked log stream at exit."""

LIBRARY_MESSAGE = "library_message"

current_process: ContextVar[str] = ContextVar("current_process")
"""Overrides the `process` field for a task and everything that it starts, when several roles share a process."""

_COLORS = {logging.WARNING: "\x1b[33m", logging.ERROR: "\x1b[31m", logging.CRITICAL: "\x1b[31m"}
_DIM, _RESET = "\x1b[2m", "\x1b[0m"
_LEVEL_NAMES = {
    level: logging.getLevelName(level).lower()
    for level in (logging.DEBUG, logging.INFO, logging.WARNING, logging.ERROR, logging.CRITICAL)
}
_ENCODER = msgspec.json.Encoder(enc_hook=str)
# Any character other than printable ASCII and a newline.
_NEEDS_ESCAPE = re.compile(r"[^ -~\n]")

_SILENCED_LOGGERS = ("urllib3", "opentelemetry", "aiormq")
"""Libraries that log every failed export or send. They are silenced because Relay reports those failures itself."""


class LogEntry(NamedTuple):
    """A structured log entry that has not been formatted yet."""

    level: int
    name: str
    fields: dict[str, object]


class LogFormatter(Protocol):
    """Formats log records and batches of entries."""

    def format(self, record: logging.LogRecord) -> str:
        """Format a record without a trailing newline."""
        ...

    def batch(self, at: float, entries: Sequence[LogEntry]) -> str:
        """Format entries that share a Unix timestamp, each with a trailing newline."""
        ...


class LogHandler(logging.Handler):
    """The process's non-blocking log handler.

    If the stream has no file descriptor, as in tests, the handler writes to it synchronously.
    """

    def __init__(self, formatter: LogFormatter, stream: TextIO, clock: Callable[[], float] = time.time) -> None:
        super().__init__()
        self._formatter = formatter
        self._stream = stream
        self._clock = clock
        self._taken_drops = 0
        descriptor = _descriptor(stream)
        self._writer = None if descriptor is None else LineWriter(descriptor, self._dropped_notice)

    @property
    def dropped(self) -> int:
        """The number of lines dropped so far."""
        return 0 if self._writer is None else self._writer.dropped

    def take_dropped(self) -> int:
        """Return the number of lines dropped since the last call, so that roles in one process count each once."""
        count = self.dropped - self._taken_drops
        self._taken_drops += count
        return count

    def handle(self, record: logging.LogRecord) -> bool:
        """Filter and emit a record without taking the handler's lock."""
        # The writer has its own lock. With a second lock, a destructor that logs on the writer's thread could deadlock
        # with a thread that is waiting for the writer.
        passed = bool(self.filter(record))
        if passed:
            self.emit(record)
        return passed

    def emit(self, record: logging.LogRecord) -> None:
        """Write a record. If it cannot be formatted, log only the name of its logger."""
        try:
            line = self._formatter.format(record)
        except Exception as error:  # noqa: BLE001 - a logging failure must not crash the caller
            fields: dict[str, object] = {"detail": f"{record.name}: {type(error).__name__}"}
            failure = LogEntry(logging.ERROR, "log_line_failed", fields)
            line = self._formatter.batch(self._clock(), [failure]).removesuffix("\n")
        self._put(line + "\n", 1, important=record.levelno >= logging.WARNING)

    def write_entries(self, entries: Sequence[LogEntry]) -> None:
        """Format and write a batch of entries with one timestamp."""
        important = any(entry.level >= logging.WARNING for entry in entries)
        self._put(self._formatter.batch(self._clock(), entries), len(entries), important=important)

    def flush(self) -> None:
        """Wait up to `FLUSH_SECONDS` for buffered lines to be written."""
        if self._writer is not None:
            self._writer.flush(FLUSH_SECONDS)

    def close(self) -> None:
        """Flush and stop the writer thread, waiting up to `FLUSH_SECONDS`."""
        if self._writer is not None:
            self._writer.close(FLUSH_SECONDS)
        super().close()

    def _put(self, text: str, count: int, *, important: bool) -> None:
        if self._writer is None:
            self._stream.write(text)
            self._stream.flush()
        else:
            self._writer.write(text.encode("utf-8", "backslashreplace"), count, important=important)

    def _dropped_notice(self, count: int) -> bytes:
        return self._formatter.batch(
            self._clock(), [LogEntry(logging.WARNING, "log_lines_dropped", {"count": count})]
        ).encode()


def configure(
    log_format: LogFormat | None, level: LogLevel, stream: TextIO | None = None, *, process: str = "relay"
) -> LogHandler:
    """Replace the process's logging configuration and send all records to `stream` (stderr by default).

    If `log_format` is None, the format is text on a terminal and JSON otherwise. `process` names this process in JSON
    output.
    """
    stream = sys.stderr if stream is None else stream
    terminal = stream.isatty()
    chosen = log_format or (LogFormat.TEXT if terminal else LogFormat.JSON)
    colored = terminal and not os.environ.get("NO_COLOR")
    handler = LogHandler(JsonFormatter(process) if chosen is LogFormat.JSON else TextFormatter(colored=colored), stream)
    root = logging.getLogger()
    root.handlers[:] = [handler]
    root.setLevel(level.upper())
    for name in _SILENCED_LOGGERS:
        logging.getLogger(name).setLevel(logging.CRITICAL)
    logging.captureWarnings(capture=True)
    return handler


def install_exception_hooks() -> None:
    """Log uncaught exceptions from the main thread, other threads and destructors."""
    logger = logging.getLogger("relay")

    def on_main_exception(kind: type[BaseException], error: BaseException, _: object) -> None:
        if issubclass(kind, KeyboardInterrupt):
            return
        logger.critical("uncaught_exception", exc_info=error)

    def on_thread_exception(hook: threading.ExceptHookArgs) -> None:
        thread = "" if hook.thread is None else hook.thread.name
        logger.error("thread_ended_by_bug", exc_info=hook.exc_value, extra={"fields": {"thread": thread}})

    def on_unraisable(hook: sys.UnraisableHookArgs) -> None:
        where = {"detail": f"{hook.err_msg or 'ignored'}: {type(hook.object).__name__}"}
        logger.error("exception_ignored", exc_info=hook.exc_value, extra={"fields": where})

    sys.excepthook, threading.excepthook, sys.unraisablehook = on_main_exception, on_thread_exception, on_unraisable


class JsonFormatter(logging.Formatter):
    """Formats each record as one ASCII-only JSON object.

    The keys are `at`, `level`, `event`, `process`, `pid`, `logger` (for libraries only) and then the record's fields.
    """

    def __init__(self, process: str = "relay") -> None:
        super().__init__()
        self._process = process

    def format(self, record: logging.LogRecord) -> str:
        line = self._line(_timestamp(record.created), os.getpid(), record.levelno, *_event_and_fields(record))
        if not _is_ours(record):
            line["logger"] = record.name
        line |= _fields(record)
        if trace := _traceback(self, record):
            line["traceback"] = trace
        return redact(_json([line])).removesuffix("\n")

    def batch(self, at: float, entries: Sequence[LogEntry]) -> str:
        timestamp, pid = _timestamp(at), os.getpid()
        return redact(_json([self._line(timestamp, pid, level, name, fields) for level, name, fields in entries]))

    def _line(self, timestamp: str, pid: int, level: int, name: str, fields: Mapping[str, object]) -> dict[str, object]:
        return {
            "at": timestamp,
            "level": _LEVEL_NAMES.get(level) or logging.getLevelName(level).lower(),
            "event": name,
            "process": current_process.get(self._process),
            "pid": pid,
            **fields,
        }


class TextFormatter(logging.Formatter):
    """Formats each record as its time, level, event name and `name=value` fields, followed by any traceback."""

    def __init__(self, *, colored: bool = False) -> None:
        super().__init__()
        self._colored = colored

    def format(self, record: logging.LogRecord) -> str:
        name, fields = _event_and_fields(record)
        parts = self._prefix(_timestamp(record.created), record.levelno, name)
        if not _is_ours(record):
            parts.append(f"logger={_quoted(record.name)}")
        parts += _key_values(fields | _fields(record))
        trace = _traceback(self, record)
        return redact(" ".join(parts) + "".join(f"\n  {_printable(part)}" for part in trace.splitlines()))

    def batch(self, at: float, entries: Sequence[LogEntry]) -> str:
        timestamp = _timestamp(at)
        lines = [[*self._prefix(timestamp, level, name), *_key_values(fields)] for level, name, fields in entries]
        return redact("".join([" ".join(line) + "\n" for line in lines]))

    def _prefix(self, timestamp: str, level: int, name: str) -> list[str]:
        parts = [timestamp, f"{logging.getLevelName(level):<7}", _printable(name)]
        if self._colored:
            parts[0] = f"{_DIM}{parts[0]}{_RESET}"
            parts[1] = f"{_COLORS.get(level, '')}{parts[1]}{_RESET}"
        return parts


def _descriptor(stream: TextIO) -> int | None:
    try:
        return stream.fileno()
    except OSError, ValueError, AttributeError:  # The stream is closed or has no descriptor.
        return None


def _is_ours(record: logging.LogRecord) -> bool:
    return record.name == "relay" or record.name.startswith("relay.")


def _event_and_fields(record: logging.LogRecord) -> tuple[str, dict[str, object]]:
    """Return a record's event name and fields. Relay's message is the event name, and a library's is a field."""
    if _is_ours(record):
        return record.getMessage(), {}
    return LIBRARY_MESSAGE, {"message": record.getMessage()}


def _fields(record: logging.LogRecord) -> dict[str, object]:
    fields = getattr(record, "fields", None)
    return dict(fields) if isinstance(fields, Mapping) else {}


def _timestamp(at: float) -> str:
    return datetime.fromtimestamp(at, UTC).isoformat(timespec="milliseconds").replace("+00:00", "Z")


def _traceback(formatter: logging.Formatter, record: logging.LogRecord) -> str:
    return formatter.formatException(record.exc_info) if record.exc_info and record.exc_info[0] else ""


def _json(lines: Sequence[Mapping[str, object]]) -> str:
    """Encode each mapping as one line of JSON, using only printable ASCII."""
    try:
        encoded = _ENCODER.encode_lines(lines)
    except TypeError, ValueError, OverflowError:  # A value has no JSON form, or contains a lone surrogate.
        encoded = _ENCODER.encode_lines([{_json_safe(name): _json_safe(line[name]) for name in line} for line in lines])
    text = encoded.decode()
    return text if text.isascii() and "\x7f" not in text else _NEEDS_ESCAPE.sub(_escaped, text)


def _json_safe(value: object) -> str | int | float | None:
    if value is None or isinstance(value, float):
        return value
    if isinstance(value, int):
        return value if value.bit_length() < 64 else str(value)
    return str(value).encode("utf-8", "backslashreplace").decode()


def _escaped(found: re.Match[str]) -> str:
    """Return a character's JSON escape sequence."""
    return json.dumps(found[0]).strip('"') if found[0] != "\x7f" else "\\u007f"


def _key_values(fields: Mapping[str, object]) -> Iterable[str]:
    return [f"{name}={_quoted(value)}" for name, value in fields.items() if value is not None]


def _printable(text: str) -> str:
    """Escape characters that could split the line or affect a terminal."""
    if text.isprintable():
        return text
    return "".join(char if char.isprintable() else char.encode("unicode_escape").decode() for char in text)


def _quoted(value: object) -> str:
    if isinstance(value, float) and not isfinite(value):
        return "none"
    text = str(value) if not isinstance(value, tuple | list) else ",".join(map(str, value))
    has_delimiter = not set(text).isdisjoint(' "=')
    is_plain = text and text.isprintable() and not has_delimiter
    return text if is_plain else json.dumps(text)
