"""The portal in Chromium with third-party cookies blocked, on a real Relay.

Relay is at 127.0.0.1 and the host page is at localhost, which browsers treat as different sites.
In a frame, use the keyboard: a click can miss while the host page resizes or scrolls the frame.
"""

import base64
import csv
import json
import re
import threading
from dataclasses import replace
from html import escape
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import quote, unquote

import pytest
import pytest_asyncio
from playwright.async_api import expect

from tests.extras.console.browser.conftest import axe_script
from tests.extras.portal.customer import HOSTILE
from tests.support.browser import (
    DARK,
    LIGHT,
    PHONE,
    assert_accessible,
    assert_fits_viewport,
    monitored,
    running_browser,
)
from tests.support.portal import BRAND, Portal, expect_heading, open_page
from tests.support.servers.receiver import Receiver

__all__ = ["axe_script"]

pytestmark = pytest.mark.asyncio(loop_scope="session")

HOST_PAGE = """<!doctype html><title>Host</title><link rel="icon" href="data:,">
<script>
messages = [];
addEventListener("message", ({data}) => {
  messages.push(data);
  if (data.type === "relay.portal.height") document.querySelector("iframe").height = data.height;
});
</script>
<iframe width="1000" src="%s"></iframe>"""
AS_TEXT = {"content_type": "text/plain", "relay_event_type": "note"}
BREAK_STORAGE = (
    "Object.defineProperty(window, 'sessionStorage', {get() { throw new DOMException('', 'SecurityError'); }})"
)


class HostPage(BaseHTTPRequestHandler):
    """Serves a page that frames the URL in its path."""

    def do_GET(self):
        self.send_response(200)
        self.send_header("content-type", "text/html")
        self.end_headers()
        self.wfile.write((HOST_PAGE % escape(unquote(self.path[1:]))).encode())

    def log_message(self, *_):
        pass


@pytest.fixture
def host():
    """The origin of the host page."""
    with ThreadingHTTPServer(("127.0.0.1", 0), HostPage) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield f"http://localhost:{server.server_port}"
        server.shutdown()


@pytest.fixture
def receiver():
    with Receiver() as running:
        yield running


@pytest_asyncio.fixture(scope="module", loop_scope="session")
async def browser(browser_program, tmp_path_factory):
    home = tmp_path_factory.mktemp("chromium")
    async with running_browser(browser_program, home, "--test-third-party-cookie-phaseout") as running:
        yield running


async def embed(page, host, link):
    await page.goto(f"{host}/{quote(link, safe='')}")
    return page.frames[1]


async def expect_message(page, **fields):
    await page.wait_for_function(
        "(fields) => messages.some((each) => Object.entries(fields).every(([name, value]) => each[name] === value))",
        arg=fields,
    )


async def open_delivery(page, portal, receipt):
    await portal.customer.until(receipt, lambda each: each["shop"]["status"] == "delivered", "a delivery")
    (delivery,) = portal.customer.call("GET", f"/v1/receipts/{receipt}")["deliveries"]
    await open_page(page, f"{portal.base}/deliveries/{delivery['id']}")


async def copied(page, button):
    await page.evaluate("clipboard.writeText('')")
    await page.get_by_role("button", name=button).click()
    await expect(page.locator("#signed [data-copied=true]").last).to_be_visible()
    return (await page.evaluate("clipboard.readText()")).encode()


@pytest.mark.parametrize("has_clipboard_api", [True, False])
async def test_signed_body_is_copied_exactly(relay, browser, receiver, has_clipboard_api):
    portal = Portal.create(relay)
    portal.customer.endpoint("shop", receiver.url())
    async with monitored(browser, relay.gateway.url, permissions=["clipboard-read", "clipboard-write"]) as monitor:
        hide = "" if has_clipboard_api else "delete Navigator.prototype.clipboard"
        await monitor.context.add_init_script(f"window.clipboard = navigator.clipboard; {hide}")
        page = await monitor.context.new_page()
        await open_page(page, portal.link(read_only=True))
        for text in (f"\n a\r\nb\rc\t&amp;{HOSTILE}\x1b\x85\xa0\U0001f600 \n", "\ufeffa\r\n"):
            await open_delivery(page, portal, portal.customer.send("note", text.encode(), **AS_TEXT))
            assert base64.b64decode(await copied(page, "Copy as base64")) == receiver.bodies()[-1]
            await page.reload()
            assert await copied(page, "Copy signed body") == receiver.bodies()[-1]


