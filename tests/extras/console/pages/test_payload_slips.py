"""The console warns of each slip in changing a payload."""

import json
from html import unescape

from relay.store.maintenance.service_settings import save_service_settings
from relay.wording.examples import OTHER_VERSION
from tests.extras.notices.team import Team
from tests.services.endpoints.versioned_events import NEW, OLD, publish, publish_both_versions
from tests.services.preview.support import LARGE, succeed


async def test_new_default_names_a_type_that_lacks_it(harness, browser):
    await succeed(harness.relay, "PATCH", "/v1/tenants/acct_default", {"kind": "organization"})
    await publish(harness.relay, "product.updated", OLD)
    path = "/console/settings/tenants/acct_default/settings"
    await browser.get(path)
    assert "product.updated" in (await browser.post(path, {"endpoint_defaults": json.dumps({"channels": [NEW]})})).text


async def test_joining_a_channel_that_the_filter_excludes_is_harmful(harness, browser):
    endpoint = await harness.relay.create(channels=[OLD], filter=LARGE)
    await publish_both_versions(harness.relay)
    path = f"/console/endpoints/{endpoint['id']}"
    form = (await browser.get(f"{path}/edit")).form("channels")
    page = await browser.post(f"{path}/preview", form | {"channels": f"{OLD}, {NEW}"})
    assert (page.values("data-impact"), page.values("data-finding")) == (["harmful"], ["unreached"])


async def test_pinned_endpoints_test_page_says_that_the_example_may_differ(harness, browser):
    await succeed(harness.relay, "PATCH", "/v1/tenants/acct_default", {"kind": "organization"})
    await succeed(harness.relay, "PUT", "/v1/event-types/invoice.paid", {"example": {"total": 1}})
    for name, channels in (("plain", []), ("pinned", [OLD])):
        endpoint = await harness.relay.create(name=name, channels=channels)
        page = await browser.get(f"/console/endpoints/{endpoint['id']}/test?examples=1")
        assert (OTHER_VERSION in unescape(page.text)) == bool(channels)


async def test_notice_and_overview_lead_to_the_events_without_channels(harness, browser):
    relay, team = harness.relay, Team(harness.relay)
    await save_service_settings(relay.database, "gateway", {"base_url": "https://relay.example.com"})
    settings = {"kind": "organization", "endpoint_defaults": {"channels": [OLD]}}
    await succeed(relay, "PATCH", "/v1/tenants/acct_default", settings)
    await succeed(relay, "PUT", "/v1/tenants/ada", {})
    await team.subscribe()
    relay.default_headers.append(("relay-tenant", "ada"))
    await relay.create()
    await relay.post_event("invoice.sent", idempotency_key="labeled", relay_channels=OLD)
    for number, event_type in enumerate(["order.paid"] * 2 + ["invoice.paid"] * 3):
        await relay.post_event(event_type, idempotency_key=f"forgot-{number}")
    await relay.producers.flush()
    await relay.sql("update producer_errors set first_at = first_at - interval '5 minutes'")
    (link,) = [href for href in (await browser.get("/console/")).values("href") if "state=not_sent" in href]
    assert len((await browser.get(link)).values("data-receipt")) == 5
    assert await team.hear() == ["chat producer_failing"]
    assert team.notice["url"].endswith(link)
    assert "invoice.paid" in team.notice["text"]
    assert "new idempotency keys" in team.notice["text"]
