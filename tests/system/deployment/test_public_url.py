"""Behind a real nginx, nothing that Relay returns leaves the path prefix of `RELAY_PUBLIC_URL`."""

import json
import re
from html.parser import HTMLParser
from types import SimpleNamespace
from urllib.parse import urldefrag, urljoin

import httpx
import pytest
from playwright.async_api import expect

from relay_client import Relay
from tests.support.browser import TIMEOUT_MS, find_browser, monitored, running_browser
from tests.support.installation import NO_CA_CONTEXT, api, free_port
from tests.support.servers.nginx import proxy
from tests.support.servers.receiver import Receiver
from tests.system.conftest import shared_installation
from tests.system.deployment.browsing import submit

PREFIX = "/team/webhooks"
PROXIES = {
    "strips the prefix and replaces Host": "proxy_pass {gateway}/;",
    "keeps both": "proxy_pass {gateway}; proxy_set_header Host $http_host;",
}
FOLLOWED = {"href", "src", "hx-get", "data-stream", "data-url"}


@pytest.fixture(scope="module")
def relay(request):
    """An organization with a customer, one of whose two deliveries has failed."""
    port = free_port()
    origin = f"http://127.0.0.1:{port}"
    settings = {"RELAY_PUBLIC_URL": f"{origin}{PREFIX}/", "RELAY_PUBLIC_METRICS": "true"}
    for installation in shared_installation(request, settings):
        gateway, _ = installation.gateway(), installation.dispatcher()
        with Receiver() as receiver, api(gateway) as client:

            def create(path, **body):
                return client.post(path, json=body).raise_for_status().json()

            create("/v1/tenants", id="acct_acme", name="Acme", kind="organization", portal={"color": "#123456"})
            key = create("/v1/keys", name="admin", scopes=["admin"], tenant="acct_acme")["secret"]
            client.headers["authorization"] = f"Bearer {key}"
            client.put("/v1/event-types/invoice.paid", json={"description": "Paid."}).raise_for_status()
            create("/v1/tenants", name="Bakery", uid="cus_42")
            client.headers["relay-tenant"] = "cus_42"
            for name, path in (("shop", "/ok"), ("erp", "/status/400")):
                create("/v1/endpoints", name=name, url=receiver.url(path), retry={"max_attempts": 1})
            receipt = create("/v1/events", type="invoice.paid")["receipt_id"]
            installation.environment |= {"RELAY_URL": gateway.url, "RELAY_API_KEY": key}
            installation.run("events", "show", receipt, "--watch", "--tenant", "cus_42")
            yield SimpleNamespace(
                installation=installation, gateway=gateway.url, port=port, origin=origin, url=origin + PREFIX, key=key
            )


@pytest.fixture(params=PROXIES)
async def browser(request, relay, tmp_path):
    """A client behind a proxy, which fails if a redirect leaves the prefix."""

    def check_redirect(response):
        for name in ("location", "hx-redirect"):
            assert urljoin(str(response.url), response.headers.get(name, "")).startswith(f"{relay.url}/")

    options = {"follow_redirects": True, "trust_env": False, "verify": NO_CA_CONTEXT, "timeout": 60}
    async with proxy(tmp_path, relay.port, PREFIX, PROXIES[request.param].format(gateway=relay.gateway)):
        with httpx.Client(base_url=relay.url, event_hooks={"response": [check_redirect]}, **options) as client:
            yield client


class Links(HTMLParser):
    """The attributes that hold a URL. Any path counts, so that a new kind of attribute is noticed."""

    def __init__(self, markup):
        super().__init__()
        self.found = []
        self.feed(markup)

    def handle_starttag(self, _tag, attrs):
        is_posted = "data-impact-of" in dict(attrs)  # A live preview posts its form to its `data-url`.
        for name, value in attrs:
            # A form field's value goes back to the server, which adds the prefix if it redirects there.
            if name in FOLLOWED or (name != "value" and (value or "").startswith("/")):
                self.found.append((name, value, name in FOLLOWED and not is_posted))


def read_markup(response):
    """Return a page, or the events of a stream up to the first that has markup."""
    media_type = response.headers["content-type"]
    if media_type.startswith("text/event-stream"):
        return next(chunk for chunk in response.iter_text() if "<" in chunk)
    return response.read().decode() if media_type.startswith("text/html") else ""


def crawl(browser, start):
    """Follow every link, and return the visited paths. Of those that differ only in IDs or queries, visit one."""
    base, queue, visited = str(browser.base_url), [start], set()
    while queue:
        url = queue.pop()
        shape = re.sub(r"\w*[0-9a-f-]{16,}|[?#].*", "", url.removeprefix(base))
        if (shape, "tenant=" in url) in visited:
            continue
        visited.add((shape, "tenant=" in url))
        with browser.stream("GET", url) as response:
            assert response.status_code in (200, 403), url
            for name, value, is_followed in Links(read_markup(response)).found:
                target = urljoin(str(response.url), value)
                assert target.startswith(base), f"{name}={value} in {url}"
                if is_followed:
                    queue.append(target)
    return {shape for shape, _ in visited}


