"""Cancel or replace a waiting delivery, or send it now."""

from datetime import UTC, datetime, timedelta

from relay.domain import ids

SCHEDULE = """
    update deliveries set scheduled_for = now() + interval '1 day', due_at = greatest(due_at, now() + interval '1 day')
"""


def path(event):
    return f"/v1/deliveries/{event['deliveries'][0]['id']}"


async def act(harness, event, verb):
    reply = await harness.send("POST", f"{path(event)}/{verb}")
    assert reply.status == 202, reply
    return reply.json()


async def replace(harness, event, newer):
    await harness.sql(
        "select cancel_deliveries(array[$1::uuid], array[$2::uuid])",
        event["deliveries"][0]["id"],
        ids.parse(ids.RECEIPT, newer["receipt_id"]),
    )


def in_minutes(minutes):
    return (datetime.now(UTC) + timedelta(minutes=minutes)).isoformat()
