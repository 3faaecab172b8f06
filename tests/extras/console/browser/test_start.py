"""Follow the first run in a browser, from an empty tenant to a delivery that appears live."""

import hmac
import subprocess

import pytest
from playwright.async_api import expect

from tests.extras.console.browser.conftest import http_client
from tests.support.browser import assert_accessible


async def test_sending_leads_to_a_live_delivery(visitor, tenant):
    _, page = await visitor.signed_in(key=tenant.admin)
    await page.get_by_role("link", name="Send webhooks").click()
    await page.get_by_label("URL").fill(tenant.unused_url)
    await page.get_by_role("button", name="Create endpoint").click()
    await page.get_by_role("button", name="Send a test event").click()
    await expect(page.locator("[data-result=good]")).to_contain_text("relay.test")
    await expect(page.locator("#signing-secret")).to_contain_text("whsec_")

    environment = {"RELAY_API_KEY": tenant.admin, "PATH": "/usr/bin:/bin"}
    subprocess.run(["/bin/sh", "-c", await page.inner_text("#curl")], env=environment, check=True, timeout=60)  # noqa: ASYNC221 - the page waits
    await expect(page.locator("[data-result=good]")).to_contain_text("order.paid")
    await page.reload()
    await expect(page.locator("[data-result=good]")).to_be_visible()
    await expect(page.locator("#signing-secret")).to_have_count(0)


@pytest.mark.slow
async def test_receiving_explains_a_rejection_and_leads_to_a_live_delivery(visitor, tenant, axe_script):
    _, page = await visitor.signed_in(key=tenant.admin)
    await assert_accessible(page, axe_script)
    await page.get_by_role("link", name="Receive webhooks").click()
    await page.get_by_role("link", name="GitHub").wait_for()
    await assert_accessible(page, axe_script)
    await page.get_by_role("link", name="GitHub").click()
    await page.get_by_role("button", name="Create source").click()
    await page.get_by_label("Webhook secret").fill("wrong")
    await assert_accessible(page, axe_script)
    await page.get_by_role("button", name="Save secret").click()
    await page.get_by_label("Your URL").fill(tenant.unused_url)
    await page.get_by_role("button", name="Forward events").click()
    await expect(page.locator("[data-result=waiting]")).to_be_visible()

    body = b'{"action": "opened"}'
    headers = {
        "x-github-event": "issues",
        "x-hub-signature-256": "sha256=" + hmac.digest(b"right", body, "sha256").hex(),
    }
    async with http_client(tenant) as client:
        assert (
            await client.post(await page.inner_text("#ingest-url"), content=body, headers=headers)
        ).status_code == 401
    await expect(page.locator("[data-result=rejected] [data-rejection=signature_mismatch]")).to_be_visible()
    await assert_accessible(page, axe_script)

    await page.get_by_role("link", name="change the secret").click()
    await page.get_by_label("Webhook secret").fill("right")
    await page.get_by_role("button", name="Save secret").click()
    await expect(page.get_by_role("status")).to_contain_text("1 accepted")
    await page.get_by_role("link", name="Continue").click()
    await expect(page.locator("[data-result=good]")).to_contain_text("github.issues.opened")
    await expect(page.locator("[data-result=rejected]")).to_have_count(0)
    await assert_accessible(page, axe_script)
