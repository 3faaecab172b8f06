"""The console of real gateways: served or not, one session for all workers, and streams that hold up no stop."""

from __future__ import annotations

import asyncio
import re
import signal
from urllib.parse import urlsplit

import httpx

from relay.console.sessions import COOKIE
from tests.support.installation import TRUSTING_NOBODY, Installation, Service
from tests.support.wire import request

STOPS_WITHIN = 30.0

_CSRF = re.compile(r'name="csrf" value="([0-9a-f]{64})"')


def browsing(service: Service) -> httpx.Client:
    """A browser without script, which connects anew for each request: so it meets every worker."""
    return httpx.Client(
        base_url=service.url,
        verify=TRUSTING_NOBODY,
        timeout=30.0,
        headers={"connection": "close"},
        follow_redirects=True,
    )


def signed_in(service: Service, key: str) -> httpx.Client:
    """A browser that has signed in with the key."""
    browser = browsing(service)
    form = _CSRF.search(browser.get("/console/sign-in").text)
    assert form
    page = browser.post("/console/sign-in", data={"csrf": form[1], "key": key, "next": "/console/"})
    assert "You are signed in." in page.text
    return browser


def first_key(service: Service) -> str:
    """The first key of an installation, which ends anonymous access."""
    answer = httpx.post(
        f"{service.url}/v1/keys", json={"name": "ada", "scopes": ["admin"]}, verify=TRUSTING_NOBODY, timeout=30.0
    )
    assert answer.status_code == 201, answer.text
    secret: str = answer.json()["secret"]
    return secret


async def test_whoever_is_signed_in_is_so_at_every_worker_and_gateway(installation: Installation) -> None:
    one, other = installation.gateway(workers="2"), installation.gateway()
    browser = signed_in(one, first_key(one))
    assert {browser.get("/console/").status_code for _ in range(20)} == {200}
    elsewhere = browsing(other)
    elsewhere.cookies.set(COOKIE, browser.cookies[COOKIE], path="/console")
    assert "Sign out" in elsewhere.get("/console/").text


async def test_a_gateway_that_serves_no_console_has_none(installation: Installation) -> None:
    gateway = installation.gateway(console="false")
    with browsing(gateway) as browser:
        answers = [browser.get(path) for path in ("/console", "/console/", "/console/sign-in")]
    assert {(each.status_code, each.json()["code"]) for each in answers} == {(404, "not_found")}


async def test_a_gateway_that_stops_ends_the_streams_of_its_pages_at_once(installation: Installation) -> None:
    gateway = installation.gateway(workers="2")
    cookie = f"{COOKIE}={signed_in(gateway, first_key(gateway)).cookies[COOKIE]}"
    parts = urlsplit(gateway.url)
    streams = []
    for path in ("/console/tail/live", "/console/overview/live") * 3:
        reader, writer = await asyncio.open_connection(parts.hostname, parts.port)
        writer.write(request("GET", path, headers={"cookie": cookie, "accept": "text/event-stream"}))
        assert b" 200 " in await asyncio.wait_for(reader.readuntil(b"retry: "), STOPS_WITHIN)
        streams.append((reader, writer))
    gateway.signal(signal.SIGTERM)
    ending = asyncio.create_task(asyncio.to_thread(gateway.wait))
    async with asyncio.timeout(STOPS_WITHIN):
        # to their end: one that is cut off raises, or lacks its last chunk
        rest = [await reader.read() for reader, _ in streams]
        assert await ending == 0
    assert all(each.endswith(b"0\r\n\r\n") for each in rest)
    for _, writer in streams:
        writer.close()
