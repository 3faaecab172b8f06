"""Replays keep journal order across pages, although receipt IDs are random within a batch."""

from tests.services.ordering.ordered_events import claim
from tests.services.resending.replays import start, steps
from tests.support.failing import succeed


async def test_pages_of_a_replay_follow_the_journal(harness):
    posted = [each["event_id"] for each in await harness.post_batch(24)]
    await start(harness, await harness.create(ordering="endpoint"))
    arrived = []

    while await steps(harness, page_size=2).take_step():
        while claimed := await claim(harness):
            await harness.sql("update endpoint_state set tokens_at = now() - interval '1 hour'")
            arrived += claimed
            await succeed(harness, *claimed.values())

    assert arrived == posted
