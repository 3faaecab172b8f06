"""Tests for the rate limits of tenants, and for fairness between tenants."""

import asyncio
import json
from dataclasses import replace

import pytest

from relay.gateway.ingest.append.groups import MAX_ROWS
from relay.web.bodies import BodyBudget
from relay.web.errors import ErrorCode, ProblemError
from tests.gateway.ingest.harness import TENANT, Harness, element
from tests.support.runtime import real_runtime

OTHER = ("Relay-Tenant", "acct_other")
SLOW = 0.0001
"""A rate at which no token arrives during a test."""


async def limit(harness, rate):
    await harness.sql("update tenants set events_per_second = $2 where id = $1", TENANT, rate)


def key(name):
    return "Idempotency-Key", name


async def test_event_past_the_rate_is_rejected_and_not_stored(harness):
    await harness.credentials.tenant(OTHER[1])
    await limit(harness, SLOW)
    first, second = await harness.post(None, key("a")), await harness.post(None, key("b"))
    assert (first.status, second.status, second.code) == (202, 429, "rate_limited")
    assert 9_000 < int(second.headers["retry-after"]) <= 10_000
    assert [await harness.count(table) for table in ("journal", "receipts", "idempotency_keys")] == [1, 1, 1]
    assert (await harness.post(None, key("a"))).body == first.body
    assert (await harness.post(None, OTHER)).status == 202
    await harness.sql("update event_buckets set refilled_at = refilled_at - interval '1 day'")
    assert [(await harness.post(None, key(name))).status for name in "bc"] == [202, 429]


async def test_batch_larger_than_the_burst_is_accepted_in_order(harness):
    await limit(harness, 3)
    reply = await harness.post_batch([element(event_id=str(n)) for n in range(5)])
    codes = [each.get("error", {}).get("code") for each in reply.json()["data"]]
    assert (reply.status, reply.headers["retry-after"], codes) == (202, "1", [None] * 3 + ["rate_limited"] * 2)
    await harness.sql("update event_buckets set refilled_at = now() + interval '1 day'")
    assert (await harness.post_batch([element(event_id="3"), element(event_id="4")])).status == 429
    assert await harness.count("journal") == 3


async def test_partly_limited_cloudevents_batch_asks_for_a_retry(harness):
    await limit(harness, SLOW)
    body = json.dumps([{"specversion": "1.0", "id": name, "source": "s", "type": "t"} for name in "ab"]).encode()
    reply = await harness.request(headers=[("Content-Type", "application/cloudevents-batch+json")], body=body)
    assert (reply.status, await harness.count("journal")) == (429, 1)


async def test_rate_holds_across_gateways(harness):
    await limit(harness, 1e-320)
    async with Harness.start(harness.dsn, pool=harness.database) as second:
        replies = await asyncio.gather(*(each.post() for each in (harness, second) * 10))
    assert sorted(reply.status for reply in replies) == [202] + [429] * 19


async def test_blocked_tenant_is_rejected_from_memory_for_a_moment(harness):
    await limit(harness, SLOW)
    clock = [0.0]
    runtime = replace(real_runtime(), monotonic=lambda: clock[0])
    async with Harness.start(harness.dsn, pool=harness.database, runtime=runtime) as gateway:
        assert [(await gateway.post()).status for _ in range(2)] == [202, 429]
        await limit(harness, None)
        assert (await gateway.post()).status == 429
        clock[0] += 1
        assert (await gateway.post()).status == 202


async def test_flood_neither_rejects_nor_delays_another_tenant(harness):
    await harness.credentials.tenant(OTHER[1])
    flood_size = 2 * MAX_ROWS
    async with Harness.start(harness.dsn, pool=harness.database, max_waiting=flood_size) as gateway:
        async with gateway.appends_blocked():
            first = asyncio.create_task(gateway.post())
            await gateway.until_append_blocks()
            flood = [asyncio.create_task(gateway.post_batch([element()] * 1000)) for _ in range(flood_size // 1000)]
            await gateway.until_queued(flood_size)
            assert (await gateway.post()).code == "overloaded"
            quiet = asyncio.create_task(gateway.post(None, OTHER))
            await gateway.until_queued(flood_size + 1)
        assert {reply.status for reply in await asyncio.gather(first, quiet, *flood)} == {202}
    (ahead,) = await harness.sql(
        "select count(*) from receipts where xmin::text::bigint"
        " < (select xmin::text::bigint from receipts where tenant = $1)",
        OTHER[1],
    )
    assert ahead[0] == 1


async def test_uploads_of_one_tenant_leave_memory_for_another():
    budget = BodyBudget(limit=80)
    budget.reserve(0, 80, "acct_flood")
    with pytest.raises(ProblemError) as rejection:
        budget.reserve(0, 1, "acct_flood")
    assert rejection.value.problem.code is ErrorCode.OVERLOADED
    budget.reserve(0, 10, "acct_quiet")
    assert budget.bytes == 90
