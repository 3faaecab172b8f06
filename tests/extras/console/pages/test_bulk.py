"""Test bulk re-drives and discards. The tests take the dispatcher's steps themselves."""

import os
import re
from html import unescape
from pathlib import Path

import pytest

from relay.extras.console.deps import BulkLimits
from relay.store.dead_letters.jobs import BulkSteps
from relay.store.jobs.history import MAX_RUNNING
from relay.store.jobs.steps import StepFailed
from tests.extras.console.harness import Browser, ConsoleHarness, Page
from tests.extras.console.pages.dead_letters import (
    FORM,
    PATH,
    REDRIVE,
    create_dead_letters,
    dead_letter_pending,
    form,
    get_page,
    start,
)
from tests.extras.console.pages.event_list import HOSTILE, listed
from tests.services.resending.recoveries import outage
from tests.support.organizations import create_organization
from tests.support.volumes import simulated_volume

DISCARD = f"{PATH}/discard"


@pytest.fixture
def browser(harness: ConsoleHarness) -> Browser:
    return browser_with(harness, max_counted=25)


def browser_with(harness: ConsoleHarness, **limits: int) -> Browser:
    return ConsoleHarness.wrapping(harness.relay, bulk=BulkLimits(**limits)).browser()


def progress(page: Page) -> tuple[str, int]:
    """Return the state of the bulk operation and the number of dead letters that it has moved."""
    (state,), (done,) = page.values("data-progress"), page.values("data-done")
    return state, int(done)


def can_continue(page: Page) -> bool:
    return FORM.search(page.markup) is not None


async def statuses(harness: ConsoleHarness) -> dict[str, int]:
    rows = await harness.relay.sql("select status::text, count(*) from deliveries group by 1")
    return {row[0]: row[1] for row in rows}


async def generations(harness: ConsoleHarness) -> set[int]:
    return {row[0] for row in await harness.relay.sql("select distinct generation from deliveries")}


async def step(harness: ConsoleHarness) -> bool:
    return await BulkSteps(harness.relay.database, entropy=os.urandom, batch=5).take_step() is not None


async def finish(harness: ConsoleHarness, browser: Browser, url: str) -> Page:
    while await step(harness):
        pass
    return await browser.get(url)


async def test_confirmation_shows_count_and_consumer(harness: ConsoleHarness, browser: Browser) -> None:
    await create_dead_letters(harness, 3, "ledger", "mailer")
    page = await get_page(browser, consumer="ledger")
    assert page.values("data-counted") == ["3"]
    assert "ledger" in page.text
    assert "mailer" not in page.text
    assert form(page)["total"] == "3"
    assert await statuses(harness) == {"dead": 6}


@pytest.mark.parametrize("state", ["paused", "disabled"])
async def test_confirmation_flags_inactive_endpoints(harness: ConsoleHarness, browser: Browser, state: str) -> None:
    await create_dead_letters(harness, 1, "ledger", "mailer")
    await harness.relay.sql(
        "update endpoints set status = $1::text::endpoint_status, status_cause = 'manual' where name = 'ledger'",
        state,
    )
    page = await get_page(browser)
    assert page.values("data-on-hold") == [f"ledger:{state}"]


async def test_confirmation_flags_paused_endpoint_beyond_group_limit(harness: ConsoleHarness) -> None:
    browser = browser_with(harness, max_groups=1)
    await create_dead_letters(harness, 1, "one", "other")
    await harness.relay.sql(
        "update endpoints set name = 'mailer', status = 'paused'"
        " where id = (select id from endpoints order by id desc limit 1)"
    )
    assert (await get_page(browser, consumer="mailer")).values("data-on-hold") == ["mailer:paused"]
    assert (await get_page(browser)).texts("data-also-on-hold") == ["mailer"]


