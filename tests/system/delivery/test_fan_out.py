"""One event fans out to a thousand endpoints. Four dispatcher and two gateway workers record the acks concurrently."""

import asyncio

import httpx
import pytest

from tests.support.installation import UNLIMITED, Installation, Service, metrics, post
from tests.support.servers.receiver import Receiver

pytestmark = pytest.mark.slow

CONSUMERS = 1_000
CONCURRENCY = 8
DELIVERED_SECONDS = 120.0
CLOSED = 'receipts_closed_total{outcome="delivered"}'


async def subscribe(gateway: Service, urls: list[str]) -> None:
    """Create an endpoint for each URL. Those with an `ack-later` URL use explicit acks."""
    numbered = list(enumerate(urls))

    async def create_share(start: int) -> None:
        for number, url in numbered[start::CONCURRENCY]:
            ack = "explicit" if "ack-later" in url else "response"
            fields = {"url": url, "name": f"consumer-{number}", "ack": ack, **UNLIMITED}
            response = await client.post("/v1/endpoints", json=fields)
            assert response.status_code == 201, response.text

    async with httpx.AsyncClient(base_url=gateway.url, trust_env=False, timeout=60.0) as client:
        await asyncio.gather(*map(create_share, range(CONCURRENCY)))


async def test_receipt_closes_once_after_the_last_of_a_thousand_acks(
    long_timeouts: Installation,
) -> None:
    gateway = long_timeouts.gateway(workers="2")
    dispatcher = long_timeouts.dispatcher(workers="4")
    with Receiver(relay_url=gateway.url) as receiver:
        modes = (receiver.url("/ok"), receiver.url("/ack-later?ms=1"))
        await subscribe(gateway, [modes[number % 2] for number in range(CONSUMERS)])
        accepted = post(gateway, b'{"type": "invoice.paid"}').json()
        assert len(accepted["deliveries"]) == CONSUMERS
        await long_timeouts.wait_until_delivered(1, DELIVERED_SECONDS)
    (row,) = await long_timeouts.fetch(
        "select acked, expected, closed_at >= (select max(acked_at) from deliveries) from receipts"
    )
    assert tuple(row) == (CONSUMERS, CONSUMERS, True)
    assert metrics(gateway)[CLOSED] + metrics(dispatcher)[CLOSED] == 1
    # The overloaded receiver may cause timeouts and retries, but a delivery that got a response is not sent again.
    responded = await long_timeouts.fetch(
        "select count(*) filter (where status_code is not null) from all_attempts where not late group by delivery_id"
    )
    assert (len(responded), max(row[0] for row in responded)) == (CONSUMERS, 1)
    assert metrics(dispatcher)["relay_leases_lost_total"] == 0