@pytest.mark.slow
def test_console_stays_under_the_prefix(relay, browser):
    assert "console/static//ui.css" in crawl(browser, "console")
    form = browser.get("/", headers={"accept": "text/html"})
    customers = submit(browser, form, "sign-in", key=relay.key, next="/console/customers")
    assert customers.url.path == f"{PREFIX}/console/customers"
    assert {cookie.path for cookie in browser.cookies.jar} == {f"{PREFIX}/console"}
    assert crawl(browser, "console/") >= {"console/receipts/", "console/endpoints/", "console/overview/live"}
    assert submit(browser, customers, "portal").url.path == f"{PREFIX}/portal/acct_acme"
    submit(browser, customers, "sign-out")
    assert "hx-redirect" in browser.get("console/", headers={"hx-request": "true"}).headers


@pytest.mark.slow
async def test_form_outlives_its_session_under_the_prefix(relay, tmp_path):
    async with (
        proxy(tmp_path, relay.port, PREFIX, PROXIES["keeps both"].format(gateway=relay.gateway)),
        running_browser(find_browser(tmp_path), tmp_path) as chromium,
        monitored(chromium, relay.origin) as monitor,
    ):
        page = await monitor.context.new_page()
        await page.goto(f"{relay.url}/console/")
        await page.get_by_label("API key").fill(relay.key)
        await page.get_by_role("button", name="Sign in").click()
        await page.locator(".live-part[data-state=live]").wait_for()
        await page.goto(f"{relay.url}/console/endpoints/new")
        await page.fill("#url", "https://example.com/typed")
        await monitor.context.clear_cookies()
        await page.get_by_role("button", name="Create endpoint").click()
        await expect(page.locator("#failure a")).to_have_attribute(
            "href", f"{PREFIX}/console/sign-in", timeout=TIMEOUT_MS
        )
        assert await page.input_value("#url") == "https://example.com/typed"


def test_portal_stays_under_the_prefix(relay, browser):
    authorization = {"authorization": f"Bearer {relay.key}"}
    for path in ("api/v1/auth/app-portal-access/cus_42", "v1/tenants/cus_42/portal-sessions"):
        session = browser.post(path, json={}, headers=authorization).json()
        assert urldefrag(session["url"]).url == f"{relay.url}/portal/acct_acme"
    assert "portal/acct_acme/theme.css" in crawl(browser, session["url"])
    browser.headers["authorization"] = f"Bearer {session['token']}"
    assert crawl(browser, session["url"]) >= {"portal/acct_acme/endpoints/", "portal/acct_acme/deliveries/"}


def test_api_and_its_docs_stay_under_the_prefix(relay, browser):
    assert "openapi.json" in crawl(browser, "docs")
    assert f"{relay.url}/v1/events" in browser.get("docs").text
    assert int(browser.head("docs").headers["content-length"]) == len(browser.get("docs").content)
    assert browser.get("openapi.json").json()["servers"] == [{"url": relay.url}]
    problems = [browser.post("v1/events", json={}).json(), browser.get("v1/keys").json()]
    browser.headers["authorization"] = f"Bearer {relay.key}"
    problems.append(browser.post("v1/events/batch", json=[{}]).json()["data"][0]["error"])
    assert {urldefrag(each["type"]).url for each in problems} == {f"{PREFIX}/docs"}
    created = browser.post("v1/keys", json={"name": "reader", "scopes": ["read"]})
    assert browser.delete(relay.origin + created.headers["location"]).status_code == 204


@pytest.mark.parametrize("media_type", ["text/html", "application/problem+json"])
def test_payload_that_looks_like_a_link_is_unchanged(relay, browser, media_type):
    payload = b'<a href="/console/">' if media_type == "text/html" else b'{"type":"/docs#invalid"}'
    browser.headers.update({"authorization": f"Bearer {relay.key}", "relay-event-type": "page.saved"})
    receipt = browser.post("v1/events", content=payload, headers={"content-type": media_type}).json()["receipt_id"]
    assert browser.get(f"v1/receipts/{receipt}/payload").content == payload


@pytest.mark.usefixtures("browser")
def test_cli_and_python_client_take_a_prefixed_url(relay):
    with Relay(relay.url, relay.key) as client:
        sent = client.send("invoice.paid", {}, tenant="cus_42")
    relay.installation.environment["RELAY_URL"] = f"{relay.url}/"
    shown = relay.installation.run("events", "show", sent.receipt_id, "--tenant", "cus_42")
    assert json.loads(shown.stdout)["receipt_id"] == sent.receipt_id
    overview = relay.installation.run("top", "--once", "--every", "0.2", "--metrics", relay.url)
    assert overview.returncode == 0, overview.stderr