async def test_confirmation_explains_what_cannot_be_redriven(harness: ConsoleHarness, browser: Browser) -> None:
    endpoint = await harness.relay.create(name="ledger")
    await create_dead_letters(harness, 2, "mailer")
    await harness.relay.send("DELETE", f"/v1/endpoints/{endpoint['id']}")
    page = await get_page(browser)
    assert page.values("data-counted") == ["2"]
    assert page.values("data-left-alone") == ["endpoint_removed:2"]
    assert page.values("data-removed") == ["ledger"]


async def test_resend_across_customers_warns_as_for_one(harness: ConsoleHarness, browser: Browser) -> None:
    organization = await create_organization(harness.relay, uids=("ada", "bob"))
    organization.act_in("ada")
    await create_dead_letters(harness, 2, "ledger", "mailer")
    idle = await harness.relay.create(name="idle")
    await harness.relay.send("POST", f"/v1/endpoints/{idle['id']}/pause")
    await harness.relay.sql("update endpoints set status = 'paused' where name = 'ledger'")
    organization.act_in("bob")
    deleted = await harness.relay.create(name="deleted")
    await create_dead_letters(harness, 3, "shop")
    await harness.relay.send("DELETE", f"/v1/endpoints/{deleted['id']}")
    await browser.sign_in(organization.secret)

    page = await get_page(browser, customers="all")

    assert (page.values("data-counted"), page.values("data-on-hold")) == (["7"], ["ledger:paused"])
    assert page.values("data-left-alone") == ["endpoint_removed:3"]
    assert (await get_page(browser, customers="all", consumer="mailer")).values("data-on-hold") == []
    started = await browser.post(REDRIVE, form(page))
    assert (started.status, started.location) == (303, "/console/recoveries?said=bulk_started.resending-7")


async def test_cutoff_across_customers_covers_letters_dated_ahead(harness: ConsoleHarness) -> None:
    organization = await create_organization(harness.relay, uids=("ada",))
    organization.act_in("ada")
    await create_dead_letters(harness, 2)
    await harness.relay.sql("update deliveries set dead_at = dead_at + interval '1 day'")
    organization.act_in()

    counted = (await harness.relay.send("POST", "/v1/dead-letters/redrive?tenant=*", {"dry_run": True})).json()
    resent = await harness.relay.send("POST", "/v1/dead-letters/redrive?tenant=*", {"until": counted["as_of"]})

    assert counted["count"] == resent.json()["count"] == 2


async def test_only_matches_count_as_left_alone(harness: ConsoleHarness, browser: Browser) -> None:
    for event_type in ("usual.one", "usual.one", "rare.one"):
        await harness.relay.post_event(event_type)
    assert (await get_page(browser, type="rare.one")).values("data-left-alone") == ["no_route:1"]


async def test_confirmation_and_list_say_that_they_omit_skipped_events(harness, browser) -> None:
    await outage(harness.relay, 3, "gone")
    page = await get_page(browser)
    assert (page.values("data-counted"), page.values("data-left-alone")) == (["0"], ["endpoint_disabled:1"])
    listed = await browser.get("/console/dead-letters")
    assert "data-omits-skipped" in page.markup
    assert "data-omits-skipped" in listed.markup
    assert "/console/dead-letters?reason=endpoint_disabled" in listed.values("href")


async def test_dead_letter_of_a_deleted_endpoint_offers_no_resend(harness, browser) -> None:
    endpoint, _ = await outage(harness.relay, 1, "gone")
    for is_deleted in (False, True):
        links = (await browser.get("/console/dead-letters")).values("href")
        assert any("/redrive?" in link and "receipt_id" in link for link in links) is not is_deleted
        await harness.relay.send("DELETE", f"/v1/endpoints/{endpoint['id']}")


async def test_no_button_when_nothing_can_be_redriven(harness: ConsoleHarness, browser: Browser) -> None:
    await harness.relay.post_event("unmatched.event")
    page = await get_page(browser)
    assert page.values("data-counted") == ["0"]
    assert not can_continue(page)


