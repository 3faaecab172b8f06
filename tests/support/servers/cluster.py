"""A PostgreSQL cluster of one primary and two standbys, in which a commit needs two of the three servers.

Tests can freeze, kill, destroy and rebuild servers, and fail over as an operator or Patroni would. The servers are
named r1 to r3. Each name is also the server's `application_name` and replication slot. A primary waits for either of
the other two servers (`ANY 1`).

A failover promotes the standby that has received the most WAL, so it keeps every confirmed commit. The cluster leaves
no process or directory behind.
"""

import asyncio
import ctypes
import shutil
import signal
from collections.abc import AsyncIterator, Iterator, Mapping
from contextlib import asynccontextmanager, contextmanager
from itertools import count
from pathlib import Path
from urllib.parse import quote, urlsplit, urlunsplit

import pytest
import pytest_asyncio

from relay.embedded.account import ProgramRunner, account_for, find_runner
from relay.embedded.credentials import OWNER, PORT, SUPERUSER, DatabasePasswords, read_credentials
from relay.embedded.files import read_or_none
from relay.embedded.layout import ServerPaths
from relay.embedded.postgres.data_directory import create_staging_directory, publish
from relay.embedded.postgres.postmaster import read_process, wait_until
from relay.embedded.programs import find_programs
from relay.embedded.server import EmbeddedServer
from relay.embedded.sockets import prepare_socket_dir, remove_socket_dir
from relay.portability.atomic_files import write_atomically
from relay.store.db.database import Database
from relay.store.db.migrate import migrate
from tests.support.installation import WaitTimeout, eventually, kill
from tests.support.processes import children, is_stopped
from tests.support.reused_database import SavedRows, without_triggers
from tests.support.servers.group import DATABASE, ServerGroup
from tests.support.servers.postgres import selected_bin_dir, start_server, throwaway_directory

NAMES = ("r1", "r2", "r3")
DEADLINE = 60.0
BASE_BACKUP_SECONDS = 120.0

SETTINGS = {
    "max_connections": "200",
    "shared_buffers": "32MB",
    "min_wal_size": "32MB",
    "wal_keep_size": "512MB",  # A newly promoted primary has no slot that retains WAL for the other standby.
    "wal_retrieve_retry_interval": "50ms",  # How often a standby tries to find the new primary.
    "dynamic_shared_memory_type": "mmap",  # Stored in the data directory, so a killed server leaks nothing.
    "scram_iterations": "1",  # With the default, hashing the password is most of the cost of a connection.
}
"""Settings for all three servers. `fsync` stays on, because a quorum means nothing without it."""

_TEMPLATE = "relay_template"
_IPC_RMID = 0


