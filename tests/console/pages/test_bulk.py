"""Test bulk re-drives and discards. Steps are idempotent, cover only existing dead letters, and can be stopped."""

from __future__ import annotations

import re
from datetime import timedelta
from html import unescape
from urllib.parse import urlencode

import pytest

from relay.console.deps import BulkLimits
from relay.console.pages.dead_letters.bulk import BulkJob, Throughput, throughput
from tests.console.harness import Browser, ConsoleHarness, Page
from tests.console.pages.test_dead_letters import PATH, dead_letter_pending
from tests.console.pages.test_events import HOSTILE, listed
from tests.support.runtime import real_runtime

REDRIVE = f"{PATH}/redrive"
DISCARD = f"{PATH}/discard"

_FIELD = re.compile(r'<input type="hidden" name="([^"]*)" value="([^"]*)">')
_FORM = re.compile(r'<form method="post" action="/console/dead-letters/\w+".*?</form>', re.DOTALL)
_STOP = re.compile(r'href="([^"]*/stopped[^"]*)"')


@pytest.fixture
def browser(harness: ConsoleHarness) -> Browser:
    return browser_with(harness, step=5, max_counted=25)


def browser_with(harness: ConsoleHarness, **limits: int) -> Browser:
    return ConsoleHarness.wrapping(harness.relay, bulk=BulkLimits(**limits)).browser()


def progress(page: Page) -> tuple[str, int]:
    """Return the state of the bulk operation and the number of dead letters that it has moved."""
    (state,), (done,) = page.values("data-progress"), page.values("data-done")
    return state, int(done)


def form(page: Page) -> dict[str, str]:
    """Return the fields of the form for the next step, as a browser would submit them."""
    found = _FORM.search(page.markup)
    assert found, page.text
    return {name: unescape(value) for name, value in _FIELD.findall(found[0]) if name != "csrf"}


def can_continue(page: Page) -> bool:
    return _FORM.search(page.markup) is not None


async def get_page(browser: Browser, path: str = REDRIVE, **fields: str) -> Page:
    return await browser.get(f"{path}?{urlencode(fields)}")


async def create_dead_letters(harness: ConsoleHarness, count: int, *names: str) -> None:
    """Create an endpoint for each name, with `count` dead letters each."""
    for name in names or ("ledger",):
        await harness.relay.create(name=name)
    await harness.relay.post_batch(count)
    await dead_letter_pending(harness)


async def statuses(harness: ConsoleHarness) -> dict[str, int]:
    rows = await harness.relay.sql("select status::text, count(*) from deliveries group by 1")
    return {row[0]: row[1] for row in rows}


async def generations(harness: ConsoleHarness) -> set[int]:
    return {row[0] for row in await harness.relay.sql("select distinct generation from deliveries")}


async def finish(browser: Browser, page: Page, path: str = REDRIVE) -> Page:
    """Submit steps until none is left."""
    steps = 0
    while can_continue(page):
        page = await browser.post(path, form(page))
        assert page.status == 200, page.text
        steps += 1
        assert steps < 50
    return page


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
        "update endpoints set status = $1::text::endpoint_status, status_reason = 'it said 410' where name = 'ledger'",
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
    assert page.values("data-left-over") == ["2"]
    assert page.values("data-removed") == ["ledger"]


@pytest.mark.parametrize(("max_counted", "left_over"), [(3, "1"), (2, "unknown")])
async def test_remainder_for_type_filter_is_counted_only_below_limit(
    harness: ConsoleHarness, max_counted: int, left_over: str
) -> None:
    for event_type in ("usual.one", "usual.one", "rare.one"):
        await harness.relay.post_event(event_type)
    assert (await get_page(browser_with(harness, max_counted=max_counted), type="rare.one")).values(
        "data-left-over"
    ) == [left_over]


async def test_no_button_when_nothing_can_be_redriven(harness: ConsoleHarness, browser: Browser) -> None:
    await harness.relay.post_event("unmatched.event")
    page = await get_page(browser)
    assert page.values("data-counted") == ["0"]
    assert not can_continue(page)


async def test_small_redrive_finishes_in_one_step(harness: ConsoleHarness, browser: Browser) -> None:
    await create_dead_letters(harness, 3, "ledger", "mailer")
    page = await browser.post(REDRIVE, form(await get_page(browser, consumer="ledger")))
    assert progress(page) == ("done", 3)
    assert not can_continue(page)
    assert await statuses(harness) == {"dead": 3, "pending": 3}