async def test_form_that_is_sent_twice_redrives_once_beyond_the_counted_limit(harness, browser):
    await create_dead_letters(harness, 27)
    fields = form(await get_page(browser))
    (url,) = {(await browser.post(REDRIVE, fields)).location for _ in range(2)}
    assert url in (await get_page(browser)).markup
    assert progress(await finish(harness, browser, url)) == ("done", 27)
    assert (await statuses(harness), await generations(harness)) == ({"pending": 27}, {1})
    assert await harness.relay.count("audit where action like 'dead_letters.%'") == 6


async def test_redrive_skips_deliveries_that_die_after_it_starts(harness, browser):
    await create_dead_letters(harness, 12)
    url = await start(browser)
    await step(harness)
    await harness.relay.post_batch(5)
    await dead_letter_pending(harness)
    assert progress(await finish(harness, browser, url)) == ("done", 12)
    assert (await statuses(harness), await generations(harness)) == ({"dead": 10, "pending": 7}, {0, 1})


@pytest.mark.parametrize("is_renamed", [False, True])
async def test_stop_or_a_renamed_endpoint_leaves_the_rest(harness, browser, is_renamed):
    await create_dead_letters(harness, 7)
    url = await start(browser, consumer="ledger")
    await step(harness)
    assert progress(await browser.get(url)) == ("running", 5)
    await (harness.relay.sql("update endpoints set name = 'new'") if is_renamed else browser.post(f"{url}/cancel", {}))
    assert progress(await finish(harness, browser, url)) == ("canceled", 5)
    assert await statuses(harness) == {"dead": 2, "pending": 5}


async def test_concurrently_discarded_letters_are_reported_as_skipped(harness, browser):
    await create_dead_letters(harness, 5)
    url = await start(browser)
    await harness.relay.sql("update deliveries set discarded_at = now() where id = (select id from deliveries limit 1)")
    page = await finish(harness, browser, url)
    assert (progress(page), page.values("data-skipped")) == (("done", 4), ["1"])


async def test_filters_select_what_is_redriven(harness, browser):
    await create_dead_letters(harness, 2, "ledger", "mailer")
    await harness.relay.post_event("order.made")
    await dead_letter_pending(harness, "refused")
    url = await start(browser, reason="refused", consumer="mailer", type="order.*", since="2020-01-01")
    await finish(harness, browser, url)
    assert await statuses(harness) == {"dead": 5, "pending": 1}
    assert not can_continue(await get_page(browser, until="2020-01-01"))


async def test_running_jobs_are_limited(harness, browser):
    await create_dead_letters(harness, 1)
    await get_page(browser)
    for number in range(MAX_RUNNING + 1):
        await browser.post(REDRIVE, {"as_of": f"{2000 + number}-01-01T00:00:00Z"})
    assert await harness.relay.count("dead_letter_jobs") == MAX_RUNNING


@pytest.mark.parametrize("path", [REDRIVE, DISCARD])
async def test_row_link_selects_one_dead_letter(harness: ConsoleHarness, browser: Browser, path: str) -> None:
    await create_dead_letters(harness, 2, "ledger", "mailer")
    href = re.search(rf'<a href="({path}\?receipt_id=[^"]*)"', (await browser.get(PATH)).markup)
    assert href
    page = await browser.get(unescape(href[1]))
    assert page.values("data-counted") == ["1"]
    await finish(harness, browser, (await browser.post(path, {**form(page), "sure": "yes"})).location)
    (row,) = await harness.relay.sql("select count(*) from deliveries where status = 'dead' and discarded_at is null")
    assert row[0] == 3


async def test_discard_lists_letters_and_requires_confirmation(harness: ConsoleHarness, browser: Browser) -> None:
    await create_dead_letters(harness, 3)
    page = await get_page(browser, DISCARD)
    assert len(listed(page)) == 3
    assert page.values("data-counted") == ["3"]
    rejected = await browser.post(DISCARD, form(page))
    assert rejected.status == 400
    assert "sure-error" in rejected.markup
    (row,) = await harness.relay.sql("select count(*) from deliveries where discarded_at is not null")
    assert row[0] == 0
    done = await finish(harness, browser, await start(browser, DISCARD))
    assert progress(done) == ("done", 3)
    (row,) = await harness.relay.sql("select count(*) from receipts where outcome = 'closed_incomplete'")
    assert row[0] == 3


