"""Corrupt a healthy database in each possible way, and check that verification reports exactly that violation."""

import os
from collections.abc import AsyncIterator
from dataclasses import dataclass
from datetime import date
from uuid import UUID

import pytest
import pytest_asyncio

from relay.domain.events.verification import VerificationReport, ViolationKind
from relay.store.db.calls import Connection
from relay.store.db.database import Database
from relay.store.journal.verify import JournalVerifier, RecordScan
from tests.store.harness import Harness, event, new_id, single_connection
from tests.store.verification import (
    DAY_MS,
    OTHER,
    OTHER_PARTITION,
    ReceiptsByState,
    populate_all_states,
    run_verification,
    run_verifier,
    violation_kinds,
)
from tests.support.consistency import assert_consistent
from tests.support.database import TEMPLATE, Server

K = ViolationKind


@dataclass(frozen=True, slots=True)
class Corruption:
    """SQL that corrupts the database, and the violations that it should cause. `state` selects the receipt passed as
    $1.
    """

    name: str
    sql: str
    kinds: set[ViolationKind]
    unaccounted: int = 0
    state: str | None = None


SIBLING_ID = "overlay(id::text placing '{}' from 36)::uuid"
"""An id in the same receipt's key range."""

COPY = (
    "insert into deliveries (id, receipt_id, endpoint_id, tenant, journal_day, due_at)"
    " select {id}, {receipt}, endpoint_id, tenant, journal_day, now() from deliveries where receipt_id = $1 limit 1"
)

