"""The search for a source's types reads only the events that can change its result."""

from datetime import UTC, datetime, timedelta

import pytest

from benchmarks.seed import history
from relay.store.journal import samples
from tests.store.db.sessions import profiled_session
from tests.store.harness import TENANT

pytestmark = pytest.mark.own_database

SOURCE, TYPE = "anonymous", "invoice.paid"  # Those of `history.events`.
MANY = 500


@pytest.fixture
async def session(database_dsn):
    async with profiled_session(database_dsn) as session:
        yield session


async def publish(session, count, *, days_ago):
    async with session.harness.database.connection() as connection:
        await history.events(connection, history.days_ago(days_ago), count)


async def search(session, source=SOURCE, *, needs_all=True):
    """Return the types of the last week, and the blocks that the search read."""
    since = datetime.now(UTC) - timedelta(days=7)
    session.messages.clear()
    types, _ = await samples.Samples(session.harness.database).types_of_source(
        TENANT, [source], since, needs_all=needs_all
    )
    return types, session.blocks


async def test_any_type_is_found_in_the_latest_events(session):
    await publish(session, MANY, days_ago=1)
    all_types, all_blocks = await search(session)
    types, blocks = await search(session, needs_all=False)
    assert types == all_types == [TYPE]
    assert blocks < all_blocks / 2


async def test_a_quiet_source_reads_no_other_sources_events(session, monkeypatch):
    monkeypatch.setattr(samples, "_SOURCE_SAMPLE", (MANY, 100, MANY))
    await publish(session, MANY, days_ago=1)
    types, blocks = await search(session, "quiet")
    assert types == []
    assert blocks < MANY


async def test_the_search_for_rare_types_reads_no_older_events(session, monkeypatch):
    monkeypatch.setattr(samples, "_SOURCE_SAMPLE", (0, 100, MANY))
    await publish(session, MANY, days_ago=9)
    await publish(session, 1, days_ago=1)
    types, blocks = await search(session)
    assert types == [TYPE]
    assert blocks < MANY
