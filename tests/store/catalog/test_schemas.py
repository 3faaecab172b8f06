"""The schema catalog: schemas are immutable, scoped to a tenant, and versioned."""

import asyncio

import pytest

from relay.domain.schemas.name import SchemaName
from relay.store.catalog.event_types import EventTypeStore
from relay.store.catalog.schemas import SchemaStore
from relay.store.journal.append import StaleSnapshot
from tests.store.harness import SOURCE, TENANT, Harness, event
from tests.support.credentials import set_strict_schemas

FIRST = SchemaName("", 0)
PAID = SchemaName("invoice.paid", 1)


@pytest.fixture
def schemas(harness: Harness) -> SchemaStore:
    return SchemaStore(harness.database)


async def test_schema_is_immutable(schemas: SchemaStore) -> None:
    put = await schemas.put(TENANT, PAID, b'{ "a": "\xc3\xa9\\u0000" }')
    assert put.is_new
    again = await schemas.put(TENANT, PAID, b"false")
    assert (again.is_new, again.stored) == (False, put.stored)
    assert await schemas.read(TENANT, PAID) == put.stored
    assert await schemas.read(TENANT, SchemaName("invoice.paid", 2)) is None


async def test_concurrent_puts_agree_on_stored_schema(schemas: SchemaStore) -> None:
    puts = await asyncio.gather(*(schemas.put(TENANT, PAID, b"%d" % number) for number in range(4)))
    assert [put.is_new for put in puts].count(True) == 1
    assert len({put.stored for put in puts}) == 1


async def test_only_effective_changes_make_snapshots_stale(harness: Harness, schemas: SchemaStore) -> None:
    before = await harness.versions()
    await schemas.put(TENANT, PAID, b"true")
    with pytest.raises(StaleSnapshot):
        await harness.journal.append(before, [event()])
    versions = [await harness.versions()]
    await schemas.put(TENANT, PAID, b"true")
    await set_strict_schemas(harness.database, TENANT, strict=False)
    versions.append(await harness.versions())
    await set_strict_schemas(harness.database, TENANT, strict=True)
    versions.append(await harness.versions())
    assert [each.schemas for each in versions] == [before.schemas + 1, before.schemas + 1, before.schemas + 2]


async def test_catalog_lists_types_and_versions_in_order(harness: Harness, schemas: SchemaStore) -> None:
    await harness.sql("insert into tenants (id, name, partition) values ('acct_other', 'other', 1)")
    for tenant, name in ((TENANT, "b/10"), (TENANT, "b/9"), ("acct_other", "b/1"), (TENANT, "a.x/1")):
        event_type, _, number = name.rpartition("/")
        await schemas.put(tenant, SchemaName(event_type, int(number)), b"true")
    await set_strict_schemas(harness.database, "acct_other", strict=True)
    catalog = await schemas.catalog()
    assert catalog.version == (await harness.versions()).schemas
    assert catalog.numbers == {(TENANT, "b"): (9, 10), ("acct_other", "b"): (1,), (TENANT, "a.x"): (1,)}
    assert set(catalog.strict) == {"acct_other"}
    listed = await schemas.page(TENANT, after=FIRST, limit=10)
    assert [str(each.name) for each in listed] == ["a.x/v1", "b/v9", "b/v10"]
    assert await schemas.page("acct_other", after=FIRST, event_type="a.x", limit=10) == []
    types = await EventTypeStore(harness.database).page(TENANT, after="a.x", limit=10)
    assert [(each.type, each.numbers) for each in types] == [("b", (9, 10))]


async def test_check_before_rejecting_finds_keys_not_about_to_expire(harness: Harness, schemas: SchemaStore) -> None:
    version = (await harness.versions()).schemas
    await harness.sql(
        "insert into idempotency_keys (tenant, source, key, fingerprint, receipt_id, journal_day, answer_head,"
        " answer_tail, expires_at) select $1, $2, k, '', gen_random_uuid(), current_date, '', '', now() + age"
        " from (values ('old', interval '30 seconds'), ('new', interval '1 hour')) as v (k, age)",
        TENANT,
        SOURCE,
    )
    results = [await schemas.check_before_rejecting(TENANT, SOURCE, key) for key in ("new", "old", "other", None)]
    assert results == [(version, True), (version, False), (version, False), (version, False)]
    assert await schemas.check_before_rejecting(TENANT, "another", "new") == (version, False)
