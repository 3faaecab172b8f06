"""Claims about what stands in a url: no page passes over a parameter, so no misspelt filter selects all."""

from __future__ import annotations

import re
from collections.abc import Iterator

import pytest
from starlette.routing import Route

from relay.console.app import ROOMS
from relay.console.pages.sign_in import routes
from tests.console.world import Browser, ConsoleWorld

_PARAMETER = re.compile(r"\{[^}]*\}")


def paths() -> Iterator[tuple[str, str]]:
    """Every route that is behind the sign-in, with something in the place of its parameters."""
    for room in ROOMS:
        if room is not routes:
            yield from {
                (method, _PARAMETER.sub("some", route.path))
                for route in room.routes
                if isinstance(route, Route)
                for method in route.methods or ()
                if method != "HEAD"
            }


PATHS = sorted(paths())


@pytest.mark.parametrize(("method", "path"), PATHS)
async def test_no_route_passes_over_what_it_does_not_know(
    world: ConsoleWorld, browser: Browser, method: str, path: str
) -> None:
    await browser.get("/console/settings/keys")  # which has a form, and so a token
    url = f"{path}?consmer=ledger"
    page = await (browser.get(url) if method == "GET" else browser.post(url))
    assert page.status == 400
    assert "unknown here: 'consmer'; " in page.text


@pytest.mark.parametrize(
    ("url", "said"),
    [
        ("/console/dead-letters/discard?typ=foo.bar", "unknown here: 'typ'; known are consumer, reason, type"),
        ("/console/dead-letters/redrive?consmer=e-dead", "unknown here: 'consmer'"),
        ("/console/dead-letters?consmer=e-dead", "unknown here: 'consmer'"),
        ("/console/dead-letters?consumer=e-dead&consumer=x-bin", "given more than once: consumer"),
        ("/console/dead-letters/discard?consumer=e-dead&consumer=e-dead", "given more than once: consumer"),
        ("/console/events?stat=open", "unknown here: 'stat'; known are state, type"),
        ("/console/events?state=open&state=closed", "given more than once: state"),
        ("/console/events?q=a&q=b", "given more than once: q"),
        ("/console/receipts/some/redrive?consumr=e-dead", "unknown here: 'consumr'; known are consumer"),
        ("/console/receipts/some?show=dead&show=acked", "given more than once: show"),
        ("/console/endpoints?status=active", "unknown here: 'status'; known are state"),
        ("/console/endpoints/some?state=active", "unknown here: 'state'; known are status"),
        ("/console/settings/audit?actr=me", "unknown here: 'actr'"),
        ("/console/?type=a.b", "unknown here: 'type'; this page has no filter"),
        ("/console/events?<b>=1", "unknown here: '<b>'"),
    ],
)
async def test_a_filter_that_is_misspelt_or_doubled_is_named(browser: Browser, url: str, said: str) -> None:
    page = await browser.get(url)
    assert page.status == 400
    assert said in page.text


@pytest.mark.parametrize("path", sorted({path for method, path in PATHS if method == "GET" and "some" not in path}))
async def test_what_was_done_can_be_said_on_every_page(browser: Browser, path: str) -> None:
    page = await browser.get(f"{path}?said=moved")
    assert "unknown here" not in page.text


async def test_a_page_that_is_not_there_is_not_there_whatever_it_is_asked_for(browser: Browser) -> None:
    assert (await browser.get("/console/nothing?consmer=x")).status == 404
