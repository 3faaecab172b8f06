"""Start, monitor and stop real Relay processes for system tests.

An installation is a database and the commands that run against it. The commands inherit only `PATH`. Their `HOME` is
the installation's directory, which is also how cleanup finds every process, including workers. Every wait has a
timeout.
"""

import asyncio
import contextlib
import functools
import itertools
import json
import os
import random
import signal
import socket
import ssl
import subprocess
import threading
import time
from collections.abc import Awaitable, Callable, Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import asyncpg
import httpx
import psutil

from relay.store.encryption.vault import new_key
from tests.support.forking import RELAY, ForkedProcess, launcher
from tests.support.processes import children, command_line, environment_of, has_open_files

START_SECONDS = 90.0
"""Far longer than a normal start, because other tests may load the machine."""

STOP_SECONDS = 60.0
GONE_SECONDS = 30.0
POLL_SECONDS = 0.03
MAX_POLL_SECONDS = 0.25
SCAN_INTERVAL_SECONDS = 0.2
LOG_TAIL_BYTES = 6_000

LOOPBACK = "127.0.0.1"

UNRESOLVABLE_HOST = "nowhere.onion"
"""A hostname that does not exist. c-ares rejects `.onion` names without asking a name server (RFC 7686)."""

TEST_SETTINGS = {
    "RELAY_ALLOW_PRIVATE_ENDPOINTS": "true",
    "RELAY_CONNECT_TIMEOUT_SECS": "3",
    "RELAY_READ_TIMEOUT_SECS": "5",
    "RELAY_TOTAL_TIMEOUT_SECS": "5",
    "RELAY_LEASE_SECS": "11",
    "RELAY_RETRY_BASE_SECS": "0.1",
    "RELAY_RETRY_MAX_SECS": "0.5",
    "RELAY_RETRY_MAX_ATTEMPTS": "100",
    "RELAY_HEARTBEAT_SECS": "1",
    "RELAY_LOG_FORMAT": "json",
}
"""Overrides of Relay's defaults that allow loopback endpoints and make retries fast."""

SHORT_LEASE = {
    "connect_timeout_secs": "1",
    "read_timeout_secs": "1",
    "total_timeout_secs": "1",
    "lease_secs": "6.1",
}
"""Dispatcher settings for the shortest valid lease, so that a dead process's deliveries are reclaimed quickly."""

UNLIMITED = {"rate_per_second": 100_000, "burst": 100_000, "max_in_flight": 64}
"""Endpoint fields that effectively disable rate limiting."""


NO_CA_CONTEXT = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
"""A TLS context for plain HTTP clients. Loading the CA bundle takes longer than most requests."""


class WaitTimeout(AssertionError):
    """A condition did not become true before its timeout."""


async def eventually[T](check: Callable[[], Awaitable[T]], timeout: float, description: str) -> T:
    """Poll until the result is truthy, and return it. Raises `WaitTimeout` with the last result.

    The interval grows, because a check often opens a connection and takes CPU time from the work that it waits for.
    """
    deadline, interval = time.monotonic() + timeout, POLL_SECONDS
    while True:
        result = await check()
        if result:
            return result
        if time.monotonic() > deadline:
            raise WaitTimeout(f"timed out after {timeout:g} s waiting until: {description} (last result: {result!r})")
        await asyncio.sleep(interval)
        interval = min(interval * 1.5, MAX_POLL_SECONDS)


def free_port() -> int:
    """Return a free loopback port that no other test worker will use.

    A port that was returned earlier may look free although its test still needs it. Ports are therefore reused only
    after this worker's thousands of others.
    """
    while True:
        port = next(_worker_ports())
        with socket.socket() as probe, contextlib.suppress(OSError):
            probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            probe.bind((LOOPBACK, port))
            return port


@functools.cache
def _worker_ports() -> Iterator[int]:
    """Cycle through this worker's share of the ports outside the ephemeral range.

    The order is random, so that concurrent test runs rarely collide.
    """
    low, high = 32_768, 65_535  # This covers the defaults of Linux and macOS.
    with contextlib.suppress(OSError):
        low, high = map(int, Path("/proc/sys/net/ipv4/ip_local_port_range").read_text().split())
    workers = int(os.environ.get("PYTEST_XDIST_WORKER_COUNT", "1"))
    worker = int(os.environ.get("PYTEST_XDIST_WORKER", "gw0").removeprefix("gw"))
    ports = [port for port in range(10_000 + worker % workers, 65_000, workers) if not low <= port <= high]
    random.SystemRandom().shuffle(ports)
    return itertools.cycle(ports)


