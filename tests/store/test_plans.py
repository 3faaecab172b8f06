"""Check that PostgreSQL uses the indexes that each statement declares, at a realistic size.

The database has 100,000 deliveries for 2,000 endpoints, and half of them belong to one paused endpoint. The plans are
generic and cached, as in a session that planned its statements while the tables were empty.

The tests that need their own copy of that database are slow.
"""

from __future__ import annotations

import asyncio
import json
import re
from collections.abc import AsyncIterator, Iterator
from contextlib import asynccontextmanager
from dataclasses import dataclass, field
from typing import Any

import asyncpg
import pytest

from relay.domain.delivery.lifecycle import DeliveryMove
from relay.domain.delivery.outcome import LaneNotice
from relay.store.db import statements
from relay.store.db.database import _SESSION, Connection
from relay.store.db.statements import Statement
from relay.store.dead_letters.listing import LONG_AGO, DeadLetters
from relay.store.queue.deliveries import FIRST_LANE, UNBOUNDED
from tests.store import bulk
from tests.store.world import World, attempt, event, held, named, new_id, only
from tests.support.database import TEMPLATE, Server
from tests.support.run import once

ROWS = 100_000
LANES = 2_000
BIG = ("deliveries", "journal", "receipts", "delivery_attempts", "idempotency_keys")
DATABASE = "relay_plans"

# Plans do not show the constraint that an insert relies on, or the statements inside a function.
UNIQUE_ONLY = {"insert_endpoint", "insert_secret", "owe_anew", "claim_request_key", "keep_verification"} | {
    "insert_key", "insert_source", "insert_tenant", "claim_signed_requests", "insert_audit_entry",
    "add_commits", "add_acks", "add_up_dead_letters", "keep_oldest_open", "keep_commit_day",
}  # fmt: skip
CALLS = {"append_events", "record_outcomes", "void_events", "ack_deliveries", "ensure_partitions"} | {
    "expire_dead_letters", "prune_journal_day", "sweep_pruned_day", "group_dead_letters", "group_unrouted",
}  # fmt: skip
# These statements use small tables, need every row, or run once at startup, so their indexes do not matter.
WHOLE_TABLES = {
    "longest_timeouts",
    "bump_rules",
    "changed_rules",
    "report_heartbeat",
    "forget_heartbeats",
    "last_heartbeat",
    "count_present",
    "read_credentials",
    "bump_schemas",
    "load_catalogue",
    "bump_credentials",
}

# These count all pending and in-flight rows by scanning the smallest index.
COUNTS = {"count_owed", "measure_queue"}

# These values make partition pruning keep one day. With null, it would keep none.
SAMPLES = {
    "journal day": "(now() at time zone 'UTC')::date",
    "journal_day date": "(now() at time zone 'UTC')::date",
    "not before": "now() - interval '1 hour'",
    "within seconds": "86400",
    "from day": "(now() at time zone 'UTC')::date",
}

EXPLAINED = [
    each for each in statements.load().values() if each.indexes and each.name not in UNIQUE_ONLY | CALLS | WHOLE_TABLES
]


@dataclass(slots=True)
class Plan:
    """The indexes that a plan uses, the tables that it scans sequentially, and its bitmap scans of entire indexes."""

    indexes: set[str] = field(default_factory=set)
    read_whole: set[str] = field(default_factory=set)
    swept: set[str] = field(default_factory=set)

    def add(self, node: dict[str, Any]) -> Plan:
        """Add a plan node and its descendants."""
        if "Index Name" in node:
            self.indexes.add(parent(node["Index Name"]))
        if node["Node Type"] == "Seq Scan":
            self.read_whole.add(parent(node["Relation Name"]))
        if node["Node Type"] == "Bitmap Index Scan" and "Index Cond" not in node:
            self.swept.add(parent(node["Index Name"]))
        for below in node.get("Plans", ()):
            self.add(below)
        return self


def parent(name: str) -> str:
    """Map a partition's table or index to its parent. The default table, normally empty, keeps its name."""
    return re.sub(r"^(journal|delivery_attempts)_(?:[0-9]{8}|default(?=_))", r"\1", name)


async def prepare(connection: Connection, statement: Statement) -> None:
    """Prepare the statement and cache a generic plan for the current data."""
    await connection.execute(f"prepare {statement.name} as {statement.text}")
    await explain(connection, statement)


