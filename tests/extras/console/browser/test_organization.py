"""Test an organization's support work in a real browser."""

import re

import pytest
from playwright.async_api import expect

from tests.support.browser import PHONE, assert_accessible


@pytest.fixture
def organization(relay):
    return relay.new_tenant(kind="organization", restrict_customer_keys=False, name="Acme")


@pytest.mark.slow
async def test_search_opens_a_customers_receipt_and_stays_in_the_customer(visitor, organization):
    customer = organization.new_customer("Globex", "cus_1")
    endpoint = customer.endpoint(
        "ledger", organization.unused_url.replace("/ok/nowhere", "/status/422"), retry={"max_attempts": 1}
    )
    customer.call("POST", f"/v1/endpoints/{endpoint}/pause")
    customer.send("order.paid", idempotency_key="order-7")
    _, page = await visitor.open_page("/console/customers", key=organization.admin)
    await page.locator("#menu [name=q]").fill("order-7")
    await page.keyboard.press("Enter")
    await expect(page.locator(".live-part")).to_have_attribute("data-state", "live")

    customer.call("POST", f"/v1/endpoints/{endpoint}/resume")
    # Only a live update can add this link.
    await expect(page.locator('a[href*="/discard"]')).to_have_attribute("href", re.compile("tenant=acct_"))
    await page.locator('#menu a[href^="/console/events"]').click()
    async with page.expect_navigation():
        await page.locator("#q").press("Enter")
    await expect(page.locator(".tenant")).to_contain_text("Globex")
    await page.set_viewport_size({"width": 390, "height": 844})
    await expect(page.locator(".events").get_by_title("order-7")).to_be_visible()


@pytest.mark.slow
async def test_organization_brands_and_opens_a_customers_portal(visitor, organization, axe_script):
    for uid in ("cus_1", "cus_2"):
        customer = organization.new_customer("Globex", uid)
        customer.endpoint(
            "ledger", organization.unused_url.replace("/ok/nowhere", "/status/422"), retry={"max_attempts": 1}
        )
        await customer.until(customer.send("a.b"), lambda each: each["ledger"]["status"] == "dead", "a dead letter")
    _, page = await visitor.open_page("/console/customers", key=organization.admin)
    await page.locator('#menu a[href="/console/settings"]').click()
    await page.locator('.tabs a[href^="/console/settings/tenants/"]').click()
    await page.locator("[name=portal_name]").fill("Acme Hooks")
    async with page.expect_navigation():
        await page.keyboard.press("Enter")
    for url in (page.url, "/console/events", "/console/dead-letters", "/console/search?q=globex", "/console/customers"):
        await page.goto(url)
        await assert_accessible(page, axe_script)
    await page.locator('form[action$="/portal"] button').first.click()
    await expect(page.locator("body")).to_contain_text("Acme Hooks")
    await expect(page.locator("body")).to_contain_text("ledger")


@pytest.mark.slow
async def test_tenant_with_a_short_name_and_a_long_uid_is_accessible(visitor, organization, axe_script):
    customer = organization.new_customer("Al", "cus_with_a_short_name")
    customer.endpoint(
        "ledger", organization.unused_url.replace("/ok/nowhere", "/status/422"), retry={"max_attempts": 1}
    )
    await customer.until(customer.send("a.b"), lambda each: each["ledger"]["status"] == "dead", "a dead letter")
    _, page = await visitor.open_page("/console/", PHONE, key=organization.admin)
    await expect(page.locator(".attention tbody th")).to_contain_text("cus_with_a_short_name")
    await assert_accessible(page, axe_script)

    _, page = await visitor.open_page("/console/settings/tenants?search=cus_with_a_short", key=visitor.relay.operator)
    await expect(page.locator("tbody tr")).to_have_count(1)
    await assert_accessible(page, axe_script)
