"""An append is atomic, gapless and byte-exact, and rejects stale snapshots."""

import asyncio
import os
from dataclasses import replace
from typing import Any
from uuid import UUID

import pytest

from relay.domain import ids
from relay.domain.delivery.lifecycle import DeadReason, DeliveryStatus
from relay.domain.endpoints.config import EndpointConfig
from relay.store.db.database import Database
from relay.store.db.errors import WriteRejected
from relay.store.journal.append import AppendResult, Journal, StaleSnapshot, Versions
from tests.store.harness import KEY_RETENTION_SECONDS, SOURCE, TENANT, Harness, event, idempotency_key, new_id

OTHER = "acct_other"
WRITTEN_TABLES = ("journal", "receipts", "deliveries", "idempotency_keys")


async def row_counts(world: Harness, *tables: str) -> list[int]:
    return [await world.count_rows(table) for table in tables]


async def test_append_writes_journal_receipt_and_deliveries(harness: Harness) -> None:
    first, second = await harness.add_endpoints(2)
    added = event(to=(first, second), payload=b'{"n":1}')
    (appended,) = await harness.append(added)
    receipt = await harness.receipts.get(TENANT, added.envelope.receipt_id)
    assert receipt is not None
    assert appended.result is AppendResult.APPENDED
    assert appended.position == receipt.position
    assert (receipt.expected, receipt.acked, receipt.outcome, receipt.reason) == (2, 0, None, None)
    assert [each.endpoint_id for each in receipt.deliveries] == [first, second]
    assert {each.status for each in receipt.deliveries} == {DeliveryStatus.PENDING}


async def test_envelope_round_trips(harness: Harness) -> None:
    added = event(payload=b"{}")
    envelope = added.envelope._replace(
        schema="invoice.paid/v3",
        content_type="application/cloudevents+json; charset=utf-8",
        forwarded=(("traceparent", "00-ab-cd-01"), ("ce-é", 'quote " and \\')),
        hops=3,
        checked_us=11,
        assigned_us=12,
    )
    await harness.append(replace(added, envelope=envelope))
    receipt = await harness.receipts.get(TENANT, envelope.receipt_id)
    assert receipt is not None
    assert (receipt.schema, receipt.content_type) == (envelope.schema, envelope.content_type)
    assert (receipt.received_at, receipt.checked_us, receipt.assigned_us) == (envelope.received_at, 11, 12)
    assert (receipt.event_id, receipt.type, receipt.source) == (envelope.event_id, envelope.type, SOURCE)


@pytest.mark.parametrize("size", [2, 5 * 1024 * 1024], ids=["small", "large"])
@pytest.mark.parametrize("is_batch", [False, True])
async def test_schema_pins_stay_with_their_events(harness, size, is_batch):
    endpoint, events = await harness.add_endpoint(), []
    await harness.append(repeated := event(key=idempotency_key("K")))
    for schema, is_pinned, payload_size in (("a/v1", False, 2), ("a/v1", True, size), (None, False, 2)):
        added = event(to=[endpoint], payload=bytes(payload_size))
        events.append(replace(added, envelope=added.envelope._replace(schema=schema, is_schema_pinned=is_pinned)))

    for group in [[event(key=repeated.key), *events]] if is_batch else [[added] for added in events]:
        await harness.append(*group)

    stored = dict(await harness.sql("select receipt_id, is_schema_pinned from journal"))
    assert [stored[added.envelope.receipt_id] for added in events] == [False, True, None]


@pytest.mark.parametrize(
    "payload",
    [b"", b"\x00", b"a\x00b\\000\\x00", bytes(range(256)) * 17, b'{"n":1e400,"n":1,"\\u0000":"\xf0\x9f\x92\xa9"}'],
    ids=["empty", "one NUL", "escapes", "every byte", "odd JSON"],
)
async def test_payload_round_trips_byte_for_byte(harness: Harness, payload: bytes) -> None:
    added = event(payload=payload)
    await harness.append(added)
    stored = await harness.receipts.payload(TENANT, added.envelope.receipt_id)
    assert stored is not None
    assert stored.body == payload


async def test_megabyte_payload_round_trips(harness: Harness) -> None:
    added = event(payload=os.urandom(1 << 20))
    await harness.append(added)
    stored = await harness.receipts.payload(TENANT, added.envelope.receipt_id)
    assert stored is not None
    assert stored.body == added.envelope.payload


