"""Create a notice."""

from relay.domain import ids


async def make_notice(harness, event):
    """Turn a posted event into a notice, which keeps its deliveries."""
    receipt = ids.parse(ids.RECEIPT, event["receipt_id"])
    await harness.sql("update receipts set type = 'relay.notice' where id = $1", receipt)
    await harness.sql(
        "update journal set type = 'relay.notice', source = 'relay:operations' where receipt_id = $1", receipt
    )
    return receipt
