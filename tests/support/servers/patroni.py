"""Run three PostgreSQL servers under Patroni and etcd, configured as in `ops/patroni`.

Tests can kill, freeze and restart nodes. Patroni alone elects the leader and recovers lost nodes. Each node uses the
two files from `ops/patroni`, with local addresses and directories in the node-specific one. No process or directory is
left behind.
"""

import asyncio
import contextlib
import json
import os
import shutil
import signal
import subprocess
from collections.abc import Awaitable, Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from itertools import count
from pathlib import Path
from typing import Any
from urllib.parse import quote

import httpx
import pytest

from relay.embedded.account import ProgramRunner, RunMode, current_account, service_account
from relay.embedded.postgres.postmaster import read_pid_file, read_process, wait_until
from relay.embedded.programs import find_programs
from tests.support.installation import LOOPBACK, WaitTimeout, eventually, free_port, kill
from tests.support.processes import children
from tests.support.servers.group import DATABASE, ServerGroup
from tests.support.servers.postgres import throwaway_directory
from tests.support.servers.prometheus import read_yaml
from tests.support.tools import find_program

ROOT = Path(__file__).parents[3]
OPS = ROOT / "ops" / "patroni"
NAMES = ("node1", "node2", "node3")
DEADLINE = 120.0
"""Far longer than any operation takes, because the machine may be busy."""

STOP_SECONDS = 60.0
ROLE, PASSWORD = "relay", "not-a-secret"
SUPERUSER = "postgres"


@dataclass(frozen=True, slots=True)
class PatroniTools:
    """The executables, and the runner that starts them as a non-root user."""

    patroni: Path
    etcd: Path
    runner: ProgramRunner


def find_tools() -> PatroniTools:
    """Find Patroni and etcd, or skip the test.

    Patroni comes from the environment of `make test-ha` or from `PATH`. etcd comes from `PATH` or from Debian's
    package.
    """
    venv_patroni = ROOT / ".venv-ha" / "bin" / "patroni"
    found = str(venv_patroni) if venv_patroni.exists() else shutil.which("patroni")
    if found is None:
        pytest.skip("missing tool: patroni, which `make test-ha` installs")
    return PatroniTools(Path(found), find_program("etcd", kind="etcd").path, find_runner())


def find_runner() -> ProgramRunner:
    """Return the runner. Under root, the service account must be able to read root's Python installation."""
    if os.geteuid() == 0:
        return ProgramRunner(service_account(), find_programs(), RunMode.DAC_READ_SEARCH)
    return ProgramRunner(current_account(), find_programs(), RunMode.SAME_USER)