async def test_only_a_known_body_can_be_copied(relay, browser, receiver):
    portal = Portal.create(relay)
    portal.customer.endpoint("shop", receiver.url())
    path = f"/v1/endpoints/{portal.customer.endpoints['shop']}"
    script = {"code": "function handler(webhook) { webhook.payload = {changed: 'é'}; return webhook; }"}
    async with monitored(browser, relay.gateway.url, permissions=["clipboard-read", "clipboard-write"]) as monitor:
        await monitor.context.add_init_script("window.clipboard = navigator.clipboard")
        page = await monitor.context.new_page()
        await open_page(page, portal.link())
        for body in (b"a\0b", b"\xff", b"a" * 70_000):
            await open_delivery(page, portal, portal.customer.send("note", body, **AS_TEXT))
            await expect(page.locator("[data-obstacle=not_text]")).to_be_visible()

        token = portal.api.call("POST", "/v1/tenants/ada/portal-sessions", {})["token"]
        replace(portal.customer, admin=token).call("PATCH", path, {"transformation": script})
        await open_delivery(page, portal, portal.customer.send("note"))
        assert await copied(page, "Copy signed body") == receiver.bodies()[-1] == '{"changed":"é"}'.encode()

        portal.api.call("PATCH", path, {"transformation": {"code": script["code"].replace("é", "private")}})
        await open_delivery(page, portal, portal.customer.send("note"))
        await expect(page.locator("[data-obstacle=script]")).to_be_visible()
        assert "private" not in await page.content()


async def test_signed_out_page_links_home_outside_a_frame(relay, browser, host):
    home = "https://localhost/#/webhooks"
    portal = Portal.create(relay, frame_ancestors=[host], home_url=home)
    async with monitored(browser, relay.gateway.url) as monitor:
        page = await monitor.context.new_page()
        with monitor.expecting(f"another origin: GET {host}"):
            frame = await embed(page, host, relay.gateway.url + portal.base)
        await expect_message(page, type="relay.portal.expired")
        await expect(frame.get_by_role("link")).to_have_count(0)
        await open_page(page, portal.base)
        await expect(page.get_by_role("link")).to_have_attribute("href", home)


async def test_customer_fixes_an_endpoint_inside_another_site(relay, browser, host, receiver):
    portal = Portal.create(relay, frame_ancestors=[host])
    portal.api.call("PUT", "/v1/event-types/invoice.paid", {})
    async with monitored(browser, relay.gateway.url) as monitor:
        await monitor.context.add_init_script(BREAK_STORAGE)
        page = await monitor.context.new_page()
        with monitor.expecting(f"another origin: GET {host}"):
            frame = await embed(page, host, portal.link())
        await expect_message(page, type="relay.portal.ready")
        assert "#" not in frame.url
        assert await frame.evaluate("document.cookie = 'a=b; SameSite=None; Secure', document.cookie") == ""

        await frame.get_by_role("link", name="Add endpoint").press("Enter")
        await frame.get_by_label("Endpoint URL").fill(receiver.url("/status/404"))
        await frame.get_by_role("checkbox", name="invoice.paid").press("Space")
        await frame.get_by_role("button", name="Add endpoint").press("Enter")
        await expect(frame.locator(".secret")).to_contain_text("whsec_")
        await frame.get_by_role("button", name="Send test event").press("Enter")
        await expect(frame.locator("#summary")).to_contain_text("HTTP 404")
        portal.customer.send("invoice.paid")
        await receiver.wait_for_async(2, 120)

        await frame.get_by_role("navigation").get_by_role("link", name="Deliveries").press("Enter")
        await frame.get_by_label("Status").select_option("Failed")
        await frame.get_by_role("button", name="Search").press("Enter")
        await frame.wait_for_url("**?status=failed")
        await frame.get_by_role("link", name="invoice.paid").press("Enter")
        await frame.get_by_role("link", name="Edit endpoint").press("Enter")
        await frame.get_by_label("Endpoint URL").fill(receiver.url("/ok"))
        await frame.get_by_role("button", name="Save changes").press("Enter")
        # The new URL restarts the retries, and the Recover button goes once they have succeeded.
        await expect(frame.locator('#header a:text-is("Check for missed events")')).to_be_attached(timeout=120_000)
        await frame.locator("#header summary").press("Enter")
        await frame.get_by_role("link", name="Check for missed events").press("Enter")
        await frame.get_by_role("button", name="Recover", exact=True).press("Enter")
        await expect(frame.locator("#progress .state.good")).to_be_visible()
        await frame.get_by_role("link", name="View deliveries").press("Enter")
        await expect(frame.locator("#log .state.good")).to_have_count(2)
        assert {json.loads(body)["type"] for body in receiver.bodies("/ok")} == {"relay.test", "invoice.paid"}

        for script, heading in (("back()", "Recovering"), ("forward()", "Deliveries")):
            await frame.evaluate(f"history.{script}")
            await expect_heading(frame, heading)
        async with frame.expect_navigation():
            await frame.evaluate("location.reload()")
        await expect_heading(frame, "Deliveries")
        await frame.wait_for_function("() => innerHeight === Math.ceil(document.body.getBoundingClientRect().height)")
        assert await monitor.context.cookies() == []


