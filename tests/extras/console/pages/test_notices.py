"""Tests for the page that turns on notices."""

from relay.wording.problems import NOBODY_REACHED
from tests.gateway.api.harness import URL
from tests.support.failing import fail, succeed
from tests.support.notices import create_notifier
from tests.support.organizations import create_organization

PAGE = "/console/settings/notices"
OVERVIEW = "/console/?range=1h"
HINT = "data-lacks-notices"


async def test_form_adds_and_tests_a_recipient_and_ends_the_overviews_hint(harness, admin):
    assert HINT in (await admin.get(OVERVIEW)).markup
    added = await admin.post(PAGE, {"target": URL})
    assert added.values("data-result") == ["pending"]
    assert added.values("data-not-covered") == ["2"]
    assert "whsec_" in added.markup
    assert "whsec_" not in (await admin.get(PAGE)).markup
    assert HINT not in (await admin.get(OVERVIEW)).markup
    await harness.relay.sql("update email_recipients set is_test_due = false")
    await admin.post(f"{PAGE}/test", {"target": added.values("data-recipient")[0]})
    assert [row[0] for row in await harness.relay.sql("select is_test_due from email_recipients")] == [True]
    asked = await admin.post(f"{PAGE}/remove", {"target": added.values("data-recipient")[0]})
    assert URL.removeprefix("https://") in asked.text
    assert (await admin.get(PAGE)).values("data-recipient") == added.values("data-recipient")
    await admin.post(f"{PAGE}/remove", asked.form("target") | {"confirmed": "yes"})
    assert (await admin.get(PAGE)).values("data-recipient") == []


async def test_overview_says_when_every_recipient_fails(harness, admin):
    await admin.post(PAGE, {"target": URL})
    await admin.post(PAGE, {"target": "ops@example.com"})
    await harness.relay.sql("update email_recipients set last_error = '550 No such user' where address like '%@%'")
    assert HINT not in (await admin.get(OVERVIEW)).markup

    await create_notifier(harness.relay).step()
    await fail(harness.relay)
    assert NOBODY_REACHED in (await admin.get(OVERVIEW)).markup
    assert (await harness.relay.get("/v1/notices")).json()["warnings"] == [NOBODY_REACHED]

    await succeed(harness.relay)
    assert HINT not in (await admin.get(OVERVIEW)).markup


async def test_page_shows_the_recipients_response(harness, admin):
    (endpoint,) = (await admin.post(PAGE, {"target": URL})).values("data-recipient")
    await harness.relay.send("POST", f"/v1/endpoints/{endpoint}/test")
    await harness.relay.sql(
        "update email_recipients set is_test_due = false, last_receipt_id = (select id from receipts)"
    )
    await succeed(harness.relay)
    page = await admin.get(PAGE)
    assert (page.values("data-response"), "thanks" in page.markup) == (["200"], True)


async def test_rejected_target_is_written_into_the_form_unless_it_is_a_url(admin):
    for target, shown in (("ops", "ops"), ("ftp://example.com/token", "")):
        page = await admin.post(PAGE, {"target": target})
        assert (page.status, page.form("secret")["target"]) == (422, shown)


async def test_standard_admin_sets_and_clears_the_delay(harness, admin):
    for text, status, seconds in (("15 minutes", 303, 900), ("soon", 422, 900), ("", 303, 120)):
        assert (await admin.post(f"{PAGE}/delay", {"notify_after_seconds": text})).status == status
        assert (await harness.relay.get("/v1/notices")).json()["notify_after_seconds"] == seconds


async def test_customers_overview_has_no_hint(harness, browser):
    await browser.sign_in((await create_organization(harness.relay)).secret)
    assert HINT in (await browser.get(OVERVIEW)).markup
    customer = await browser.get(f"{OVERVIEW}&tenant=ada")
    assert (customer.status, HINT in customer.markup) == (200, False)


async def test_form_reuses_an_address_that_differs_only_in_case(harness, admin):
    for address in ("OnCall@example.com", "oncall@example.com"):
        page = await admin.post(PAGE, {"target": address})
        assert page.values("data-recipient") == ["OnCall@example.com"]
