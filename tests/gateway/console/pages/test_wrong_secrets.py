"""The overview and `relay doctor` name a source whose kept rejections probably met a wrong secret."""

import re

import pytest

from relay.admin.doctor.findings import Level
from relay.admin.doctor.sources import diagnose_sources
from relay.store.sources.wrong_secrets import find_wrong_secrets
from tests.services.sources.test_rejections import fix, mistyped, retry, send, shown_once
from tests.services.sources.test_source_changes import create_source
from tests.support.asgi import call
from tests.support.credentials import bearer
from tests.support.organizations import create_organization
from tests.support.vendor_requests import source_fields


@pytest.fixture
async def relay(harness, browser):
    key = (await harness.relay.credentials.key("admin")).secret
    harness.relay.default_headers[:] = [bearer(key)]
    await browser.sign_in(key)
    return harness.relay


async def warned(relay, browser):
    """Return the sources that the overview links to, after checking that the doctor names the same ones."""
    linked = re.findall(
        r'data-alert="secret">.*?/sources/(src_\w+)', (await browser.get("/console/")).markup, re.DOTALL
    )
    findings = await diagnose_sources(relay.database)
    assert [(each.level, re.search(r"src_\w+", each.text)[0]) for each in findings] == [
        (Level.WARNING, each) for each in linked
    ]
    return linked


async def forge(relay, source, headers=(("x-hub-signature-256", "sha256=" + "0" * 64),)):
    path = source["ingest_url"][source["ingest_url"].index("/in/") :]
    assert (await call(relay.app, "POST", path, headers=headers, body=b"{}")).status == 401


async def test_the_warning_lasts_until_the_secret_is_fixed_and_the_rejections_are_retried(relay, browser):
    source = await mistyped(relay)
    await send(relay, source)
    await forge(relay, source)
    assert await retry(relay, source) == {"rejected": 2}
    assert await warned(relay, browser) == [source["id"]]
    await fix(relay, source)
    assert await send(relay, source, b"[2]") == 200
    await shown_once(relay, source, "last_event")
    assert await warned(relay, browser) == [source["id"]]
    assert (await retry(relay, source))["rejected"] == 1
    assert await warned(relay, browser) == []


async def test_a_stray_request_warns_only_until_the_next_event(relay, browser):
    source = await create_source(relay, **source_fields("github"))
    assert await warned(relay, browser) == []
    await forge(relay, source, headers=())
    assert await warned(relay, browser) == [source["id"]]
    await forge(relay, source)
    await send(relay, source)
    await shown_once(relay, source, "last_event")
    await forge(relay, source, headers=())
    assert await warned(relay, browser) == []
    await forge(relay, source)
    assert await warned(relay, browser) == [source["id"]]
    await relay.sql("update rejections set received_at = received_at - interval '8 days', repeated_at = null")
    assert await warned(relay, browser) == []


async def test_a_customers_source_is_shown_only_to_its_organization(relay, browser):
    organization = await create_organization(relay, uids=("ada",))
    customer = organization.customers["ada"]
    await browser.sign_in(organization.secret)
    organization.act_in(customer)
    source = await create_source(relay, provider="github")
    assert await send(relay, source) == 503
    assert await warned(relay, browser) == [source["id"]]
    assert f"{source['id']}?tenant={customer}" in (await browser.get("/console/")).markup
    assert await find_wrong_secrets(relay.database, "acct_default", 5) == []