@pytest.mark.slow
async def test_customer_tries_and_saves_a_transformation(relay, browser, receiver, axe_script):
    portal = Portal.create(relay)
    endpoint = portal.customer.endpoint("crm", receiver.url("/ok"))
    portal.customer.send("invoice.paid", {"email": "ada@example.com", "note": HOSTILE})
    async with monitored(browser, relay.gateway.url) as monitor:
        page = await monitor.context.new_page()
        await open_page(page, portal.link())
        await open_page(page, f"{portal.base}/endpoints/{endpoint}")
        await page.locator(".menu summary").click()
        await page.get_by_role("link", name="Transformation").click()
        await page.get_by_text("Templates").click()
        await page.get_by_role("button", name="Remove private fields").click()
        await expect(page.locator("#code")).to_have_value(re.compile("PRIVATE_FIELDS"))
        await expect(page.locator("#input")).to_contain_text("ada@example.com")
        await expect(page.locator("#output")).to_contain_text("<x-evil")
        await expect(page.locator("#output")).not_to_contain_text("ada@example.com")
        await assert_accessible(page, axe_script)
        await page.get_by_role("button", name="Save transformation").click()
        await expect(page.locator("[data-transformation=on]")).to_be_visible()


@pytest.mark.slow
async def test_renewal_keeps_the_form_for_the_same_customer_only(relay, browser, host, receiver):
    portal = Portal.create(relay, frame_ancestors=[host])
    portal.api.call("POST", "/v1/tenants", {"name": "Bob", "uid": "bob"})

    def link(uid):
        return portal.link(uid).replace("#", "?without=header,background,font#")

    async with await browser.new_context() as context:
        await context.add_init_script(BREAK_STORAGE)
        page = await context.new_page()
        frame = await embed(page, host, link("ada"))
        field = frame.get_by_label("Endpoint URL")

        async def submit_and_renew(uid):
            portal.api.call("DELETE", "/v1/tenants/ada/portal-sessions")
            await frame.get_by_role("button", name="Add endpoint").press("Enter")
            await expect_message(page, type="relay.portal.expired", reason="session")
            await expect(field).to_have_count(0)
            await page.evaluate("(url) => { messages = []; document.querySelector('iframe').src = url; }", link(uid))
            await expect_message(page, type="relay.portal.ready")

        await frame.get_by_role("link", name="Add endpoint").press("Enter")
        await expect(field).to_be_visible()
        async with frame.expect_navigation():
            await frame.evaluate("location.reload()")
        await field.fill(receiver.url("/draft"))
        await expect(frame.get_by_role("banner")).to_have_count(0)
        await expect(frame.locator("body")).to_have_css("background-color", "rgba(0, 0, 0, 0)")
        await expect(frame.locator("body")).to_have_css("font-family", "system-ui, sans-serif")

        await submit_and_renew("ada")
        await expect(field).to_have_value(receiver.url("/draft"))
        await expect(frame.locator("#failure")).to_be_visible()
        await submit_and_renew("bob")
        await frame.get_by_role("link", name="Add endpoint").press("Enter")
        await expect(field).to_be_empty()


async def test_tab_without_storage_reloads_but_never_returns_to_an_older_link(relay, browser):
    portal = Portal.create(relay)
    async with await browser.new_context() as context:
        await context.add_init_script(BREAK_STORAGE)
        page = await context.new_page()
        await open_page(page, portal.link())
        await page.get_by_role("link", name="Deliveries").click()
        await expect_heading(page, "Deliveries")
        await open_page(page, portal.link(read_only=True))
        await page.reload()
        await expect(page.locator(".sections .state")).to_be_visible()
        for step in (page.go_back, page.reload, page.go_back, page.reload):
            await step()
            await expect(page.locator("main.message h1")).to_be_visible()