async def explain(connection: Connection, statement: Statement) -> Plan:
    """Return the session's cached plan for a prepared statement."""
    values = ", ".join(SAMPLES.get(each, "null") for each in statement.parameters)
    call = f"{statement.name}({values})" if values else statement.name
    answer = await connection.fetchval(f"explain (format json) execute {call}")
    return Plan().add(json.loads(answer)[0]["Plan"])


@pytest.fixture(scope="module")
def plans_dsn(database_server: Server) -> Iterator[str]:
    """Yield this module's database. The first test that needs data fills it."""
    yield asyncio.run(database_server.clone(TEMPLATE, DATABASE))
    asyncio.run(database_server.drop(DATABASE))


async def session(dsn: str) -> asyncpg.Connection:
    """Open a session with the store's settings, which force generic plans."""
    settings = _SESSION
    return await asyncpg.connect(dsn, server_settings=settings)


async def fill(connection: Connection, rows: int = ROWS, endpoints: int = LANES) -> None:
    """Add deliveries, half of them for one paused endpoint, and gather no statistics."""
    lanes = await bulk.add_lanes(connection, endpoints)
    await bulk.owe(connection, rows, lanes, last_lanes_share=0.5)
    await connection.execute("update endpoints set status = 'paused' where id = $1", lanes[-1])
    await connection.execute(
        "update deliveries set status = 'in_flight', lease_token = id, lease_until = now()"
        " where id in (select id from deliveries limit $1)",
        rows // 50,
    )
    await connection.execute(
        "update deliveries set status = 'dead', dead_reason = 'exhausted', dead_at = now()"
        " where id in (select id from deliveries where status = 'pending' limit $1)",
        rows // 50,
    )


async def plans_of(connection: Connection) -> dict[str, Plan]:
    return {each.name: await explain(connection, each) for each in EXPLAINED}


@pytest.fixture(scope="module")
def full_plans(plans_dsn: str) -> dict[str, dict[str, Plan]]:
    """The plans for full tables: before and after statistics exist, in an old session and in a new one.

    Tables are filled once for all workers.
    """

    async def collect() -> dict[str, dict[str, Plan]]:
        early = await session(plans_dsn)
        for statement in EXPLAINED:
            await prepare(early, statement)
        filler = await session(plans_dsn)
        await fill(filler)
        found = {"filled_after_planning": await plans_of(early)}
        soon = await session(plans_dsn)
        for statement in EXPLAINED:
            await prepare(soon, statement)
        found["not_analyzed"] = await plans_of(soon)
        await bulk.analyze(filler)
        found["replanned"] = await plans_of(early)
        late = await session(plans_dsn)
        for statement in EXPLAINED:
            await prepare(late, statement)
        found["analyzed"] = await plans_of(late)
        for each in (early, soon, filler, late):
            await each.close()
        return found

    return once("plans", lambda: asyncio.run(collect()))


@pytest.fixture(scope="module")
def full(full_plans: dict[str, dict[str, Plan]], plans_dsn: str) -> str:
    """Fill this module's database if another worker collected the plans, and return its name."""

    async def fill_if_empty() -> None:
        filler = await session(plans_dsn)
        if not await filler.fetchval("select exists (select from endpoints)"):
            await fill(filler)
            await bulk.analyze(filler)
        await filler.close()

    asyncio.run(fill_if_empty())
    return DATABASE


@pytest.fixture
async def full_dsn(database_server: Server, full: str) -> AsyncIterator[str]:
    """Yield a private copy, so that block counts do not depend on earlier tests."""
    async with database_server.copy_of(full) as dsn:
        yield dsn


@pytest.fixture(params=["filled_after_planning", "not_analyzed", "replanned", "analyzed"])
def plans(request: pytest.FixtureRequest, full_plans: dict[str, dict[str, Plan]]) -> dict[str, Plan]:
    """Return each statement's plan at one stage of the database's life."""
    return full_plans[request.param]


def test_a_statement_uses_the_indexes_that_it_names(plans: dict[str, Plan]) -> None:
    unused = [
        (statement.name, alternatives)
        for statement in EXPLAINED
        for alternatives in statement.indexes
        if alternatives.isdisjoint(plans[statement.name].indexes)
    ]
    assert unused == []


def test_no_statement_reads_a_big_table_from_end_to_end(plans: dict[str, Plan]) -> None:
    assert [(name, table) for name, plan in plans.items() for table in plan.read_whole if table in BIG] == []


def test_no_statement_sweeps_an_index_of_a_big_table(plans: dict[str, Plan]) -> None:
    """If the planner thinks that the pending index is small and scans all of it, every claim pays for the whole
    backlog.
    """
    swept = [(name, index) for name, plan in plans.items() if name not in COUNTS for index in plan.swept]
    assert [(name, index) for name, index in swept if index.startswith(BIG)] == []


