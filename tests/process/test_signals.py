"""Tests for signal handling in a foreground process. Each test starts its own process."""

import os
import signal
import subprocess
import sys
import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager

import pytest

TIMEOUT_SECONDS = 30.0

PROGRAM = """
import asyncio, sys
from relay.process import signals

async def body(hurry):
    try:
        print("working", flush=True)
        await asyncio.Event().wait()
    finally:
        print("cleaning up", flush=True)
        if sys.argv[2] == "wait":
            await hurry.wait()
        print("clean", flush=True)

print("interrupted", asyncio.run(signals.until_interrupted(body, same_seconds=float(sys.argv[1]))), flush=True)
input()
"""


@contextmanager
def running(
    same_seconds: float, end: str, prepare: Callable[[], object] | None = None
) -> Iterator[subprocess.Popen[str]]:
    process = subprocess.Popen(
        [sys.executable, "-c", PROGRAM, str(same_seconds), end],
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        text=True,
        preexec_fn=prepare,  # noqa: PLW1509 - it only sets one signal handler
    )
    watchdog = threading.Timer(TIMEOUT_SECONDS, process.kill)
    watchdog.start()
    try:
        with process:
            yield process
    finally:
        watchdog.cancel()
        process.kill()


def read_line(process: subprocess.Popen[str]) -> str:
    assert process.stdout is not None
    return process.stdout.readline().strip()


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGHUP], ids=lambda number: number.name)
def test_signal_runs_cleanup_and_reports_interruption(number: signal.Signals) -> None:
    with running(0.0, "end") as process:
        assert read_line(process) == "working"
        process.send_signal(number)
        assert [read_line(process) for _ in range(3)] == ["cleaning up", "clean", "interrupted True"]


def test_signal_after_completion_is_ignored() -> None:
    with running(0.0, "end") as process:
        assert read_line(process) == "working"
        process.send_signal(signal.SIGINT)
        assert [read_line(process) for _ in range(3)] == ["cleaning up", "clean", "interrupted True"]
        for number in (signal.SIGINT, signal.SIGTERM):
            process.send_signal(number)
        process.communicate("\n", timeout=TIMEOUT_SECONDS)
        assert process.returncode == 0


def test_second_signal_requests_fast_shutdown() -> None:
    with running(0.0, "wait") as process:
        assert read_line(process) == "working"
        process.send_signal(signal.SIGTERM)
        assert read_line(process) == "cleaning up"
        process.send_signal(signal.SIGTERM)
        assert read_line(process) == "clean"


def test_rapid_duplicate_signals_count_once() -> None:
    with running(TIMEOUT_SECONDS, "wait") as process:
        assert read_line(process) == "working"
        process.send_signal(signal.SIGINT)
        assert read_line(process) == "cleaning up"
        process.send_signal(signal.SIGINT)
        process.send_signal(signal.SIGINT)
        assert process.poll() is None
        process.kill()
        assert read_line(process) == ""


def test_sigint_is_handled_even_if_inherited_as_ignored() -> None:
    with running(0.0, "end", lambda: signal.signal(signal.SIGINT, signal.SIG_IGN)) as process:
        assert read_line(process) == "working"
        process.send_signal(signal.SIGINT)
        assert read_line(process) == "cleaning up"


def test_sighup_is_ignored_under_nohup() -> None:
    with running(0.0, "end", lambda: signal.signal(signal.SIGHUP, signal.SIG_IGN)) as process:
        assert read_line(process) == "working"
        os.kill(process.pid, signal.SIGHUP)
        process.send_signal(signal.SIGTERM)
        assert [read_line(process) for _ in range(3)] == ["cleaning up", "clean", "interrupted True"]
