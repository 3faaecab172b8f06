"""The outbox and inbox under SQLAlchemy, SQLModel and Alembic. The last test repeats the others on SQLAlchemy 2.0."""

import asyncio
import os
import subprocess
import sys
import textwrap

import asyncpg
import psycopg
import pydantic
import pytest
import sqlalchemy as sa
import sqlmodel
from alembic.autogenerate import compare_metadata, produce_migrations, render_python_code
from alembic.migration import MigrationContext
from alembic.operations import Operations
from sqlalchemy import orm
from sqlalchemy.ext.asyncio import AsyncSession, async_scoped_session, async_sessionmaker, create_async_engine
from sqlmodel.ext.asyncio.session import AsyncSession as ModelSession

from relay_client import inbox, outbox
from relay_client.sqlalchemy import inbox_table, outbox_table
from relay_client.testing import read_outbox
from tests.support.installation import eventually
from tests.support.outbox import count_rows, drop_tables, released_tables
from tests.support.releases import ROOT
from tests.support.tools import downloaded


class Base(orm.DeclarativeBase):
    pass


class Order(Base):
    __tablename__ = "orders"
    id: orm.Mapped[int] = orm.mapped_column(primary_key=True)
    status: orm.Mapped[str]


class OrderModel(sqlmodel.SQLModel, table=True):
    __tablename__ = "orders"
    id: int | None = sqlmodel.Field(default=None, primary_key=True)
    status: str = "new"


class Cart(pydantic.BaseModel):
    orders: list[OrderModel]


@pytest.fixture(scope="module")
def shared_dsn(database_server):
    """A database without Relay's tables, which Alembic would inspect."""
    with database_server.sync_copy_of("template0") as dsn:
        yield dsn


@pytest.fixture
def db(shared_dsn):
    with released_tables(shared_dsn) as connection:
        connection.execute("truncate relay_outbox; drop table if exists orders")
        connection.execute("create table orders (id serial primary key, status varchar not null)")
        connection.execute("insert into orders (status) values ('new')")
        yield connection


@pytest.fixture
def engine(db, shared_dsn):
    return sa.create_engine("postgresql+psycopg://", creator=lambda: psycopg.connect(shared_dsn), poolclass=sa.NullPool)


@pytest.fixture(params=["asyncpg", "psycopg", "aiosqlite"])
async def async_engine(request, db, shared_dsn, tmp_path):
    if request.param == "aiosqlite":
        engine = create_async_engine(f"sqlite+aiosqlite:///{tmp_path}/app.db")
    else:
        connect = asyncpg.connect if request.param == "asyncpg" else psycopg.AsyncConnection.connect
        engine = create_async_engine(f"postgresql+{request.param}://", async_creator=lambda: connect(shared_dsn))
    async with engine.begin() as connection:
        await connection.run_sync(metadata().create_all)
    yield engine
    await engine.dispose()


def metadata():
    result = sa.MetaData(naming_convention={"ix": "ix_%(constraint_name)s", "pk": "pk_%(table_name)s"})
    assert outbox_table(result) is outbox_table(result)
    inbox_table(result)
    Order.__table__.to_metadata(result)
    return result


def alembic(connection):
    # On SQLite, Alembic reports every identity column as a changed default.
    options = {"compare_server_default": connection.dialect.name != "sqlite"}
    return MigrationContext.configure(connection, opts=options)


@pytest.mark.parametrize("autoflush", [True, False])
async def test_overlapping_transactions_keep_their_order(db, engine, autoflush):
    def change(session, status):
        session.get(Order, 1).status = status
        outbox.enqueue(session, status, {}, ordering_key="order-1")

    def cancel():
        with orm.Session(engine, autoflush=autoflush) as session, session.begin():
            change(session, "cancelled")

    async def is_done_or_waiting():
        waiting = "select from pg_stat_activity where datname = current_database() and wait_event_type = 'Lock'"
        return second.done() or db.execute(waiting).rowcount

    with orm.Session(engine, autoflush=autoflush) as first, first.begin():
        change(first, "paid")
        second = asyncio.create_task(asyncio.to_thread(cancel))
        await eventually(is_done_or_waiting, 60, "the second transaction has run as far as it can")
    await second

    assert db.execute("select type from relay_outbox order by id").fetchall() == [("paid",), ("cancelled",)]
    assert db.execute("select status from orders").fetchall() == [("cancelled",)]


@pytest.mark.parametrize("hook", ["before_flush", "after_flush", "before_commit"])
def test_a_session_listener_can_enqueue(db, engine, hook):
    with orm.Session(engine) as session, session.begin():
        sa.event.listen(session, hook, lambda *_: outbox.enqueue(session, "a", {}, ordering_key="k"))
        session.get(Order, 1).status = "paid"
    assert count_rows(db) == 1