def test_an_event_is_found_by_its_receipt_even_in_a_day_that_was_empty_when_that_was_planned(
    plans: dict[str, Plan],
) -> None:
    names = (
        "claim_due",
        "get_receipt",
        "show_receipts",
        "read_payload",
        "end_of_window",
        "examine_records",
        "examine_keys",
    )
    used = [(name, index) for name in names for index in plans[name].indexes if index.startswith("journal")]
    assert [
        (name, index) for name, index in used if index.removesuffix("_pkey") not in {"journal", "journal_default"}
    ] == []


@asynccontextmanager
async def watching(dsn: str) -> AsyncIterator[tuple[World, list[str]]]:
    """Open a session that reports each plan that it executes, including those inside functions."""
    connection = await session(dsn)
    told: list[str] = []
    await connection.execute("load 'auto_explain'; set client_min_messages = notice")
    for setting in ("log_min_duration = 0", "log_nested_statements = on", "log_level = notice", "log_format = json"):
        await connection.execute(f"set auto_explain.{setting}")
    connection.add_log_listener(lambda _, message: told.append(str(message)))
    yield World.over(only(connection)), told
    await connection.close()


@pytest.fixture
async def watched(full_dsn: str) -> AsyncIterator[tuple[World, list[str]]]:
    async with watching(full_dsn) as found:
        yield found


@pytest.fixture
async def small_dsn(database_dsn: str) -> str:
    connection = await session(database_dsn)
    await fill(connection, rows=500, endpoints=60)
    await connection.close()
    return database_dsn


@pytest.fixture(params=["small_dsn", pytest.param("full_dsn", marks=pytest.mark.slow)])
def any_dsn(request: pytest.FixtureRequest) -> str:
    return request.getfixturevalue(request.param)


@pytest.fixture
async def any_size(any_dsn: str) -> AsyncIterator[tuple[World, list[str]]]:
    async with watching(any_dsn) as found:
        yield found


def executed(told: list[str]) -> Plan:
    """Combine all logged plans into one summary."""
    plan = Plan()
    for message in told:
        if "plan:" in message:
            plan.add(json.loads(message.split("plan:", 1)[1])["Plan"])
    return plan


async def test_an_append_finds_everything_by_index(any_size: tuple[World, list[str]]) -> None:
    world, told = any_size
    group = [event(to=(new_id(), new_id()), key=named(f"k{number}")) for number in range(20)]
    await world.append(*group)
    told.clear()
    await world.append(*group)
    plan = executed(told)
    assert {"idempotency_keys_pkey", "journal_pkey"} <= plan.indexes
    assert plan.read_whole.isdisjoint(BIG)


async def test_a_record_finds_everything_by_index(any_size: tuple[World, list[str]]) -> None:
    world, told = any_size
    claimed = (await world.claim(batch=50)).deliveries
    assert len(claimed) == 50
    told.clear()
    await world.record(*(attempt(each) for each in claimed))
    plan = executed(told)
    assert {"deliveries_pkey", "receipts_pkey"} <= plan.indexes
    assert plan.read_whole.isdisjoint(BIG)


async def test_a_record_from_which_lanes_learn_finds_them_by_index(any_size: tuple[World, list[str]]) -> None:
    """Record failures, which update the breaker, and holds, which look up endpoints with the same credential."""
    world, told = any_size
    claimed = (await world.claim(batch=50)).deliveries
    told.clear()
    notices = [LaneNotice(answered=False), held(1.0)]
    await world.record(
        *(attempt(each, DeliveryMove.RETRY, lane=notices[place % 2]) for place, each in enumerate(claimed))
    )
    plan = executed(told)
    assert {"endpoint_state_pkey", "endpoints_pkey", "endpoints_credential"} <= plan.indexes
    assert plan.read_whole.isdisjoint({*BIG, "endpoints", "endpoint_state"})


@pytest.mark.slow
async def test_lateness_touches_each_lane_and_not_its_rows(watched: tuple[World, list[str]]) -> None:
    world, _ = watched
    async with world.database.connection() as connection:
        answer = await connection.fetchval(
            f"explain (analyze, buffers, format json) {statements.text('measure_lateness')}", FIRST_LANE, 20_000
        )
    top = json.loads(answer)[0]["Plan"]
    assert top["Shared Hit Blocks"] + top["Shared Read Blocks"] < LANES * 15


