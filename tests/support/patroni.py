"""Run three PostgreSQL servers under Patroni and etcd, configured as in `ops/patroni`.

Tests can kill, freeze and restart nodes. Patroni alone elects the leader and recovers lost nodes. Each node uses the
two files from `ops/patroni`, with local addresses and directories in the node-specific one. No process or directory is
left behind.
"""

from __future__ import annotations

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
from typing import Any, TypeVar
from urllib.parse import quote

import httpx
import pytest

from relay.tools.embedded.account import Runner, Way, current_account, service_account
from relay.tools.embedded.postgres.postmaster import look_up, read_pid_file, wait_until
from relay.tools.embedded.programs import find_programs
from tests.support.installation import LOOPBACK, NotInTime, children, eventually, free_port, kill
from tests.support.postgres import throwaway_folder
from tests.support.prometheus import read_yaml
from tests.support.servers import DATABASE, Servers
from tests.support.tools import find_program

ROOT = Path(__file__).parents[2]
OPS = ROOT / "ops" / "patroni"
NAMES = ("node1", "node2", "node3")
DEADLINE = 120.0
"""Far longer than any operation takes, because the machine may be busy."""

STOP_SECONDS = 60.0
ROLE, PASSWORD = "relay", "not-a-secret"
SUPERUSER = "postgres"

Answer = TypeVar("Answer")


@dataclass(frozen=True, slots=True)
class Tools:
    """The executables, and the runner that starts them as a non-root user."""

    patroni: Path
    etcd: Path
    runner: Runner


def find_tools() -> Tools:
    """Find Patroni and etcd, or skip the test.

    Patroni comes from the environment of `make test-ha` or from `PATH`. etcd comes from `PATH` or from Debian's
    package.
    """
    made = ROOT / ".venv-ha" / "bin" / "patroni"
    found = str(made) if made.exists() else shutil.which("patroni")
    if found is None:
        pytest.skip("missing tool: patroni, which `make test-ha` installs")
    return Tools(Path(found), find_program("etcd", kind="etcd").path, find_runner())


def find_runner() -> Runner:
    """Return the runner. Under root, the service account must be able to read root's Python installation."""
    if os.geteuid() == 0:
        return Runner(service_account(), find_programs(), Way.READING_ANYWHERE)
    return Runner(current_account(), find_programs(), Way.AS_WE_ARE)


