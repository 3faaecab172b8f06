"""Fixtures that run real embedded PostgreSQL servers and stop them after each test."""

import asyncio
import contextlib
import os
import pwd
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import TypedDict

import asyncpg
import pytest

import relay
from relay.embedded import running_dsn
from relay.embedded.layout import ServerPaths
from relay.embedded.postgres.postmaster import Postmaster
from relay.embedded.programs import find_programs
from relay.embedded.replication.configuration import REPLICAS
from relay.embedded.replication.replicas import EmbeddedReplicas
from relay.embedded.server import EmbeddedServer
from relay.portability.processes import read_process

SERVER_PROGRAM = """
import sys
from pathlib import Path
from relay.embedded import EmbeddedError
from relay.embedded.server import EmbeddedServer
server = EmbeddedServer(Path(sys.argv[1]))
try:
    server.start()
except EmbeddedError as fault:
    sys.exit(f"{type(fault).__name__}: {fault}")
print("up", server.pid, flush=True)
sys.stdin.read()
server.stop()
"""
"""A minimal Relay process that runs a server until its stdin is closed."""

READY_SECONDS = 60.0


as_root = pytest.mark.skipif(os.geteuid() != 0, reason="only root can switch to another account")


class UserOptions(TypedDict, total=False):
    """The arguments of `subprocess.Popen` that change the user."""

    user: int
    group: int
    extra_groups: list[int]
    env: dict[str, str]
    cwd: str


@dataclass(frozen=True, slots=True)
class OtherUser:
    """Another OS user, with an interpreter and import path that can run Relay's code."""

    uid: int
    gid: int
    python: str
    packages: Sequence[Path]

    def popen_options(self) -> UserOptions:
        """Return the `subprocess` arguments that run a command as this user."""
        path = ":".join(map(str, self.packages))
        return UserOptions(user=self.uid, group=self.gid, extra_groups=[], env={"PYTHONPATH": path}, cwd="/")


@contextlib.contextmanager
def temp_data_dir() -> Iterator[Path]:
    """Yield an unused data directory path inside a private directory. On exit, stop its servers and remove it."""
    parent = Path(tempfile.mkdtemp(prefix="relay-"))
    try:
        yield parent / "data"
    finally:
        for name in REPLICAS:
            if (leftover := Postmaster.running(ServerPaths(parent / "data", name).cluster)) is not None:
                assert leftover.signal_and_wait(signal.SIGQUIT, READY_SECONDS)
        shutil.rmtree(parent)


@pytest.fixture
def data() -> Iterator[Path]:
    """Provide a data directory path for one test."""
    with temp_data_dir() as folder:
        yield folder


def copy(source, target):
    """Copy a stopped server's directory. WAL segments are mostly zeros, which are not written."""
    subprocess.run(["cp", "-a", "--sparse=always", source, target], check=True)


@pytest.fixture(scope="package")
def template() -> Iterator[Path]:
    """Create a data directory with an empty, stopped database. Tests use copies of it."""
    with temp_data_dir() as folder:
        server = EmbeddedServer(folder)
        server.start()
        # No test needs the template databases, which hold half of the files that each copy would take.
        for template in ("template0", "template1"):
            rows(server.superuser_dsn, f"ALTER DATABASE {template} IS_TEMPLATE false")
            rows(server.superuser_dsn, f"DROP DATABASE {template}")
        server.stop()
        yield folder


@pytest.fixture
def initialized(template: Path, data: Path) -> Path:
    """Provide a data directory with an empty database. Copying one is faster than running initdb."""
    copy(template, data)
    return data


@pytest.fixture(scope="package")
def replicas_template(template):
    """Create three stopped servers with one row in the table `kept`. Tests use copies of this directory."""
    with temp_data_dir() as folder:
        copy(template, folder)
        servers = EmbeddedReplicas(folder, 3, quorum=2)
        servers.start()
        rows(running_dsn(folder), "CREATE TABLE kept AS SELECT 1 AS n")
        servers.stop()
        yield folder


@pytest.fixture
def folder(replicas_template, data):
    """Copy the three stopped servers for one test."""
    copy(replicas_template, data)
    return data


def message_with(*values):
    """Build a `match=` pattern for a message that contains all these values, in any order."""
    return "(?s)" + "".join(f"(?=.*{re.escape(str(value))})" for value in values)


def cancel_at(*values):
    """Return arguments for `start` that cancel it at the first progress line that contains all these values."""
    cancel = threading.Event()

    def on_progress(line):
        if all(str(value) in line for value in values):
            cancel.set()

    return {"on_progress": on_progress, "cancel": cancel}


@pytest.fixture
def make_server() -> Iterator[Callable[..., EmbeddedServer]]:
    """Provide a factory for servers that are stopped after the test."""
    with contextlib.ExitStack() as stack:

        def make(folder, **options):
            server = EmbeddedServer(folder, **options)
            stack.callback(server.stop)
            return server

        yield make


@pytest.fixture(scope="package")
def shared() -> Iterator[EmbeddedServer]:
    """Provide a running server with production settings, for read-only tests."""
    with temp_data_dir() as folder:
        server = EmbeddedServer(folder)
        server.start()
        yield server
        server.stop()


@contextlib.contextmanager
def server_process(
    folder: Path, *, before: Sequence[str] = (), user: OtherUser | None = None
) -> Iterator[subprocess.Popen[str]]:
    """Run the directory's server from another process. Yield once the server is up, and kill that process on exit.

    `before` is a wrapper command, such as `setpriv`.
    """
    process = subprocess.Popen(
        [*before, user.python if user else sys.executable, "-c", SERVER_PROGRAM, str(folder)],
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        text=True,
        **(user.popen_options() if user else {}),
    )
    with process:
        try:
            assert process.stdout is not None
            line = process.stdout.readline()
            assert line.startswith("up "), process.communicate(timeout=READY_SECONDS)
            yield process
        finally:
            process.kill()


async def fetch(dsn: str, statement: str) -> list[tuple[object, ...]]:
    """Run one statement on a new connection."""
    connection = await asyncpg.connect(dsn)
    try:
        return [tuple(row) for row in await connection.fetch(statement)]
    finally:
        await connection.close()


def rows(dsn: str, statement: str) -> list[tuple[object, ...]]:
    """Run `fetch` from synchronous code."""
    return asyncio.run(fetch(dsn, statement))


def interpreters() -> Iterator[str]:
    """Yield candidate interpreters for an ordinary user, who may not be able to read the current one."""
    yield sys.executable
    for name in ("python3.14", "python3.15", "python3"):
        if (found := shutil.which(name, path="/usr/local/bin:/usr/bin")) is not None:
            yield found


@pytest.fixture
def nobody() -> OtherUser:
    """Provide an ordinary user who can run Relay's code, or skip the test."""
    entry = pwd.getpwnam("nobody")
    packages = [Path(relay.__file__).parents[1], find_programs().directory.parents[2]]
    check = "import sys, relay.embedded; sys.exit(sys.version_info < (3, 14))"
    for python in interpreters():
        user = OtherUser(entry.pw_uid, entry.pw_gid, python, packages)
        try:
            subprocess.run([python, "-c", check], check=True, capture_output=True, **user.popen_options())
        except OSError, subprocess.CalledProcessError:
            continue
        return user
    pytest.skip("no Python that an ordinary user can run together with Relay's files")


def has_exited(pid: int) -> bool:
    """Return whether the process is gone, or Linux is tearing it down and has removed its command line."""
    process = read_process(pid)
    return process is None or (process.is_exact and process.args == ("",))
