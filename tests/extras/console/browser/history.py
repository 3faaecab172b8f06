"""Press Back, as a user does after a submission."""

from playwright.async_api import Page, expect


async def assert_back_is_safe(page: Page) -> None:
    """Reload the page, and go back through the tab's whole history. Each page must load, and none by a POST."""
    posted = []
    page.on("request", lambda each: each.is_navigation_request() and each.method == "POST" and posted.append(each.url))
    await page.reload()
    for _ in range(await page.evaluate("history.length")):
        if page.url == "about:blank":
            break
        await expect(page.locator("main h1").first).to_be_attached()
        await page.go_back()
    assert not posted
