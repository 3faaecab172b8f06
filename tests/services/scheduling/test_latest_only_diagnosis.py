"""A receipt at an endpoint with `latest_only` names no time that a replacement would make false."""

import pytest

from relay.wording.durations import format_timestamp
from tests.support.latest_only import LatestOnly


@pytest.mark.parametrize("deliver_in", [None, 600])
async def test_newer_event_names_only_its_own_time(harness, deliver_in):
    latest = await LatestOnly.create(harness)
    await latest.post("a1")
    await latest.sequence()
    await latest.wait(10)
    await latest.post("a2", deliver_in=deliver_in)
    await latest.sequence()
    receipt = (await harness.send("GET", f"/v1/receipts/{latest.accepted['a2']['receipt_id']}")).json()
    time = format_timestamp(receipt["deliveries"][0]["scheduled_for"])
    assert (time in receipt["diagnosis"]["text"]) is (deliver_in is not None)
