"""Test that forms show their impact while the user types, and never hold back a save."""

import asyncio

import pytest
from playwright.async_api import expect

from tests.support.browser import DARK, PHONE, assert_accessible, assert_fits_viewport

TYPO = '{"data": {"ammount": 5}}'


@pytest.fixture
def path(tenant):
    """The path of an endpoint that has one event."""
    endpoint = tenant.endpoint("ledger", tenant.unused_url)
    tenant.receipts["paid"] = tenant.send("order.paid")
    return f"endpoints/{endpoint}"


async def test_impact_appears_unasked_and_the_form_keeps_its_secrets(visitor, tenant, path):
    monitor, page = await visitor.open_page(f"/console/{path}/edit", key=tenant.admin)
    await page.click("details:has(#headers) > summary")
    await page.fill("#headers", "Authorization: Bearer hunter2")
    async with page.expect_request("**/preview") as request:
        await page.fill("#event_types", "order.payed")
    await expect(page.locator("[data-impact=harmful]")).to_be_in_viewport()
    await expect(page.locator("#event_types")).to_be_focused()
    assert "hunter2" not in (await request.value).post_data

    await page.press(".impact summary", "Enter")
    await page.keyboard.press("Tab")
    async with monitor.context.expect_page() as opened:
        await page.keyboard.press("Enter")
    await (await opened.value).wait_for_url(f"**/receipts/{tenant.receipts['paid']}")

    await page.press("#description", "Enter")
    await page.wait_for_url("**said=endpoint_changed")
    saved = tenant.call("GET", f"/v1/{path}")
    assert (saved["event_types"], list(saved["headers"])) == (["order.payed"], ["Authorization"])


@pytest.mark.slow
async def test_late_failed_and_pending_previews_neither_mislead_nor_block(visitor, tenant, path):
    monitor, page = await visitor.open_page(f"/console/{path}/filter", key=tenant.admin)
    held = asyncio.Queue()
    await page.route("**/preview", held.put)

    async def next_request():
        return await asyncio.wait_for(held.get(), 60)

    await page.fill("#filter", '{"type": "order.paid"}')
    outdated = await next_request()
    await page.fill("#filter", '{"type": "other"}')
    await outdated.continue_()
    failing = await next_request()
    assert await page.locator(".impact").count() == 0
    with monitor.expecting("status of 502"):
        await failing.fulfill(status=502, body="Bad gateway")
        await expect(page.locator("[data-impact=unchecked]")).to_be_visible()

    await page.fill("#filter", TYPO)
    await next_request()
    await page.click("[name=save]")
    await expect(page.locator("[data-impact=harmful]")).to_be_visible()
    assert tenant.call("GET", f"/v1/{path}")["filter"] == {"data": {"ammount": 5}}


@pytest.mark.slow
async def test_the_editor_has_one_result_for_recent_events(visitor, tenant, path, axe_script):
    _, page = await visitor.open_page(f"/console/{path}/transformation", key=tenant.admin)
    result = page.locator(".impact, .recent-results")
    await page.fill("#code", "function handler(w) {\n  w.a.b;\n}")
    await expect(result).to_have_attribute("data-impact", "harmful")
    await assert_accessible(page, axe_script)
    await result.get_by_role("button").click()
    await expect(page.locator(".gutter mark")).to_have_text("2")
    await expect(result).to_have_attribute("data-failed", "1")
    await page.wait_for_load_state()
    await page.fill("#code", "function handler(w) { return w; }")
    await expect(result).to_have_attribute("data-impact", "harmless")


@pytest.mark.slow
@pytest.mark.usefixtures("path")
async def test_a_schemas_impact_is_in_view_on_a_phone(visitor, tenant, axe_script):
    _, page = await visitor.open_page("/console/settings/schemas#create", PHONE, DARK, key=tenant.admin)
    for name, text in {"type": "order.paid", "version": "v1", "text": '{"required": ["missing"]}'}.items():
        await page.fill(f"#schema-{name}", text)
    await expect(page.locator("[data-finding=rejected] summary")).to_be_in_viewport(ratio=1)
    await assert_fits_viewport(page)
    await assert_accessible(page, axe_script)


@pytest.mark.slow
@pytest.mark.parametrize("device", [{}, PHONE], ids=["desktop", "phone"])
async def test_tried_filter_shows_its_result_in_view(visitor, tenant, path, device):
    _, page = await visitor.open_page(f"/console/{path}/filter", device, key=tenant.admin)
    await page.fill("#filter", TYPO)
    await page.get_by_role("button", name="Try on recent events").click()
    await expect(page.locator("[data-matched]")).to_be_in_viewport(ratio=0.9)
    await expect(page.locator("[data-matched]")).to_be_focused()
    await expect(page.locator("[data-impact=harmful]")).to_be_in_viewport()
