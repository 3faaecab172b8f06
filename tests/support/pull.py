"""A consumer of one pull endpoint, for tests that use the API harness."""

import asyncio
import json

from relay.domain.delivery.pull import expired_attempt
from relay.store.queue.pull import PullQueue
from tests.gateway.api.harness import DEADLINE, ENDPOINTS, JSON
from tests.support.asgi import call
from tests.support.installation import eventually


def connected(app):
    """Wrap an ASGI application so that its client never disconnects."""

    async def wrapped(scope, receive, send):
        async def receive_body():
            message = await receive()
            return await asyncio.Future() if message["type"] == "http.disconnect" else message

        await app(scope, receive_body, send)

    return wrapped


class Consumer:
    def __init__(self, harness, endpoint_id):
        self.harness = harness
        self.id = endpoint_id
        self.path = f"{ENDPOINTS}/{endpoint_id}"

    @classmethod
    async def create(cls, harness, **fields):
        reply = await harness.send("POST", ENDPOINTS, {"transport": "pull", **fields})
        assert reply.status == 201, reply
        return cls(harness, reply.json()["id"])

    async def call(self, verb, *headers, **body):
        sent = [JSON, *(headers or self.harness.default_headers)]
        return await call(
            connected(self.harness.app), "POST", f"{self.path}/{verb}", headers=sent, body=json.dumps(body).encode()
        )

    async def receive(self, **options):
        reply = await self.call("receive", **options)
        assert reply.status == 200, reply
        return reply.json()["data"]

    async def start_waiting(self, *headers):
        """Return the task of a `receive` call that has begun to wait."""
        task = asyncio.create_task(self.call("receive", *headers, wait_seconds=DEADLINE))

        async def is_waiting_or_done():
            return self.harness.api.state.deps.pull_watcher.waiting or task.done()

        await eventually(is_waiting_or_done, DEADLINE, "the receive waits")
        return task

    async def settle(self, verb, *items, **options):
        """Call `ack`, `nack` or `extend` with the items' leases."""
        reply = await self.call(verb, leases=[each["lease"] for each in items], **options)
        assert reply.status == 200, reply
        return reply.json()


async def expire_leases(harness, *, record=True):
    await harness.sql("update deliveries set lease_until = now() - interval '1 second' where lease_until is not null")
    if record:
        leased = await harness.api.state.deps.store(PullQueue).find_expired(batch=100)
        policies = await harness.api.state.deps.destinations.retry_policies([each.endpoint_id for each in leased])
        await harness.queue.record([expired_attempt(each, policies[each.endpoint_id][1]) for each in leased])
