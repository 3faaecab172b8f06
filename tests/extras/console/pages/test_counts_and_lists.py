"""No page says "none" beside a count, and no button offers an action that does nothing."""

import re
from datetime import timedelta
from html import unescape

import pytest

from relay.domain import ids
from relay.domain.delivery.backoff import RetryPolicy
from relay.store.notices.problems import ProblemStore
from tests.extras.console.pages.dead_letters import PATH, REDRIVE, dead_letter_pending, form, get_page
from tests.extras.console.pages.event_list import listed
from tests.support.failing import exhaust, fail, gone, succeed
from tests.support.notices import pass_time
from tests.support.organizations import UIDS, create_organization


def link(page, text):
    """Return the target of the only link that starts with this text."""
    (href,) = re.findall(rf'<a [^>]*href="([^"]*)"[^>]*>{text}', page.markup)
    return unescape(href)


def next_step(overview):
    """Return the target of the button above the endpoints that need attention."""
    return unescape(re.search(r'data-alert="failing".*?href="([^"]*)"', overview.markup, re.DOTALL)[1])


@pytest.fixture
async def organization(harness, browser):
    organization = await create_organization(harness.relay)
    await browser.sign_in(organization.secret)
    return organization


async def test_every_view_of_only_skipped_events_leads_to_them(harness, admin):
    await harness.relay.create()
    await harness.relay.post_batch(15)
    await dead_letter_pending(harness, "endpoint_disabled")

    assert len(listed(await admin.get(link(await admin.get(PATH), "View skipped")))) == 15
    groups = await admin.get(f"{PATH}?by=endpoint")
    assert REDRIVE not in groups.values("href")
    for page in (groups, await admin.get(REDRIVE)):
        assert (await admin.get(link(page, "Resend skipped"))).values("data-counted") == ["15"]


async def test_dead_letter_that_a_recovery_leaves_alone_is_counted(harness, admin):
    endpoint = await harness.relay.create()
    await harness.relay.post_event()
    await dead_letter_pending(harness, "endpoint_removed")
    await pass_time(harness.relay, timedelta(minutes=30))

    overview = await admin.get("/console/")
    assert overview.texts('data-name="dead letters"')[0].split()[0] == "1"
    assert not [title for title in overview.markup.split("<dt>")[1:] if endpoint["name"] in title.split("</dt>")[0]]
    assert len(listed(await admin.get(next_step(overview)))) == 1
    key = ids.parse(ids.ENDPOINT, endpoint["id"])
    affected = await ProblemStore(harness.relay.database).count_deliveries([key], RetryPolicy(3, 1, 10, 100, 0), 30)
    assert (affected[key].dead, affected[key].left_alone) == (0, 1)


async def test_failing_endpoint_with_nothing_to_send_is_offered_a_test(harness, admin):
    endpoint = await harness.relay.create()
    receipt = (await harness.relay.post_event())["receipt_id"]
    await fail(harness.relay)
    await pass_time(harness.relay, timedelta(minutes=3))
    assert next_step(await admin.get("/console/")) == "/console/recoveries"

    await harness.relay.send("DELETE", f"/v1/receipts/{receipt}/payload")
    assert next_step(await admin.get("/console/")) == f"/console/endpoints/{endpoint['id']}/test"

    await harness.relay.send("POST", f"/v1/endpoints/{endpoint['id']}/test", {})
    await succeed(harness.relay)
    assert (await harness.relay.get(f"/v1/endpoints/{endpoint['id']}")).json()["health"] == "ok"


async def test_one_410_among_three_failures_is_no_common_cause(harness, browser, organization):
    for uid, status in zip(UIDS, (410, 500, 503), strict=True):
        organization.act_in(uid)
        await harness.relay.create()
        await harness.relay.post_event()
        await (gone if status == 410 else exhaust)(harness.relay)
        await harness.relay.sql(
            "update endpoint_state s set last_error = $1 from endpoints e where e.id = s.endpoint_id and e.tenant = $2",
            f"http_{status}",
            organization.customers[uid],
        )

    overview = await browser.get("/console/")
    assert "410" not in overview.texts('data-alert="failing"')[0]
    assert next_step(overview) == "/console/recoveries"


async def test_recover_names_an_endpoint_that_returned_410(harness, browser, organization):
    organization.act_in("ada")
    endpoint = await harness.relay.create()
    await harness.relay.post_event()
    await gone(harness.relay)
    await pass_time(harness.relay, timedelta(minutes=3))

    recover = await browser.get(next_step(await browser.get("/console/")))
    assert recover.form("hours")["endpoint"] == endpoint["id"]
    assert "/console/recoveries" not in (await browser.get("/console/customers")).values("href")


