"""Scan and claim in one call, for tests that run no dispatcher."""

from __future__ import annotations

import asyncio
from uuid import uuid4

from relay.store.queue.claims import Claim, ClaimStore
from relay.store.queue.deliveries import Queue
from relay.store.queue.limits import Allowance
from relay.store.queue.scans import FIRST_ENDPOINT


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
    await claim_due(queue, batch=1, token=uuid4(), lease_seconds=60, allowance=Allowance(others=0))
    return min((await queue.scans.page()).due_in.values(), default=None)


def claim_arguments(endpoints, batch: int, token) -> tuple:
    """Return the parameters of `claim_deliveries` for a process without limits of its own."""
    busy, windows = [0] * len(endpoints), [1_000_000] * len(endpoints)
    shares = [(batch + index) // len(endpoints) for index in range(len(endpoints))]
    return endpoints, busy, windows, shares, [], token, 60.0, True, 10.0, 5.0, False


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
