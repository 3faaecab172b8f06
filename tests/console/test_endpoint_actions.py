"""Test the endpoint actions: edit, pause, resume, rotate, test and remove."""

from __future__ import annotations

import asyncio
import re
from html import unescape
from typing import Any

import pytest

from relay.console.pages.endpoints.actions import owed_words
from relay.console.pages.endpoints.view import counted
from relay.domain.delivery.lifecycle import DeadReason, DeliveryMove
from relay.domain.delivery.outcome import OutcomeClass
from relay.store.endpoints.health import MOST_COUNTED
from relay.web.story.signals import whole
from tests.console.world import Browser, ConsoleWorld, Page

PATH = "/console/endpoints"
ACTIONS = ("edit", "pause", "resume", "rotate", "test", "remove")
HOSTILE = "<script>alert(1)</script>"
TOKEN = f"1:{'a' * 35}"

_SECRET = re.compile(r'id="secret"[^>]* value="([^"]+)"')
_SEEN = re.compile(r'name="seen" value="([^"]*)"')


def at(endpoint: Any, action: str) -> str:
    return f"{PATH}/{endpoint['id']}/{action}"


async def do(browser: Browser, endpoint: Any, action: str, **fields: str) -> Page:
    """Open an action's confirmation page and submit its form."""
    page = await browser.get(at(endpoint, action))
    assert page.status == 200, page.text
    return await browser.post(at(endpoint, action), {"seen": unescape(_SEEN.findall(page.markup)[0]), **fields})


async def shown(world: ConsoleWorld, endpoint: Any) -> Any:
    return (await world.relay.get(f"/v1/endpoints/{endpoint['id']}")).json()


@pytest.mark.parametrize("action", ACTIONS)
async def test_the_page_in_front_of_an_action_does_nothing(world: ConsoleWorld, browser: Browser, action: str) -> None:
    endpoint = await world.relay.create(name="ledger")
    page = await browser.get(at(endpoint, action))
    assert (page.status, f'action="{at(endpoint, action)}"' in page.markup) == (200, True)
    assert await shown(world, endpoint) == {name: endpoint[name] for name in endpoint if name != "secret"}
    assert await world.relay.count("receipts") == 0


@pytest.mark.parametrize("method", ["get", "post"])
@pytest.mark.parametrize("action", ACTIONS)
async def test_whoever_may_only_look_is_refused_at_each(world: ConsoleWorld, action: str, method: str) -> None:
    endpoint = await world.relay.create(name="ledger")
    await world.relay.credentials.key("operator")
    browser = world.browser()
    await browser.sign_in((await world.relay.credentials.key("read")).secret)
    page = await (browser.get if method == "get" else browser.post)(at(endpoint, action))
    assert (page.status, "admin" in page.alert) == (403, True)
    rows = await world.relay.sql("select status::text, removed_at, revision from endpoints")
    assert [tuple(row) for row in rows] == [("active", None, 1)]


@pytest.mark.parametrize("method", ["get", "post"])
async def test_whoever_may_only_look_makes_no_endpoint(world: ConsoleWorld, method: str) -> None:
    await world.relay.credentials.key("operator")
    browser = world.browser()
    await browser.sign_in((await world.relay.credentials.key("read")).secret)
    page = await (browser.get if method == "get" else browser.post)(f"{PATH}/new")
    assert page.status == 403


@pytest.mark.parametrize("method", ["get", "post"])
@pytest.mark.parametrize("action", ACTIONS)
async def test_an_endpoint_of_another_tenant_is_nobodys(world: ConsoleWorld, action: str, method: str) -> None:
    await world.relay.credentials.key("operator")
    await world.relay.credentials.tenant("acct_theirs")
    theirs = await world.relay.credentials.key("admin", tenant="acct_theirs")
    made = await world.relay.send("GET", "/v1/endpoints")
    assert made.status == 401
    ours = world.browser()
    await ours.sign_in((await world.relay.credentials.key("admin")).secret)
    await ours.get(f"{PATH}/new")
    await ours.post(f"{PATH}/new", {"name": "ledger", "url": "https://ledger.example/"})
    (row,) = await world.relay.sql("select id from endpoints")
    browser = world.browser()
    await browser.sign_in(theirs.secret)
    where = at({"id": f"ep_{row['id'].hex}"}, action)
    page = await (browser.get if method == "get" else browser.post)(where)
    assert page.status == 404
    assert (await ours.get(where)).status == 200


