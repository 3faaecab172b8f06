"""A vendor's event whose type Relay cannot read is reported. JSON in another charset is readable."""

from urllib.parse import urlencode, urlsplit

import pytest

from tests.extras.notices.team import team
from tests.gateway.api.harness import DEADLINE
from tests.services.sources.management import authenticate, create_source
from tests.support.asgi import call
from tests.support.installation import eventually

__all__ = ["team"]

BROKEN = b'{"event":"down","msg":"two\nlines"}'


@pytest.fixture
async def send(harness):
    """Post a body to a source that reads its type from it, and return the receipt once the source has recorded it."""
    await authenticate(harness)
    source = await create_source(harness, "monitor", provider="token", type_from="body:event", type_prefix="monitor")

    async def send(body, content_type="application/json"):
        path, headers = urlsplit(source["ingest_url"]).path, [("content-type", content_type)]
        assert (await call(harness.app, "POST", path, headers=headers, body=body)).status == 200
        latest = (await harness.get("/v1/receipts?type=monitor.*&limit=1")).json()["data"][0]
        recorded = "select from sources where (seen_types -> $1 ->> 'receipt_id')::uuid = $2"
        receipt = (await harness.sql("select id from receipts order by id desc limit 1"))[0][0]
        await eventually(lambda: harness.sql(recorded, latest["type"], receipt), DEADLINE, "the source's activity")
        return (await harness.get(f"/v1/receipts/{latest['receipt_id']}")).json()

    return send


async def test_unreadable_event_is_reported_until_an_endpoint_subscribes(harness, team, send):
    await team.subscribe()
    await harness.create(event_types=["monitor.down"])
    await send(b'{"event":"down"}')
    ping = await send(b'{"ping":1}')
    assert ("JSON" in ping["diagnosis"]["text"], await team.hear(5)) == (False, [])

    broken = await send(BROKEN)
    assert (broken["type"], broken["deliveries"], "JSON" in broken["diagnosis"]["text"]) == (
        "monitor.unknown",
        [],
        True,
    )
    await send(b'{"ping":2}')  # A later event of the same type must not hide it.
    await send(b'{"event":"down"}')
    assert await team.hear(2) == ["chat unrouted_events"]
    assert "JSON" in team.notice["text"]

    await harness.create(event_types=["monitor.unknown"])
    assert await team.hear() == ["chat unrouted_events_cleared"]


@pytest.mark.parametrize(("charset", "city"), [("ISO-8859-1", "Köln"), ("Shift_JIS", "表参道")])
async def test_json_in_another_charset_is_filtered_and_searched_but_stays_unchanged(harness, send, charset, city):
    await harness.create(event_types=["monitor.up"], filter={"data": {"city": city}})
    body = f'{{"city":"{city}","event":"up"}}'.encode(charset)
    receipt = await send(body, f"application/json; charset={charset}")
    assert len(receipt["deliveries"]) == 1
    assert (await harness.get(f"/v1/receipts/{receipt['receipt_id']}/payload")).body == body
    found = (await harness.get(f"/v1/receipts?{urlencode({'search': city})}")).json()["data"]
    assert [each["receipt_id"] for each in found] == [receipt["receipt_id"]]
