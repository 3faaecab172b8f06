"""A temporary Relay deployment for load tests: database servers with durable defaults, a key, and Relay's processes.

Its directory and everything started in it are removed when the block exits.
"""

from __future__ import annotations

import contextlib
import signal
import tempfile
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from pathlib import Path

from relay.store.db.database import Database
from relay.store.db.inspection import Examination
from relay.store.db.migrate import migrate
from relay.store.encryption.vault import Vault, new_key
from relay.store.maintenance.health import Health
from relay.tools.embedded import EmbeddedFault, EmbeddedReplicas, running_dsn
from relay.tools.loadtest import backlog
from relay.tools.loadtest.backlog import Shape
from relay.tools.loadtest.measurement.cpu import MACHINE, POSTGRES, Spent, machine_seconds, tree_seconds
from relay.tools.loadtest.processes import Child, child

Tell = Callable[[str], None]

NOWHERE = "http://127.0.0.1:1/none"
"""The URL of endpoints that never receive a request."""

IN_FLIGHT = 256
"""The highest `max_in_flight` that Relay allows, per endpoint and dispatcher."""

DEFAULT_IN_FLIGHT = 32
"""The `max_in_flight` of an endpoint with default settings."""


class Installation:
    """A database to run load tests against. Create one with `bench_environment`.

    `settings` adds environment variables to the processes that it starts. `in_flight` is the `max_in_flight` of the
    endpoints that it creates.
    """

    def __init__(self, servers: EmbeddedReplicas, dsn: str, folder: Path, tell: Tell) -> None:
        self._servers = servers
        self.dsn = dsn
        self.folder = folder
        self.tell = tell
        self.settings: dict[str, str] = {}
        self.in_flight = IN_FLIGHT
        self._key = new_key()
        self._vault = Vault([self._key])

    @property
    def superuser_dsn(self) -> str:
        """Return the superuser DSN of the first server, for operations that Relay's role cannot perform."""
        return self._servers.superuser_dsn("r1")

    def postgres_seconds(self) -> float:
        """Return the CPU time that the database servers have used so far."""
        return sum(tree_seconds(pid) for pid in self._servers.pids)

    async def spent(self, **parties: Child) -> Spent:
        """Sample the resource usage of these process trees, the database and the whole machine."""
        database = await self.looking()
        try:
            return await self.spent_by(
                {name: tree_seconds(party.pid) for name, party in parties.items()}, Health(database)
            )
        finally:
            await database.close()

    async def spent_by(self, cpu: Mapping[str, float], health: Health) -> Spent:
        """Sample the resource usage of the database and machine, and add the given CPU times."""
        log = await health.log()
        servers = {POSTGRES: self.postgres_seconds(), MACHINE: machine_seconds()}
        return Spent(time.monotonic(), {**cpu, **servers}, log)

    async def looking(self) -> Database:
        """Open a single connection, which the caller must close."""
        return await Database.connect(self.dsn, name="relay-bench", size=1)

    @contextlib.contextmanager
    def dispatcher(self, workers: int, *, quorum: int = 1) -> Iterator[Child]:
        """Run dispatcher processes for the duration of the block."""
        log = self.folder / "dispatcher.log"
        environ = self._environ(RELAY_METRICS_BIND="127.0.0.1:0", RELAY_JOURNAL_QUORUM=str(quorum))
        with child("relay", "dispatcher", "--workers", str(workers), environ=environ, log=log) as running:
            yield running

    @contextlib.contextmanager
    def gateway(self, bind: str, workers: int, *, quorum: int = 1) -> Iterator[Child]:
        """Run gateway processes for the duration of the block."""
        log = self.folder / "gateway.log"
        environ = self._environ(RELAY_BIND=bind, RELAY_JOURNAL_QUORUM=str(quorum))
        with child("relay", "gateway", "--workers", str(workers), environ=environ, log=log) as running:
            yield running

    async def subscribe(self, urls: Sequence[str], *, of_a_type: int | None = None) -> None:
        """Replace all endpoints with one per URL, optionally in groups that each have their own event type."""
        await self._prepare(urls, None, of_a_type=of_a_type)

    async def owe(self, urls: Sequence[str], events: int, payload_bytes: int) -> None:
        """Add one endpoint per URL, each with a backlog of `events`. The generated load does not go to them."""
        database = await Database.connect(self.dsn, name="relay-bench", size=2)
        try:
            added = await backlog.add_endpoints(
                database, self._vault, urls, name="owed", max_in_flight=DEFAULT_IN_FLIGHT
            )
            shape = Shape(events * len(urls), len(urls), payload_bytes)
            await backlog.fill(database, self._vault, added, shape)
        finally:
            await database.close()

    async def fill(self, url: str, shape: Shape) -> None:
        """Replace all endpoints and give the new ones a backlog."""
        await self._prepare([url] * shape.endpoints, shape)

    async def owed(self) -> int:
        """Return the number of deliveries that are pending or in flight."""
        database = await self.looking()
        try:
            return await Health(database).owed()
        finally:
            await database.close()

    async def version(self) -> str:
        """Return the PostgreSQL version."""
        database = await Database.connect(self.dsn, name="relay-bench", size=1)
        try:
            return (await Examination(database).server()).version
        finally:
            await database.close()

    async def migrate(self) -> None:
        """Run database migrations."""
        database = await self.looking()
        try:
            await migrate(database)
        finally:
            await database.close()

    async def _prepare(self, urls: Sequence[str], shape: Shape | None, *, of_a_type: int | None = None) -> None:
        await self.migrate()
        database = await Database.connect(self.dsn, name="relay-bench", size=2)
        try:
            await backlog.remove_endpoints(database, self._vault)
            endpoints = await backlog.add_endpoints(
                database, self._vault, urls, name="sink", max_in_flight=self.in_flight, of_a_type=of_a_type
            )
            if shape is not None:
                self.tell(f"creating a backlog of {shape.events:,} events")
                await backlog.fill(database, self._vault, endpoints, shape)
        finally:
            await database.close()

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
def installation(tell: Tell, *, servers: int = 1, quorum: int = 1) -> Iterator[Installation]:
    """Start a temporary environment, and remove it after the block. Raise `EmbeddedFault` if it cannot start.

    With three servers, a commit is confirmed once `quorum` of them have it.
    """
    with contextlib.ExitStack() as stack:
        with uninterrupted():  # An interrupt here could otherwise leak the directory.
            folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="relay-bench-")))
        data = folder / "data"
        replicas = EmbeddedReplicas(data, servers, quorum=quorum)
        stack.callback(replicas.stop)
        replicas.start(tell)
        dsn = running_dsn(data)
        if dsn is None:
            raise EmbeddedFault("the load test's database exited unexpectedly")
        yield Installation(replicas, dsn, folder, tell)


@contextlib.contextmanager
def uninterrupted() -> Iterator[None]:
    """Delay SIGINT until the end of the block, which must be short."""
    signal.pthread_sigmask(signal.SIG_BLOCK, {signal.SIGINT})
    try:
        yield
    finally:
        signal.pthread_sigmask(signal.SIG_UNBLOCK, {signal.SIGINT})


def sink_url(sink: Child) -> str:
    """Read the URL of a sink that has just started."""
    address = sink.line()
    return f"http://{address['host']}:{address['port']}/sink"