async def test_group_gets_consecutive_numbers(harness: Harness) -> None:
    appended = await harness.append(*(event() for _ in range(50)))
    assert [each.position.number for each in appended if each.position] == list(range(1, 51))


async def test_events_are_numbered_per_partition(harness: Harness) -> None:
    await harness.add_tenant("acct_other", 11)
    group = [event(), event(tenant="acct_other", partition=11), event(), event(tenant="acct_other", partition=11)]
    appended = await harness.append(*group)
    assert [str(each.position) for each in appended] == ["p06:1", "p11:1", "p06:2", "p11:2"]


async def test_unrouted_event_is_dead_letter_with_open_receipt(harness: Harness) -> None:
    added = event()
    await harness.append(added)
    receipt = await harness.receipts.get(TENANT, added.envelope.receipt_id)
    assert receipt is not None
    assert (receipt.reason, receipt.expected, receipt.outcome) == (DeadReason.NO_ROUTE, 0, None)
    assert receipt.deliveries == ()


async def test_event_fans_out_to_five_thousand_endpoints(harness: Harness) -> None:
    """The event and its fan-out are written in one transaction, whatever the size."""
    added = event(to=[new_id() for _ in range(5_000)])
    await harness.append(added)
    first, last = ids.delivery_range(added.envelope.receipt_id)
    in_range = "select count(distinct endpoint_id) from deliveries where id between $1 and $2"
    assert await harness.value(in_range, first, last) == 5_000
    assert await harness.value("select expected from receipts") == 5_000


async def test_group_may_mix_fan_out_sizes(harness: Harness) -> None:
    endpoints = [new_id() for _ in range(40)]
    group = [event(to=endpoints[:size]) for size in (0, 1, 40, 0, 3)]
    await harness.append(*group)
    rows = await harness.sql(
        "select r.id, r.expected, (select count(*) from deliveries d where d.receipt_id = r.id) from receipts r"
    )
    assert {row[0]: (row[1], row[2]) for row in rows} == {
        each.envelope.receipt_id: (len(each.fan_out), len(each.fan_out)) for each in group
    }


async def test_empty_group_appends_nothing(harness: Harness) -> None:
    assert await harness.append() == []


def broken_payload_hash(added: Any) -> Any:  # These helpers deliberately violate the types.
    return replace(added, envelope=added.envelope._replace(payload_sha256=None))


def broken_text(added: Any) -> Any:
    return replace(added, envelope=added.envelope._replace(type="nul\x00inside"))


def broken_partition(added: Any) -> Any:
    return replace(added, partition=40_000)


@pytest.mark.parametrize("corrupt", [broken_payload_hash, broken_text, broken_partition])
async def test_one_invalid_event_rolls_back_group(harness: Harness, corrupt: Any) -> None:
    endpoints = await harness.add_endpoints(2)
    group = [event(to=endpoints, key=idempotency_key(f"key-{index}")) for index in range(9)]
    group[4] = corrupt(group[4])
    with pytest.raises(WriteRejected):
        await harness.append(*group)
    assert await row_counts(harness, *WRITTEN_TABLES) == [0, 0, 0, 0]
    assert await harness.value("select max(next_number) from journal_heads") == 1


async def test_duplicate_receipt_id_rejects_group(harness: Harness) -> None:
    first = event()
    await harness.append(first)
    with pytest.raises(WriteRejected):
        await harness.append(event(), event(receipt=first.envelope.receipt_id), event())
    assert await row_counts(harness, "journal", "receipts") == [1, 1]
    (appended,) = await harness.append(event())
    assert str(appended.position) == "p06:2"


@pytest.mark.parametrize("counter", ["rules", "credentials", "schemas"])
async def test_stale_snapshot_is_rejected_and_writes_nothing(harness: Harness, counter: str) -> None:
    (endpoint,) = await harness.add_endpoints(1)
    versions = await harness.versions()
    await harness.sql(f"update versions set {counter} = {counter} + 1")  # noqa: S608 - one of the three names above
    with pytest.raises(StaleSnapshot):
        await harness.journal.append(versions, [event(to=(endpoint,), key=idempotency_key("k")), event()])
    assert await row_counts(harness, *WRITTEN_TABLES) == [0, 0, 0, 0]


async def test_single_event_with_stale_snapshot_is_rejected(harness: Harness) -> None:
    with pytest.raises(StaleSnapshot):
        await harness.journal.append(Versions(0, 1, 1), [event()])