CORRUPTIONS = [
    # Positions.
    Corruption("a position is missing", "select remove(4)", {K.MISSING_POSITION}),
    Corruption("the last position is missing", "select remove(13)", {K.MISSING_POSITION}),
    Corruption("the first position is missing", "select remove(1)", {K.MISSING_POSITION}),
    Corruption(
        "head is behind", "update journal_heads set next_number = next_number - 1 where partition = 6",
        {K.STRAY_POSITION},
    ),
    Corruption(
        "a head is ahead", "update journal_heads set next_number = next_number + 1 where partition = 6",
        {K.MISSING_POSITION},
    ),
    Corruption("head is missing", "delete from journal_heads where partition = 9", {K.STRAY_POSITION}),
    Corruption(
        "a number is below 1", "update journal set number = 0 where partition = 6 and number = 1",
        {K.STRAY_POSITION, K.MISSING_POSITION},
    ),
    Corruption(
        "partition does not exist", "update journal set partition = 16 where partition = 9 and number = 3",
        {K.STRAY_POSITION, K.MISSING_POSITION},
    ),
    Corruption(
        "duplicate position",
        "with cut as (update journal_heads set next_number = 3 where partition = 9)"
        " update journal set number = 2 where partition = 9 and number = 3",
        {K.DUPLICATE_POSITION},
    ),
    Corruption(
        "pruned position still exists",
        "insert into pruned_ranges (day, partition, first, last) values ('2020-02-02', 6, 3, 4)",
        {K.PRUNED_POSITION},
    ),
    # Events.
    Corruption(
        "payload byte changed",
        "update journal set payload = set_byte(payload, 3, get_byte(payload, 3) # 1) where receipt_id = $1",
        {K.HASH_MISMATCH}, state="dead",
    ),
    Corruption(
        "hash changed", "update journal set payload_sha256 = sha256('') where receipt_id = $1",
        {K.HASH_MISMATCH}, state="waiting",
    ),
    Corruption(
        "event is missing but dependent rows remain", "delete from journal where receipt_id = $1",
        {K.MISSING_POSITION, K.RECEIPT_WITHOUT_EVENT, K.KEY_WITHOUT_EVENT}, 2, state="waiting",
    ),
    Corruption(
        "event is in the wrong day", "update journal set day = day - 1 where receipt_id = $1",
        {K.WRONG_DAY, K.RECEIPT_WITHOUT_EVENT, K.KEY_WITHOUT_EVENT}, 2, state="waiting",
    ),
    # Receipts.
    Corruption("receipt is missing", "delete from receipts where id = $1", {K.EVENT_WITHOUT_RECEIPT}, 2, state="dead"),
    Corruption(
        "receipt of an unrouted event is missing", "delete from receipts where id = $1",
        {K.EVENT_WITHOUT_RECEIPT}, 1, state="unrouted",
    ),
    Corruption(
        "receipt without event",
        "insert into receipts (id, tenant, journal_day, event_id, type, rules_version, expected)"
        " select overlay(id::text placing 'ffff' from 20)::uuid, tenant, journal_day, 'x', type, 1, 1"
        " from receipts where id = $1",
        {K.RECEIPT_WITHOUT_EVENT}, 1, state="dead",
    ),
    Corruption(
        "receipt id is not a UUIDv7",
        "insert into receipts (id, tenant, journal_day, event_id, type, rules_version, expected)"
        " values ('f0000000-0000-4000-8000-000000000000', 'acct_default', '2026-01-01', 'x', 'x', 1, 0)",
        {K.RECEIPT_WITHOUT_EVENT},
    ),
    *(
        Corruption(f"a receipt differs in {change}", f"update receipts set {change} where id = $1",  # noqa: S608 - test constants
                {K.RECEIPT_DIFFERS}, state="dead")
        for change in ("tenant = 'acct_other'", "type = 'x'", "event_id = 'x'", "journal_day = journal_day - 1")
    ),
    Corruption(
        "a delivery is missing", "delete from deliveries where id = (select max(id::text)::uuid from deliveries"
        " where receipt_id = $1)", {K.MISSING_DELIVERIES}, 1, state="delivered",
    ),
    Corruption(
        "all deliveries are missing", "delete from deliveries where receipt_id = $1", {K.MISSING_DELIVERIES}, 2,
        state="waiting",
    ),
    Corruption(
        "extra delivery", COPY.format(id=SIBLING_ID.format("7"), receipt="receipt_id"), {K.SURPLUS_DELIVERIES}, 1,
        state="dead",
    ),
    Corruption("too few acks", "update receipts set acked = 1 where id = $1", {K.COUNTERS_DIFFER}, state="delivered"),
    Corruption("too many acks", "update receipts set acked = 2 where id = $1", {K.COUNTERS_DIFFER}, state="dead"),
    Corruption("no discards", "update receipts set discarded = 0 where id = $1", {K.COUNTERS_DIFFER}, state="given_up"),
    Corruption("extra discards", "update receipts set discarded = 1 where id = $1", {K.COUNTERS_DIFFER}, state="dead"),
    *(
        Corruption(
            f"closed although {state}", "update receipts set outcome = 'delivered', closed_at = now() where id = $1",
            {K.CLOSED_BUT_OWED}, state=state,
        )
        for state in ("dead", "waiting", "in_flight", "awaiting_ack")
    ),
    Corruption(
        "closed although unrouted",
        "update receipts set outcome = 'closed_incomplete', closed_at = now(), unrouted_at = null where id = $1",
        {K.CLOSED_BUT_OWED}, state="unrouted",
    ),
    Corruption(
        "expired although pending", "update receipts set outcome = 'expired', closed_at = now() where id = $1",
        {K.CLOSED_BUT_OWED}, state="waiting",
    ),
    *(
        Corruption(
            f"open although {state}", "update receipts set outcome = null, closed_at = null where id = $1",
            {K.OPEN_BUT_SETTLED}, state=state,
        )
        for state in ("delivered", "redelivered", "given_up")
    ),
    *(
        Corruption(f"{outcome} although {state}", f"update receipts set outcome = '{outcome}' where id = $1",  # noqa: S608 - test constants
                {K.WRONG_OUTCOME}, state=state)
        for state, outcome in (
            ("delivered", "delivered_after_redrive"),
            ("delivered", "closed_incomplete"),
            ("redelivered", "delivered"),
            ("given_up", "delivered"),
        )
    ),
    Corruption(
        "unrouted event is not a dead letter", "update receipts set unrouted_at = null where id = $1",
        {K.UNEXPLAINED_NO_ROUTE}, state="unrouted",
    ),
    Corruption(
        "routed event is marked unrouted", "update receipts set unrouted_at = now() where id = $1",
        {K.UNEXPLAINED_NO_ROUTE}, state="waiting",
    ),
    # Deliveries.
    Corruption(
        "delivery without receipt", COPY.format(id="'0197c0de-0000-7000-8000-000000000001'::uuid",
                                             receipt="'0197c0de-0000-7000-8000-000000000000'::uuid"),
        {K.DELIVERY_WITHOUT_RECEIPT}, 1, state="dead",
    ),
    Corruption(
        "delivery id is not a UUIDv7", COPY.format(id="'f0000000-0000-4000-8000-000000000001'::uuid",
                                                           receipt="'f0000000-0000-4000-8000-000000000002'::uuid"),
        {K.DELIVERY_WITHOUT_RECEIPT}, 1, state="dead",
    ),
    Corruption(
        "delivery outside its receipt's key range",
        COPY.format(id="'0197c0de-0000-7000-8000-000000000001'::uuid", receipt="receipt_id"),
        {K.MISPLACED_DELIVERY}, 1, state="dead",
    ),
    *(
        Corruption(
            f"a delivery differs in {change}",
            f"update deliveries set {change} where id = (select max(id::text)::uuid from deliveries"  # noqa: S608 - test constants
            " where receipt_id = $1)",
            {K.DELIVERY_DIFFERS}, 1, state="waiting",
        )
        for change in ("tenant = 'acct_other'", "journal_day = journal_day + 1")
    ),
    Corruption(
        "deliveries to an unknown endpoint",
        "update deliveries set endpoint_id = gen_random_uuid() where receipt_id = $1",
        {K.DELIVERY_WITHOUT_ENDPOINT}, 2, state="waiting",
    ),
    Corruption(
        "deliveries to another tenant's endpoint",
        "update deliveries set endpoint_id = (select id from endpoints where name = 'theirs') where receipt_id = $1",
        {K.DELIVERY_WITHOUT_ENDPOINT}, 2, state="waiting",
    ),
    *(
        Corruption(
            f"impossible state: {state}, {change}", f"update deliveries set {change} where receipt_id = $1",  # noqa: S608 - test constants
            {K.IMPOSSIBLE_STATE}, 2, state=state,
        )
        for change, state in (
            ("lease_until = null", "in_flight"),
            ("lease_until = now()", "waiting"),
            ("due_at = 'infinity'", "waiting"),
            ("dead_at = now()", "waiting"),
            ("dead_at = now()", "in_flight"),
            ("dead_at = now()", "void"),
            ("attempts = -1", "waiting"),
            ("generation_attempts = 5", "waiting"),
        )
    ),
    Corruption(
        "deliveries are void and their event is not", "update deliveries set status = 'void' where receipt_id = $1",
        {K.VOID_MISMATCH}, 2, state="waiting",
    ),
    Corruption(
        "an event is void and its deliveries are not",
        "update receipts set void_at = now() where id = $1", {K.VOID_MISMATCH}, 2, state="waiting",
    ),
    Corruption(
        "revived event has void deliveries",
        "update receipts set void_at = null where id = $1", {K.VOID_MISMATCH}, 2, state="void",
    ),
    Corruption(
        "revived unrouted event is not a dead letter",
        "update receipts set void_at = null where id = $1", {K.UNEXPLAINED_NO_ROUTE}, state="void_unrouted",
    ),
    Corruption(
        "void event's delivery is missing", "delete from deliveries where id in (select id from deliveries"
        " where receipt_id = $1 limit 1)", {K.MISSING_DELIVERIES}, state="void",
    ),
    Corruption(
        "void event's payload changed", "update journal set payload = '' where receipt_id = $1",
        {K.HASH_MISMATCH}, state="void",
    ),
    Corruption(
        "delivery status contradicts the receipt's counters",
        "update deliveries set status = 'pending', acked_at = null, dead_at = null where receipt_id = $1",
        {K.COUNTERS_DIFFER, K.CLOSED_BUT_OWED}, state="delivered",
    ),
    # Keys.
    Corruption(
        "key without event", "update idempotency_keys set receipt_id = gen_random_uuid() where receipt_id = $1",
        {K.KEY_WITHOUT_EVENT}, state="waiting",
    ),
    Corruption(
        "a key of another tenant's event", "update idempotency_keys set tenant = 'acct_other' where receipt_id = $1",
        {K.KEY_WITHOUT_EVENT}, state="waiting",
    ),
]  # fmt: skip # Keep the table compact.