@pytest.mark.slow
async def test_the_gauges_of_the_queue_read_indexes_and_no_rows(watched: tuple[World, list[str]]) -> None:
    """The rows fill thousands of blocks, but their index entries fill only hundreds."""
    world, _ = watched
    async with world.database.connection() as connection:
        answer = await connection.fetchval(
            f"explain (analyze, buffers, format json) {statements.text('measure_queue')}", 1800.0, 3600.0, 300.0
        )
    top = json.loads(answer)[0]["Plan"]
    assert heap_fetches(top) < ROWS / 10
    assert top["Shared Hit Blocks"] + top["Shared Read Blocks"] < LANES * 20


@pytest.mark.slow
async def test_groups_of_dead_letters_are_counted_along_their_index(watched: tuple[World, list[str]]) -> None:
    """Without statistics, the planner may read and sort all dead letters at each step, which takes a minute for a
    million.
    """
    world, told = watched
    await world.append(event())
    told.clear()
    groups = (await DeadLetters(world.database).groups("acct_default", limit=50)).groups
    plan = executed(told)
    assert sum(each.count for each in groups) >= 2_000
    of_deliveries = {index for index in plan.indexes if index.startswith("deliveries")}
    assert of_deliveries == {"deliveries_dead_group"}
    assert {index for index in plan.indexes if index.startswith("receipts")} == {"receipts_unrouted"}
    assert "Incremental Sort" not in "".join(told)
    assert plan.read_whole.isdisjoint(BIG)


def heap_fetches(node: dict[str, Any]) -> int:
    """Count the delivery rows that the plan fetched from the heap."""
    below = sum(heap_fetches(each) for each in node.get("Plans", ()))
    if node.get("Relation Name") != "deliveries" or node["Node Type"] == "Index Only Scan":
        return below + int(node.get("Heap Fetches", 0))
    return below + int(node["Actual Rows"] * node["Actual Loops"])


@pytest.mark.slow
async def test_a_claim_touches_few_rows_however_many_a_closed_lane_holds(watched: tuple[World, list[str]]) -> None:
    """The last endpoint is paused with 50,000 rows. The claim must pass it without reading them."""
    world, _ = watched
    near_the_end = await world.value("select id from endpoints order by id desc offset 50 limit 1")
    async with world.database.connection() as connection, connection.transaction():
        await connection.execute("select pg_stat_force_next_flush()")
        answer = await connection.fetchval(
            f"explain (analyze, buffers, format json) {statements.text('claim_due')}",
            near_the_end, 300, new_id(), 60.0, [], [], [], UNBOUNDED, UNBOUNDED, [], True, 10.0, 5.0, False, None,
        )  # fmt: skip
    top = json.loads(answer)[0]["Plan"]
    assert 49 * 5 <= top["Actual Rows"] <= 300
    assert top["Shared Hit Blocks"] + top["Shared Read Blocks"] < 300 * 40


async def blocks_of(world: World, name: str, *arguments: object) -> int:
    """Return the blocks that a statement touches on its second run."""
    explained = f"explain (analyze, buffers, format json) {statements.text(name)}"
    await world.value(explained, *arguments)
    answer = await world.value(explained, *arguments)
    top = json.loads(answer)[0]["Plan"]
    return int(top["Shared Hit Blocks"] + top["Shared Read Blocks"])


@pytest.mark.slow
async def test_recent_attempts_are_found_without_passing_what_waits(watched: tuple[World, list[str]]) -> None:
    world, _ = watched
    paused = await world.value("select array_agg(id) from endpoints where status = 'paused'")
    assert await blocks_of(world, "recent_attempts", "acct_default", paused, 5, 5, 86_400.0, False) < 150


@pytest.mark.slow
async def test_a_look_at_the_end_of_the_journal_does_not_pass_the_whole_day(watched: tuple[World, list[str]]) -> None:
    world, _ = watched
    head = await world.value("select max(next_number) - 1 from journal_heads")
    yesterday = await world.value("select current_date - 1")
    assert await blocks_of(world, "follow_journal", "acct_default", head - 1, yesterday, 10_000, 500, None) < 100


@pytest.mark.slow
async def test_a_pick_of_every_type_looks_no_receipt_up(watched: tuple[World, list[str]]) -> None:
    world, _ = watched
    every, one = [
        await blocks_of(
            world,
            "pick_dead_letters",
            "acct_default",
            LONG_AGO,
            FIRST_LANE,
            1_000,
            1_000,
            kind,
            None,
            True,
            True,
            [],
            [],
        )
        for kind in (None, "no.such")
    ]
    assert one - every > 2 * 1_000