class Service:
    """A long-running Relay command and its workers. Its stdout is captured, and its stderr goes to a log file.

    `wrapper` is a command prefix that execs it. `start` does not block, so several services can start in parallel.
    `started`, `url` and `worker` wait until the service is running.
    """

    def __init__(
        self,
        name: str,
        args: tuple[str, ...],
        environment: Mapping[str, str],
        log: Path,
        wrapper: tuple[str, ...] = (),
        program: Path = RELAY,
    ) -> None:
        self.name = name
        self.log = log
        self.api_key: str | None = None
        self._command = [*wrapper, str(program), *args]
        self._environment = dict(environment)
        self._process: subprocess.Popen[bytes] | ForkedProcess | None = None
        self._changed = threading.Condition()
        self._printed: list[dict[str, Any]] = []
        self._stdout_closed = False

    def __str__(self) -> str:
        return self.name

    @property
    def pid(self) -> int:
        """The id of the workers' parent process."""
        assert self._process is not None, "the service was never started"
        return self._process.pid

    @property
    def started(self) -> dict[str, Any]:
        """The JSON record that the command prints on startup. Waits for it, and raises `AssertionError` on timeout."""
        return self.wait_for(lambda record: "running" in record, START_SECONDS, "reports that it is running")

    @property
    def printed(self) -> list[dict[str, Any]]:
        """The JSON lines on stdout so far."""
        with self._changed:
            return list(self._printed)

    @property
    def url(self) -> str:
        started = self.started
        return str(started.get("url") or started["api"])

    def configure(self, **settings: str) -> None:
        """Set settings for the next start. Names are lowercase and omit the `RELAY_` prefix."""
        self._environment |= {f"RELAY_{name.upper()}": value for name, value in settings.items()}

    def start(self) -> None:
        """Start or restart the command, without waiting for it."""
        assert self._process is None or self._process.poll() is not None, f"{self} is already running"
        reader, writer = os.pipe()
        with os.fdopen(writer, "wb") as stdout, self.log.open("ab") as log:
            process = launcher.start(self._command, self._environment, self.log.parent, stdout, log)
        with self._changed:  # The previous process's reader thread must not mark this one's stdout as closed.
            self._process, self._printed, self._stdout_closed = process, [], False
        threading.Thread(target=self._read, args=(process, reader), name=f"stdout of {self}", daemon=True).start()

    def wait_for(self, predicate: Callable[[dict[str, Any]], bool], timeout: float, description: str) -> dict[str, Any]:
        """Wait for a matching JSON line on stdout. Raises `AssertionError`."""
        with self._changed:
            self._changed.wait_for(lambda: self._stdout_closed or any(map(predicate, self._printed)), timeout)
            found = next(filter(predicate, self._printed), None)
            printed = list(self._printed)
        if found is None:
            raise WaitTimeout(
                f"timed out after {timeout:g} s waiting until {self} {description}; "
                f"stdout: {printed}\n{self.log_tail()}"
            )
        return found

    def workers(self) -> dict[int, int]:
        """Return the process ids of the live workers, by slot."""
        found = {}
        for pid in children(self.pid):
            args = command_line(pid)
            slots = [int(word.removeprefix("--slot=")) for word in args if word.startswith("--slot=")]
            found.update(dict.fromkeys(slots, pid))
        return found

    def worker(self, slot: int = 0) -> int:
        """Wait for startup, and return a worker's process id. Raises `KeyError` if the slot is empty."""
        assert self.started
        return self.workers()[slot]

    def signal(self, number: signal.Signals) -> None:
        """Send a signal to the parent process."""
        assert self._process is not None
        self._process.send_signal(number)

    def wait(self, timeout: float = STOP_SECONDS) -> int:
        """Wait for the command to exit, and return its exit status. Raises `AssertionError`."""
        assert self._process is not None
        try:
            return self._process.wait(timeout)
        except subprocess.TimeoutExpired:
            raise WaitTimeout(f"timed out after {timeout:g} s waiting for {self} to exit\n{self.log_tail()}") from None

    def stop(self, timeout: float = STOP_SECONDS) -> int:
        """Wait for startup, send SIGTERM, and return the exit status. Raises `AssertionError`."""
        assert self.started
        self.signal(signal.SIGTERM)
        return self.wait(timeout)

    def kill(self) -> None:
        """Kill the command and its workers, as in a power loss."""
        workers = list(self.workers().values())
        self.signal(signal.SIGKILL)
        for pid in workers:
            kill(pid, signal.SIGKILL)
        self.wait()
        # A dying worker still holds its listening socket, which would fail the next start.
        deadline = time.monotonic() + STOP_SECONDS
        while any(map(has_open_files, workers)):
            assert time.monotonic() < deadline, f"the workers of {self} survived SIGKILL"
            time.sleep(0.005)

    def is_running(self) -> bool:
        """Return whether the parent process is alive."""
        return self._process is not None and self._process.poll() is None

    def log_tail(self) -> str:
        with self.log.open("rb") as log:
            log.seek(max(0, log.seek(0, os.SEEK_END) - LOG_TAIL_BYTES))
            return f"--- log tail of {self} ---\n{log.read().decode(errors='replace')}"

    def _read(self, process: subprocess.Popen[bytes] | ForkedProcess, stdout: int) -> None:
        """Collect JSON lines until stdout closes."""
        with os.fdopen(stdout, "rb") as out:
            for line in out:
                with self._changed, contextlib.suppress(ValueError):
                    self._printed.append(json.loads(line))
                    self._changed.notify_all()
        with self._changed:
            if process is self._process:
                self._stdout_closed = True
                self._changed.notify_all()


