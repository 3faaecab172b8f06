"""Pages show every time in the reader's zone, and no generated name or API field. A portal never says "Relay".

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
from tests.support.questions import answer_to

__all__ = ["harness", "resources", "sandboxes"]

URL = "https://shop.example.com/hooks"
OFFENDERS = {
    "time": re.compile(r"\d\d:\d\d(:\d\d)?(\.\d+)?( UTC|Z|\+00:00)"),
    "generated name": re.compile(r'(?<!"consumer": ")shop\.example\.com-[0-9a-f]{6}'),  # Or a test event's payload.
    "field": re.compile(rf"\b({'|'.join(re.escape(name) for name in LABELS if '_' in name)})\b|`\w+`"),
}
PRODUCT = re.compile(r"\bRelay\b(?!-)")
OTHER_KIND = '{"data": {"kind": "other"}}'
VISITS_PER_KIND = 12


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


def offenders(page, kinds):
    texts = Prose(page.markup).texts
    return {(kind, " ".join(text.split())) for text in texts for kind, found in kinds.items() if found.search(text)}


async def crawl(open_page, *starts, posted, kinds=OFFENDERS):
    """Return the first page that shows each offender, and the kinds of pages visited. `posted` has forms' results."""
    assert {name: page.status for name, page in posted.items() if page.status not in (200, 303)} == {}
    starts += tuple(page.location for page in posted.values() if page.status == 303)
    found = {offender: name for name, page in posted.items() for offender in offenders(page, kinds)}
    queue, seen, visits = deque(starts), set(starts), Counter()
    root = "/" + starts[0].split("/")[1]
    while queue:
        url = queue.popleft()
        parts = urlsplit(url)
        kind = re.sub(r"\w*[0-9a-f]{12}[\w-]*|[0-9a-f-]{36}", "ID", parts.path), *sorted(parse_qs(parts.query))
        visits[kind] += 1
        if visits[kind] > (1 if parts.query else VISITS_PER_KIND):
            continue
        page = await open_page(url)
        assert page.status < 500, url
        if "text/html" not in page.reply.headers.get("content-type", ""):
            continue
        found = dict.fromkeys(offenders(page, kinds), url) | found
        links = [link.partition("#")[0] for link in page.values("href") if link.startswith(root)]
        queue += [link for link in dict.fromkeys(links) if link not in seen and "/static/" not in link]
        seen.update(links)
    return found, {kind[0] for kind in visits}


async def add_troubles(api):
    """Give the current tenant unnamed endpoints with every kind of outcome. Return one that has a waiting event."""
    exhausted = {"status_code": 500, "dead_reason": DeadReason.EXHAUSTED}
    removed = await api.create(url=URL, event_types=["order.removed"])
    await api.post_event("order.removed")
    await api.attempt(DeliveryTransition.ACK, OutcomeClass.SUCCESS)
    await api.post_event("order.removed")
    await api.attempt(DeliveryTransition.DEAD_LETTER, OutcomeClass.PERMANENT, **exhausted)
    await api.send("DELETE", f"/v1/endpoints/{removed['id']}")
    failed = await api.create(url=URL, event_types=["order.failed"])
    await api.post_event("order.failed")
    await api.attempt(DeliveryTransition.DEAD_LETTER, OutcomeClass.PERMANENT, **exhausted)
    retried = await api.create(url=URL, event_types=["order.retried"])
    await api.post_event("order.retried", relay_channels="v1")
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
    return retried


async def test_console(harness):
    api, browser = harness.relay, harness.browser()
    key = await api.credentials.key("admin")
    api.default_headers[:] = [bearer(key.secret)]
    endpoint_url = f"/console/endpoints/{(await add_troubles(api))['id']}"
    tomorrow = (datetime.now(UTC) + timedelta(days=1)).isoformat()
    expiring = await api.send("POST", "/v1/keys", {"name": "old", "scopes": ["read"], "expires_at": tomorrow})
    await call(api.app, "GET", "/v1/endpoints", headers=[bearer(expiring.json()["secret"])])
    await api.activity.finish(60)
    source = await api.send("POST", "/v1/sources", {"name": "billing", "provider": "stripe", "secret": "whsec_a"})
    await api.create(url=URL, source="billing", ordering="key", latest_only=True, channels=["eu"])
    await api.create(url=URL, event_types=["stripe.*"])
    await browser.sign_in(key.secret)
    source_url = f"/console/settings/sources/{source.json()['id']}"

    async def submit(path, field, action=None, **values):
        return await browser.post(action or path, (await browser.get(path)).form(field) | values)

    posted = {
        "duplicate": await submit("/console/endpoints/new", "url", url=URL),
        "question": await submit(f"{endpoint_url}/edit", "url", filter=OTHER_KIND),
        "preview": await submit(f"{endpoint_url}/edit", "url", f"{endpoint_url}/preview", channels="v2"),
        "secret": await submit(f"{endpoint_url}/rotate", "seen"),
        "test": await browser.post(f"{endpoint_url}/test"),
        "recipient": await browser.post("/console/settings/notices", {"target": f"{URL}/notices"}),
        "source's test": await submit(f"{source_url}/test", "payload"),
        "source's change": await submit(source_url, "type_prefix", f"{source_url}/options", type_prefix="pay"),
    }
    found, visited = await crawl(browser.get, "/console/", "/console/?range=7d", f"{source_url}/pause", posted=posted)

    assert {"/console/receipts/ID", "/console/endpoints/ID/edit", "/console/recoveries/ID"} <= visited
    assert all(posted[name].texts("data-warning") for name in ("duplicate", "source's change"))
    assert all("whsec_" in posted[name].markup for name in ("secret", "recipient"))
    assert answer_to(posted["question"])
    assert posted["source's test"].values("data-sent")
    assert found == {}
    (problem, *_) = (await api.get("/v1/signals")).json()["problems"]
    assert problem["name"] in problem["title"]


async def test_portal(harness):
    organization = await create_organization(harness.relay, uids=("ada",))
    ada = Customer(create_portal(harness.relay.api.state.deps), (await new_session(organization))["token"], {})
    organization.act_in("ada")
    endpoint_url = f"{BASE}/endpoints/{(await add_troubles(harness.relay))['id']}"
    edit = (await ada.open("GET", f"{endpoint_url}/edit")).form("url")

    posted = {
        "question": await ada.open("POST", f"{endpoint_url}/edit", **edit | {"filter": OTHER_KIND}),
        "channels": await ada.open("POST", f"{endpoint_url}/edit", **edit | {"channels": "v2"}),
        "new": await ada.open("POST", f"{BASE}/endpoints/new", url=URL, channels="v2"),
        "test": await ada.open("POST", f"{endpoint_url}/test"),
    }
    answer = {"filter": OTHER_KIND, **answer_to(posted["question"], "send")}
    posted["saved"] = await ada.open("POST", f"{endpoint_url}/edit", **edit | answer)
    kinds = OFFENDERS | {"product": PRODUCT}
    found, visited = await crawl(lambda url: ada.open("GET", url), f"{BASE}/", posted=posted, kinds=kinds)

    assert {"excluded", "unreached"} <= {*posted["channels"].values("data-stake")}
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
