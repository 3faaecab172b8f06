"""A filter at its limits can exceed them once it is stored. That breaks no receipt, repair or recovery."""

import pytest

from relay.domain.filters.pattern import MAX_BYTES, MAX_CONDITIONS
from tests.gateway.api.harness import ENDPOINTS
from tests.services.resending.recoveries import SINCE, recover
from tests.services.sources.management import authenticate, create_source
from tests.services.sources.rejections import send
from tests.support.vendor_requests import source_fields

FILTERS = {
    "conditions": {"$or": [{"data": {"plan": plan}} for plan in range(MAX_CONDITIONS)]},
    "bytes": {"data": {"plan": {"$in": [0, "x" * (MAX_BYTES - len('{"data":{"plan":{"$in":[0,""]}}}'))]}}},
    "exponents": {"data": {"plan": {"$in": [0, *[1e300] * 20]}}},
}


@pytest.mark.parametrize("pattern", FILTERS.values(), ids=FILTERS)
async def test_passed_event_is_shown_and_recovered(harness, pattern):
    await authenticate(harness)
    source = await create_source(harness, **source_fields("stripe"))
    endpoint = await harness.create(source=source["name"], filter=pattern, when_disabled="skip")
    path = f"{ENDPOINTS}/{endpoint['id']}"
    assert (await harness.send("POST", f"{path}/disable")).status == 200
    assert await send(harness, source, b'{"plan": 0}') == 200

    (listed,) = (await harness.send("GET", "/v1/receipts?type=stripe.*")).json()["data"]
    receipt = await harness.send("GET", f"/v1/receipts/{listed['receipt_id']}")
    assert receipt.json()["diagnosis"]["code"] == "no_subscribers"
    assert (await harness.send("POST", f"{path}/resume")).status == 200
    assert (await harness.send("PATCH", path, {"url": "https://new.example.com/"})).status == 200
    assert (await recover(harness, endpoint=endpoint["id"], missing_since=SINCE["since"]))["count"] == 1
    assert (await harness.send("PATCH", path, {"filter": None})).status == 200
