"""A customer's pull endpoint, which has no URL, in the portal."""

from relay.extras.portal.app import create_portal
from tests.extras.portal.customer import BASE, Customer, new_session
from tests.support.credentials import bearer
from tests.support.pull import Consumer


async def test_a_session_can_see_and_edit_a_pull_endpoint_but_not_consume(harness, organization):
    token = (await new_session(organization))["token"]
    organization.act_in("ada")
    consumer = await Consumer.create(harness, name="worker")
    await harness.post_event()
    (item,) = await consumer.receive()
    await consumer.settle("ack", item)
    ids = {"endpoints": consumer.id, "deliveries": item["delivery_id"]}
    ada = Customer(create_portal(harness.api.state.deps), token, ids)
    for path in ("", "endpoints/{id}", "endpoints/{id}/edit", "deliveries/{id}"):
        page = await ada.open("GET", f"{BASE}/{path}")
        assert (page.status, "None" in page.text) == (200, False), path
    await ada.open("POST", f"{BASE}/endpoints/{{id}}/edit", description="changed")
    assert (await harness.get(consumer.path)).json()["description"] == "changed"
    assert (await consumer.call("receive", bearer(token))).status == 403


async def test_delivery_page_shows_a_nacks_reason(harness, organization):
    token = (await new_session(organization))["token"]
    organization.act_in("ada")
    consumer = await Consumer.create(harness, name="worker")
    await harness.post_event()
    (item,) = await consumer.receive()
    await consumer.settle("nack", item, reason="no template for XXX")
    ada = Customer(create_portal(harness.api.state.deps), token, {"deliveries": item["delivery_id"]})
    assert "no template for XXX" in (await ada.open("GET", f"{BASE}/deliveries/{{id}}")).text
