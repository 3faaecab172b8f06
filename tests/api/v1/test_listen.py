"""Test the route behind `relay listen`."""

import asyncio
import json

from relay.store.backup.restores import record_restore
from tests.api.harness import DEADLINE, JSON
from tests.support.asgi import call
from tests.support.pull import connected


async def listen(harness, **options):
    headers, body = [JSON, *harness.default_headers], json.dumps(options).encode()
    reply = await call(connected(harness.app), "POST", "/v1/listen", headers=headers, body=body)
    assert reply.status == 200, reply
    return [each["receipt_id"] for each in reply.json()["data"]], reply.json()["next_after"]


async def test_new_matching_events_are_returned_once_and_stay_unrouted(harness):
    await harness.post_event()
    earlier, after = await listen(harness)
    waiting = asyncio.create_task(listen(harness, after=after, event_types=["invoice.*"], wait_seconds=DEADLINE))
    await harness.post_event("refund.paid")
    wanted = (await harness.post_event())["receipt_id"]
    received, after = await waiting
    assert (earlier, received) == ([], [wanted])
    assert await listen(harness, after=after) == ([], after)
    assert (await harness.get(f"/v1/receipts/{wanted}")).json()["reason"] == "no_route"


async def test_other_tenants_and_erased_events_are_omitted(harness, organization):
    receipts = []
    for uid in ("bob", "ada", "ada"):
        organization.act_in(uid)
        receipts.append((await harness.post_event())["receipt_id"])
    assert (await harness.send("DELETE", f"/v1/receipts/{receipts[1]}/payload")).status < 300
    assert (await listen(harness, after=0))[0] == receipts[2:]


async def test_listener_continues_after_a_restore(harness):
    _, after = await listen(harness)
    await record_restore(harness.database, None)
    assert (await listen(harness, after=after))[1] == (await listen(harness))[1]
    wanted = (await harness.post_event())["receipt_id"]
    assert (await listen(harness, after=after))[0] == [wanted]