class Cluster(ServerGroup):
    """Three servers in one directory, of which `primary` accepts writes. Create it with `running_cluster`."""

    def __init__(self, directory: Path) -> None:
        self.primary = NAMES[0]
        self._directory = directory
        self._programs = find_programs(selected_bin_dir())
        self._servers: dict[str, EmbeddedServer] = {}
        self._frozen: dict[str, list[int]] = {}
        self._database_counter = count(1)

    @property
    def standbys(self) -> tuple[str, ...]:
        """The names of the two standbys, whether or not they are running."""
        return tuple(name for name in NAMES if name != self.primary)

    @property
    def alive(self) -> tuple[str, ...]:
        """The names of the running servers, including frozen ones."""
        return tuple(name for name in NAMES if name in self._servers and self._servers[name].alive())

    def dsn(self, database: str = OWNER, *, only: str | None = None) -> str:
        """Return the DSN for the owner role, which is not a superuser. It lists all servers unless `only` is given."""
        names = [only] if only else [self.primary, *self.standbys]
        hosts = ",".join(quote(str(self._sockets(name))) for name in names)
        login = f"{OWNER}:{self._credentials.owner.expose()}"
        return f"postgresql://{login}@/{database}?host={hosts}&port={PORT}&target_session_attrs=read-write"

    def superuser_dsn(self, name: str, database: str = DATABASE) -> str:
        """Return the superuser DSN of one server."""
        parts = urlsplit(self._credentials.url(self._sockets(name), superuser=True))
        return urlunsplit(parts._replace(path=f"/{database}"))

    async def alter_system(self, on: str | None = None, **settings: str | None) -> None:
        """Change settings on a server, by default the primary. A value of None resets the setting.

        The changes apply to new sessions by the time this returns.
        """
        server = on or self.primary
        for name, value in settings.items():
            change = f"reset {name}" if value is None else f"set {name} = '{value}'"
            await self.fetch(server, f"alter system {change}")
        before = await self.value(server, "select pg_conf_load_time()")
        await self.fetch(server, "select pg_reload_conf()")

        async def reloaded() -> bool:
            return bool(await self.value(server, "select pg_conf_load_time() > $1", before))

        await eventually(reloaded, DEADLINE, f"{server} reloaded its configuration")

    async def rename_standby(self, name: str, to: str) -> None:
        """Change a standby's `application_name`, so that it no longer counts toward the quorum. `heal` undoes it."""
        conninfo = self._conninfo(name, [other for other in NAMES if other != name])
        renamed = conninfo.replace(f"application_name={name}", f"application_name={to}")
        await self.alter_system(on=name, primary_conninfo=renamed)
        await self.wait_until_streaming(to)

    async def disconnect(self, *names: str) -> None:
        """Stop replication to these standbys, as in a network partition, until `reconnect`."""
        for name in names:
            await self.alter_system(on=name, primary_conninfo="")
            await self._wait_until_disconnected(name)

    async def reconnect(self, *names: str) -> None:
        """Make these standbys follow the current primary again."""
        for name in names:
            await self.alter_system(on=name, primary_conninfo=None)

    # ---- Freezing servers ----

    def freeze(self, *names: str) -> None:
        """Suspend these servers, by default the standbys. Their connections stay open but unresponsive."""
        for name in names or self.standbys:
            self._frozen[name] = self._suspend(name)

    def thaw(self, *names: str) -> None:
        """Resume these servers, by default all. Servers that are not frozen are ignored."""
        for name in names or NAMES:
            for pid in reversed(self._frozen.pop(name, [])):
                kill(pid, signal.SIGCONT)

    # ---- Losing and restoring servers ----

    def kill(self, name: str) -> None:
        """Kill all of a server's processes at once, as in a power loss. Its data directory remains."""
        for pid in self._suspend(name):
            kill(pid, signal.SIGKILL)
        self._frozen.pop(name, None)
        server = self._servers.pop(name)
        assert wait_until(lambda: not server.alive(), DEADLINE), f"{name} did not exit"
        server.stop()  # Release the server's resources.

    def destroy(self, name: str) -> None:
        """Kill a server if it is running, and discard its data directory."""
        cluster = self._layout(name).cluster
        segment = _shared_memory_id(cluster)
        if name in self._servers:
            self.kill(name)
        cluster.rename(self._discarded_path(name))  # Renaming is instant, unlike deleting.
        ctypes.CDLL(None).shmctl(segment, _IPC_RMID, None)  # No restart in this directory will free the segment.

    async def start(self, name: str) -> None:
        """Restart a killed server, as a standby unless it is the primary."""
        server = await asyncio.to_thread(start_server, self._directory, name, settings=self._settings(name))
        self._servers[name] = server

    async def rebuild(self, name: str) -> None:
        """Rebuild a server as a standby from a base backup of the primary, and wait until it streams."""
        assert name != self.primary
        if self._layout(name).cluster.exists():
            self.destroy(name)
        await asyncio.to_thread(shutil.rmtree, self._discarded_path(name), ignore_errors=True)
        await self._ensure_slot(name)
        await asyncio.to_thread(self._take_base_backup, name)
        await self.start(name)
        await self.wait_until_streaming(name)

    async def wait_until_streaming(self, *names: str) -> None:
        """Wait until these standbys, by default both, stream and have replayed the primary's current WAL.

        Raises `WaitTimeout`.
        """
        expected = sorted(names or self.standbys)
        reached = await self.value(self.primary, "select pg_current_wal_flush_lsn()::text")
        query = (
            "select array_agg(application_name order by application_name) from pg_stat_replication"
            " where state = 'streaming' and replay_lsn >= $1::text::pg_lsn and application_name = any($2)"
        )

        async def all_streaming() -> bool:
            return bool(await self.value(self.primary, query, reached, expected) == expected)

        await eventually(all_streaming, DEADLINE, f"{expected} stream from {self.primary}")

    async def promote_furthest(self) -> str:
        """Promote the standby that has received the most WAL, and return its name.

        The old primary must be dead, or frozen and never resumed. If the other standby is alive, wait until it follows
        the new primary.
        """
        lost = self.primary
        assert lost not in self.alive or lost in self._frozen, (
            "the old primary is still running, which would cause a split brain"
        )
        received = {name: await self._received_lsn(name) for name in self.standbys if name in self.alive}
        chosen = max(received, key=lambda name: received[name])
        await self.fetch(chosen, "select pg_promote(true, 60)")
        self.primary = chosen
        others = [name for name in received if name != chosen]
        for other in others:
            await self._ensure_slot(other)
            if lost in self._frozen:  # A standby that tries the frozen server first would hang forever.
                await self.alter_system(on=other, primary_conninfo=self._conninfo(other, [chosen]))
        if others:
            await self.wait_until_streaming(*others)
        return chosen

    async def heal(self) -> None:
        """Resume frozen servers, reset changed settings, rebuild lost servers, and wait until both standbys stream."""
        self.thaw()
        if self.primary not in self.alive:
            await self.promote_furthest()
        changed = "select name from pg_file_settings where sourcefile like '%/postgresql.auto.conf'"
        for name in self.alive:
            if found := await self.fetch(name, changed):
                await self.alter_system(on=name, **dict.fromkeys([row["name"] for row in found]))
        for name in self.standbys:
            if name not in self.alive:
                await self.rebuild(name)
        await self.wait_until_streaming()
        await self.fetch(self.primary, f"alter role {OWNER} reset all")

    # ---- Databases ----

    @asynccontextmanager
    async def database(self) -> AsyncIterator[str]:
        """Yield the name of a fresh, migrated database. On exit, heal the cluster and drop the database."""
        name = await self.create_database()
        try:
            yield name
        finally:
            await self.heal()
            await self.fetch(self.primary, f"drop database {name} with (force)")

    async def create_database(self) -> str:
        """Create a migrated database that lasts as long as the cluster, and return its name."""
        name = f"relay_{next(self._database_counter)}"
        await self.fetch(self.primary, f"create database {name} template {_TEMPLATE} owner {OWNER}")
        await self.wait_until_streaming()
        return name

    # ---- Setup and teardown ----

    async def set_up(self) -> None:
        """Create the three servers and the template database."""
        await self.start(self.primary)
        # Hash the passwords again, so that `scram_iterations` applies to them.
        for role, password in ((SUPERUSER, self._credentials.superuser), (OWNER, self._credentials.owner)):
            await self.fetch(self.primary, f"alter role {role} password '{password.expose()}'")
        self.kill(self.primary)
        await self.start(self.primary)
        for name in self.standbys:
            await self.rebuild(name)
        await self.fetch(self.primary, f"create database {_TEMPLATE} owner {OWNER}")
        database = await Database.connect(self.dsn(_TEMPLATE), name="relay-tests", size=1)
        try:
            await migrate(database)
        finally:
            await database.close()

    def tear_down(self) -> None:
        """Kill all servers. The caller removes the directory."""
        self.thaw()
        for name in NAMES:
            if self._layout(name).cluster.exists():
                shutil.rmtree(self._discarded_path(name), ignore_errors=True)
                self.destroy(name)
            remove_socket_dir(self._sockets(name))

    # ---- Internals ----

    def _layout(self, name: str) -> ServerPaths:
        return ServerPaths(self._directory, name)

    def _discarded_path(self, name: str) -> Path:
        """Return the path to which a destroyed server's data directory is moved."""
        return self._layout(name).home / f"{name}.lost"

    def _sockets(self, name: str) -> Path:
        layout = self._layout(name)
        return prepare_socket_dir(layout, account_for(layout.cluster))

    @property
    def _credentials(self) -> DatabasePasswords:
        credentials = read_credentials(self._layout(NAMES[0]).credentials)
        assert credentials is not None, "the first server has not created the shared credentials"
        return credentials

    def _settings(self, name: str) -> Mapping[str, str]:
        """Return a server's settings for both the primary and the standby role."""
        if not self._layout(name).cluster.exists():  # Creating the roles would block on standbys.
            return SETTINGS
        others = [other for other in NAMES if other != name]
        return {
            **SETTINGS,
            "synchronous_standby_names": f"ANY 1 ({', '.join(others)})",
            "primary_slot_name": name,
            "primary_conninfo": self._conninfo(name, others),
        }

    def _conninfo(self, name: str, upstreams: list[str]) -> str:
        hosts = ",".join(str(self._sockets(other)) for other in upstreams)
        return (
            f"host={hosts} port={PORT} user={SUPERUSER} password={self._credentials.superuser.expose()}"
            f" application_name={name} target_session_attrs=read-write"
        )

    def _runner(self, layout: ServerPaths) -> ProgramRunner:
        account = account_for(layout.cluster)
        probe = create_staging_directory(layout, account)
        write_atomically(probe / "postgresql.conf", "", owner=account.chown_ids)
        try:
            return find_runner(account, self._programs, probe)
        finally:
            shutil.rmtree(probe)

    def _take_base_backup(self, name: str) -> None:
        layout = self._layout(name)
        runner = self._runner(layout)
        directory = create_staging_directory(layout, runner.account)
        runner.run(
            "pg_basebackup",
            f"--dbname={self._conninfo(name, [self.primary])}",
            f"--pgdata={directory}",
            f"--slot={name}",
            "--wal-method=stream",
            "--checkpoint=fast",
            "--no-sync",
            "--no-manifest",
            timeout=BASE_BACKUP_SECONDS,
        )
        write_atomically(directory / "standby.signal", "", owner=runner.account.chown_ids)
        write_atomically(directory / "postgresql.auto.conf", "", owner=runner.account.chown_ids)
        publish(directory, layout)

    async def _ensure_slot(self, name: str) -> None:
        """Ensure that the primary has a slot for the standby, and that a dead standby no longer holds it."""
        exists = "select from pg_replication_slots where slot_name = $1"
        if not await self.fetch(self.primary, exists, name):
            await self.fetch(self.primary, "select pg_create_physical_replication_slot($1::text, true)", name)

        async def free() -> bool:
            return not await self.fetch(self.primary, f"{exists} and active", name)

        if name not in self.alive:
            await eventually(free, DEADLINE, f"the primary released the slot of {name}")

    async def _received_lsn(self, name: str) -> int:
        """Wait until a standby has lost its primary, and return its last WAL position."""
        await self._wait_until_disconnected(name)
        reached = "select greatest(pg_last_wal_receive_lsn(), pg_last_wal_replay_lsn()) - '0/0'::pg_lsn"
        return int(await self.value(name, reached))

    async def _wait_until_disconnected(self, name: str) -> None:
        receiver = "select from pg_stat_wal_receiver where status = 'streaming'"

        async def disconnected() -> bool:
            return not await self.fetch(name, receiver)

        await eventually(disconnected, DEADLINE, f"{name} stopped receiving WAL")

    def _suspend(self, name: str) -> list[int]:
        """Suspend a server and return its process ids. The postmaster goes first, so that it forks no more children."""
        if name in self._frozen:
            return self._frozen[name]
        pids = [self._servers[name].pid]
        _stop(pids)
        pids += children(pids[0])
        _stop(pids)
        return pids


