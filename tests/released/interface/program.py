"""Run the `relay` command: client commands in this process, and services as child processes."""

import io
import json
import os
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager, redirect_stderr, redirect_stdout
from dataclasses import dataclass
from functools import cache
from importlib.metadata import entry_points
from pathlib import Path
from typing import Any
from unittest import mock

# Only a hang reaches this limit.
TIMEOUT_SECONDS = 120


@dataclass(frozen=True)
class Result:
    """The exit code and output of a command."""

    exit_code: int
    stdout: str
    stderr: str

    def json(self) -> Any:
        assert self.stdout, f"The command exited with {self.exit_code} and printed only: {self.stderr}"
        return json.loads(self.stdout)


@dataclass(frozen=True)
class Service:
    """A running service and the files that receive its output."""

    process: subprocess.Popen
    stdout: Path
    stderr: Path

    def wait_for_record(self, key: str) -> dict[str, Any]:
        """Return the first JSON line on stdout that has `key`."""

        def find() -> dict[str, Any] | None:
            assert self.process.poll() is None, f"{self.process.args} exited: {self.stderr.read_text()[-4000:]}"
            return next((record for record in json_lines(self.stdout) if key in record), None)

        return wait_for(f"a line with the key '{key}' from {self.process.args}", find)

    def stop(self) -> int:
        """Send SIGTERM and return the exit code."""
        self.process.terminate()
        try:
            return self.process.wait(TIMEOUT_SECONDS)
        except subprocess.TimeoutExpired:
            self.process.kill()
            raise


def run(arguments: list[str], settings: dict[str, str]) -> Result:
    return run_script(_entry_point(), ["relay", *arguments], settings)


def run_script(main: Callable[[], int | None], argv: list[str], settings: dict[str, str]) -> Result:
    """Call a console script's entry point as if its output were piped."""
    with (
        mock.patch.dict(os.environ, _environment(settings), clear=True),
        mock.patch.multiple(sys, argv=argv, stdin=io.StringIO()),
        redirect_stdout(io.StringIO()) as stdout,
        redirect_stderr(io.StringIO()) as stderr,
    ):
        try:
            exit_code = main()
        except SystemExit as stop:
            exit_code = stop.code
    return Result(exit_code or 0, stdout.getvalue(), stderr.getvalue())


@contextmanager
def start(arguments: list[str], settings: dict[str, str], directory: Path) -> Iterator[Service]:
    """Run a service until the block ends. Its output goes to files in `directory`."""
    stdout, stderr = directory / f"{arguments[0]}.stdout", directory / f"{arguments[0]}.stderr"
    command = [sys.executable, "-m", "relay", *arguments]
    with (
        stdout.open("w") as out,
        stderr.open("w") as err,
        subprocess.Popen(
            command, env=_environment(settings), stdin=subprocess.DEVNULL, stdout=out, stderr=err
        ) as process,
    ):
        service = Service(process, stdout, stderr)
        try:
            yield service
        finally:
            service.stop()


def json_lines(file: Path) -> list[dict[str, Any]]:
    """Parse the complete JSON lines of a file that is still being written."""
    return [json.loads(line) for line in file.read_text().split("\n")[:-1] if line.startswith("{")]


def wait_for(description: str, check: Callable[[], Any], interval: float = 0.1) -> Any:
    """Poll until `check` returns a true value, and return that value."""
    deadline = time.monotonic() + TIMEOUT_SECONDS
    while not (result := check()):
        if time.monotonic() > deadline:
            raise TimeoutError(f"Timed out waiting for {description}")
        time.sleep(interval)
    return result


@cache
def _entry_point() -> Callable[[], int | None]:
    """Load the console script's function. Finding it reads the metadata of every installed package."""
    (entry_point,) = entry_points(group="console_scripts", name="relay")
    return entry_point.load()


def _environment(settings: dict[str, str]) -> dict[str, str]:
    inherited = {name: value for name, value in os.environ.items() if not name.startswith(("RELAY_", "DATABASE_URL"))}
    return inherited | settings
