"""Typed work survives the end of a session, a result survives a reload, and an open page follows its subject."""

import pytest
from playwright.async_api import expect

from tests.extras.console.browser.conftest import sign_in
from tests.extras.console.browser.history import assert_back_is_safe
from tests.support.browser import PHONE
from tests.support.portal import Portal, open_page
from tests.support.servers.receiver import Receiver

SCRIPT = "function handler(webhook) { return webhook; } // typed"


async def sign_in_beside(page, key):
    async with page.context.expect_page() as opened:
        await page.locator("#failure a").click()
    other = await opened.value
    await sign_in(other, key)
    await other.wait_for_url("**/*said=signed_in")
    await other.close()


async def test_form_is_saved_after_signing_in_again(visitor, tenant, tmp_path):
    endpoint = tenant.endpoint("shop", tenant.unused_url)
    monitor, page = await visitor.open_page(f"/console/endpoints/{endpoint}/transformation", key=tenant.admin)
    save = page.get_by_role("button", name="Save transformation")
    await page.fill("#code", SCRIPT)
    await monitor.context.clear_cookies()
    await save.click()
    await expect(page.locator("#failure a")).to_be_in_viewport()
    await page.screenshot(path=tmp_path / "ended.png", caret="initial")
    assert "typed" not in await page.evaluate("JSON.stringify([localStorage, sessionStorage, history.state])")

    await sign_in_beside(page, tenant.admin)
    with monitor.expecting("status of 403"):
        await save.click()
        await page.wait_for_url("**/*said=transformation_saved*")
    assert tenant.call("GET", f"/v1/endpoints/{endpoint}")["transformation"]["code"] == SCRIPT


@pytest.mark.slow
async def test_form_outlives_a_background_request_and_is_not_saved_in_another_tenant(visitor, tenant):
    tenant.call("POST", "/v1/sources", {"name": "shop", "provider": "token"})
    monitor, page = await visitor.open_page("/console/endpoints/new", key=tenant.admin)
    await page.fill("#url", tenant.unused_url)
    await monitor.context.clear_cookies()
    await page.select_option("#source", "shop")
    other = tenant.new_tenant()
    await sign_in_beside(page, other.admin)
    with monitor.expecting("status of 403"):
        await page.get_by_role("button", name="Create endpoint").click()
        await expect(page.locator("#failure:not(:has(a))")).to_be_visible()
    await expect(page.locator("#url")).to_have_value(tenant.unused_url)
    assert other.call("GET", "/v1/endpoints")["data"] == []


async def test_result_with_a_warning_is_not_posted_again(visitor, tenant):
    parent = tenant.call("POST", "/v1/keys", {"name": "parent", "scopes": ["admin"]})
    with tenant.api() as client:
        headers = {"authorization": f"Bearer {parent['secret']}"}
        client.post("/v1/keys", json={"name": "child", "scopes": ["read"]}, headers=headers).raise_for_status()
    _, page = await visitor.open_page("/console/settings/keys", key=tenant.admin)
    row = page.get_by_role("row").filter(has_text="parent")
    await row.locator("summary").click()
    await row.get_by_role("button").click()
    await expect(page.locator("[data-warning]")).to_contain_text("child")
    await page.wait_for_url("**/console/settings/keys")
    await assert_back_is_safe(page)


@pytest.mark.slow
async def test_new_key_ignores_its_hidden_endpoint(visitor, tenant):
    _, page = await visitor.open_page("/console/settings/keys#create", key=tenant.admin)
    await page.fill("#key-name", "reader")
    await page.check("[value=consume]")
    await page.fill("#key-endpoint", "ep_mistyped")
    await page.uncheck("[value=consume]")
    await page.check("[value=read]")
    await page.get_by_role("button", name="Create key").click()
    await expect(page.locator("#secret")).to_be_visible()


@pytest.mark.slow
async def test_overlap_is_not_promised_beside_a_revocation(visitor, tenant, tmp_path):
    source = tenant.call("POST", "/v1/sources", {"name": "shop", "provider": "github", "secret": "old"})
    _, page = await visitor.open_page(f"/console/settings/sources/{source['id']}", key=tenant.admin)
    await page.locator("details:has([name=revoke]) > summary").click()
    await expect(page.locator("[name=revoke]")).to_be_checked()
    await expect(page.locator("[data-stake=both]")).to_be_hidden()
    await page.uncheck("[name=revoke]")
    await expect(page.locator("[data-stake=both]")).to_be_visible()
    await page.screenshot(path=tmp_path / "rotation.png")


@pytest.mark.slow
async def test_waiting_erasure_leads_from_the_overview_to_its_event(visitor, tenant, tmp_path):
    tenant.endpoint("shop", tenant.unused_url, delay_seconds=3600)
    receipt = tenant.send("order.paid", relay_subject="ada")
    tenant.call("POST", "/v1/erasures", {"subject": "ada"})
    _, page = await visitor.open_page("/console/?range=1h", PHONE, key=tenant.admin)
    await page.screenshot(path=tmp_path / "overview.png")
    await page.locator("[data-running-erasure] a").click()
    await expect(page.locator("[data-awaited]")).to_be_visible()
    await page.screenshot(path=tmp_path / "erasure.png")
    await page.locator("[data-awaited] a").click()
    await page.wait_for_url(f"**/{receipt}")


@pytest.mark.slow
async def test_result_of_a_test_follows_its_retry(visitor, tenant):
    with Receiver() as receiver:
        endpoint = tenant.endpoint("shop", receiver.url("/status/500"))
        _, page = await visitor.open_page(f"/console/endpoints/{endpoint}/test", key=tenant.admin)
        await page.get_by_role("button", name="Send test event").click()
        await expect(page.locator("#tested .state.warn")).to_be_visible()
        tenant.call("PATCH", f"/v1/endpoints/{endpoint}", {"url": receiver.url()})
        await expect(page.locator("#tested")).to_have_attribute("data-status", "delivered")


@pytest.mark.slow
async def test_event_that_was_canceled_in_flight_shows_its_arrival(visitor, tenant):
    with Receiver() as receiver:
        tenant.endpoint("shop", receiver.url("/slow/shop?ms=10000"))
        _, page = await visitor.open_page("/console/events", key=tenant.admin)
        receipt = tenant.send("order.paid")
        await tenant.until(receipt, lambda each: each["shop"]["status"] == "in_flight", "the request")
        tenant.call("POST", "/v1/receipts/cancel", {"receipt_ids": [receipt]})
        await page.goto(f"/console/receipts/{receipt}")
        await expect(page.locator("svg .sign.acked")).to_have_count(1)


@pytest.mark.slow
async def test_portal_offers_to_enable_an_endpoint_that_was_just_disabled(visitor, relay, tmp_path):
    portal = Portal.create(relay)
    endpoint = portal.customer.endpoint("shop", relay.unused_url)
    page = await (await visitor.new_context()).context.new_page()
    await open_page(page, f"{portal.base}/endpoints/{endpoint}#{portal.link().partition('#')[2]}")
    await expect(page.get_by_role("button", name="Send test event")).to_be_visible()
    await page.screenshot(path=tmp_path / "active.png")
    portal.customer.call("POST", f"/v1/endpoints/{endpoint}/disable")
    await expect(page.get_by_role("button", name="Re-enable")).to_be_visible()
    await expect(page.get_by_role("button", name="Send test event")).to_have_count(0)
    await page.screenshot(path=tmp_path / "disabled.png")