def _stop(pids: list[int]) -> None:
    for pid in pids:
        kill(pid, signal.SIGSTOP)
    if not wait_until(lambda: not any(map(_is_running, pids)), DEADLINE):
        raise WaitTimeout(f"timed out after {DEADLINE:g} s waiting for processes {pids} to stop")


def _is_running(pid: int) -> bool:
    """Return whether a process exists and is neither stopped nor a zombie."""
    return read_process(pid) is not None and not is_stopped(pid)


def _shared_memory_id(cluster: Path) -> int:
    """Return the id of the shared memory segment that marks a data directory as in use, or -1 if unknown."""
    lines = (read_or_none(cluster / "postmaster.pid") or "").splitlines() + [""] * 7
    _, _, number = lines[6].strip().rpartition(" ")
    return int(number) if number else -1


@contextmanager
def running_cluster() -> Iterator[Cluster]:
    """Run a cluster in a temporary directory, and remove it on exit."""
    with throwaway_directory() as directory:
        cluster = Cluster(directory)
        try:
            asyncio.run(cluster.set_up())
            yield cluster
        finally:
            cluster.tear_down()


@pytest.fixture(scope="session")
def session_cluster() -> Iterator[Cluster]:
    """The cluster that the whole session shares. Tests use the `cluster` fixture instead."""
    with running_cluster() as cluster:
        yield cluster


