"""Read the rows and links of the console's events page."""

import re
from html import unescape

from tests.extras.console.harness import Page

HOSTILE = "<script>alert(1)</script>"
_RECEIPT = re.compile(r'<a href="/console/receipts/(rcp_[0-9a-f]{32})[^"]*" title')
_PAGE_LINK = re.compile(r'<a href="([^"]*)" rel="(prev|next)"')


def listed(page: Page) -> list[str]:
    """Return the receipt IDs on a page, in order."""
    assert page.status == 200, page.text
    return _RECEIPT.findall(page.markup)


def page_links(page: Page) -> dict[str, str]:
    return {rel: unescape(href) for href, rel in _PAGE_LINK.findall(page.markup)}


def labels(page: Page) -> list[str]:
    return page.texts("data-progress=")
