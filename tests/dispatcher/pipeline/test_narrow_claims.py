"""The claimer switches to narrow scans when claims are slow, without losing deliveries."""

from __future__ import annotations

import time
from dataclasses import replace
from typing import Any

import pytest

from relay.domain.telemetry.events import AttemptsRecorded
from relay.store.queue.deliveries import Claim, Queue
from tests.support.dispatching import TUNING, DispatchHarness
from tests.support.receiver import Receiver
from tests.support.reused_database import REUSE_DATABASE
from tests.support.runtime import real_runtime

pytestmark = REUSE_DATABASE


def config_with(**changes):
    return replace(TUNING, claim=replace(TUNING.claim, poll_seconds=0.05, **changes))


@pytest.fixture
def narrow_flags(monkeypatch: pytest.MonkeyPatch) -> list[bool]:
    """Record whether each claim was narrow."""
    narrow: list[bool] = []
    claim_due = Queue.claim_due

    async def spy(queue: Queue, **kwargs: Any) -> Claim:
        narrow.append(kwargs["narrow"])
        return await claim_due(queue, **kwargs)

    monkeypatch.setattr(Queue, "claim_due", spy)
    return narrow


async def test_slow_claim_switches_to_narrow_scans_temporarily(
    harness: DispatchHarness, receiver: Receiver, narrow_flags: list[bool]
) -> None:
    """Every claim counts as slow here."""
    endpoint = await harness.endpoint(receiver.url("/ok"))
    await harness.events(20, endpoint)
    offset = 0.0
    runtime = replace(real_runtime(), monotonic=lambda: time.monotonic() + offset)
    async with harness.dispatching(
        config_with(slow_seconds=-1.0, narrow_seconds=30.0), runtime=runtime, timeout_seconds=20.0
    ):
        await harness.until(lambda: True in narrow_flags)
        offset += 30.0
        await harness.until(lambda: True in narrow_flags and False in narrow_flags[narrow_flags.index(True) :])
        await harness.events(20, endpoint)
        await harness.until(lambda: sum(len(each.attempts) for each in harness.emitted(AttemptsRecorded)) == 40)
    assert narrow_flags[:2] == [False, True]


async def test_fast_claims_stay_wide(harness: DispatchHarness, receiver: Receiver, narrow_flags: list[bool]) -> None:
    await harness.event(await harness.endpoint(receiver.url("/ok")))
    async with harness.dispatching(config_with(slow_seconds=60.0)):
        await harness.until(lambda: bool(harness.emitted(AttemptsRecorded)))
    assert True not in narrow_flags


@pytest.mark.parametrize(("slow", "expected"), [(1, [False, True, False, False]), (2, [False, True, False, True])])
async def test_narrow_period_is_short_after_one_slow_claim_and_long_after_two(
    harness: DispatchHarness, monkeypatch: pytest.MonkeyPatch, slow: int, expected: list[bool]
) -> None:
    """On the claimer's clock, the first `slow` wide claims take an hour each, and narrow claims take a minute."""
    offset, narrow = 0.0, list[bool]()
    claim_due = Queue.claim_due

    async def slow_claim(queue: Queue, **kwargs: Any) -> Claim:
        nonlocal offset
        narrow.append(kwargs["narrow"])
        if kwargs["narrow"]:
            offset += 60.0
        elif narrow.count(False) <= slow:
            offset += 3_600.0
        return await claim_due(queue, **kwargs)

    monkeypatch.setattr(Queue, "claim_due", slow_claim)
    async with harness.dispatching(
        config_with(slow_seconds=600.0, narrow_seconds=59.0),
        runtime=replace(real_runtime(), monotonic=lambda: time.monotonic() + offset),
    ):
        await harness.until(lambda: len(narrow) >= 6)
    assert narrow[:6] == [*expected, expected[-1], expected[-1]]


async def test_narrow_period_ends_when_idle_endpoints_cost_more_than_a_full_scan(
    harness: DispatchHarness, monkeypatch: pytest.MonkeyPatch
) -> None:
    """On the claimer's clock, a wide claim takes an hour, and a narrow one 40 minutes without ending its round."""
    offset, narrow = 0.0, list[bool]()
    claim_due = Queue.claim_due

    async def slow_claim(queue: Queue, **kwargs: Any) -> Claim:
        nonlocal offset
        narrow.append(kwargs["narrow"])
        offset += 2400.0 if kwargs["narrow"] else 3600.0
        return replace(await claim_due(queue, **kwargs), wrapped_around=not kwargs["narrow"])

    monkeypatch.setattr(Queue, "claim_due", slow_claim)
    runtime = replace(real_runtime(), monotonic=lambda: time.monotonic() + offset)
    async with harness.dispatching(config_with(narrow_seconds=1e9), runtime=runtime):
        await harness.until(lambda: len(narrow) >= 4)
    assert narrow[:4] == [False, True, True, False]
