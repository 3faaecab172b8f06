"""Subscribe to operational events, and read them."""

import json

from tests.gateway.api.harness import ENDPOINTS


async def published(harness):
    """Return the operational events' payloads, in journal order."""
    rows = await harness.sql("select payload from journal where source = 'relay:operations' order by number")
    return [json.loads(row[0]) for row in rows]


async def types(harness):
    return [each["type"].split(".")[-1] for each in await published(harness)]


async def subscribe(harness, *patterns):
    """Create a paused subscriber, whose deliveries the test does not claim."""
    endpoint = await harness.create(event_types=["unused"])
    await harness.send("POST", f"{ENDPOINTS}/{endpoint['id']}/pause")
    await harness.send("PATCH", f"{ENDPOINTS}/{endpoint['id']}", {"event_types": patterns})
    return endpoint
