"""Test that the browser checks detect each kind of page error, so that a clean result can be trusted."""

from __future__ import annotations

import pytest
from playwright.async_api import Browser

from tests.support.browser import PHONE, axe, fits, watched
from tests.support.scripted_server import Peer, ScriptedServer

FAULTS = {
    "said": ("<script>console.error('said so')</script>", "said so"),
    "warned": ("<script>console.warn('beware')</script>", "beware"),
    "thrown": ("<script>throw new Error('thrown')</script>", "thrown"),
    "dialog": ("<script>alert('open')</script>", "alert 'open'"),
    "elsewhere": ("<img alt='' src='http://elsewhere.invalid/x.png'>", "GET http://elsewhere"),
    "missing": ("<img alt='' src='/missing.png'>", "Failed to load resource.* 404"),
    "broken off": ("<img alt='' src='/broken.png'>", "GET .*broken.png"),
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
            is_there = path in {"/", "/favicon.ico"}
            page = (PAGE + body).encode()
            headers = [b"content-type: text/html", f"content-security-policy: {POLICY}".encode()]
            peer.answer(200 if is_there else 404, page if is_there else b"", *headers)

    return ScriptedServer(script)


@pytest.mark.parametrize(
    "name", ["thrown", *(pytest.param(name, marks=pytest.mark.slow) for name in FAULTS if name != "thrown")]
)
async def test_a_fault_on_a_page_fails_the_test(chromium: Browser, name: str) -> None:
    body, said = FAULTS[name]
    with serving(GOOD + body) as server, pytest.raises(AssertionError, match=said):
        async with watched(chromium, server.url("")) as watch:
            await (await watch.context.new_page()).goto("/", wait_until="networkidle")


@pytest.mark.slow
async def test_a_fault_that_is_expected_is_let_through(chromium: Browser) -> None:
    body, said = FAULTS["said"]
    with serving(GOOD + body) as server:
        async with watched(chromium, server.url("")) as watch:
            with watch.expecting(said):
                await (await watch.context.new_page()).goto("/")


@pytest.mark.slow
async def test_a_fault_that_is_expected_has_to_come(chromium: Browser) -> None:
    with serving(GOOD) as server:
        async with watched(chromium, server.url("")) as watch:
            with pytest.raises(AssertionError, match="'said'"), watch.expecting("said"):
                await (await watch.context.new_page()).goto("/")


async def test_axe_says_what_is_wrong_and_where(chromium: Browser, axe_script: str) -> None:
    with serving(GOOD + "<main><input name=nameless></main>") as server:
        async with watched(chromium, server.url("")) as watch:
            page = await watch.context.new_page()
            await page.goto("/")
            with pytest.raises(AssertionError, match=r"(?s)label \(critical\).*<input name=\"nameless\">"):
                await axe(page, axe_script)


@pytest.mark.slow
async def test_a_page_that_is_too_wide_is_told_of_with_what_is(chromium: Browser) -> None:
    body = "<table width=900><tr><td>wide</td></tr></table>"
    with serving(GOOD + body) as server:
        async with watched(chromium, server.url(""), **PHONE) as watch:
            page = await watch.context.new_page()
            await page.goto("/")
            with pytest.raises(AssertionError, match=r"<table"):
                await fits(page)
