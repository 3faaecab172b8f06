"""Pull endpoints, which have no URL and no responses, in the console."""

from tests.support.pull import Consumer


async def test_pages_show_a_pull_endpoint_and_its_attempts(harness, browser):
    await browser.get("/console/endpoints/new")
    await browser.post("/console/endpoints/new", {"name": "worker", "transport": "pull"})
    (endpoint,) = await harness.relay.pages("/v1/endpoints")
    consumer = Consumer(harness.relay, endpoint["id"])
    await harness.relay.post_batch(2)
    acked, nacked = await consumer.receive()
    await consumer.settle("ack", acked)
    await consumer.settle("nack", nacked, reason="no template for XXX")
    receipts = [f"receipts/{each['receipt_id']}" for each in (acked, nacked)]
    for path in ("endpoints", f"endpoints/{consumer.id}", f"endpoints/{consumer.id}/edit", *receipts):
        page = await browser.get(f"/console/{path}")
        assert (page.status, "None" in page.text) == (200, False), path
    assert "no template for XXX" in (await browser.get(f"/console/{receipts[1]}")).text
