"""Take the portal's screenshots for the docs: `make screenshots`. With a directory, capture every page into it."""

import asyncio
import sys
import tempfile
from pathlib import Path

from scripts.screenshots import IMAGE_DIRECTORY, VARIANTS, write_small
from tests.support.browser import find_browser, running_browser
from tests.support.portal import BRAND, Portal, open_page
from tests.support.servers.receiver import Receiver
from tests.support.showcase import standalone_showcase

FOR_DOCS = ("endpoints", "endpoint-failing", "delivery")
EXAMPLE_URLS = {
    "/ok/orders": "https://shop.example.com/webhooks/acme",
    "/status/503": "https://books.example.com/webhooks",
    "/always500/support": "https://help.example.com/webhooks",
    "/ok/staging": "https://staging.example.com/webhooks/acme",
}
"""The URL that the pictures show for each path of the loopback receiver. Nothing is sent to these URLs."""

_REPLACE_LABELS = """labels => document.querySelectorAll("h1, h1 *, a").forEach((each) => {
  if (each.textContent in labels) each.textContent = labels[each.textContent];
})"""


async def take(portal: Portal, directory: Path | None) -> None:
    """Capture every page in every variant into `directory`, or only the pictures for the docs."""
    with Receiver() as receiver, tempfile.TemporaryDirectory(prefix="relay-browser-") as home:
        await portal.populate(receiver)
        labels = {receiver.url(path): url for path, url in EXAMPLE_URLS.items()}
        async with running_browser(find_browser(Path(home)), Path(home)) as browser:
            for variant in VARIANTS if directory else ("",):
                page = await browser.new_page(base_url=portal.api.gateway.url, **VARIANTS[variant])
                link = portal.link()
                await open_page(page, link)
                pages = {**portal.pages, "expired": f"{link}-unknown"}
                for name in pages if directory else FOR_DOCS:
                    await open_page(page, pages[name])
                    await page.evaluate(_REPLACE_LABELS, labels)
                    path = (directory or IMAGE_DIRECTORY) / f"portal-{name}{variant}.png"
                    write_small(await page.screenshot(full_page=directory is not None), path)
                    print(path, flush=True)
                await page.close()


def main() -> None:
    """Start a Relay and write the screenshots."""
    with standalone_showcase() as scene:
        asyncio.run(take(Portal.create(scene, **BRAND), Path(sys.argv[1]) if sys.argv[1:] else None))


if __name__ == "__main__":
    main()
