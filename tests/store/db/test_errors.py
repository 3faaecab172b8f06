"""Driver errors are translated into the store's exceptions, and operations respect their timeouts."""

import asyncio
import socket
import traceback
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import AsyncExitStack
from functools import partial

import asyncpg
import pytest

from relay.store.db.database import CommitMode, Database
from relay.store.db.errors import (
    CannotWrite,
    DataRejected,
    DiskFull,
    HostUnknown,
    LoginRejected,
    NoSuchDatabase,
    NotPermitted,
    StoreBusy,
    StoreUnavailable,
    TooManyConnections,
    WriteRejected,
    translate_errors,
)
from relay.store.db.migrate import migrate
from relay.store.maintenance.health import HealthStore
from relay.store.maintenance.retention import Retention
from tests.store.db.sessions import guest_dsn
from tests.store.harness import POLL_SECONDS, Harness
from tests.store.timeouts import until_available
from tests.support.database import Server
from tests.support.servers.faulty_proxy import FaultyProxy

TIMEOUT_SECONDS = 30.0
SHORT_SECONDS = 0.25
LOOP_TURNS = 20
"""After this many event loop iterations, data written to a local socket has been read by its peer."""
SHUTDOWN_FIELDS = b"SFATAL\0VFATAL\0C57P01\0Mterminating connection due to administrator command\0\0"
SHUTDOWN_MESSAGE = b"E" + (len(SHUTDOWN_FIELDS) + 4).to_bytes(4, "big") + SHUTDOWN_FIELDS
NO_SERVER = "postgresql://unknown@127.0.0.1:1/none"


@pytest.fixture
async def silent_port() -> AsyncIterator[int]:
    """Yield a port that accepts connections and never responds."""
    writers: list[asyncio.StreamWriter] = []
    server = await asyncio.start_server(lambda _, writer: writers.append(writer), "127.0.0.1", 0)
    yield server.sockets[0].getsockname()[1]
    for writer in writers:
        writer.close()
    server.close()
    await server.wait_closed()


async def short_pool(dsn: str, *, name: str = "t", size: int = 1) -> Database:
    """Open a pool with a short timeout. Operations that must succeed on it go through `until_available`."""
    return await until_available(partial(Database.connect, dsn, name=name, size=size, timeout=SHORT_SECONDS))


async def test_unreachable_server_is_unavailable() -> None:
    with pytest.raises(StoreUnavailable):
        await Database.connect(NO_SERVER, name="t", size=1)


async def test_missing_database_raises_no_such_database(database_dsn: str) -> None:
    with pytest.raises(NoSuchDatabase, match=r'database "relay_nowhere_.*" does not exist'):
        await Database.connect(database_dsn.replace("/relay_test_", "/relay_nowhere_"), name="t", size=1)


@pytest.mark.parametrize("dsn", ["postgresql://u:s3cr@db:s3cr/x", "postgresql://u:s3cr@[::s3cr/x"])
async def test_unparsable_dsn_is_not_leaked_in_error(dsn: str) -> None:
    with pytest.raises(StoreUnavailable) as error:
        await Database.connect(dsn, name="t", size=1)
    assert "s3cr" not in "".join(traceback.format_exception(error.value))


async def test_wrong_password_rejects_login(shared_dsn: str, database_server: Server) -> None:
    with pytest.raises(LoginRejected) as rejected:
        await Database.connect(await guest_dsn(shared_dsn, database_server, "not this"), name="t", size=1)
    assert "password" in str(rejected.value)
    assert "not this" not in str(rejected.value)


async def test_missing_privilege_raises_not_permitted(empty_dsn: str, database_server: Server) -> None:
    database = await Database.connect(await guest_dsn(empty_dsn, database_server, "guest"), name="t", size=1)
    with pytest.raises(NotPermitted, match="permission denied for schema public"):
        await migrate(database)
    await database.close()


