"""Claims about re-drives and discards by the page: each is done once, of what was dead at first, and can stop."""

from __future__ import annotations

import re
from datetime import timedelta
from html import unescape
from urllib.parse import urlencode

import pytest

from relay.console.pages.dead_letters.bulk import Course, Pace, pace_of
from tests.console.test_dead_letters import PATH, kill
from tests.console.test_events import HOSTILE
from tests.console.world import Browser, ConsoleWorld, Page
from tests.support.world import real_ambient

REDRIVE = f"{PATH}/redrive"
DISCARD = f"{PATH}/discard"

_FIELD = re.compile(r'<input type="hidden" name="([^"]*)" value="([^"]*)">')
_FORM = re.compile(r'<form method="post" action="/console/dead-letters/\w+".*?</form>', re.DOTALL)
_STOP = re.compile(r'href="([^"]*/stopped[^"]*)"')


def form(page: Page) -> dict[str, str]:
    """The fields of the form that goes on, as a browser would send them."""
    found = _FORM.search(page.markup)
    assert found, page.text
    return {name: unescape(value) for name, value in _FIELD.findall(found[0]) if name != "csrf"}


def goes_on(page: Page) -> bool:
    return _FORM.search(page.markup) is not None


async def ask(browser: Browser, path: str = REDRIVE, **fields: str) -> Page:
    return await browser.get(f"{path}?{urlencode(fields)}")


async def dead(world: ConsoleWorld, count: int, *names: str) -> None:
    """So many dead letters of each of these consumers."""
    for name in names or ("ledger",):
        await world.relay.create(name=name)
    for start in range(0, count, 500):
        await world.relay.post_batch(min(500, count - start))
    await kill(world)


async def statuses(world: ConsoleWorld) -> dict[str, int]:
    rows = await world.relay.sql("select status::text, count(*) from deliveries group by 1")
    return {row[0]: row[1] for row in rows}


async def generations(world: ConsoleWorld) -> set[int]:
    return {row[0] for row in await world.relay.sql("select distinct generation from deliveries")}


async def finish(browser: Browser, page: Page, path: str = REDRIVE) -> Page:
    """Go on as long as the page offers it."""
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
    assert "3 dead letters are sent again" in page.text
    assert "ledger" in page.text
    assert "mailer" not in page.text
    assert "Re-drive 3" in page.text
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
    assert page.text.count("waits until its endpoint is resumed") == 1
    assert f"ledger ‖ {state}: waits until its endpoint is resumed" in page.text


@pytest.mark.parametrize(
    ("fields", "said"),
    [
        ({"consumer": "mailer"}, "To whom mailer ‖ paused: waits until its endpoint is resumed"),
        ({}, "what is theirs waits until they are resumed: mailer"),
    ],
)
async def test_the_page_says_so_of_a_consumer_behind_the_groups_that_it_has_looked_at(
    world: ConsoleWorld, browser: Browser, monkeypatch: pytest.MonkeyPatch, fields: dict[str, str], said: str
) -> None:
    monkeypatch.setattr("relay.console.pages.dead_letters.bulk.MOST_GROUPS", 1)
    await dead(world, 1, "one", "other")
    await world.relay.sql(
        "update endpoints set name = 'mailer', status = 'paused'"
        " where id = (select id from endpoints order by id desc limit 1)"
    )
    assert said in (await ask(browser, **fields)).text


async def test_the_page_says_what_cannot_be_redriven_and_why(world: ConsoleWorld, browser: Browser) -> None:
    endpoint = await world.relay.create(name="ledger")
    await dead(world, 2, "mailer")
    await world.relay.send("DELETE", f"/v1/endpoints/{endpoint['id']}")
    page = await ask(browser)
    assert "2 dead letters are sent again" in page.text
    assert "2 of those that fit stay where they are" in page.text
    assert "removed: stays" in page.text


@pytest.mark.parametrize(("most", "said"), [(3, "1 of those that fit stay"), (2, "Some of those that fit may stay")])
async def test_what_stays_of_a_type_is_counted_only_among_few(
    world: ConsoleWorld, browser: Browser, monkeypatch: pytest.MonkeyPatch, most: int, said: str
) -> None:
    monkeypatch.setattr("relay.console.pages.dead_letters.bulk.MOST_COUNTED", most)
    for event_type in ("usual.one", "usual.one", "rare.one"):
        await world.relay.post_event(event_type)
    assert said in (await ask(browser, type="rare.one")).text


async def test_what_nobody_can_be_sent_has_no_button(world: ConsoleWorld, browser: Browser) -> None:
    await world.relay.post_event("nobody.wants")
    page = await ask(browser)
    assert "Nothing of this can be sent again" in page.text
    assert not goes_on(page)


async def test_one_step_is_enough_for_few_and_says_what_was_done(world: ConsoleWorld, browser: Browser) -> None:
    await dead(world, 3, "ledger", "mailer")
    page = await browser.post(REDRIVE, form(await ask(browser, consumer="ledger")))
    assert "Done. 3 re-driven" in page.text
    assert not goes_on(page)
    assert await statuses(world) == {"dead": 3, "pending": 3}


async def test_2500_are_redriven_in_steps_each_once_whatever_is_sent_twice(
    world: ConsoleWorld, browser: Browser
) -> None:
    """Every form is sent twice, one of them again much later; in the middle somebody stops and goes on."""
    await dead(world, 2_500)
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
            assert "Stopped. 1 500 of 2 500 re-driven" in page.text.replace("\u202f", " ")
            assert "load delay" not in page.markup
            assert form(await browser.post(REDRIVE, first))["done"] == "500"
    assert done == [500, 1000, 1500, 2000]
    assert "Done. 2 500 re-driven" in page.text.replace("\u202f", " ")
    assert await statuses(world) == {"pending": 2_500}
    assert await generations(world) == {1}