async def test_redrive_steps_are_idempotent(harness: ConsoleHarness, browser: Browser) -> None:
    """Every form is submitted twice, and the first again much later. The user stops and resumes halfway."""
    await create_dead_letters(harness, 25)
    first = form(await get_page(browser))
    page = await browser.post(REDRIVE, first)
    done = [int(form(page)["done"])]
    for number in range(4):
        fields = form(page)
        once = await browser.post(REDRIVE, fields)
        again = await browser.post(REDRIVE, fields)
        assert (can_continue(once), once.status) == (can_continue(again), again.status)
        page = once
        if can_continue(once):
            assert {**form(again), "clock": ""} == {**form(once), "clock": ""}
            done.append(int(form(once)["done"]))
        if number == 1:
            stop = _STOP.search(page.markup)
            assert stop
            page = await browser.get(unescape(stop[1]))
            assert (progress(page), page.values("data-total")) == (("stopped", 15), ["25"])
            assert "load delay" not in page.markup
            assert form(await browser.post(REDRIVE, first))["done"] == "5"
    assert done == [5, 10, 15, 20]
    assert progress(page) == ("done", 25)
    assert await statuses(harness) == {"pending": 25}
    assert await generations(harness) == {1}


async def test_redrive_skips_deliveries_that_die_after_it_starts(harness: ConsoleHarness, browser: Browser) -> None:
    await create_dead_letters(harness, 12)
    page = await browser.post(REDRIVE, form(await get_page(browser)))
    await harness.relay.post_batch(5)
    await dead_letter_pending(harness)
    page = await finish(browser, page)
    assert progress(page) == ("done", 12)
    assert await statuses(harness) == {"dead": 10, "pending": 7}
    assert await generations(harness) == {0, 1}


async def test_abandoned_redrive_leaves_consistent_state(harness: ConsoleHarness, browser: Browser) -> None:
    await create_dead_letters(harness, 7)
    await browser.post(REDRIVE, form(await get_page(browser)))
    assert await statuses(harness) == {"dead": 2, "pending": 5}
    assert (await get_page(browser)).values("data-counted") == ["2"]


async def test_concurrently_discarded_letters_are_reported_as_skipped(
    harness: ConsoleHarness, browser: Browser
) -> None:
    await create_dead_letters(harness, 5)
    fields = form(await get_page(browser))
    await harness.relay.sql("update deliveries set discarded_at = now() where id = (select id from deliveries limit 1)")
    page = await browser.post(REDRIVE, fields)
    assert progress(page) == ("done", 4)
    assert page.values("data-skipped") == ["1"]


async def test_capped_total_is_recounted_during_redrive(harness: ConsoleHarness) -> None:
    browser = browser_with(harness, step=3, max_counted=4)
    await create_dead_letters(harness, 10)
    page = await get_page(browser)
    assert page.values("data-counted") == ["4+"]
    steps = []
    while can_continue(page):
        page = await browser.post(REDRIVE, form(page))
        if can_continue(page):
            steps.append((form(page)["done"], form(page)["total"], form(page).get("more", "")))
    assert steps == [("3", "4", "yes"), ("6", "10", ""), ("9", "10", "")]
    assert progress(page) == ("done", 10)


async def test_filters_select_what_is_redriven(harness: ConsoleHarness, browser: Browser) -> None:
    await create_dead_letters(harness, 2, "ledger", "mailer")
    await harness.relay.post_event("order.made")
    await dead_letter_pending(harness, "refused")
    await finish(
        browser, await get_page(browser, reason="refused", consumer="mailer", type="order.*", since="2020-01-01")
    )
    assert await statuses(harness) == {"dead": 5, "pending": 1}
    await finish(browser, await get_page(browser, until="2020-01-01"))
    assert await statuses(harness) == {"dead": 5, "pending": 1}


@pytest.mark.parametrize("path", [REDRIVE, DISCARD])
async def test_row_link_selects_one_dead_letter(harness: ConsoleHarness, browser: Browser, path: str) -> None:
    await create_dead_letters(harness, 2, "ledger", "mailer")
    href = re.search(rf'<a href="({path}\?receipt_id=[^"]*)"', (await browser.get(PATH)).markup)
    assert href
    page = await browser.get(unescape(href[1]))
    assert page.values("data-counted") == ["1"]
    await finish(browser, await browser.post(path, {**form(page), "sure": "yes"}), path)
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
    done = await browser.post(DISCARD, {**form(page), "sure": "yes"})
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
    assert (await browser.get(f"{path}/stopped?{urlencode(fields)}")).status == 403
    assert (await browser.post(path, {**fields, "sure": "yes"})).status == 403
    assert await statuses(harness) == {"dead": 1}


async def test_invalid_csrf_token_changes_nothing(harness: ConsoleHarness, browser: Browser) -> None:
    await create_dead_letters(harness, 1)
    fields = form(await get_page(browser))
    assert (await browser.post(REDRIVE, fields, csrf="0" * 64)).status == 403
    assert await statuses(harness) == {"dead": 1}


