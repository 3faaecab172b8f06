"""Follow the counts on an organization's Overview, in a real browser."""

import re

from playwright.async_api import expect

from tests.support.browser import assert_accessible
from tests.support.showcase import age_failures

OLD, NEW = "2026-03-01", "2027-01-15"
LAPTOP = {"viewport": {"width": 1280, "height": 800}}


async def add_customer(organization, name, url, channel, **options):
    """Create a customer with an unnamed endpoint on one payload version. Return it and the endpoint's path."""
    customer = organization.new_customer(name, f"cus_{name.lower().replace(' ', '_')}")
    endpoint = customer.call("POST", "/v1/endpoints", {"url": url, "channels": [channel], **options})
    return customer, f"/v1/endpoints/{endpoint['id']}"


async def publish(customer, count, status):
    """Publish events in both versions, and wait until the deliveries of the endpoint's version have the status."""
    for _ in range(count):
        for channel in (OLD, NEW):
            receipt = customer.send("order.paid", relay_channels=channel)
            await customer.until(receipt, lambda found: all(each["state"] == status for each in found.values()), status)


async def test_each_count_leads_to_that_many_rows(visitor, relay, axe_script):
    organization = relay.new_tenant(kind="organization", restrict_customer_keys=False, name="Acme")
    base = relay.unused_url.removesuffix("/ok/nowhere")
    rejecting, _ = await add_customer(
        organization, "Globex International", f"{base}/status/422", OLD, retry={"max_attempts": 1}
    )
    await publish(rejecting, 2, "dead")
    gone, _ = await add_customer(organization, "Initech", f"{base}/status/410", NEW, when_disabled="skip")
    await publish(gone, 5, "dead")
    for name, count in (("Umbrella", 3), ("Hooli", 1)):
        holding, endpoint = await add_customer(organization, name, f"{base}/ok/{name}", OLD, when_disabled="hold")
        holding.call("POST", f"{endpoint}/disable")
        await publish(holding, count, "pending")
    await age_failures(relay)

    _, page = await visitor.open_page("/console/?range=1h", LAPTOP, key=organization.admin)
    await expect(page.locator(".attention tbody tr")).to_have_count(4)
    await page.locator("#holds summary").click()
    await expect(page.locator("#holds summary")).to_have_text(re.compile(r"^2 "))
    await expect(page.locator("#holds a:visible")).to_have_count(2)
    await assert_accessible(page, axe_script)

    links = page.locator(".attention td.number a, #alerts a.big")
    counts = await links.evaluate_all("links => links.map(link => [parseInt(link.textContent), link.href])")
    assert sorted(count for count, _ in counts) == [1, 2, 3, 3, 5]
    for count, url in counts:
        await page.goto(url)
        await expect(page.locator("[data-results] tbody tr")).to_have_count(count)
        assert not re.search(r"127\.0\.0\.1-[0-9a-f]{6}", await page.locator("main").inner_text())

    await page.goto("/console/customers")
    # A narrower window stands in for the longer causes and numbers of real traffic.
    await page.set_viewport_size({"width": 1140, "height": 800})
    await expect(page.get_by_role("button", name="Portal").first).to_be_in_viewport(ratio=1)
