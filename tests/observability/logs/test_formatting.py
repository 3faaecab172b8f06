"""Tests for log formatting and for capturing logs from other sources."""

import asyncio
import io
import json
import logging
import os
import re
import sys
import threading
import warnings
from collections.abc import Iterator
from datetime import datetime
from math import nan
from pathlib import Path
from typing import Any

import pytest

from relay.domain.auth.secret import Secret
from relay.observability.logs import formatting
from relay.settings import LogFormat, LogLevel

TIMEOUT_SECONDS = 60.0


class Terminal(io.StringIO):
    """A stream that claims to be a terminal."""

    def isatty(self) -> bool:
        return True


@pytest.fixture(autouse=True)
def _restore_logging() -> Iterator[None]:
    root = logging.getLogger()
    handlers, level = root.handlers[:], root.level
    hooks = sys.excepthook, threading.excepthook, sys.unraisablehook
    yield
    logging.captureWarnings(capture=False)
    root.handlers[:] = handlers
    root.setLevel(level)
    sys.excepthook, threading.excepthook, sys.unraisablehook = hooks
    for name in ("urllib3", "opentelemetry"):
        logging.getLogger(name).setLevel(logging.NOTSET)


@pytest.fixture
def stream() -> io.StringIO:
    """Provide a stream that is not a terminal."""
    return io.StringIO()


def lines(stream: io.StringIO) -> list[dict[str, Any]]:
    """Parse the stream as JSON lines."""
    return [json.loads(line) for line in stream.getvalue().splitlines()]


def test_pipe_gets_json(stream: io.StringIO) -> None:
    formatting.configure(None, LogLevel.INFO, stream)
    logging.getLogger("relay").info("leases_reaped", extra={"fields": {"count": 3}})
    (line,) = lines(stream)
    assert (line["level"], line["event"], line["count"]) == ("info", "leases_reaped", 3)


def test_terminal_gets_text() -> None:
    stream = Terminal()
    formatting.configure(None, LogLevel.INFO, stream)
    logging.getLogger("relay").warning("leases_reaped", extra={"fields": {"count": 3}})
    assert "leases_reaped count=3\n" in stream.getvalue()


def test_either_format_can_be_forced(stream: io.StringIO) -> None:
    terminal = Terminal()
    formatting.configure(LogFormat.JSON, LogLevel.INFO, terminal)
    logging.getLogger("relay").info("one")
    formatting.configure(LogFormat.TEXT, LogLevel.INFO, stream)
    logging.getLogger("relay").info("two")
    assert lines(terminal)[0]["event"] == "one"
    assert stream.getvalue().endswith("INFO    two\n")