@pytest.mark.parametrize("path", [REDRIVE, DISCARD])
async def test_read_key_is_forbidden(harness: ConsoleHarness, browser: Browser, path: str) -> None:
    await create_dead_letters(harness, 1)
    fields = form(await get_page(browser, path))
    await harness.relay.credentials.key("admin")
    await browser.sign_in((await harness.relay.credentials.key("read")).secret)
    assert (await get_page(browser, path)).status == 403
    assert (await browser.post(path, {**fields, "sure": "yes"})).status == 403
    assert not await step(harness)


async def test_invalid_csrf_token_changes_nothing(harness: ConsoleHarness, browser: Browser) -> None:
    await create_dead_letters(harness, 1)
    fields = form(await get_page(browser))
    assert (await browser.post(REDRIVE, fields, csrf="0" * 64)).status == 403
    assert not await step(harness)


async def test_other_tenant_cannot_see_or_stop_a_job(harness, browser):
    await create_dead_letters(harness, 2)
    url = await start(browser)
    await harness.relay.credentials.tenant("acct_other")
    await browser.sign_in((await harness.relay.credentials.key(tenant="acct_other")).secret)
    await browser.post(f"{url}/cancel", {})
    assert (await finish(harness, browser, url)).status == 404
    assert await statuses(harness) == {"pending": 2}


@pytest.mark.parametrize(
    "wrong",
    [
        {"as_of": ""},
        {"as_of": "soon"},
        {"consumer": "unknown"},
        {"reason": HOSTILE},
    ],
)
async def test_invalid_form_redrives_nothing(harness: ConsoleHarness, browser: Browser, wrong: dict[str, str]) -> None:
    await create_dead_letters(harness, 1)
    page = await browser.post(REDRIVE, {**form(await get_page(browser)), **wrong})
    assert page.status == 400
    assert HOSTILE not in page.markup
    assert not await step(harness)


@pytest.mark.parametrize("until", ["soon", "2026-11-30T09:05:00 01:00", "2026-13-30", "2026-11-30t09:05:00z"])
async def test_invalid_until_is_rejected(browser: Browser, until: str) -> None:
    page = await get_page(browser, until=until)
    assert page.status == 400
    assert "until" in page.alert
    assert page.values("data-counted") == []


@pytest.mark.parametrize("until", ["2026-11-30T09:05:00Z", "2026-11-30T09:05:00+01:00", "2026-11-30"])
async def test_valid_until_is_kept(browser: Browser, until: str) -> None:
    page = await get_page(browser, until=until)
    assert page.status == 200
    assert page.values("data-until") == [until]


async def test_endpoint_page_links_to_its_own_redrive(harness: ConsoleHarness, browser: Browser) -> None:
    endpoint = await harness.relay.create(name="a & b")
    await create_dead_letters(harness, 2, "ledger")
    link = re.search(f'href="({REDRIVE}[^"]*)"', (await browser.get(f"/console/endpoints/{endpoint['id']}")).markup)
    assert link
    assert (await browser.get(unescape(link[1]))).values("data-counted") == ["2"]


async def test_redrive_waits_for_space(harness: ConsoleHarness, browser: Browser, tmp_path: Path) -> None:
    await create_dead_letters(harness, 40)
    with simulated_volume(harness.relay.database, tmp_path) as volume:
        volume.leave(49)
        url = await start(browser)
        with pytest.raises(StepFailed):
            await step(harness)
        assert await statuses(harness) == {"dead": 40}
        volume.leave(51)
        await harness.relay.sql("update dead_letter_jobs set next_step_at = now()")
        await finish(harness, browser, url)
    assert await statuses(harness) == {"pending": 40}
