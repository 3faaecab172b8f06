"""Test the dead letters page: grouping, filters, pagination and escaping."""

from __future__ import annotations

import re
from dataclasses import replace
from html import unescape
from urllib.parse import urlencode

import pytest

from relay.store.dead_letters.listing import DeadLetters
from tests.console.test_events import HOSTILE, listed, ways
from tests.console.world import Browser, ConsoleWorld, Page

PATH = "/console/dead-letters"
KILL = (
    "update deliveries set status = 'dead', dead_at = now(), attempts = 3, dead_reason = $1::text::dead_reason"
    " where status = 'pending' and ($2::text is null or endpoint_id in (select id from endpoints where name = $2))"
)

_ROW = re.compile(r"<tr>\s*<th scope=\"row\">(.*?)</tr>", re.DOTALL)
_TAG = re.compile(r"<[^>]*>")


async def kill(world: ConsoleWorld, reason: str = "exhausted", *, of: str | None = None) -> None:
    """Move pending deliveries to the dead-letter queue."""
    await world.relay.sql(KILL, reason, of)


async def ask(browser: Browser, **fields: str) -> Page:
    return await browser.get(f"{PATH}?{urlencode(fields)}")


def groups(page: Page) -> list[str]:
    """Return the text of each group's row."""
    return [" ".join(unescape(_TAG.sub(" ", row)).split()) for row in _ROW.findall(page.markup)]


async def test_dead_letters_are_grouped_by_consumer_and_reason_the_newest_first(
    world: ConsoleWorld, browser: Browser
) -> None:
    await world.relay.post_event("nobody.wants")
    for name in ("ledger", "mailer"):
        await world.relay.create(name=name, event_types=["invoice.*"])
    await world.relay.post_batch(3)
    await kill(world, of="ledger")
    await kill(world, "refused", of="mailer")
    shown = groups(await browser.get(PATH))
    assert [row.split(" ")[0] for row in shown[:2]] == ["mailer", "ledger"]
    assert " 3 " in shown[0]
    assert "refused" in shown[0]
    assert " 3 " in shown[1]
    assert "no_route" in shown[2]


async def test_a_group_leads_to_its_list_and_that_to_receipts(world: ConsoleWorld, browser: Browser) -> None:
    await world.relay.create(name="ledger")
    (accepted,) = await world.relay.post_batch(1)
    await kill(world)
    page = await browser.get(PATH)
    href = re.search(r'<th scope="row"><a class="mono" href="([^"]*)"', page.markup)
    assert href
    assert listed(await browser.get(unescape(href[1]))) == [accepted["receipt_id"]]


async def test_of_very_many_the_page_says_that_there_are_more(world: ConsoleWorld) -> None:
    state = world.relay.api.state
    state.deps = replace(state.deps, dead_letters=DeadLetters(world.relay.database, most_of_a_group=2))
    browser = ConsoleWorld.beside(world.relay).browser()
    await world.relay.create(name="ledger")
    await world.relay.post_batch(3)
    await kill(world)
    assert "2+" in groups(await browser.get(PATH))[0]


async def test_a_name_that_was_used_again_is_one_group(world: ConsoleWorld, browser: Browser) -> None:
    """The filter is by name, so the group's count must match the list that it links to."""
    for _ in range(2):
        endpoint = await world.relay.create(name="ledger")
        await world.relay.post_batch(1)
        await kill(world)
        if not await world.relay.sql("select 1 from endpoints where removed_at is not null"):
            await world.relay.send("DELETE", f"/v1/endpoints/{endpoint['id']}")
    (row,) = groups(await browser.get(PATH))
    assert " 2 " in row
    assert (await browser.get(PATH)).values("data-removed") == []


