"""A temporary Relay deployment for load tests.

It consists of database servers with default durability settings, an encryption key and Relay's processes. When the
`bench_environment` block exits, the processes are stopped and the temporary directory is removed.
"""

import contextlib
import signal
import sys
import tempfile
import time
from collections.abc import AsyncIterator, Callable, Iterator, Mapping, Sequence
from contextlib import AbstractContextManager
from pathlib import Path
from uuid import UUID

from relay.embedded import EmbeddedError, running_dsn
from relay.embedded.replication.replicas import EmbeddedReplicas
from relay.extras.loadtest import backlog
from relay.extras.loadtest.backlog import BacklogShape
from relay.extras.loadtest.measurement.cpu import MACHINE, POSTGRES, ResourceUsage, tree_seconds
from relay.extras.loadtest.processes import ChildProcess, child_process
from relay.portability.resources import machine_cpu_seconds
from relay.store.db.database import Database
from relay.store.db.inspection import DatabaseInspector
from relay.store.db.migrate import migrate
from relay.store.encryption.vault import Vault, new_key
from relay.store.maintenance.health import HealthStore

ProgressCallback = Callable[[str], None]

UNUSED_URL = "http://127.0.0.1:1/none"
"""A placeholder URL for endpoints in tests that send no HTTP requests."""

MAX_IN_FLIGHT = 256
"""The highest `max_in_flight` that Relay allows: concurrent requests from one dispatcher to one endpoint."""

DEFAULT_IN_FLIGHT = 32
"""The `max_in_flight` of an endpoint with default settings."""


