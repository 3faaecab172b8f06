"""The overview, `relay top`, both forms of `relay doctor` and notices agree about what is wrong."""

import re
from datetime import timedelta
from pathlib import Path
from tempfile import TemporaryDirectory
from types import SimpleNamespace

import httpx
import pytest

from relay.cli.output.signals import follow_signals
from relay.operations.doctor.entries import arrange
from relay.store.db.errors import StoreUnavailable
from relay.store.notices.summary import ProblemReader
from tests.extras.notices.team import Team
from tests.services.catalog.violations import require_numbers, violate
from tests.services.signals.doctor import doctor, levels, local_doctor
from tests.services.sources.management import SUBJECT, create_source
from tests.services.sources.rejections import fix, mistyped, retry, send, shown_once
from tests.support.asgi import call
from tests.support.certificates import ClientCA
from tests.support.credentials import bearer
from tests.support.failing import exhaust, gone
from tests.support.notices import pass_time
from tests.support.organizations import create_organization
from tests.support.producers import certificate_header, publish
from tests.support.vendor_requests import source_fields


@pytest.fixture
async def relay(harness, browser, monkeypatch):
    monkeypatch.setattr("relay.services.signals.cache.MIN_CACHE_SECONDS", 0)
    monkeypatch.setattr("relay.services.signals.cache.MAX_CACHE_SECONDS", 0)
    monkeypatch.setattr("relay.services.signals.service.PROBLEMS_SECONDS", 60)
    key = (await harness.relay.credentials.key("admin")).secret
    harness.relay.default_headers[:] = [bearer(key)]
    await browser.sign_in(key)
    return harness.relay


async def remote_doctor(relay):
    key = dict(relay.default_headers)["Authorization"].removeprefix("Bearer ")
    return await doctor(httpx.ASGITransport(relay.app), key)


async def alerts(browser):
    return re.findall(r'data-alert="(\w+)"', (await browser.get("/console/?range=1h")).markup)


async def agreed(relay, browser):
    """Return the kinds of the open problems, after checking that every interface shows the same ones."""
    await relay.activity.finish(60)
    signals = (await relay.get("/v1/signals?include_customers=true")).json()
    problems, remote = signals["problems"], await remote_doctor(relay)
    findings = await local_doctor(relay.database)
    troubles = [found for found in findings if found.note is None and found.level != "ok"]
    # The warnings about a source's routing end with its tenant, and are not open problems.
    troubles = [found for found in troubles if "(tenant " not in found.text]
    local = [found for found in troubles if found.check != "notices"]
    top = " ".join(map(str, next(follow_signals(SimpleNamespace(call=lambda *_: signals))).render()))
    for problem, finding in zip(problems, local, strict=True):
        assert (finding.level, finding in remote) == ("warning", True)
        assert problem["title"] in finding.text
        assert problem["title"] in top
    shown = set(await alerts(browser)) - {"dispatcher", "dead"}
    kinds = ("blocked" if each["blocks_events"] else each["kind"] for each in problems if not each["is_grouped"])
    assert shown == {*kinds, *("failing" for each in problems if each["is_grouped"])}
    return [each["kind"] for each in problems]


async def forge(relay, source, times, headers=(("x-hub-signature-256", "sha256=" + "0" * 64),)):
    path = source["ingest_url"][source["ingest_url"].index("/in/") :]
    for body in range(times):
        assert (await call(relay.app, "POST", path, headers=headers, body=b"[%d, %d]" % (times, body))).status == 401


async def working_source(relay, **fields):
    await relay.create(event_types=["*", "github.*"])
    source = await create_source(relay, **source_fields("github"), **fields)
    await send(relay, source)
    await shown_once(relay, source, "last_event")
    return source


async def mismatches_among_successes(relay):
    source = await working_source(relay)
    await forge(relay, source, 3)
    assert await send(relay, source, b"[2]") == 200
    return source


async def failing_producer(relay):
    await require_numbers(relay)
    await violate(relay, 5)