@pytest.mark.slow
async def test_unlisted_site_cannot_frame_the_portal(relay, browser, host):
    link = Portal.create(relay, frame_ancestors=["https://app.example.com"]).link()
    async with await browser.new_context() as context:
        page = await context.new_page()
        frame = await embed(page, host, link)
        assert frame.url.startswith("chrome-error:")
        # The page never ran, so the link is still unused.
        await open_page(page, link)
        await expect_heading(page, "Endpoints")


@pytest.mark.slow
async def test_ended_session_tells_the_host_page(relay, browser, host, axe_script):
    portal = Portal.create(relay, frame_ancestors=[host])
    async with await browser.new_context() as context:
        page, link = await context.new_page(), portal.link()
        frame = await embed(page, host, link)
        await expect_message(page, type="relay.portal.ready")

        async def load(url):
            await page.evaluate("(url) => { messages = []; document.querySelector('iframe').src = url; }", url)

        await load(f"{link}-unknown")
        await expect_message(page, type="relay.portal.expired", reason="link")
        await expect(frame.get_by_role("navigation")).to_have_count(0)
        await assert_accessible(frame, axe_script)

        await load(portal.link())
        await expect_message(page, type="relay.portal.ready")
        portal.api.call("DELETE", "/v1/tenants/ada/portal-sessions")
        await frame.get_by_role("link", name="Add endpoint").press("Enter")
        await expect_message(page, type="relay.portal.expired", reason="session")

        # On a slow machine, the session ends before the link is used.
        await load(portal.link(expires_in_seconds=3))
        await expect_message(page, type="relay.portal.expired")


@pytest.mark.parametrize(
    ("color", "options"), [("#ffff00", LIGHT), ("#000022", {**DARK, **PHONE})], ids=["desktop-light", "phone-dark"]
)
@pytest.mark.slow
async def test_every_page_is_accessible_with_hostile_text(relay, browser, receiver, axe_script, color, options):
    text = HOSTILE + "W" * 50
    portal = Portal.create(relay, text.replace("\u202e", ""), name=text, logo=BRAND["logo"], color=color)
    await portal.populate(receiver, f"{text} [a](javascript:alert(1)) ![b]({receiver.url('/image')})")
    async with monitored(browser, relay.gateway.url, **options) as monitor:
        page = await monitor.context.new_page()

        async def check():
            await assert_accessible(page, axe_script)
            await assert_fits_viewport(page)
            assert await page.locator("x-evil, main img, [href^=javascript]").count() == 0
            assert "\u202e" not in await page.inner_text("body") + await page.title()

        await open_page(page, portal.link())
        for path in ("/portal", *portal.pages.values()):
            await open_page(page, path)
            await check()

        await open_page(page, portal.pages["endpoint"])
        await page.get_by_role("button", name="Reveal secret").click()
        await expect(page.locator("[data-focus]")).to_have_text(re.compile(r"whsec_\S+"))
        await page.locator(".menu summary").click()
        await check()
        with monitor.expecting("status of 422", "status of 404"):
            await page.get_by_role("link", name="Edit endpoint").click()
            await page.get_by_label("Endpoint URL").fill(text)
            await page.get_by_role("button", name="Save changes").click()
            await expect(page.locator("[aria-invalid]")).to_be_focused()
            await check()
            await open_page(page, f"{portal.base}/nowhere")
            await check()


@pytest.mark.slow
async def test_customer_downloads_an_export_inside_another_site(relay, browser, host, receiver):
    portal = Portal.create(relay, frame_ancestors=[host])
    portal.customer.call("POST", "/v1/endpoints", {"url": receiver.url("/ok")})
    receipt = portal.customer.send("invoice.paid")
    portal.customer.call("GET", f"/v1/receipts/{receipt}/wait")
    async with monitored(browser, relay.gateway.url) as monitor:
        page = await monitor.context.new_page()
        with monitor.expecting(f"another origin: GET {host}"):
            frame = await embed(page, host, portal.link(read_only=True))
        await frame.get_by_role("link", name="Deliveries").press("Enter")
        await frame.get_by_role("link", name="Export").press("Enter")
        async with page.expect_download() as started:
            await frame.get_by_role("button", name="Download").press("Enter")
        download = await started.value
        _, row = csv.reader((await download.path()).read_text().splitlines())
        assert download.suggested_filename.endswith(".csv")
        assert receipt in row