class Installation:
    """A Relay installation: its database, encryption keys and running services. Always call `close` at the end."""

    def __init__(self, directory: Path, dsn: str | None, settings: Mapping[str, str] | None = None) -> None:
        self.directory = directory
        self.dsn = dsn
        self.services: list[Service] = []
        self.api_key: str | None = None
        self.environment = {
            "PATH": os.environ.get("PATH", os.defpath),
            "HOME": str(directory),
            "TMPDIR": str(directory),
            **TEST_SETTINGS,
        }
        self.environment["RELAY_DATA_DIR"] = str(directory / "data")
        if dsn is not None:
            self.environment |= {"DATABASE_URL": dsn, "RELAY_SECRET_KEYS": new_key().expose()}
        self.environment |= settings or {}

    def create_key(self) -> str:
        """Create an operator key, which `api` sends to services that start later. Only development mode needs none."""
        created = self.run("keys", "create", "tests", "--local", "--scope", "operator", "--json")
        assert created.returncode == 0, created.stderr
        self.api_key = str(json.loads(created.stdout)["secret"])
        return self.api_key

    def gateway(self, **settings: str) -> Service:
        """Start a gateway on a free port. Setting names are lowercase and omit the `RELAY_` prefix."""
        settings = {"bind": f"{LOOPBACK}:{free_port()}", **settings}
        return self._start("gateway", ("gateway",), settings)

    def dispatcher(self, **settings: str) -> Service:
        """Start a dispatcher that serves its metrics on a free port."""
        settings = {"metrics_bind": f"{LOOPBACK}:{free_port()}", **settings}
        return self._start("dispatcher", ("dispatcher",), settings)

    def up(self, *args: str, **settings: str) -> Service:
        """Start `relay up` on free ports."""
        binds = {name: f"{LOOPBACK}:{free_port()}" for name in ("bind", "metrics_bind", "testkit_bind")}
        return self._start("up", ("up", *args), {**binds, **settings})

    def forward(self, *args: str, **settings: str) -> Service:
        """Start `relay forward`."""
        return self._start("forward", ("forward", *args), settings)

    def run(self, *args: str, timeout: float = START_SECONDS) -> subprocess.CompletedProcess[str]:
        """Run a command to completion, without checking its exit status."""
        environment = self.environment
        # The doctor listens on each port to check it, so two tests' doctors would collide on the defaults.
        if "doctor" in args:
            binds = ("RELAY_BIND", "RELAY_METRICS_BIND", "RELAY_TESTKIT_BIND")
            environment = {name: f"{LOOPBACK}:{free_port()}" for name in binds} | environment
        return launcher.run([RELAY, *args], environment, self.directory, timeout)

    def processes(self) -> list[int]:
        """Return the ids of all of this installation's live processes, including workers and orphans."""
        return [pid for pid in psutil.pids() if environment_of(pid).get("HOME") == str(self.directory)]

    async def wait_for_no_orphans(self) -> None:
        """Wait until only the running services and their workers are alive. Raises `WaitTimeout`."""

        async def none() -> bool:
            running = [service for service in self.services if service.is_running()]
            known = {service.pid for service in running}
            known.update(*(service.workers().values() for service in running))
            return known.issuperset(self.processes())

        await eventually(none, GONE_SECONDS, "no process has outlived its service")

    async def fetch(self, sql: str, *arguments: object) -> list[asyncpg.Record]:
        assert self.dsn is not None
        connection = await asyncpg.connect(self.dsn, timeout=START_SECONDS)
        try:
            return list(await connection.fetch(sql, *arguments))
        finally:
            await connection.close()

    async def mark_endpoints_responsive(self) -> None:
        """Mark every endpoint as having responded, so that dispatchers send it concurrent requests."""
        await self.fetch("update endpoint_state set answered_at = now()")

    async def value(self, sql: str, *arguments: object) -> Any:
        """Return the first column of the first row."""
        return (await self.fetch(sql, *arguments))[0][0]

    async def wait_until_delivered(self, receipts: int, timeout: float) -> None:
        """Wait until there are exactly this many receipts, all closed as delivered. Raises `WaitTimeout`."""

        counts = "select count(*), count(*) filter (where outcome = 'delivered') from receipts where void_at is null"

        async def closed() -> bool:
            return tuple((await self.fetch(counts))[0]) == (receipts, receipts)

        try:
            await eventually(closed, timeout, f"{receipts} receipts closed as delivered")
        except WaitTimeout as error:
            outcomes = await self.fetch("select outcome::text, count(*) from receipts group by 1")
            states = await self.fetch(
                "select status::text, attempts, last_error, count(*) from deliveries group by 1, 2, 3"
            )
            raise WaitTimeout(f"{error}\nreceipts: {outcomes}\ndeliveries: {states}") from None

    def log_tails(self) -> str:
        return "\n".join(service.log_tail() for service in self.services)

    def close(self) -> None:
        """Stop every process gracefully. Raises `AssertionError` if any has to be killed."""
        for service in self.services:
            if service.is_running():
                for pid in service.workers().values():
                    kill(pid, signal.SIGCONT)
                service.signal(signal.SIGTERM)
        deadline = time.monotonic() + STOP_SECONDS
        # Finding orphans takes a scan of all processes, so wait for the services themselves first.
        while any(service.is_running() for service in self.services) and time.monotonic() < deadline:
            time.sleep(POLL_SECONDS)
        while (remaining := self.processes()) and time.monotonic() < deadline:
            time.sleep(SCAN_INTERVAL_SECONDS)
        for pid in remaining:
            kill(pid, signal.SIGKILL)
        for service in self.services:
            service.wait(GONE_SECONDS)
        assert not remaining, f"processes {remaining} had to be killed\n{self.log_tails()}"

    def _start(self, kind: str, args: tuple[str, ...], settings: Mapping[str, str]) -> Service:
        number = sum(service.name.startswith(kind) for service in self.services)
        name = f"{kind}-{number}"
        environment = self.environment | {f"RELAY_{key.upper()}": value for key, value in settings.items()}
        service = Service(name, args, environment, self.directory / f"{name}.log")
        service.api_key = self.api_key
        self.services.append(service)
        service.start()
        return service