async def test_statement_cached_before_migration_raises_busy(harness: Harness, database_dsn: str) -> None:
    database = await Database.connect(database_dsn, name="t", size=1)

    async def read_versions() -> None:
        async with database.transaction() as connection:
            await connection.fetch("select * from versions")

    await read_versions()
    await harness.sql("alter table versions add column of_today integer")
    with pytest.raises(StoreBusy):
        await read_versions()
    await read_versions()
    await database.close()


async def test_unresponsive_server_times_out_on_connect(silent_port: int) -> None:
    async with asyncio.timeout(TIMEOUT_SECONDS):
        with pytest.raises(StoreUnavailable):
            await Database.connect(
                f"postgresql://x@127.0.0.1:{silent_port}/x", name="t", size=1, timeout=900.0, connect_seconds=0.1
            )


async def test_slow_statement_times_out(shared_dsn: str) -> None:
    database = await short_pool(shared_dsn)
    async with asyncio.timeout(TIMEOUT_SECONDS):
        with pytest.raises(StoreUnavailable):
            async with database.connection() as connection:
                await connection.execute("select pg_sleep(60)")
    await until_available(partial(read, database))
    await database.close()


async def test_exhausted_pool_times_out(shared_dsn: str) -> None:
    database = await short_pool(shared_dsn)
    async with AsyncExitStack() as stack:
        await until_available(lambda: stack.enter_async_context(database.dedicated_connection()))
        with pytest.raises(StoreUnavailable):
            await read(database)
    await database.close()


async def read(database: Database) -> None:
    async with database.connection() as connection:
        await connection.fetchval("select 1")


async def write(database: Database) -> None:
    async with database.transaction() as connection:
        await connection.execute("update versions set rules = rules + 1")


async def read_versions(database: Database) -> None:
    async with database.snapshot() as connection:
        await connection.fetchval("select rules from versions")


async def use_dedicated_connection(database: Database) -> None:
    async with database.dedicated_connection() as connection:
        await connection.fetchval("select 1")


async def report(database: Database) -> None:
    async with HealthStore(database).reporting() as reporting:
        if reporting is not None:  # An abandoned session may still hold the lock.
            await reporting.measure()


@pytest.mark.parametrize("work", [read, write, read_versions, use_dedicated_connection, report])
async def test_operations_on_hanging_server_time_out(
    database_dsn: str, work: Callable[[Database], Awaitable[None]]
) -> None:
    async with FaultyProxy(database_dsn) as link:
        database = await short_pool(link.dsn)
        await until_available(partial(work, database))
        link.freeze()
        for _ in range(2):  # First on the existing connection, then on its replacement.
            async with asyncio.timeout(TIMEOUT_SECONDS):
                with pytest.raises(StoreUnavailable):
                    await work(database)
        link.thaw()
        await until_available(partial(work, database))
        await database.close()


async def query_on_connections(database: Database, number: int) -> None:
    """Hold `number` connections at once and run a query on each."""
    async with AsyncExitStack() as stack:
        borrowed = [await stack.enter_async_context(database.connection()) for _ in range(number)]
        for connection in borrowed:
            await connection.execute("select 1")


async def test_silently_dead_link_costs_one_timeout_per_pool(
    shared_dsn: str,
) -> None:
    async with FaultyProxy(shared_dsn) as link:
        database = await Database.connect(link.dsn, name="t", size=4, timeout=900.0)
        await query_on_connections(database, 4)
        link.blackhole()
        with pytest.raises(StoreUnavailable):
            async with database.connection(SHORT_SECONDS) as connection:
                await connection.fetchval("select 1")
        async with asyncio.timeout(TIMEOUT_SECONDS):
            await query_on_connections(database, 4)
        await database.close()


async def test_timeout_does_not_close_other_borrowed_connections(shared_dsn: str) -> None:
    database = await Database.connect(shared_dsn, name="t", size=2)
    async with database.dedicated_connection() as working:
        with pytest.raises(StoreUnavailable):
            async with database.connection(SHORT_SECONDS) as connection:
                await connection.execute("select pg_sleep(60)")
        assert await working.fetchval("select 1") == 1
    await database.close()