@pytest.mark.slow
async def test_back_restores_a_form_until_it_is_saved(relay, browser, receiver):
    portal = Portal.create(relay)
    portal.api.call("PUT", "/v1/event-types/invoice.paid", {"description": "An invoice was paid."})
    async with monitored(browser, relay.gateway.url) as monitor:
        page = await monitor.context.new_page()
        await open_page(page, portal.link())
        await page.get_by_role("link", name="Add endpoint").first.click()
        url, channels = page.get_by_label("Endpoint URL"), page.get_by_role("textbox", name="Channels")
        paid = page.get_by_role("checkbox", name="invoice.paid")
        await url.fill(receiver.url("/ok"))
        await paid.check()
        await page.locator("summary", has_text="Channels").click()
        await channels.fill("v2")
        for _ in range(2):
            await page.get_by_role("link", name="Event catalog").click()
            await expect_heading(page, "Event catalog")
            await page.go_back()
            await expect(url).to_have_value(receiver.url("/ok"))
            await expect(paid).to_be_checked()
            await expect(channels).to_have_value("v2")

        await channels.fill("")
        await page.get_by_role("button", name="Add endpoint").click()
        await page.wait_for_url(re.compile("/endpoints/ep_"))
        await page.go_back()
        await expect(url).to_have_value("")


@pytest.mark.slow
async def test_customer_downloads_the_catalog(relay, browser):
    portal = Portal.create(relay)
    portal.api.call("PUT", "/v1/event-types/invoice.paid", {"payload_schema": {"type": "object"}})
    portal.api.call("PUT", "/v1/event-types/invoice.beta", {"feature_flags": ["beta"]})
    async with monitored(browser, relay.gateway.url) as monitor:
        page = await monitor.context.new_page()
        await open_page(page, portal.link(read_only=True))
        await page.get_by_role("link", name="Event catalog").click()
        async with page.expect_download() as started:
            await page.get_by_role("button", name="Download OpenAPI").click()
        download = await started.value
        assert download.suggested_filename == "webhooks.openapi.json"
        assert list(json.loads((await download.path()).read_text())["webhooks"]) == ["invoice.paid"]


@pytest.mark.slow
async def test_a_login_page_is_not_shown_as_the_portal(relay, browser):
    portal = Portal.create(relay)
    async with monitored(browser, relay.gateway.url) as monitor:
        page = await monitor.context.new_page()
        await page.goto(portal.link())
        link = page.get_by_role("link", name="Deliveries")
        await expect(link).to_be_visible()
        await page.route("**/deliveries", lambda route: route.fulfill(body="<main><h1>Sign in</h1></main>"))
        await link.click()
        await expect(page.locator("#failure")).to_be_visible()
        await expect(page.locator("main[data-customer]")).to_be_visible()


async def test_phone_folds_the_filters_and_marks_a_reversed_export_period(relay, browser):
    portal = Portal.create(relay)
    async with monitored(browser, relay.gateway.url) as monitor:
        page = await monitor.context.new_page()
        await page.set_viewport_size({"width": 390, "height": 844})
        await page.goto(portal.link())
        await page.get_by_role("link", name="Deliveries").click()
        await expect(page.locator(".more-filters")).to_have_js_property("open", False)
        await page.locator(".more-filters summary").click()
        since, until = page.locator("#since"), page.locator("#until")
        assert (await since.bounding_box())["width"] == (await until.bounding_box())["width"]

        await page.get_by_role("link", name="Export").click()
        await expect(page.locator("[data-download]")).to_be_visible()
        await since.fill("2020-01-02T00:00")
        await until.fill("2020-01-01T00:00")
        with monitor.expecting("422"):
            await page.get_by_role("button", name="Download").click()
            await expect(until).to_have_attribute("aria-invalid", "true")


async def test_embedded_pages_open_at_their_top_but_the_first_does_not_scroll(relay, browser, host, receiver):
    portal = Portal.create(relay, frame_ancestors=[host])
    portal.customer.endpoint("main", receiver.url("/ok"))
    for number in range(20):
        portal.api.call("PUT", f"/v1/event-types/type.n{number}", {})
        portal.customer.send(f"type.n{number}")
    async with monitored(browser, relay.gateway.url) as monitor:
        page = await monitor.context.new_page()
        await page.set_viewport_size({"width": 1100, "height": 600})
        with monitor.expecting(f"another origin: GET {host}"):
            frame = await embed(page, host, "about:blank")
        await page.add_style_tag(content="body { padding: 900px 0 }")
        await page.locator("iframe").evaluate("(frame, link) => { frame.src = link }", portal.link())
        await expect_message(page, type="relay.portal.ready")
        assert await page.evaluate("scrollY") == 0

        await page.locator("iframe").scroll_into_view_if_needed()
        await frame.get_by_role("link", name="Add endpoint").press("Enter")
        await frame.get_by_label("Endpoint URL").fill(receiver.url("/ok/second"))
        await frame.get_by_role("button", name="Add endpoint").press("Enter")
        for selector in (".secret", "main > .notice[role=status]"):
            await expect(frame.locator(selector)).to_be_in_viewport()
        await frame.get_by_role("navigation").get_by_role("link", name="Deliveries").press("Enter")
        await frame.get_by_role("link", name="type.n0").press("Enter")
        await expect_heading(frame, "type.n0")
        await expect(frame.locator("main h1")).to_be_in_viewport()


