"""Pages show every time in the reader's zone, and no generated name or API field.

The tests follow every link from the first page, so a new page is checked without being listed.
"""

import re
from collections import Counter, deque
from datetime import UTC, datetime, timedelta
from html.parser import HTMLParser
from pathlib import Path
from urllib.parse import parse_qs, urlsplit

import relay
from relay.domain.delivery.lifecycle import DeadReason, DeliveryTransition
from relay.domain.delivery.outcome import OutcomeClass
from relay.extras.portal.app import create_portal
from relay.extras.ui.form_wording import LABELS
from relay.extras.ui.rendering import marked_up
from relay.wording.durations import format_time
from tests.extras.console.conftest import harness, resources, sandboxes
from tests.extras.portal.customer import BASE, Customer, new_session
from tests.support.asgi import call
from tests.support.credentials import bearer
from tests.support.organizations import create_organization

__all__ = ["harness", "resources", "sandboxes"]

URL = "https://shop.example.com/hooks"
OFFENDERS = {
    "time": re.compile(r"\d\d:\d\d(:\d\d)?(\.\d+)?( UTC|Z|\+00:00)"),
    "generated name": re.compile(r"shop\.example\.com-[0-9a-f]{6}"),
    "field": re.compile(rf"\b({'|'.join(re.escape(name) for name in LABELS if '_' in name)})\b|`\w+`"),
}
VISITS_PER_KIND = 8


class Prose(HTMLParser):
    """A page's text and tooltips. The browser rewrites `time`, and code and form values are the user's own data."""

    def __init__(self, markup):
        super().__init__()
        self.texts, self._skipped = [], []
        self.feed(markup)

    def handle_starttag(self, tag, attrs):
        attributes = dict(attrs)
        if tag in ("code", "pre", "textarea", "script") or "data-show" in attributes:
            self._skipped.append(tag)
        elif not self._skipped:
            self.texts += (attributes[name] for name in ("title", "aria-label") if attributes.get(name))

    def handle_endtag(self, tag):
        if self._skipped[-1:] == [tag]:
            self._skipped.pop()

    def handle_data(self, data):
        if not self._skipped:
            self.texts.append(data)


def offenders(page):
    texts = Prose(page.markup).texts
    return {(kind, " ".join(text.split())) for text in texts for kind, found in OFFENDERS.items() if found.search(text)}


async def crawl(open_page, *starts):
    """Return the first page that shows each offender, and the kinds of pages that were visited."""
    queue, seen, visits, found = deque(starts), set(starts), Counter(), {}
    root = "/" + starts[0].split("/")[1]
    while queue:
        url = queue.popleft()
        parts = urlsplit(url)
        kind = re.sub(r"\w*[0-9a-f]{12}[\w-]*|[0-9a-f-]{36}", "ID", parts.path), *sorted(parse_qs(parts.query))
        visits[kind] += 1
        if visits[kind] > (1 if parts.query else VISITS_PER_KIND):
            continue
        page = await open_page(url)
        if "text/html" not in page.reply.headers.get("content-type", ""):
            continue
        found = dict.fromkeys(offenders(page), url) | found
        links = [link.partition("#")[0] for link in page.values("href") if link.startswith(root)]
        queue += [link for link in dict.fromkeys(links) if link not in seen and "/static/" not in link]
        seen.update(links)
    return found, {kind[0] for kind in visits}