REMOVE = """
create function remove(gone bigint) returns void language sql as $$
    delete from deliveries where receipt_id in (select receipt_id from journal where partition = 6 and number = gone);
    delete from receipts where id in (select receipt_id from journal where partition = 6 and number = gone);
    delete from idempotency_keys
    where receipt_id in (select receipt_id from journal where partition = 6 and number = gone);
    delete from journal where partition = 6 and number = gone;
$$
"""


@pytest_asyncio.fixture(scope="module", loop_scope="module")
async def healthy(database_server: Server) -> AsyncIterator[tuple[Connection, ReceiptsByState]]:
    """Yield a connection to a database with every state. Tests must roll back their changes."""
    async with database_server.copy_of(TEMPLATE) as dsn:
        database = await Database.connect(dsn, name="relay-tests", size=1)
        world = Harness.for_database(database)
        receipts = await populate_all_states(world)
        await world.sql(REMOVE)
        assert (await run_verification(world)).ok
        async with database.dedicated_connection() as connection:
            yield connection, receipts
        await database.close()


@pytest.mark.asyncio(loop_scope="module")
@pytest.mark.parametrize("corruption", CORRUPTIONS, ids=lambda each: each.name)
async def test_corruption_reports_exactly_its_violations(
    healthy: tuple[Connection, ReceiptsByState], corruption: Corruption
) -> None:
    connection, receipts = healthy
    transaction = connection.transaction()
    await transaction.start()
    try:
        world = Harness.for_database(single_connection(connection))
        arguments = [] if corruption.state is None else [getattr(receipts, corruption.state)]
        await world.sql(corruption.sql, *arguments)
        report = await run_verification(world)
    finally:
        await transaction.rollback()
    assert violation_kinds(report) == corruption.kinds
    assert report.unaccounted == corruption.unaccounted
    assert not report.ok
    assert report.gapless == (K.MISSING_POSITION not in corruption.kinds)


