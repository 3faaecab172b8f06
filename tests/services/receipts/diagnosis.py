"""Bring an event into a chosen state, and read its receipt's diagnosis."""

import asyncio

from relay.domain.delivery.lifecycle import DeliveryTransition
from relay.domain.delivery.outcome import OutcomeClass
from tests.gateway.api.harness import DEADLINE, ENDPOINTS
from tests.support.failing import sweep

ERROR = "503 (server_error)"


class Case:
    """The endpoint `ledger` and its latest event."""

    def __init__(self, harness):
        self.harness = harness

    async def start(self, *actions, **fields):
        self.endpoint = await self.harness.create(name="ledger", **fields)
        for action in actions:
            await self.act(action)
        return await self.post()

    async def post(self, *event_type):
        self.event = await self.harness.post_event(*event_type)
        return self.event

    async def call(self, method, path, body=None):
        reply = await self.harness.send(method, path, body)
        assert reply.status < 300, reply
        return reply

    async def act(self, action):
        path = f"{ENDPOINTS}/{self.endpoint['id']}"
        return await (self.call("DELETE", path) if action == "remove" else self.call("POST", f"{path}/{action}"))

    async def edit(self, **fields):
        await self.call("PATCH", f"{ENDPOINTS}/{self.endpoint['id']}", fields)

    async def resend(self):
        await self.call("POST", f"/v1/deliveries/{self.event['deliveries'][0]['id']}/redrive")

    async def erase(self):
        await self.call("DELETE", f"/v1/receipts/{self.event['receipt_id']}/payload")

    async def fail(self, move=DeliveryTransition.RETRY, **fields):
        await self.harness.attempt(move, OutcomeClass.RETRYABLE, status_code=503, reason=ERROR, **fields)

    async def expire(self):
        await self.edit(max_age_seconds=1)
        async with asyncio.timeout(DEADLINE):
            while not await self.harness.count("deliveries where status = 'dead'"):
                await asyncio.sleep(0.05)
                await sweep(self.harness)

    async def expect(self, code, *facts, without=(), event=None):
        """Check the diagnosis's code, and the facts that its text must and must not mention. Return the receipt."""
        receipt = (await self.harness.get(f"/v1/receipts/{(event or self.event)['receipt_id']}")).json()
        text = receipt["diagnosis"]["text"]
        assert receipt["diagnosis"]["code"] == code, text
        assert all(each in text for each in facts), text
        assert not any(each in text for each in without), text
        return receipt
