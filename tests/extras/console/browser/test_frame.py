"""Test sign-in, sessions, CSRF protection and keyboard navigation in a browser."""

import re

import httpx
import pytest
from playwright.async_api import expect

from relay.extras.console.flash_messages import FLASH_MESSAGES
from relay.extras.console.rendering import NAVIGATION
from tests.extras.console.browser.conftest import Visitor, http_client, session_token, sign_in
from tests.support.browser import WITHOUT_SCRIPT, PageMonitor
from tests.support.showcase import Showcase

SIGN_IN = "**/console/sign-in?*"
TARGET_OF_FOCUS = "document.activeElement.getAttribute('href') ?? document.activeElement.form.getAttribute('action')"
STATIC_PAGE = "/console/settings/schemas"


async def csrf_token(showcase: Showcase, cookie: str) -> str | None:
    """Return the CSRF token of a session's forms, or None if the session has ended."""
    async with http_client(showcase, cookie) as client:
        found = re.search(r'name="csrf" value="(\w+)"', (await client.get(STATIC_PAGE)).text)
    return found and found[1]


async def sign_out(showcase: Showcase, cookie: str, **fields: str) -> httpx.Response:
    """Post the sign-out form with this cookie, without a browser."""
    async with http_client(showcase, cookie) as client:
        return await client.post("/console/sign-out", data={"with": "a form", **fields})


async def has_session_ended(monitor: PageMonitor) -> bool:
    """Return whether the context's next request is redirected to the sign-in page."""
    response = await monitor.context.request.get(STATIC_PAGE, max_redirects=0)
    return response.headers.get("location", "").startswith("/console/sign-in")


@pytest.mark.slow
async def test_admin_key_signs_in(visitor: Visitor) -> None:
    _, page = await visitor.signed_in()
    await expect(page.locator("#now")).to_be_visible()
    await expect(page.get_by_role("status")).to_have_text(FLASH_MESSAGES["signed_in"])


@pytest.mark.slow
async def test_read_key_signs_in(visitor: Visitor) -> None:
    _, page = await visitor.signed_in(key=visitor.relay.read)
    await expect(page.locator("#now")).to_be_visible()


@pytest.mark.slow
async def test_sign_in_returns_to_requested_page(visitor: Visitor) -> None:
    monitor = await visitor.new_context()
    page = await monitor.context.new_page()
    await page.goto("/console/events?type=an.alert")
    await page.get_by_label("API key").fill(visitor.relay.read)
    await page.keyboard.press("Enter")
    await page.wait_for_url("**/console/events?type=an.alert*")


@pytest.mark.slow
async def test_wrong_key_is_rejected_and_not_echoed(visitor: Visitor) -> None:
    monitor = await visitor.new_context()
    page = await monitor.context.new_page()
    with monitor.expecting("401"):
        await sign_in(page, "rk_wrong-key")
        await expect(page.get_by_role("alert")).to_be_visible()
    assert "wrong-key" not in await page.content()
    assert await has_session_ended(monitor)


@pytest.mark.slow
async def test_sign_in_and_out_work_without_javascript(visitor: Visitor) -> None:
    _, page = await visitor.signed_in(WITHOUT_SCRIPT)
    await page.get_by_role("button", name="Sign out").click()
    await expect(page.get_by_role("status")).to_have_text(FLASH_MESSAGES["signed_out"])


@pytest.mark.slow
async def test_signing_out_ends_the_session_for_a_copied_cookie_too(visitor: Visitor) -> None:
    monitor, page = await visitor.open_page(STATIC_PAGE)
    copied = await visitor.new_context()
    await copied.context.add_cookies(await monitor.context.cookies())  # type: ignore[arg-type] # read here, written there
    assert not await has_session_ended(copied)
    await page.get_by_role("button", name="Sign out").click()
    await page.wait_for_url(SIGN_IN)
    assert await has_session_ended(copied)


@pytest.mark.slow
async def test_revoked_key_ends_session_on_next_request(visitor: Visitor) -> None:
    relay = visitor.relay
    key = relay.call("POST", "/v1/keys", {"name": "leaves-soon", "scopes": ["read"]})
    _, page = await visitor.open_page("/console/events", key=key["secret"])
    relay.call("DELETE", f"/v1/keys/{key['id']}")
    await page.locator('nav a[href="/console/"]').click()
    await page.wait_for_url(SIGN_IN)