@pytest.mark.parametrize("ordering_key", [None, "k"])
@pytest.mark.parametrize("container", [dict, Cart])
def test_a_new_row_is_sent_with_its_id(engine, ordering_key, container):
    with orm.Session(engine, autoflush=False) as session:
        session.add(order := OrderModel())
        outbox.enqueue(session, "a", container(orders=[order]), ordering_key=ordering_key)
        assert [each.json() for each in read_outbox(session)] == [{"orders": [{"id": 2, "status": "new"}]}]


async def test_an_async_session_completes_new_and_expired_rows(async_engine):
    async with AsyncSession(async_engine) as session:
        session.add(order := OrderModel())
        await outbox.enqueue(session, "a", order)
        await session.commit()
        await outbox.enqueue(session, "a", order)
        assert [each.json() for each in await read_outbox(session)] == [{"id": order.id, "status": "new"}] * 2


def test_a_listener_can_enqueue_a_new_row_only_after_the_flush(engine):
    with orm.Session(engine) as session:
        session.add(order := OrderModel())
        for hook in ("before_flush", "after_flush"):
            sa.event.listen(session, hook, lambda *_: outbox.enqueue(session, "a", order), once=True)
        with pytest.raises(ValueError, match="OrderModel"):
            session.flush()
        session.flush()
        assert [each.json()["id"] for each in read_outbox(session)] == [2]


def test_binds_must_name_one_database(db, engine):
    with orm.Session(binds={Base: engine}) as session, session.begin():
        outbox.enqueue(session, "a", {})
        assert count_rows(db) == 0
    with orm.Session(binds={Base: engine, Order: sa.create_engine("sqlite://")}) as session, pytest.raises(TypeError):
        outbox.enqueue(session, "a", {})
    assert count_rows(db) == 1


async def test_async_and_sqlmodel_sessions(async_engine):
    scoped = async_scoped_session(async_sessionmaker(async_engine), asyncio.current_task)
    for number, session in enumerate([AsyncSession(async_engine), ModelSession(async_engine), scoped]):
        for end in (session.rollback, session.commit):
            assert [await inbox.claim(session, str(number)) for _ in range(2)] == [True, False]
            await outbox.enqueue(session, "a", number, ordering_key="k")
            await end()
    async with async_engine.connect() as connection:
        assert sorted(await connection.scalars(sa.select(outbox_table(metadata()).c.payload))) == [b"0", b"1", b"2"]


async def test_a_claim_raises_under_autocommit(engine, async_engine):
    autocommit = engine.execution_options(isolation_level="AUTOCOMMIT")
    with orm.Session(autocommit) as session, pytest.raises(RuntimeError, match="transaction"):
        inbox.claim(session, "a")
    async with async_engine.execution_options(isolation_level="AUTOCOMMIT").begin() as connection:
        with pytest.raises(RuntimeError, match="transaction"):
            await inbox.claim(connection, "b")


def test_alembic_adopts_released_tables(engine):
    with engine.connect() as connection:
        assert compare_metadata(alembic(connection), metadata()) == []


@pytest.mark.parametrize("dialect", ["postgresql", "sqlite"])
def test_alembic_creates_tables_and_then_proposes_no_change(db, engine, dialect):
    drop_tables(db)
    target = engine if dialect == "postgresql" else sa.create_engine("sqlite://", poolclass=sa.NullPool)
    with target.begin() as connection:
        context = alembic(connection)
        script = render_python_code(produce_migrations(context, metadata()).upgrade_ops, migration_context=context)
        exec(textwrap.dedent("    " + script), {"sa": sa, "op": Operations(context)})  # noqa: S102 - the migration
        outbox.enqueue(connection, "a", {})
        assert inbox.claim(connection, "a")
        assert compare_metadata(alembic(connection), metadata()) == []


@pytest.mark.slow
def test_version_2_0():
    # With an inherited --basetemp, the inner run would clean up the outer one.
    environment = os.environ | {"PYTHONPATH": str(downloaded("sqlalchemy")), "PYTEST_ADDOPTS": ""}
    for arguments in (
        ["-c", "import sqlalchemy; assert sqlalchemy.__version__.startswith('2.0.')"],
        ["-m", "pytest", __file__, "-m", "not slow", "-p", "no:cacheprovider"],
    ):
        subprocess.run([sys.executable, *arguments], cwd=ROOT, env=environment, timeout=600, check=True)
