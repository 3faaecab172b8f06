"""Set up a vendor source in a browser, with only the page's own links and values."""

import hmac

from playwright.async_api import expect

from tests.extras.console.browser.conftest import http_client, session_token
from tests.support.browser import assert_accessible, next_page

BODY = b'{"action": "opened"}'


async def test_a_second_account_leads_to_a_delivery_and_offers_its_types(visitor, tenant, axe_script):
    tenant.call("POST", "/v1/sources", {"name": "github", "provider": "github", "secret": "other"})
    _, page = await visitor.open_page("/console/settings/sources", key=tenant.admin)
    await page.get_by_role("link", name="New source").click()
    await page.get_by_role("link", name="GitHub").click()
    await page.get_by_role("button", name="Create source").click()
    await page.get_by_label("Webhook secret").fill("right")
    await page.get_by_role("button", name="Save secret").click()
    await page.get_by_label("Your URL").fill(tenant.unused_url)
    setup_page, ingest_url = page.url, await page.inner_text("#ingest-url")

    signature = hmac.digest(b"right", BODY, "sha256").hex()
    headers = {"x-github-event": "issues", "x-hub-signature-256": f"sha256={signature}"}
    async with http_client(tenant) as client:
        assert (await client.post(ingest_url, content=BODY, headers=headers)).status_code == 200
    await page.get_by_role("button", name="Forward events").click()
    await expect(page.locator("[data-result=good]")).to_contain_text("github.issues.opened")

    await page.goto("/console/endpoints/new")
    await page.fill("[name=url]", tenant.unused_url)
    await page.get_by_label("Source", exact=True).select_option("github-2")
    await page.get_by_label("github.issues.opened").check()
    await expect(page.locator("#timeout_seconds")).to_have_attribute("placeholder", "30 seconds")
    async with next_page(page):
        await page.get_by_role("button", name="Create endpoint").click()
    created = tenant.call("GET", "/v1/endpoints")["data"][0]
    assert (created["event_types"], created["sign_as_vendor"]) == (["github.issues.opened"], False)

    await page.goto("/console/settings/sources")
    await expect(page.locator("[data-source=github-2] [data-feeds]")).to_have_count(2)
    await expect(page.locator("[data-source=github] [data-unreceived]")).to_be_visible()
    await assert_accessible(page, axe_script)
    async with http_client(tenant, await session_token(tenant, visitor.relay.admin)) as other_tenant:
        assert (await other_tenant.get(setup_page)).status_code == 404
