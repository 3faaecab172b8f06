"""A customer's Slack and Discord channels, on a real Relay with fakes of the platforms."""

import re
from dataclasses import replace
from functools import partial
from urllib.parse import urlsplit
from uuid import UUID

import pytest
from playwright.async_api import expect

from relay.domain.auth.portal import PER_MINUTE, PortalQuota
from relay.wording.causes import CHAT_GONE
from tests.support.browser import PHONE, assert_fits_viewport, monitored, running_browser
from tests.support.chats import chat_messages, configure_chat
from tests.support.installation import Installation, eventually, free_port
from tests.support.portal import Portal, open_page
from tests.support.servers.receiver import Receiver
from tests.support.showcase import WAIT_SECONDS, start_services
from tests.system.conftest import LONG_TIMEOUTS, managed

TOKEN = "s3cretToken"
STARTS = PER_MINUTE[PortalQuota.CHAT_STARTS]
# The webhook's URL, the fake's path for it, and the platform's error after it is deleted.
CHATS = {
    "slack": ("https://hooks.slack.com/services/T1/B2{}/" + TOKEN, "/slack/B2{}", "no_service"),
    "discord": ("https://discord.com/api/webhooks/47{}/" + TOKEN, "/discord/47{}", "unknown_webhook"),
}


@pytest.fixture(scope="module")
def platforms():
    with Receiver() as running:
        yield running


@pytest.fixture(scope="module")
def relay(platforms, shared_dsn, tmp_path_factory, request):
    urls = {"RELAY_SLACK_URL": platforms.url(""), "RELAY_DISCORD_URL": platforms.url("/api")}
    settings = LONG_TIMEOUTS | urls | {"RELAY_POLL_SECS": "0.1"}
    for installation in managed(Installation(tmp_path_factory.mktemp("chats"), shared_dsn, settings), request):
        yield start_services(installation, free_port())


@pytest.fixture
def portal(relay):
    return Portal.create(relay, transports=list(CHATS))


@pytest.fixture
def session(portal):
    """An API client that has a portal session's token."""
    return replace(portal.customer, admin=portal.api.call("POST", "/v1/tenants/ada/portal-sessions", {})["token"])


async def until(condition, description):
    async def check():
        return condition()

    await eventually(check, WAIT_SECONDS, description)


@pytest.mark.parametrize(("chat", "screen"), [("slack", {}), ("discord", PHONE)], ids=CHATS)
async def test_customer_adds_a_chat_and_replaces_its_deleted_webhook(
    portal, platforms, browser_program, tmp_path, chat, screen
):
    url, channel, deleted = CHATS[chat]
    async with (
        running_browser(browser_program, tmp_path) as browser,
        monitored(browser, portal.api.gateway.url, **screen) as monitor,
    ):
        page = await monitor.context.new_page()

        async def check(name):
            assert TOKEN not in await page.content()
            assert not re.search(r"(?i)\bsign(ed|ing|ature)|server|rotate", await page.locator("main").inner_text())
            await assert_fits_viewport(page)
            await page.screenshot(path=tmp_path / f"{chat}-{name}.png", full_page=True)

        async def add(number):
            await expect(page.locator("#chats")).to_be_visible()
            await page.screenshot(path=tmp_path / f"{chat}-form.png", full_page=True)
            await page.get_by_label("Endpoint URL").fill(url.format(number))
            await page.get_by_role("button", name="Add endpoint").click()
            await expect(page.get_by_role("button", name="Send test event")).to_be_visible()
            await check("added")

        await open_page(page, portal.link())
        await page.get_by_role("link", name="Add endpoint").click()
        await add(1)
        await page.get_by_role("button", name="Send test event").click()
        await expect(page.locator("#summary .state.good")).to_be_visible()
        await check("tested")
        portal.customer.send("invoice.paid")
        await until(lambda: len(chat_messages(platforms, channel.format(1))) == 2, "the event is in the channel")

        configure_chat(platforms, f"{channel.format(1)}?error={deleted}")
        failed = portal.customer.send("invoice.sent")
        await until(lambda: portal.customer.call("GET", "/v1/endpoints")["data"][0]["state"] == "disabled", "disabled")
        skipped = portal.customer.send("refund.created")
        (delivery,) = portal.customer.call("GET", f"/v1/receipts/{failed}")["deliveries"]
        for name, path in (
            ("endpoint", f"/endpoints/{delivery['endpoint_id']}"),
            ("delivery", f"/deliveries/{delivery['id']}"),
            ("event", f"/events/{failed}"),
            ("skipped", f"/events/{skipped}"),
        ):
            await open_page(page, portal.base + path)
            await expect(page.locator(f"[data-cause={CHAT_GONE}]")).to_be_visible()
            await expect(page.locator("[data-remedy]")).to_have_attribute("data-remedy", "add")
            await check(name)

        await page.locator("[data-remedy=add] a").click()
        await add(2)
        await open_page(page, f"{portal.base}/events/{failed}")
        await page.locator("[data-remedy=replay] a").click()
        await page.get_by_role("button", name="Resend past events").click()
        await until(lambda: len(chat_messages(platforms, channel.format(2))) >= 2, "the missed events are resent")

        portal.customer.call("DELETE", f"/v1/endpoints/{delivery['endpoint_id']}")
        await open_page(page, f"{portal.base}/deliveries/{delivery['id']}")
        await expect(page.locator(f"[data-cause={CHAT_GONE}]")).to_be_visible()


