"""A RabbitMQ endpoint from the API to a scripted broker. tests/system/destinations uses a real one."""

from pika import frame

from tests.support.installation import add_endpoint, post
from tests.support.servers.rabbitmq import LOGIN
from tests.support.servers.rabbitmq_stub import stub_rabbitmq

DEADLINE = 60.0


async def test_confirmed_message_closes_the_receipt(running):
    async with stub_rabbitmq() as (url, frames):
        add_endpoint(running.gateway, url, login=LOGIN)
        post(running.gateway, b'{"a":  1.0}', relay_event_type="order.paid").raise_for_status()
        await running.wait_until_delivered(1, DEADLINE)

    [body] = [each for each in frames if isinstance(each, frame.Body)]
    publish = frames[frames.index(body) - 2].method
    assert (publish.exchange, publish.routing_key, body.fragment) == ("events", "order.paid", b'{"a":  1.0}')
