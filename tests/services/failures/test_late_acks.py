"""Any acknowledgment ends an endpoint's failure period."""

import pytest

from tests.gateway.api.harness import ENDPOINTS
from tests.services.failures.operational_events import subscribe, types
from tests.support.failing import fail, stay_silent
from tests.support.pull import Consumer, expire_leases


async def test_consumer_that_acks_every_expired_lease_stays_active(harness):
    consumer = await Consumer.create(harness, disable_after_seconds=100)
    for _ in range(2):
        await harness.post_event()
        (item,) = await consumer.receive()
        await expire_leases(harness)
        await stay_silent(harness, 1)
        assert (await consumer.settle("ack", item))["applied"] == 1
        await stay_silent(harness, 200)
    assert (await harness.get(f"{ENDPOINTS}/{consumer.id}")).json()["state"] == "active"


@pytest.mark.parametrize("during_send", [False, True])
async def test_explicit_ack_recovers_the_endpoint(harness, during_send):
    await subscribe(harness, *(f"relay.endpoint.{each}" for each in ("failing", "recovered", "disabled")))
    await harness.sql("update tenants set operational_events = true")
    await harness.create(name="ledger", ack="explicit", disable_after_seconds=100)
    receipt = (await harness.post_event())["receipt_id"]
    for _ in range(3):
        await fail(harness, status_code=504)
    claimed = await harness.claim() if during_send else None
    await harness.send("POST", f"/v1/receipts/{receipt}/acks", {"consumer": "ledger"})
    if claimed:
        await fail(harness, claimed, status_code=504)
    await stay_silent(harness, 200)
    await harness.post_event()
    await fail(harness)
    await stay_silent(harness, 0)
    assert await types(harness) == ["failing", "recovered"]
