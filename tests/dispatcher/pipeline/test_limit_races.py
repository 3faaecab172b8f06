"""Under concurrent endpoint changes, every delivery finishes, no slot leaks and nothing deadlocks."""

import random
from collections.abc import Awaitable, Callable, Sequence
from contextlib import AsyncExitStack
from dataclasses import replace
from uuid import UUID

import pytest

from relay.dispatcher import ClaimConfig
from relay.domain.delivery.breaker_policy import BreakerPolicy
from relay.domain.endpoints.config import EndpointState
from relay.domain.telemetry.events import InFlightChanged, ProcessStopped
from relay.store.queue.limits import QueueLimits
from tests.support.consistency import assert_consistent
from tests.support.dispatching import RETRY, TENANT, TUNING, DispatchHarness
from tests.support.installation import WaitTimeout, eventually
from tests.support.runtime import fast_runtime
from tests.support.servers.receiver import Receiver
from tests.support.variants import slow_after

pytestmark = [pytest.mark.own_database, pytest.mark.usefixtures("housekeeping")]

LIMITS = QueueLimits(breaker=BreakerPolicy(threshold=3, cooldown_seconds=0.05, max_cooldown_seconds=0.1))
MANY_RETRIES = replace(RETRY, max_attempts=1_000)
BUSY = replace(TUNING, concurrency=16, claim=ClaimConfig(batch=100, lease_seconds=4.0, poll_seconds=0.5))
DEADLINE = 60.0

PATHS = (
    "/ok/a",
    "/flaky/b?pct=60&seed=1",
    "/flaky/c?pct=50&status=429",
    "/flaky/d?pct=10&status=410",
    "/slow/e?ms=30",
    "/toggle/f?every=7",
    "/slow/g?ms=20&status=503",
)


def disruptions(
    harness: DispatchHarness, endpoints: Sequence[UUID], rng: random.Random
) -> list[Callable[[], Awaitable[object]]]:
    """Return actions that simulate operators, timeouts and other processes."""

    def pick_endpoint() -> UUID:
        return rng.choice(endpoints)

    def limit() -> Awaitable[object]:
        rate, burst = rng.choice([5.0, 100.0, 100_000.0]), rng.choice([1, 5, 100_000])
        return harness.endpoints.update(
            TENANT,
            pick_endpoint(),
            lambda config: replace(config, rate_per_second=rate, burst=burst, max_in_flight=rng.choice([1, 4, 64])),
        )

    return [
        lambda: harness.endpoints.set_state(TENANT, pick_endpoint(), EndpointState.PAUSED),
        lambda: harness.endpoints.set_state(TENANT, pick_endpoint(), EndpointState.ACTIVE),
        limit,
        lambda: harness.events(5, *rng.sample(endpoints, 3)),
        lambda: harness.execute(
            "update deliveries set lease_until = now() where id in"
            " (select id from deliveries where status = 'in_flight' and random() < 0.2 for update skip locked)"
        ),
        lambda: harness.queue.reap(batch=100),
        lambda: harness.execute("update endpoint_state set probe_until = now() where breaker = 'half_open'"),
        lambda: harness.terminate_connections(rng.choice(["claims", "records"])),
    ]


@pytest.mark.parametrize(("events", "steps"), slow_after(1, [(10, 30), (50, 150)]))
async def test_backlog_drains_under_concurrent_disruptions(
    harness: DispatchHarness, receiver: Receiver, events: int, steps: int
) -> None:
    rng = random.Random(12)
    endpoints = [await harness.endpoint(receiver.url(path), max_in_flight=64, timeout_seconds=2.0) for path in PATHS]
    async with AsyncExitStack() as stack:
        for _ in range(2):
            await stack.enter_async_context(
                harness.dispatching(BUSY, retry=MANY_RETRIES, gates=LIMITS, runtime=fast_runtime(1.0))
            )
        await harness.events(events, *endpoints)
        for _ in range(steps):
            await rng.choice(disruptions(harness, endpoints, rng))()
            await until_more_events(harness, len(harness.recorder.events))
        # The last endpoint never succeeds.
        assert await harness.endpoints.remove(TENANT, endpoints[-1])
        await until_drained(harness)
    assert await deadlocks(harness) == 0
    await assert_consistent(harness.dsn)
    assert [each.abandoned for each in harness.emitted(ProcessStopped)] == [0, 0]
    assert harness.emitted(InFlightChanged)[-1].count == 0


async def until_more_events(harness: DispatchHarness, than: int) -> None:
    await harness.until(lambda: len(harness.recorder.events) > than)


async def until_drained(harness: DispatchHarness) -> None:
    """Keep resuming all endpoints until no delivery is pending or in flight."""

    async def is_drained() -> bool:
        await harness.execute("update endpoints set status = 'active', rate_per_second = 1e5, burst = 100000")
        async with harness.database.connection() as connection:
            pending = await connection.fetch(
                "select d.endpoint_id, d.status::text, count(*), min(d.due_at) - now() as due, max(s::text) as state"
                " from deliveries d join endpoint_state s on s.endpoint_id = d.endpoint_id"
                " where d.status in ('pending', 'in_flight') group by 1, 2"
            )
        remaining[:] = [tuple(row) for row in pending]
        return not pending

    remaining: list[object] = []
    try:
        await eventually(is_drained, DEADLINE, "the backlog is drained")
    except WaitTimeout as error:
        raise WaitTimeout(f"{error}\n{remaining}") from None


async def deadlocks(harness: DispatchHarness) -> int:
    async with harness.database.connection() as connection:
        found = await connection.fetchval("select deadlocks from pg_stat_database where datname = current_database()")
    return int(found)
