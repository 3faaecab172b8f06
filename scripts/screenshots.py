"""Take the console screenshots for the README and docs: `make screenshots`.

They show a real Relay with the deliveries of `sample_shop`. Each must be small enough to commit.
To review the design, `python -m scripts.screenshots --all DIRECTORY` captures every page of the tests' showcase in
every variant instead.
"""

import argparse
import asyncio
import re
import sys
import tempfile
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from io import BytesIO
from pathlib import Path
from typing import Any, NamedTuple

from PIL import Image
from playwright.async_api import Browser

from relay.store.db.database import Database
from scripts.sample_shop import populate_shop, running_services
from tests.docs.tree import ROOT
from tests.extras.console.browser.conftest import sign_in
from tests.extras.console.browser.pages import key_for, patterns, urls
from tests.support.browser import DARK, LIGHT, PHONE, find_browser, monitored, next_page, running_browser
from tests.support.installation import eventually, free_port
from tests.support.showcase import (
    WAIT_SECONDS,
    Showcase,
    age_failures,
    standalone_installation,
    standalone_showcase,
    start_services,
)

IMAGE_DIRECTORY = ROOT / "docs" / "images"
MAX_BYTES = 150_000
DESKTOP: Mapping[str, Any] = {"viewport": {"width": 1360, "height": 900}}
VARIANTS: Mapping[str, Mapping[str, Any]] = {
    "": {**DESKTOP, **LIGHT},
    "-dark": {**DESKTOP, **DARK},
    "-phone": {**PHONE, **LIGHT},
    "-phone-dark": {**PHONE, **DARK},
}
"""Browser options by file name suffix."""
LIVE_SECONDS = 2.5
MAX_HEIGHT, MAX_REVIEW_HEIGHT = 900, 4000
"""Screenshots for the docs and for review are cropped to this many pixels."""


class Screenshot(NamedTuple):
    """A page to capture, its file name, and its variants."""

    name: str
    path: str
    variants: tuple[str, ...] = ("",)
    key: str | None = None
    """The key to sign in with. The default is the admin key."""
    max_height: int = MAX_HEIGHT
    button: str | None = None
    """The name of a button to click first."""


def shots(scene: Showcase) -> list[Screenshot]:
    """List the screenshots for the docs."""
    new_tenant = scene.new_tenant(name="Acme")
    return [
        Screenshot("start", "/console/start?goal=receive", key=new_tenant.admin),
        Screenshot("overview", "/console/"),
        Screenshot("sources", "/console/settings/sources"),
        Screenshot("events", f"/console/events?event={scene.receipts['failed']}"),
        Screenshot("endpoint-new", "/console/endpoints/new?transport=slack"),
        Screenshot("script", f"/console/endpoints/{scene.endpoints['warehouse']}/transformation", button="Try script"),
    ]


@contextmanager
def shop() -> Iterator[Showcase]:
    """Yield a running Relay that has the sample shop's events."""
    with running_services() as services_url, standalone_installation() as installation:
        for name in [each for each in installation.environment if each.startswith("RELAY_RETRY_")]:
            del installation.environment[name]  # Show the default retry schedule, not the tests' fast one.
        scene = start_services(installation, free_port())
        asyncio.run(populate_shop(scene, services_url))
        yield scene


def every_page(scene: Showcase) -> list[Screenshot]:
    """List one screenshot per route in every variant, and one per state of the event and endpoint pages."""
    found = []
    for pattern in (each for each in patterns() if not each.endswith("/payload")):
        name = "-".join(re.findall(r"[a-z]+", pattern.removeprefix("/console"))) or "overview"
        first, *others = urls(pattern, scene)
        shot = Screenshot(name, first, tuple(VARIANTS), key_for(pattern, scene), MAX_REVIEW_HEIGHT)
        found.append(shot)
        if pattern.endswith("{id}"):
            found += [shot._replace(name=f"{name}-{number}", path=url) for number, url in enumerate(others, 2)]
    return found


