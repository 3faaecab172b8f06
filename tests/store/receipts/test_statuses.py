"""Summaries of events' progress."""

import json
from typing import Any

import pytest

from relay.domain.delivery.lifecycle import DeadReason, DeliveryTransition
from relay.store.db import statements
from relay.store.receipts.statuses import EventStatuses
from tests.store.harness import TENANT, Harness, attempt


@pytest.fixture
def statuses(harness: Harness) -> EventStatuses:
    return EventStatuses(harness.database)


async def test_void_events_and_other_tenants_events_are_omitted(harness: Harness, statuses: EventStatuses) -> None:
    both = kept, void = await harness.enqueue(2, *await harness.add_endpoints(1))
    await harness.sql("update receipts set void_at = now() where id = $1", void)
    assert list(await statuses.summarize(["acct_other", TENANT], both)) == [kept]
    assert await statuses.summarize(["acct_other"], both) == {}


async def test_status_reflects_delivery_progress(harness: Harness, statuses: EventStatuses) -> None:
    (endpoint,) = await harness.add_endpoints(1)
    (receipt,) = await harness.enqueue(1, endpoint)
    status = (await statuses.summarize([TENANT], [receipt]))[receipt]
    assert (status.expected, status.acked, status.retrying, status.last_error) == (1, 0, 0, None)
    claimed = await harness.claim_one()
    await harness.record(attempt(claimed, DeliveryTransition.DEAD_LETTER, dead=DeadReason.EXHAUSTED, reason="503"))
    status = (await statuses.summarize([TENANT], [receipt]))[receipt]
    assert (status.dead, status.outcome, status.last_error) == (1, None, "503")


async def rows_read(world: Harness, table: str, statement: str, *arguments: object) -> int:
    """Count the rows of a table that the statement examines."""

    def count_rows(node: dict[str, Any]) -> int:
        own = (node["Actual Rows"] + node.get("Rows Removed by Filter", 0)) * node["Actual Loops"]
        return (own if node.get("Relation Name") == table else 0) + sum(map(count_rows, node.get("Plans", ())))

    plan = await world.value(f"explain (analyze, format json) {statements.text(statement)}", *arguments)
    return count_rows(json.loads(plan)[0]["Plan"])


@pytest.mark.own_database
async def test_status_of_closed_receipt_reads_no_deliveries(harness: Harness) -> None:
    closed = await harness.enqueue(3, *await harness.add_endpoints(5))
    await harness.record(*map(attempt, (await harness.claim()).deliveries))
    assert await rows_read(harness, "deliveries", "summarize_receipts", [TENANT], closed) == 0
