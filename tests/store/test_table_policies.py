"""Every table is declared in `table_policies`, and each operation treats the tables as declared.

test_tenant_move.py checks the `move` column.
"""

from datetime import UTC, datetime

import pytest

from relay.domain.delivery.lifecycle import DeadReason, DeliveryTransition
from relay.domain.vendors.outcomes import Rejection
from relay.domain.vendors.rejections import KeptRequest, NewRejection
from relay.store.encryption.keys import register_keys
from relay.store.erasure.payloads import ErasureStore
from relay.store.maintenance.retention import Retention
from relay.store.sources.rejections import RejectionStore
from tests.store.encryption.vaults import OLD_VAULT, reencrypt
from tests.store.erasure.subjects import ADA, about
from tests.store.harness import TENANT, Harness, attempt, idempotency_key, new_id
from tests.store.maintenance.retention import run_retention
from tests.store.search.support import build_index
from tests.store.table_policies import changed_tables, declared
from tests.store.verification import redrive
from tests.support.database import tables_containing
from tests.support.partitions import backdate

VALUES = {
    "retention": {"event", "age", "latest", "unused"},
    "erasure": {"clear", "update"},
    "deletion": {"first", "event", "endpoint", "last", "custom", "keep"},
    "move": {"replace", "merge", "restart", "advance", "stay"},
    "reencryption": {"rewrite", "retire", "discard"},
}
COLUMNS = """select c.relname, array_agg(a.attname::text) from pg_class c join pg_attribute a on a.attrelid = c.oid
             where c.relkind in ('r', 'p') and not c.relispartition and c.relnamespace = 'public'::regnamespace
             group by c.relname"""


async def test_every_table_is_declared_once(harness):
    policies = await harness.sql("select * from table_policies()")
    assert sorted(each["name"] for each in policies) == sorted(name for name, _ in await harness.sql(COLUMNS))
    assert {operation: {each[operation] for each in policies} - {None} for operation in VALUES} == VALUES


async def test_declarations_fit_the_columns(harness):
    tables = dict(await harness.sql(COLUMNS))
    for policy in await harness.sql("select * from table_policies()"):
        columns = set(tables[policy["name"]])
        if columns & {"tenant", "organization", "endpoint_id", "receipt_id", "delivery_id"}:
            assert None not in (policy["deletion"], policy["move"]), policy
        if columns & {"receipt_id", "delivery_id"}:
            assert policy["retention"], policy
        if columns & {"ciphertext", "key_id"}:
            assert policy["reencryption"], policy


@pytest.fixture
async def receipt(harness):
    """The ID of an event with a subject that failed, was re-driven and was then delivered."""
    event = about(ADA, to=[await harness.add_endpoint()], key=idempotency_key("first"))
    await harness.append(event)
    await harness.record(attempt(await harness.claim_one(), DeliveryTransition.DEAD_LETTER, dead=DeadReason.EXHAUSTED))
    await redrive(harness, event.envelope.receipt_id)
    await harness.record(attempt(await harness.claim_one()))
    return event.envelope.receipt_id


async def test_retention_prunes_the_declared_tables_with_an_event(harness, receipt):
    (aged,) = await backdate(harness.database, [receipt], 100)
    await harness.sql("update event_subjects set receipt_id = $1", aged)
    tables = await declared(harness, "retention", "event")
    async with changed_tables(harness) as changed:
        await run_retention(Retention(harness.database))
    assert changed - await declared(harness, "deletion", None) == tables
    assert not [table for table in tables if await harness.count_rows(table)]


async def test_erasure_changes_only_the_declared_tables(harness, receipt):
    await harness.append(about(ADA, to=[await harness.add_endpoint()]))
    await harness.sql("update deliveries set last_error = 'secret' where receipt_id = $1", receipt)
    await harness.sql("update delivery_attempts set snippet = 'secret'")
    request = KeptRequest("", "/in/a", [], b"{}")
    rejection = NewRejection(new_id(), datetime.now(UTC), Rejection.SECRET_MISSING, ADA, request, b"", 0)
    await RejectionStore(harness.database, OLD_VAULT).keep(TENANT, new_id(), [rejection])
    await harness.sql(
        "insert into request_keys (tenant, key, fingerprint, status, answer, expires_at)"
        " select tenant, 'redrive', sha256(''), 202, convert_to(to_json(d)::text, 'UTF8'), now()"
        " from deliveries d where receipt_id = $1",
        receipt,
    )
    await build_index(harness, block_events=1)
    async with changed_tables(harness) as changed:
        await ErasureStore(harness.database).start(TENANT, new_id(), ADA)
    assert changed - await declared(harness, "erasure", "update") == await declared(harness, "erasure", "clear")
    assert await tables_containing(harness, "secret") <= {"schema_migrations", "schema_functions"}


async def test_deleting_an_event_empties_the_declared_tables(harness, receipt):
    await harness.sql("insert into payload_expiries select id, tenant from receipts")
    tables = await declared(harness, "deletion", "event")
    async with changed_tables(harness) as changed:
        await harness.sql("select delete_events($1)", [receipt])
    assert changed == tables | {"pruned_ranges"}
    assert not [table for table in tables if await harness.count_rows(table)]


async def test_reencryption_changes_the_declared_tables(database):
    await register_keys(database, OLD_VAULT)
    harness = Harness.for_database(database, vault=OLD_VAULT)
    await harness.sql("insert into oauth2_tokens values ($1, 1, 'token')", await harness.add_endpoint())
    async with changed_tables(harness) as changed:
        await reencrypt(database)
    assert changed == await declared(harness, "reencryption", "rewrite", "retire", "discard")