_INSERT_HISTORY = """
create temporary view days as select (now() at time zone 'UTC')::date - ago as day from generate_series(1, 30) ago;
update tenants set created_at = now() - interval '31 days';
insert into commit_days select day, 100000, 0.004, 0.014 from days;
insert into open_receipt_days
select tenant, day, array(select n % 48 from generate_series(1, 288) n)
from days, unnest(array['', 'acct_default']) tenant on conflict do nothing;
insert into dead_letter_days select 'acct_default', day, consumer, 20, 0, 2
from days, unnest(array['billing', 'warehouse', 'accounting']) consumer;
insert into attempt_stats (tenant, endpoint_id, at, seconds, attempts, failed, latencies)
select 'acct_default', id, date_trunc('minute', now()) - ago * interval '1 minute', 60, n, ago % 7 / 4,
       array_fill(0::bigint, array[10]) || array[n - 8 - ago % 9, ago % 9, 5, ago % 3, 3 - ago % 3]::bigint[]
       || array_fill(0::bigint, array[33])
from generate_series(1, 59) ago, cast(30 + 8 * sin(ago / 6.0) + ago % 5 as integer) n,
     (select id from endpoints where name = 'ledger-writer' union all select '00000000-0000-0000-0000-000000000000') ids
on conflict do nothing;
"""
"""Synthetic history: a month for the overview's normal ranges, and an hour for the charts."""


async def settle(scene: Showcase) -> None:
    """Insert the history, then wait until the signals, which lag by a few seconds, include the recent events."""
    assert scene.installation.dsn is not None
    database = await Database.connect(scene.installation.dsn, name="relay screenshots", size=1, timeout=WAIT_SECONDS)
    try:
        async with database.connection() as connection:
            await connection.execute(_INSERT_HISTORY)
    finally:
        await database.close()
    await age_failures(scene)

    async def has_signals() -> bool:
        signals = scene.call("GET", "/v1/signals")
        return bool(signals["commit_latency"]["events"] and signals["throughput"]["acked_per_second"])

    await eventually(has_signals, WAIT_SECONDS, "the signals")


def write_small(png: bytes, path: Path) -> None:
    """Save a PNG with a 256-color palette, which is enough for pages of text."""
    Image.open(BytesIO(png)).convert("RGB").quantize(method=Image.Quantize.MAXCOVERAGE, kmeans=100).save(
        path, optimize=True
    )


async def take(scene: Showcase, browser: Browser, wanted: list[Screenshot], variant: str, into: Path) -> list[Path]:
    """Take the screenshots of one variant and return their paths."""
    taken = []
    async with monitored(browser, scene.gateway.url, **VARIANTS[variant]) as watch:
        page = await watch.context.new_page()
        signed_in_with = None
        for shot in (each for each in wanted if variant in each.variants):
            key = None if shot.name == "sign-in" else shot.key or scene.admin
            if key != signed_in_with:
                await watch.context.clear_cookies()
                if key:
                    await sign_in(page, key)
                    await page.wait_for_url("**/console/?*")
                signed_in_with = key
            await page.goto(shot.path)
            if shot.button:
                async with next_page(page):
                    await page.get_by_role("button", name=shot.button).click()
            if await page.locator(".live-part").count():
                await page.wait_for_timeout(LIVE_SECONDS * 1000)
            height = min(shot.max_height, await page.evaluate("document.documentElement.scrollHeight"))
            width = VARIANTS[variant]["viewport"]["width"]
            picture = await page.screenshot(full_page=True, clip={"x": 0, "y": 0, "width": width, "height": height})
            await page.goto("about:blank")  # Stop the page's polling, because compressing takes a while.
            path = into / f"console-{shot.name}{variant}.png"
            write_small(picture, path)
            taken.append(path)
    return taken


async def run(scene: Showcase, wanted: list[Screenshot], into: Path) -> list[Path]:
    """Take all screenshots and return their paths."""
    await settle(scene)
    with tempfile.TemporaryDirectory(prefix="relay-browser-") as home:
        async with running_browser(find_browser(Path(home)), Path(home)) as browser:
            return [path for variant in VARIANTS for path in await take(scene, browser, wanted, variant, into)]


def main() -> int:
    """Write the screenshots. Return 1 if one for the docs is too large."""
    parser = argparse.ArgumentParser(description="Take screenshots of the console.")
    parser.add_argument("--all", type=Path, metavar="DIRECTORY", help="capture every page into this directory")
    parser.add_argument("--match", default="", metavar="REGEX", help="capture only the pages whose name matches")
    arguments = parser.parse_args()
    directory = arguments.all or IMAGE_DIRECTORY
    directory.mkdir(parents=True, exist_ok=True)
    with standalone_showcase() if arguments.all else shop() as scene:
        listed = every_page(scene) if arguments.all else shots(scene)
        taken = asyncio.run(run(scene, [each for each in listed if re.search(arguments.match, each.name)], directory))
    for path in taken:
        print(f"{path} {path.stat().st_size // 1000} kB")
    return int(not arguments.all and any(path.stat().st_size > MAX_BYTES for path in taken))


if __name__ == "__main__":
    sys.exit(main())
