"""An event that waits for its ack is not an attempt in progress, and deleting its endpoint can lose it."""

import pytest

CLAIM = """update deliveries
           set status = 'in_flight', attempts = 1, lease_token = gen_random_uuid()"""


async def stakes(harness, operation, endpoint):
    response = await harness.send("POST", "/v1/stakes", {"operation": operation, "id": endpoint["id"]})
    return {stake["code"]: stake for stake in response.json()["stakes"]}


@pytest.mark.parametrize(("operation", "is_loss"), [("remove_endpoint", True), ("pause_endpoint", False)])
async def test_unacknowledged_events_are_counted_apart_from_attempts(harness, operation, is_loss):
    endpoint = await harness.create(ack="explicit")
    for _ in range(3):
        await harness.post_event()
    await harness.sql(CLAIM)
    await harness.sql(
        "update deliveries set received_at = now(), lease_token = null where id in (select id from deliveries limit 2)"
    )
    found = await stakes(harness, operation, endpoint)
    assert (found["in_flight"]["count"], found["in_flight"]["is_loss"]) == (1, False)
    assert (found["unacked"]["count"], found["unacked"]["is_loss"]) == (2, is_loss)


async def test_pulled_event_is_unacknowledged(harness):
    endpoint = (await harness.send("POST", "/v1/endpoints", {"name": "ledger", "transport": "pull"})).json()
    await harness.post_event()
    await harness.sql(CLAIM)
    found = await stakes(harness, "remove_endpoint", endpoint)
    assert ("in_flight" in found, found["unacked"]["count"], found["unacked"]["is_loss"]) == (False, 1, True)