async def test_every_violation_kind_is_covered() -> None:
    leftovers = {K.LEFTOVER_RECEIPT, K.LEFTOVER_DELIVERY}  # Caused by pruning; see test_verify.
    assert set().union(*(corruption.kinds for corruption in CORRUPTIONS)) == set(ViolationKind) - leftovers


async def violations_by_kind(report: VerificationReport) -> dict[ViolationKind, tuple[int, tuple[str, ...]]]:
    return {each.kind: (each.count, each.first) for each in report.faults}


async def test_violation_identifies_affected_rows(harness: Harness) -> None:
    receipts = await populate_all_states(harness)
    await harness.sql("update receipts set acked = 1 where id = $1", receipts.delivered)
    await harness.sql("update journal set payload = '' where receipt_id = $1", receipts.dead)
    await harness.sql("update journal_heads set next_number = next_number + 3 where partition = $1", OTHER_PARTITION)
    (invalid,) = await harness.sql(
        "update deliveries set due_at = 'infinity' where id = (select id from deliveries where receipt_id = $1 limit 1)"
        " returning id",
        receipts.waiting,
    )
    await harness.sql("update idempotency_keys set journal_day = '2020-02-02' where receipt_id = $1", receipts.waiting)
    assert await violations_by_kind(await run_verification(harness)) == {
        K.MISSING_POSITION: (3, ("p09:4-p09:6",)),
        K.HASH_MISMATCH: (1, (f"rcp_{receipts.dead.hex}",)),
        K.COUNTERS_DIFFER: (1, (f"rcp_{receipts.delivered.hex}",)),
        K.IMPOSSIBLE_STATE: (1, (str(invalid["id"]),)),
        K.KEY_WITHOUT_EVENT: (1, (f"acct_default anonymous {receipts.waiting.hex}",)),
    }