@pytest.fixture
async def cluster(session_cluster: Cluster) -> AsyncIterator[Cluster]:
    """The shared cluster, healed after the previous test. Any server can be the primary, on any timeline."""
    await session_cluster.heal()
    yield session_cluster
    session_cluster.thaw()


@pytest.fixture
async def cluster_database(cluster: Cluster) -> AsyncIterator[str]:
    """The name of a fresh, migrated database in the cluster."""
    async with cluster.database() as name:
        yield name


@pytest_asyncio.fixture(scope="module", loop_scope="module")
async def module_cluster_database(session_cluster: Cluster) -> AsyncIterator[tuple[str, SavedRows]]:
    await session_cluster.heal()
    name = await session_cluster.create_database()
    async with without_triggers(session_cluster.superuser_dsn(session_cluster.primary, name)) as connection:
        rows = await SavedRows.read(connection)
    yield name, rows
    await session_cluster.heal()
    await session_cluster.fetch(session_cluster.primary, f"drop database {name} with (force)")


@pytest.fixture
async def reused_cluster_database(cluster: Cluster, module_cluster_database: tuple[str, SavedRows]) -> str:
    """The name of the module's database in the cluster, with its rows reset. Do not change its schema."""
    name, rows = module_cluster_database
    async with without_triggers(cluster.superuser_dsn(cluster.primary, name)) as connection:
        await rows.restore(connection)
    await cluster.wait_until_streaming()
    return name
