"""Rate limits, circuit breakers and pauses hold across several real dispatchers, and lose no deliveries."""

from __future__ import annotations

import asyncio
import signal
import time
from collections.abc import AsyncIterator, Mapping, Sequence
from contextlib import asynccontextmanager, suppress
from dataclasses import dataclass, field
from itertools import pairwise

import pytest

from tests.support.gate import Gate
from tests.support.installation import (
    BRIEF_LEASE,
    Installation,
    Service,
    add_endpoint,
    api,
    eventually,
    kill,
    metrics,
    replaced,
)
from tests.support.producer import Producer, numbered
from tests.support.receiver import Receiver
from tests.system.conftest import Running

DEADLINE = 90.0

DISPATCHERS = 4

RATE, BURST, BACKLOG = 5.0, 5, 40

PROBE_SECONDS = 1.0 + 5.0
"""Time until another probe may start: the send timeout plus the grace period."""

COOLDOWN, LONGEST_COOLDOWN = 0.3, 0.6
COOLDOWNS = {"breaker_cooldown_secs": str(COOLDOWN), "breaker_max_cooldown_secs": str(LONGEST_COOLDOWN)}
FIRST_FAILURES = 10 * DISPATCHERS
"""Each dispatcher starts with four requests, and sends one at a time after its first failure, until the fifth failure
is recorded.
"""

FAR_POLL = {"poll_secs": "60"}
BEFORE_THE_POLL_SECONDS = 50.0
"""A delivery that arrives within this time was not found by polling."""


async def claims(installation: Installation | Running) -> list[tuple[str, float]]:
    """Return the delivery id and claim time of every attempt except deferrals, ordered by time."""
    rows = await installation.fetch(
        "select delivery_id::text, extract(epoch from at - coalesce(wait_ms, 0) * interval '1 millisecond')::float8"
        " from delivery_attempts where outcome_class <> 'deferred' order by 2"
    )
    return [(row[0], row[1]) for row in rows]


def most_over_the_limit(instants: Sequence[float]) -> float:
    """Return the largest amount by which any interval exceeds burst + rate * t."""
    return max(
        count - (BURST + RATE * (last - first))
        for place, first in enumerate(instants)
        for count, last in enumerate(instants[place:], 1)
    )


def slowest_way(arrivals: Sequence[tuple[str, float]], claimed: Sequence[tuple[str, float]]) -> float:
    """Return the longest delay from claim to arrival, which bounds how much requests can bunch up in transit."""
    return max(at - max(left for who, left in claimed if who == delivery and left <= at) for delivery, at in arrivals)


async def assert_within_the_limit(installation: Installation | Running, receiver: Receiver) -> None:
    """Assert that claims never exceed the rate limit, and that arrivals exceed it only by transit jitter."""
    claimed = await claims(installation)
    # Wait times are stored as 4-byte floats, so allow a hundredth of a token.
    assert most_over_the_limit([at for _, at in claimed]) <= 0.01
    arrivals = [(str(arrival.delivery_id), arrival.at) for arrival in receiver.received()]
    jitter = slowest_way(arrivals, claimed)
    print(f"longest delay from claim to arrival: {jitter * 1000:.0f} ms")  # noqa: T201 - informational
    assert most_over_the_limit([at for _, at in arrivals]) <= RATE * jitter + 0.01


@pytest.mark.slow
async def test_four_dispatchers_send_a_limited_endpoint_no_more_than_one_would(
    installation: Installation, receiver: Receiver, transport: Mapping[str, str]
) -> None:
    installation.environment |= transport
    gateway = installation.gateway()
    dispatchers = [installation.dispatcher() for _ in range(DISPATCHERS)]
    assert all(dispatcher.started for dispatcher in dispatchers)
    add_endpoint(gateway, receiver.url(), rate_per_second=RATE, burst=BURST)
    await Producer([gateway.url]).post(numbered(BACKLOG), DEADLINE)
    await installation.all_closed(BACKLOG, DEADLINE)

    await assert_within_the_limit(installation, receiver)
    assert len(receiver.received()) == BACKLOG
    assert await installation.value("select bool_and(attempts = 1) from deliveries")
    told = sum(metrics(each)['relay_deliveries_deferred_total{reason="rate_limit"}'] for each in dispatchers)
    assert told > 0
    await assert_told_as_deferred(installation, gateway)


async def test_two_dispatchers_share_one_rate_limit(undispatched: Running, receiver: Receiver) -> None:
    backlog = 3 * BURST
    add_endpoint(undispatched.gateway, receiver.url(), rate_per_second=RATE, burst=BURST)
    dispatchers = [undispatched.installation.dispatcher() for _ in range(2)]
    assert all(dispatcher.started for dispatcher in dispatchers)
    await Producer([undispatched.gateway.url]).post(numbered(backlog, prefix="limited"), DEADLINE)
    await undispatched.all_closed(backlog, DEADLINE)

    await assert_within_the_limit(undispatched, receiver)
    assert len(receiver.received()) == backlog
    assert await undispatched.value("select bool_and(attempts = 1) from deliveries")


