"""A search that ends early continues by itself in the console and the portal.

The browser's requests go to applications in this process, whose searches end each page as early as they can.
"""

from dataclasses import dataclass, field, replace

import pytest
import pytest_asyncio
from playwright.async_api import expect

from relay.extras.console.sessions import COOKIE
from relay.extras.portal.app import create_portal
from relay.store.search.events import EventSearch, SearchLimits
from relay.web.middleware import mount
from tests.extras.console.harness import ConsoleHarness
from tests.extras.portal.customer import new_session
from tests.gateway.api.harness import Harness
from tests.support.asgi import call
from tests.support.browser import monitored
from tests.support.database import TEMPLATE
from tests.support.organizations import create_organization
from tests.support.runtime import next_millisecond

ORIGIN = "http://127.0.0.1"
ROWS = "[data-results] tbody tr"


@dataclass
class Site:
    """Serves a browser's requests. `resumed` has those that continue a page, which fail while `is_broken`."""

    app: object
    page: object
    portal_code: str
    resumed: list = field(default_factory=list)
    is_broken: bool = False

    async def serve(self, route, request):
        if "resume=" in request.url:
            self.resumed.append(request.url)
            if self.is_broken:
                await route.fulfill(content_type="text/html", body="<p>A proxy's login page")
                return
        headers = {**await request.all_headers(), "host": "127.0.0.1"}
        path, body = request.url.removeprefix(ORIGIN), request.post_data_buffer or b""
        reply = await call(self.app, request.method, path, headers=list(headers.items()), body=body)
        await route.fulfill(status=reply.status, headers=reply.headers, body=reply.body)

    async def expect_complete(self, rows):
        await expect(self.page.locator(ROWS)).to_have_count(rows)
        await expect(self.page.locator("[data-results] .empty")).to_have_count(0 if rows else 1)
        await expect(self.page.locator(".incomplete")).to_have_count(0)


@pytest_asyncio.fixture(loop_scope="session")
async def site(chromium, database_server):
    """A customer's 70 orders, of which the 15th and the 45th are gifts."""
    async with (
        database_server.copy_of(TEMPLATE) as dsn,
        Harness.start(dsn) as relay,
        monitored(chromium, ORIGIN) as monitor,
    ):
        search = EventSearch(relay.database, SearchLimits(seconds=0, windows=(10,)))
        relay.api.state.deps = deps = replace(relay.api.state.deps, search=search)
        organization = await create_organization(relay)
        code = (await new_session(organization))["url"].partition("#")[2]
        organization.act_in("ada")
        orders = [{"type": "a", "payload": {"order": "gift" if n in (15, 45) else n}} for n in range(70)]
        for start in range(0, 70, 10):
            assert (await relay.send("POST", "/v1/events/batch", orders[start : start + 10])).status == 202
            await next_millisecond()  # A search examines the events of one millisecond together.
        console = ConsoleHarness.wrapping(relay)
        session = console.browser()
        await session.sign_in(organization.secret)
        await monitor.context.add_cookies([{"name": COOKIE, "value": session.cookie, "url": f"{ORIGIN}/console/"}])
        made = Site(mount("/portal", create_portal(deps), console.app), await monitor.context.new_page(), code)
        await monitor.context.route("**/*", made.serve)
        yield made
        await monitor.context.unroute_all(behavior="wait")


@pytest.mark.parametrize("url", ["/console/events?q=gift", "/portal/acct_org/deliveries?search=gift#{}"])
async def test_search_continues_to_the_oldest_event(site, url):
    await site.page.goto(url.format(site.portal_code))
    await site.expect_complete(2)
    await expect(site.page.locator(f"{ROWS} mark")).to_have_text(["gift", "gift"])
    assert len(site.resumed) > 1


@pytest.mark.slow
@pytest.mark.parametrize(("text", "rows"), [("gift", 2), ("nothing", 0)])
async def test_the_menus_search_looks_in_payloads(site, text, rows):
    await site.page.goto(f"/console/search?q={text}")
    await site.expect_complete(rows)


@pytest.mark.slow
async def test_a_full_page_stops_and_leads_to_the_rest(site):
    await site.page.goto("/console/events?q=order")
    older = site.page.locator(".incomplete a:visible, [rel=next]:visible")
    await expect(older).to_have_count(1)
    shown = await site.page.locator(ROWS).count()
    assert 50 <= shown < 70
    await older.click()
    await site.expect_complete(70 - shown)
    await expect(site.page.locator("[rel=prev]")).to_have_attribute("href", "/console/events?q=order")


@pytest.mark.slow
async def test_an_interrupted_search_never_reports_no_match(site):
    site.is_broken = True
    await site.page.goto("/console/events?q=nothing")
    await expect(site.page.locator(".incomplete a")).to_be_visible()
    await expect(site.page.locator("[data-results] .empty")).to_have_count(0)
    site.is_broken = False
    await site.page.locator(".incomplete a").click()
    await site.expect_complete(0)
