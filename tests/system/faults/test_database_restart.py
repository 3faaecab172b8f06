"""When the database restarts under load, every process recovers by itself and no accepted event is lost."""

import asyncio
import signal

import pytest

from relay.embedded.server import EmbeddedServer
from tests.support.installation import Installation, add_endpoint, api, eventually, kill
from tests.support.producer import Producer, numbered_events
from tests.support.servers.receiver import Receiver

pytestmark = pytest.mark.slow

EVENTS = 2_000
DEADLINE = 90.0


@pytest.mark.parametrize("crash", [False, True], ids=["stopped", "crashed"])
async def test_database_restart_under_load_loses_nothing(
    dedicated_installation: Installation, server: EmbeddedServer, receiver: Receiver, crash: bool
) -> None:
    installation = dedicated_installation
    assert installation.run("migrate").returncode == 0
    gateway, dispatcher = installation.gateway(), installation.dispatcher()
    processes = {gateway.worker(), dispatcher.worker()}
    add_endpoint(gateway, receiver.url("/slow?ms=10"))
    events = numbered_events(EVENTS)
    producer = Producer([gateway.url])
    posting = asyncio.create_task(producer.post(events, DEADLINE))
    await producer.wait_for_accepted(EVENTS // 5, DEADLINE)

    if crash:
        kill(server.pid, signal.SIGQUIT)  # Immediate shutdown, without a checkpoint.
    await asyncio.to_thread(server.stop)

    async def reports_outage() -> bool:
        with api(gateway) as client:
            response = await asyncio.to_thread(client.get, "/readyz")
        return response.status_code == 503 and response.json()["checks"]["database"] != "ok"

    await eventually(reports_outage, DEADLINE, "the gateway reports the database outage")
    await eventually(lambda: _true(producer.rejections[503] > 0), DEADLINE, "senders get a 503")
    await asyncio.to_thread(server.start)
    await posting
    await installation.wait_until_delivered(EVENTS, DEADLINE)

    async def ready() -> bool:
        with api(gateway) as client:
            return (await asyncio.to_thread(client.get, "/readyz")).status_code == 200

    await eventually(ready, DEADLINE, "the gateway is ready again")
    assert {gateway.worker(), dispatcher.worker()} == processes, "a worker was restarted"
    for service in (gateway, dispatcher):
        assert "traceback" not in service.log.read_text().lower(), "a database outage must not log a traceback"
    assert "loop_held_up" in dispatcher.log.read_text()
    assert len(producer.accepted) == EVENTS
    assert await installation.value("select count(*) from journal") == EVENTS
    expected_ids = {reply.json()["deliveries"][0]["id"] for reply in producer.accepted.values()}
    assert {arrival.delivery_id for arrival in receiver.received()} == expected_ids


async def _true(condition: bool) -> bool:
    return condition
