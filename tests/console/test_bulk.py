"""Test bulk re-drives and discards. Steps are idempotent, cover only existing dead letters, and can be stopped."""

from __future__ import annotations

import re
from datetime import timedelta
from html import unescape
from urllib.parse import urlencode

import pytest

from relay.console.deps import BulkLimits
from relay.console.pages.dead_letters.bulk import Course, Pace, pace_of
from tests.console.test_dead_letters import PATH, kill
from tests.console.test_events import HOSTILE, listed
from tests.console.world import Browser, ConsoleWorld, Page
from tests.support.world import real_ambient

REDRIVE = f"{PATH}/redrive"
DISCARD = f"{PATH}/discard"

_FIELD = re.compile(r'<input type="hidden" name="([^"]*)" value="([^"]*)">')
_FORM = re.compile(r'<form method="post" action="/console/dead-letters/\w+".*?</form>', re.DOTALL)
_STOP = re.compile(r'href="([^"]*/stopped[^"]*)"')


@pytest.fixture
def browser(world: ConsoleWorld) -> Browser:
    return browser_with(world, step=5, max_counted=25)


def browser_with(world: ConsoleWorld, **limits: int) -> Browser:
    return ConsoleWorld.beside(world.relay, bulk=BulkLimits(**limits)).browser()


def progress(page: Page) -> tuple[str, int]:
    """Return the state of the bulk operation and the number of dead letters that it has moved."""
    (state,), (done,) = page.values("data-progress"), page.values("data-done")
    return state, int(done)


def form(page: Page) -> dict[str, str]:
    """Return the fields of the form for the next step, as a browser would submit them."""
    found = _FORM.search(page.markup)
    assert found, page.text
    return {name: unescape(value) for name, value in _FIELD.findall(found[0]) if name != "csrf"}


def goes_on(page: Page) -> bool:
    return _FORM.search(page.markup) is not None


async def ask(browser: Browser, path: str = REDRIVE, **fields: str) -> Page:
    return await browser.get(f"{path}?{urlencode(fields)}")


async def dead(world: ConsoleWorld, count: int, *names: str) -> None:
    """Create an endpoint for each name, with `count` dead letters each."""
    for name in names or ("ledger",):
        await world.relay.create(name=name)
    await world.relay.post_batch(count)
    await kill(world)


async def statuses(world: ConsoleWorld) -> dict[str, int]:
    rows = await world.relay.sql("select status::text, count(*) from deliveries group by 1")
    return {row[0]: row[1] for row in rows}


async def generations(world: ConsoleWorld) -> set[int]:
    return {row[0] for row in await world.relay.sql("select distinct generation from deliveries")}


async def finish(browser: Browser, page: Page, path: str = REDRIVE) -> Page:
    """Submit steps until none is left."""
    steps = 0
    while goes_on(page):
        page = await browser.post(path, form(page))
        assert page.status == 200, page.text
        steps += 1
        assert steps < 50
    return page


async def test_the_page_says_first_how_many_and_to_whom(world: ConsoleWorld, browser: Browser) -> None:
    await dead(world, 3, "ledger", "mailer")
    page = await ask(browser, consumer="ledger")
    assert page.values("data-counted") == ["3"]
    assert "ledger" in page.text
    assert "mailer" not in page.text
    assert form(page)["total"] == "3"
    assert await statuses(world) == {"dead": 6}


@pytest.mark.parametrize("state", ["paused", "disabled"])
async def test_the_page_says_whose_endpoint_nothing_is_sent_to(
    world: ConsoleWorld, browser: Browser, state: str
) -> None:
    await dead(world, 1, "ledger", "mailer")
    await world.relay.sql(
        "update endpoints set status = $1::text::endpoint_status, status_reason = 'it said 410' where name = 'ledger'",
        state,
    )
    page = await ask(browser)
    assert page.values("data-held") == [f"ledger:{state}"]


async def test_the_page_says_so_of_a_consumer_behind_the_groups_that_it_has_looked_at(world: ConsoleWorld) -> None:
    browser = browser_with(world, max_groups=1)
    await dead(world, 1, "one", "other")
    await world.relay.sql(
        "update endpoints set name = 'mailer', status = 'paused'"
        " where id = (select id from endpoints order by id desc limit 1)"
    )
    assert (await ask(browser, consumer="mailer")).values("data-held") == ["mailer:paused"]
    assert (await ask(browser)).texts("data-also-held") == ["mailer"]


