"""Test the script editor in a browser."""

import pytest
from playwright.async_api import expect

pytestmark = pytest.mark.slow

LAPTOP = {"viewport": {"width": 1360, "height": 900}}


async def test_failing_line_is_marked_and_the_result_needs_no_scrolling(visitor):
    path = f"/console/endpoints/{visitor.relay.endpoints['ledger-writer']}/transformation"
    _, page = await visitor.open_page(path, LAPTOP)
    await page.select_option("#receipt_id", visitor.relay.receipts["delivered"])
    code, mark = page.locator("#code"), page.locator(".gutter mark")
    await code.fill("function handler(w) {" + "\n" * 59 + "w.a.b;" + "\n" * 40 + "}")
    await code.press("Control+Enter")
    await expect(mark).to_have_text("60")
    await expect(mark).to_be_in_viewport()

    await code.fill("function handler(w) {\n  return w;\n}")
    await expect(mark).to_have_count(0)
    await expect(page.locator(".gutter")).to_have_text("1 2 3")
    await page.get_by_role("button", name="Try script").click()
    for part in ("#output", "#input", "#code"):
        await expect(page.locator(part)).to_be_in_viewport(ratio=1)
