"""Test how the console shows a scheduled delivery."""

from urllib.parse import urljoin

import pytest
from playwright.async_api import expect


@pytest.mark.slow
async def test_pages_say_when_a_delivery_will_be_sent(visitor, tenant):
    tenant.endpoint("reminders", urljoin(tenant.unused_url, "/ok/later"), delay_seconds=2 * 86400)
    receipt = tenant.send("stock.counted")
    (delivery,) = tenant.call("GET", f"/v1/receipts/{receipt}")["deliveries"]
    _, page = await visitor.signed_in(key=tenant.admin)

    await page.goto(f"/console/receipts/{receipt}")
    time = page.locator("[data-diagnosis=scheduled] time[data-show]")
    await expect(time).to_have_attribute("datetime", delivery["scheduled_for"])
    await expect(page.locator("[data-diagnosis=scheduled]")).not_to_contain_text("UTC")

    await page.goto(f"/console/endpoints/{delivery['endpoint_id']}")
    await expect(page.locator("[data-fact=scheduled]")).to_have_text("1")
