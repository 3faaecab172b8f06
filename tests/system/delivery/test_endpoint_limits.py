"""Rate limits, circuit breakers and pauses hold across several real dispatchers, and lose no deliveries."""

import asyncio
import signal
import time
from collections.abc import AsyncIterator, Mapping, Sequence
from contextlib import asynccontextmanager, suppress
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from itertools import pairwise

import pytest

from tests.support.installation import (
    SHORT_LEASE,
    Installation,
    Service,
    add_endpoint,
    api,
    eventually,
    kill,
    metrics,
    wait_for_new_worker,
)
from tests.support.producer import Producer, numbered_events
from tests.support.servers.manual_receiver import ManualReceiver
from tests.support.servers.receiver import Receiver
from tests.system.conftest import SharedRelay

DEADLINE = 90.0

DISPATCHERS = 4

RATE, BURST, BACKLOG = 5.0, 5, 40

PROBE_SECONDS = 1.0 + 5.0
"""Time until another probe may start: the send timeout plus the grace period."""

COOLDOWN, MAX_COOLDOWN = 0.3, 0.6
BREAKER = {
    "breaker_threshold": "5",
    "breaker_cooldown_secs": str(COOLDOWN),
    "breaker_max_cooldown_secs": str(MAX_COOLDOWN),
}
FIRST_FAILURES = 10 * DISPATCHERS
"""Each dispatcher starts with four requests, and sends one at a time after its first failure, until the circuit breaker
opens.
"""

RARE_POLL = {"poll_secs": "60"}
BEFORE_THE_POLL_SECONDS = 50.0
"""A delivery that arrives within this time was not found by polling."""


async def claims(installation: Installation | SharedRelay) -> list[tuple[str, float]]:
    """Return the delivery id and claim time of every attempt except deferrals, ordered by time."""
    rows = await installation.fetch(
        "select delivery_id::text, extract(epoch from at - coalesce(wait_ms, 0) * interval '1 millisecond')::float8"
        " from all_attempts where outcome_class <> 'deferred' order by 2"
    )
    return [(row[0], row[1]) for row in rows]


def max_excess(times: Sequence[float]) -> float:
    """Return the largest amount by which any interval exceeds burst + rate * t."""
    return max(
        count - (BURST + RATE * (last - first))
        for index, first in enumerate(times)
        for count, last in enumerate(times[index:], 1)
    )


def max_transit_seconds(arrivals: Sequence[tuple[str, float]], claimed: Sequence[tuple[str, float]]) -> float:
    """Return the longest delay from claim to arrival, which bounds how much requests can bunch up in transit."""
    return max(
        at - max(claimed_at for claimed_id, claimed_at in claimed if claimed_id == delivery and claimed_at <= at)
        for delivery, at in arrivals
    )


async def assert_within_the_limit(installation: Installation | SharedRelay, receiver: Receiver) -> None:
    """Assert that claims never exceed the rate limit, and that arrivals exceed it only by transit jitter."""
    claimed = await claims(installation)
    # Wait times are stored as 4-byte floats, so allow a hundredth of a token.
    assert max_excess([at for _, at in claimed]) <= 0.01
    arrivals = [(str(arrival.delivery_id), arrival.at) for arrival in receiver.received()]
    jitter = max_transit_seconds(arrivals, claimed)
    print(f"longest delay from claim to arrival: {jitter * 1000:.0f} ms")  # noqa: T201 - informational
    assert max_excess([at for _, at in arrivals]) <= RATE * jitter + 0.01


@pytest.mark.slow
async def test_four_dispatchers_share_one_rate_limit(
    installation: Installation, receiver: Receiver, transport: Mapping[str, str]
) -> None:
    installation.environment |= transport
    gateway = installation.gateway()
    dispatchers = [installation.dispatcher() for _ in range(DISPATCHERS)]
    assert all(dispatcher.started for dispatcher in dispatchers)
    add_endpoint(gateway, receiver.url(), rate_per_second=RATE, burst=BURST)
    await Producer([gateway.url]).post(numbered_events(BACKLOG), DEADLINE)
    await installation.wait_until_delivered(BACKLOG, DEADLINE)

    await assert_within_the_limit(installation, receiver)
    assert len(receiver.received()) == BACKLOG
    assert await installation.value("select bool_and(attempts = 1) from deliveries")
    deferrals = sum(metrics(each)['relay_deliveries_deferred_total{reason="rate_limit"}'] for each in dispatchers)
    assert deferrals > 0
    await assert_deferral_is_reported(installation, gateway)


