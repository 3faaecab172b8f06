"""When a dispatcher stalls beyond its lease, another takes over, and the late outcome changes nothing."""

from __future__ import annotations

import asyncio
import signal

import pytest

from tests.support.gate import Gate
from tests.support.installation import Installation, add_endpoint, eventually, kill, metrics
from tests.support.leases import expire_leases
from tests.support.producer import Producer, numbered

DEADLINE = 60.0


@pytest.mark.usefixtures("patient")
async def test_a_stalled_dispatchers_late_outcome_is_kept_as_an_attempt_and_refused_by_its_token(
    installation: Installation,
) -> None:
    async with Gate() as gate:
        gateway = installation.gateway()
        stalled = installation.dispatcher()
        add_endpoint(gateway, gate.url)
        await Producer([gateway.url]).post(numbered(1), DEADLINE)
        first = await gate.visit(DEADLINE)
        worker = stalled.worker()
        kill(worker, signal.SIGSTOP)
        first.answer(200)
        await expire_leases(installation)

        heir = installation.dispatcher()
        second = await gate.visit(DEADLINE)
        assert (second.delivery_id, second.attempt) == (first.delivery_id, 2)

        # The stalled dispatcher resumes during its successor's attempt, and records its outcome.
        kill(worker, signal.SIGCONT)

        async def both_tell() -> bool:
            return bool(await installation.value("select count(*) = 2 from delivery_attempts"))

        await eventually(both_tell, DEADLINE, "the expired lease and the late attempt are both recorded")
        row = (await installation.fetch("select status::text, attempts, lease_token from deliveries"))[0]
        reaped, late = await installation.fetch(
            "select attempt, outcome_class::text, error_class, lease_token from delivery_attempts order by at"
        )
        assert (row["status"], row["attempts"]) == ("in_flight", 2), "the late outcome changed the successor's claim"
        assert (reaped["attempt"], reaped["error_class"]) == (1, "lease_expired")
        assert late["attempt"] == 1
        assert late["error_class"] != "lease_expired", "the late attempt must record the worker's own result"
        assert late["lease_token"] == reaped["lease_token"] != row["lease_token"]

        second.answer(500)
        third = await gate.visit(DEADLINE)
        assert (third.delivery_id, third.attempt) == (first.delivery_id, 3)
        third.answer(200)
        await installation.all_closed(1, DEADLINE)
        assert gate.waiting == 0, "the delivery was sent a fourth time"

    attempts = await installation.fetch("select attempt, outcome_class::text from delivery_attempts order by at")
    assert [row["attempt"] for row in attempts] == [1, 1, 2, 3]
    assert [row["outcome_class"] for row in attempts][2:] == ["retryable", "success"]
    assert metrics(stalled)["relay_leases_lost_total"] == 1
    assert metrics(heir)["relay_leases_lost_total"] == 0
    assert metrics(heir)["relay_leases_reaped_total"] + metrics(stalled)["relay_leases_reaped_total"] == 1


ENDPOINTS = 10
TIMEOUT_SECONDS = 15


@pytest.mark.slow
async def test_a_dispatcher_that_stood_still_for_a_while_blames_no_endpoint_for_it(installation: Installation) -> None:
    """The endpoints respond while the dispatcher is frozen beyond its timeouts, but not beyond its lease."""
    timeouts = dict.fromkeys(("read_timeout_secs", "total_timeout_secs"), str(TIMEOUT_SECONDS))
    gateway, dispatcher = installation.gateway(), installation.dispatcher(lease_secs="120", **timeouts)
    async with Gate() as gate:
        for _ in range(ENDPOINTS):
            add_endpoint(gateway, gate.url)
        await Producer([gateway.url]).post(numbered(1), DEADLINE)
        visits = await gate.visits(ENDPOINTS, DEADLINE)
        worker = dispatcher.worker()
        kill(worker, signal.SIGSTOP)
        for visit in visits:
            visit.answer(200)
        await asyncio.sleep(TIMEOUT_SECONDS + 2)
        kill(worker, signal.SIGCONT)

        async def accept_retries():
            while True:
                (await gate.visit(2 * DEADLINE)).answer(200)

        accepting = asyncio.create_task(accept_retries())
        await installation.all_closed(1, DEADLINE)
        accepting.cancel()
    classes = {row[0] for row in await installation.fetch("select distinct error_class from delivery_attempts")}
    assert classes <= {None, "cut_short"}
    assert await installation.value("select sum(failures) from endpoint_state") == 0


@pytest.mark.slow
async def test_a_stalled_gateway_holds_up_no_other(installation: Installation) -> None:
    gateways = [installation.gateway(), installation.gateway()]
    stalled = gateways[0].worker()
    await Producer([gateway.url for gateway in gateways], connections=8).post(numbered(100, prefix="before"), DEADLINE)
    kill(stalled, signal.SIGSTOP)
    await Producer([gateways[1].url], connections=8).post(numbered(100, prefix="while"), DEADLINE)
    kill(stalled, signal.SIGCONT)
    await Producer([gateways[0].url], connections=8).post(numbered(100, prefix="after"), DEADLINE)
    assert await installation.value("select count(*) from journal") == 300