@pytest.mark.parametrize("work", [read, write, read_versions, use_dedicated_connection, report])
async def test_cancellation_on_hanging_server_returns_immediately(
    database_dsn: str, work: Callable[[Database], Awaitable[None]]
) -> None:
    async with FaultyProxy(database_dsn) as link:
        database = await Database.connect(link.dsn, name="t", size=1, timeout=900.0, connect_seconds=900.0)
        await work(database)
        link.freeze()
        async with asyncio.timeout(TIMEOUT_SECONDS):
            with pytest.raises(TimeoutError):
                async with asyncio.timeout(0.1):
                    await work(database)
        link.thaw()
        await work(database)
        await database.close()


@pytest.mark.parametrize(
    "step",
    [
        lambda retention: retention.drop_day_of_attempts(30),
        lambda retention: retention.prune_idempotency_keys(batch=1),
        lambda retention: retention.days_to_prune(30),
    ],
    ids=["drop attempts", "names", "days to prune"],
)
async def test_retention_step_has_its_own_timeout(
    shared_dsn: str, step: Callable[[Retention], Awaitable[object]]
) -> None:
    async with FaultyProxy(shared_dsn) as link:
        database = await Database.connect(link.dsn, name="t", size=1, timeout=900.0)
        link.blackhole()
        async with asyncio.timeout(TIMEOUT_SECONDS):
            with pytest.raises(StoreUnavailable):
                await step(Retention(database, step_seconds=SHORT_SECONDS))
        await step(Retention(database))
        await database.close()


async def test_server_ends_statement_abandoned_by_client(harness: Harness, database_dsn: str) -> None:
    database = await short_pool(database_dsn, name="gives up")
    with pytest.raises(StoreUnavailable):
        async with database.connection() as connection:
            await connection.execute("select pg_sleep(60)")
    async with asyncio.timeout(TIMEOUT_SECONDS):
        while await harness.value("select count(*) from pg_stat_activity where application_name = 'gives up'"):  # noqa: ASYNC110 - polls the server
            await asyncio.sleep(POLL_SECONDS)
    await database.close()


async def test_exception_rolls_back_transaction(harness: Harness) -> None:
    async def fail() -> None:
        async with harness.database.transaction() as connection:
            await connection.execute("update versions set rules = 99")
            raise LookupError

    with pytest.raises(LookupError):
        await fail()
    assert (await harness.versions()).rules == 1


async def test_terminated_connection_is_replaced(harness: Harness) -> None:
    async def cut() -> None:
        async with harness.database.connection() as connection:
            pid = await connection.fetchval("select pg_backend_pid()")
            await harness.sql("select pg_terminate_backend($1)", pid)
            await connection.fetchval("select 1")

    with pytest.raises(StoreUnavailable):
        await cut()
    await HealthStore(harness.database).check_writable()


async def test_terminated_transaction_writes_nothing(harness: Harness) -> None:
    async def cut() -> None:
        async with harness.database.transaction() as connection:
            await connection.execute("update versions set rules = 99")
            pid = await connection.fetchval("select pg_backend_pid()")
            await harness.sql("select pg_terminate_backend($1)", pid)

    with pytest.raises(StoreUnavailable):
        await cut()
    assert (await harness.versions()).rules == 1


def send_shutdown(link: FaultyProxy) -> None:
    link.inject(SHUTDOWN_MESSAGE)


def send_shutdown_and_close(link: FaultyProxy) -> None:
    link.inject(SHUTDOWN_MESSAGE)
    link.cut()


def send_partial_shutdown_and_close(link: FaultyProxy) -> None:
    link.inject(SHUTDOWN_MESSAGE[:20])
    link.cut()


def reset(link: FaultyProxy) -> None:
    link.cut(reset=True)