async def test_the_page_says_what_cannot_be_redriven_and_why(world: ConsoleWorld, browser: Browser) -> None:
    endpoint = await world.relay.create(name="ledger")
    await dead(world, 2, "mailer")
    await world.relay.send("DELETE", f"/v1/endpoints/{endpoint['id']}")
    page = await ask(browser)
    assert page.values("data-counted") == ["2"]
    assert page.values("data-left-over") == ["2"]
    assert page.values("data-removed") == ["ledger"]


@pytest.mark.parametrize(("most", "left_over"), [(3, "1"), (2, "unknown")])
async def test_what_stays_of_a_type_is_counted_only_among_few(world: ConsoleWorld, most: int, left_over: str) -> None:
    for event_type in ("usual.one", "usual.one", "rare.one"):
        await world.relay.post_event(event_type)
    assert (await ask(browser_with(world, max_counted=most), type="rare.one")).values("data-left-over") == [left_over]


async def test_what_nobody_can_be_sent_has_no_button(world: ConsoleWorld, browser: Browser) -> None:
    await world.relay.post_event("nobody.wants")
    page = await ask(browser)
    assert page.values("data-counted") == ["0"]
    assert not goes_on(page)


async def test_one_step_is_enough_for_few_and_says_what_was_done(world: ConsoleWorld, browser: Browser) -> None:
    await dead(world, 3, "ledger", "mailer")
    page = await browser.post(REDRIVE, form(await ask(browser, consumer="ledger")))
    assert progress(page) == ("done", 3)
    assert not goes_on(page)
    assert await statuses(world) == {"dead": 3, "pending": 3}


async def test_many_are_redriven_in_steps_each_once_whatever_is_sent_twice(
    world: ConsoleWorld, browser: Browser
) -> None:
    """Every form is submitted twice, and the first again much later. The user stops and resumes halfway."""
    await dead(world, 25)
    first = form(await ask(browser))
    page = await browser.post(REDRIVE, first)
    done = [int(form(page)["done"])]
    for number in range(4):
        fields = form(page)
        once = await browser.post(REDRIVE, fields)
        again = await browser.post(REDRIVE, fields)
        assert (goes_on(once), once.status) == (goes_on(again), again.status)
        page = once
        if goes_on(once):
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
    assert await statuses(world) == {"pending": 25}
    assert await generations(world) == {1}


async def test_what_dies_meanwhile_or_again_is_not_sent(world: ConsoleWorld, browser: Browser) -> None:
    await dead(world, 12)
    page = await browser.post(REDRIVE, form(await ask(browser)))
    await world.relay.post_batch(5)
    await kill(world)
    page = await finish(browser, page)
    assert progress(page) == ("done", 12)
    assert await statuses(world) == {"dead": 10, "pending": 7}
    assert await generations(world) == {0, 1}


async def test_a_page_that_is_closed_leaves_nothing_half_done(world: ConsoleWorld, browser: Browser) -> None:
    await dead(world, 7)
    await browser.post(REDRIVE, form(await ask(browser)))
    assert await statuses(world) == {"dead": 2, "pending": 5}
    assert (await ask(browser)).values("data-counted") == ["2"]


async def test_what_others_took_meanwhile_is_said(world: ConsoleWorld, browser: Browser) -> None:
    await dead(world, 5)
    asked = form(await ask(browser))
    await world.relay.sql("update deliveries set discarded_at = now() where id = (select id from deliveries limit 1)")
    page = await browser.post(REDRIVE, asked)
    assert progress(page) == ("done", 4)
    assert page.values("data-skipped") == ["1"]


async def test_of_very_many_the_count_goes_on_as_they_are_done(world: ConsoleWorld) -> None:
    browser = browser_with(world, step=3, max_counted=4)
    await dead(world, 10)
    page = await ask(browser)
    assert page.values("data-counted") == ["4+"]
    seen = []
    while goes_on(page):
        page = await browser.post(REDRIVE, form(page))
        if goes_on(page):
            seen.append((form(page)["done"], form(page)["total"], form(page).get("more", "")))
    assert seen == [("3", "4", "yes"), ("6", "10", ""), ("9", "10", "")]
    assert progress(page) == ("done", 10)


