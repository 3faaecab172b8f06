"""Console and portal pages with a million deliveries and 100,000 customers.

It follows links to one page of each kind, as an organization, a busy customer and that customer's portal user.
Finally, the event pages are timed with events that are pending for 300 endpoints.
"""

import itertools
import re
import time
from collections.abc import Iterable, Mapping
from html import unescape

from benchmarks.deployment import Deployment
from benchmarks.meter import Figures, percentiles
from benchmarks.pages import get_page, sign_in
from benchmarks.receivers import Receivers
from benchmarks.seed import activity
from benchmarks.seed.customers import ORGANIZATION

FILTERED = (
    *(f"/console/?range={span}" for span in ("24h", "30d")),
    *(f"/console/events?{query}" for query in ("state=open", "state=failed", "q=nowhere")),
    *(
        f"/console/{page}?{query}"
        for page in ("events", "dead-letters", "dead-letters/redrive")
        for query in ("consumer=billing", f"type={activity.EVENT_TYPE}", "type=unused")
    ),
    "/console/endpoints?search=nowhere",
)
"""Pages whose cost depends on the filter, which matches many, few or none of a million rows."""
CUSTOMERS = tuple(
    f"/console/customers{rest}"
    for rest in ("", "?search=customer-99", "?search=nobody", "/failing", "/endpoints?state=disabled", "/dead-letters")
)
PORTAL = f"/portal/{ORGANIZATION}/"
PORTAL_FILTERED = tuple(f"{PORTAL}deliveries?{query}" for query in ("status=failed", "search=nowhere", "type=unused"))
WIDE = ("", "endpoints", "events", "tail", "events?consumer=wide-0", "tail?consumer=wide-0")

_ID = re.compile(r"\w*[0-9a-f-]{32,}|acct_c\d+")


async def measure(relay: Deployment) -> Figures:
    await relay.start()
    receivers = Receivers(relay)
    await activity.fill(relay, receivers)
    operator = await sign_in(relay, relay.key)
    figures = await _time(relay, "operator", operator, (*CUSTOMERS, "/console/settings/tenants"))
    for viewer, tenant, lists in (("organization", ORGANIZATION, CUSTOMERS), ("customer", activity.BUSY_CUSTOMER, ())):
        key = await relay.call("POST", "/v1/keys", {"name": viewer, "scopes": ["admin"], "tenant": tenant})
        session = await sign_in(relay, key["secret"])
        figures |= await _time(relay, viewer, session, (*await _crawl(relay, session, "/console/"), *FILTERED, *lists))
    token = (await relay.call("POST", f"/v1/tenants/{activity.BUSY_CUSTOMER}/portal-sessions", {}))["token"]
    session = {"Authorization": f"Bearer {token}"}
    figures |= await _time(relay, "portal", session, (*await _crawl(relay, session, PORTAL), *PORTAL_FILTERED))

    for number in range(relay.count(300)):
        endpoint = await relay.add_endpoint(receivers.url(), name=f"wide-{number}")
        await relay.call("POST", f"/v1/endpoints/{endpoint}/pause")
    for _ in range(relay.count(500)):
        event = await relay.call("POST", "/v1/events", {"type": "news.published"})
    pages = (f"/console/{page}" for page in (*WIDE, f"receipts/{event['receipt_id']}"))
    figures |= await _time(relay, "fan-out", operator, pages)
    return {"slowest page p95, ms": max(figures.values())} | figures


async def _crawl(relay: Deployment, session: Mapping[str, str], root: str) -> list[str]:
    """Follow the links below `root`, and return one URL for each kind of page."""
    found, unread = {root: root}, [root]
    while unread:
        for link in re.findall(f'<a [^>]*href="({root}[^"#]*)', await get_page(relay, unread.pop(0), session)):
            if (kind := _ID.sub("ID", link.partition("?")[0])) not in found:
                found[kind] = unescape(link)
                unread.append(found[kind])
    return list(found.values())


async def _time(relay: Deployment, viewer: str, session: Mapping[str, str], urls: Iterable[str]) -> Figures:
    figures = {}
    for url in urls:
        times = []
        for _ in range(1 + relay.count(20)):  # The first request only warms up.
            await get_page(relay, url, session)
            times.append(time.monotonic())
        durations = (end - start for start, end in itertools.pairwise(times))
        figures |= percentiles(f"{viewer} {_ID.sub('ID', url)}", durations, (95,))
    return figures
