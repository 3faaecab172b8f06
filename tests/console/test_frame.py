"""Test the behavior that all pages share: headers, static assets, error pages and notices."""

from __future__ import annotations

import asyncio
import hashlib
import re

import pytest
from starlette.responses import Response

from relay.console.assets import assets, url_of
from relay.console.notices import NOTICES, notice
from relay.console.requests import Visit
from relay.console.security_headers import POLICY
from tests.api.world import DEADLINE
from tests.console.world import Browser
from tests.support.asgi import call

HOME = "/console/"

PUBLISHED = {
    "htmx.min.js": "d6fdc75f204e6bdefa99b69bf1e6d4ac69b8a364f77929f45c13476b4000f717",
    "sse.min.js": "98a46496de0c3605fbffdce9167ba427bdd9553184f83f149c261891a92c0136",
}
"""Digests of the vendored scripts listed in src/relay/console/static/README.md."""


@pytest.mark.parametrize("path", [HOME, "/console", "/console/nowhere", url_of("console.css")])
async def test_every_answer_forbids_what_no_page_needs(browser: Browser, path: str) -> None:
    headers = (await browser.get(path)).reply.headers
    assert headers["content-security-policy"] == POLICY
    assert headers["x-content-type-options"] == "nosniff"
    assert headers["x-frame-options"] == "DENY"


async def test_a_page_is_kept_by_nobody(browser: Browser) -> None:
    assert (await browser.get(HOME)).reply.headers["cache-control"] == "no-store"


async def test_a_file_is_kept_for_ever_under_a_name_of_its_bytes(browser: Browser) -> None:
    page = await browser.get(url_of("console.css"))
    assert "immutable" in page.reply.headers["cache-control"]
    assert page.reply.body == assets()["console.css"].body
    assert (await browser.get("/console/static/0000/console.css")).status == 404


@pytest.mark.parametrize("name", ["../app.py", "%2e%2e%2fapp.py", "console.py", ""])
async def test_nothing_but_those_files_is_served(browser: Browser, name: str) -> None:
    assert (await browser.get(f"/console/static/{assets()['console.css'].digest}/{name}")).status == 404


@pytest.mark.parametrize("name", PUBLISHED)
def test_scripts_of_others_are_as_they_were_published(name: str) -> None:
    assert hashlib.sha256(assets()[name].body).hexdigest() == PUBLISHED[name]


async def test_everything_that_a_page_loads_is_there(browser: Browser) -> None:
    loaded = re.findall(r'(?:src|href)="(/console/static/[^"]+)"', (await browser.get(HOME)).markup)
    assert len(loaded) >= 4
    assert [(await browser.get(each)).status for each in loaded] == [200] * len(loaded)


async def test_a_page_has_no_script_or_style_of_its_own(browser: Browser) -> None:
    markup = (await browser.get(HOME)).markup
    assert not re.search(r"<script(?! src=)|<style|\sstyle=|\son[a-z]+=|javascript:", markup)


async def test_a_page_that_is_not_there_is_a_page_that_says_so(browser: Browser) -> None:
    page = await browser.get("/console/nowhere")
    assert page.status == 404
    assert "404" in page.alert


async def test_a_page_that_is_not_there_leads_to_those_that_are(browser: Browser) -> None:
    assert 'href="/console/endpoints"' in (await browser.get("/console/nowhere")).markup


async def test_a_bug_is_a_page_that_says_so_and_nothing_of_it(
    browser: Browser, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    def broken(*_: object, **__: object) -> Response:
        raise RuntimeError("secret")

    monkeypatch.setattr(Visit, "page", broken)
    page = await browser.get(HOME)
    assert page.status == 500
    assert "secret" not in page.markup
    assert "request_met_bug" in caplog.text


async def test_a_method_that_a_page_does_not_take_is_refused_with_those_that_it_does(browser: Browser) -> None:
    page = await browser.post(HOME)
    assert page.status == 405
    assert "GET" in page.reply.headers["allow"]


async def test_a_forms_path_names_the_method_that_it_takes(browser: Browser) -> None:
    reply = await call(browser.app, "PUT", "/console/settings/keys", headers=[("Host", "localhost")])
    assert (reply.status, reply.headers["allow"]) == (405, "GET, HEAD, POST")


async def test_the_console_without_its_last_slash_leads_to_it(browser: Browser) -> None:
    assert (await browser.get("/console")).location == HOME


async def test_what_only_begins_like_the_console_is_not_its(browser: Browser) -> None:
    assert (await browser.get("/consoles")).reply.headers["content-type"] == "application/problem+json"


@pytest.mark.parametrize("code", [None, "", "<script>alert(1)</script>", "nothing"])
def test_what_stands_in_a_url_is_no_notice(code: str | None) -> None:
    assert notice(code) is None


def test_each_notice_is_a_sentence() -> None:
    assert all(sentence.endswith(".") for sentence in NOTICES.values())


async def test_the_root_leads_a_browser_to_the_console_and_nobody_else(browser: Browser) -> None:
    assert (await browser.get("/")).status == 404
    browser.headers = [("Accept", "text/html,*/*;q=0.8")]
    assert (await browser.get("/")).location == "/console/"


@pytest.mark.parametrize(
    ("path", "status"), [("/console/receipts/", 404), ("/console/endpoints/", 404), ("/console/events?event_id=", 400)]
)
async def test_overlong_id_is_a_client_error(browser: Browser, path: str, status: int) -> None:
    assert (await browser.get(path + "x" * 70_000)).status == status


@pytest.mark.parametrize("path", ["/console/overview/live", "/console/tail/live"])
async def test_the_head_of_a_stream_ends(browser: Browser, path: str) -> None:
    async with asyncio.timeout(DEADLINE):
        reply = await call(browser.app, "HEAD", path, headers=[("Host", browser.host)])
    assert (reply.status, reply.headers["content-type"].partition(";")[0]) == (200, "text/event-stream")