@pytest.mark.parametrize("noticed", [False, True], ids=["unnoticed", "noticed"])
@pytest.mark.parametrize(
    "end", [send_shutdown, send_shutdown_and_close, send_partial_shutdown_and_close, FaultyProxy.cut, reset]
)
async def test_disconnect_before_commit_is_unavailable_and_pool_recovers(
    shared_dsn: str, end: Callable[[FaultyProxy], None], noticed: bool
) -> None:
    """How much of the shutdown the driver has seen at commit depends on timing, so force each case."""

    async def disconnect_in_transaction(link: FaultyProxy, database: Database) -> None:
        async with database.transaction() as connection:
            await connection.execute("select 1")
            end(link)
            for _ in range(LOOP_TURNS if noticed else 0):
                await asyncio.sleep(0)

    async with FaultyProxy(shared_dsn) as link:
        database = await Database.connect(link.dsn, name="t", size=1)
        async with asyncio.timeout(TIMEOUT_SECONDS):
            with pytest.raises(StoreUnavailable):
                await disconnect_in_transaction(link, database)
            async with database.connection() as connection:
                assert await connection.fetchval("select rules from versions") == 1
            await database.close()


async def test_closed_pool_is_unavailable(shared_dsn: str) -> None:
    database = await Database.connect(shared_dsn, name="t", size=1)
    await database.close()
    with pytest.raises(StoreUnavailable):
        await HealthStore(database).check_writable()


async def test_close_terminates_unreturned_connection(shared_dsn: str) -> None:
    database = await Database.connect(shared_dsn, name="t", size=1)

    async def hold_connection() -> None:
        async with database.connection() as connection:
            await database.close(timeout=0.1)
            await connection.fetchval("select 1")

    async with asyncio.timeout(TIMEOUT_SECONDS):
        with pytest.raises(StoreUnavailable):
            await hold_connection()


@pytest.mark.parametrize(
    "statement",
    [
        "select 1 / 0",
        "select 'x'::text::integer",
        "update versions set rules = 99999999999999999999",
        "update versions set rules = null",
        "insert into versions (rules, credentials, schemas) values (1, 1, 1)",
        "insert into tenants (id, name, partition) values ('acct_x', 'x', 99)",
    ],
)
async def test_invalid_data_is_rejected(harness: Harness, statement: str) -> None:
    with pytest.raises(WriteRejected):
        await harness.sql(statement)


async def test_unencodable_value_is_rejected(harness: Harness) -> None:
    with pytest.raises(WriteRejected):
        await harness.sql("select $1::integer", "a word")


@pytest.mark.parametrize(("statement", "value"), [("select $1::integer", "a word"), ("select $1::smallint", 10**6)])
async def test_invalid_value_is_distinguished_from_constraint_violation(
    harness: Harness, statement: str, value: object
) -> None:
    with pytest.raises(DataRejected):
        await harness.sql(statement, value)
    with pytest.raises(WriteRejected) as broken:
        await harness.sql("update versions set rules = null")
    assert type(broken.value) is WriteRejected


async def test_rejection_does_not_leak_row_contents(harness: Harness) -> None:
    with pytest.raises(WriteRejected) as rejected:
        await harness.sql("insert into tenants (id, name, partition) values ('acct_x', 'a private name', 99)")
    assert "private" not in str(rejected.value)


async def test_text_with_nul_is_rejected(harness: Harness) -> None:
    with pytest.raises(WriteRejected):
        await harness.sql("select $1::text", "nul \x00")


@pytest.mark.parametrize("statement", ["select * from nowhere", "selec", "select nothing_of_the_kind()"])
async def test_sql_bug_is_not_translated(harness: Harness, statement: str) -> None:
    with pytest.raises(asyncpg.PostgresSyntaxError if statement == "selec" else asyncpg.SyntaxOrAccessError):
        await harness.sql(statement)


async def test_driver_misuse_is_not_translated(harness: Harness) -> None:
    with pytest.raises(asyncpg.InterfaceError, match="expects 1 argument"):
        await harness.sql("select $1::integer")


