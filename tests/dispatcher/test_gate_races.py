"""Under concurrent endpoint changes, every delivery finishes, no slot leaks and nothing deadlocks."""

from __future__ import annotations

import random
from collections.abc import Awaitable, Callable, Sequence
from contextlib import AsyncExitStack
from dataclasses import replace
from uuid import UUID

import pytest

from relay.dispatcher import ClaimTuning
from relay.domain.delivery.circuit_breaker import BreakerPolicy
from relay.domain.endpoints.config import EndpointState
from relay.domain.telemetry.events import InFlightChanged, ProcessStopped
from relay.store.queue.deliveries import Gates
from tests.support.dispatching import RETRY, TENANT, TUNING, House
from tests.support.installation import NotInTime, eventually
from tests.support.receiver import Receiver
from tests.support.variants import slow_after
from tests.support.verified import assert_right
from tests.support.world import hurried_ambient

pytestmark = pytest.mark.usefixtures("housekeeping")

GATES = Gates(breaker=BreakerPolicy(threshold=3, cooldown_seconds=0.05, max_cooldown_seconds=0.1))
STUBBORN = replace(RETRY, max_attempts=1_000)
BUSY = replace(TUNING, concurrency=16, claim=ClaimTuning(batch=100, lease_seconds=4.0, poll_seconds=0.5))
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


def moves(house: House, endpoints: Sequence[UUID], draw: random.Random) -> list[Callable[[], Awaitable[object]]]:
    """Return actions that simulate operators, timeouts and other processes."""

    def one() -> UUID:
        return draw.choice(endpoints)

    def limit() -> Awaitable[object]:
        rate, burst = draw.choice([5.0, 100.0, 100_000.0]), draw.choice([1, 5, 100_000])
        return house.endpoints.update(
            TENANT,
            one(),
            lambda config: replace(config, rate_per_second=rate, burst=burst, max_in_flight=draw.choice([1, 4, 64])),
        )

    return [
        lambda: house.endpoints.set_state(TENANT, one(), EndpointState.PAUSED),
        lambda: house.endpoints.set_state(TENANT, one(), EndpointState.ACTIVE),
        limit,
        lambda: house.events(5, *draw.sample(endpoints, 3)),
        lambda: house.execute(
            "update deliveries set lease_until = now() where status = 'in_flight' and random() < 0.2"
        ),
        lambda: house.queue.reap(batch=100),
        lambda: house.execute("update endpoint_state set probe_until = now() where breaker = 'half_open'"),
        lambda: house.cut_connections(draw.choice(["claims", "records"])),
    ]


@pytest.mark.parametrize(("events", "steps"), slow_after(1, [(10, 30), (50, 150)]))
async def test_whatever_moves_lanes_at_once_everything_owed_comes_to_its_end(
    house: House, receiver: Receiver, events: int, steps: int
) -> None:
    draw = random.Random(12)
    endpoints = [await house.endpoint(receiver.url(path), max_in_flight=64, timeout_seconds=2.0) for path in PATHS]
    async with AsyncExitStack() as stack:
        for _ in range(2):
            await stack.enter_async_context(
                house.dispatching(BUSY, retry=STUBBORN, gates=GATES, ambient=hurried_ambient(1.0))
            )
        await house.events(events, *endpoints)
        for _ in range(steps):
            await draw.choice(moves(house, endpoints, draw))()
            await more_happens(house, len(house.ear.heard))
        # The last endpoint never succeeds.
        assert await house.endpoints.remove(TENANT, endpoints[-1])
        await all_ended(house)
    assert await deadlocks(house) == 0
    await assert_right(house.dsn)
    assert [each.abandoned for each in house.heard(ProcessStopped)] == [0, 0]
    assert house.heard(InFlightChanged)[-1].count == 0


async def more_happens(house: House, than: int) -> None:
    await house.until(lambda: len(house.ear.heard) > than)


async def all_ended(house: House) -> None:
    """Keep resuming all endpoints until no delivery is pending or in flight."""

    async def ended() -> bool:
        await house.execute("update endpoints set status = 'active', rate_per_second = 1e5, burst = 100000")
        async with house.database.connection() as connection:
            owed = await connection.fetch(
                "select d.endpoint_id, d.status::text, count(*), min(d.due_at) - now() as due, max(s::text) as lane"
                " from deliveries d join endpoint_state s on s.endpoint_id = d.endpoint_id"
                " where d.status in ('pending', 'in_flight') group by 1, 2"
            )
        left[:] = [tuple(row) for row in owed]
        return not owed

    left: list[object] = []
    try:
        await eventually(ended, DEADLINE, "the backlog is drained")
    except NotInTime as late:
        raise NotInTime(f"{late}\n{left}") from None


async def deadlocks(house: House) -> int:
    async with house.database.connection() as connection:
        found = await connection.fetchval("select deadlocks from pg_stat_database where datname = current_database()")
    return int(found)
