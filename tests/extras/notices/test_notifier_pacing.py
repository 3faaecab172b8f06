"""The notifier searches for problems every 20 seconds, but a test notice does not wait for that."""

from dataclasses import replace
from datetime import timedelta

import pytest

from relay.extras.notices.notifier import INTERVAL_SECONDS
from tests.extras.notices.team import team
from tests.support.credentials import bearer
from tests.support.failing import fail
from tests.support.notices import create_notifier, pass_time

__all__ = ["team"]


class Rounds:
    """A notifier's loop, whose clock a test sets."""

    def __init__(self, harness):
        self._harness, self._seconds = harness, 0
        notifier = create_notifier(harness)
        notifier.runtime = replace(notifier.runtime, monotonic=lambda: self._seconds)
        self._loop = notifier.loop(heartbeat_seconds=5)

    async def notices_at(self, seconds):
        self._seconds = seconds
        while (await self._loop.step()).has_more:
            pass
        return len(await self._harness.sql("select from journal where type = 'relay.notice'"))


@pytest.fixture
async def rounds(harness, team):
    harness.default_headers[:] = [bearer((await harness.credentials.key("admin", "ingest")).secret)]
    await team.subscribe()
    rounds = Rounds(harness)
    assert await rounds.notices_at(0) == 0
    return rounds


async def test_problem_waits_for_the_next_search(harness, team, rounds):
    await harness.create(name="ledger")
    await team.attempt(fail)
    await pass_time(harness, timedelta(minutes=3))
    assert await rounds.notices_at(INTERVAL_SECONDS - 1) == 0
    assert await rounds.notices_at(INTERVAL_SECONDS) == 1


async def test_test_notice_does_not_wait(harness, rounds):
    await harness.send("POST", "/v1/notices/test", {})
    assert await rounds.notices_at(1) == 1