async def blocking_dead_letter(relay):
    await relay.create(ordering="key")
    for _ in range(2):
        await relay.post_event(Relay_Ordering_Key="k")
    await relay.sql("select from advance_order_keys(100, '')")
    await exhaust(relay)


async def silent_source(relay):
    await working_source(relay, expect_every_seconds=3600)
    await pass_time(relay, timedelta(hours=2))


async def silent_application(relay):
    await create_source(relay, auth=["bearer"], expect_every_seconds=3600)
    await pass_time(relay, timedelta(hours=2))


async def wrong_secret(relay):
    await create_source(relay, auth=["hmac"])
    for _ in range(5):
        await publish(relay, signed_with="old")
    await relay.producers.flush()


async def forbidden_type(relay):
    source = await create_source(relay, auth=["bearer"], event_types=["shipment.*"])
    for _ in range(5):
        await publish(relay, bearer(source["secret"]))
    await relay.producers.flush()


async def expiring_certificate(relay):
    await relay.create()
    await relay.credentials.source("mtls", subject=SUBJECT)
    with TemporaryDirectory() as directory:
        await publish(relay, certificate_header(ClientCA(Path(directory)), days_old=87, days_left=3))
    await relay.producers.flush()


async def strays(relay):
    source = await working_source(relay)
    await forge(relay, source, 2)
    await forge(relay, source, 10, headers=())
    await require_numbers(relay)
    await violate(relay, 2)


@pytest.mark.parametrize(
    ("scenario", "kinds"),
    [
        (mismatches_among_successes, ["source_rejecting"]),
        (failing_producer, ["producer_failing"]),
        (blocking_dead_letter, ["endpoint_failing"]),
        (silent_source, ["source_silent"]),
        (silent_application, ["source_silent"]),
        (wrong_secret, ["producer_failing"]),
        (forbidden_type, ["producer_failing"]),
        (expiring_certificate, ["producer_failing"]),
        (strays, []),
    ],
)
async def test_problems_are_shown_without_a_recipient_and_sent_to_a_new_one(relay, browser, scenario, kinds):
    await scenario(relay)
    await relay.activity.finish(60)
    await pass_time(relay, timedelta(minutes=2))
    assert await agreed(relay, browser) == kinds
    team = Team(relay)
    await team.subscribe()
    assert await team.hear(minutes=9) == [f"chat {each}" for each in kinds]


async def test_one_request_that_met_the_old_secret_warns_until_it_is_retried(relay, browser):
    await relay.create(event_types=["*", "github.*"])
    source = await mistyped(relay)
    await send(relay, source)
    await forge(relay, source, 1)
    assert await retry(relay, source) == {"rejected": 2}
    assert await agreed(relay, browser) == ["source_rejecting"]
    await fix(relay, source)
    assert await send(relay, source, b"[2]") == 200
    await shown_once(relay, source, "last_event")
    assert await agreed(relay, browser) == ["source_rejecting"]
    assert (await retry(relay, source))["rejected"] == 1
    assert await agreed(relay, browser) == []


async def test_mismatches_end_when_they_expire_or_are_discarded(relay, browser):
    source = await mismatches_among_successes(relay)
    await relay.sql("update rejections set received_at = received_at - interval '7 days'")
    assert await agreed(relay, browser) == []
    await forge(relay, source, 4)
    assert await agreed(relay, browser) == ["source_rejecting"]
    await relay.send("DELETE", f"/v1/sources/{source['id']}/rejections")
    assert await agreed(relay, browser) == []


async def test_an_organization_sees_its_customers_problems_only_on_request(relay, browser):
    organization = await create_organization(relay, uids=("ada",))
    customer = organization.customers["ada"]
    await browser.sign_in(organization.secret)
    organization.act_in(customer)
    source = await create_source(relay, provider="github")
    assert await send(relay, source) == 503
    await blocking_dead_letter(relay)
    assert [each["blocks_events"] for each in (await relay.get("/v1/signals")).json()["problems"]] == [True]
    organization.act_in()
    assert [each["kind"] for each in (await relay.get("/v1/signals")).json()["problems"]] == ["source_rejecting"]
    assert await agreed(relay, browser) == ["source_rejecting", "dead_letters"]
    assert f"{source['id']}?tenant={customer}" in (await browser.get("/console/")).markup
    assert not (await ProblemReader(relay.database).read("acct_default")).problems