async def add_troubles(api):
    """Give the current tenant unnamed endpoints with failed, waiting and scheduled events, and some that passed."""
    failed = await api.create(url=URL, event_types=["order.failed"])
    await api.post_event("order.failed")
    exhausted = {"status_code": 500, "dead_reason": DeadReason.EXHAUSTED}
    await api.attempt(DeliveryTransition.DEAD_LETTER, OutcomeClass.PERMANENT, **exhausted)
    await api.create(url=URL, event_types=["order.retried"])
    await api.post_event("order.retried")
    await api.attempt(DeliveryTransition.RETRY, OutcomeClass.RETRYABLE, status_code=503, delay_seconds=600)
    await api.create(url=URL, event_types=["order.sent"])
    await api.post_event("order.sent")
    await api.attempt(DeliveryTransition.ACK, OutcomeClass.SUCCESS)
    for _ in range(2):
        await api.create(url=URL, event_types=["order.later"], delay_seconds=600)
    await api.post_event("order.later")
    passed = await api.create(url=URL, event_types=["order.passed"], when_disabled="skip")
    await api.send("POST", f"/v1/endpoints/{passed['id']}/disable")
    await api.post_event("order.passed")
    await api.send("POST", f"/v1/endpoints/{passed['id']}/resume")
    for endpoint in (passed, failed):
        recovery = await api.send("POST", "/v1/recoveries", {"endpoint": endpoint["id"], "since": "2020-01-01"})
        assert recovery.status == 202, recovery


async def test_console(harness):
    api, browser = harness.relay, harness.browser()
    key = await api.credentials.key("admin")
    api.default_headers[:] = [bearer(key.secret)]
    await add_troubles(api)
    tomorrow = (datetime.now(UTC) + timedelta(days=1)).isoformat()
    expiring = await api.send("POST", "/v1/keys", {"name": "old", "scopes": ["read"], "expires_at": tomorrow})
    await call(api.app, "GET", "/v1/endpoints", headers=[bearer(expiring.json()["secret"])])
    await api.activity.finish(60)
    source = await api.send("POST", "/v1/sources", {"name": "billing", "provider": "stripe", "secret": "whsec_a"})
    await api.create(url=URL, source="billing", ordering="key", latest_only=True, channels=["eu"])
    await api.create(url=URL, event_types=["stripe.*"])
    await browser.sign_in(key.secret)
    source_url = f"/console/settings/sources/{source.json()['id']}"

    found, visited = await crawl(browser.get, "/console/", "/console/?range=7d", f"{source_url}/pause")
    form = (await browser.get("/console/endpoints/new")).form("url")
    duplicate = await browser.post("/console/endpoints/new", form | {"url": URL})
    tested = await browser.post(f"{source_url}/test", (await browser.get(f"{source_url}/test")).form("payload"))

    assert {"/console/receipts/ID", "/console/endpoints/ID/edit", "/console/recoveries/ID"} <= visited
    assert duplicate.texts("data-warning")
    assert tested.values("data-sent")
    assert found == {}
    assert offenders(duplicate) | offenders(tested) == set()


async def test_portal(harness):
    organization = await create_organization(harness.relay, uids=("ada",))
    ada = Customer(create_portal(harness.relay.api.state.deps), (await new_session(organization))["token"], {})
    organization.act_in("ada")
    await add_troubles(harness.relay)

    found, visited = await crawl(lambda url: ada.open("GET", url), f"{BASE}/")

    assert {f"{BASE}/endpoints/ID", f"{BASE}/deliveries/ID"} <= visited
    assert found == {}


def test_sentences_write_times_in_the_form_that_pages_convert():
    """This covers the sentences of states that the other tests do not reach. Use `format_time` in a new one."""
    source = Path(relay.__file__).parent
    packages = ("services", "wording", "extras/console", "extras/portal", "extras/ui", "extras/notices/services")
    paths = [path for package in packages for path in (source / package).rglob("*") if path.suffix in (".py", ".html")]
    formatting = {
        str(path.relative_to(source)) for path in paths if re.search(r"(?<!T)%H:|\| timestamp", path.read_text())
    }
    assert formatting == {"wording/durations.py", "extras/ui/rendering.py", "extras/ui/templates/macros.html"}


def test_sentence_gets_code_and_local_times_but_no_other_markup():
    html = marked_up(f"<b> Run `a <i>` at {format_time(datetime(2027, 1, 2, 3, 4, 5, tzinfo=UTC))}. A lone ` stays.")
    assert html.startswith("&lt;b&gt; Run <code>a &lt;i&gt;</code>")
    assert '<time datetime="2027-01-02T03:04:05Z" data-show="local">' in html
    assert html.endswith("A lone ` stays.")
