"""Test that the browser checks detect each kind of page error, so that a clean result can be trusted."""

import pytest
from playwright.async_api import Browser

from tests.support.browser import PHONE, assert_accessible, assert_fits_viewport, monitored
from tests.support.servers.scripted_server import Peer, ScriptedServer

POLL = "((url) => { const request = new XMLHttpRequest(); request.open('GET', url); request.send(); })"
PAGE_ERRORS = {
    "said": ("<script>console.error('said so')</script>", "said so"),
    "warned": ("<script>console.warn('beware')</script>", "beware"),
    "thrown": ("<script>throw new Error('thrown')</script>", "thrown"),
    "dialog": ("<script>alert('open')</script>", "alert 'open'"),
    "elsewhere": ("<img alt='' src='http://elsewhere.invalid/x.png'>", "GET http://elsewhere"),
    "missing": ("<img alt='' src='/missing.png'>", "Failed to load resource.* 404"),
    "broken off": ("<img alt='' src='/broken.png'>", "GET .*broken.png"),
    "broken poll": (f"<script>{POLL}('/broken.png')</script>", "GET .*broken.png"),
    "inline style": ("<p style='color: red'>x</p>", "Content Security Policy"),
}
"""The markup that causes each error, and a pattern that matches its report."""

POLICY = "default-src *; script-src 'unsafe-inline'; style-src 'self'"
PAGE = "<!doctype html><html lang=en><title>T</title><meta name=viewport content='width=device-width'>"
GOOD = "<main><h1>Well</h1></main>"


def serving(body: str) -> ScriptedServer:
    """Return a server whose only page has this body."""

    def script(peer: Peer) -> None:
        while (request := peer.read_head()) is not None:
            path = request.line.split(" ")[1]
            if path == "/broken.png":
                peer.reset()
                return
            if path == "/stalled":
                continue
            exists = path in {"/", "/favicon.ico"}
            page = (PAGE + body).encode()
            headers = [b"content-type: text/html", f"content-security-policy: {POLICY}".encode()]
            peer.respond(200 if exists else 404, page if exists else b"", *headers)

    return ScriptedServer(script)


@pytest.mark.parametrize(
    "name", ["thrown", *(pytest.param(name, marks=pytest.mark.slow) for name in PAGE_ERRORS if name != "thrown")]
)
async def test_page_error_fails_the_test(chromium: Browser, name: str) -> None:
    body, pattern = PAGE_ERRORS[name]

    async def visit(server):
        async with monitored(chromium, server.url("")) as monitor:
            page = await monitor.context.new_page()
            # A page can count as loaded and idle before its script's request has failed.
            async with page.expect_event("requestfailed" if name == "broken poll" else "load"):
                await page.goto("/", wait_until="networkidle")

    with serving(GOOD + body) as server, pytest.raises(AssertionError, match=pattern):
        await visit(server)


@pytest.mark.slow
async def test_poll_aborted_by_navigation_is_allowed(chromium: Browser) -> None:
    with serving(GOOD) as server:
        async with monitored(chromium, server.url("")) as monitor:
            page = await monitor.context.new_page()
            await page.goto("/")
            async with page.expect_request("**/stalled"):
                await page.evaluate(POLL, "/stalled")
            async with page.expect_event("requestfailed"):
                await page.evaluate("window.stop()")  # This is how a navigation cancels pending requests.


@pytest.mark.slow
async def test_expected_error_is_allowed(chromium: Browser) -> None:
    body, pattern = PAGE_ERRORS["said"]
    with serving(GOOD + body) as server:
        async with monitored(chromium, server.url("")) as monitor:
            with monitor.expecting(pattern):
                await (await monitor.context.new_page()).goto("/")


@pytest.mark.slow
async def test_expected_error_must_occur(chromium: Browser) -> None:
    with serving(GOOD) as server:
        async with monitored(chromium, server.url("")) as monitor:
            with pytest.raises(AssertionError, match="'said'"), monitor.expecting("said"):
                await (await monitor.context.new_page()).goto("/")


@pytest.mark.slow
async def test_axe_reports_rule_and_element(chromium: Browser, axe_script: str) -> None:
    with serving(GOOD + "<main><input name=nameless></main>") as server:
        async with monitored(chromium, server.url("")) as monitor:
            page = await monitor.context.new_page()
            await page.goto("/")
            with pytest.raises(AssertionError, match=r"(?s)label \(critical\).*<input name=\"nameless\">"):
                await assert_accessible(page, axe_script)


@pytest.mark.slow
async def test_overflow_check_names_the_wide_element(chromium: Browser) -> None:
    body = "<table width=900><tr><td>wide</td></tr></table>"
    with serving(GOOD + body) as server:
        async with monitored(chromium, server.url(""), **PHONE) as monitor:
            page = await monitor.context.new_page()
            await page.goto("/")
            with pytest.raises(AssertionError, match=r"<table"):
                await assert_fits_viewport(page)