async def test_two_dispatchers_share_one_rate_limit(gateways_only: SharedRelay, receiver: Receiver) -> None:
    backlog = 3 * BURST
    add_endpoint(gateways_only.gateway, receiver.url(), rate_per_second=RATE, burst=BURST)
    dispatchers = [gateways_only.installation.dispatcher() for _ in range(2)]
    assert all(dispatcher.started for dispatcher in dispatchers)
    await Producer([gateways_only.gateway.url]).post(numbered_events(backlog, prefix="limited"), DEADLINE)
    await gateways_only.wait_until_delivered(backlog, DEADLINE)

    await assert_within_the_limit(gateways_only, receiver)
    assert len(receiver.received()) == backlog
    assert await gateways_only.value("select bool_and(attempts = 1) from deliveries")


async def assert_deferral_is_reported(installation: Installation, gateway: Service) -> None:
    """Assert that a rate-limited delivery shows a deferral that does not count as an attempt."""
    waited = await installation.value(
        "select delivery_id::text from all_attempts where outcome_class = 'deferred' order by at limit 1"
    )
    with api(gateway) as client:
        view = client.get(f"/v1/deliveries/{waited}").json()
    deferred, sent = sorted(view["attempts"], key=lambda attempt: attempt["outcome_class"])
    assert (view["attempt_count"], sent["attempt"], sent["outcome_class"]) == (1, 1, "success")
    assert (deferred["outcome_class"], deferred["reason"]) == ("deferred", "rate_limit")
    assert deferred["deferred_for_ms"] > 0


