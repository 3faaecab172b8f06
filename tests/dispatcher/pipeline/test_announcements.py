"""The first responder sends announced deliveries without a scan, and another dispatcher steps in if it is stuck."""

from __future__ import annotations

from dataclasses import replace

import pytest

from relay.domain.telemetry.events import Loop, LoopSucceeded
from relay.store.queue.scans import FIRST_ENDPOINT, ScanPage, ScanStore
from relay.store.queue.wakeups import FIRST_RESPONDER_LOCK
from tests.support.dispatching import DEADLINE, TUNING
from tests.support.reused_database import REUSE_DATABASE

pytestmark = REUSE_DATABASE

NO_POLLING = replace(TUNING, claim=replace(TUNING.claim, poll_seconds=3_600.0))


async def empty_page(*_, **__):
    return ScanPage({}, FIRST_ENDPOINT)


@pytest.mark.parametrize("is_other_first_responder_stuck", [False, True])
async def test_announced_backlog_is_delivered(harness, receiver, monkeypatch, is_other_first_responder_stuck):
    endpoint = await harness.endpoint(receiver.url("/ok"), max_in_flight=2)
    async with harness.database.transaction() as other:
        if is_other_first_responder_stuck:
            await other.execute("select pg_advisory_xact_lock($1)", FIRST_RESPONDER_LOCK)
        else:
            monkeypatch.setattr(ScanStore, "page", empty_page)
        async with harness.dispatching(NO_POLLING):
            await harness.until(lambda: any(each.loop is Loop.WAKEUPS for each in harness.emitted(LoopSucceeded)))
            receipts = await harness.events(7, endpoint)
            await receiver.wait_for_async(7, DEADLINE)
    assert [(await harness.delivery(each)).status for each in receipts] == ["delivered"] * 7