@contextmanager
def api(service: Service) -> Iterator[httpx.Client]:
    """Yield an HTTP client for the service."""
    with httpx.Client(base_url=service.url, timeout=30.0, trust_env=False, verify=NO_CA_CONTEXT) as client:
        if service.api_key is not None:
            client.headers["authorization"] = f"Bearer {service.api_key}"
        yield client


def add_endpoint(service: Service, url: str, **fields: object) -> dict[str, Any]:
    """Create an endpoint without an effective rate limit, and return it with its secret."""
    with api(service) as client:
        response = client.post("/v1/endpoints", json={"url": url, **UNLIMITED, **fields})
    assert response.status_code == 201, response.text
    return dict(response.json())


def post(service: Service, body: bytes, **headers: str) -> httpx.Response:
    """Post one event. Underscores in header names become dashes."""
    sent = {"content-type": "application/json"} | {name.replace("_", "-"): value for name, value in headers.items()}
    with api(service) as client:
        return client.post("/v1/events", content=body, headers=sent)


def metrics(service: Service) -> dict[str, float]:
    """Return the samples from `/metrics`, keyed by name and labels as written there."""
    with api(service) as client:
        response = client.get("/metrics")
    assert response.status_code == 200, response.text
    samples = (line.rpartition(" ") for line in response.text.splitlines() if line and not line.startswith("#"))
    return {name: float(value) for name, _, value in samples}


def kill(pid: int, number: signal.Signals) -> None:
    """Send a signal to a process, unless it has already exited."""
    with contextlib.suppress(ProcessLookupError):
        os.kill(pid, number)


async def wait_for_new_worker(service: Service, killed: int) -> int:
    """Wait until a killed worker is replaced, and return the new process id."""

    async def successor() -> int | None:
        found = service.workers().get(0)
        return None if found == killed else found

    found = await eventually(successor, START_SECONDS, f"{service} has a new worker")
    assert found is not None
    return found
