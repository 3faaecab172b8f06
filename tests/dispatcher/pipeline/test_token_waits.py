"""Without polling, two dispatchers drain rate-limited backlogs and stay within each bucket."""

import pytest

from benchmarks.scenarios.limited import needed_burst
from relay.domain.endpoints.config import Ordering
from tests.dispatcher.pipeline.running import until_closed
from tests.dispatcher.pipeline.scheduling import NO_POLLING, until_listening

RATE, BURST, BACKLOG = 10, 6, 40
ENDPOINTS = [
    ("/ok", {}),
    ("/ok", {"max_in_flight": 1}),
    ("/ok", {"ordering": Ordering.ENDPOINT}),
    ("/slow?ms=250", {"max_in_flight": 3}),
    ("/slow?ms=1000", {}),
]
CLAIMS = """
select array_agg(date_part('epoch', d.claimed_at - now()) order by d.claimed_at), max(d.attempts), max(a.deferrals)
from deliveries d, lateral (
    select count(*) as deferrals from delivery_attempts where delivery_id = d.id and reason = 'rate_limit'
) a
where d.endpoint_id = $1
"""


@pytest.mark.slow
@pytest.mark.usefixtures("housekeeping")
async def test_backlog_and_the_next_event_are_delivered(harness, receiver):
    endpoints = [
        await harness.endpoint(receiver.url(path), rate_per_second=RATE, burst=BURST, **options)
        for path, options in ENDPOINTS
    ]
    async with harness.dispatching(NO_POLLING), harness.dispatching(NO_POLLING):
        await until_listening(harness)
        await harness.events(BACKLOG, *endpoints)
        await until_closed(harness, BACKLOG)
        await harness.events(1, *endpoints)
        await until_closed(harness, BACKLOG + 1)
    async with harness.database.connection() as connection:
        for endpoint in endpoints:
            times, attempts, deferrals = await connection.fetchrow(CLAIMS, endpoint)
            assert needed_burst(times, RATE) <= BURST + 0.01
            assert (len(times), attempts) == (BACKLOG + 1, 1)
            assert deferrals <= 1