def test_only_terminal_gets_colors(stream: io.StringIO, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delenv("NO_COLOR", raising=False)
    terminal = Terminal()
    for target in (stream, terminal):
        formatting.configure(LogFormat.TEXT, LogLevel.INFO, target)
        logging.getLogger("relay").error("broken")
    assert "\x1b" not in stream.getvalue()
    assert "\x1b[31mERROR" in terminal.getvalue()


def test_no_color_disables_colors(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("NO_COLOR", "1")
    terminal = Terminal()
    formatting.configure(None, LogLevel.INFO, terminal)
    logging.getLogger("relay").error("broken")
    assert "\x1b" not in terminal.getvalue()


@pytest.mark.parametrize("log_format", LogFormat)
def test_timestamp_is_utc_with_milliseconds(stream: io.StringIO, log_format: LogFormat) -> None:
    formatting.configure(log_format, LogLevel.INFO, stream)
    logging.getLogger("relay").info("now")
    text = stream.getvalue()
    at = json.loads(text)["at"] if log_format is LogFormat.JSON else text.split()[0]
    assert len(at) == len("2026-01-01T00:00:00.000Z")
    assert datetime.fromisoformat(at).utcoffset() is not None


def test_lines_below_level_are_dropped(stream: io.StringIO) -> None:
    formatting.configure(None, LogLevel.WARNING, stream)
    logging.getLogger("relay").info("quiet")
    logging.getLogger("relay").warning("loud")
    assert [line["event"] for line in lines(stream)] == ["loud"]


def test_configuring_twice_does_not_duplicate_lines(stream: io.StringIO) -> None:
    formatting.configure(None, LogLevel.INFO, stream)
    formatting.configure(None, LogLevel.INFO, stream)
    logging.getLogger("relay").info("once")
    assert len(lines(stream)) == 1


def test_libraries_use_same_format(stream: io.StringIO) -> None:
    formatting.configure(None, LogLevel.INFO, stream)
    logging.getLogger("redis").info("Opened channel [%d]", 7)
    logging.getLogger("asyncio").error("Task exception was never retrieved")
    assert [(line["event"], line["logger"], line["message"]) for line in lines(stream)] == [
        ("library_message", "redis", "Opened channel [7]"),
        ("library_message", "asyncio", "Task exception was never retrieved"),
    ]


def test_unhandled_loop_exception_is_logged(stream: io.StringIO) -> None:
    formatting.configure(None, LogLevel.INFO, stream)
    loop = asyncio.new_event_loop()
    loop.call_exception_handler({"message": "callback failed", "exception": ValueError("no")})
    loop.close()
    (line,) = lines(stream)
    assert (line["logger"], line["level"]) == ("asyncio", "error")
    assert "ValueError: no" in line["traceback"]


def test_python_warning_is_logged(stream: io.StringIO) -> None:
    formatting.configure(None, LogLevel.INFO, stream)
    with warnings.catch_warnings():
        warnings.simplefilter("always")
        warnings.warn("old ways", DeprecationWarning, stacklevel=1)
    assert "old ways" in lines(stream)[0]["message"]


HOSTILE = "x\ny=\u2028 z\x1b[1m \u202emoc.live\u202c \u2066a\u2069 \x9b2J \x07\x08\x7f\r\t\u200b\ufeff\x00 \udc80 end"
"""Line breaks, terminal escapes, bidirectional overrides, a bell and a lone surrogate."""


@pytest.mark.parametrize("log_format", LogFormat)
def test_control_characters_cannot_forge_lines(stream: io.StringIO, log_format: LogFormat) -> None:
    handler = formatting.configure(log_format, LogLevel.INFO, stream)
    logging.getLogger("relay").info("said", extra={"fields": {"consumer": HOSTILE, "list": [HOSTILE]}})
    logging.getLogger(f"evil\n{HOSTILE}").warning(HOSTILE)
    logging.getLogger("relay").error("failed", exc_info=ValueError(HOSTILE))
    handler.write_entries(
        [formatting.LogEntry(logging.INFO, "delivery_acked", {"event_type": HOSTILE, "event_id": HOSTILE})]
    )
    text = stream.getvalue()
    assert text.splitlines() == text.split("\n")[:-1]
    assert text.isprintable() or set(text) - set("\n") == {c for c in text if c.isprintable()}
    assert text.count(" end") == 7


def test_non_ascii_text_round_trips_through_json(stream: io.StringIO) -> None:
    formatting.configure(None, LogLevel.INFO, stream)
    logging.getLogger("relay").info("said", extra={"fields": {"consumer": "Zürich 東京 😀"}})
    assert stream.getvalue().isascii()
    assert lines(stream)[0]["consumer"] == "Zürich 東京 😀"


def test_traceback_is_one_json_field(stream: io.StringIO) -> None:
    formatting.configure(None, LogLevel.INFO, stream)
    logging.getLogger("relay").error("failed", exc_info=ValueError("first\nsecond"))
    (line,) = lines(stream)
    assert line["traceback"].splitlines() == ["ValueError: first", "second"]


def test_uncaught_thread_exception_is_logged(stream: io.StringIO) -> None:
    formatting.configure(None, LogLevel.INFO, stream)
    formatting.install_exception_hooks()
    thread = threading.Thread(target=lambda: 1 // 0, name="sweeper")
    thread.start()
    thread.join()
    (line,) = lines(stream)
    assert (line["event"], line["level"], line["thread"]) == ("thread_ended_by_bug", "error", "sweeper")
    assert "ZeroDivisionError" in line["traceback"]


def test_uncaught_exception_is_logged(stream: io.StringIO) -> None:
    formatting.configure(None, LogLevel.INFO, stream)
    formatting.install_exception_hooks()
    sys.excepthook(ValueError, ValueError("no"), None)
    sys.excepthook(KeyboardInterrupt, KeyboardInterrupt(), None)
    (line,) = lines(stream)
    assert (line["event"], line["level"], line["traceback"]) == ("uncaught_exception", "critical", "ValueError: no")


def test_destructor_exception_is_logged(stream: io.StringIO) -> None:
    class Broken:
        def __del__(self) -> None:
            raise ValueError("in the end")

    formatting.configure(None, LogLevel.INFO, stream)
    formatting.install_exception_hooks()
    broken = Broken()
    del broken
    (line,) = lines(stream)
    assert (line["event"], "in the end" in line["traceback"]) == ("exception_ignored", True)


def test_formatting_error_is_logged_without_arguments(
    stream: io.StringIO,
) -> None:
    formatting.configure(None, LogLevel.INFO, stream)
    logging.getLogger("some.library").warning("%d", "hunter2")
    (line,) = lines(stream)
    assert line["event"] == "log_line_failed"
    assert ("some.library" in line["detail"], "TypeError" in line["detail"]) == (True, True)
    assert "hunter2" not in stream.getvalue()


def test_slow_formatting_does_not_block_other_threads() -> None:
    # This also protects the writer thread, where a failing destructor may log while the writer's lock is held.
    out, into = os.pipe()
    logged, started = threading.Event(), threading.Event()

    class Slow:
        def __str__(self) -> str:
            started.set()
            logged.wait(2 * TIMEOUT_SECONDS)
            return "slow"

    def log_quickly() -> None:
        logger.info("quick")
        logged.set()

    logger = logging.getLogger("relay")
    with os.fdopen(into, "w", encoding="utf-8") as stream:
        handler = formatting.configure(LogFormat.JSON, LogLevel.INFO, stream)
        slow = threading.Thread(target=logger.info, args=("%s", Slow()))
        slow.start()
        started.wait(TIMEOUT_SECONDS)
        quick = threading.Thread(target=log_quickly)
        quick.start()
        quick.join(TIMEOUT_SECONDS)
        was_logged = logged.is_set()
        logged.set()
        slow.join(TIMEOUT_SECONDS)
        handler.close()
    with os.fdopen(out, encoding="utf-8") as read:
        assert was_logged
        assert [json.loads(line)["event"] for line in read] == ["quick", "slow"]


def test_batched_lines_match_single_lines(stream: io.StringIO) -> None:
    entry = formatting.LogEntry(logging.WARNING, "leases_reaped", {"count": 3, "reason": "two words", "none": None})
    for form in LogFormat:
        handler = formatting.configure(form, LogLevel.INFO, stream)
        handler.write_entries([entry, entry])
        logging.getLogger("relay").warning(entry.name, extra={"fields": entry.fields})
    texts = [re.sub(r"[0-9-]+T[0-9:.]+Z", "", line) for line in stream.getvalue().splitlines()]
    assert (len(set(texts[:3])), len(set(texts[3:]))) == (1, 1)


def test_text_format_quotes_values_when_needed(stream: io.StringIO) -> None:
    formatting.configure(LogFormat.TEXT, LogLevel.INFO, stream)
    logging.getLogger("relay").info("said", extra={"fields": {"plain": "word", "spaced": "two words", "empty": ""}})
    assert stream.getvalue().endswith('said plain=word spaced="two words" empty=""\n')


def test_nan_is_null_in_json(stream: io.StringIO) -> None:
    formatting.configure(None, LogLevel.INFO, stream)
    logging.getLogger("relay").info("measured", extra={"fields": {"age": nan}})
    assert lines(stream)[0]["age"] is None


@pytest.mark.parametrize("log_format", LogFormat)
def test_secrets_never_reach_the_log(stream: io.StringIO, log_format: LogFormat) -> None:
    formatting.configure(log_format, LogLevel.DEBUG, stream)
    secret = Secret("hunter2hunter2")
    logger = logging.getLogger("relay.somewhere")
    logger.info(
        "secret %s %r", secret, secret, extra={"fields": {"one": secret, "more": [secret], "map": {"k": secret}}}
    )
    failure = ConnectionError("postgresql://relay:hunter2@db/relay refused, Authorization: Bearer hunter2hunter2")
    logger.error("failed with %s", "https://h/?token=hunter2", exc_info=failure)
    assert "failed with" in stream.getvalue()
    assert "ConnectionError" in stream.getvalue()
    assert "hunter2" not in stream.getvalue()


def test_each_dropped_line_is_taken_once() -> None:
    with Path(os.devnull).open() as unwritable:
        handler = formatting.LogHandler(formatting.JsonFormatter(), unwritable)
        handler.write_entries([formatting.LogEntry(logging.INFO, "lost", {})] * 3)
        handler.close()
    assert (handler.take_dropped(), handler.take_dropped()) == (3, 0)
