"""A receipt and its deliveries are read from one snapshot, even while attempts are being recorded."""

import asyncio
from uuid import UUID

from relay.domain.delivery.lifecycle import DeliveryStatus
from relay.extras.loadtest.scenarios.floors import delivered
from relay.store.db.database import Database
from relay.store.receipts.receipts import ReceiptView
from tests.support.claiming import claim_due
from tests.support.deliveries import new_id
from tests.support.dispatching import DispatchHarness


def is_consistent(view: ReceiptView) -> bool:
    delivered = sum(each.status is DeliveryStatus.DELIVERED for each in view.deliveries)
    return view.acked == delivered and (view.outcome is not None) == (delivered == view.expected)


async def test_receipt_is_consistent_with_its_deliveries(database_dsn: str, database: Database) -> None:
    house = DispatchHarness(database_dsn, database)
    endpoint = await house.endpoint("http://127.0.0.1:1/")
    await house.events(200, endpoint)
    claim = await claim_due(house.queue, batch=200, token=new_id(), lease_seconds=60.0)
    assert claim.deliveries

    async def read_until_closed(receipt: UUID) -> list[ReceiptView]:
        views = [await house.receipt(receipt)]
        while views[-1].outcome is None:
            views.append(await house.receipt(receipt))
        return views

    views: list[ReceiptView] = []
    for delivery in claim.deliveries:
        async with asyncio.timeout(10):
            reading = asyncio.create_task(read_until_closed(delivery.receipt_id))
            await asyncio.gather(reading, house.queue.record([delivered(delivery)]))
        views += reading.result()
    assert [view for view in views if not is_consistent(view)] == []