async def test_what_dies_meanwhile_or_again_is_not_sent(world: ConsoleWorld, browser: Browser) -> None:
    await dead(world, 1_200)
    page = await browser.post(REDRIVE, form(await ask(browser)))
    await world.relay.post_batch(5)
    await kill(world)
    page = await finish(browser, page)
    assert "Done. 1 200 re-driven" in page.text.replace("\u202f", " ")
    assert await statuses(world) == {"dead": 505, "pending": 700}
    assert await generations(world) == {0, 1}


async def test_a_page_that_is_closed_leaves_nothing_half_done(world: ConsoleWorld, browser: Browser) -> None:
    await dead(world, 700)
    await browser.post(REDRIVE, form(await ask(browser)))
    assert await statuses(world) == {"dead": 200, "pending": 500}
    assert "200 dead letters are sent again" in (await ask(browser)).text


async def test_what_others_took_meanwhile_is_said(world: ConsoleWorld, browser: Browser) -> None:
    await dead(world, 5)
    asked = form(await ask(browser))
    await world.relay.sql("update deliveries set discarded_at = now() where id = (select id from deliveries limit 1)")
    page = await browser.post(REDRIVE, asked)
    assert "Done. 4 re-driven" in page.text
    assert "1 that had been counted were left out" in page.text


async def test_of_very_many_the_count_goes_on_as_they_are_done(
    world: ConsoleWorld, browser: Browser, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("relay.console.pages.dead_letters.bulk.MOST_COUNTED", 4)
    monkeypatch.setattr("relay.console.pages.dead_letters.bulk.STEP", 3)
    await dead(world, 10)
    page = await ask(browser)
    assert "Re-drive 4+" in page.text
    seen = []
    while goes_on(page):
        page = await browser.post(REDRIVE, form(page))
        if goes_on(page):
            seen.append((form(page)["done"], form(page)["total"], form(page).get("more", "")))
    assert seen == [("3", "4", "yes"), ("6", "10", ""), ("9", "10", "")]
    assert "Done. 10 re-driven" in page.text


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
    assert "1 dead letter is" in page.text
    await finish(browser, await browser.post(path, {**form(page), "sure": "yes"}), path)
    (row,) = await world.relay.sql("select count(*) from deliveries where status = 'dead' and discarded_at is null")
    assert row[0] == 3


async def test_a_discard_shows_what_is_lost_and_wants_to_hear_it(world: ConsoleWorld, browser: Browser) -> None:
    await dead(world, 3)
    page = await ask(browser, DISCARD)
    assert "What is lost" in page.text
    assert "3 dead letters are given up" in page.text
    refused = await browser.post(DISCARD, form(page))
    assert refused.status == 400
    assert "Say so, or nothing is discarded" in refused.text
    assert "sure-wrong" in refused.markup
    (row,) = await world.relay.sql("select count(*) from deliveries where discarded_at is not null")
    assert row[0] == 0
    done = await browser.post(DISCARD, {**form(page), "sure": "yes"})
    assert "Done. 3 discarded" in done.text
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
    assert "Done. 0 re-driven" in page.text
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
    assert "Done. 1 re-driven" in page.text


@pytest.mark.parametrize("until", ["soon", "2026-11-30T09:05:00 01:00", "2026-13-30", "2026-11-30t09:05:00z"])
async def test_a_bad_end_is_said(browser: Browser, until: str) -> None:
    page = await ask(browser, until=until)
    assert page.status == 400
    assert "until" in page.text
    assert "Nothing of this" not in page.text


@pytest.mark.parametrize("until", ["2026-11-30T09:05:00Z", "2026-11-30T09:05:00+01:00", "2026-11-30"])
async def test_a_good_end_is_kept(browser: Browser, until: str) -> None:
    page = await ask(browser, until=until)
    assert page.status == 200
    assert until in page.text


async def test_htmx_is_shown_a_fault_as_a_success(world: ConsoleWorld, browser: Browser) -> None:
    """It would leave the page as it is otherwise, as if the change went on."""
    await dead(world, 1)
    fields = {**form(await ask(browser)), "cursor": "nonsense"}
    browser.headers.append(("HX-Request", "true"))
    page = await browser.post(REDRIVE, fields)
    assert page.status == 200
    assert "It stands still" in page.text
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
    assert "Stopped. 0 of 7" in page.text


async def test_a_link_cannot_tick_the_box_of_a_discard(world: ConsoleWorld, browser: Browser) -> None:
    await dead(world, 2)
    page = await ask(browser, f"{DISCARD}/stopped", as_of="2099-01-01T00:00:00Z", run="b" * 32)
    assert (await browser.post(DISCARD, form(page))).status == 400
    assert "Done. 2 discarded" in (await browser.post(DISCARD, {**form(page), "sure": "yes"})).text


async def test_the_page_of_an_endpoint_leads_to_a_redrive_of_its_own(world: ConsoleWorld, browser: Browser) -> None:
    endpoint = await world.relay.create(name="a & b")
    await dead(world, 2, "ledger")
    link = re.search(f'href="({REDRIVE}[^"]*)"', (await browser.get(f"/console/endpoints/{endpoint['id']}")).markup)
    assert link
    assert "2 dead letters are sent again" in (await browser.get(unescape(link[1]))).text
