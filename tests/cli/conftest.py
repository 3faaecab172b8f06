"""Fixtures that start one Relay for this directory and run CLI commands against it."""

from __future__ import annotations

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
from tests.support.certificates import issue
from tests.support.installation import LOOPBACK, RELAY, START_SECONDS, Installation, Service

EXAMPLE_KEY = "kfZbZCwrqZg0cxyVZxVGmOn9KdVsz8jzbz8BPzrWmv8="
NO_PLATFORM = f"http://{LOOPBACK}:1"
"""Replaces Telegram's address, so that nothing is sent to Telegram."""


class Shell:
    """Runs commands in an environment that inherits only PATH."""

    def __init__(self, **settings: str) -> None:
        self.environment = {"PATH": os.environ["PATH"], "RELAY_URL": f"http://{LOOPBACK}:1", **settings}

    def run(self, *words, stdin=b"", stdout=None, environment=None):
        """Run a command in this process. `stdin` is bytes or an open file; `stdout` is an open file, if given."""
        with tempfile.TemporaryFile() as fed, tempfile.TemporaryFile() as out, tempfile.TemporaryFile() as err:
            if isinstance(stdin, bytes):
                fed.write(stdin)
                fed.seek(0)
                stdin = fed
            descriptors = [each.fileno() for each in (stdin, stdout or out, err)]
            code = run_in_process(words, {**self.environment, **(environment or {})}, *descriptors)
            out.seek(0)
            err.seek(0)
            return subprocess.CompletedProcess(words, code, out.read(), err.read())

    def spawn(self, *words, stdin=b"", stdout=subprocess.PIPE, environment=None):
        """Run a command as a subprocess. Use this for services, locales and imports, which belong to a process."""
        return subprocess.run(
            [str(RELAY), *words],
            input=stdin,
            stdout=stdout,
            stderr=subprocess.PIPE,
            env={**self.environment, **(environment or {})},
            timeout=START_SECONDS,
            check=False,
        )

    def document(self, *words: str, stdin: bytes = b"") -> Any:
        """Run a command that must succeed and return its JSON output."""
        done = self.run(*words, stdin=stdin)
        assert done.returncode == 0, done.stderr
        assert done.stdout.isascii()
        return json.loads(done.stdout)


def broken(library: str, folder: Path) -> None:
    """Write a module that shadows `library` and fails to import because a dependency is missing."""
    (folder / f"{library}.py").write_text("import missing_part\n")


def only_line(stderr: bytes) -> str:
    """Return the single error line, without the program name."""
    (line,) = stderr.decode().splitlines()
    assert line.startswith("relay: ")
    return line.removeprefix("relay: ")


def on_a_terminal(shell: Shell, *words: str, columns: int = 200, typed: bytes = b"") -> str:
    """Run a command on a pseudo-terminal and return its output as plain text. `typed` is input typed in advance."""
    ours, its = pty.openpty()
    environment = {**shell.environment, "TERM": "xterm", "COLUMNS": str(columns)}
    os.write(ours, typed)
    with os.fdopen(ours, "rb", buffering=0) as terminal, ThreadPoolExecutor(1) as pool:
        shown = pool.submit(_read_until_hangup, terminal)
        try:
            run_in_process(words, environment, its, its, its)
        finally:
            os.close(its)
        return re.sub(r"\x1b\[[0-9;]*[mAK]", "", shown.result().decode())


def _read_until_hangup(terminal):
    shown = b""
    try:
        while piece := terminal.read(65_536):
            shown += piece
    except OSError as error:
        if error.errno != errno.EIO:  # Linux reports EIO when the other end has closed.
            raise
    return shown


@pytest.fixture(scope="session")
def small_bundle(tmp_path_factory):
    return str(issue(tmp_path_factory.mktemp("bundle"), "localhost").authority)


@pytest.fixture(autouse=True)
def _load_one_certificate_authority(small_bundle, monkeypatch):
    """Save time: httpx parses certifi's whole bundle for every client, which takes longer than most commands."""
    monkeypatch.setattr("certifi.where", lambda: small_bundle)


@pytest.fixture(scope="package")
def relay(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Service]:
    """Run a gateway, a dispatcher and a receiver with their own database."""
    installation = Installation(tmp_path_factory.mktemp("relay"), None)
    try:
        service = installation.up("--dev", telegram_url=NO_PLATFORM)
        assert service.started
        yield service
    finally:
        installation.close()


@pytest.fixture
def shell(relay: Service) -> Shell:
    """Provide a shell that is connected to the running Relay."""
    return Shell(RELAY_URL=relay.url, RELAY_TELEGRAM_URL=NO_PLATFORM)


@pytest.fixture
def lonely() -> Shell:
    """Provide a shell with no Relay to connect to."""
    return Shell()
