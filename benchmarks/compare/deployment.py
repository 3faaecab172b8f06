"""Run one version of Relay on a new database, and sample the resources that it uses."""

from __future__ import annotations

import asyncio
import contextlib
import sys
from collections import Counter
from collections.abc import AsyncIterator, Mapping
from pathlib import Path
from typing import Any

import asyncpg
import httpx
import psutil

from benchmarks.compare.versions import Version
from relay.tools.loadtest.generator.client import encode_request
from relay.tools.loadtest.installation import BenchEnvironment, bench_environment
from relay.tools.loadtest.measurement.cpu import tree, tree_seconds
from relay.tools.loadtest.measurement.memory import tree_mib
from relay.tools.loadtest.processes import ChildProcess
from relay.tools.loadtest.scenarios.steady import free_port, wait_until_ready

GATEWAY_WORKERS, DISPATCHER_WORKERS = 1, 2
TIMEOUT_SECONDS = 120.0

# Free space and visibility maps are left out. They start at 32 KB per table, which would distort a short run.
_STORAGE = """
select (pg_current_wal_insert_lsn() - '0/0')::bigint, sum(pg_relation_size(oid))::bigint from pg_class
"""
_CATALOGS = """
select string_agg(oid::regclass::text, ', ') from pg_class
where relnamespace = 'pg_catalog'::regnamespace and relkind = 'r' and not relisshared
"""


class Deployment:
    """A migrated database and the services that have been started on it. Create one with `deploy`."""

    def __init__(self, env: BenchEnvironment, sql: asyncpg.Connection, stack: contextlib.AsyncExitStack) -> None:
        self.env = env
        self.sql = sql
        self.services: dict[str, ChildProcess] = {}
        self._stack = stack
        self._headers = {"Content-Type": "application/json"}
        self.url = ""

    async def start(self) -> None:
        """Start both services at once, and wait until Relay is ready."""
        self.start_dispatcher()
        await self.start_gateway("/readyz")

    def start_dispatcher(self) -> None:
        self.services["dispatcher"] = self._stack.enter_context(self.env.dispatcher(DISPATCHER_WORKERS))

    async def start_gateway(self, probe: str) -> None:
        """Start the gateway, and wait until the path `probe` returns 200."""
        bind = f"127.0.0.1:{free_port()}"
        self.url = f"http://{bind}"
        self.services["gateway"] = self._stack.enter_context(self.env.gateway(bind, GATEWAY_WORKERS))
        await wait_until_ready(bind, self.services["gateway"], path=probe)

    async def create(self, path: str, document: Mapping[str, Any]) -> Any:
        """Create a resource through the API and return it."""
        async with httpx.AsyncClient(trust_env=False, timeout=TIMEOUT_SECONDS) as client:
            response = await client.post(self.url + path, json=document, headers=self._headers)
        if response.is_error:
            raise RuntimeError(f"POST {path} failed with {response.status_code}: {response.text}")
        return response.json()

    async def authenticate(self) -> None:
        """Create the API key that all later requests use."""
        key = await self.create("/v1/keys", {"name": "bench", "scopes": ["admin"]})
        self._headers["Authorization"] = f"Bearer {key['secret']}"

    def event_request(self, body: bytes, *headers: tuple[str, str]) -> bytes:
        return encode_request(f"{self.url}/v1/events", (*self._headers.items(), *headers), body)

    def cpu_seconds(self) -> dict[str, float]:
        """Return the CPU time that each service and the database have used so far."""
        services = {name: tree_seconds(service.pid) for name, service in sorted(self.services.items(), reverse=True)}
        return {**services, "PostgreSQL": self.env.postgres_seconds()}

    def memory_mib(self) -> dict[str, float]:
        """Return each service's proportional set size."""
        return {name: tree_mib(service.pid) for name, service in sorted(self.services.items(), reverse=True)}

    def standalone_memory_mib(self) -> float:
        """Return the proportional set size that the services would have if no other process shared their files.

        The benchmark's own processes map the working tree's libraries, so plain PSS favors the working tree.
        """
        anonymous, files = 0, Counter[str]()
        for pid in (process.pid for service in self.services.values() for process in tree(service.pid)):
            rollup = Path(f"/proc/{pid}/smaps_rollup").read_text()
            anonymous += 1024 * int(rollup.partition("Pss_Anon:")[2].split()[0])
            files |= {each.path: each.rss - each.anonymous for each in psutil.Process(pid).memory_maps()}
        return (anonymous + files.total()) / 2**20

    async def storage_bytes(self) -> dict[str, int]:
        """Return the amount of WAL written so far and the size of all tables and indexes."""
        wal, disk = await self.sql.fetchrow(_STORAGE)
        return {"WAL": wal, "disk": disk}


@contextlib.asynccontextmanager
async def deploy(version: Version) -> AsyncIterator[Deployment]:
    """Create and migrate a database. Afterward, stop everything, and print Relay's logs if the block failed."""
    async with contextlib.AsyncExitStack() as stack:
        env = stack.enter_context(bench_environment(lambda _: None))
        env.python = version.python
        # An inherited PYTHONPATH could make both versions import the same code.
        env.settings |= {"PYTHONPATH": "", "PYTHONDONTWRITEBYTECODE": ""}
        try:
            with env.command("migrate") as migration:
                if await asyncio.to_thread(migration.process.wait, TIMEOUT_SECONDS):
                    raise RuntimeError("relay migrate failed")  # noqa: TRY301 - the handler prints the log
            sql = await asyncpg.connect(env.dsn, command_timeout=TIMEOUT_SECONDS)
            stack.push_async_callback(sql.close)
            # Otherwise, autovacuum would clean up after the migrations during a measurement.
            await sql.execute(f"vacuum (analyze) {await sql.fetchval(_CATALOGS)}")
            yield Deployment(env, sql, stack)
        except Exception:
            for log in sorted(env.directory.glob("*.log")):
                print(f"{log.name} of {version.name}:\n{log.read_text()[-3000:]}", file=sys.stderr)
            raise
