"""Find the transaction that holds back vacuum."""

from relay.domain.snapshots import OldSnapshot
from relay.store.db.calls import on
from relay.store.db.snapshots import SnapshotStore
from tests.support.snapshots import age_snapshots, old_snapshot


async def test_writer_is_blamed_instead_of_a_reader_that_it_made_old(database, monkeypatch):
    async with database.transaction() as reader, database.transaction() as writer:
        await reader.execute("set transaction isolation level repeatable read")
        for each in (reader, writer):
            await each.execute("set local idle_in_transaction_session_timeout = 0")
        pid = await writer.fetchval("select pg_backend_pid(), pg_current_xact_id()::text")
        await reader.execute("select 1")
        await age_snapshots(database, monkeypatch)
        assert (await SnapshotStore(database).slowing()).pid == pid


async def test_another_roles_session_is_found_although_its_age_is_hidden(database, monkeypatch):
    async with old_snapshot(database, monkeypatch) as pid, database.transaction() as observer:
        await observer.execute("set local role pg_read_all_settings")
        found = await on(observer).fetch_one("find_oldest_snapshot", into=OldSnapshot)
    assert (found.pid, found.application, found.age, found.slows_relay) == (pid, "psql", None, True)