async def test_history_sums_a_bulk_action_across_customers(harness, browser, organization):
    for uid, count in ((None, 4), ("ada", 2), ("bob", 1)):
        organization.act_in(uid)
        await harness.relay.create()
        await harness.relay.post_batch(count)
    await dead_letter_pending(harness)
    await browser.post(REDRIVE, form(await get_page(browser, customers="all")))
    await harness.relay.sql("update dead_letter_jobs set count = total, status = 'done'")

    history = await browser.get("/console/recoveries")
    assert (history.texts('data-name="deliveries"'), history.values("data-part")) == (["7"], ["4", "2", "1"])
    jobs = [href for href in history.values("href") if "/jobs/" in href]
    assert [(await browser.get(job)).values("data-done") for job in jobs] == [["4"], ["2"], ["1"]]
    assert (await browser.get("/console/recoveries?tenant=ada")).texts('data-name="deliveries"') == ["2"]
    await browser.sign_in((await create_organization(harness.relay, "acct_other", ())).secret)
    assert (await browser.get("/console/recoveries")).texts('data-name="deliveries"') == []


async def test_dead_letters_offers_a_recovery_only_if_it_has_something_to_resend(harness, admin):
    endpoint = await harness.relay.create()
    await harness.relay.post_event()

    async def is_offered():
        return ["Recover…" in (await admin.get(path)).markup for path in (PATH, f"{PATH}?by=endpoint")]

    assert await is_offered() == [False, False]
    await dead_letter_pending(harness)
    assert await is_offered() == [True, True]
    await harness.relay.send("DELETE", f"/v1/endpoints/{endpoint['id']}")
    assert await is_offered() == [False, False]


@pytest.mark.parametrize("stop", ["pause", "gone"])
async def test_dead_letters_offers_no_recovery_that_would_leave_every_endpoint_alone(harness, admin, stop):
    endpoint = await harness.relay.create(when_disabled="skip")
    await harness.relay.post_event()
    if stop == "gone":
        await gone(harness.relay)
        heading = (await admin.get(REDRIVE)).texts("data-counted")
        assert heading == ["These dead letters cannot be resent now"]
    else:
        await dead_letter_pending(harness)
        await harness.relay.send("POST", f"/v1/endpoints/{endpoint['id']}/pause")
    for path in (PATH, f"{PATH}?by=endpoint"):
        assert "Recover…" not in (await admin.get(path)).markup


async def test_inflow_is_not_a_link_to_a_list_of_another_size(harness, admin):
    await harness.relay.post_event()
    card = re.search(r'id="inflow".*?</dd>', (await admin.get("/console/")).markup, re.DOTALL)[0]
    assert '<span class="big">' in card


async def test_deleting_an_endpoint_counts_the_events_that_arrived_after_the_question(harness, admin):
    url = f"/console/endpoints/{(await harness.relay.create())['id']}/remove"
    await admin.get(url)
    await harness.relay.post_batch(2)
    assert "never get 2 events" in (await admin.get((await admin.post(url)).location)).text


async def test_manual_ack_of_an_acknowledged_delivery_says_that_nothing_changed(harness, admin):
    await harness.relay.create(name="ledger")
    await harness.relay.post_event()
    await succeed(harness.relay)
    (row,) = await harness.relay.sql("select id, receipt_id from deliveries")
    url = f"/console/receipts/{ids.write(ids.RECEIPT, row['receipt_id'])}/ack"
    assert (await admin.post(url, {"delivery_id": str(row["id"])})).location.endswith("said=not_waiting")


async def test_only_a_preset_says_that_its_attempts_can_rise(harness, admin):
    for retry, rises in (({"preset": "patient"}, True), ({"max_attempts": 3}, False)):
        endpoint = await harness.relay.create(name=f"rises-{rises}".lower(), retry=retry)
        page = await admin.get(f"/console/endpoints/{endpoint['id']}/edit")
        assert ("it rises" in page.text) == rises


async def test_customer_is_found_without_accents(harness, organization):
    await harness.relay.send("PATCH", f"/v1/tenants/{organization.customers['ada']}", {"name": "Zoë Müller & Söhne"})
    for text, count in (("MULLER", 1), ("zoe+muller", 1), ("m%C3%BCller", 1), ("miller", 0)):
        assert len((await harness.relay.send("GET", f"/v1/tenants?search={text}")).json()["data"]) == count, text


@pytest.mark.parametrize(("field", "value"), [("type", "a b"), ("version", "1")])
async def test_schema_name_error_is_beside_its_field(admin, field, value):
    fields = {"type": "order.paid", "version": "v1", "schema": "{}", field: value}
    page = await admin.post("/console/settings/schemas", fields)
    assert re.findall(r'<input [^>]*name="(\w+)"[^>]*aria-invalid', page.markup) == [field]
