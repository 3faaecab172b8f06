"""The console on real gateways: disabling it, sharing sessions between workers, and closing streams on shutdown."""

import asyncio
import signal
from urllib.parse import urlsplit

import httpx
import pytest

from relay.extras.console.sessions import COOKIE
from tests.support.raw_http import request
from tests.system.conftest import Production, SharedRelay
from tests.system.deployment.browsing import new_browser, signed_in

STOP_SECONDS = 90.0


def is_signed_in(browser: httpx.Client) -> bool:
    return 'action="/console/sign-out"' in browser.get("/console/").text


@pytest.mark.slow
def test_session_is_valid_on_every_worker(production: Production) -> None:
    assert not is_signed_in(new_browser(production.gateway))
    browser = signed_in(production.gateway, production.admin_key)
    assert [is_signed_in(browser) for _ in range(10)] == [True] * 10


def test_disabled_console_returns_404(gateways_only: SharedRelay) -> None:
    _, without_console = gateways_only.gateways
    with new_browser(without_console) as browser:
        responses = [browser.get(path) for path in ("/console", "/console/", "/console/sign-in")]
    assert {(each.status_code, each.json()["code"]) for each in responses} == {(404, "not_found")}


@pytest.mark.slow
@pytest.mark.parametrize("workers", ["1", "2"])
async def test_shutdown_closes_event_streams_promptly(production: Production, workers: str) -> None:
    """The session comes from another gateway, so this also shows that gateways share sessions."""
    gateway = production.installation.gateway(workers=workers)
    cookie = f"{COOKIE}={signed_in(production.gateway, production.admin_key).cookies[COOKIE]}"
    parts = urlsplit(gateway.url)
    streams = []
    for path in ("/console/tail/live", "/console/overview/live") * 3:
        reader, writer = await asyncio.open_connection(parts.hostname, parts.port)
        writer.write(request("GET", path, headers={"cookie": cookie, "accept": "text/event-stream"}))
        assert b" 200 " in await asyncio.wait_for(reader.readuntil(b"retry: "), STOP_SECONDS)
        streams.append((reader, writer))
    gateway.signal(signal.SIGTERM)
    ending = asyncio.create_task(asyncio.to_thread(gateway.wait))
    async with asyncio.timeout(STOP_SECONDS):
        # Read to the end. An aborted stream raises or lacks its final chunk.
        rest = [await reader.read() for reader, _ in streams]
        assert await ending == 0
    assert all(each.endswith(b"0\r\n\r\n") for each in rest)
    for _, writer in streams:
        writer.close()
