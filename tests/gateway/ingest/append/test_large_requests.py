"""Large requests have their own writer, so they do not hold up other tenants' appends."""

import asyncio
from contextlib import asynccontextmanager
from dataclasses import replace

import asyncpg
import pytest

from relay.domain.telemetry.events import AppendCommitted
from relay.gateway.ingest.append.groups import MAX_ROWS
from relay.gateway.ingest.routes.batch import BYTES_PER_TURN
from tests.gateway.ingest.harness import MAX_PAYLOAD_BYTES, TENANT, Harness, element
from tests.store.timeouts import DEADLINE
from tests.support.installation import eventually
from tests.support.runtime import real_runtime

OTHER = ("Relay-Tenant", "acct_other")
ENDPOINTS = 10
LARGE = MAX_ROWS // ENDPOINTS + 1
LOCK_WAITS = "select from pg_stat_activity where datname = current_database() and wait_event_type = 'Lock'"


@asynccontextmanager
async def partition_locked(harness):
    """Give the default tenant enough endpoints for large batches, and block its appends."""
    await harness.credentials.tenant(OTHER[1])
    for _ in range(ENDPOINTS):
        await harness.subscribe()
    holder = await asyncpg.connect(harness.dsn)
    try:
        async with holder.transaction():
            await holder.execute(
                "select from journal_heads h join tenants t using (partition) where t.id = $1 for update of h",
                TENANT,
            )
            yield
    finally:
        await holder.close()


async def test_event_is_stored_while_a_large_batch_is_being_appended(harness):
    async with partition_locked(harness):
        batches = [asyncio.create_task(harness.post_batch([element()] * size)) for size in (LARGE, LARGE + 1)]
        await harness.until_append_blocks()
        async with asyncio.timeout(DEADLINE):
            assert (await harness.post(None, OTHER)).status == 202
        assert not any(each.done() for each in batches)
    assert [(await each).status for each in batches] == [202, 202]
    assert [each.events for each in harness.recorder.of_type(AppendCommitted)] == [1, LARGE, LARGE + 1]


@pytest.mark.parametrize("shared", ["token bucket", "idempotency key"])
async def test_request_that_waits_for_its_tenants_large_batch_does_not_hold_up_others(harness, shared):
    if shared == "token bucket":
        await harness.sql("update tenants set events_per_second = 10000")
    headers = [("Idempotency-Key", "0")] if shared == "idempotency key" else []
    async with partition_locked(harness):
        batch = asyncio.create_task(harness.post_batch([element(event_id=str(number)) for number in range(LARGE)]))
        await harness.until_append_blocks()
        waiting = asyncio.create_task(harness.post(None, *headers))

        async def both_wait():
            return len(await harness.sql(LOCK_WAITS)) == 2

        await eventually(both_wait, DEADLINE, "the small request waits for the batch")
        async with asyncio.timeout(DEADLINE):
            assert (await harness.post(None, OTHER, *headers)).status == 202
        assert (batch.done(), waiting.done()) == (False, False)
    assert (await batch).status == 202
    assert (await waiting).status == (202 if shared == "token bucket" else 409)
    assert await harness.count("idempotency_keys") == LARGE + len(headers)


async def test_drain_fails_the_large_batches_that_it_cannot_store(harness):
    async with partition_locked(harness):
        batches = [asyncio.create_task(harness.post_batch([element()] * LARGE)) for _ in range(2)]
        await harness.until_append_blocks()
        await harness.until_queued(LARGE)
        assert await harness.gateway.appender.drain(0) == 2 * LARGE
        assert [(await each).code for each in batches] == ["database_unavailable", "draining"]


async def test_waiting_large_batches_count_toward_the_queue_limit(harness):
    async with Harness.start(harness.dsn, pool=harness.database, max_waiting=LARGE) as gateway:
        async with partition_locked(gateway):
            batches = [asyncio.create_task(gateway.post_batch([element()] * LARGE))]
            await gateway.until_append_blocks()
            batches.append(asyncio.create_task(gateway.post_batch([element()] * LARGE)))
            await gateway.until_queued(LARGE)
            assert (await gateway.post(None, OTHER)).status == 202
            assert (await gateway.post()).code == "overloaded"
        assert [(await each).status for each in batches] == [202, 202]


async def test_other_tasks_run_while_large_payloads_are_hashed(harness):
    pauses = []

    async def sleep(seconds):
        pauses.append(seconds)
        await asyncio.sleep(seconds)

    payload = b'"%b"' % (b"x" * (MAX_PAYLOAD_BYTES - 2))
    async with Harness.start(
        harness.dsn, pool=harness.database, runtime=replace(real_runtime(), sleep=sleep)
    ) as gateway:
        assert (await gateway.post_batch([element(payload=payload)] * (BYTES_PER_TURN // len(payload)))).status == 202
    assert pauses == [0]


async def test_large_batch_is_stored_although_the_rules_change_in_every_pause(harness):
    pauses = []

    async def sleep(seconds):
        if seconds == 0:
            pauses.append(await harness.subscribe("other"))

    for _ in range(ENDPOINTS):
        await harness.subscribe()
    runtime = replace(real_runtime(), sleep=sleep)
    async with Harness.start(harness.dsn, pool=harness.database, runtime=runtime) as gateway:
        assert (await gateway.post_batch([element()] * (LARGE + 1))).status == 202
    assert (len(pauses), await harness.count("journal")) == (1, LARGE + 1)