def test_svix_update_without_a_rate_keeps_a_chats_pace(session):
    created = session.call("POST", "/v1/endpoints", {"url": "discord://300", "secret": TOKEN})
    (listed,) = session.call("GET", "/api/v1/app/ada/endpoint")["data"]
    session.call("PUT", f"/api/v1/app/ada/endpoint/{listed['id']}", {"url": listed["url"], "description": "Sales"})
    changed = session.call("GET", f"/v1/endpoints/{created['id']}")
    assert (changed["description"], changed["rate_per_second"], changed["burst"]) == ("Sales", 2, 3)


async def test_nothing_that_a_customer_does_passes_a_live_chats_rate_limit(portal, session, platforms):
    new = {"url": "discord://100", "secret": TOKEN, "rate_per_second": 0.001}
    endpoint = session.call("POST", "/v1/endpoints", new)
    path = f"/v1/endpoints/{endpoint['id']}"
    for _ in range(endpoint["burst"]):
        receipt = portal.customer.send("invoice.paid")
        await session.until(receipt, lambda each: each[endpoint["name"]]["state"] == "delivered", "it is delivered")
    (delivery,) = session.call("GET", f"/v1/receipts/{receipt}")["deliveries"]
    since = {"since": "2020-01-01"}
    for method, target, body in (
        ("POST", f"{path}/test", None),
        ("POST", f"/v1/deliveries/{delivery['id']}/redrive", None),
        ("POST", f"{path}/replays", since | {"mode": "all"}),
        ("POST", f"{path}/pause", None),
        ("POST", f"{path}/resume", None),
        ("POST", f"{path}/disable", None),
        ("POST", f"{path}/resume", None),
        ("POST", "/v1/recoveries", since),
        ("PATCH", path, {"burst": 1}),
        ("PATCH", path, {"burst": endpoint["burst"]}),
    ):
        session.call(method, target, body)
    # The dispatcher has had its chance once a later event has reached another endpoint.
    later = portal.customer.call("POST", "/v1/endpoints", {"url": platforms.url()})
    receipt = portal.customer.send("invoice.paid")
    await session.until(receipt, lambda each: each[later["name"]]["state"] == "delivered", "it is delivered")
    assert session.call("GET", f"{path}/health")["bucket"]["tokens"] < 1
    assert len(platforms.received("/api/v10/webhooks/100/***")) == endpoint["burst"]