async def assert_told_as_deferred(installation: Installation, gateway: Service) -> None:
    """Assert that a rate-limited delivery shows a deferral that does not count as an attempt."""
    waited = await installation.value(
        "select delivery_id::text from delivery_attempts where outcome_class = 'deferred' order by at limit 1"
    )
    with api(gateway) as client:
        shown = client.get(f"/v1/deliveries/{waited}").json()
    deferred, sent = sorted(shown["attempts"], key=lambda attempt: attempt["outcome_class"])
    assert (shown["attempt_count"], sent["attempt"], sent["outcome_class"]) == (1, 1, "success")
    assert (deferred["outcome_class"], deferred["reason"]) == ("deferred", "rate_limit")
    assert deferred["deferred_for_ms"] > 0


@pytest.mark.slow
async def test_a_limit_holds_while_a_dispatcher_is_killed_and_started_again(
    installation: Installation, receiver: Receiver
) -> None:
    gateway = installation.gateway()
    dispatchers = [installation.dispatcher(**BRIEF_LEASE) for _ in range(2)]
    assert all(dispatcher.started for dispatcher in dispatchers)
    add_endpoint(gateway, receiver.url("/slow?ms=300"), rate_per_second=RATE, burst=BURST)
    await Producer([gateway.url]).post(numbered(BACKLOG), DEADLINE)
    for count, dispatcher in zip((BACKLOG // 4, BACKLOG // 2), dispatchers, strict=True):
        await receiver.arrive(count, DEADLINE)
        killed = dispatcher.worker()
        kill(killed, signal.SIGKILL)
        await replaced(dispatcher, killed)
    await installation.all_closed(BACKLOG, DEADLINE)
    await assert_within_the_limit(installation, receiver)


@dataclass(slots=True)
class Doorman:
    """An endpoint that drops every request until `is_healthy` is set. Records each request's monotonic time and id."""

    gate: Gate
    answers: bool = False
    came: list[tuple[float, str]] = field(default_factory=list)
    _changed: asyncio.Condition = field(default_factory=asyncio.Condition)

    async def serve(self) -> None:
        while True:
            visit = await self.gate.visit(DEADLINE)
            async with self._changed:
                self.came.append((time.monotonic(), visit.delivery_id))
                self._changed.notify_all()
            if self.answers:
                visit.answer(200)
            else:
                visit.writer.close()

    async def visited(self, times: int, within: float) -> None:
        """Wait for this many requests. Raises `TimeoutError`."""
        async with asyncio.timeout(within), self._changed:
            await self._changed.wait_for(lambda: len(self.came) >= times)


@asynccontextmanager
async def doorman() -> AsyncIterator[Doorman]:
    async with Gate() as gate:
        made = Doorman(gate)
        serving = asyncio.create_task(made.serve())
        try:
            yield made
        finally:
            serving.cancel()
            with suppress(asyncio.CancelledError):
                await serving


def probes(came: Sequence[tuple[float, str]]) -> list[tuple[float, str]]:
    """Return the requests after the first gap of at least one cooldown."""
    first = next(place for place, (a, b) in enumerate(pairwise(came), 1) if b[0] - a[0] >= COOLDOWN)
    return list(came[first:])


@pytest.mark.slow
async def test_a_thousand_deliveries_behind_an_open_breaker_cost_one_connection_per_cooldown_and_no_attempt(
    installation: Installation, transport: Mapping[str, str]
) -> None:
    """An endpoint with a backlog of a thousand stays down for many cooldowns, across four dispatchers."""
    owed, windows = 1_000, 12
    installation.environment |= transport
    async with doorman() as door:
        gateway = installation.gateway()
        endpoint = add_endpoint(gateway, door.gate.url)
        await Producer([gateway.url]).post(numbered(owed), DEADLINE)
        limits = COOLDOWNS | {"retry_max_attempts": "3"}
        dispatchers = [installation.dispatcher(**limits) for _ in range(DISPATCHERS)]
        await enough_probes(door, windows)

        probed = probes(door.came)
        assert len(door.came) - len(probed) <= FIRST_FAILURES
        gaps = [b[0] - a[0] for a, b in pairwise(door.came[-len(probed) - 1 :])]
        print("seconds between probes:", [round(gap, 2) for gap in gaps])  # noqa: T201 - informational
        # A cooldown starts when the failure is recorded, after the request, so the gaps cannot be shorter.
        assert min(gaps) >= COOLDOWN
        assert min(gaps[1:]) >= LONGEST_COOLDOWN
        asked = [delivery for _, delivery in probed]
        assert len(set(asked)) == len(asked), "each probe must use a different delivery"
        gauge = f'relay_breaker_open{{consumer="{endpoint["name"]}"}}'
        await eventually(
            lambda: reported(dispatchers, gauge, 1.0), DEADLINE, "the gauge shows the open circuit breaker"
        )

        door.answers = True
        await installation.all_closed(owed, DEADLINE)
        await eventually(lambda: reported(dispatchers, gauge, 0.0), DEADLINE, "the gauge shows the recovery")
    assert await installation.value("select sum(attempts) from deliveries") == len(door.came)
    assert await installation.value("select count(*) from deliveries where dead_at is not null") == 0


async def enough_probes(door: Doorman, number: int) -> None:
    while True:
        await door.visited(len(door.came) + 1, DEADLINE)
        with suppress(StopIteration):
            if len(probes(door.came)) >= number:
                return


async def reported(dispatchers: Sequence[Service], gauge: str, value: float) -> bool:
    return sum(metrics(each).get(gauge, 0.0) for each in dispatchers) == value


@pytest.mark.slow
async def test_a_probe_whose_process_was_killed_is_replaced_after_its_deadline(installation: Installation) -> None:
    owed = 50
    async with Gate() as gate:
        gateway = installation.gateway()
        add_endpoint(gateway, gate.url, max_in_flight=4)
        await Producer([gateway.url]).post(numbered(owed), DEADLINE)
        doomed = installation.dispatcher(**BRIEF_LEASE, **COOLDOWNS)

        async def half_open() -> bool:
            return bool(await installation.value("select breaker = 'half_open' from endpoint_state"))

        async def fails() -> None:
            while True:
                (await gate.visit(DEADLINE)).writer.close()

        failing = asyncio.create_task(fails())

        async def opened() -> bool:
            return bool(await installation.value("select trips >= 1 from endpoint_state"))

        await eventually(opened, DEADLINE, "the circuit breaker has opened")
        failing.cancel()
        with suppress(asyncio.CancelledError):
            await failing
        probe = await gate.visit(DEADLINE)
        probed_at = time.monotonic()
        assert await half_open()
        doomed.kill()
        heir = installation.dispatcher(**BRIEF_LEASE, **COOLDOWNS)
        assert heir.started

        second = await gate.visit(DEADLINE)
        waited = time.monotonic() - probed_at
        print(f"the next probe came after {waited:.1f} s")  # noqa: T201 - informational
        # The first probe's deadline started at its claim, shortly before its request arrived.
        assert waited > PROBE_SECONDS - 1.0
        assert second.delivery_id != probe.delivery_id
        assert gate.waiting == 0, "more than one probe was sent"
        second.answer(200)
        for _ in range(owed - 1):
            (await gate.visit(DEADLINE)).answer(200)
        await installation.all_closed(owed, DEADLINE)


async def test_an_endpoint_that_is_resumed_gets_what_it_is_owed_at_once(
    undispatched: Running, receiver: Receiver
) -> None:
    installation, gateway = undispatched.installation, undispatched.gateway
    endpoint = add_endpoint(gateway, receiver.url())
    assert installation.dispatcher(**FAR_POLL).started
    assert installation.run("endpoints", "pause", endpoint["name"]).returncode == 0
    await Producer([gateway.url]).post(numbered(20, prefix="resumed"), DEADLINE)
    assert receiver.received() == []
    assert installation.run("endpoints", "resume", endpoint["name"]).returncode == 0
    await receiver.arrive(20, BEFORE_THE_POLL_SECONDS)
    await undispatched.all_closed(20, DEADLINE)
    assert await undispatched.value("select bool_and(attempts = 1) from deliveries")


@pytest.mark.slow
async def test_a_limit_that_is_widened_holds_from_the_next_claim_on(undispatched: Running, receiver: Receiver) -> None:
    installation, gateway = undispatched.installation, undispatched.gateway
    change = {"rate_per_second": 1_000, "burst": 1_000}
    endpoint = add_endpoint(gateway, receiver.url(), rate_per_second=0.01, burst=1)
    assert installation.dispatcher(**FAR_POLL).started
    await Producer([gateway.url]).post(numbered(20, prefix="widened"), DEADLINE)
    await receiver.arrive(1, DEADLINE)
    with api(gateway) as client:
        assert client.patch(f"/v1/endpoints/{endpoint['id']}", json=change).status_code == 200
    # No tokens accrue retroactively, but the new rate adds one every millisecond.
    await receiver.arrive(20, BEFORE_THE_POLL_SECONDS)
    await undispatched.all_closed(20, DEADLINE)
