"""The claimer switches to narrow scans when claims are slow, without losing deliveries."""

from __future__ import annotations

import time
from dataclasses import replace
from typing import Any

import pytest

from relay.domain.telemetry.events import AttemptsRecorded
from relay.store.queue.deliveries import Claim, Queue
from tests.support.dispatching import TUNING, House
from tests.support.receiver import Receiver
from tests.support.world import real_ambient


def tuned(**changes):
    return replace(TUNING, claim=replace(TUNING.claim, poll_seconds=0.05, **changes))


@pytest.fixture
def asked(monkeypatch: pytest.MonkeyPatch) -> list[bool]:
    """Record whether each claim was narrow."""
    narrow: list[bool] = []
    claim_due = Queue.claim_due

    async def noting(queue: Queue, **wanted: Any) -> Claim:
        narrow.append(wanted["narrow"])
        return await claim_due(queue, **wanted)

    monkeypatch.setattr(Queue, "claim_due", noting)
    return narrow


async def test_after_a_slow_claim_come_narrow_ones_and_then_a_wide_one_again(
    house: House, receiver: Receiver, asked: list[bool]
) -> None:
    """Every claim counts as slow here."""
    endpoint = await house.endpoint(receiver.url("/ok"))
    await house.events(20, endpoint)
    passed = 0.0
    ambient = replace(real_ambient(), monotonic=lambda: time.monotonic() + passed)
    async with house.dispatching(tuned(slow_seconds=-1.0, narrow_seconds=30.0), ambient=ambient, timeout_seconds=20.0):
        await house.until(lambda: True in asked)
        passed += 30.0
        await house.until(lambda: True in asked and False in asked[asked.index(True) :])
        await house.events(20, endpoint)
        await house.until(lambda: sum(len(each.attempts) for each in house.heard(AttemptsRecorded)) == 40)
    assert asked[:2] == [False, True]


async def test_claims_that_are_quick_are_wide(house: House, receiver: Receiver, asked: list[bool]) -> None:
    await house.event(await house.endpoint(receiver.url("/ok")))
    async with house.dispatching(tuned(slow_seconds=60.0)):
        await house.until(lambda: bool(house.heard(AttemptsRecorded)))
    assert True not in asked


@pytest.mark.parametrize(("slow", "expected"), [(1, [False, True, False, False]), (2, [False, True, False, True])])
async def test_one_claim_that_was_held_up_makes_claims_narrow_for_moments_and_two_for_long(
    house: House, monkeypatch: pytest.MonkeyPatch, slow: int, expected: list[bool]
) -> None:
    """On the claimer's clock, the first `slow` wide claims take an hour each, and narrow claims take a minute."""
    passed, narrow = 0.0, list[bool]()
    claim_due = Queue.claim_due

    async def taking_long(queue: Queue, **wanted: Any) -> Claim:
        nonlocal passed
        narrow.append(wanted["narrow"])
        if wanted["narrow"]:
            passed += 60.0
        elif narrow.count(False) <= slow:
            passed += 3_600.0
        return await claim_due(queue, **wanted)

    monkeypatch.setattr(Queue, "claim_due", taking_long)
    async with house.dispatching(
        tuned(slow_seconds=600.0, narrow_seconds=59.0),
        ambient=replace(real_ambient(), monotonic=lambda: time.monotonic() + passed),
    ):
        await house.until(lambda: len(narrow) >= 6)
    assert narrow[:6] == [*expected, expected[-1], expected[-1]]
