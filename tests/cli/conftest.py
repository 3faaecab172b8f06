"""Fixtures that start one Relay for this directory and run CLI commands against it."""

import errno
import json
import os
import pty
import re
import subprocess
import tempfile
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import pytest

from tests.cli.in_process import run_in_process
from tests.support.installation import LOOPBACK, RELAY, START_SECONDS, Installation, Service

EXAMPLE_KEY = "kfZbZCwrqZg0cxyVZxVGmOn9KdVsz8jzbz8BPzrWmv8="
UNREACHABLE_TELEGRAM_URL = f"http://{LOOPBACK}:1"
"""Replaces Telegram's address, so that nothing is sent to Telegram."""

CATALOGED_TYPE = "never.published"
"""The shared catalog's first entry. It makes Relay warn of an unknown type, whichever tests have run before."""


class Shell:
    """Runs commands in an environment that inherits only PATH."""

    def __init__(self, **settings: str) -> None:
        self.environment = {"PATH": os.environ["PATH"], "RELAY_URL": f"http://{LOOPBACK}:1", **settings}

    def run(self, *args, stdin=None, stdout=None, environment=None):
        """Run a command in this process. `stdin` is bytes or an open file; `stdout` is an open file, if given."""
        with (
            Path(os.devnull).open("rb") if stdin is None else tempfile.TemporaryFile() as stdin_file,
            tempfile.TemporaryFile() as out,
            tempfile.TemporaryFile() as err,
        ):
            if isinstance(stdin, bytes):
                stdin_file.write(stdin)
                stdin_file.seek(0)
                stdin = stdin_file
            descriptors = [each.fileno() for each in (stdin or stdin_file, stdout or out, err)]
            code = run_in_process(args, {**self.environment, **(environment or {})}, *descriptors)
            out.seek(0)
            err.seek(0)
            return subprocess.CompletedProcess(args, code, out.read(), err.read())

    def spawn(self, *args, stdin=None, stdout=subprocess.PIPE, environment=None):
        """Run a command as a subprocess. Use this for services, locales and imports, which belong to a process."""
        return subprocess.run(
            [str(RELAY), *args],
            input=stdin,
            stdin=subprocess.DEVNULL if stdin is None else None,
            stdout=stdout,
            stderr=subprocess.PIPE,
            env={**self.environment, **(environment or {})},
            timeout=START_SECONDS,
            check=False,
        )

    def run_json(self, *args: str, stdin: bytes | None = None) -> Any:
        """Run a command that must succeed and return its JSON output."""
        done = self.run(*args, stdin=stdin)
        assert done.returncode == 0, done.stderr
        assert done.stdout.isascii()
        return json.loads(done.stdout)


def write_broken_library(library: str, directory: Path) -> None:
    """Write a module that shadows `library` and fails to import because a dependency is missing."""
    (directory / f"{library}.py").write_text("import missing_part\n")


def only_line(stderr: bytes) -> str:
    """Return the single error line, without the program name."""
    (line,) = stderr.decode().splitlines()
    assert line.startswith("relay: ")
    return line.removeprefix("relay: ")


def run_on_terminal(shell: Shell, *args: str, columns: int = 200, typed: bytes = b"") -> str:
    """Run a command on a pseudo-terminal and return its output as plain text. `typed` is input typed in advance."""
    master, slave = pty.openpty()
    environment = {**shell.environment, "TERM": "xterm", "COLUMNS": str(columns)}
    os.write(master, typed)
    with os.fdopen(master, "rb", buffering=0) as terminal, ThreadPoolExecutor(1) as pool:
        output = pool.submit(_read_until_hangup, terminal)
        try:
            run_in_process(args, environment, slave, slave, slave, end_input=lambda: os.write(master, b"\x04"))
        finally:
            os.close(slave)
        return re.sub(r"\x1b\[[0-9;]*[mAK]", "", output.result().decode())


def terminal_rows(text: str, columns: int = 80) -> list[str]:
    """Return the rows that text takes on a terminal, which wraps long lines."""
    rows = []
    for line in text.splitlines():
        rows += [line[start : start + columns] for start in range(0, len(line) or 1, columns)]
    return rows


def _read_until_hangup(terminal):
    output = b""
    try:
        while piece := terminal.read(65_536):
            output += piece
    except OSError as error:
        if error.errno != errno.EIO:  # Linux reports EIO when the other end has closed.
            raise
    return output


@pytest.fixture(scope="package")
def relay(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Service]:
    """Run a gateway, a dispatcher and a receiver with their own database, and check that they stop cleanly."""
    installation = Installation(tmp_path_factory.mktemp("relay"), None)
    try:
        service = installation.up("--dev", telegram_url=UNREACHABLE_TELEGRAM_URL)
        assert service.started
        Shell(RELAY_URL=service.url).run_json("event-types", "create", CATALOGED_TYPE)
        yield service
        assert service.stop() == 0
        assert installation.processes() == []
    finally:
        installation.close()


@pytest.fixture
def shell(relay: Service) -> Shell:
    """Provide a shell that is connected to the running Relay."""
    return Shell(RELAY_URL=relay.url, RELAY_TELEGRAM_URL=UNREACHABLE_TELEGRAM_URL)


@pytest.fixture
def offline() -> Shell:
    """Provide a shell with no Relay to connect to."""
    return Shell()
