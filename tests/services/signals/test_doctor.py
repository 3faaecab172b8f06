"""`relay doctor` finds failing endpoints through the API, with each kind of key."""

import asyncio
import re
from datetime import timedelta

import httpx
import pytest

from relay.domain.auth.tenants import TenantKind
from relay.operations.doctor import deliveries, documents
from relay.operations.doctor.in_process import InProcessDocuments
from relay.settings import read
from relay.web.version import VERSION_HEADERS
from tests.gateway.api.harness import URL
from tests.services.signals.doctor import doctor, levels, local_doctor
from tests.services.sources.management import authenticate, create_source
from tests.support.credentials import bearer
from tests.support.failing import exhaust, gone
from tests.support.notices import pass_time


def text_of(findings, check):
    return " ".join(each.text for each in findings if each.check == check)


@pytest.fixture
def transport(harness):
    return httpx.ASGITransport(harness.app)


async def break_endpoints(harness, organization):
    """Give a standard tenant and three customers a failing endpoint, and return the last one's ID."""
    await harness.credentials.tenant("acct_plain")
    harness.default_headers[:] = [bearer((await harness.credentials.key("admin", tenant="acct_plain")).secret)]
    await harness.create(name="ledger")
    await harness.post_event("a")
    await exhaust(harness)
    for uid in ("ada", "bob", "cyd"):
        organization.act_in(uid)
        endpoint = await harness.create(name="shop")
        await harness.post_event("a")
        await exhaust(harness)
    await pass_time(harness, timedelta(minutes=3))
    return endpoint["id"]


async def test_each_key_sees_the_failures_of_its_tenants(harness, organization, transport):
    await break_endpoints(harness, organization)
    for scope, owner, selected, sees_customers, sees_plain, is_outage in [
        ("read", "acct_org", None, 3, False, True),
        ("support", "acct_org", None, 3, False, True),
        ("read", "acct_org", "ada", 1, False, False),
        ("read", organization.customers["ada"], None, 1, False, False),
        ("read", "acct_plain", None, 0, True, False),
        ("operator", "acct_default", None, 3, True, True),
        ("operator", "acct_default", "acct_org", 3, False, True),
        ("operator", "acct_default", "acct_plain", 0, True, False),
    ]:
        key = await harness.credentials.key(scope, tenant=owner)
        found = await doctor(transport, key.secret, tenant=selected)
        named = text_of(found, "failing endpoints")
        faults = [each.check for each in found if each.level == "fault"]
        expected = (sees_customers, sees_plain, ["customers"] * is_outage, "warning")
        actual = (named.count(" / shop"), "ledger" in named, faults, levels(found).get("dead letters"))
        assert actual == expected, (scope, owner, selected, found)


async def test_database_and_api_name_the_same_endpoints(harness, organization, transport):
    await break_endpoints(harness, organization)
    key = await harness.credentials.key("operator")
    through_api, through_database = await doctor(transport, key.secret), await local_doctor(harness.database)
    assert "ada / shop" in text_of(through_api, "failing endpoints")
    assert {each for each in through_api if each.subjects} == {each for each in through_database if each.subjects}


async def test_open_breakers_name_tenants_as_failing_endpoints_do(harness, organization, transport):
    await break_endpoints(harness, organization)
    async with harness.database.connection() as connection:
        await connection.execute("update endpoint_state set breaker = 'open', trips = 1, cooldown_until = now()")
    found = await doctor(transport, (await harness.credentials.key("operator")).secret)
    named = [set(re.findall(r"\w+ / \w+", text_of(found, check))) for check in ("breakers", "failing endpoints")]
    assert "ada / shop" in named[0]
    assert named[0] == named[1] | {"acct_plain / ledger"}


async def test_disabled_endpoint_is_reported_with_its_remedy_and_not_as_a_breaker(harness, organization, transport):
    disabled = await break_endpoints(harness, organization)
    await harness.sql("update endpoint_state set breaker = 'open', trips = 1, cooldown_until = now()")
    cyd = organization.customers["cyd"]
    await harness.sql("update tenants set notification_emails = $2 where id = $1", cyd, ["cyd@example.org"])
    await harness.sql(
        "update endpoints set status = 'disabled', status_cause = 'failing' where tenant in ('acct_plain', $1)", cyd
    )
    key = (await harness.credentials.key("operator")).secret
    recover = re.compile(rf"`relay recover --endpoint {disabled} --tenant {cyd}`")

    through_api, through_database = await doctor(transport, key), await local_doctor(harness.database)

    for found in (through_api, through_database):
        assert set(re.findall(r"\w+ / \w+", text_of(found, "breakers"))) == {"ada / shop", "bob / shop"}
        (advice,) = [each.text for each in found if recover.search(each.text)]
        assert re.findall(r"\w+ / \w+", advice) == ["cyd / shop"]
    (alone,) = await doctor(transport, organization.secret, endpoint=disabled)
    assert recover.search(alone.text)


async def test_one_endpoint_is_found_by_id_or_name(harness, organization, transport):
    failing = await break_endpoints(harness, organization)
    key = (await harness.credentials.key("read", tenant="acct_org")).secret
    for wanted, expected in [(failing, ["endpoint shop"]), ("shop", ["endpoint shop"] * 3), ("ledger", ["endpoints"])]:
        found = await doctor(transport, key, endpoint=wanted)
        assert [(each.check, each.level) for each in found] == [(check, "fault") for check in expected]