async def test_a_filter_of_any_kind_chooses_what_is_redriven(world: ConsoleWorld, browser: Browser) -> None:
    await dead(world, 2, "ledger", "mailer")
    await world.relay.post_event("order.made")
    await kill(world, "refused")
    await finish(browser, await ask(browser, reason="refused", consumer="mailer", type="order.*", since="2020-01-01"))
    assert await statuses(world) == {"dead": 5, "pending": 1}
    await finish(browser, await ask(browser, until="2020-01-01"))
    assert await statuses(world) == {"dead": 5, "pending": 1}


@pytest.mark.parametrize("path", [REDRIVE, DISCARD])
async def test_one_is_chosen_by_its_row(world: ConsoleWorld, browser: Browser, path: str) -> None:
    await dead(world, 2, "ledger", "mailer")
    href = re.search(rf'<a href="({path}\?receipt_id=[^"]*)"', (await browser.get(PATH)).markup)
    assert href
    page = await browser.get(unescape(href[1]))
    assert page.values("data-counted") == ["1"]
    await finish(browser, await browser.post(path, {**form(page), "sure": "yes"}), path)
    (row,) = await world.relay.sql("select count(*) from deliveries where status = 'dead' and discarded_at is null")
    assert row[0] == 3


async def test_a_discard_shows_what_is_lost_and_wants_to_hear_it(world: ConsoleWorld, browser: Browser) -> None:
    await dead(world, 3)
    page = await ask(browser, DISCARD)
    assert len(listed(page)) == 3
    assert page.values("data-counted") == ["3"]
    refused = await browser.post(DISCARD, form(page))
    assert refused.status == 400
    assert "sure-error" in refused.markup
    (row,) = await world.relay.sql("select count(*) from deliveries where discarded_at is not null")
    assert row[0] == 0
    done = await browser.post(DISCARD, {**form(page), "sure": "yes"})
    assert progress(done) == ("done", 3)
    (row,) = await world.relay.sql("select count(*) from receipts where outcome = 'closed_incomplete'")
    assert row[0] == 3


@pytest.mark.parametrize("path", [REDRIVE, DISCARD])
async def test_a_key_that_may_only_read_is_refused(world: ConsoleWorld, browser: Browser, path: str) -> None:
    await dead(world, 1)
    fields = form(await ask(browser, path))
    await world.relay.credentials.key("admin")
    await browser.sign_in((await world.relay.credentials.key("read")).secret)
    assert (await ask(browser, path)).status == 403
    assert (await browser.get(f"{path}/stopped?{urlencode(fields)}")).status == 403
    assert (await browser.post(path, {**fields, "sure": "yes"})).status == 403
    assert await statuses(world) == {"dead": 1}


async def test_a_form_without_its_token_changes_nothing(world: ConsoleWorld, browser: Browser) -> None:
    await dead(world, 1)
    fields = form(await ask(browser))
    assert (await browser.post(REDRIVE, fields, csrf="0" * 64)).status == 403
    assert await statuses(world) == {"dead": 1}


async def test_nobody_moves_what_is_another_tenants(world: ConsoleWorld, browser: Browser) -> None:
    await dead(world, 2)
    fields = form(await ask(browser))
    await world.relay.credentials.tenant("acct_other")
    await browser.sign_in((await world.relay.credentials.key(tenant="acct_other")).secret)
    page = await browser.post(REDRIVE, fields)
    assert progress(page) == ("done", 0)
    assert await statuses(world) == {"dead": 2}


@pytest.mark.parametrize(
    "wrong",
    [
        {"run": "x"},
        {"as_of": ""},
        {"as_of": "soon"},
        {"cursor": "nonsense"},
        {"consumer": "nobody"},
        {"reason": HOSTILE},
    ],
)
async def test_a_form_that_is_not_ours_moves_nothing(
    world: ConsoleWorld, browser: Browser, wrong: dict[str, str]
) -> None:
    await dead(world, 1)
    page = await browser.post(REDRIVE, {**form(await ask(browser)), **wrong})
    assert page.status == 400
    assert HOSTILE not in page.markup
    assert await statuses(world) == {"dead": 1}


