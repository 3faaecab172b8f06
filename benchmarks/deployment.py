"""Run one version of Relay on a new database, or on a copy of a seeded one."""

import asyncio
import contextlib
import math
import subprocess
import tempfile
from collections.abc import AsyncIterator, Awaitable, Callable, Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import asyncpg
import httpx
import psutil

from benchmarks.progress import progress
from benchmarks.versions import Version
from relay.embedded import running_dsn
from relay.embedded.credentials import SUPERUSER, read_credentials
from relay.embedded.layout import ServerPaths
from relay.embedded.replication.replicas import EmbeddedReplicas
from relay.extras.loadtest.generator.client import encode_request
from relay.extras.loadtest.installation import MAX_IN_FLIGHT, BenchEnvironment, bench_environment
from relay.extras.loadtest.processes import ChildProcess
from relay.extras.loadtest.scenarios.steady import free_port, wait_until_ready
from relay.store.encryption.vault import new_key

GATEWAY_WORKERS, DISPATCHER_WORKERS = 1, 2
SINGLE_PROCESS, UP = "one process", "relay up"
NEEDS_PROCESSES = "this scenario needs separate processes. Omit --single-process."
TIMEOUT_SECONDS = 600.0
MIN_SECONDS = 0.5
COUNTING = Path(__file__).with_name("counting")
UNLIMITED = {"rate_per_second": 100_000, "burst": 100_000, "max_in_flight": MAX_IN_FLIGHT}

_LOAD_EXTENSION = "alter system set shared_preload_libraries = pg_stat_statements"
_CREATE_EXTENSION = "create schema bench; create extension pg_stat_statements schema bench"
_CATALOGS = """
select string_agg(oid::regclass::text, ', ') from pg_class
where relnamespace = 'pg_catalog'::regnamespace and relkind = 'r' and not relisshared
"""