async def test_redrive_does_not_affect_other_tenants(harness: ConsoleHarness, browser: Browser) -> None:
    await create_dead_letters(harness, 2)
    fields = form(await get_page(browser))
    await harness.relay.credentials.tenant("acct_other")
    await browser.sign_in((await harness.relay.credentials.key(tenant="acct_other")).secret)
    page = await browser.post(REDRIVE, fields)
    assert progress(page) == ("done", 0)
    assert await statuses(harness) == {"dead": 2}


@pytest.mark.parametrize(
    "wrong",
    [
        {"run": "x"},
        {"as_of": ""},
        {"as_of": "soon"},
        {"cursor": "nonsense"},
        {"consumer": "unknown"},
        {"reason": HOSTILE},
    ],
)
async def test_invalid_form_redrives_nothing(harness: ConsoleHarness, browser: Browser, wrong: dict[str, str]) -> None:
    await create_dead_letters(harness, 1)
    page = await browser.post(REDRIVE, {**form(await get_page(browser)), **wrong})
    assert page.status == 400
    assert HOSTILE not in page.markup
    assert await statuses(harness) == {"dead": 1}


async def test_invalid_progress_numbers_are_ignored(harness: ConsoleHarness, browser: Browser) -> None:
    await create_dead_letters(harness, 1)
    invalid = {"total": "-1", "done": "9" * 99, "step": "x", "base": "٣", "clock": "then"}
    page = await browser.post(REDRIVE, {**form(await get_page(browser)), **invalid})
    assert progress(page) == ("done", 1)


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
    assert until in page.text


async def test_htmx_receives_errors_with_status_200(harness: ConsoleHarness, browser: Browser) -> None:
    """htmx ignores error responses, so the operation would otherwise appear to be still running."""
    await create_dead_letters(harness, 1)
    fields = {**form(await get_page(browser)), "cursor": "nonsense"}
    browser.headers.append(("HX-Request", "true"))
    page = await browser.post(REDRIVE, fields)
    assert page.status == 200
    assert progress(page) == ("failed", 0)
    assert "load delay" not in page.markup


def bulk_progress(**change: object) -> BulkJob:
    defaults = BulkJob(fields={}, until="2026-11-30T09:05:00Z", run="0" * 32, total=100, done=50)
    return BulkJob(**{**{name: getattr(defaults, name) for name in BulkJob.__slots__}, **change})


def test_pace_counts_only_progress_since_last_resume() -> None:
    now = real_runtime().now()
    assert throughput(bulk_progress(clock="", base=0), now) == Throughput(None, None)
    assert throughput(bulk_progress(clock=now.isoformat()), now) == Throughput(None, None)
    assert throughput(bulk_progress(clock="2026-11-30"), now) == Throughput(None, None)
    ago = now - timedelta(days=365)
    assert throughput(bulk_progress(clock=ago.isoformat(), base=50), now) == Throughput(None, None)
    seconds = (now - ago).total_seconds()
    assert throughput(bulk_progress(clock=ago.isoformat(), base=25), now) == Throughput(25 / seconds, 50 * seconds / 25)
    assert throughput(bulk_progress(clock=ago.isoformat(), base=25, more=True), now) == Throughput(25 / seconds, None)


@pytest.mark.parametrize("path", [REDRIVE, DISCARD])
async def test_link_cannot_understate_total(harness: ConsoleHarness, browser: Browser, path: str) -> None:
    await create_dead_letters(harness, 7)
    page = await get_page(browser, f"{path}/stopped", as_of="2099-01-01T00:00:00Z", run="b" * 32, total="1", step="2")
    assert (progress(page), page.values("data-total")) == (("stopped", 0), ["7"])


async def test_link_cannot_preconfirm_discard(harness: ConsoleHarness, browser: Browser) -> None:
    await create_dead_letters(harness, 2)
    page = await get_page(browser, f"{DISCARD}/stopped", as_of="2099-01-01T00:00:00Z", run="b" * 32)
    assert (await browser.post(DISCARD, form(page))).status == 400
    assert progress(await browser.post(DISCARD, {**form(page), "sure": "yes"})) == ("done", 2)


async def test_endpoint_page_links_to_its_own_redrive(harness: ConsoleHarness, browser: Browser) -> None:
    endpoint = await harness.relay.create(name="a & b")
    await create_dead_letters(harness, 2, "ledger")
    link = re.search(f'href="({REDRIVE}[^"]*)"', (await browser.get(f"/console/endpoints/{endpoint['id']}")).markup)
    assert link
    assert (await browser.get(unescape(link[1]))).values("data-counted") == ["2"]