class Patroni(Servers):
    """Three Patroni nodes and their etcd, in one directory. Create it with `patroni_nodes`."""

    def __init__(self, folder: Path, tools: Tools) -> None:
        self._folder = folder
        self._tools = tools
        self._running: dict[str, subprocess.Popen[bytes]] = {}
        self._frozen: dict[str, list[int]] = {}
        self._postgres = {name: free_port() for name in NAMES}
        self._rest = {name: free_port() for name in NAMES}
        self._etcd = (free_port(), free_port())
        self._numbers = count(1)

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

    async def ask(self, name: str, path: str) -> httpx.Response | None:
        """Send a GET request to a node's Patroni. Return None if it does not respond."""
        async with httpx.AsyncClient(trust_env=False, timeout=3.0) as client:
            with contextlib.suppress(httpx.HTTPError):
                return await client.get(f"http://{LOOPBACK}:{self._rest[name]}{path}")
        return None

    async def leads(self, name: str) -> bool:
        answer = await self.ask(name, "/primary")
        return answer is not None and answer.status_code == 200

    async def leader(self, *, but: str | None = None) -> str:
        """Wait for a leader other than `excluding`, and return its name. Raises `NotInTime`."""

        async def found() -> str | None:
            for name in NAMES:
                if name != but and name not in self._frozen and await self.leads(name):
                    return name
            return None

        answer = await self._eventually(found, f"a node other than {but} is the leader")
        assert answer is not None
        return answer

    async def whole(self) -> str:
        """Wait until both standbys stream and are eligible for promotion. Return the leader's name.

        PostgreSQL starts to wait for a standby shortly before Patroni records it as eligible.
        """

        async def both() -> str | None:
            name = await self.leader()
            members = [] if (answer := await self.ask(name, "/cluster")) is None else answer.json()["members"]
            ready = [each for each in members if each["role"] == "quorum_standby" and each["state"] == "streaming"]
            return name if len(ready) == 2 else None

        answer = await self._eventually(both, "both standbys stream as members of a quorum")
        assert answer is not None
        return answer

    async def names_waited_for(self, name: str) -> str:
        return str(await self.value(name, "show synchronous_standby_names"))

    async def configure(self, **changes: object) -> None:
        """Change the cluster-wide configuration, like `patronictl edit-config`."""
        async with httpx.AsyncClient(trust_env=False, timeout=10.0) as client:
            at = f"http://{LOOPBACK}:{self._rest[await self.leader()]}/config"
            answer = await client.patch(at, json=changes)
        assert answer.status_code == 200, answer.text

    async def switch_over(self) -> str:
        """Perform a planned switchover, and return the new leader's name."""
        before = await self.leader()
        async with httpx.AsyncClient(trust_env=False, timeout=DEADLINE) as client:
            at = f"http://{LOOPBACK}:{self._rest[before]}/switchover"
            answer = await client.post(at, json={"leader": before})
        assert answer.status_code == 200, answer.text
        return await self.leader(but=before)

    # ---- Killing, freezing and restarting nodes ----

    def start(self, name: str) -> None:
        """Start a node's Patroni, which starts its server."""
        assert name not in self._running
        log = (self._folder / f"{name}.log").open("ab")
        with log:
            self._running[name] = subprocess.Popen(
                self._tools.runner.command(str(self._tools.patroni), str(self._folder / name)),
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=subprocess.STDOUT,
                cwd=self._folder,
                env={
                    "PATH": f"{self._tools.patroni.parent}:{os.environ.get('PATH', os.defpath)}",
                    "HOME": str(self._folder),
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
        self._end_frozen(name)
        self._running.pop(name).wait(STOP_SECONDS)

    def kill_server(self, name: str) -> None:
        """Kill a node's PostgreSQL server, and leave its Patroni running."""
        pids = self._server(name)
        _stop(pids)
        for pid in pids:
            kill(pid, signal.SIGKILL)

    def freeze(self, name: str) -> None:
        """Suspend Patroni and its server, as during a virtual machine migration."""
        pids = [self._running[name].pid]
        _stop(pids)
        pids += self._server(name)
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
        with (self._folder / "etcd.log").open("ab") as log:
            self._running["etcd"] = subprocess.Popen(
                self._tools.runner.command(
                    str(self._tools.etcd),
                    "--name=etcd1",
                    f"--data-dir={self._folder / 'etcd'}",
                    f"--listen-client-urls={clients}",
                    f"--advertise-client-urls={clients}",
                    f"--listen-peer-urls={peers}",
                    f"--initial-advertise-peer-urls={peers}",
                    f"--initial-cluster=etcd1={peers}",
                ),
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=subprocess.STDOUT,
                cwd=self._folder,
                env={"PATH": os.defpath, "HOME": str(self._folder)},
                start_new_session=True,
            )

    # ---- Setup and teardown ----

    async def begin(self) -> None:
        """Start etcd and the nodes, and create Relay's role as docs/operations/deployment.md describes."""
        for name in NAMES:
            self._configure(name)
        self._give(self._folder)
        self.start_etcd()
        await asyncio.to_thread(self._etcd_answers)
        for name in NAMES:
            self.start(name)
        leader = await self.whole()
        await self.fetch(leader, f"create role {ROLE} login password '{PASSWORD}'")
        await self.fetch(leader, f"grant pg_monitor to {ROLE}")
        await self.whole()

    async def create_database(self) -> str:
        """Create an empty database that Relay's role owns, and return its name."""
        name = f"relay_{next(self._numbers)}"
        await self.fetch(await self.whole(), f"create database {name} owner {ROLE}")
        return name

    def end(self) -> None:
        """Kill all nodes and etcd."""
        for name in [*NAMES, "etcd"]:
            if name in self._running and name not in self._frozen:
                if name == "etcd":
                    self.kill_etcd()
                else:
                    self.kill(name)
            elif name in self._running:
                self._end_frozen(name)
                self._running.pop(name).wait(STOP_SECONDS)

    def log_tails(self) -> str:
        return "\n".join(f"--- {path.name} ---\n{_tail(path)}" for path in sorted(self._folder.glob("node*.log")))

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
            "data_dir": str(self._folder / f"{name}-data"),
            "bin_dir": str(find_programs().folder),
            "parameters": {
                "unix_socket_directories": "",
                "dynamic_shared_memory_type": "mmap",  # A killed server then leaks no shared memory.
                "shared_buffers": "32MB",
            },
        }
        own["watchdog"] = {"mode": "off"}
        folder = self._folder / name
        folder.mkdir()
        shutil.copyfile(OPS / "patroni.yml", folder / "10-patroni.yml")
        (folder / "20-node.yml").write_text(json.dumps(own))  # JSON is valid YAML.

    async def _eventually(self, ask: Callable[[], Awaitable[Answer]], what: str) -> Answer:
        """Call `eventually`, and add the nodes' log tails to a timeout error."""
        try:
            return await eventually(ask, DEADLINE, what)
        except NotInTime as late:
            raise NotInTime(f"{late}\n{self.log_tails()}") from None

    def _give(self, folder: Path) -> None:
        if (gift := self._tools.runner.account.gift) is not None:
            for path in (folder, *folder.rglob("*")):
                os.chown(path, *gift)

    def _etcd_answers(self) -> None:
        def healthy() -> bool:
            with contextlib.suppress(httpx.HTTPError):
                url = f"http://{LOOPBACK}:{self._etcd[0]}/health"
                return httpx.get(url, trust_env=False, timeout=3.0).status_code == 200
            return False

        if not wait_until(healthy, DEADLINE):
            raise NotInTime(f"etcd did not become healthy\n{_tail(self._folder / 'etcd.log')}")

    def _server(self, name: str) -> list[int]:
        """Suspend a node's postmaster, and return its id and those of its children. Empty if it is not running."""
        said = read_pid_file(self._folder / f"{name}-data")
        found = None if said is None else look_up(said.pid)
        if found is None or not any("postgres" in word for word in found.words):
            return []
        _stop([found.pid])  # It must not fork more children.
        return [found.pid, *children(found.pid)]

    def _end_frozen(self, name: str) -> None:
        pids = self._frozen.pop(name)
        for pid in pids:
            kill(pid, signal.SIGKILL)
        if not wait_until(lambda: not any(look_up(pid) for pid in pids[1:]), DEADLINE):
            raise NotInTime(f"{name} did not exit")


def _stop(pids: list[int]) -> None:
    for pid in pids:
        kill(pid, signal.SIGSTOP)


def _tail(path: Path) -> str:
    return "\n".join(path.read_text(errors="replace").splitlines()[-40:])


@contextmanager
def patroni_nodes(tools: Tools) -> Iterator[Patroni]:
    """Run a healthy cluster in a temporary directory, and remove it on exit."""
    with throwaway_folder() as held:
        folder = held / "patroni"
        folder.mkdir(mode=0o711)
        held.chmod(0o711)
        nodes = Patroni(folder, tools)
        try:
            asyncio.run(nodes.begin())
            yield nodes
        finally:
            nodes.end()