@pytest.mark.parametrize("change", ["create", "update", "remove"])
async def test_endpoint_change_makes_snapshots_stale(harness: Harness, change: str) -> None:
    (endpoint,) = await harness.add_endpoints(1)
    known = await harness.endpoints.snapshot()
    if change == "create":
        await harness.add_endpoint()
    elif change == "update":
        await harness.endpoints.update(TENANT, endpoint, lambda config: replace(config, event_types=("invoice.*",)))
    else:
        assert await harness.endpoints.remove(TENANT, endpoint)
    with pytest.raises(StaleSnapshot):
        await harness.journal.append(known.versions, [event(), event(tenant=OTHER)], rules_mark=known.mark)


async def snapshot_before_other_tenants_change(harness: Harness):
    await harness.sql("insert into tenants (id, name, partition) values ($1, 'Other', 1)", OTHER)
    (endpoint,) = await harness.add_endpoints(1)
    known = await harness.endpoints.snapshot()
    await harness.add_endpoint(tenant=OTHER)
    await harness.add_endpoint(tenant=OTHER)
    return known, endpoint


async def test_append_ignores_other_tenants_endpoints_and_records_the_current_version(harness: Harness) -> None:
    known, endpoint = await snapshot_before_other_tenants_change(harness)
    (appended,) = await harness.journal.append(known.versions, [event(to=(endpoint,))], rules_mark=known.mark)
    assert (appended.result, appended.has_newer_rules) == (AppendResult.APPENDED, True)
    assert await harness.value("select rules_version from receipts") == known.versions.rules + 2
    assert not (await harness.append(event()))[0].has_newer_rules


@pytest.mark.parametrize(
    "change",
    [
        pytest.param("update versions set rules = rules + 1", id="gap in the log"),
        pytest.param("select bump_rules(gen_random_uuid())", id="purged endpoint"),
        pytest.param("update rule_changes set mark = gen_random_uuid()", id="version reused after a failover"),
    ],
)
async def test_change_that_may_affect_any_tenant_makes_snapshots_stale(harness: Harness, change: str) -> None:
    known, endpoint = await snapshot_before_other_tenants_change(harness)
    await harness.sql(change)
    with pytest.raises(StaleSnapshot):
        await harness.journal.append(known.versions, [event(to=(endpoint,))], rules_mark=known.mark)


async def test_append_uses_rules_committed_before_it_started(harness: Harness) -> None:
    """Endpoints are created during appends. Each append must include every endpoint that existed when it started."""
    missed: list[UUID] = []
    created: list[UUID] = []
    done = asyncio.Event()

    async def create_endpoints() -> None:
        for _ in range(30):
            created.append(await harness.add_endpoint())
        done.set()

    async def post() -> None:
        snapshot = await harness.endpoints.snapshot()
        while not done.is_set():
            known = set(created)
            while True:
                endpoints = tuple(rule.endpoint_id for rule in snapshot.rules.route(TENANT, "invoice.paid"))
                try:
                    await harness.journal.append(snapshot.versions, [event(to=endpoints)])
                    break
                except StaleSnapshot:
                    snapshot = await harness.endpoints.snapshot()
            missed.extend(known - set(endpoints))

    async with asyncio.timeout(60):
        await asyncio.gather(create_endpoints(), post(), post())
    assert missed == []


async def append_groups(dsn: str, tenants: dict[str, int], groups: int) -> None:
    """Append groups that mix all tenants, using a separate pool."""
    database = await Database.connect(dsn, name="appender", size=2)
    try:
        journal = Journal(database, key_retention_seconds=KEY_RETENTION_SECONDS)
        for _ in range(groups):
            group = [
                event(to=(new_id(),), tenant=tenant, partition=partition)
                for tenant, partition in sorted(tenants.items(), key=lambda _: os.urandom(2))
                for _ in range(3)
            ]
            await journal.append(Versions(1, 1, 1), group)
    finally:
        await database.close()


