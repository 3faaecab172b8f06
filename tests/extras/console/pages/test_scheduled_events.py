"""Test how the list of events shows scheduled and canceled deliveries."""

import pytest

from relay.domain.delivery.lifecycle import DeliveryTransition
from relay.domain.delivery.outcome import OutcomeClass


@pytest.mark.parametrize("ordering", ["none", "key"])
async def test_list_marks_a_scheduled_event(harness, browser, ordering):
    await harness.relay.create(name="ledger", delay_seconds=600, ordering=ordering)
    await harness.relay.post_event()
    assert (await browser.get("/console/events")).texts("data-progress=") == ["Scheduled"]


async def test_list_notes_a_canceled_delivery_beside_a_delivered_one(harness, browser):
    await harness.relay.create(name="ledger")
    await harness.relay.create(name="later", delay_seconds=600)
    await harness.relay.post_event()
    await harness.relay.attempt(DeliveryTransition.ACK, OutcomeClass.SUCCESS)
    ((waiting,),) = await harness.relay.sql("select id from deliveries where status = 'pending'")
    await harness.relay.send("POST", f"/v1/deliveries/{waiting}/cancel")
    assert '<span class="event-note">1 of 2 ' in (await browser.get("/console/events")).markup