@dataclass(slots=True)
class Deployment:
    """A migrated database and the services that have been started on it. Create one with `deploy`.

    `sql` is a connection as Relay's role. `monitor` is one as the superuser, whose statements are not counted. Anything
    on `stack` is closed with the deployment. Set environment variables in `env.settings` before starting a service.
    """

    version: Version
    env: BenchEnvironment
    sql: asyncpg.Connection
    monitor: asyncpg.Connection
    http: httpx.AsyncClient
    stack: contextlib.AsyncExitStack
    scale: float
    calls_dir: Path | None = None
    url: str = ""
    key: str = ""
    quorum: int = 1
    services: dict[str, ChildProcess] = field(default_factory=dict)
    embedded_pid: int | None = None
    """The process ID of the PostgreSQL server that runs below `relay up`, after `up`."""

    def count(self, full_size: int) -> int:
        return math.ceil(full_size * self.scale)

    def seconds(self, full_duration: float) -> float:
        return max(MIN_SECONDS, full_duration * self.scale)

    async def migrate(self, version: Version) -> None:
        """Run that version's `relay migrate`. Services that start afterward are of that version too."""
        self.env.python = version.python
        with self.env.command("migrate") as migration:
            if await asyncio.to_thread(migration.process.wait, TIMEOUT_SECONDS):
                raise RuntimeError("relay migrate failed")

    async def use_quorum(self) -> None:
        """Move to a new database of three servers, with a quorum of two. Call it before `start`, and use no `Meter`."""
        settings, self.quorum = self.env.settings, 2
        self.env = self.stack.enter_context(bench_environment(progress, servers=3, quorum=self.quorum))
        self.env.settings = settings
        await self.migrate(self.version)
        self.sql = await self.connect()

    async def start(self, *, gateways: int = GATEWAY_WORKERS, dispatchers: int = DISPATCHER_WORKERS) -> None:
        """Start the services with these numbers of workers, and wait until they are ready. `dispatchers` may be 0."""
        bind = f"127.0.0.1:{free_port()}"
        self.url = f"http://{bind}"
        if self.version.single_process:
            if (gateways, dispatchers) != (GATEWAY_WORKERS, DISPATCHER_WORKERS) or self.quorum > 1:
                raise RuntimeError(NEEDS_PROCESSES)
            command = self.env.command("up", "--single-process", RELAY_BIND=bind, RELAY_METRICS_BIND="127.0.0.1:0")
            self.services[SINGLE_PROCESS] = self.stack.enter_context(command)
        else:
            if dispatchers:
                self.start_dispatcher(dispatchers)
            self.services["gateway"] = self.stack.enter_context(self.env.gateway(bind, gateways, quorum=self.quorum))
        await self.wait_until_ready("/readyz" if dispatchers else "/healthz")

    async def up(self, **settings: str) -> None:
        """Start a plain `relay up`, which creates its own database. Connect `sql` and `monitor` to that one."""
        bind, data = f"127.0.0.1:{free_port()}", self.env.directory / "up"
        settings |= {"RELAY_BIND": bind, "RELAY_METRICS_BIND": "127.0.0.1:0"}
        settings |= dict.fromkeys(("DATABASE_URL", "RELAY_SECRET_KEYS", "RELAY_LOG_LEVEL"), "")
        self.url = f"http://{bind}"
        self.services[UP] = self.stack.enter_context(self.env.command("up", "--data", str(data), **settings))
        await wait_until_ready(bind, self.services[UP], path="/readyz")
        password = read_credentials(ServerPaths(data, "r1").credentials).superuser.expose()
        self.sql = await _connect(self.stack, running_dsn(data))
        self.monitor = await _connect(self.stack, running_dsn(data), user=SUPERUSER, password=password)
        self.embedded_pid = psutil.Process(self.sql.get_server_pid()).ppid()

    async def up_for_meter(self, **settings: str) -> None:
        """Start `relay up` twice, because counting statements takes a restart. Only the second gets `settings`."""
        await self.up()
        await self.monitor.execute(_LOAD_EXTENSION)
        await self.stop(UP)
        await self.up(**settings)
        await self.monitor.execute(_CREATE_EXTENSION)

    def start_dispatcher(self, workers: int = DISPATCHER_WORKERS) -> None:
        self.services["dispatcher"] = self.stack.enter_context(self.env.dispatcher(workers, quorum=self.quorum))

    def service(self, name: str) -> ChildProcess:
        """Return the process that runs the `gateway` or the `dispatcher`."""
        return self.services[SINGLE_PROCESS if self.version.single_process else name]

    async def wait_until_ready(self, path: str = "/readyz") -> None:
        await wait_until_ready(self.url.removeprefix("http://"), self.service("gateway"), path=path)

    async def stop(self, name: str) -> None:
        if self.version.single_process:
            raise RuntimeError(NEEDS_PROCESSES)
        process = self.services.pop(name).process
        process.terminate()
        await asyncio.to_thread(process.wait, TIMEOUT_SECONDS)

    async def connect(self) -> asyncpg.Connection:
        """Open another connection like `sql`."""
        return await _connect(self.stack, self.env.dsn)

    async def hold_transaction(self, query: str) -> None:
        """Run a query in a transaction that keeps its snapshot and locks until the deployment stops."""
        connection = await self.connect()
        await connection.execute("set idle_in_transaction_session_timeout = 0")
        await connection.execute(f"begin isolation level repeatable read; {query}")

    async def call(self, method: str, path: str, document: object = None, *, tenant: str | None = None) -> Any:
        """Call the API and return its response. The first call creates the key that all later requests use."""
        if not self.key:
            first = await self.http.post(f"{self.url}/v1/keys", json={"name": "bench", "scopes": ["operator", "admin"]})
            self.key = first.raise_for_status().json()["secret"]
        headers = {"Authorization": f"Bearer {self.key}"} | ({"Relay-Tenant": tenant} if tenant else {})
        response = await self.http.request(method, self.url + path, json=document, headers=headers)
        if response.is_error:
            raise RuntimeError(f"{method} {path} failed with {response.status_code}: {response.text}")
        return response.json()

    async def add_endpoint(self, url: str, *, tenant: str | None = None, **options: object) -> str:
        """Create an endpoint whose limits do not slow it down, and return its ID."""
        return (await self.call("POST", "/v1/endpoints", {"url": url, **UNLIMITED, **options}, tenant=tenant))["id"]

    def request(self, path: str, body: bytes, headers: Mapping[str, str]) -> bytes:
        """Serialize a POST request for a `Load`."""
        common = {"Content-Type": "application/json", "Authorization": f"Bearer {self.key}"}
        return encode_request(self.url + path, [*common.items(), *headers.items()], body)


