"""Connecting with a DSN that lists several hosts."""

import asyncio
import socket
import tempfile
from collections.abc import Iterator
from pathlib import Path
from urllib.parse import parse_qs, urlsplit, urlunsplit

import asyncpg
import pytest

from relay.store.db.address import connect
from relay.store.db.database import Database
from relay.store.db.errors import LoginRejected, StoreUnavailable
from tests.support.servers.cluster import Cluster
from tests.support.servers.faulty_proxy import FaultyProxy

DEADLINE = 30.0


@pytest.fixture
def silent_server() -> Iterator[str]:
    """Yield the socket directory of a server that accepts connections and never responds."""
    with tempfile.TemporaryDirectory(prefix="silent-") as directory, socket.socket(socket.AF_UNIX) as listening:
        listening.bind(f"{directory}/.s.PGSQL.5432")
        listening.listen()
        yield directory


def with_hosts(dsn: str, *hosts: str) -> str:
    """Return the DSN with this list of hosts, in which `-` stands for its original host."""
    parts = urlsplit(dsn)
    (own,) = parse_qs(parts.query)["host"]
    return urlunsplit(
        parts._replace(query=f"host={','.join(own if host == '-' else host for host in hosts)}&port=5432")
    )


async def test_hanging_host_does_not_block_others(shared_dsn: str, silent_server: str) -> None:
    database = await Database.connect(
        with_hosts(shared_dsn, silent_server, "-"), name="relay-tests", size=1, timeout=DEADLINE
    )
    async with database.connection() as connection:
        assert await connection.fetchval("select 1") == 1
    await database.close()


async def test_unreachable_host_does_not_block_others(shared_dsn: str, tmp_path: Path) -> None:
    connection = await connect(with_hosts(shared_dsn, str(tmp_path), "-"))
    assert await connection.fetchval("select 1") == 1
    await connection.close()


async def test_connect_times_out_if_all_hosts_hang(shared_dsn: str, silent_server: str) -> None:
    with pytest.raises(TimeoutError):
        await connect(with_hosts(shared_dsn, silent_server, silent_server), timeout=0.1)


async def test_canceled_connect_leaves_no_tasks(shared_dsn: str, silent_server: str) -> None:
    before = asyncio.all_tasks()
    with pytest.raises(TimeoutError):
        async with asyncio.timeout(0.1):
            await connect(with_hosts(shared_dsn, silent_server, silent_server))
    assert asyncio.all_tasks() == before


async def test_login_error_takes_precedence_over_unreachable_host(shared_dsn: str, tmp_path: Path) -> None:
    address = with_hosts(shared_dsn, str(tmp_path), "-")
    parts = urlsplit(address)
    wrong = urlunsplit(parts._replace(netloc=f"unknown:wrong@{parts.netloc.rpartition('@')[2]}"))
    with pytest.raises(LoginRejected):
        await Database.connect(wrong, name="relay-tests", size=1)
    with pytest.raises(StoreUnavailable):
        await Database.connect(with_hosts(shared_dsn, str(tmp_path), str(tmp_path)), name="relay-tests", size=1)


async def test_primary_is_chosen_among_hosts(cluster: Cluster, cluster_database: str) -> None:
    first, second = cluster.standbys
    address = cluster.dsn(cluster_database, only=cluster.primary)
    directories = [parse_qs(urlsplit(cluster.dsn(only=name)).query)["host"][0] for name in (first, second)]
    address = with_hosts(address, *directories, "-")
    for option in ("", "&target_session_attrs=read-write"):
        connection = await connect(address + option)
        assert not await connection.fetchval("select pg_is_in_recovery()")
        await connection.close()
    standby = await connect(f"{address}&target_session_attrs=standby")
    assert await standby.fetchval("select pg_is_in_recovery()")
    await standby.close()


async def test_connect_fails_if_no_host_is_writable(cluster: Cluster, cluster_database: str) -> None:
    first, second = (cluster.dsn(cluster_database, only=name) for name in cluster.standbys)
    directory = parse_qs(urlsplit(second).query)["host"][0]
    with pytest.raises(asyncpg.TargetServerAttributeNotMatched):
        await connect(with_hosts(first.replace("&target_session_attrs=read-write", ""), "-", directory))


async def test_connection_enables_tcp_keepalive(shared_dsn: str) -> None:
    """TCP keepalive detects the failure within 25 seconds. With system defaults it would take two hours."""
    async with FaultyProxy(shared_dsn) as link:
        connection = await connect(link.dsn)
        sock = connection._transport.get_extra_info("socket")  # type: ignore[attr-defined] # asyncpg has no public accessor.
        assert sock.getsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE) == 1
        options = (socket.TCP_KEEPIDLE, socket.TCP_KEEPINTVL, socket.TCP_KEEPCNT, socket.TCP_USER_TIMEOUT)
        assert [sock.getsockopt(socket.IPPROTO_TCP, option) for option in options] == [10, 5, 3, 25_000]
        await connection.close()