async def test_the_endpoints_page_leads_to_each_for_whoever_may_change_something(
    world: ConsoleWorld, browser: Browser
) -> None:
    endpoint = await world.relay.create(name="ledger")
    page = await browser.get(f"{PATH}/{endpoint['id']}")
    assert all(f'href="{at(endpoint, action)}"' in page.markup for action in ACTIONS if action != "resume")
    assert f'href="{at(endpoint, "resume")}"' not in page.markup
    assert f'href="{PATH}/new"' in (await browser.get(PATH)).markup
    await do(browser, endpoint, "pause")
    page = await browser.get(f"{PATH}/{endpoint['id']}")
    assert f'href="{at(endpoint, "resume")}"' in page.markup


async def test_whoever_may_only_look_is_led_to_none(world: ConsoleWorld) -> None:
    endpoint = await world.relay.create(name="ledger")
    await world.relay.credentials.key("operator")
    browser = world.browser()
    await browser.sign_in((await world.relay.credentials.key("read")).secret)
    for path in (PATH, f"{PATH}/{endpoint['id']}"):
        page = await browser.get(path)
        assert page.status == 200
        assert not any(f"/{action}" in page.markup.partition("<main")[2] for action in (*ACTIONS, "new"))


async def test_pausing_holds_and_resuming_lets_go(world: ConsoleWorld, browser: Browser) -> None:
    endpoint = await world.relay.create(name="ledger")
    page = await do(browser, endpoint, "pause")
    assert (page.status, page.location) == (303, f"{PATH}/{endpoint['id']}?said=endpoint_paused")
    assert (await shown(world, endpoint))["state"] == "paused"
    page = await do(browser, endpoint, "resume")
    assert page.location == f"{PATH}/{endpoint['id']}?said=endpoint_resumed"
    assert (await shown(world, endpoint))["state"] == "active"


async def test_pausing_what_its_own_answer_disabled_says_that_it_stays_so(
    world: ConsoleWorld, browser: Browser
) -> None:
    endpoint = await world.relay.create(name="ledger")
    await world.relay.sql("update endpoints set status = 'disabled', status_reason = 'gone'")
    assert "disabled" in (await browser.get(at(endpoint, "pause"))).text
    page = await do(browser, endpoint, "pause")
    assert page.location.endswith("said=endpoint_still_disabled")


async def test_a_rotation_shows_the_new_secret_once_and_until_when_the_old_one_signs(
    world: ConsoleWorld, browser: Browser
) -> None:
    endpoint = await world.relay.create(name="ledger")
    page = await do(browser, endpoint, "rotate")
    secret = unescape(_SECRET.findall(page.markup)[0])
    assert secret.startswith("whsec_")
    assert secret != endpoint["secret"]
    assert (await shown(world, endpoint))["previous_secret_expires_at"] in page.markup
    assert secret not in unescape((await browser.get(at(endpoint, "rotate"))).markup)


async def test_a_rotation_that_is_sent_twice_rotates_once(world: ConsoleWorld, browser: Browser) -> None:
    endpoint = await world.relay.create(name="ledger")
    seen = unescape(_SEEN.findall((await browser.get(at(endpoint, "rotate"))).markup)[0])
    await browser.post(at(endpoint, "rotate"), {"seen": seen})
    (before,) = await world.relay.sql("select secret_id, previous_secret_id from endpoints")
    page = await browser.post(at(endpoint, "rotate"), {"seen": seen})
    assert page.status == 422
    assert page.alert
    (after,) = await world.relay.sql("select secret_id, previous_secret_id from endpoints")
    assert after == before


async def test_of_two_forms_that_rotate_at_once_one_does(world: ConsoleWorld) -> None:
    endpoint = await world.relay.create(name="ledger")
    pages = await world.relay.race_for_endpoints(*(do(world.browser(), endpoint, "rotate", once=each) for each in "ab"))
    assert sorted((page.status, bool(_SECRET.search(page.markup))) for page in pages) == [(200, True), (422, False)]


async def test_of_github_nobody_is_told_that_two_secrets_sign(world: ConsoleWorld, browser: Browser) -> None:
    github = await world.relay.create(name="ledger", signature="github")
    explained = (await browser.get(at(github, "rotate"))).text
    assert (await do(browser, github, "rotate")).values("datetime") == []

    await world.relay.send("DELETE", f"/v1/endpoints/{github['id']}")
    usual = await world.relay.create(name="ledger")
    assert (await browser.get(at(usual, "rotate"))).text != explained
    assert len((await do(browser, usual, "rotate")).values("datetime")) == 1


async def test_a_chats_token_is_given_and_shown_nowhere(world: ConsoleWorld, browser: Browser) -> None:
    endpoint = await world.relay.create(name="chat", url="telegram://-1001", secret=TOKEN)
    wrong = await do(browser, endpoint, "rotate", secret="not-a-token")
    assert (wrong.status, 'id="secret-error"' in wrong.markup) == (422, True)
    assert "not-a-token" not in wrong.markup
    page = await do(browser, endpoint, "rotate", secret=f"2:{'b' * 35}")
    assert page.location == f"{PATH}/{endpoint['id']}?said=endpoint_token_changed"