async def test_numbers_of_a_form_that_are_none_count_as_nothing(world: ConsoleWorld, browser: Browser) -> None:
    await dead(world, 1)
    odd = {"total": "-1", "done": "9" * 99, "step": "x", "base": "٣", "clock": "then"}
    page = await browser.post(REDRIVE, {**form(await ask(browser)), **odd})
    assert progress(page) == ("done", 1)


@pytest.mark.parametrize("until", ["soon", "2026-11-30T09:05:00 01:00", "2026-13-30", "2026-11-30t09:05:00z"])
async def test_a_bad_end_is_said(browser: Browser, until: str) -> None:
    page = await ask(browser, until=until)
    assert page.status == 400
    assert "until" in page.alert
    assert page.values("data-counted") == []


@pytest.mark.parametrize("until", ["2026-11-30T09:05:00Z", "2026-11-30T09:05:00+01:00", "2026-11-30"])
async def test_a_good_end_is_kept(browser: Browser, until: str) -> None:
    page = await ask(browser, until=until)
    assert page.status == 200
    assert until in page.text


async def test_htmx_is_shown_a_fault_as_a_success(world: ConsoleWorld, browser: Browser) -> None:
    """htmx ignores error responses, so the operation would otherwise appear to be still running."""
    await dead(world, 1)
    fields = {**form(await ask(browser)), "cursor": "nonsense"}
    browser.headers.append(("HX-Request", "true"))
    page = await browser.post(REDRIVE, fields)
    assert page.status == 200
    assert progress(page) == ("failed", 0)
    assert "load delay" not in page.markup


def course(**change: object) -> Course:
    made = Course(fields={}, until="2026-11-30T09:05:00Z", run="0" * 32, total=100, done=50)
    return Course(**{**{name: getattr(made, name) for name in Course.__slots__}, **change})


def test_the_pace_is_of_this_stretch_alone() -> None:
    now = real_ambient().now()
    assert pace_of(course(clock="", base=0), now) == Pace(None, None)
    assert pace_of(course(clock=now.isoformat()), now) == Pace(None, None)
    assert pace_of(course(clock="2026-11-30"), now) == Pace(None, None)
    ago = now - timedelta(days=365)
    assert pace_of(course(clock=ago.isoformat(), base=50), now) == Pace(None, None)
    seconds = (now - ago).total_seconds()
    assert pace_of(course(clock=ago.isoformat(), base=25), now) == Pace(25 / seconds, 50 * seconds / 25)
    assert pace_of(course(clock=ago.isoformat(), base=25, more=True), now) == Pace(25 / seconds, None)


@pytest.mark.parametrize("path", [REDRIVE, DISCARD])
async def test_a_link_cannot_make_much_look_like_little(world: ConsoleWorld, browser: Browser, path: str) -> None:
    await dead(world, 7)
    page = await ask(browser, f"{path}/stopped", as_of="2099-01-01T00:00:00Z", run="b" * 32, total="1", step="2")
    assert (progress(page), page.values("data-total")) == (("stopped", 0), ["7"])


async def test_a_link_cannot_tick_the_box_of_a_discard(world: ConsoleWorld, browser: Browser) -> None:
    await dead(world, 2)
    page = await ask(browser, f"{DISCARD}/stopped", as_of="2099-01-01T00:00:00Z", run="b" * 32)
    assert (await browser.post(DISCARD, form(page))).status == 400
    assert progress(await browser.post(DISCARD, {**form(page), "sure": "yes"})) == ("done", 2)


async def test_the_page_of_an_endpoint_leads_to_a_redrive_of_its_own(world: ConsoleWorld, browser: Browser) -> None:
    endpoint = await world.relay.create(name="a & b")
    await dead(world, 2, "ledger")
    link = re.search(f'href="({REDRIVE}[^"]*)"', (await browser.get(f"/console/endpoints/{endpoint['id']}")).markup)
    assert link
    assert (await browser.get(unescape(link[1]))).values("data-counted") == ["2"]
