"""Try calls from the API reference in a browser."""

import json

import pytest
from playwright.async_api import expect

from tests.extras.console.browser.conftest import Visitor
from tests.support.browser import assert_accessible
from tests.support.showcase import Showcase


@pytest.mark.slow
async def test_call_can_be_tried(visitor: Visitor, tenant: Showcase, axe_script: str) -> None:
    page = await (await visitor.new_context()).context.new_page()
    await page.goto("/docs#create_endpoint")
    await page.get_by_label("API key").fill(tenant.admin)
    create = page.locator("#create_endpoint form")
    description = "<img src=x>\N{RIGHT-TO-LEFT OVERRIDE}, {a: []}"
    await create.get_by_label("Body").fill(
        json.dumps({"name": "tried", "url": tenant.unused_url, "description": description})
    )
    await create.get_by_role("button").click()
    await expect(create.locator(".state.good")).to_contain_text("201")
    shown = await create.locator("pre").first.inner_text()
    assert "\N{RIGHT-TO-LEFT OVERRIDE}" not in shown
    created = json.loads(shown)
    assert tenant.call("GET", f"/v1/endpoints/{created['id']}")["description"] == created["description"] == description

    await page.locator("#pause_endpoint > summary").click()
    pause = page.locator("#pause_endpoint form")
    await pause.get_by_label("id", exact=True).fill(created["id"])
    await pause.get_by_role("button").click()
    await expect(pause.locator(".state.good")).to_be_visible()
    assert tenant.call("GET", f"/v1/endpoints/{created['id']}")["state"] == "paused"
    await assert_accessible(page, axe_script)