async def test_a_disabled_endpoint_is_shown_without_a_backlog(relay, browser):
    await relay.create()
    await relay.post_event()
    await gone(relay)
    await relay.sql("update deliveries set status = 'delivered', acked_at = now(), dead_at = null, dead_reason = null")
    await relay.sql("delete from dead_letters_noted")
    assert await alerts(browser) == ["failing"]


async def test_a_mistyped_subscription_is_one_entry_that_leads_to_its_source(relay, browser):
    source = await create_source(relay, **source_fields("github"))
    handler = await relay.create(source=source["name"])
    await send(relay, source)
    await relay.activity.finish(60)
    await relay.send("PATCH", f"/v1/endpoints/{handler['id']}", {"event_types": ["push"]})
    for number in range(3):
        await send(relay, source, b"[%d]" % (number + 2))
    await relay.activity.finish(60)
    await pass_time(relay, timedelta(minutes=5))
    assert await agreed(relay, browser) == ["unrouted_events"]
    assert f"/console/settings/sources/{source['id']}" in (await browser.get("/console/")).values("href")
    (entry,) = [entry for entry in arrange(await remote_doctor(relay)).entries if entry[0].subjects]
    assert [found.check for found in entry] == ["problems", "sources", "sources"]


async def test_a_failed_check_is_not_shown_as_healthy(relay, browser, monkeypatch):
    async def fail(*_):
        raise StoreUnavailable("timeout")

    monkeypatch.setattr(ProblemReader, "read", fail)
    assert await alerts(browser) == ["more"]
    for findings in (await local_doctor(relay.database), await remote_doctor(relay)):
        assert levels(findings)["problems"] == "warning"


async def test_the_overview_links_to_the_page_that_shows_a_locked_out_source(relay, browser):
    source, other = await create_source(relay, auth=["hmac"]), await create_source(relay, "other", auth=["hmac"])
    assert [await publish(relay, signed_with="old") for _ in range(5)] == [401] * 5
    await relay.producers.flush()
    path = f"/console/settings/sources/{source['id']}"
    assert path in (await browser.get("/console/")).values("href")
    assert (await browser.get(path)).values("data-problem") == ["auth_failed"]
    assert (await browser.get(f"/console/settings/sources/{other['id']}")).values("data-problem") == []


async def test_deleting_a_source_names_its_keys(relay, browser):
    source = await create_source(relay, auth=["bearer"])
    keys = [await relay.credentials.key("ingest", source="billing") for _ in range(2)]
    page = await browser.get(f"/console/settings/sources/{source['id']}")
    (stake,) = re.findall(r'data-stake="revoked_keys">(.*?)</p>', page.markup)
    assert all(key.name in stake for key in keys)


async def test_a_sources_test_at_a_paused_endpoint_is_no_backlog(relay):
    source = await create_source(relay, **source_fields("github"))
    endpoint = await relay.create(source=source["name"])
    await relay.send("POST", f"/v1/endpoints/{endpoint['id']}/pause")
    await relay.send("POST", f"/v1/sources/{source['id']}/test", {"type": "push"})
    assert (await relay.count("deliveries"), levels(await remote_doctor(relay))["backlog"]) == (1, "ok")
    await send(relay, source)
    assert levels(await remote_doctor(relay))["backlog"] == "warning"


async def test_customers_endpoint_that_is_disabled_again_is_counted_at_once(relay, browser):
    organization = await create_organization(relay)
    organization.act_in("ada")
    await relay.create(url="https://ada.example.com/notices", event_types=["relay.notice"])
    endpoint = await relay.create(event_types=["invoice.*"], when_disabled="skip")
    for _ in range(2):
        await relay.send("POST", f"/v1/endpoints/{endpoint['id']}/resume")
        await relay.post_event()
        await gone(relay)
    await browser.sign_in(organization.secret)
    assert "1 disabled" in (await browser.get("/console/customers")).markup
