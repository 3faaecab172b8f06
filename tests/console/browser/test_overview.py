"""Claims about the overview in a real browser: it stays up to date by itself, and leads on."""

from __future__ import annotations

from playwright.async_api import expect

from tests.console.browser.conftest import Visitor

SEEN_MS = 20_000


async def test_the_overview_shows_by_itself_what_has_come_and_leads_to_it(visitor: Visitor) -> None:
    _, page = await visitor.signed_in()
    explained = page.locator("#now")
    await expect(page.locator("[data-live]")).to_have_text("live", timeout=SEEN_MS)
    for _ in range(3):
        visitor.relay.send("nobody.wants.this")
    row = explained.get_by_role("listitem").filter(has=page.get_by_role("link", name="no route"))
    await expect(row.locator(".big")).not_to_have_text("0", timeout=SEEN_MS)
    await expect(row.locator(".state")).to_have_text("page")
    assert await row.get_by_role("link").get_attribute("href") == "/console/dead-letters?reason=no_route"
    await expect(page.locator(".why.stopped").get_by_role("link")).to_have_attribute(
        "href", "/console/dead-letters?reason=no_route"
    )