class BenchEnvironment:
    """A temporary Relay deployment to run load tests against. Create one with `bench_environment`.

    `settings` holds additional environment variables for the gateway and dispatcher processes. `in_flight` is the
    `max_in_flight` of the endpoints that receive the load. `python` is the interpreter that runs Relay.
    """

    def __init__(self, servers: EmbeddedReplicas, dsn: str, directory: Path, report: ProgressCallback) -> None:
        self._servers = servers
        self.dsn = dsn
        self.directory = directory
        self.report = report
        self.settings: dict[str, str] = {}
        self.in_flight = MAX_IN_FLIGHT
        self.python = sys.executable
        self._key = new_key()
        self.vault = Vault([self._key])

    @property
    def superuser_dsn(self) -> str:
        """Return the superuser DSN of the first server, for operations that Relay's role cannot perform."""
        return self._servers.superuser_dsn("r1")

    def postgres_seconds(self) -> float:
        """Return the CPU time that the database servers have used so far."""
        return sum(tree_seconds(pid) for pid in self._servers.pids)

    async def usage(self, **components: ChildProcess) -> ResourceUsage:
        """Sample the resource usage of the given process trees, the database and the whole machine."""
        async with self.database() as database:
            cpu = {name: tree_seconds(process.pid) for name, process in components.items()}
            return await self.usage_with(cpu, HealthStore(database))

    async def usage_with(self, cpu: Mapping[str, float], health: HealthStore) -> ResourceUsage:
        """Sample the resource usage of the database and the whole machine. `cpu` adds other components' CPU times."""
        wal = await health.wal_stats()
        shared_cpu = {POSTGRES: self.postgres_seconds(), MACHINE: machine_cpu_seconds()}
        return ResourceUsage(time.monotonic(), {**cpu, **shared_cpu}, wal)

    @contextlib.asynccontextmanager
    async def database(self, size: int = 1) -> AsyncIterator[Database]:
        """Open a pool of `size` connections for the duration of the block."""
        database = await Database.connect(self.dsn, name="relay-bench", size=size)
        try:
            yield database
        finally:
            await database.close()

    def dispatcher(self, workers: int, *, quorum: int = 1) -> AbstractContextManager[ChildProcess]:
        """Run dispatcher processes for the duration of the block."""
        settings = {"RELAY_METRICS_BIND": "127.0.0.1:0", "RELAY_JOURNAL_QUORUM": str(quorum)}
        return self.command("dispatcher", "--workers", str(workers), **settings)

    def gateway(self, bind: str, workers: int, *, quorum: int = 1) -> AbstractContextManager[ChildProcess]:
        """Run gateway processes for the duration of the block."""
        return self.command("gateway", "--workers", str(workers), RELAY_BIND=bind, RELAY_JOURNAL_QUORUM=str(quorum))

    def command(self, name: str, *arguments: str, **settings: str) -> AbstractContextManager[ChildProcess]:
        """Run a Relay command for the duration of the block. It logs to `NAME.log` in `directory`."""
        log, environ = self.directory / f"{name}.log", self._environ(**settings)
        return child_process("relay", name, *arguments, environ=environ, log=log, python=self.python)

    async def subscribe(self, urls: Sequence[str], *, endpoints_per_type: int | None = None) -> list[UUID]:
        """Replace all endpoints with one endpoint per URL, and return their IDs.

        With `endpoints_per_type`, the endpoints are split into groups of that size, and each group subscribes to a
        different event type.
        """
        await self.migrate()
        async with self.database(size=2) as database:
            await backlog.remove_endpoints(database, self.vault)
            return await backlog.add_endpoints(
                database,
                self.vault,
                urls,
                name="sink",
                max_in_flight=self.in_flight,
                endpoints_per_type=endpoints_per_type,
            )

    async def add_backlog(self, urls: Sequence[str], events: int, payload_bytes: int) -> None:
        """Add one endpoint per URL, each with `events` pending deliveries. Existing endpoints are kept."""
        async with self.database(size=2) as database:
            added = await backlog.add_endpoints(
                database, self.vault, urls, name="backlog", max_in_flight=DEFAULT_IN_FLIGHT
            )
            shape = BacklogShape(events * len(urls), len(urls), payload_bytes)
            await backlog.fill(database, self.vault, added, shape)

    async def fill(self, url: str, shape: BacklogShape) -> None:
        """Replace all endpoints with new ones that point to `url`, and create a backlog for them."""
        endpoints = await self.subscribe([url] * shape.endpoints)
        self.report(f"creating a backlog of {shape.events:,} events")
        await self.enqueue(endpoints, shape)

    async def enqueue(self, endpoints: Sequence[UUID], shape: BacklogShape) -> None:
        """Create a backlog for existing endpoints."""
        async with self.database(size=2) as database:
            await backlog.fill(database, self.vault, endpoints, shape)

    async def count_pending(self) -> int:
        """Return the number of deliveries that are pending or in flight."""
        async with self.database() as database:
            return await HealthStore(database).backlog()

    async def version(self) -> str:
        """Return the PostgreSQL version."""
        async with self.database() as database:
            return (await DatabaseInspector(database).server()).version

    async def migrate(self) -> None:
        async with self.database() as database:
            await migrate(database)

    def _environ(self, **settings: str) -> dict[str, str]:
        return {
            "DATABASE_URL": self.dsn,
            "RELAY_SECRET_KEYS": self._key.expose(),
            "RELAY_ALLOW_PRIVATE_ENDPOINTS": "true",
            "RELAY_LOG_LEVEL": "warning",
            **self.settings,
            **settings,
        }


@contextlib.contextmanager
def bench_environment(report: ProgressCallback, *, servers: int = 1, quorum: int = 1) -> Iterator[BenchEnvironment]:
    """Start a temporary environment, and remove it after the block. Raise `EmbeddedError` if it cannot start.

    With three servers, a commit is confirmed once `quorum` of them have it.
    """
    with contextlib.ExitStack() as stack:
        with defer_interrupts():  # An interrupt here could otherwise leak the directory.
            directory = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="relay-bench-")))
        data = directory / "data"
        replicas = EmbeddedReplicas(data, servers, quorum=quorum)
        stack.callback(replicas.stop)
        replicas.start(report)
        dsn = running_dsn(data)
        if dsn is None:
            raise EmbeddedError("the load test's database exited unexpectedly")
        yield BenchEnvironment(replicas, dsn, directory, report)


@contextlib.contextmanager
def defer_interrupts() -> Iterator[None]:
    """Delay SIGINT until the end of the block, which must be short."""
    signal.pthread_sigmask(signal.SIG_BLOCK, {signal.SIGINT})
    try:
        yield
    finally:
        signal.pthread_sigmask(signal.SIG_UNBLOCK, {signal.SIGINT})