@pytest.mark.slow
async def test_live_page_redirects_to_sign_in_when_session_ends(visitor: Visitor) -> None:
    relay = visitor.relay
    key = relay.call("POST", "/v1/keys", {"name": "leaves-unseen", "scopes": ["read"]})
    _, page = await visitor.open_page("/console/tail", key=key["secret"])
    relay.call("DELETE", f"/v1/keys/{key['id']}")
    await page.wait_for_url(SIGN_IN)


@pytest.mark.slow
async def test_no_script_can_read_the_cookie(visitor: Visitor) -> None:
    monitor, page = await visitor.signed_in()
    assert await page.evaluate("document.cookie") == ""
    (cookie,) = await monitor.context.cookies()
    assert cookie.get("httpOnly")
    assert cookie.get("sameSite") == "Lax"
    assert cookie.get("path") == "/console"


async def test_form_without_csrf_token_is_rejected(relay: Showcase) -> None:
    cookie = await session_token(relay, relay.admin)
    assert (await sign_out(relay, cookie)).status_code == 403
    assert await csrf_token(relay, cookie)


async def test_form_with_other_sessions_csrf_token_is_rejected(relay: Showcase) -> None:
    cookie, other = [await session_token(relay, relay.admin) for _ in range(2)]
    assert (await sign_out(relay, cookie, csrf=await csrf_token(relay, other))).status_code == 403
    assert await csrf_token(relay, cookie)


async def test_form_with_valid_csrf_token_is_accepted(relay: Showcase) -> None:
    cookie = await session_token(relay, relay.admin)
    assert (await sign_out(relay, cookie, csrf=await csrf_token(relay, cookie))).status_code == 303
    assert await csrf_token(relay, cookie) is None


@pytest.mark.slow
async def test_tab_order_starts_at_skip_link_and_follows_navigation(visitor: Visitor) -> None:
    _, page = await visitor.signed_in()
    hidden = ("/console/customers", "/console/settings/tenants")  # This tenant has no customers, and is no operator.
    links = [href for href, _ in NAVIGATION if href not in hidden]
    reached = []
    for _ in range(len(links) + 4):
        await page.keyboard.press("Tab")
        reached.append(await page.evaluate(TARGET_OF_FOCUS))
    assert reached == ["#content", "/console/", "/console/search", *links, "/console/sign-out"]


@pytest.mark.slow
async def test_focused_element_is_visible_and_outlined(visitor: Visitor) -> None:
    _, page = await visitor.signed_in()
    for _ in range(len(NAVIGATION) + 3):
        await page.keyboard.press("Tab")
        focused = page.locator(":focus")
        await expect(focused).to_be_in_viewport()
        await expect(focused).to_have_css("outline-style", "solid")


@pytest.mark.slow
async def test_skip_link_focuses_content(visitor: Visitor) -> None:
    _, page = await visitor.signed_in()
    await page.keyboard.press("Tab")
    await page.keyboard.press("Enter")
    assert await page.evaluate("document.activeElement.id") == "content"


@pytest.mark.slow
async def test_not_found_page_links_to_overview(visitor: Visitor) -> None:
    monitor, page = await visitor.signed_in()
    with monitor.expecting("404"):
        await page.goto("/console/nowhere")
    await page.locator('main a[href="/console/"]').click()
    await expect(page.locator("#now")).to_be_visible()


@pytest.mark.slow
async def test_double_click_does_not_lose_rotated_secret(visitor: Visitor) -> None:
    _, page = await visitor.open_page(f"/console/endpoints/{visitor.relay.endpoints['search-index']}/rotate")
    methods = []
    page.on("request", lambda request: methods.append(request.method))
    await page.locator("main form button").evaluate("(button) => { button.click(); button.click(); }")
    await expect(page.locator("#secret")).to_have_value(re.compile("^whsec_"))
    assert methods.count("POST") == 1


@pytest.mark.slow
async def test_sign_out_is_visible_on_a_small_laptop(visitor):
    _, page = await visitor.signed_in({"viewport": {"width": 1280, "height": 600}})
    await expect(page.get_by_role("button", name="Sign out")).to_be_in_viewport(ratio=1)
