"""Test the behavior that all pages share: headers, static assets, error pages and notices."""

import asyncio
import hashlib
import re

import pytest
from starlette.responses import Response

from relay.extras.console.app import POLICY
from relay.extras.console.flash_messages import FLASH_MESSAGES, flash_message
from relay.extras.console.rendering import ASSETS
from relay.extras.console.requests import PageVisit
from tests.extras.console.harness import Browser
from tests.gateway.api.harness import DEADLINE
from tests.support.asgi import call

HOME = "/console/"

PUBLISHED = {
    "htmx.min.js": "fd25ba3fe5e44768756f23862a6daa4f928192199a121e825e882e719bc8aabd",
    "uplot.min.js": "19c8d4c6ad88929a79f4ae49d6f7161566dfd0ba3d15cc495e974f787eb78f1f",
}
"""Digests of the vendored scripts listed in src/relay/extras/ui/static/README.md."""


@pytest.mark.parametrize("path", [HOME, "/console", "/console/nowhere", ASSETS.url("console.css")])
async def test_every_response_has_security_headers(browser: Browser, path: str) -> None:
    headers = (await browser.get(path)).reply.headers
    assert headers["content-security-policy"] == POLICY
    assert headers["x-content-type-options"] == "nosniff"
    assert headers["x-frame-options"] == "DENY"


async def test_pages_are_not_cached(browser: Browser) -> None:
    assert (await browser.get(HOME)).reply.headers["cache-control"] == "no-store"


async def test_assets_are_immutable_and_addressed_by_digest(browser: Browser) -> None:
    page = await browser.get(ASSETS.url("console.css"))
    assert "immutable" in page.reply.headers["cache-control"]
    assert page.reply.body == ASSETS.contents["console.css"]
    assert (await browser.get("/console/static/0000/console.css")).status == 404


@pytest.mark.parametrize("name", ["../app.py", "%2e%2e%2fapp.py", "console.py", ""])
async def test_only_known_assets_are_served(browser: Browser, name: str) -> None:
    assert (await browser.get(f"/console/static/{ASSETS.digest}/{name}")).status == 404


@pytest.mark.parametrize("name", PUBLISHED)
def test_vendored_scripts_match_published_digests(name: str) -> None:
    assert hashlib.sha256(ASSETS.contents[name]).hexdigest() == PUBLISHED[name]


async def test_every_referenced_asset_exists(browser: Browser) -> None:
    loaded = re.findall(r'(?:src|href)="(/console/static/[^"]+)"', (await browser.get(HOME)).markup)
    assert len(loaded) >= 4
    assert [(await browser.get(each)).status for each in loaded] == [200] * len(loaded)


async def test_page_has_no_inline_script_or_style(browser: Browser) -> None:
    markup = (await browser.get(HOME)).markup
    assert not re.search(r"<script(?! src=)|<style|\sstyle=|\son[a-z]+=|javascript:", markup)


async def test_unknown_path_renders_404_page(browser: Browser) -> None:
    page = await browser.get("/console/nowhere")
    assert page.status == 404
    assert "404" in page.alert


async def test_not_found_page_has_navigation(browser: Browser) -> None:
    assert 'href="/console/endpoints"' in (await browser.get("/console/nowhere")).markup


async def test_unexpected_error_renders_500_without_details(
    browser: Browser, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    def broken(*_: object, **__: object) -> Response:
        raise RuntimeError("secret")

    monkeypatch.setattr(PageVisit, "page", broken)
    page = await browser.get(HOME)
    assert page.status == 500
    assert "secret" not in page.markup
    assert "request_met_bug" in caplog.text


async def test_unsupported_method_returns_405_with_allow_header(browser: Browser) -> None:
    page = await browser.post(HOME)
    assert page.status == 405
    assert "GET" in page.reply.headers["allow"]


async def test_allow_header_of_form_path_includes_post(browser: Browser) -> None:
    reply = await call(browser.app, "PUT", "/console/settings/keys", headers=[("Host", "localhost")])
    assert (reply.status, reply.headers["allow"]) == (405, "GET, HEAD, POST")


async def test_missing_trailing_slash_redirects(browser: Browser) -> None:
    assert (await browser.get("/console")).location == HOME


async def test_similar_prefix_is_not_routed_to_console(browser: Browser) -> None:
    assert (await browser.get("/consoles")).reply.headers["content-type"] == "application/problem+json"


@pytest.mark.parametrize("code", [None, "", "<script>alert(1)</script>", "nothing"])
def test_unknown_notice_code_shows_nothing(code: str | None) -> None:
    assert flash_message(code) is None


def test_each_notice_is_a_sentence() -> None:
    assert all(sentence.endswith(".") for sentence in FLASH_MESSAGES.values())


async def test_root_redirects_only_browsers_to_console(browser: Browser) -> None:
    assert (await browser.get("/")).status == 404
    browser.headers = [("Accept", "text/html,*/*;q=0.8")]
    assert (await browser.get("/")).location == "/console/"


@pytest.mark.parametrize(
    ("path", "status"), [("/console/receipts/", 404), ("/console/endpoints/", 404), ("/console/events?event_id=", 400)]
)
async def test_overlong_id_is_a_client_error(browser: Browser, path: str, status: int) -> None:
    assert (await browser.get(path + "x" * 70_000)).status == status


@pytest.mark.parametrize("path", ["/console/overview/live", "/console/tail/live"])
async def test_head_request_for_stream_completes(browser: Browser, path: str) -> None:
    async with asyncio.timeout(DEADLINE):
        reply = await call(browser.app, "HEAD", path, headers=[("Host", browser.host)])
    assert (reply.status, reply.headers["content-type"].partition(";")[0]) == (200, "text/event-stream")
