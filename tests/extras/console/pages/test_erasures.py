"""Test the pages that erase a payload or a subject's events."""

import pytest

from relay.domain.delivery.lifecycle import DeliveryTransition
from relay.domain.delivery.outcome import OutcomeClass
from tests.support.credentials import bearer
from tests.support.organizations import create_organization

CONFIRMED = {"confirmed": "yes"}


async def test_payload_is_erased_after_confirmation(harness, browser):
    url = f"/console/receipts/{(await harness.relay.post_event())['receipt_id']}"
    assert f"{url}/erase" in (await browser.get(url)).values("href")
    assert (await browser.get(f"{url}/erase")).status == 200
    page = await browser.get((await browser.post(f"{url}/erase")).location)
    assert "data-erased" in page.markup
    assert not {f"{url}/redrive", f"{url}/payload"} & set(page.values("href"))


async def test_lists_say_that_a_payload_was_erased(harness, browser):
    lists = (f"/console/endpoints/{(await harness.relay.create())['id']}", "/console/events")
    url = f"/console/receipts/{(await harness.relay.post_event())['receipt_id']}/erase"
    assert ["data-erased" in (await browser.get(each)).markup for each in lists] == [False, False]
    await browser.get(url)
    assert (await browser.post(url)).status == 303
    assert ["data-erased" in (await browser.get(each)).markup for each in lists] == [True, True]


async def test_subject_is_erased(harness, browser):
    await harness.relay.post_event(Relay_Subject="ada")
    await browser.get("/console/erasures")
    assert (await browser.post("/console/erasures", {"subject": ""})).status == 422
    assert (await browser.post("/console/erasures", {"subject": "ada"})).values("data-stake") == ["final"]
    assert not await harness.relay.sql("select from erasures")
    page = await browser.get((await browser.post("/console/erasures", {"subject": "ada", **CONFIRMED})).location)
    assert page.values("data-status") == ["done"]
    assert "relay events erase --search" in page.markup
    assert len(await harness.relay.sql("select from journal where erased_at is not null")) == 1


async def test_erasure_shows_its_deadline_unless_it_discards_deliveries(harness, browser):
    await harness.relay.create()
    await harness.relay.post_event(Relay_Subject="ada")
    await browser.get("/console/erasures")
    for when, status in (("", "running"), ("now", "done")):
        form = {"subject": "ada", "when": when, **CONFIRMED}
        page = await browser.get((await browser.post("/console/erasures", form)).location)
        assert (page.values("data-status"), "data-deadline" in page.markup) == ([status], status == "running")


async def test_operator_is_refused_for_a_match_elsewhere_only_before_switching_tenants(harness):
    organization = await create_organization(harness.relay, "acct_org", ("ada", "bob"))
    organization.act_in("ada")
    await harness.relay.post_event(Relay_Subject="grace")
    browser = harness.browser()
    await browser.sign_in((await harness.relay.credentials.key("operator")).secret)
    assert (await browser.post("/console/erasures", {"subject": "grace"})).status == 422
    for customer, erased in (("bob", 0), ("ada", 1)):
        url = f"/console/erasures?tenant={organization.customers[customer]}"
        await browser.get(url)
        page = await browser.get((await browser.post(url, {"subject": "grace", **CONFIRMED})).location)
        assert page.values("data-status") == ["done"]
        assert await harness.relay.count("journal where erased_at is not null") == erased


async def test_operator_erases_only_in_the_organization_on_the_form(harness):
    for tenant in ("acct_other", "acct_org"):
        organization = await create_organization(harness.relay, tenant, ("ada",))
        organization.act_in("ada")
        await harness.relay.post_event(Relay_Subject="grace")
    browser = harness.browser()
    await browser.sign_in((await harness.relay.credentials.key("operator", tenant="acct_org")).secret)
    await browser.post("/console/erasures", {"subject": "grace", "covers": "*", **CONFIRMED})
    erased = await harness.relay.sql("select tenant from journal where erased_at is not null")
    assert [tenant for (tenant,) in erased] == [organization.customers["ada"]]


@pytest.mark.parametrize(
    ("subject", "covers", "warns"), [("grace", "acct_org", True), ("grace", "*", False), ("eve", "acct_org", False)]
)
async def test_erasure_that_leaves_a_customers_events_says_so(harness, subject, covers, warns):
    organization = await create_organization(harness.relay, "acct_org", ("ada",))
    organization.act_in("ada")
    await harness.relay.post_event(Relay_Subject="grace")
    browser = harness.browser()
    await browser.sign_in(organization.secret)
    done = await browser.post("/console/erasures", {"subject": subject, "covers": covers, **CONFIRMED})
    assert (done.status, "customers_not_erased" in done.reply.headers["location"]) == (303, warns)


async def test_rejected_form_can_be_submitted_again_but_acts_once(browser):
    await browser.get("/console/erasures")
    forms = [{"subject": subject, "once": "a"} for subject in ("", "ada", "ada")]
    assert [(await browser.post("/console/erasures", form)).status for form in forms] == [422, 303, 409]


async def test_event_that_waits_for_its_erasure_offers_no_resend(harness, browser):
    await harness.relay.create()
    await harness.relay.create(name="slow", delay_seconds=3600)
    url = f"/console/receipts/{(await harness.relay.post_event(Relay_Subject='ada'))['receipt_id']}"
    await harness.relay.attempt(DeliveryTransition.ACK, OutcomeClass.SUCCESS)
    assert f"{url}/resend" in (await browser.get(url)).markup

    await harness.relay.send("POST", "/v1/erasures", {"subject": "ada"})

    assert f"{url}/resend" not in (await browser.get(url)).markup


