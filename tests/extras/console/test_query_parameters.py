"""Test that pages reject unknown query parameters, so that a misspelled filter cannot select everything."""

import re
from collections.abc import Iterator

import pytest
from starlette.routing import Route

from relay.extras.console.app import PAGE_MODULES
from relay.extras.console.pages.sign_in import routes
from tests.extras.console.harness import Browser, ConsoleHarness

_PARAMETER = re.compile(r"\{[^}]*\}")


def paths() -> Iterator[tuple[str, str]]:
    """Yield the method and path of every route that requires sign-in, with placeholder path parameters."""
    for package in PAGE_MODULES:
        if package is not routes:
            yield from {
                (method, _PARAMETER.sub("some", route.path))
                for route in package.routes
                if isinstance(route, Route)
                for method in route.methods or ()
                if method != "HEAD"
            }


PATHS = sorted(paths())


@pytest.mark.parametrize(("method", "path"), PATHS)
async def test_every_route_rejects_unknown_parameters(
    harness: ConsoleHarness, browser: Browser, method: str, path: str
) -> None:
    if method != "GET":
        await browser.get("/console/settings/keys")  # This page has a form, which provides a CSRF token.
    url = f"{path}?consmer=ledger"
    page = await (browser.get(url) if method == "GET" else browser.post(url))
    assert page.status == 400
    assert "consmer" in page.alert


@pytest.mark.parametrize(
    ("url", "named"),
    [
        ("/console/dead-letters/discard?typ=foo.bar", "typ consumer reason type"),
        ("/console/dead-letters/redrive?consmer=e-dead", "consmer"),
        ("/console/dead-letters?consmer=e-dead", "consmer"),
        ("/console/dead-letters?consumer=e-dead&consumer=x-bin", "consumer"),
        ("/console/dead-letters/discard?consumer=e-dead&consumer=e-dead", "consumer"),
        ("/console/events?stat=open", "stat state type"),
        ("/console/events?state=open&state=closed", "state"),
        ("/console/events?q=a&q=b", "q"),
        ("/console/receipts/some/redrive?consumr=e-dead", "consumr consumer"),
        ("/console/receipts/some?show=dead&show=acked", "show"),
        ("/console/endpoints?status=active", "status state"),
        ("/console/endpoints/some?stat=dead", "stat state status"),
        ("/console/settings/audit?actr=me", "actr"),
        ("/console/?type=a.b", "type"),
        ("/console/events?<b>=1", "<b>"),
    ],
)
async def test_error_names_misspelled_or_repeated_filter(browser: Browser, url: str, named: str) -> None:
    page = await browser.get(url)
    assert page.status == 400
    assert set(named.split()) <= set(re.findall(r"[\w<>]+", page.alert))


@pytest.mark.parametrize("path", sorted({path for method, path in PATHS if method == "GET" and "some" not in path}))
async def test_every_page_accepts_notice_parameter(browser: Browser, path: str) -> None:
    page = await browser.get(f"{path}?said=moved")
    plain = await browser.get(path)
    assert (page.status, page.texts('role="alert"')) == (plain.status, plain.texts('role="alert"'))


async def test_unknown_path_returns_404_despite_unknown_parameter(browser: Browser) -> None:
    assert (await browser.get("/console/nothing?consmer=x")).status == 404
