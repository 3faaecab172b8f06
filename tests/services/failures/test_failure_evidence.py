"""Only repeated failures of real deliveries stop an endpoint."""

import pytest

from relay.domain.delivery.lifecycle import DeadReason, DeliveryTransition
from relay.domain.delivery.outcome import EndpointFeedback, OutcomeClass
from tests.gateway.api.harness import ENDPOINTS, attempt_record
from tests.support.consistency import assert_consistent_through
from tests.support.failing import exhaust, fail, stay_silent

DAY = 86_400


@pytest.mark.parametrize(
    ("limit", "gaps", "state"),
    [
        (2, [], "active"),
        (100, [1, 1, 1], "active"),
        (100, [60, 60], "disabled"),
        (100, [DAY], "disabled"),
        (4 * DAY, [3 * DAY, 3 * DAY], "disabled"),
        (4 * DAY, [30 * DAY, 5], "active"),
    ],
)
async def test_failures_must_span_the_period(harness, limit, gaps, state):
    endpoint = await harness.create(disable_after_seconds=limit)
    await harness.post_event()
    for seconds in (*gaps, 10 * limit):
        await fail(harness)
        await stay_silent(harness, seconds)
    assert (await harness.get(f"{ENDPOINTS}/{endpoint['id']}")).json()["state"] == state


@pytest.mark.parametrize(("days", "state"), [([3, 3], "active"), ([0, 3, 3], "disabled"), ([0, 30, 0], "active")])
async def test_long_limit_counts_from_the_second_event(harness, days, state):
    endpoint = await harness.create(disable_after_seconds=5 * DAY)
    for gap in (*days, 0):
        await harness.post_event()
        await exhaust(harness)
        await stay_silent(harness, gap * DAY)
    assert (await harness.get(f"{ENDPOINTS}/{endpoint['id']}")).json()["state"] == state


@pytest.mark.parametrize("body", [{}, {"type": "invoice.paid"}])
@pytest.mark.parametrize(
    ("status", "feedback"),
    [
        (400, EndpointFeedback(responded=True)),
        (410, EndpointFeedback(responded=True, disable=True)),
        (429, EndpointFeedback(responded=True, hold_seconds=600)),
        (500, EndpointFeedback(responded=False)),
    ],
)
async def test_failed_test_event_stops_nothing(harness, body, status, feedback):
    await harness.send("PUT", "/v1/event-types/invoice.paid", {"example": {"total": 1}})
    endpoint = await harness.create(ordering="endpoint", disable_after_seconds=1)
    assert (await harness.send("POST", f"{ENDPOINTS}/{endpoint['id']}/test", body)).status == 202
    for resends_left in reversed(range(5)):
        claimed = await harness.claim()
        fields = {"status_code": status, "dead_reason": DeadReason.EXHAUSTED}
        record = attempt_record(claimed, DeliveryTransition.DEAD_LETTER, OutcomeClass.RETRYABLE, **fields)
        assert not (await harness.queue.record([record._replace(endpoint_feedback=feedback)])).blocked
        await stay_silent(harness, 10)
        if resends_left:
            await harness.send("POST", f"/v1/deliveries/{claimed.id}/redrive")
    real = await harness.post_event()
    await harness.sql("select from advance_order_keys(10, '')")
    assert (await harness.claim()).event_id == real["event_id"]
    await assert_consistent_through(harness.database)
