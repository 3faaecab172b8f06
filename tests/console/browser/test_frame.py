"""Test sign-in, sessions, CSRF protection and keyboard navigation in a browser."""

from __future__ import annotations

import re

import httpx
import pytest
from playwright.async_api import expect

from relay.console.notices import NOTICES
from relay.console.rendering import NAVIGATION
from tests.console.browser.conftest import Visitor, http_client, session_token, sign_in
from tests.support.browser import WITHOUT_SCRIPT, Watch
from tests.support.scene import Scene

SIGN_IN = "**/console/sign-in?*"
TARGET_OF_FOCUS = "document.activeElement.getAttribute('href') ?? document.activeElement.form.getAttribute('action')"
STATIC_PAGE = "/console/settings/schemas"


async def token_of(scene: Scene, cookie: str) -> str | None:
    """Return the CSRF token of a session's forms, or None if the session has ended."""
    async with http_client(scene, cookie) as client:
        found = re.search(r'name="csrf" value="(\w+)"', (await client.get(STATIC_PAGE)).text)
    return found and found[1]


async def sign_out(scene: Scene, cookie: str, **fields: str) -> httpx.Response:
    """Post the sign-out form with this cookie, without a browser."""
    async with http_client(scene, cookie) as client:
        return await client.post("/console/sign-out", data={"with": "a form", **fields})


async def is_over(watch: Watch) -> bool:
    """Return whether the context's next request is redirected to the sign-in page."""
    response = await watch.context.request.get(STATIC_PAGE, max_redirects=0)
    return response.headers.get("location", "").startswith("/console/sign-in")


async def test_a_key_that_may_change_things_signs_in(visitor: Visitor) -> None:
    _, page = await visitor.signed_in()
    await expect(page.locator("#now")).to_be_visible()
    await expect(page.get_by_role("status")).to_have_text(NOTICES["signed_in"])


async def test_a_key_that_may_look_signs_in(visitor: Visitor) -> None:
    _, page = await visitor.signed_in(key=visitor.relay.read)
    await expect(page.locator("#now")).to_be_visible()


async def test_who_comes_by_a_link_is_led_there_after_signing_in(visitor: Visitor) -> None:
    watch = await visitor.comes()
    page = await watch.context.new_page()
    await page.goto("/console/events?type=an.alert")
    await page.get_by_label("API key").fill(visitor.relay.read)
    await page.keyboard.press("Enter")
    await page.wait_for_url("**/console/events?type=an.alert*")


async def test_a_wrong_key_is_told_so_and_is_not_shown_again(visitor: Visitor) -> None:
    watch = await visitor.comes()
    page = await watch.context.new_page()
    with watch.expecting("401"):
        await sign_in(page, "rk_wrong-key")
        await expect(page.get_by_role("alert")).to_be_visible()
    assert "wrong-key" not in await page.content()
    assert await is_over(watch)


async def test_signing_in_and_out_needs_no_script(visitor: Visitor) -> None:
    _, page = await visitor.signed_in(WITHOUT_SCRIPT)
    await page.get_by_role("button", name="Sign out").click()
    await expect(page.get_by_role("status")).to_have_text(NOTICES["signed_out"])


async def test_signing_out_ends_the_session_for_a_copied_cookie_too(visitor: Visitor) -> None:
    watch, page = await visitor.opens(STATIC_PAGE)
    copied = await visitor.comes()
    await copied.context.add_cookies(await watch.context.cookies())  # type: ignore[arg-type] # read here, written there
    assert not await is_over(copied)
    await page.get_by_role("button", name="Sign out").click()
    await page.wait_for_url(SIGN_IN)
    assert await is_over(copied)


async def test_a_session_of_a_revoked_key_ends_with_the_next_click(visitor: Visitor) -> None:
    relay = visitor.relay
    key = relay.call("POST", "/v1/keys", {"name": "leaves-soon", "scopes": ["read"]})
    _, page = await visitor.opens("/console/events", key=key["secret"])
    relay.call("DELETE", f"/v1/keys/{key['id']}")
    await page.locator('nav a[href="/console/"]').click()
    await page.wait_for_url(SIGN_IN)