@dataclass(frozen=True, slots=True)
class Snapshot:
    """The data directory of a stopped deployment, with its API key and its encryption key."""

    data: Path
    key: str
    encryption_key: str

    def copy_to(self, data: Path) -> None:
        # Unlike `shutil`, `cp` keeps the files' owner, which PostgreSQL checks.
        if subprocess.run(["cp", "-a", self.data, data], check=False, timeout=TIMEOUT_SECONDS).returncode:
            raise RuntimeError(f"cannot copy the seeded database to {data}")


async def _start_postgres(
    stack: contextlib.AsyncExitStack, data: Path | None, snapshot: Snapshot | None
) -> BenchEnvironment:
    """Start a server that counts statements. Loading the extension takes a restart."""
    directory = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="relay-bench-")))
    data = data or directory / "data"
    if snapshot:
        snapshot.copy_to(data)
    servers = EmbeddedReplicas(data)
    stack.callback(servers.stop)
    servers.start()
    async with contextlib.AsyncExitStack() as setup:
        superuser = await _connect(setup, servers.superuser_dsn("r1"))
        await superuser.execute(_LOAD_EXTENSION)
    servers.stop()
    servers.start()
    return BenchEnvironment(servers, running_dsn(data), directory, progress)


async def _connect(stack: contextlib.AsyncExitStack, dsn: str, **options: str) -> asyncpg.Connection:
    connection = await asyncpg.connect(
        dsn, command_timeout=TIMEOUT_SECONDS, server_settings={"timezone": "UTC"}, **options
    )
    stack.push_async_callback(connection.close)
    return connection


@contextlib.asynccontextmanager
async def deploy(
    version: Version,
    *,
    scale: float = 1.0,
    count_calls: bool = False,
    data: Path | None = None,
    snapshot: Snapshot | None = None,
) -> AsyncIterator[Deployment]:
    """Create and migrate a database. Afterward, stop everything, and print Relay's logs if the block failed.

    A database in `data` outlives the block. With a `snapshot`, the database is a copy of it, and is not migrated.
    """
    async with contextlib.AsyncExitStack() as stack:
        env = await _start_postgres(stack, data, snapshot)
        # An inherited PYTHONPATH could make both versions import the same code.
        env.settings |= {"PYTHONPATH": "", "PYTHONDONTWRITEBYTECODE": ""}
        sql = await _connect(stack, env.dsn)
        monitor = await _connect(stack, env.superuser_dsn, database=await sql.fetchval("select current_database()"))
        http = await stack.enter_async_context(httpx.AsyncClient(trust_env=False, timeout=TIMEOUT_SECONDS))
        relay = Deployment(version, env, sql, monitor, http, stack, scale)
        try:
            if snapshot:
                relay.key, env.settings["RELAY_SECRET_KEYS"] = snapshot.key, snapshot.encryption_key
            else:
                await relay.migrate(version)
                await monitor.execute(_CREATE_EXTENSION)
            # Otherwise, autovacuum would clean up after the migrations during a measurement.
            await sql.execute(f"vacuum (analyze) {await sql.fetchval(_CATALOGS)}")
            if count_calls:
                relay.calls_dir = env.directory / "calls"
                relay.calls_dir.mkdir()
                env.settings |= {"PYTHONPATH": str(COUNTING), "BENCH_CALLS_DIR": str(relay.calls_dir)}
            yield relay
        except Exception:
            for log in sorted(relay.env.directory.glob("*.log")):
                progress(f"{log.name} of {version.name}:\n{log.read_text()[-3000:]}")
            raise


async def take_snapshot(
    version: Version, seed: Callable[[Deployment], Awaitable[None]], data: Path, *, scale: float
) -> Snapshot:
    """Create a database in `data`, fill it with `seed`, and stop it."""
    async with deploy(version, scale=scale, data=data) as relay:
        relay.env.settings["RELAY_SECRET_KEYS"] = encryption_key = new_key().expose()
        await seed(relay)
    return Snapshot(data, relay.key, encryption_key)
