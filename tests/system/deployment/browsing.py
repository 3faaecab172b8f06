"""Sign in to a real gateway's console, and submit its forms."""

import re

import httpx

from tests.support.installation import NO_CA_CONTEXT, Service

_CSRF = re.compile(r'name="csrf" value="([0-9a-f]{64})"')


def new_browser(service: Service) -> httpx.Client:
    """Return a client that opens a new connection for each request, so that it reaches every worker."""
    return httpx.Client(
        base_url=service.url,
        verify=NO_CA_CONTEXT,
        timeout=30.0,
        headers={"connection": "close"},
        follow_redirects=True,
    )


def signed_in(service: Service, key: str) -> httpx.Client:
    """Return a client that has signed in with the key."""
    browser = new_browser(service)
    form = _CSRF.search(browser.get("/console/sign-in").text)
    assert form
    page = browser.post("/console/sign-in", data={"csrf": form[1], "key": key, "next": "/console/"})
    assert (page.status_code, page.url.path) == (200, "/console/")
    return browser


def submit(browser, page, action, **fields):
    form = re.search(rf'action="([^"]*{action})".*?name="csrf" value="(\w+)"', page.text, re.DOTALL)
    origin = f"http://{page.url.netloc.decode()}"
    return browser.post(origin + form[1], data={"csrf": form[2], **fields}, headers={"origin": origin})
