"""Requests that replace parts of a page in the background, and their error responses."""

import pytest
from playwright.async_api import expect

_COUNT_REQUESTS = """document.addEventListener("htmx:finally:request", () => {
  document.body.dataset.finished = Number(document.body.dataset.finished ?? 0) + 1;
})"""


async def test_choosing_a_source_replaces_fields_unless_the_response_is_an_error(visitor, tenant):
    tenant.call("POST", "/v1/sources", {"name": "shop", "provider": "token"})
    monitor, page = await visitor.open_page("/console/endpoints/new", key=tenant.admin)
    await page.evaluate(_COUNT_REQUESTS)
    await page.fill("#url", tenant.unused_url)
    await page.locator("#type-fields").evaluate("(fields) => { fields.dataset.old = ''; }")

    await page.route("**/new", lambda route: route.fulfill(status=503, body='<div id="type-fields"></div>'), times=1)
    with monitor.expecting("status of 503"):
        await page.select_option("#source", "shop")
        await expect(page.locator("body")).to_have_attribute("data-finished", "1")
    await expect(page.locator("#type-fields[data-old]")).to_be_visible()

    await page.select_option("#source", "")
    await expect(page.locator("#type-fields:not([data-old])")).to_be_visible()
    await expect(page.locator("#url")).to_have_value(tenant.unused_url)


@pytest.mark.slow
async def test_polling_continues_after_an_error_response(visitor, tenant):
    tenant.endpoint("shop", tenant.unused_url, delay_seconds=3600)
    receipt = tenant.send("order.paid", relay_subject="ada")
    path = f"/console/erasures/{tenant.call('POST', '/v1/erasures', {'subject': 'ada'})['id']}"
    monitor, page = await visitor.open_page(path, key=tenant.admin)
    with monitor.expecting("status of 502"):
        async with page.expect_response(lambda response: response.status == 502):
            await page.route(f"**{path}", lambda route: route.fulfill(status=502, body="Bad Gateway"), times=1)
        tenant.call("POST", "/v1/receipts/cancel", {"receipt_ids": [receipt]})
        await expect(page.locator("#erasure")).to_have_attribute("data-status", "done")


@pytest.mark.slow
async def test_rejected_test_event_is_shown_as_a_page(visitor, tenant):
    tenant.endpoint("shop", tenant.unused_url)
    monitor, page = await visitor.open_page("/console/start", key=tenant.admin)
    await page.locator("#test-form [name=csrf]").evaluate("(token) => { token.value = 'outdated'; }")
    with monitor.expecting("status of 403"):
        await page.get_by_role("button", name="Send a test event").click()
        await expect(page.locator(".problem")).to_be_visible()


@pytest.mark.slow
async def test_cancel_button_keeps_focus_until_its_job_ends(visitor, tenant):
    endpoint = f"/v1/endpoints/{tenant.endpoint('shop', tenant.unused_url)}"
    tenant.call("POST", f"{endpoint}/disable")  # This keeps the replay running.
    replay = tenant.call("POST", f"{endpoint}/replays", {"since": "2026-01-01T00:00:00Z", "mode": "all"})["id"]
    _, page = await visitor.open_page(f"/console/replays/{replay}", key=tenant.admin)
    button = page.locator("#cancel-form button")
    await button.focus()
    await page.evaluate("document.getElementById('cancel').dataset.old = ''")
    await expect(page.locator("#cancel:not([data-old])")).to_be_visible()
    await expect(button).to_be_focused()

    tenant.call("DELETE", f"/v1/replays/{replay}")
    await expect(page.locator("#job")).to_have_attribute("data-status", "canceled")
    await expect(button).to_have_count(0)
