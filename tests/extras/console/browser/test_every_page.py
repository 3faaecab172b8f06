"""Test the accessibility, layout and security headers of every console page."""

import pytest
from playwright.async_api import Page, ViewportSize

from relay.extras.console.app import POLICY
from relay.extras.console.rendering import NAVIGATION
from tests.extras.console.browser.conftest import Visitor, http_client, session_token
from tests.extras.console.browser.pages import key_for, ordering_and_pull_pages, patterns, urls
from tests.support.browser import assert_accessible, assert_fits_viewport
from tests.support.showcase import Showcase

LAPTOP: ViewportSize = {"width": 1280, "height": 720}
PHONE: ViewportSize = {"width": 360, "height": 740}


async def pages(pattern: str, showcase: Showcase, cookie: str) -> list[str]:
    """Return the route's URLs that serve a full page. Assert that each URL returns 200 with the security headers."""
    found = []
    async with http_client(showcase, cookie) as client:
        for url in urls(pattern, showcase):
            async with client.stream("GET", url) as response:
                assert response.status_code == 200, (
                    f"{url}: {response.status_code}; tests/extras/console/browser/pages.py"
                )
                assert response.headers["content-security-policy"] == POLICY
                assert response.headers["x-content-type-options"] == "nosniff"
                if response.headers["content-type"].startswith("text/html"):
                    is_page = (await response.aread()).lstrip().startswith(b"<!doctype html>")
                    found += [url] if is_page else []
    return found


async def assert_accessible_everywhere(page: Page, url: str, axe_script: str) -> None:
    """Run axe-core in light, dark and forced colors, and on a phone, where the page must not scroll horizontally."""
    await page.set_viewport_size(LAPTOP)
    await page.emulate_media(color_scheme="light", forced_colors="none")
    await page.goto(url)
    assert await page.locator("h1").count() == 1, url
    await assert_accessible(page, axe_script)
    await page.emulate_media(color_scheme="dark")
    await assert_accessible(page, axe_script)
    await page.emulate_media(color_scheme="light", forced_colors="active")
    await assert_accessible(page, axe_script)
    await page.emulate_media(forced_colors="none")
    await page.set_viewport_size(PHONE)
    await assert_fits_viewport(page)
    await assert_accessible(page, axe_script)


async def test_every_page_renders_with_its_security_headers(relay: Showcase) -> None:
    tokens = {key: await session_token(relay, key) for key in (relay.admin, relay.operator)}
    signed_in = [each for each in patterns() if each != "/console/sign-in"]
    found = [url for each in signed_in for url in await pages(each, relay, tokens[key_for(each, relay)])]
    assert {path for path, _ in NAVIGATION} <= set(found)


async def test_the_main_pages_are_accessible_in_the_light_scheme(visitor: Visitor, axe_script: str) -> None:
    _, page = await visitor.open_page(f"/console/receipts/{visitor.relay.receipts['dead']}", {"color_scheme": "light"})
    await assert_accessible(page, axe_script)
    await page.goto("/console/endpoints/new")
    await assert_accessible(page, axe_script)


@pytest.mark.slow
@pytest.mark.parametrize("pattern", [each for each in patterns() if each != "/console/sign-in"])
async def test_page_is_accessible(visitor: Visitor, axe_script: str, pattern: str) -> None:
    monitor, page = await visitor.signed_in(key=key_for(pattern, visitor.relay))
    (cookie,) = await monitor.context.cookies()
    for url in await pages(pattern, visitor.relay, cookie["value"]):
        await assert_accessible_everywhere(page, url, axe_script)


@pytest.mark.slow
async def test_ordering_and_pull_pages_are_accessible(visitor: Visitor, tenant: Showcase, axe_script: str) -> None:
    _, page = await visitor.signed_in(key=tenant.admin)
    for url in (await ordering_and_pull_pages(tenant)).values():
        await assert_accessible_everywhere(page, url, axe_script)


@pytest.mark.slow
@pytest.mark.parametrize("screen", [LAPTOP, PHONE], ids=["laptop", "phone"])
async def test_tables_do_not_scroll_horizontally(visitor: Visitor, screen: ViewportSize) -> None:
    _, page = await visitor.signed_in({"viewport": screen})
    for path, _ in NAVIGATION:
        await page.goto(path)
        boxes = page.locator(".scroll")
        assert not any(await boxes.evaluate_all("all => all.map(each => each.scrollWidth - each.clientWidth)")), path


@pytest.mark.slow
async def test_sign_in_page_is_accessible(visitor: Visitor, axe_script: str) -> None:
    monitor = await visitor.new_context()
    page = await monitor.context.new_page()
    await page.goto("/console/sign-in")
    for scheme in ("light", "dark"):
        await page.emulate_media(color_scheme=scheme)
        await assert_accessible(page, axe_script)
    await page.set_viewport_size(PHONE)
    await assert_fits_viewport(page)
    await assert_accessible(page, axe_script)


def test_every_navigation_link_has_a_route() -> None:
    known = set(patterns())
    missing = [href for href, _ in NAVIGATION if href not in known]
    assert not missing