@pytest.mark.own_database
async def test_concurrent_appends_leave_no_gaps_or_duplicates(harness: Harness, database_dsn: str) -> None:
    tenants = {TENANT: 6, "acct_b": 0, "acct_c": 15, "acct_d": 6}
    for tenant, partition in tenants.items():
        if tenant != TENANT:
            await harness.add_tenant(tenant, partition)
    async with asyncio.timeout(60):
        await asyncio.gather(*(append_groups(database_dsn, tenants, 12) for _ in range(6)))
    ranges = await harness.sql(
        "select partition, min(number), max(number), count(distinct number) from journal group by partition order by 1"
    )
    assert [tuple(row) for row in ranges] == [(0, 1, 216, 216), (6, 1, 432, 432), (15, 1, 216, 216)]
    heads = await harness.sql("select partition, next_number from journal_heads where next_number > 1 order by 1")
    assert [tuple(row) for row in heads] == [(0, 217), (6, 433), (15, 217)]


async def test_rolled_back_append_leaves_no_gap(harness: Harness) -> None:
    """Unlike a sequence, the journal head is updated in the same transaction."""
    await harness.append(event())
    with pytest.raises(WriteRejected):
        await harness.append(event(), broken_payload_hash(event()))
    (appended,) = await harness.append(event())
    assert str(appended.position) == "p06:2"


async def test_numbers_follow_commit_order(harness: Harness) -> None:
    """A reader that sees a number also sees every smaller number in that partition."""
    seen_with_gaps: list[tuple[int, int]] = []
    done = asyncio.Event()

    async def poll() -> None:
        while not done.is_set():
            count, highest = (await harness.sql("select count(*), coalesce(max(number), 0) from journal"))[0]
            if count != highest:
                seen_with_gaps.append((count, highest))

    async def append() -> None:
        versions = await harness.versions()
        for _ in range(25):
            await harness.journal.append(versions, [event() for _ in range(4)])

    async def append_all() -> None:
        await asyncio.gather(*(append() for _ in range(4)))
        done.set()

    async with asyncio.timeout(60):
        await asyncio.gather(append_all(), poll())
    assert seen_with_gaps == []
    assert await harness.value("select count(*) from journal") == 400


async def test_event_without_day_partition_goes_to_default_partition(harness: Harness) -> None:
    long_ago = event(receipt=new_id(unix_ms=1_000_000_000_000), payload=b"old")
    await harness.append(long_ago)
    assert await harness.value("select count(*) from journal_default") == 1
    stored = await harness.receipts.payload(TENANT, long_ago.envelope.receipt_id)
    assert stored is not None
    assert stored.body == b"old"


async def test_append_accepts_delivery_to_removed_endpoint(harness: Harness) -> None:
    """An endpoint removed between routing and append still gets a delivery. The queue dead-letters it later."""
    endpoint = await harness.add_endpoint(EndpointConfig(name="gone", url="http://127.0.0.1/"))
    await harness.endpoints.remove(TENANT, endpoint)
    await harness.append(event(to=(endpoint,)))
    assert await harness.statuses() == {"pending": 1}


@pytest.mark.parametrize(("is_unwanted", "outcome"), [(True, "no_subscribers"), (False, None)])
async def test_event_without_deliveries_is_revived_as_it_was(harness, is_unwanted, outcome):
    first, again = (replace(event(key=idempotency_key("K")), is_unwanted=is_unwanted) for _ in range(2))
    receipt = first.envelope.receipt_id
    (appended,) = await harness.append(first)
    position = {"lsn_before": appended.lsn_before, "timeline": appended.timeline}

    voided = await harness.journal.void([receipt], **position, standbys=1, names=["r2"], standby_setting=None)
    (revived,) = await harness.append(again)

    assert (voided, revived.result) == ({receipt: "void"}, AppendResult.REVIVED)
    (row,) = await harness.sql("select outcome::text, unrouted_at is null from receipts")
    assert tuple(row) == (outcome, is_unwanted)


@pytest.mark.slow
@pytest.mark.parametrize("pooled", [False, True])
async def test_large_event_outlasts_the_pools_timeout(harness: Harness, database_dsn: str, pooled: bool) -> None:
    added = event(to=await harness.add_endpoints(1), payload=bytes(25 * 1024 * 1024))
    versions = await harness.versions()
    database = await Database.connect(database_dsn, name="appends", size=1, timeout=4, pooled=pooled)
    try:
        async with harness.database.transaction() as blocker:
            await blocker.execute("lock table receipts")
            appending = asyncio.create_task(Journal(database, key_retention_seconds=60).append(versions, [added]))
            await blocker.execute("select pg_sleep(5)")
        assert [each.result for each in await appending] == [AppendResult.APPENDED]
        async with database.connection() as connection:
            assert await connection.fetchval("show statement_timeout") == "4s"
    finally:
        await database.close()
