"""Creating an endpoint while other transactions run."""

import asyncio

import pytest

from relay.domain.auth.secret import Secret
from relay.domain.endpoints.config import EndpointConfig, EndpointState
from relay.store.db.database import Database
from relay.store.db.errors import LimitReached, NoSuchTenant, StoreUnavailable
from relay.store.endpoints.config import EndpointStore
from tests.store.harness import TENANT, new_id
from tests.support.installation import eventually

TABLES = ("endpoints", "endpoint_state", "secrets", "rule_changes")


async def create(store, name="a", **options):
    config = EndpointConfig(name=name, url="http://h/")
    return await store.create(TENANT, new_id(), config, secret_id=new_id(), secret=Secret("whsec_one"), **options)


async def row_counts(harness):
    return {await harness.count_rows(table) for table in TABLES}


async def test_concurrent_creations_keep_the_limit(harness):
    states = [EndpointState.ACTIVE, EndpointState.ACTIVE, EndpointState.PAUSED] * 5
    creations = [create(harness.endpoints, f"n{n}", state=state, default_limit=5) for n, state in enumerate(states)]
    results = await asyncio.gather(*creations, return_exceptions=True)
    assert [each.limit for each in results if isinstance(each, LimitReached)] == [5] * 10
    assert await row_counts(harness) == {5}


async def test_nothing_is_stored_for_a_tenant_that_is_removed_meanwhile(harness):
    async with harness.database.transaction() as removal:
        await removal.execute("update tenants set removed_at = now()")
        creation = asyncio.create_task(create(harness.endpoints))
        await harness.until_blocked(creation)
    with pytest.raises(NoSuchTenant):
        await creation
    assert await row_counts(harness) == {0}


async def test_creation_that_timed_out_does_not_commit_later(harness, database_dsn):
    """The wait for a connection uses most of the caller's time, so the statement's own timeout comes later."""
    database = await Database.connect(database_dsn, name="late", size=1, timeout=2.0)
    try:
        async with harness.database.transaction() as other:
            await other.execute("select from versions for update")
            async with database.dedicated_connection():
                creation = asyncio.create_task(create(EndpointStore(database, harness.vault)))
                await asyncio.sleep(1.5)
            await harness.until_blocked(creation)
            await asyncio.sleep(0.6)
            with pytest.raises(StoreUnavailable):
                await creation
    finally:
        await database.close()

    async def has_ended():
        return not await harness.sql("select from pg_stat_activity where application_name = 'late'")

    await eventually(has_ended, 30.0, "the abandoned session ends")
    assert await row_counts(harness) == {0}