async def test_each_filter_leaves_what_it_names(world: ConsoleWorld, browser: Browser) -> None:
    one = (await world.relay.post_event("nobody.wants"))["receipt_id"]
    await world.relay.create(name="ledger", event_types=["invoice.*"])
    other = (await world.relay.post_event("invoice.paid"))["receipt_id"]
    await kill(world)
    assert listed(await browser.get(PATH)) == [other, one]
    assert listed(await ask(browser, consumer="ledger")) == [other]
    assert listed(await ask(browser, reason="no_route")) == [one]
    assert listed(await ask(browser, type="nobody.*")) == [one]
    assert listed(await ask(browser, since="2020-01-01")) == [other, one]
    assert listed(await ask(browser, until="2020-01-01 00:00")) == []
    assert listed(await ask(browser, receipt_id=one)) == [one]
    assert (await ask(browser, since="2999-01-01")).is_empty


async def test_a_dead_letter_says_why_it_is_dead(world: ConsoleWorld, browser: Browser) -> None:
    await world.relay.create(name="ledger")
    await world.relay.post_event("invoice.paid")
    await kill(world)
    await world.relay.sql("update deliveries set last_error = $1", "503 not now")
    text = (await browser.get(PATH)).text
    for shown in ("invoice.paid", "ledger", "exhausted", "B3", "503 not now", " 3 "):
        assert shown in text


async def test_pages_lead_to_older_dead_letters_and_back(world: ConsoleWorld, browser: Browser) -> None:
    await world.relay.create(name="ledger")
    there = [each["receipt_id"] for each in await world.relay.post_batch(60)]
    await kill(world)
    first = await ask(browser, consumer="ledger")
    second = await browser.get(ways(first)["next"])
    assert len(listed(first)) == 50
    assert sorted(listed(first) + listed(second)) == sorted(there)
    assert listed(await browser.get(ways(second)["prev"])) == listed(first)


@pytest.mark.parametrize(
    ("field", "value"),
    [
        ("since", "soon"),
        ("until", "99"),
        ("type", "a..b"),
        ("consumer", "nobody"),
        ("reason", "x"),
        ("receipt_id", "y"),
    ],
)
async def test_a_bad_filter_is_said_beside_its_field(browser: Browser, field: str, value: str) -> None:
    page = await ask(browser, **{field: value})
    assert page.status == 400
    assert f'id="{field}-error"' in page.markup
    assert value in page.markup


async def test_where_nothing_is_dead_the_page_says_what_would_appear(browser: Browser) -> None:
    assert (await browser.get(PATH)).is_empty


async def test_a_key_that_may_only_read_sees_them_and_nothing_to_do(world: ConsoleWorld, browser: Browser) -> None:
    await world.relay.create(name="ledger")
    await world.relay.post_batch(1)
    await kill(world)
    assert f"{PATH}/redrive" in (await browser.get(PATH)).markup
    await world.relay.credentials.key("admin")
    await browser.sign_in((await world.relay.credentials.key("read")).secret)
    page = await browser.get(PATH)
    assert len(listed(page)) == 1
    assert f"{PATH}/redrive" not in page.markup
    assert f"{PATH}/discard" not in page.markup


async def test_another_tenants_are_not_there(world: ConsoleWorld, browser: Browser) -> None:
    await world.relay.create(name="ledger")
    await world.relay.post_batch(1)
    await kill(world)
    await world.relay.credentials.tenant("acct_other")
    await browser.sign_in((await world.relay.credentials.key(tenant="acct_other")).secret)
    page = await browser.get(PATH)
    assert listed(page) == []
    assert "ledger" not in page.text


async def test_what_others_wrote_is_text(world: ConsoleWorld, browser: Browser) -> None:
    """The last error can contain the receiver's reason phrase."""
    await world.relay.create(name="ledger")
    await world.relay.post_event("invoice.paid")
    await kill(world)
    await world.relay.sql("update deliveries set last_error = $1", f"404 {HOSTILE}")
    await world.relay.sql("update endpoints set name = $1", "<b>x</b>")
    page = await browser.get(PATH)
    assert HOSTILE in unescape(page.markup)
    assert HOSTILE not in page.markup
    assert "<b>x</b>" not in page.markup
