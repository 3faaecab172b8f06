"""Forms act once, keep what was typed, and ask before they lose something."""

import pytest
from playwright.async_api import expect

from tests.support.browser import LIGHT, PHONE, assert_fits_viewport

pytestmark = [pytest.mark.slow]

URL = "http://127.0.0.1:9/hook"
FAILING = "function handler(webhook) { throw new Error('no'); }"
SCREENS = pytest.mark.parametrize("screen", [LIGHT, PHONE], ids=["desktop", "phone"])


@pytest.fixture
def path(tenant):
    """The API's path of a paused endpoint that subscribes to one type of the catalog."""
    tenant.call("PUT", "/v1/event-types/order.paid", {"description": "An order was paid."})
    endpoint = tenant.call("POST", "/v1/endpoints", {"url": URL, "event_types": ["order.paid"]})
    tenant.call("POST", f"/v1/endpoints/{endpoint['id']}/pause")
    return f"/v1/endpoints/{endpoint['id']}"


async def open_form(visitor, tenant, path, form, screen=LIGHT):
    return await visitor.open_page(f"{path.replace('/v1', '/console')}/{form}", screen, key=tenant.admin)


async def press(page, name):
    await page.get_by_role("button", name=name).click()


async def test_double_click_sends_one_test_event(visitor, tenant, path):
    _, page = await visitor.open_page("/console/start", key=tenant.admin)
    token = page.locator("#test-form [name=once]")
    for count in (1, 2):
        used = await token.input_value()
        await page.get_by_role("button", name="Send a test event").dblclick(delay=100)
        await expect(token).not_to_have_value(used)
        assert len(tenant.call("GET", f"{path}/deliveries")["data"]) == count


@SCREENS
async def test_rejected_form_keeps_its_secret_only_in_the_field(visitor, tenant, screen):
    monitor, page = await visitor.open_page("/console/endpoints/new", screen, key=tenant.admin)
    await page.fill("#url", URL)
    await page.fill("#event_types", "a**b")
    await page.locator("details:has(#headers) summary").click()
    await page.fill("#headers", "Authorization: Bearer hunter2")
    with monitor.expecting("422"):
        await press(page, "Create endpoint")
        await expect(page.locator("#event_types-error")).to_be_visible()
    await expect(page.locator("#headers")).to_have_value("Authorization: Bearer hunter2")
    await expect(page.locator("#headers-error")).to_have_count(0)
    await expect(page.locator("#event_types-error")).to_contain_text("a**b")
    await expect(page.locator("#url")).to_have_value(URL)
    assert "hunter2" not in await page.content()
    await assert_fits_viewport(page)


@SCREENS
async def test_script_that_sends_nothing_is_saved_and_removed_only_anyway(visitor, tenant, path, screen):
    tenant.send("order.paid")
    _, page = await open_form(visitor, tenant, path, "transformation", screen)
    editor = page.url
    await page.fill("#code", FAILING)
    await press(page, "Save transformation")
    await expect(page.locator("#question")).to_be_in_viewport()
    await assert_fits_viewport(page)
    assert tenant.call("GET", path)["transformation"] is None
    await press(page, "Save anyway")

    await expect(page.locator("main")).to_contain_text("Transformation saved")
    await page.goto(editor)
    await page.get_by_text("Templates").click()
    await page.locator("[name=template]").first.click()
    await expect(page.locator("#question")).to_be_visible()
    await expect(page.locator("#code")).to_have_value(FAILING)
    await press(page, "Use the template")
    await expect(page.locator("#code")).not_to_have_value(FAILING)

    await page.get_by_text("More", exact=True).click()
    await press(page, "Remove the script")
    await expect(page.locator("#question")).to_be_visible()
    assert tenant.call("GET", path)["transformation"]["code"] == FAILING
    await press(page, "Remove anyway")
    await page.wait_for_url("**/*?said=transformation_removed*")
    assert tenant.call("GET", path)["transformation"] is None


async def test_unticking_the_last_type_asks_for_a_choice(visitor, tenant, path):
    monitor, page = await open_form(visitor, tenant, path, "edit")
    await page.uncheck("[type=checkbox][value='order.paid']")
    with monitor.expecting("422"):
        await press(page, "Save changes")
        await expect(page.locator("#event_types-error")).to_be_visible()
        await page.check("[type=checkbox][value='*']")
        await press(page, "Save changes")
        await page.wait_for_url("**/*?said=*")
    assert tenant.call("GET", path)["event_types"] == ["*"]


@SCREENS
async def test_leaked_secret_is_revoked_at_once(visitor, tenant, path, screen):
    _, page = await open_form(visitor, tenant, path, "rotate", screen)
    await page.check("[name=switch_now]")
    await press(page, "Rotate secret")
    await expect(page.locator("[data-copy=secret]")).to_be_visible()
    await expect(page.locator("main time")).to_have_count(0)  # The end of an overlap.


@pytest.mark.slow
async def test_recovery_offers_to_skip_the_count_only_with_a_period(visitor):
    _, page = await visitor.open_page("/console/recoveries")
    buttons = page.locator("form.recover").get_by_role("button")
    recover = page.get_by_role("button", name="Recover", exact=True)
    await expect(buttons).to_have_count(1)
    await expect(recover).to_have_count(0)
    await page.get_by_label("Period").select_option("24")
    await expect(buttons).to_have_count(2)
    await expect(recover).to_be_visible()