async def test_unavailable_lock_raises_busy(harness: Harness) -> None:
    async with harness.database.transaction() as holder:
        await holder.execute("update versions set rules = rules + 1")
        with pytest.raises(StoreBusy):
            await harness.sql("select 1 from versions for update nowait")


async def test_deadlock_raises_busy_and_rolls_back(harness: Harness) -> None:
    first_locked, second_locked = asyncio.Event(), asyncio.Event()

    async def lock_both(one: int, other: int, mine: asyncio.Event, theirs: asyncio.Event) -> None:
        async with harness.database.transaction() as connection:
            await connection.execute("set local deadlock_timeout = '50ms'")
            take = "update journal_heads set next_number = next_number + 1 where partition = $1"
            await connection.execute(take, one)
            mine.set()
            await theirs.wait()
            await connection.execute(take, other)

    async with asyncio.timeout(TIMEOUT_SECONDS):
        results = await asyncio.gather(
            lock_both(1, 2, first_locked, second_locked),
            lock_both(2, 1, second_locked, first_locked),
            return_exceptions=True,
        )
    assert [type(each) for each in results if each is not None] == [StoreBusy]
    assert await harness.value("select sum(next_number) from journal_heads") == 16 + 2


@pytest.mark.parametrize(
    ("error", "expected"),
    [
        (asyncpg.TooManyConnectionsError("x"), TooManyConnections),
        (asyncpg.CannotConnectNowError("x"), StoreUnavailable),
        (asyncpg.AdminShutdownError("x"), StoreUnavailable),
        (asyncpg.DiskFullError("x"), DiskFull),
        (asyncpg.PostgresIOError("x"), StoreUnavailable),
        (asyncpg.ReadOnlySQLTransactionError("x"), CannotWrite),
        (asyncpg.InvalidPasswordError("x"), LoginRejected),
        (asyncpg.InvalidAuthorizationSpecificationError("x"), LoginRejected),
        (asyncpg.InvalidCatalogNameError("x"), NoSuchDatabase),
        (asyncpg.InsufficientPrivilegeError("x"), NotPermitted),
        (socket.gaierror(-2, "Name or service not known"), HostUnknown),
        (asyncpg.InvalidCachedStatementError("x"), StoreBusy),
        (asyncpg.IdleInTransactionSessionTimeoutError("x"), StoreUnavailable),
        (asyncpg.ConnectionDoesNotExistError("x"), StoreUnavailable),
        (ConnectionResetError(), StoreUnavailable),
        (TimeoutError(), StoreUnavailable),
        (asyncpg.SerializationError("x"), StoreBusy),
        (asyncpg.UniqueViolationError("x"), WriteRejected),
        (asyncpg.ProgramLimitExceededError("x"), DataRejected),
    ],
    ids=lambda each: each.__name__ if isinstance(each, type) else type(each).__name__,
)
def test_driver_error_maps_to_store_error(error: Exception, expected: type[Exception]) -> None:
    with pytest.raises(expected) as raised, translate_errors():
        raise error
    assert type(raised.value) is expected
    assert type(error).__name__ not in str(raised.value), "User-facing messages must not contain class names."
    assert "Errno" not in str(raised.value)
    assert raised.value.__cause__ is error


async def test_session_has_required_settings(harness: Harness) -> None:
    async with harness.database.connection() as connection:
        settings = {name: await connection.fetchval(f"show {name}") for name in ("jit", "timezone", "enable_seqscan")}
        assert settings == {"jit": "off", "timezone": "UTC", "enable_seqscan": "off"}
        assert await connection.fetchval("show synchronous_commit") == "local"
        assert await connection.fetchval("show idle_in_transaction_session_timeout") == "10s"


async def test_lazy_pool_disables_synchronous_commit(shared_dsn: str) -> None:
    database = await Database.connect(shared_dsn, name="lazy", size=1, commits=CommitMode.LAZY)
    async with database.connection() as connection:
        assert await connection.fetchval("show synchronous_commit") == "off"
    await database.close()