async def test_expired_key_may_reference_missing_event(harness: Harness) -> None:
    receipts = await populate_all_states(harness)
    await harness.sql(
        "update idempotency_keys set receipt_id = gen_random_uuid(), expires_at = now() where receipt_id = $1",
        receipts.waiting,
    )
    assert (await run_verification(harness)).ok


async def test_expired_receipt_may_have_dead_letters(harness: Harness) -> None:
    receipts = await populate_all_states(harness)
    await harness.sql("update receipts set outcome = 'expired', closed_at = now() where id = $1", receipts.dead)
    assert (await run_verification(harness)).ok


async def test_every_key_is_checked(harness: Harness) -> None:
    await populate_all_states(harness)
    await harness.sql("update idempotency_keys set journal_day = '2020-02-02'")
    (violation,) = (await run_verification(harness, keys=2)).faults
    assert (violation.kind, violation.count) == (K.KEY_WITHOUT_EVENT, await harness.count_rows("idempotency_keys"))


@pytest.mark.parametrize("window", [1, 2, 3])
async def test_position_check_is_independent_of_window_size(harness: Harness, window: int) -> None:
    """Numbers 2, 4 and 5 are missing, and an event from another day also has number 3."""
    await harness.add_tenant(OTHER, OTHER_PARTITION)
    await harness.append(*(event() for _ in range(5)))
    duplicate = event(receipt=new_id(unix_ms=(new_id().int >> 80) - DAY_MS), partition=OTHER_PARTITION, tenant=OTHER)
    await harness.append(duplicate)
    await harness.sql(
        "update journal set partition = 6, number = 3 where receipt_id = $1", duplicate.envelope.receipt_id
    )
    await harness.sql("update journal_heads set next_number = 1 where partition = $1", OTHER_PARTITION)
    await harness.sql("delete from receipts where id in (select receipt_id from journal where number in (2, 4, 5))")
    await harness.sql("delete from journal where number in (2, 4, 5)")
    report = await run_verification(harness, positions=window)
    assert await violations_by_kind(report) == {
        K.MISSING_POSITION: (3, ("p06:2", "p06:4-p06:5")),
        K.DUPLICATE_POSITION: (1, ("p06:3",)),
    }
    assert (report.partitions[0].gaps, report.partitions[0].missing) == (2, 3)


async def test_violation_that_disappears_on_recheck_is_not_reported(harness: Harness) -> None:
    receipts = await populate_all_states(harness)
    await harness.sql("update receipts set acked = 1 where id = $1", receipts.delivered)

    class SelfHealingVerifier(JournalVerifier):
        async def records(self, day: date, first: UUID, last: UUID) -> RecordScan:
            scan = await super().records(day, first, last)
            await harness.sql("update receipts set acked = 2 where id = $1", receipts.delivered)
            return scan

    assert (await run_verifier(SelfHealingVerifier(harness.database))).ok


async def test_only_first_violations_are_listed(harness: Harness) -> None:
    await harness.append(*(event(payload=os.urandom(8)) for _ in range(50)))
    await harness.sql("update journal set payload = ''")
    (violation,) = (await run_verification(harness, window=7)).faults
    assert (violation.count, len(violation.first)) == (50, 20)


async def test_end_of_test_assertion_reports_violations(harness: Harness, database_dsn: str) -> None:
    receipts = await populate_all_states(harness)
    await assert_consistent(database_dsn)
    await harness.sql("update journal set payload = '' where receipt_id = $1", receipts.dead)
    with pytest.raises(AssertionError, match="hash_mismatch"):
        await assert_consistent(database_dsn)
