"""A `v2` signature lets a source publish equal bodies in one second, and lets nobody replay them."""

import hmac
import json
import time

import pytest

from tests.gateway.api.harness import JSON
from tests.support.asgi import call

BODY = b'{"type": "invoice.paid"}'
SINGLE, BATCH = "/v1/events", "/v1/events/batch"


class Producer:
    """A source whose clock stands still. It signs without Relay's code."""

    def __init__(self, harness, secret):
        self._harness, self._secret, self._timestamp = harness, secret, str(int(time.time()))

    def sign(self, body=BODY, *, path=SINGLE, key="", tenant=""):
        v1 = self._mac(f"{self._timestamp}.".encode() + body)
        v2 = self._mac(f"{self._timestamp}\n{path}\n{key}\n{tenant}\n".encode() + body)
        headers = {"Relay-Source": "billing", "Relay-Timestamp": self._timestamp, "Relay-Signature": f"v1={v1},v2={v2}"}
        return headers | {name: value for name, value in (("Idempotency-Key", key), ("Relay-Tenant", tenant)) if value}

    async def post(self, headers, body=BODY, path=SINGLE):
        return await call(self._harness.app, "POST", path, headers=[JSON, *headers.items()], body=body)

    async def stored(self):
        return len(await self._harness.sql("select from journal"))

    def _mac(self, message):
        return hmac.digest(self._secret.encode(), message, "sha256").hex()


@pytest.fixture
async def producer(organization):
    source = await organization.harness.credentials.source("hmac", name="billing", tenant=organization.id)
    return Producer(organization.harness, source.secret)


async def test_each_key_is_an_event_and_a_repeat_is_a_duplicate(producer):
    replies = [await producer.post(producer.sign(key=key)) for key in "abab"]

    receipts = [reply.json()["receipt_id"] for reply in replies]
    assert (receipts[2:], await producer.stored()) == (receipts[:2], 2)


@pytest.mark.parametrize(
    ("path", "body", "key"),
    [(SINGLE, BODY, "a"), (BATCH, b'[{"type": "invoice.paid", "event_id": "a", "payload": 1}]', "")],
)
async def test_one_body_reaches_several_tenants(producer, organization, path, body, key):
    for tenant in (organization.id, "ada", "ada"):
        reply = await producer.post(producer.sign(body, path=path, key=key, tenant=tenant), body, path)
        assert reply.status == 202, reply

    assert await producer.stored() == 2


async def test_a_changed_replay_is_rejected(producer):
    first, second = producer.sign(key="a"), producer.sign(key="b")
    assert [(await producer.post(each)).status for each in (first, second)] == [202, 202]
    only_v1 = {"Relay-Signature": second["Relay-Signature"].partition(",")[0]}

    for change in ({"Idempotency-Key": "c"}, {"Relay-Tenant": "ada"}, only_v1 | {"Idempotency-Key": "c"}):
        reply = await producer.post(second | change)
        assert (reply.status, reply.json()["code"]) == (401, "signature_invalid"), change
    assert (await producer.post(second | {"Relay-Event-Type": "invoice.voided"})).status == 409
    assert await producer.stored() == 2


async def test_an_event_without_a_key_cannot_be_replayed_as_a_cloudevent_or_a_batch(producer):
    body = json.dumps([{"type": "invoice.paid", "payload": 1}]).encode()
    signed = producer.sign(body)
    assert (await producer.post(signed | {"Relay-Event-Type": "list"}, body)).status == 202
    cloudevent = {"ce-specversion": "1.0", "ce-id": "other", "ce-source": "/other", "ce-type": "list"}

    assert (await producer.post(signed | cloudevent, body)).status == 401
    assert (await producer.post(signed, body, BATCH)).status == 401
    assert await producer.stored() == 1