async def test_healthy_tenant_has_no_problem_and_an_unusable_key_is_a_fault(harness, transport):
    await harness.credentials.key("admin")
    reader, sender = [(await harness.credentials.key(scope)).secret for scope in ("read", "ingest")]
    assert levels(await doctor(transport, reader)) == {"endpoints": "ok", "backlog": "ok", "signals": "ok"}
    for key in (None, sender, "wrong"):
        assert levels(await doctor(transport, key)) == {"api": "fault"}


async def test_endless_or_broken_list_does_not_hide_the_outage(harness, organization, transport):
    await break_endpoints(harness, organization)
    key = (await harness.credentials.key("read", tenant="acct_org")).secret
    pages = []

    def listing(response):
        async def respond(request):
            if request.url.path != "/v1/endpoints":
                return await transport.handle_async_request(request)
            pages.append(request)
            return response

        return httpx.MockTransport(respond)

    page = httpx.Response(200, headers=VERSION_HEADERS, json={"data": [], "next_cursor": "more"})
    endless = levels(await doctor(listing(page), key))
    assert (endless["customers"], endless["endpoints"], len(pages)) == ("fault", "skipped", 2 * documents.MAX_PAGES)
    broken = levels(await doctor(listing(httpx.Response(502, text="Bad Gateway")), key))
    assert (broken["customers"], broken["api"], "endpoints" in broken) == ("fault", "fault", False)


async def test_hung_gateway_is_one_fault():
    hung = documents.Documents(lambda *_: asyncio.Event().wait(), within=0.01)
    assert levels(await deliveries.diagnose_deliveries(hung)) == {"api": "fault"}


async def test_all_clear_for_an_organization_points_to_its_customers_endpoints(harness, organization, transport):
    organization.act_in("ada")
    await harness.create(name="shop")
    for found in (await doctor(transport, organization.secret), await local_doctor(harness.database)):
        assert "relay endpoints list --tenant '*'" in text_of(found, "endpoints")


async def test_customers_endpoint_is_reported_as_soon_as_it_is_disabled(harness, organization, transport):
    organization.act_in("ada")
    await harness.create(url="https://ada.example.com/notices", event_types=["relay.notice"])
    await harness.create(name="shop", event_types=["invoice.*"])
    await harness.post_event()
    await gone(harness)
    for found in (await doctor(transport, organization.secret), await local_doctor(harness.database)):
        named = [subject.name for each in found if each.check == "endpoint shop" for subject in each.subjects]
        assert named == ["shop"]


@pytest.mark.parametrize(
    ("cause", "has_backlog", "level"), [("import", True, "warning"), ("import", False, None), ("manual", True, None)]
)
async def test_pause_is_reported_if_relay_made_it_and_it_has_a_backlog(
    harness, organization, transport, cause, has_backlog, level
):
    organization.act_in("ada")
    endpoint = await harness.create(name="shop")
    await harness.send("POST", f"/v1/endpoints/{endpoint['id']}/pause")
    await harness.sql("update endpoints set status_cause = $1", cause)
    if has_backlog:
        await harness.post_event()
    for found in (await doctor(transport, organization.secret), await local_doctor(harness.database)):
        assert levels(found).get("endpoint shop") == level


async def test_database_finds_the_failures_beyond_its_limits(harness, organization, monkeypatch):
    await break_endpoints(harness, organization)
    await harness.create(name="newest")
    monkeypatch.setattr(documents, "_PAGE_SIZE", "1")
    monkeypatch.setattr(documents, "MAX_PAGES", 1)
    monkeypatch.setattr(deliveries, "_SIGNALS_SECONDS", 0)
    await harness.sql("update endpoints set status = 'paused' where tenant = 'acct_plain'")
    await harness.sql("update deliveries set discarded_at = now() where tenant = 'acct_plain'")
    first, *_ = (await InProcessDocuments(harness.database, read({}), None).tenants()).items

    found = await local_doctor(harness.database)

    assert first == organization.id
    assert "cyd / shop" in text_of(found, "failing endpoints")
    assert levels(found)["tenants"] == "warning"


async def test_failures_in_several_organizations_add_up_to_an_outage(harness):
    for name in ("acct_a", "acct_b", "acct_c"):
        await harness.credentials.tenant(name, kind=TenantKind.ORGANIZATION)
        harness.default_headers[:] = [bearer((await harness.credentials.key("admin", tenant=name)).secret)]
        customer = (await harness.send("POST", "/v1/tenants", {"name": "Ada"})).json()
        harness.default_headers.append(("Relay-Tenant", customer["id"]))
        await harness.create()
        await harness.post_event()
        await exhaust(harness)
    await pass_time(harness, timedelta(minutes=3))
    found = [each.level for each in await local_doctor(harness.database) if each.check == "customers"]
    assert found == ["fault", "warning", "warning", "warning"]


async def test_database_is_checked_without_the_encryption_keys(harness):
    await authenticate(harness)
    source = await create_source(harness, "payments", provider="stripe", forward_to=URL)
    script = {"code": "function handler(w) { return w; }"}
    await harness.create(name="shop", event_types=["a"], headers={"authorization": "x"}, transformation=script)
    assert (await harness.send("POST", "/v1/notices/recipients", {"target": URL})).status == 200
    await harness.send("PATCH", f"/v1/endpoints/{source['endpoint']['id']}", {"event_types": ["invoice.*"]})
    assert levels(await local_doctor(harness.database, vault=None)) == {
        "endpoints": "ok",
        "sources": "warning",
        "backlog": "ok",
        "signals": "ok",
    }


async def test_an_empty_endpoint_name_is_a_failure_with_database_access(harness):
    api = InProcessDocuments(harness.api.state.deps.database, read({}), None)
    assert levels(await deliveries.diagnose_limits(api, "")) == {"database": "fault"}