class PatroniCluster(ServerGroup):
    """Three Patroni nodes and their etcd, in one directory. Create it with `patroni_nodes`."""

    def __init__(self, directory: Path, tools: PatroniTools) -> None:
        self._directory = directory
        self._tools = tools
        self._running: dict[str, subprocess.Popen[bytes]] = {}
        self._frozen: dict[str, list[int]] = {}
        self._postgres = {name: free_port() for name in NAMES}
        self._rest = {name: free_port() for name in NAMES}
        self._etcd = (free_port(), free_port())
        self._database_counter = count(1)

    # ---- Addresses ----

    def dsn(self, database: str) -> str:
        """Return the DSN for Relay's role. It lists all three nodes and selects the writable one."""
        hosts = ",".join(f"{LOOPBACK}:{self._postgres[name]}" for name in NAMES)
        return f"postgresql://{ROLE}:{quote(PASSWORD)}@{hosts}/{database}?target_session_attrs=read-write"

    def superuser_dsn(self, name: str, database: str = DATABASE) -> str:
        """Return the superuser DSN of one node."""
        return f"postgresql://{SUPERUSER}:{quote(PASSWORD)}@{LOOPBACK}:{self._postgres[name]}/{database}"

    def port(self, name: str) -> int:
        """Return a node's PostgreSQL port."""
        return self._postgres[name]

    # ---- Patroni's REST API ----

    async def get(self, name: str, path: str) -> httpx.Response | None:
        """Send a GET request to a node's Patroni. Return None if it does not respond."""
        async with httpx.AsyncClient(trust_env=False, timeout=3.0) as client:
            with contextlib.suppress(httpx.HTTPError):
                return await client.get(f"http://{LOOPBACK}:{self._rest[name]}{path}")
        return None

    async def is_leader(self, name: str) -> bool:
        response = await self.get(name, "/primary")
        return response is not None and response.status_code == 200

    async def leader(self, *, excluding: str | None = None) -> str:
        """Wait for a leader other than `excluding`, and return its name. Raises `WaitTimeout`."""

        async def found() -> str | None:
            for name in NAMES:
                if name != excluding and name not in self._frozen and await self.is_leader(name):
                    return name
            return None

        result = await self._eventually(found, f"a node other than {excluding} is the leader")
        assert result is not None
        return result

    async def wait_until_healthy(self) -> str:
        """Wait until both standbys stream and are eligible for promotion. Return the leader's name.

        PostgreSQL starts to wait for a standby shortly before Patroni records it as eligible.
        """

        async def both() -> str | None:
            name = await self.leader()
            members = [] if (result := await self.get(name, "/cluster")) is None else result.json()["members"]
            ready = [each for each in members if each["role"] == "quorum_standby" and each["state"] == "streaming"]
            return name if len(ready) == 2 else None

        result = await self._eventually(both, "both standbys stream as members of a quorum")
        assert result is not None
        return result

    async def synchronous_standby_names(self, name: str) -> str:
        return str(await self.value(name, "show synchronous_standby_names"))

    async def configure(self, **changes: object) -> None:
        """Change the cluster-wide configuration, like `patronictl edit-config`."""
        async with httpx.AsyncClient(trust_env=False, timeout=10.0) as client:
            url = f"http://{LOOPBACK}:{self._rest[await self.leader()]}/config"
            response = await client.patch(url, json=changes)
        assert response.status_code == 200, response.text

    async def switch_over(self) -> str:
        """Perform a planned switchover, and return the new leader's name."""
        before = await self.leader()
        async with httpx.AsyncClient(trust_env=False, timeout=DEADLINE) as client:
            url = f"http://{LOOPBACK}:{self._rest[before]}/switchover"
            response = await client.post(url, json={"leader": before})
        assert response.status_code == 200, response.text
        return await self.leader(excluding=before)

    # ---- Killing, freezing and restarting nodes ----

    def start(self, name: str) -> None:
        """Start a node's Patroni, which starts its server."""
        assert name not in self._running
        log = (self._directory / f"{name}.log").open("ab")
        with log:
            self._running[name] = subprocess.Popen(
                self._tools.runner.command(str(self._tools.patroni), str(self._directory / name)),
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=subprocess.STDOUT,
                cwd=self._directory,
                env={
                    "PATH": f"{self._tools.patroni.parent}:{os.environ.get('PATH', os.defpath)}",
                    "HOME": str(self._directory),
                    "LC_ALL": "C.UTF-8",
                    "PATRONI_SUPERUSER_PASSWORD": PASSWORD,
                    "PATRONI_REPLICATION_PASSWORD": PASSWORD,
                    "PATRONI_REWIND_PASSWORD": PASSWORD,
                },
                start_new_session=True,
            )

    def kill(self, name: str) -> None:
        """Kill Patroni and its PostgreSQL server at once, as in a power loss. The data directory remains."""
        self.freeze(name)
        self._kill_frozen(name)
        self._running.pop(name).wait(STOP_SECONDS)

    def kill_server(self, name: str) -> None:
        """Kill a node's PostgreSQL server, and leave its Patroni running."""
        pids = self._server_pids(name)
        _stop(pids)
        for pid in pids:
            kill(pid, signal.SIGKILL)

    def freeze(self, name: str) -> None:
        """Suspend Patroni and its server, as during a virtual machine migration."""
        pids = [self._running[name].pid]
        _stop(pids)
        pids += self._server_pids(name)
        _stop(pids)
        self._frozen[name] = pids

    def thaw(self, name: str) -> None:
        """Resume a frozen node."""
        for pid in self._frozen.pop(name):
            kill(pid, signal.SIGCONT)

    def kill_etcd(self) -> None:
        """Kill etcd. Its data directory remains."""
        process = self._running.pop("etcd")
        kill(process.pid, signal.SIGKILL)
        process.wait(STOP_SECONDS)

    def start_etcd(self) -> None:
        """Start a single-member etcd cluster."""
        clients, peers = (f"http://{LOOPBACK}:{port}" for port in self._etcd)
        with (self._directory / "etcd.log").open("ab") as log:
            self._running["etcd"] = subprocess.Popen(
                self._tools.runner.command(
                    str(self._tools.etcd),
                    "--name=etcd1",
                    f"--data-dir={self._directory / 'etcd'}",
                    f"--listen-client-urls={clients}",
                    f"--advertise-client-urls={clients}",
                    f"--listen-peer-urls={peers}",
                    f"--initial-advertise-peer-urls={peers}",
                    f"--initial-cluster=etcd1={peers}",
                ),
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=subprocess.STDOUT,
                cwd=self._directory,
                env={"PATH": os.defpath, "HOME": str(self._directory)},
                start_new_session=True,
            )

    # ---- Setup and teardown ----

    async def set_up(self) -> None:
        """Start etcd and the nodes, and create Relay's role as docs/operations/deployment.md describes."""
        for name in NAMES:
            self._configure(name)
        self._chown(self._directory)
        self.start_etcd()
        await asyncio.to_thread(self._wait_for_etcd)
        for name in NAMES:
            self.start(name)
        leader = await self.wait_until_healthy()
        await self.fetch(leader, f"create role {ROLE} login password '{PASSWORD}'")
        await self.fetch(leader, f"grant pg_monitor to {ROLE}")
        await self.wait_until_healthy()

    async def create_database(self) -> str:
        """Create an empty database that Relay's role owns, and return its name."""
        name = f"relay_{next(self._database_counter)}"
        await self.fetch(await self.wait_until_healthy(), f"create database {name} owner {ROLE}")
        return name

    def tear_down(self) -> None:
        """Kill all nodes and etcd."""
        for name in [*NAMES, "etcd"]:
            if name in self._running and name not in self._frozen:
                if name == "etcd":
                    self.kill_etcd()
                else:
                    self.kill(name)
            elif name in self._running:
                self._kill_frozen(name)
                self._running.pop(name).wait(STOP_SECONDS)

    def log_tails(self) -> str:
        return "\n".join(f"--- {path.name} ---\n{_tail(path)}" for path in sorted(self._directory.glob("node*.log")))

    # ---- Internals ----

    def _configure(self, name: str) -> None:
        """Write a node's configuration: the shared file unchanged, and the node-specific file."""
        own: dict[str, Any] = read_yaml(OPS / "node.yml")
        rest, server = (f"{LOOPBACK}:{ports[name]}" for ports in (self._rest, self._postgres))
        own["name"] = name
        own["restapi"] = {"listen": rest, "connect_address": rest}
        own["etcd3"]["hosts"] = [f"{LOOPBACK}:{self._etcd[0]}"]
        own["postgresql"] |= {
            "listen": server,
            "connect_address": server,
            "data_dir": str(self._directory / f"{name}-data"),
            "bin_dir": str(find_programs().directory),
            "parameters": {
                "unix_socket_directories": "",
                "dynamic_shared_memory_type": "mmap",  # A killed server then leaks no shared memory.
                "shared_buffers": "32MB",
            },
        }
        own["watchdog"] = {"mode": "off"}
        directory = self._directory / name
        directory.mkdir()
        shutil.copyfile(OPS / "patroni.yml", directory / "10-patroni.yml")
        (directory / "20-node.yml").write_text(json.dumps(own))  # JSON is valid YAML.

    async def _eventually[T](self, check: Callable[[], Awaitable[T]], description: str) -> T:
        """Call `eventually`, and add the nodes' log tails to a timeout error."""
        try:
            return await eventually(check, DEADLINE, description)
        except WaitTimeout as error:
            raise WaitTimeout(f"{error}\n{self.log_tails()}") from None

    def _chown(self, directory: Path) -> None:
        if (owner := self._tools.runner.account.chown_ids) is not None:
            for path in (directory, *directory.rglob("*")):
                os.chown(path, *owner)

    def _wait_for_etcd(self) -> None:
        def healthy() -> bool:
            with contextlib.suppress(httpx.HTTPError):
                url = f"http://{LOOPBACK}:{self._etcd[0]}/health"
                return httpx.get(url, trust_env=False, timeout=3.0).status_code == 200
            return False

        if not wait_until(healthy, DEADLINE):
            raise WaitTimeout(f"etcd did not become healthy\n{_tail(self._directory / 'etcd.log')}")

    def _server_pids(self, name: str) -> list[int]:
        """Suspend a node's postmaster, and return its id and those of its children. Empty if it is not running."""
        pid_file = read_pid_file(self._directory / f"{name}-data")
        found = None if pid_file is None else read_process(pid_file.pid)
        if found is None or not any("postgres" in word for word in found.args):
            return []
        _stop([found.pid])  # It must not fork more children.
        return [found.pid, *children(found.pid)]

    def _kill_frozen(self, name: str) -> None:
        pids = self._frozen.pop(name)
        for pid in pids:
            kill(pid, signal.SIGKILL)
        if not wait_until(lambda: not any(read_process(pid) for pid in pids[1:]), DEADLINE):
            raise WaitTimeout(f"{name} did not exit")


def _stop(pids: list[int]) -> None:
    for pid in pids:
        kill(pid, signal.SIGSTOP)


def _tail(path: Path) -> str:
    return "\n".join(path.read_text(errors="replace").splitlines()[-40:])


@contextmanager
def patroni_nodes(tools: PatroniTools) -> Iterator[PatroniCluster]:
    """Run a healthy cluster in a temporary directory, and remove it on exit."""
    with throwaway_directory() as parent:
        directory = parent / "patroni"
        directory.mkdir(mode=0o711)
        parent.chmod(0o711)
        nodes = PatroniCluster(directory, tools)
        try:
            asyncio.run(nodes.set_up())
            yield nodes
        finally:
            nodes.tear_down()