async def test_a_chat_that_is_made_here_shows_no_token(browser: Browser) -> None:
    await browser.get(f"{PATH}/new")
    page = await browser.post(f"{PATH}/new", {"name": "chat", "url": "telegram://-1001", "secret": TOKEN})
    assert page.status == 200
    assert TOKEN not in page.markup


async def test_a_test_leads_to_what_came_of_it_and_to_its_receipt(world: ConsoleWorld, browser: Browser) -> None:
    endpoint = await world.relay.create(name="ledger", event_types=["nothing.else"])
    sent = await do(browser, endpoint, "test")
    assert sent.status == 303
    page = await browser.get(sent.location)
    (row,) = await world.relay.sql("select id from receipts")
    assert f'href="/console/receipts/rcp_{row["id"].hex}"' in page.markup
    assert page.values("data-status") == ["pending"]
    assert "hx-trigger" in page.markup


@pytest.mark.parametrize(
    ("move", "outcome", "reason", "status"),
    [
        (DeliveryMove.ACK, OutcomeClass.SUCCESS, None, "delivered"),
        (DeliveryMove.BURY, OutcomeClass.PERMANENT, DeadReason.PERMANENT_FAILURE, "dead"),
    ],
)
async def test_a_test_that_is_over_says_how_it_ended_and_does_not_look_again(
    world: ConsoleWorld,
    browser: Browser,
    move: DeliveryMove,
    outcome: OutcomeClass,
    reason: DeadReason | None,
    status: str,
) -> None:
    endpoint = await world.relay.create(name="ledger")
    sent = await do(browser, endpoint, "test")
    await world.relay.attempt(move, outcome, dead_reason=reason)
    page = await browser.get(sent.location)
    assert page.values("data-status") == [status]
    assert "hx-trigger" not in page.markup.partition('id="tested"')[2]


async def test_a_test_of_another_endpoint_is_not_this_ones(world: ConsoleWorld, browser: Browser) -> None:
    endpoint = await world.relay.create(name="ledger")
    sent = await do(browser, endpoint, "test")
    other = await world.relay.create(name="crm")
    page = await browser.get(sent.location.replace(endpoint["id"], other["id"]))
    assert page.status == 404


async def test_a_removal_says_what_is_owed_and_ends_the_endpoint(world: ConsoleWorld, browser: Browser) -> None:
    endpoint = await world.relay.create(name="ledger")
    await world.relay.post_event("invoice.paid")
    await world.relay.post_event("invoice.paid")
    assert owed_words(2) in (await browser.get(at(endpoint, "remove"))).text
    page = await do(browser, endpoint, "remove")
    assert (page.status, page.location) == (303, f"{PATH}?said=endpoint_removed")
    assert (await world.relay.get(f"/v1/endpoints/{endpoint['id']}")).status == 404


def test_what_is_owed_is_never_said_to_be_less() -> None:
    assert len({owed_words(owed) for owed in (0, 1, 7, MOST_COUNTED)}) == 4
    assert "1" in owed_words(1)
    assert "7" in owed_words(7)
    assert counted(MOST_COUNTED) != whole(MOST_COUNTED)
    assert counted(MOST_COUNTED) in owed_words(MOST_COUNTED) == owed_words(2 * MOST_COUNTED)


@pytest.mark.parametrize("action", ACTIONS)
async def test_a_form_without_its_token_does_nothing(world: ConsoleWorld, browser: Browser, action: str) -> None:
    endpoint = await world.relay.create(name="ledger")
    await browser.get(at(endpoint, action))
    page = await browser.post(at(endpoint, action), {"seen": '"1"'}, csrf="0" * 64)
    assert page.status == 403
    assert await shown(world, endpoint) == {name: endpoint[name] for name in endpoint if name != "secret"}


@pytest.mark.parametrize("action", ACTIONS)
async def test_a_hostile_name_stays_text_on_each(world: ConsoleWorld, browser: Browser, action: str) -> None:
    endpoint = await world.relay.create(name=HOSTILE)
    page = await browser.get(at(endpoint, action))
    assert HOSTILE in page.text
    assert HOSTILE not in page.markup


async def test_a_test_that_is_sent_twice_is_one(world: ConsoleWorld, browser: Browser) -> None:
    endpoint = await world.relay.create(name="ledger")
    await browser.get(f"/console/endpoints/{endpoint['id']}/test")
    path = f"/console/endpoints/{endpoint['id']}/test"
    pages = await asyncio.gather(*(browser.post(path, {"once": "a"}) for _ in range(4)))
    assert sorted(page.status for page in pages) == [303, 409, 409, 409]
