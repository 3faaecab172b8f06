"""Scan and claim in one call, for tests that run no dispatcher."""

import asyncio
from contextlib import asynccontextmanager
from uuid import UUID, uuid4

from relay.store.db import statements
from relay.store.queue.claims import Claim, ClaimStore
from relay.store.queue.deliveries import Queue
from relay.store.queue.limits import ClaimAllowance
from relay.store.queue.scans import FIRST_ENDPOINT, SCAN_SIZE

_YEAR_SECONDS = 365 * 86_400
_IS_BLOCKING = "select true from pg_locks where not granted and pg_backend_pid() = any (pg_blocking_pids(pid))"


async def claim_due(queue: Queue, *, narrow: bool = False, **options) -> Claim:
    """Run one claim that visits every endpoint with due deliveries, in id order."""
    page = await queue.scans.page(narrow=narrow)
    due = page.due
    while page.resume_after != FIRST_ENDPOINT:
        page = await queue.scans.page(page.resume_after, narrow=narrow)
        due += page.due
    return await queue.claims.claim(due, **options)


async def seconds_to_next_due(queue: Queue) -> float | None:
    """Return how long a dispatcher would wait, after a claim without slots has marked the blocked endpoints."""
    await claim_due(queue, batch=1, token=uuid4(), lease_seconds=60, allowance=ClaimAllowance(others=0))
    return min((await queue.scans.page(horizon_seconds=_YEAR_SECONDS)).due_in.values(), default=None)


async def visited_by_scan(database) -> list[UUID]:
    """Return the endpoints whose queues a scan reads, whether or not they have a due delivery."""
    rows = await database.fetch("scan_queue", FIRST_ENDPOINT, SCAN_SIZE, True, 0.0)
    return [row["endpoint_id"] for row in rows]


def claim_arguments(endpoints, batch: int, token) -> tuple:
    """Return the parameters of `claim_deliveries` for a process without limits of its own."""
    busy, windows = [0] * len(endpoints), [1_000_000] * len(endpoints)
    shares = [(batch + index) // len(endpoints) for index in range(len(endpoints))]
    return endpoints, busy, windows, shares, [], token, 60.0, True, 10.0, 5.0, False


@asynccontextmanager
async def stalled_claim(database, endpoint):
    """Stop `claim_deliveries` between its snapshot and its lock of the endpoint's state.

    Yield a transaction's connection and the claim's task. The claim continues when the transaction commits.
    """
    stalled = statements.text("claim_deliveries").replace(
        "$1::uuid[]", "(select $1::uuid[] from pg_advisory_xact_lock(1))"
    )

    async def claim():
        async with database.connection() as connection:
            return await connection.fetch(stalled, *claim_arguments([endpoint], 10, uuid4()))

    async with database.transaction() as blocker:
        await blocker.execute("select pg_advisory_xact_lock(1)")
        claiming = asyncio.create_task(claim())
        async with asyncio.timeout(10):
            while not await blocker.fetchval(_IS_BLOCKING):
                assert not claiming.done()
        yield blocker, claiming


def stall_claims(monkeypatch, until) -> asyncio.Event:
    """Make claims await `until()` after leasing deliveries. Return an event that is set when one does."""
    stalled, claim = asyncio.Event(), ClaimStore.claim

    async def stalling(*arguments, **options):
        result = await claim(*arguments, **options)
        if result.deliveries:
            stalled.set()
            await until()
        return result

    monkeypatch.setattr(ClaimStore, "claim", stalling)
    return stalled