@pytest.mark.parametrize("screen", [LIGHT, PHONE], ids=["desktop", "phone"])
async def test_retry_after_a_lost_response_adds_one_endpoint(relay, browser, receiver, screen):
    portal = Portal.create(relay)

    async def lose_response(route):
        await route.fetch(max_redirects=0)
        await route.abort()

    async with monitored(browser, relay.gateway.url, **screen) as monitor:
        page = await monitor.context.new_page()
        await open_page(page, portal.link())
        await page.get_by_role("link", name="Add endpoint").first.click()
        await page.fill("#url", receiver.url())
        await page.route("**/endpoints/new", lose_response, times=1)
        add = page.get_by_role("button", name="Add endpoint")
        with monitor.expecting("ERR_FAILED", "409"):
            await add.click()
            await expect(page.locator("#failure")).to_be_visible()
            async with page.expect_response("**/endpoints/new") as retried:
                await add.click()
            assert (await retried.value).status == 409
            await expect(page.locator("#page[aria-busy]")).to_have_count(0)
        assert screen is not PHONE or (await add.bounding_box())["height"] >= 44
        await add.click()  # The user can still finish, but first learns that the URL is in use.
        await expect(page.locator("[data-stake=repeated_url]")).to_be_visible()
        await expect(page.locator("#url")).to_have_value(receiver.url())
    assert len(portal.customer.call("GET", "/v1/endpoints")["data"]) == 1


async def test_every_page_counts_the_missing_events_until_they_are_recovered(relay, browser, receiver, tmp_path):
    portal = Portal.create(relay)
    customer = portal.customer
    endpoint = customer.endpoint("shop", receiver.url("/status/410"), when_disabled="skip")
    receipts = [customer.send("invoice.paid")]
    await customer.until(receipts[0], lambda each: each["shop"]["status"] == "dead", "the 410")
    receipts += [customer.send("invoice.paid") for _ in range(5)]
    customer.call("PATCH", f"/v1/endpoints/{endpoint}", {"url": receiver.url()})
    path = f"/endpoints/{endpoint}"
    async with monitored(browser, relay.gateway.url) as monitor:
        page = await monitor.context.new_page()
        await open_page(page, portal.link())
        await open_page(page, portal.base + path)
        await page.get_by_role("button", name="Re-enable").click()
        await expect(page.get_by_role("button", name="Re-enable")).to_have_count(0)

        console = await monitor.context.new_page()
        await console.goto("/console/sign-in")
        await console.get_by_label("API key").fill(portal.api.admin)
        await console.get_by_role("button", name="Sign in").click()
        await console.wait_for_url(lambda url: "sign-in" not in url)
        tenant = portal.api.call("GET", "/v1/tenants/ada")["id"]
        for number, (tab, url) in enumerate(
            (
                (console, "/console/customers"),
                (console, "/console/customers/endpoints"),
                (console, f"/console{path}?tenant={tenant}"),
                (console, f"/console/?range=24h&tenant={tenant}"),
                (page, portal.base),
                (page, portal.base + path),
                (page, f"{portal.base}{path}/recover"),
            )
        ):
            await tab.goto(url)
            await expect(tab.locator("[data-missing='6']")).to_be_visible(timeout=30_000)
            await tab.screenshot(path=tmp_path / f"missing-{number}.png")

        await page.get_by_role("button", name="Recover").click()
        for receipt in receipts:
            await customer.until(receipt, lambda each: each.get("shop", {}).get("status") == "delivered", "recovery")
        assert len(receiver.bodies()) == 1 + len(receipts)  # The first request got the 410.
        await open_page(page, portal.base + path)
        await expect(page.locator("[data-missing]")).to_have_count(0, timeout=30_000)
