"""Create dead letters, and start the console's bulk actions on them."""

import re
from html import unescape
from urllib.parse import urlencode

from tests.extras.console.harness import Browser, ConsoleHarness, Page

PATH = "/console/dead-letters"
DEAD_LETTER_SQL = (
    "update deliveries set status = 'dead', dead_at = now(), attempts = 3, dead_reason = $1::text::dead_reason"
    " where status = 'pending' and ($2::text is null or endpoint_id in (select id from endpoints where name = $2))"
)
REDRIVE = f"{PATH}/redrive"
_FIELD = re.compile(r'<input type="hidden" name="([^"]*)" value="([^"]*)">')
FORM = re.compile(r'<form method="post" action="/console/dead-letters/\w+".*?</form>', re.DOTALL)


async def dead_letter_pending(
    harness: ConsoleHarness, reason: str = "exhausted", *, consumer: str | None = None
) -> None:
    """Move pending deliveries to the dead-letter queue."""
    await harness.relay.sql(DEAD_LETTER_SQL, reason, consumer)


def form(page: Page) -> dict[str, str]:
    """Return the fields of the form for the next step, as a browser would submit them."""
    found = FORM.search(page.markup)
    assert found, page.text
    return {name: unescape(value) for name, value in _FIELD.findall(found[0]) if name != "csrf"}


async def get_page(browser: Browser, path: str = REDRIVE, **fields: str) -> Page:
    return await browser.get(f"{path}?{urlencode(fields)}")


async def create_dead_letters(harness: ConsoleHarness, count: int, *names: str) -> None:
    """Create an endpoint for each name, with `count` dead letters each."""
    for name in names or ("ledger",):
        await harness.relay.create(name=name)
    await harness.relay.post_batch(count)
    await dead_letter_pending(harness)


async def start(browser: Browser, path: str = REDRIVE, **filters: str) -> str:
    """Confirm a bulk action, and return the URL of its job."""
    return (await browser.post(path, {**form(await get_page(browser, path, **filters)), "sure": "yes"})).location
