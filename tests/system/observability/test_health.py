"""Health checks of real processes with a stalled dispatcher, a blocked endpoint, or a database outage.

The API tests cover the individual checks, and the shutdown tests cover draining.
"""

import asyncio
import signal
from typing import Any

import pytest

from tests.support.installation import Installation, Service, add_endpoint, eventually, kill
from tests.support.producer import numbered_events, post_until_accepted
from tests.support.raw_http import RawConnection, request
from tests.support.servers.faulty_proxy import FaultyProxy
from tests.support.servers.manual_receiver import ManualReceiver
from tests.support.servers.receiver import Receiver

pytestmark = pytest.mark.slow

DEADLINE = 60.0


async def readiness(gateway: Service) -> tuple[int, dict[str, Any]]:
    async with await RawConnection.connect(gateway.url) as connection:
        reply = await connection.exchange(request("GET", "/readyz"))
    return reply.status, reply.json()


async def is_ready(gateway: Service) -> bool:
    return (await readiness(gateway))[0] == 200


async def test_unclaimed_due_delivery_fails_readiness(installation: Installation, receiver: Receiver) -> None:
    gateway, dispatcher = installation.gateway(ready_late_secs="1"), installation.dispatcher()
    add_endpoint(gateway, receiver.url())
    worker = await asyncio.to_thread(dispatcher.worker)
    await eventually(lambda: is_ready(gateway), DEADLINE, "the gateway is ready")
    kill(worker, signal.SIGSTOP)
    try:
        await post_until_accepted(gateway.url, numbered_events(1)[0], DEADLINE)

        async def is_late() -> bool:
            status, body = await readiness(gateway)
            assert body["checks"]["database"] == body["checks"]["journal"] == "ok"
            return status == 503 and "RELAY_READY_LATE_SECS" in body["checks"]["queue"]

        await eventually(is_late, DEADLINE, "the queue is late")
    finally:
        kill(worker, signal.SIGCONT)
    await eventually(lambda: is_ready(gateway), DEADLINE, "the gateway is ready again")
    await installation.wait_until_delivered(1, DEADLINE)


async def test_blocked_endpoint_does_not_fail_readiness(installation: Installation) -> None:
    gateway = installation.gateway(ready_late_secs="1")
    installation.dispatcher()
    async with ManualReceiver() as receiver:
        add_endpoint(gateway, receiver.url)
        await post_until_accepted(gateway.url, numbered_events(1)[0], DEADLINE)
        (await receiver.next_request(DEADLINE)).respond(429, retry_after=600)

        async def is_held() -> bool:
            return bool(await installation.value("select count(*) from endpoint_state where held_until > now()"))

        await eventually(is_held, DEADLINE, "the endpoint is blocked by Retry-After")
        await installation.fetch("update deliveries set due_at = now() - interval '1 hour'")
        await eventually(lambda: is_ready(gateway), DEADLINE, "the gateway is ready")


async def test_dispatcher_serves_health_and_metrics_during_database_outage(
    installation: Installation,
) -> None:
    assert installation.dsn is not None
    async with FaultyProxy(installation.dsn) as proxy:
        installation.environment["DATABASE_URL"] = proxy.dsn
        dispatcher = installation.dispatcher()
        assert await asyncio.to_thread(lambda: dispatcher.started)
        proxy.go_down()

        async def is_held_up() -> bool:
            return '"loop_held_up"' in dispatcher.log_tail()

        await eventually(is_held_up, DEADLINE, "the dispatcher notices the database outage")
        async with await RawConnection.connect(dispatcher.url) as connection:
            alive, metrics_response = (
                await connection.exchange(request("GET", "/healthz")),
                await connection.exchange(request("GET", "/metrics")),
            )
        assert (alive.status, alive.json()) == (200, {"status": "ok"})
        assert metrics_response.status == 200
        proxy.come_up()
        assert await asyncio.to_thread(dispatcher.stop) == 0
