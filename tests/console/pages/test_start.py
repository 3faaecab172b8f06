"""Test the first run without JavaScript: who sees it, and that each step is derived from what exists."""

import hmac
import re
from urllib.parse import urlsplit

import pytest

from relay.domain.delivery.lifecycle import DeliveryTransition
from relay.domain.delivery.outcome import OutcomeClass
from relay.domain.vendors.providers import PROVIDERS
from tests.api.harness import JSON
from tests.support.asgi import call
from tests.support.credentials import bearer
from tests.support.failing import exhaust
from tests.support.organizations import create_organization

HOME, SEND, RECEIVE = "/console/", "/console/start?goal=send", "/console/start?goal=receive"
URL = "https://example.com/hook"


async def steps(browser, path=HOME):
    """Return the steps that the page offers, or None if it is not the first run."""
    page = await browser.get(path)
    return re.findall(r'name="step" value="(\w+)"', page.markup) if 'id="start"' in page.markup else None


async def count(harness, table):
    return len(await harness.relay.sql(f"select from {table} where removed_at is null and name <> 'anonymous'"))


async def post_from_github(harness, browser, secret):
    (url,) = (await browser.get(RECEIVE)).texts('id="ingest-url"')
    body = b'{"action": "opened"}'
    signature = "sha256=" + hmac.digest(secret, body, "sha256").hex()
    headers = [JSON, ("x-github-event", "issues"), ("x-hub-signature-256", signature)]
    return (await call(harness.app, "POST", urlsplit(url).path, headers=headers, body=body)).status


async def save_secret(browser, secret):
    return await browser.post(RECEIVE, {"step": "secret", "secret": secret, "seen": (await browser.get(RECEIVE)).seen})


@pytest.fixture
async def admin(harness, browser):
    """A browser that is signed in to the empty default tenant."""
    key = (await harness.relay.credentials.key("admin")).secret
    harness.relay.default_headers[:] = [bearer(key)]
    await browser.sign_in(key)
    return browser


async def test_sending_resumes_after_a_reload_and_ends_with_a_delivery(harness, browser):
    assert (await steps(browser), await steps(browser, SEND)) == ([], ["endpoint"])
    assert (await browser.post(SEND, {"step": "endpoint", "url": "nonsense"})).status == 422
    (secret,) = (await browser.post(SEND, {"step": "endpoint", "url": URL})).texts('id="signing-secret"')
    assert (await browser.post(SEND, {"step": "endpoint", "url": URL})).status == 303
    assert (await count(harness, "endpoints"), await steps(browser)) == (1, ["test"])
    page = await browser.get(HOME)
    assert (secret in page.markup, page.values("data-result")) == (False, ["waiting"])

    await browser.post(SEND, {"step": "test"})
    assert (await browser.get(SEND)).values("data-result") == ["wait"]
    await exhaust(harness.relay)
    assert (await browser.get(SEND)).values("data-result") == ["bad"]
    await browser.post(SEND, {"step": "test"})
    await harness.relay.sql("update endpoint_state set breaker = 'closed'")
    await harness.relay.attempt(DeliveryTransition.ACK, OutcomeClass.SUCCESS)
    assert (await browser.get(SEND)).values("data-result") == ["good"]
    assert await steps(browser) is None


async def test_receiving_starts_with_a_key_that_signs_the_browser_in(harness, browser):
    assert await steps(browser, RECEIVE) == ["key"]
    (key,) = (await browser.post(RECEIVE, {"step": "key"})).texts('id="api-key"')
    assert (await browser.post(RECEIVE, {"step": "source", "provider": "stripe"})).status == 303
    assert await steps(browser) == ["undo", "secret"]
    assert (await harness.browser().get(HOME)).status == 303
    assert (await harness.browser().sign_in(key)).status == 303

    assert (await save_secret(browser, "not stripe's")).status == 422
    await browser.post(RECEIVE, {"step": "undo"})
    assert await steps(browser, RECEIVE) == ["source"]
    await browser.post(RECEIVE, {"step": "source", "provider": "stripe"})
    await save_secret(browser, "whsec_example")
    await browser.post(RECEIVE, {"step": "undo"})
    assert await steps(browser) == ["secret", "forward"]


async def test_corrected_secret_recovers_the_request_that_came_first(harness, admin):
    await admin.post(RECEIVE, {"step": "source", "provider": "github"})
    assert await post_from_github(harness, admin, b"right") == 503
    await save_secret(admin, "wrong")
    assert (await admin.post(RECEIVE, {"step": "forward", "url": "nonsense"})).status == 422
    assert (await admin.post(RECEIVE, {"step": "forward", "url": URL})).values("data-result") == ["rejected"]
    await save_secret(admin, "right")
    assert (await admin.get(RECEIVE)).values("data-result") == ["wait"]
    assert len(await harness.relay.sql("select from deliveries")) == 1


async def test_event_that_precedes_the_endpoint_is_resent_to_it(harness, admin):
    await admin.post(RECEIVE, {"step": "source", "provider": "github"})
    await save_secret(admin, "right")
    assert await post_from_github(harness, admin, b"right") == 200
    await admin.post(RECEIVE, {"step": "forward", "url": URL})
    (endpoint,) = (await harness.relay.get("/v1/endpoints")).json()["data"]
    (replay,) = (await harness.relay.get(f"/v1/endpoints/{endpoint['id']}/replays")).json()["data"]
    (event,) = (await harness.relay.get("/v1/receipts")).json()["data"]
    assert (replay["mode"], replay["since"] <= event["received_at"] <= replay["until"]) == ("missing", True)
    assert (endpoint["event_types"], endpoint["signature"]) == (["github.*"], "github")


async def test_first_run_can_be_skipped_and_is_not_for_readers(harness, admin):
    assert (await steps(admin), await steps(admin, f"{HOME}?range=1h")) == ([], None)
    await admin.sign_in((await harness.relay.credentials.key("read")).secret)
    assert await steps(admin) is None


@pytest.mark.parametrize("use", ["event", "endpoints", "source", "expired events"])
async def test_tenant_in_use_gets_the_overview(harness, admin, use):
    if use == "event":
        await harness.relay.post_event()
    elif use == "source":
        await harness.relay.send("POST", "/v1/sources", {"name": "billing", "auth": ["bearer"]})
    else:
        has_responded = "update endpoint_state set answered_at = now()"
        await harness.relay.create()
        await (harness.relay.create() if use == "endpoints" else harness.relay.sql(has_responded))
    assert await steps(admin) is None


async def test_organization_with_customers_its_customers_and_its_operator_get_the_overview(harness, browser):
    organization = await create_organization(harness.relay, "acct_acme")
    await browser.sign_in(organization.secret)
    assert (await steps(browser), await steps(browser, f"{HOME}?tenant=ada")) == (None, None)
    await browser.get("/console/customers")
    await browser.post(SEND, {"step": "endpoint", "url": URL})
    assert await count(harness, "endpoints") == 0
    await browser.sign_in((await harness.relay.credentials.key("operator")).secret)
    assert await steps(browser) is None


async def test_every_vendor_can_be_chosen(admin):
    for name in PROVIDERS.keys() - {"hmac"}:
        assert (await admin.post(RECEIVE, {"step": "source", "provider": name})).status == 303, name
        page = await admin.get(RECEIVE)
        assert page.texts('id="ingest-url"'), name
        assert 'value="undo"' in page.markup, name
        await admin.post(RECEIVE, {"step": "undo"})
