"""A closed receipt means that RabbitMQ has the message, whichever process is killed."""

import asyncio
import signal

import pytest

from tests.support.installation import SHORT_LEASE, add_endpoint, api, eventually, kill, post, wait_for_new_worker
from tests.support.producer import Producer, numbered_events
from tests.support.servers.rabbitmq import LOGIN

pytestmark = pytest.mark.slow

EVENTS = 2_000
DEADLINE = 120.0


async def delivered(installation, at_least=0):
    rows = await installation.fetch("select id::text from deliveries where status = 'delivered'")
    return {row["id"] for row in rows} if len(rows) >= at_least else set()


@pytest.mark.timeout(600)
@pytest.mark.parametrize("queue_type", ["classic", "quorum"])
async def test_killed_broker_and_dispatcher_lose_no_message(installation, rabbitmq, queue_type):
    gateway, queue = installation.gateway(), rabbitmq.create_queue({"x-queue-type": queue_type})
    retry = {"max_attempts": 50, "base_seconds": 0.5, "max_seconds": 2}
    add_endpoint(gateway, rabbitmq.url(queue), login=LOGIN, retry=retry, rate_per_second=300, burst=32)
    await Producer([gateway.url]).post(numbered_events(EVENTS), DEADLINE)
    dispatcher = installation.dispatcher(**SHORT_LEASE, breaker_cooldown_secs="1", breaker_max_cooldown_secs="1")

    def read():
        return {properties.headers["Relay-Delivery-Id"] for properties, _ in rabbitmq.read(queue)}

    await eventually(lambda: delivered(installation, 100), DEADLINE, "deliveries are flowing")
    killed = dispatcher.worker()
    kill(killed, signal.SIGKILL)
    count = len(await delivered(installation))
    await wait_for_new_worker(dispatcher, killed)
    await eventually(lambda: delivered(installation, count + 100), DEADLINE, "the new worker delivers")
    rabbitmq.kill()
    confirmed = await delivered(installation)
    await asyncio.to_thread(rabbitmq.start)
    assert len(confirmed) < EVENTS, "the kill came after the load"

    await installation.wait_until_delivered(EVENTS, DEADLINE)
    assert read() == await delivered(installation)


async def test_attempt_shows_the_message_and_its_confirmation(installation, rabbitmq):
    gateway, queue = installation.gateway(), rabbitmq.create_queue()
    installation.dispatcher()
    add_endpoint(gateway, rabbitmq.url(queue), login=LOGIN)
    receipt = post(gateway, b"{}", relay_event_type="order.paid").json()
    await installation.wait_until_delivered(1, DEADLINE)
    ((properties, _),) = rabbitmq.read(queue)
    with api(gateway) as client:
        (attempt,) = client.get(f"/v1/deliveries/{receipt['deliveries'][0]['id']}").json()["attempts"]
        page = client.get(f"/console/receipts/{receipt['receipt_id']}", follow_redirects=True)
    assert (attempt["status_code"], attempt["display_url"]) == (None, rabbitmq.url(queue))
    assert attempt["request"]["method"] == "PUBLISH"
    assert attempt["request"]["headers"].keys() == properties.headers.keys() - {"traceparent"}
    assert properties.message_id in attempt["snippet"]
    assert properties.message_id in page.text
