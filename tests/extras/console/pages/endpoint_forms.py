"""Read and submit the console's endpoint forms."""

import re
from html import unescape
from typing import Any

from tests.extras.console.harness import Browser, ConsoleHarness, Page

PATH = "/console/endpoints"
NEW = f"{PATH}/new"
URL = "https://ledger.example/hook"
_FIELD = re.compile(r'<(?:input|textarea)[^>]* name="(\w+)"(?:[^>]* value="([^"]*)")?[^>]*>(?:\n?([^<]*)</textarea>)?')
_UNCHECKED = re.compile(r'<input type="(?:radio|checkbox)"(?![^>]* checked)[^>]*>')
_SELECT = re.compile(r'<select[^>]* name="(\w+)".*?</select>', re.DOTALL)
_SELECTED = re.compile(r'<option value="([^"]*)" selected>')


def form_fields(page: Page) -> dict[str, str]:
    """Return the fields that the page's form would submit."""
    form = _UNCHECKED.sub("", page.markup.partition("<main")[2])
    found = {name: unescape(value or text) for name, value, text in _FIELD.findall(form)}
    for select in _SELECT.finditer(form):
        selected = _SELECTED.search(select[0])
        found[select[1]] = unescape(selected[1]) if selected else ""
    return {name: value for name, value in found.items() if name not in ("csrf", "once")}


async def edit(browser: Browser, endpoint: Any, **changes: str) -> Page:
    """Open an endpoint's edit form and submit it with the changes."""
    path = f"{PATH}/{endpoint['id']}/edit"
    return await browser.post(path, form_fields(await browser.get(path)) | changes)


async def get_endpoint(harness: ConsoleHarness, endpoint: Any) -> Any:
    return (await harness.relay.get(f"/v1/endpoints/{endpoint['id']}")).json()


async def only_endpoint(harness: ConsoleHarness) -> Any:
    (found,) = (await harness.relay.get("/v1/endpoints")).json()["data"]
    return found
