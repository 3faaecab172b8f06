"""When a dispatcher stalls beyond its lease, another takes over, and the late outcome changes nothing."""

import asyncio
import signal

import pytest

from tests.support.installation import Installation, add_endpoint, eventually, kill, metrics
from tests.support.leases import expire_leases
from tests.support.producer import Producer, numbered_events
from tests.support.servers.manual_receiver import ManualReceiver
from tests.system.conftest import SharedRelay

DEADLINE = 60.0


@pytest.mark.slow
async def test_late_outcome_is_recorded_but_does_not_change_the_delivery(gateways_only: SharedRelay) -> None:
    installation, gateway = gateways_only.installation, gateways_only.gateway
    async with ManualReceiver() as receiver:
        stalled = installation.dispatcher()
        add_endpoint(gateway, receiver.url)
        await Producer([gateway.url]).post(numbered_events(1, prefix="stalled"), DEADLINE)
        first = await receiver.next_request(DEADLINE)
        worker = stalled.worker()
        kill(worker, signal.SIGSTOP)
        first.respond(200)
        await expire_leases(installation)

        successor = installation.dispatcher()
        second = await receiver.next_request(DEADLINE)
        assert (second.delivery_id, second.attempt) == (first.delivery_id, 2)

        # The stalled dispatcher resumes during its successor's attempt, and records its outcome.
        kill(worker, signal.SIGCONT)

        async def both_recorded() -> bool:
            return bool(await gateways_only.value("select count(*) = 2 from all_attempts"))

        await eventually(both_recorded, DEADLINE, "the expired lease and the late attempt are both recorded")
        row = (await gateways_only.fetch("select status::text, attempts, lease_token from deliveries"))[0]
        reaped, late = await gateways_only.fetch(
            "select attempt, outcome_class::text, error_class, lease_token from all_attempts order by at"
        )
        assert (row["status"], row["attempts"]) == ("in_flight", 2), "the late outcome changed the successor's claim"
        assert (reaped["attempt"], reaped["error_class"]) == (1, "lease_expired")
        assert late["attempt"] == 1
        assert late["error_class"] != "lease_expired", "the late attempt must record the worker's own result"
        assert late["lease_token"] == reaped["lease_token"] != row["lease_token"]

        second.respond(500)
        third = await receiver.next_request(DEADLINE)
        assert (third.delivery_id, third.attempt) == (first.delivery_id, 3)
        third.respond(200)
        await gateways_only.wait_until_delivered(1, DEADLINE)
        assert receiver.waiting == 0, "the delivery was sent a fourth time"

    attempts = await gateways_only.fetch("select attempt, outcome_class::text from all_attempts order by at")
    assert [row["attempt"] for row in attempts] == [1, 1, 2, 3]
    assert [row["outcome_class"] for row in attempts][2:] == ["retryable", "success"]
    assert metrics(stalled)["relay_leases_lost_total"] == 1
    assert metrics(successor)["relay_leases_lost_total"] == 0
    assert metrics(successor)["relay_leases_reaped_total"] + metrics(stalled)["relay_leases_reaped_total"] == 1


ENDPOINTS = 10
TIMEOUT_SECONDS = 15


@pytest.mark.slow
async def test_dispatcher_stall_does_not_count_as_endpoint_failure(installation: Installation) -> None:
    """The endpoints respond while the dispatcher is frozen beyond its timeouts, but not beyond its lease."""
    timeouts = dict.fromkeys(("read_timeout_secs", "total_timeout_secs"), str(TIMEOUT_SECONDS))
    gateway, dispatcher = installation.gateway(), installation.dispatcher(lease_secs="120", **timeouts)
    async with ManualReceiver() as receiver:
        for _ in range(ENDPOINTS):
            add_endpoint(gateway, receiver.url)
        await Producer([gateway.url]).post(numbered_events(1), DEADLINE)
        requests = await receiver.next_requests(ENDPOINTS, DEADLINE)
        worker = dispatcher.worker()
        kill(worker, signal.SIGSTOP)
        for request in requests:
            request.respond(200)
        await asyncio.sleep(TIMEOUT_SECONDS + 2)
        kill(worker, signal.SIGCONT)

        async def accept_retries():
            while True:
                (await receiver.next_request(2 * DEADLINE)).respond(200)

        accepting = asyncio.create_task(accept_retries())
        await installation.wait_until_delivered(1, DEADLINE)
        accepting.cancel()
    classes = {row[0] for row in await installation.fetch("select distinct error_class from all_attempts")}
    assert classes <= {None, "cut_short"}
    assert await installation.value("select sum(failures) from endpoint_state") == 0


@pytest.mark.slow
async def test_stalled_gateway_does_not_block_other_gateways(installation: Installation) -> None:
    gateways = [installation.gateway(), installation.gateway()]
    stalled = gateways[0].worker()
    await Producer([gateway.url for gateway in gateways], connections=8).post(
        numbered_events(100, prefix="before"), DEADLINE
    )
    kill(stalled, signal.SIGSTOP)
    await Producer([gateways[1].url], connections=8).post(numbered_events(100, prefix="while"), DEADLINE)
    kill(stalled, signal.SIGCONT)
    await Producer([gateways[0].url], connections=8).post(numbered_events(100, prefix="after"), DEADLINE)
    assert await installation.value("select count(*) from journal") == 300
