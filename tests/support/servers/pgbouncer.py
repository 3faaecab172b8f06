"""Run PgBouncer in front of a test database, with the configuration from `ops/pgbouncer`."""

import contextlib
import os
import re
import signal
import socket
import subprocess
from collections.abc import Mapping
from pathlib import Path
from types import TracebackType
from typing import Self
from urllib.parse import parse_qs, unquote, urlsplit, urlunsplit

import pytest

from relay.embedded.account import ProgramRunner, RunMode, current_account, service_account
from relay.embedded.postgres.postmaster import wait_until
from relay.embedded.programs import find_programs
from tests.support.installation import LOOPBACK, free_port, kill
from tests.support.tools import Program, find_program

SETTINGS = Path(__file__).parents[3] / "ops" / "pgbouncer" / "pgbouncer.ini"
TIMEOUT_SECONDS = 30.0


@pytest.fixture(scope="session")
def pgbouncer_program():
    return find_program("pgbouncer")


class PgBouncer:
    """A PgBouncer with at most `connections` server connections. Use it as a context manager."""

    def __init__(self, program: Program, directory: Path, dsn: str, *, connections: int = 2) -> None:
        self._program = program
        self._directory = directory
        self._dsn = urlsplit(dsn)
        self._connections = connections
        self._port = free_port()
        self.extra_config = ""
        """Extra configuration lines, written by the next `set_upstream`."""
        self._process: subprocess.Popen[bytes] | None = None

    def __enter__(self) -> Self:
        self.set_upstream(urlunsplit(self._dsn))
        self.start()
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        self.kill()

    @property
    def dsn(self) -> str:
        """The DSN that reaches the same database through PgBouncer."""
        login = self._dsn.netloc.rpartition("@")[0]
        return urlunsplit(self._dsn._replace(netloc=f"{login}@{LOOPBACK}:{self._port}", query=""))

    def set_upstream(self, dsn: str) -> None:
        """Write the configuration for this upstream server. It takes effect on the next `start` or `reload`."""
        upstream = urlsplit(dsn)
        query: Mapping[str, list[str]] = parse_qs(upstream.query)
        host, port = upstream.hostname or query["host"][0], upstream.port or query.get("port", ["5432"])[0]
        name, password = (unquote(each or "") for each in (self._dsn.username, self._dsn.password))
        self._directory.mkdir(exist_ok=True)
        (self._directory / "userlist.txt").write_text(f'"{name}" "{password}"\n')
        overrides = {
            "relay": f"host={host} port={port} dbname={upstream.path[1:]}",
            "listen_port": str(self._port),
            "auth_file": f"{self._directory}/userlist.txt",
            "default_pool_size": str(self._connections),
        }
        text = SETTINGS.read_text()
        for key, value in overrides.items():
            text, changed = re.subn(rf"^{key} = .*", f"{key} = {value}", text, flags=re.MULTILINE)
            assert changed == 1, f"{SETTINGS} must set {key} exactly once"
        text = text.replace("\nrelay = ", f"\n{self._dsn.path[1:]} = ")
        (self._directory / "pgbouncer.ini").write_text(f"{text}unix_socket_dir =\n{self.extra_config}\n")

    def start(self) -> None:
        """Start PgBouncer, and wait until it accepts connections."""
        account = current_account() if os.geteuid() else service_account()
        runner = ProgramRunner(
            account, find_programs(), RunMode.DAC_READ_SEARCH if os.geteuid() == 0 else RunMode.SAME_USER
        )
        with (self._directory / "log").open("ab") as log:
            self._process = subprocess.Popen(
                runner.command(str(self._program.path), str(self._directory / "pgbouncer.ini")),
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=subprocess.STDOUT,
                env={"PATH": os.defpath, "HOME": str(self._directory), **self._program.environment},
                start_new_session=True,
            )
        assert wait_until(self._is_listening, TIMEOUT_SECONDS), (self._directory / "log").read_text()

    def reload(self) -> None:
        """Reload the configuration."""
        assert self._process is not None
        kill(self._process.pid, signal.SIGHUP)

    def kill(self) -> None:
        if self._process is not None:
            kill(self._process.pid, signal.SIGKILL)
            self._process.wait(TIMEOUT_SECONDS)
            self._process = None

    def _is_listening(self) -> bool:
        with contextlib.suppress(OSError), socket.create_connection((LOOPBACK, self._port), timeout=TIMEOUT_SECONDS):
            return True
        return False