async def test_a_live_page_whose_session_is_over_leads_to_signing_in_by_itself(visitor: Visitor) -> None:
    relay = visitor.relay
    key = relay.call("POST", "/v1/keys", {"name": "leaves-unseen", "scopes": ["read"]})
    _, page = await visitor.opens("/console/tail", key=key["secret"])
    relay.call("DELETE", f"/v1/keys/{key['id']}")
    await page.wait_for_url(SIGN_IN)


async def test_no_script_can_read_the_cookie(visitor: Visitor) -> None:
    watch, page = await visitor.signed_in()
    assert await page.evaluate("document.cookie") == ""
    (cookie,) = await watch.context.cookies()
    assert cookie.get("httpOnly")
    assert cookie.get("sameSite") == "Lax"
    assert cookie.get("path") == "/console"


async def test_a_form_without_a_token_changes_nothing(relay: Scene) -> None:
    cookie = await session_token(relay, relay.admin)
    assert (await sign_out(relay, cookie)).status_code == 403
    assert await token_of(relay, cookie)


async def test_a_form_with_the_token_of_another_session_changes_nothing(relay: Scene) -> None:
    cookie, other = [await session_token(relay, relay.admin) for _ in range(2)]
    assert (await sign_out(relay, cookie, csrf=await token_of(relay, other))).status_code == 403
    assert await token_of(relay, cookie)


async def test_a_form_with_its_own_token_does_what_it_says(relay: Scene) -> None:
    cookie = await session_token(relay, relay.admin)
    assert (await sign_out(relay, cookie, csrf=await token_of(relay, cookie))).status_code == 303
    assert await token_of(relay, cookie) is None


@pytest.mark.slow
async def test_the_keyboard_goes_through_the_frame_from_the_link_that_skips_it(visitor: Visitor) -> None:
    _, page = await visitor.signed_in()
    reached = []
    for _ in range(len(NAVIGATION) + 3):
        await page.keyboard.press("Tab")
        reached.append(await page.evaluate(TARGET_OF_FOCUS))
    assert reached == ["#content", "/console/", *(href for href, _ in NAVIGATION), "/console/sign-out"]


@pytest.mark.slow
async def test_what_has_the_keyboard_is_seen_to_have_it(visitor: Visitor) -> None:
    _, page = await visitor.signed_in()
    for _ in range(len(NAVIGATION) + 3):
        await page.keyboard.press("Tab")
        focused = page.locator(":focus")
        await expect(focused).to_be_in_viewport()
        assert await focused.evaluate("each => getComputedStyle(each).outlineStyle") == "solid"


@pytest.mark.slow
async def test_the_link_that_skips_leads_the_keyboard_to_the_content(visitor: Visitor) -> None:
    _, page = await visitor.signed_in()
    await page.keyboard.press("Tab")
    await page.keyboard.press("Enter")
    assert await page.evaluate("document.activeElement.id") == "content"


@pytest.mark.slow
async def test_a_page_that_is_not_there_leads_to_the_overview(visitor: Visitor) -> None:
    watch, page = await visitor.signed_in()
    with watch.expecting("404"):
        await page.goto("/console/nowhere")
    await page.locator('main a[href="/console/"]').click()
    await expect(page.locator("#now")).to_be_visible()


@pytest.mark.slow
async def test_a_second_click_does_not_cost_the_secret_that_the_first_one_made(visitor: Visitor) -> None:
    _, page = await visitor.opens(f"/console/endpoints/{visitor.relay.endpoints['search-index']}/rotate")
    held_back = await page.locator("main form button").evaluate("""(button) => {
      const heldBack = [];
      window.addEventListener("submit", (event) => heldBack.push(event.defaultPrevented));
      button.click();
      button.click();
      return heldBack;
    }""")
    assert held_back == [False, True]
    await expect(page.locator("#secret")).to_have_value(re.compile("^whsec_"))