@pytest.mark.parametrize(("webhook", "revive"), [(200, "resume"), (201, "recover"), (202, "add again")])
async def test_dead_webhook_gets_one_request_per_start_and_starts_are_limited(
    portal, session, platforms, webhook, revive
):
    configure_chat(platforms, f"/discord/{webhook}?error=unknown_webhook")
    new = {"url": f"discord://{webhook}", "secret": TOKEN}
    path = f"/v1/endpoints/{session.call('POST', '/v1/endpoints', new)['id']}"

    def requests():
        return len(platforms.received(f"/api/v10/webhooks/{webhook}/***"))

    def is_disabled_after(count):
        return requests() >= count and session.call("GET", path)["state"] == "disabled"

    with session.api() as client:
        for starts in range(1, 2 * STARTS + 1):  # A new minute may begin meanwhile.
            if revive == "recover":  # A recovery needs a real event to resend.
                portal.customer.send("invoice.paid")
            for _ in range(3):
                client.post(f"{path}/test")
            await until(partial(is_disabled_after, starts), "it is disabled")
            for delivery in session.call("GET", f"{path}/deliveries")["data"]:
                client.post(f"/v1/deliveries/{delivery['id']}/redrive")
            assert requests() == starts
            if revive == "resume":
                reply = client.post(f"{path}/resume")
            elif revive == "recover":
                reply = client.post("/v1/recoveries", json={"since": "2020-01-01", "endpoint": path.rpartition("/")[2]})
            else:
                session.call("DELETE", path)
                reply = client.post("/v1/endpoints", json=new)
                path = f"/v1/endpoints/{reply.json().get('id')}"
            if not reply.is_success:
                break
    assert reply.json()["code"] == "rate_limited"


def test_session_never_sees_the_token_of_a_slack_workflow(portal, session):
    url = "https://hooks.slack.com/triggers/T0123/123456/sesame"
    created = session.call("POST", "/v1/endpoints", {"url": url})
    path = f"/v1/endpoints/{created['id']}"
    shown = session.call("GET", path)
    for endpoint in (shown, *session.call("GET", "/v1/endpoints")["data"]):
        assert not [name for name, value in endpoint.items() if "sesame" in str(value)]
    session.call("PATCH", path, {"url": shown["url"], "description": "Deploys"})
    assert portal.customer.call("GET", path)["url"] == url


@pytest.mark.parametrize(
    ("url", "path", "public_url"),
    [
        ("slack://T1/B9", "/services/T1/B9/***", "https://hooks.slack.com/services/T1/B9/***"),
        ("discord://900", "/api/v10/webhooks/900/***?wait=true", "https://discord.com/api/v10/webhooks/900/***"),
    ],
)
async def test_stored_attempt_does_not_show_a_customer_the_operators_base_url(
    relay, portal, session, platforms, url, path, public_url
):
    endpoint = session.call("POST", "/v1/endpoints", {"url": url, "secret": TOKEN})
    receipt = portal.customer.send("invoice.paid")
    await session.until(receipt, lambda each: each[endpoint["name"]]["state"] == "delivered", "it is delivered")
    (delivery,) = session.call("GET", f"/v1/receipts/{receipt}")["deliveries"]
    host = urlsplit(platforms.url("")).hostname
    await relay.installation.fetch(
        "update deliveries set success_url = $2, last_error = $3 where id = $1",
        UUID(delivery["id"]),
        platforms.url("") + path,
        f"connect_failed: {host} refused the connection",
    )
    (svix_endpoint,) = session.call("GET", "/api/v1/app/ada/endpoint")["data"]
    key = portal.customer.call("POST", "/v1/keys", {"name": "own", "scopes": ["admin"]})["secret"]

    native_paths = [f"/v1/deliveries/{delivery['id']}", "/v1/attempts/export"]
    svix_path = f"/api/v1/app/ada/attempt/endpoint/{svix_endpoint['id']}"
    for caller, pages in ((session, [*native_paths, svix_path]), (replace(session, admin=key), native_paths)):
        with caller.api() as client:
            for page in pages:
                text = client.get(page).text
                assert (public_url in text, host in text) == (True, False), (page, text)
