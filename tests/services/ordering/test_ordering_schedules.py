"""Ordered deliveries keep their scheduled times."""

import pytest

from relay.store.queue.ordering import OrderingStore
from tests.gateway.api.harness import ENDPOINTS
from tests.services.ordering.ordered_events import PASS_HOUR, drain, post

SCHEDULE = "update deliveries set scheduled_for = now() + interval '1 hour' where id = $1"


async def test_event_waits_behind_a_scheduled_one(harness):
    await harness.create(ordering="key")
    first, _ = await post(harness, "a", "b")
    await post(harness, "c", key="other")
    await harness.sql(SCHEDULE, first["deliveries"][0]["id"])
    assert await drain(harness) == ["c"]
    await harness.sql(PASS_HOUR)
    assert await drain(harness) == ["a", "b"]


async def test_schedule_outlasts_ordering(harness):
    endpoint = await harness.create(ordering="key")
    _, second = await post(harness, "a", "b")
    await harness.sql(SCHEDULE, second["deliveries"][0]["id"])
    await harness.send("PATCH", f"{ENDPOINTS}/{endpoint['id']}", {"ordering": "none"})
    assert await drain(harness) == ["a"]
    await harness.sql(PASS_HOUR)
    assert await drain(harness) == ["b"]


@pytest.mark.parametrize("is_provisional", [False, True])
async def test_resent_event_does_not_wait_for_a_later_scheduled_one(harness, is_provisional):
    await harness.create(ordering="key")
    first, second, _ = await post(harness, "a", "b", "c")
    await harness.sql(SCHEDULE, second["deliveries"][0]["id"])
    if is_provisional:
        await harness.sql("update deliveries set order_no = order_no - (1::bigint << 62)")
    assert await drain(harness) == ["a"]
    await harness.send("POST", f"/v1/deliveries/{first['deliveries'][0]['id']}/redrive")
    await OrderingStore(harness.database).release()
    assert await drain(harness) == ["a"]
    await harness.sql(PASS_HOUR)
    assert await drain(harness) == ["b", "c"]