@pytest.mark.parametrize(("when", "effect"), [("", "awaited"), ("now", "discarded")])
async def test_confirmation_says_what_happens_to_a_delayed_delivery(harness, browser, when, effect):
    await harness.relay.create(delay_seconds=3600)
    await harness.relay.post_event(Relay_Subject="ada")
    await browser.get("/console/erasures")
    page = await browser.post("/console/erasures", {"subject": "ada", "when": when})
    assert page.values("data-stake") == ["final", effect]


async def test_waiting_erasure_is_shown_on_its_events_and_can_finish_now(harness, browser):
    await harness.relay.create(delay_seconds=3600)
    covered = f"/console/receipts/{(await harness.relay.post_event(Relay_Subject='ada'))['receipt_id']}"
    await browser.get("/console/erasures")
    erasure = (await browser.post("/console/erasures", {"subject": "ada", **CONFIRMED})).location
    later = f"/console/receipts/{(await harness.relay.post_event(Relay_Subject='ada'))['receipt_id']}"
    assert "data-waiting-erasure" in (await browser.get(covered)).markup
    assert "data-waiting-erasure" not in (await browser.get(later)).markup

    assert f"{erasure}/finish" in (await browser.get(erasure)).values("action")
    for _ in range(2):
        page = await browser.get((await browser.post(f"{erasure}/finish")).location)
        assert page.values("data-status") == ["done"]
    assert "data-erased" in (await browser.get(covered)).markup
    assert "data-erased" not in (await browser.get(later)).markup
    assert len(await harness.relay.sql("select from audit where action = 'erasure.finish'")) == 1


@pytest.mark.parametrize(
    ("covers", "may_finish"), [("*", False), ("acct_other", False), ("acct_org", True), ("customer", True)]
)
async def test_admin_finishes_an_operators_erasure_only_within_its_own_reach(harness, covers, may_finish):
    relay = harness.relay
    for tenant in ("acct_other", "acct_org"):
        organization = await create_organization(relay, tenant, ("ada",))
        for customer in (None, "ada"):
            organization.act_in(customer)
            await relay.create(delay_seconds=3600)
            await relay.post_event(Relay_Subject="grace")
    relay.default_headers[:] = [bearer((await relay.credentials.key("operator", tenant="acct_org")).secret)]
    covers = organization.customers["ada"] if covers == "customer" else covers
    started = await relay.send("POST", f"/v1/erasures?tenant={covers}", {"subject": "grace"})
    path = f"/console/erasures/{started.json()['id']}"
    browser = harness.browser()
    await browser.sign_in(organization.secret)

    assert (f"{path}/finish" in (await browser.get(path)).values("action")) == may_finish
    assert (await browser.post(f"{path}/finish")).status == (303 if may_finish else 403)
    assert await relay.count("deliveries where discarded_at is not null") == may_finish


async def test_waiting_erasure_can_be_found_again_and_links_to_its_events(harness, browser):
    organization = await create_organization(harness.relay, "acct_org", ("ada",))
    organization.act_in("ada")
    await harness.relay.create()
    receipt = (await harness.relay.post_event(Relay_Subject="grace"))["receipt_id"]
    await harness.relay.post_event(Relay_Subject="eve")
    await browser.sign_in(organization.secret)
    url = (await browser.post("/console/erasures", {"subject": "grace", "covers": "*", **CONFIRMED})).location

    async def is_linked():
        pages = ("/console/?range=1h", "/console/erasures", "/console/settings/audit")
        return [url in (await browser.get(page)).values("href") for page in pages]

    progress = await browser.get(url)
    assert progress.values("data-awaited") == [receipt]
    assert f"/console/receipts/{receipt}?tenant={organization.customers['ada']}" in progress.values("href")
    assert await is_linked() == [True, True, True]
    await browser.post(f"{url}/finish")
    assert await is_linked() == [False, False, True]


async def test_erasure_lists_no_event_beyond_its_readers_reach(harness, browser):
    organization = await create_organization(harness.relay, "acct_org", ("ada",))
    organization.act_in("ada")
    await harness.relay.create()
    await harness.relay.post_event(Relay_Subject="grace")
    await browser.sign_in(organization.secret)
    url = (await browser.post("/console/erasures", {"subject": "grace", "covers": "*", **CONFIRMED})).location
    await harness.relay.sql("update erasures set covers = '*'")  # As if an operator had started it.
    page = await browser.get(url)
    assert (page.values("data-status"), page.values("data-awaited")) == (["running"], [])


async def test_organization_sees_only_its_own_customers_waiting_erasures(harness, browser):
    erasures = []
    for tenant in ("acct_other", "acct_org"):
        organization = await create_organization(harness.relay, tenant)
        organization.act_in("ada")
        await harness.relay.create(delay_seconds=3600)
        await harness.relay.post_event(Relay_Subject="ada")
        erasures.append((await harness.relay.send("POST", "/v1/erasures", {"subject": "ada"})).json()["id"])
    await browser.sign_in(organization.secret)
    for path in ("/console/", "/console/erasures"):
        page = await browser.get(path)
        assert page.values("data-running-erasure") == erasures[1:]
        (link,) = [href for href in page.values("href") if erasures[1] in href]
        assert (await browser.get(link)).values("data-status") == ["running"]
    assert (await browser.get("/console/erasures?tenant=bob")).values("data-running-erasure") == []
