"""A confirmation shows what is at stake inside the viewport, on a phone too."""

import httpx
import pytest
from playwright.async_api import expect

from tests.support.browser import PHONE

pytestmark = [pytest.mark.slow, pytest.mark.parametrize("device", [{}, PHONE], ids=["desktop", "phone"])]


async def expect_stakes(page, *codes):
    for code in codes:
        await expect(page.locator(f'[data-stake="{code}"]:visible')).to_be_in_viewport(ratio=1)


async def test_erasure_says_that_it_waits_and_can_finish_now(visitor, tenant, device):
    tenant.endpoint("delayed", tenant.unused_url, delay_seconds=3600)
    receipt = tenant.send("user.updated", relay_subject="ada")
    _, page = await visitor.open_page("/console/erasures", device, key=tenant.admin)
    await page.locator("main [name=subject]").fill("ada")
    await page.get_by_role("button", name="Erase events").click()
    await expect_stakes(page, "final", "awaited")
    await page.get_by_role("button", name="Erase events").click()
    await expect(page.locator("[data-waiting]")).to_be_visible()

    await page.goto(f"/console/receipts/{receipt}")
    await page.locator("[data-waiting-erasure] a").click()
    await page.locator("details.confirm summary").click()
    await expect_stakes(page, "discarded")


async def test_deleting_a_source_counts_its_held_events(visitor, tenant, device):
    source = tenant.call("POST", "/v1/sources", {"name": "shop", "provider": "token"})
    handler = tenant.call("POST", "/v1/endpoints", {"name": "orders", "url": tenant.unused_url, "source": "shop"})
    tenant.call("POST", f"/v1/endpoints/{handler['id']}/pause")
    async with httpx.AsyncClient() as client:
        (await client.post(source["ingest_url"], json={"type": "paid"})).raise_for_status()
    _, page = await visitor.open_page(f"/console/settings/sources/{source['id']}", device, key=tenant.admin)
    await page.locator("details.confirm summary", has_text="Delete").click()
    await expect_stakes(page, "orphaned", "held")


async def test_deleting_a_customer_counts_its_waiting_events(visitor, relay, device):
    organization = relay.new_tenant(kind="organization")
    customer = organization.new_customer("Ada", "ada")
    endpoint = customer.call("POST", "/v1/endpoints", {"url": "https://receiver.example/hook"})
    customer.call("POST", f"/v1/endpoints/{endpoint['id']}/pause")
    customer.send("invoice.paid")
    settings = f"/console/settings/tenants/{organization.call('GET', '/v1/tenants/ada')['id']}/settings"
    _, page = await visitor.open_page(settings, device, key=organization.admin)
    await page.get_by_role("button", name="Delete").click()
    await expect_stakes(page, "failed", "final")


async def test_a_source_asks_before_it_locks_out_its_producer(visitor, tenant, device):
    source = tenant.call("POST", "/v1/sources", {"name": "billing", "auth": ["bearer"]})
    _, page = await visitor.open_page(f"/console/settings/sources/{source['id']}", device, key=tenant.admin)
    async with httpx.AsyncClient(headers={"authorization": f"Bearer {source['secret']}"}) as client:
        (await client.post(httpx.URL(page.url).join("/v1/events"), json={"type": "order.paid"})).raise_for_status()
    await page.locator("details.section summary", has_text="Settings").click()
    await page.locator("[name=auth][value=hmac]").check()
    await page.locator("[name=event_types]").fill("orders.*")
    await page.get_by_role("button", name="Save changes").click()
    await expect_stakes(page, "auth_added", "types_forbidden")
    assert tenant.call("GET", f"/v1/sources/{source['id']}")["auth"] == ["bearer"]
    await page.get_by_role("button", name="Save changes").click()
    await expect(page.get_by_role("heading", name="updated")).to_be_visible()
    assert tenant.call("GET", f"/v1/sources/{source['id']}")["auth"] == ["bearer", "hmac"]


async def test_revoking_in_a_corrected_rotation_says_that_the_earlier_secret_ends(visitor, tenant, device):
    source = tenant.call("POST", "/v1/sources", {"name": "code", "provider": "github", "secret": "working"})
    tenant.call("POST", f"/v1/sources/{source['id']}/rotate", {"secret": "typo"})
    _, page = await visitor.open_page(f"/console/settings/sources/{source['id']}", device, key=tenant.admin)
    await page.locator("details:has([name=revoke])").evaluate_all("all => all.forEach(each => each.open = true)")
    for revokes in (False, True):
        await page.locator("[name=revoke]").set_checked(revokes)
        await expect(page.locator(".if-revoked")).to_be_visible(visible=revokes)
        await expect(page.locator("[data-stake=corrected]")).to_be_visible(visible=not revokes)


async def test_a_source_that_keeps_rejecting_can_be_deleted(visitor, tenant, device):
    source = tenant.call("POST", "/v1/sources", {"name": "code", "provider": "github", "secret": "right"})

    async def reject(number):
        headers = {"x-hub-signature-256": "sha256=" + "0" * 64, "x-github-event": "push", "x-github-delivery": number}
        async with httpx.AsyncClient() as client:
            assert (await client.post(source["ingest_url"], json={"n": number}, headers=headers)).status_code == 401

    monitor, page = await visitor.open_page(f"/console/settings/sources/{source['id']}", device, key=tenant.admin)
    await page.locator("details.confirm summary", has_text="Delete").click()
    await reject("1")
    with monitor.expecting("422"):
        await page.get_by_role("button", name="Delete code").click()
        await expect_stakes(page, "destroyed")
    await reject("2")
    await page.get_by_role("button", name="Delete, including later requests").click()
    await expect(page.get_by_text("Source deleted.")).to_be_visible()
    assert tenant.call("GET", "/v1/sources")["data"] == []