@pytest.mark.slow
async def test_rate_limit_holds_across_dispatcher_crashes(installation: Installation, receiver: Receiver) -> None:
    gateway = installation.gateway()
    dispatchers = [installation.dispatcher(**SHORT_LEASE) for _ in range(2)]
    assert all(dispatcher.started for dispatcher in dispatchers)
    add_endpoint(gateway, receiver.url("/slow?ms=300"), rate_per_second=RATE, burst=BURST)
    await Producer([gateway.url]).post(numbered_events(BACKLOG), DEADLINE)
    for count, dispatcher in zip((BACKLOG // 4, BACKLOG // 2), dispatchers, strict=True):
        await receiver.wait_for_async(count, DEADLINE)
        killed = dispatcher.worker()
        kill(killed, signal.SIGKILL)
        await wait_for_new_worker(dispatcher, killed)
    await installation.wait_until_delivered(BACKLOG, DEADLINE)
    await assert_within_the_limit(installation, receiver)


@dataclass(slots=True)
class FailingEndpoint:
    """An endpoint that drops every request until `is_healthy` is set. Records each request's monotonic time and id."""

    receiver: ManualReceiver
    is_healthy: bool = False
    requests: list[tuple[float, str]] = field(default_factory=list)
    _changed: asyncio.Condition = field(default_factory=asyncio.Condition)

    async def serve(self) -> None:
        while True:
            request = await self.receiver.next_request(DEADLINE)
            async with self._changed:
                self.requests.append((time.monotonic(), request.delivery_id))
                self._changed.notify_all()
            if self.is_healthy:
                request.respond(200)
            else:
                request.writer.close()

    async def wait_for_requests(self, times: int, timeout: float) -> None:
        """Wait for this many requests. Raises `TimeoutError`."""
        async with asyncio.timeout(timeout), self._changed:
            await self._changed.wait_for(lambda: len(self.requests) >= times)


@asynccontextmanager
async def failing_endpoint() -> AsyncIterator[FailingEndpoint]:
    async with ManualReceiver() as receiver:
        endpoint = FailingEndpoint(receiver)
        serving = asyncio.create_task(endpoint.serve())
        try:
            yield endpoint
        finally:
            serving.cancel()
            with suppress(asyncio.CancelledError):
                await serving


async def test_circuit_breaker_opens_at_its_threshold_and_a_probe_closes_it(gateways_only: SharedRelay) -> None:
    gateway = gateways_only.gateway
    gateways_only.installation.dispatcher(**BREAKER | {"breaker_threshold": "2"})
    async with ManualReceiver() as receiver:
        endpoint = add_endpoint(gateway, receiver.url)

        def breaker_state() -> str:
            with api(gateway) as client:
                return client.get(f"/v1/endpoints/{endpoint['id']}/health").json()["breaker"]["state"]

        await Producer([gateway.url]).post(numbered_events(1, prefix="probed"), DEADLINE)
        for state, status in (("closed", 503), ("closed", 503), ("half_open", 200)):
            request = await receiver.next_request(DEADLINE)
            assert breaker_state() == state
            request.respond(status)
        await gateways_only.wait_until_delivered(1, DEADLINE)
        assert breaker_state() == "closed"


@pytest.mark.slow
async def test_open_circuit_breaker_sends_one_probe_per_cooldown(
    installation: Installation, transport: Mapping[str, str]
) -> None:
    """An endpoint with a backlog of a thousand stays down for many cooldowns, across four dispatchers."""
    backlog, windows = 1_000, 12
    installation.environment |= transport
    async with failing_endpoint() as failing:
        gateway = installation.gateway()
        endpoint = add_endpoint(gateway, failing.receiver.url)
        await Producer([gateway.url]).post(numbered_events(backlog), DEADLINE)
        limits = BREAKER | {"retry_max_attempts": "3"}
        dispatchers = [installation.dispatcher(**limits) for _ in range(DISPATCHERS)]
        opened = "select clock_timestamp(), opened_at, cooldown_until from endpoint_state where breaker <> 'closed'"
        ((seen_at, opened_at, cooldown_until),) = await eventually(
            lambda: installation.fetch(opened), DEADLINE, "the circuit breaker opens"
        )
        probed, first_failures = await wait_for_probes(installation, failing, seen_at, windows)

        assert first_failures <= FIRST_FAILURES
        first_probe_at = await installation.value(
            "select min(claimed_at) from deliveries where claimed_at > $1", seen_at
        )
        assert first_probe_at >= cooldown_until >= opened_at + timedelta(seconds=COOLDOWN)
        gaps = [b[0] - a[0] for a, b in pairwise(probed)]
        print("seconds between probes:", [round(gap, 2) for gap in gaps])  # noqa: T201 - informational
        # A cooldown starts when the failure is recorded, after the request, so the gaps cannot be shorter.
        assert min(gaps) >= MAX_COOLDOWN
        probed_ids = [delivery for _, delivery in probed]
        assert len(set(probed_ids)) == len(probed_ids), "each probe must use a different delivery"
        gauge = f'relay_breaker_open{{consumer="{endpoint["name"]}"}}'
        await eventually(
            lambda: reported(dispatchers, gauge, 1.0), DEADLINE, "the gauge shows the open circuit breaker"
        )

        failing.is_healthy = True
        await installation.wait_until_delivered(backlog, DEADLINE)
        await eventually(lambda: reported(dispatchers, gauge, 0.0), DEADLINE, "the gauge shows the recovery")
    assert await installation.value("select sum(attempts) from deliveries") == len(failing.requests)
    assert await installation.value("select count(*) from deliveries where dead_at is not null") == 0


async def wait_for_probes(
    installation: Installation, failing: FailingEndpoint, since: datetime, number: int
) -> tuple[list[tuple[float, str]], int]:
    """Return the requests for deliveries that were claimed after `since`, and the number of other requests.

    Arrival times cannot tell them apart: a request that was claimed before the circuit breaker opened can be late.
    """
    while True:
        await failing.wait_for_requests(len(failing.requests) + 1, DEADLINE)
        requests = list(failing.requests)
        claimed = await installation.value("select array(select id::text from deliveries where claimed_at > $1)", since)
        probes = [(at, delivery) for at, delivery in requests if delivery in claimed]
        if len(probes) >= number:
            return probes, len(requests) - len(probes)


async def reported(dispatchers: Sequence[Service], gauge: str, value: float) -> bool:
    return sum(metrics(each).get(gauge, 0.0) for each in dispatchers) == value


@pytest.mark.slow
async def test_probe_of_killed_dispatcher_is_replaced_after_its_deadline(installation: Installation) -> None:
    backlog = 50
    async with ManualReceiver() as receiver:
        gateway = installation.gateway()
        add_endpoint(gateway, receiver.url, max_in_flight=4)
        await Producer([gateway.url]).post(numbered_events(backlog), DEADLINE)
        doomed = installation.dispatcher(**SHORT_LEASE, **BREAKER)

        async def half_open() -> bool:
            return bool(await installation.value("select breaker = 'half_open' from endpoint_state"))

        async def fails() -> None:
            while True:
                (await receiver.next_request(DEADLINE)).writer.close()

        failing = asyncio.create_task(fails())

        async def opened() -> bool:
            return bool(await installation.value("select trips >= 1 from endpoint_state"))

        await eventually(opened, DEADLINE, "the circuit breaker has opened")
        failing.cancel()
        with suppress(asyncio.CancelledError):
            await failing
        probe = await receiver.next_request(DEADLINE)
        probed_at = time.monotonic()
        assert await half_open()
        doomed.kill()
        successor = installation.dispatcher(**SHORT_LEASE, **BREAKER)
        assert successor.started

        second = await receiver.next_request(DEADLINE)
        waited = time.monotonic() - probed_at
        print(f"the next probe came after {waited:.1f} s")  # noqa: T201 - informational
        # The first probe's deadline started at its claim, shortly before its request arrived.
        assert waited > PROBE_SECONDS - 1.0
        assert second.delivery_id != probe.delivery_id
        assert receiver.waiting == 0, "more than one probe was sent"
        second.respond(200)
        for _ in range(backlog - 1):
            (await receiver.next_request(DEADLINE)).respond(200)
        await installation.wait_until_delivered(backlog, DEADLINE)


@pytest.mark.slow
async def test_resumed_endpoint_gets_its_backlog_immediately(gateways_only: SharedRelay, receiver: Receiver) -> None:
    installation, gateway = gateways_only.installation, gateways_only.gateway
    endpoint = add_endpoint(gateway, receiver.url())
    assert installation.dispatcher(**RARE_POLL).started
    assert installation.run("endpoints", "pause", endpoint["name"]).returncode == 0
    await Producer([gateway.url]).post(numbered_events(20, prefix="resumed"), DEADLINE)
    assert receiver.received() == []
    assert installation.run("endpoints", "resume", endpoint["name"]).returncode == 0
    await receiver.wait_for_async(20, BEFORE_THE_POLL_SECONDS)
    await gateways_only.wait_until_delivered(20, DEADLINE)
    assert await gateways_only.value("select bool_and(attempts = 1) from deliveries")


@pytest.mark.slow
async def test_raised_rate_limit_applies_immediately(gateways_only: SharedRelay, receiver: Receiver) -> None:
    installation, gateway = gateways_only.installation, gateways_only.gateway
    change = {"rate_per_second": 1_000, "burst": 1_000}
    endpoint = add_endpoint(gateway, receiver.url(), rate_per_second=0.01, burst=1)
    assert installation.dispatcher(**RARE_POLL).started
    await Producer([gateway.url]).post(numbered_events(20, prefix="widened"), DEADLINE)
    await receiver.wait_for_async(1, DEADLINE)
    with api(gateway) as client:
        assert client.patch(f"/v1/endpoints/{endpoint['id']}", json=change).status_code == 200
    # No tokens accrue retroactively, but the new rate adds one every millisecond.
    await receiver.wait_for_async(20, BEFORE_THE_POLL_SECONDS)
    await gateways_only.wait_until_delivered(20, DEADLINE)
