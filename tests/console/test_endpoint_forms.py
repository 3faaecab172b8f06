"""Test the forms that create and edit an endpoint."""

from __future__ import annotations

import re
from html import unescape
from typing import Any

import pytest

from tests.console.world import Browser, ConsoleWorld, Page

PATH = "/console/endpoints"
NEW = f"{PATH}/new"
URL = "https://ledger.example/hook"
HOSTILE = "<script>alert(1)</script>"

_SECRET = re.compile(r'id="secret"[^>]* value="([^"]+)"')
_FIELD = re.compile(r'<(?:input|textarea)[^>]* name="(\w+)"(?:[^>]* value="([^"]*)")?[^>]*>(?:\n?([^<]*)</textarea>)?')
_SELECT = re.compile(r'<select[^>]* name="(\w+)".*?</select>', re.DOTALL)
_CHOSEN = re.compile(r'<option value="([^"]*)" selected>')


def fields_of(page: Page) -> dict[str, str]:
    """Return the fields that the page's form would submit."""
    form = page.markup.partition("<main")[2]
    found = {name: unescape(value or text) for name, value, text in _FIELD.findall(form)}
    for select in _SELECT.finditer(form):
        chosen = _CHOSEN.search(select[0])
        found[select[1]] = unescape(chosen[1]) if chosen else ""
    return {name: value for name, value in found.items() if name != "csrf"}


async def edit(browser: Browser, endpoint: Any, **changes: str) -> Page:
    """Open an endpoint's edit form and submit it with the changes."""
    where = f"{PATH}/{endpoint['id']}/edit"
    return await browser.post(where, fields_of(await browser.get(where)) | changes)


async def shown(world: ConsoleWorld, endpoint: Any) -> Any:
    return (await world.relay.get(f"/v1/endpoints/{endpoint['id']}")).json()


async def only_one(world: ConsoleWorld) -> Any:
    (found,) = (await world.relay.get("/v1/endpoints")).json()["data"]
    return found


async def test_an_endpoint_is_made_with_every_field_that_the_api_takes(world: ConsoleWorld, browser: Browser) -> None:
    await browser.get(NEW)
    page = await browser.post(
        NEW,
        {
            "name": "ledger",
            "url": URL,
            "transport": "http",
            "event_types": "invoice.*\norder.paid",
            "rate_per_second": "2.5",
            "burst": "7",
            "max_in_flight": "3",
            "timeout_seconds": "4",
            "retry": "own",
            "max_attempts": "5",
            "base_seconds": "1.5",
            "ack": "explicit",
            "signature": "stripe",
            "headers": "X-Team: billing\nAuthorization: Bearer abc",
            "secret": "a-secret-of-my-own",
        },
    )
    assert page.status == 200
    made = await only_one(world)
    wanted = {
        "name": "ledger",
        "url": URL,
        "transport": "http",
        "event_types": ["invoice.*", "order.paid"],
        "rate_per_second": 2.5,
        "burst": 7,
        "max_in_flight": 3,
        "timeout_seconds": 4.0,
        "retry": {"max_attempts": 5, "base_seconds": 1.5},
        "ack": "explicit",
        "signature": "stripe",
        "headers": {"X-Team": "billing", "Authorization": "***"},
    }
    assert {name: made[name] for name in wanted} == wanted


async def test_what_the_form_says_of_empty_fields_is_what_comes_of_them(world: ConsoleWorld, browser: Browser) -> None:
    form = await browser.get(NEW)
    await browser.post(NEW, fields_of(form) | {"name": "ledger", "url": URL})
    made = await only_one(world)
    assert (made["rate_per_second"], made["burst"], made["event_types"]) == (10.0, 20, ["*"])
    assert (made["retry"], made["timeout_seconds"], made["signature"]) == (None, None, "relay")
    await browser.post(NEW, {"name": "chat", "url": "telegram://-1001", "secret": f"1:{'a' * 35}"})
    chat = (await world.relay.get("/v1/endpoints")).json()["data"][0]
    assert (chat["rate_per_second"], chat["burst"], chat["max_in_flight"], chat["signature"]) == (2.0, 3, 1, "none")
    for field, defaults in {"rate_per_second": ["10", "2"], "burst": ["20", "3"], "max_in_flight": ["32", "1"]}.items():
        (hint,) = form.texts(f'id="{field}-hint"')
        assert re.findall(r"\d+", hint) == defaults


async def test_the_secret_stands_in_the_answer_to_the_creation_alone(world: ConsoleWorld, browser: Browser) -> None:
    await browser.get(NEW)
    page = await browser.post(NEW, {"name": "ledger", "url": URL})
    secret = unescape(_SECRET.findall(page.markup)[0])
    assert secret.startswith("whsec_")
    endpoint = await only_one(world)
    for path in (f"{PATH}/{endpoint['id']}/edit", f"{PATH}/{endpoint['id']}/rotate"):
        assert secret not in unescape((await browser.get(path)).markup)


async def test_a_form_that_is_sent_twice_makes_one_endpoint(world: ConsoleWorld, browser: Browser) -> None:
    await browser.get(NEW)
    fields = {"name": "ledger", "url": URL}
    await browser.post(NEW, fields)
    again = await browser.post(NEW, fields)
    assert (again.status, 'id="name-error"' in again.markup) == (422, True)
    await only_one(world)


@pytest.mark.parametrize(
    ("fields", "field"),
    [
        ({"name": ""}, "name"),
        ({"url": "http://10.0.0.1/"}, "url"),
        ({"url": ""}, "url"),
        ({"url": "https://ledger.example/?token=***"}, "url"),
        ({"rate_per_second": "many"}, "rate_per_second"),
        ({"rate_per_second": "NaN"}, "rate_per_second"),
        ({"burst": "2.5"}, "burst"),
        ({"burst": "0"}, "burst"),
        ({"max_in_flight": "100000"}, "max_in_flight"),
        ({"timeout_seconds": "1" + "0" * 14}, "timeout_seconds"),
        ({"timeout_seconds": "9" * 5000}, "timeout_seconds"),
        ({"event_types": "a..b"}, "event_types"),
        ({"retry": "own"}, "retry"),
        ({"retry": "own", "max_attempts": "0"}, "max_attempts"),
        ({"retry": "patient", "max_attempts": "3"}, "retry"),
        ({"max_attempts": "3"}, "retry"),
        ({"headers": "no colon"}, "headers"),
        ({"headers": "X-A: 1\nX-A: 2"}, "headers"),
        ({"headers": "Host: elsewhere"}, "headers"),
        ({"secret": "short"}, "secret"),
        ({"transport": "pigeon"}, "transport"),
        ({"signature": "pigeon"}, "signature"),
        ({"ack": "pigeon"}, "ack"),
    ],
)
async def test_what_is_wrong_is_said_beside_its_field_and_nothing_is_made(
    world: ConsoleWorld, browser: Browser, fields: dict[str, str], field: str
) -> None:
    form = await browser.get(NEW)
    page = await browser.post(NEW, fields_of(form) | {"name": "ledger", "url": URL} | fields)
    assert page.status == 422
    assert f'id="{field}-error"' in page.markup
    assert (await world.relay.get("/v1/endpoints")).json()["data"] == []


async def test_what_was_typed_stays_but_for_what_may_be_a_credential(browser: Browser) -> None:
    await browser.get(NEW)
    page = await browser.post(
        NEW,
        {
            "name": HOSTILE,
            "url": "https://ledger.example/?token=sesame1",
            "burst": "none",
            "secret": "sesame2",
            "headers": "X-Team: billing\nAuthorization: Bearer sesame3",
        },
    )
    assert "sesame" not in page.markup
    assert HOSTILE not in page.markup
    kept = fields_of(page)
    assert (kept["name"], kept["burst"]) == (HOSTILE, "none")
    assert kept["headers"] == "X-Team: billing\nAuthorization"


async def test_what_was_not_shown_again_is_asked_for_and_never_taken_as_it_stands(
    world: ConsoleWorld, browser: Browser
) -> None:
    await browser.get(NEW)
    fields = {"name": "ledger", "url": URL + "?token=sesame", "burst": "none", "headers": "Authorization: sesame"}
    kept = fields_of(await browser.post(NEW, fields))
    page = await browser.post(NEW, kept | {"burst": "3"})
    assert page.status == 422
    assert all(f'id="{field}-error"' in page.markup for field in ("url", "headers"))
    assert (await world.relay.get("/v1/endpoints")).json()["data"] == []


async def test_a_form_that_is_saved_as_it_is_changes_nothing(world: ConsoleWorld, browser: Browser) -> None:
    endpoint = await world.relay.create(
        name="ledger",
        url=URL + "?token=sesame",
        retry={"base_seconds": 0.1, "window_seconds": 1234567.875},
        headers={"Authorization": "Bearer abc", "X-Team": "billing"},
        rate_per_second=0.1,
    )
    page = await edit(browser, endpoint)
    assert (page.status, page.location) == (303, f"{PATH}/{endpoint['id']}?said=endpoint_changed")
    assert await shown(world, endpoint) == {name: endpoint[name] for name in endpoint if name != "secret"}


async def test_each_field_that_can_change_is_changed(world: ConsoleWorld, browser: Browser) -> None:
    endpoint = await world.relay.create(name="ledger", timeout_seconds=3.0, headers={"X-Key": "sesame", "X-B": "b"})
    page = await edit(
        browser,
        endpoint,
        name="books",
        url="https://books.example/hook",
        event_types="a.b",
        rate_per_second="1",
        burst="2",
        max_in_flight="3",
        timeout_seconds="",
        retry="patient",
        ack="explicit",
        signature="github",
        headers="X-Key: ***\nX-C: c",
    )
    assert page.status == 303
    wanted = {
        "name": "books",
        "url": "https://books.example/hook",
        "event_types": ["a.b"],
        "rate_per_second": 1.0,
        "burst": 2,
        "max_in_flight": 3,
        "timeout_seconds": None,
        "retry": {"preset": "patient"},
        "ack": "explicit",
        "signature": "github",
        "headers": {"X-Key": "***", "X-C": "c"},
    }
    now = await shown(world, endpoint)
    assert {name: now[name] for name in wanted} == wanted
    (row,) = await world.relay.sql("select headers from endpoints")
    assert "sesame" in row["headers"]


async def test_no_page_shows_what_may_be_a_credential_of_an_endpoint(world: ConsoleWorld, browser: Browser) -> None:
    endpoint = await world.relay.create(url=URL + "?token=sesame", headers={"Authorization": "Bearer sesame"})
    page = await browser.get(f"{PATH}/{endpoint['id']}/edit")
    assert fields_of(page)["url"] == URL + "?token=***"
    assert "sesame" not in page.markup


async def test_of_two_edits_at_once_the_later_is_shown_what_the_first_made(world: ConsoleWorld) -> None:
    endpoint = await world.relay.create(name="ledger", burst=5)
    pages = await world.relay.race_for_endpoints(*(edit(world.browser(), endpoint, burst=each) for each in "67"))
    first, later = sorted(pages, key=lambda page: page.status)
    assert (first.status, later.status, bool(later.alert)) == (303, 422, True)
    assert fields_of(later)["burst"] == str((await shown(world, endpoint))["burst"])


async def test_what_somebody_changed_meanwhile_is_not_written_over(world: ConsoleWorld, browser: Browser) -> None:
    endpoint = await world.relay.create(name="ledger", burst=5)
    where = f"{PATH}/{endpoint['id']}/edit"
    mine = fields_of(await browser.get(where))
    await world.relay.send("PATCH", f"/v1/endpoints/{endpoint['id']}", {"burst": 9})
    page = await browser.post(where, mine | {"burst": "6"})
    assert (page.status, fields_of(page)["burst"]) == (422, "9")
    assert page.alert
    assert (await shown(world, endpoint))["burst"] == 9


async def test_a_change_that_is_refused_keeps_what_was_typed_beside_what_is_wrong(
    world: ConsoleWorld, browser: Browser
) -> None:
    endpoint = await world.relay.create(name="ledger")
    page = await edit(browser, endpoint, rate_per_second="", burst="many")
    assert page.status == 422
    assert fields_of(page)["burst"] == "many"
    assert all(f'id="{name}-error"' in page.markup for name in ("rate_per_second", "burst"))


async def test_a_hostile_name_stays_text(world: ConsoleWorld, browser: Browser) -> None:
    endpoint = await world.relay.create(name=HOSTILE)
    page = await browser.get(f"{PATH}/{endpoint['id']}/edit")
    assert fields_of(page)["name"] == HOSTILE
    assert HOSTILE not in page.markup


@pytest.mark.parametrize("url", [URL + "?token={}", URL + "?{}", "https://hooks.slack.com/services/T1/B1/{}"])
async def test_a_token_that_was_changed_beside_a_mistake_is_asked_for_again_and_not_passed_over(
    world: ConsoleWorld, browser: Browser, url: str
) -> None:
    endpoint = await world.relay.create(url=url.format("oldsesame"))
    where = f"{PATH}/{endpoint['id']}/edit"
    page = await edit(browser, endpoint, url=url.format("newsesame"), burst="none")
    for _ in range(2):
        assert "sesame" not in page.markup
        page = await browser.post(where, fields_of(page) | {"burst": "3"})
        assert (page.status, 'id="url-error"' in page.markup) == (422, True)
    await browser.post(where, fields_of(page) | {"url": url.format("newsesame")})
    assert [row["url"] for row in await world.relay.sql("select url from endpoints")] == [url.format("newsesame")]


async def test_a_token_that_was_left_alone_stays_through_a_mistake(world: ConsoleWorld, browser: Browser) -> None:
    endpoint = await world.relay.create(url=URL + "?token=sesame")
    page = await edit(browser, endpoint, burst="none")
    page = await browser.post(f"{PATH}/{endpoint['id']}/edit", fields_of(page) | {"burst": "3"})
    (row,) = await world.relay.sql("select url from endpoints")
    assert (page.status, row["url"]) == (303, URL + "?token=sesame")


@pytest.mark.parametrize(
    "fields",
    [
        {"url": "https://user:sesame@ledger.example/x"},
        {"url": "https://sesame@ledger.example/x"},
        {"url": "telegram://123:sesame"},
        {"url": "Telegram://123:sesame"},
        {"url": "discord://4711/sesame"},
        {"headers": "Cookie: sid=sesame"},
        {"headers": "Authorization Bearer sesame"},
        {"headers": "X-Key=sesame"},
    ],
)
async def test_a_credential_in_the_wrong_place_is_not_shown_again(browser: Browser, fields: dict[str, str]) -> None:
    await browser.get(NEW)
    page = await browser.post(NEW, {"name": "ledger", "url": URL, "burst": "none"} | fields)
    assert (page.status, "sesame" in page.markup) == (422, False)


@pytest.mark.parametrize("url", ["telegram://@channel", "telegram://-100123", "https://ledger.example:8443/a@b"])
async def test_a_url_without_a_credential_is_shown_again_as_it_was_typed(browser: Browser, url: str) -> None:
    await browser.get(NEW)
    assert fields_of(await browser.post(NEW, {"name": "ledger", "url": url, "burst": "none"}))["url"] == url


@pytest.mark.parametrize("seconds", [1 / 30, 0.1 + 0.2, 2 / 3, 1.0])
async def test_any_number_that_the_api_took_is_saved_as_it_is(
    world: ConsoleWorld, browser: Browser, seconds: float
) -> None:
    endpoint = await world.relay.create(retry={"base_seconds": seconds}, rate_per_second=seconds)
    assert (await edit(browser, endpoint)).status == 303
    now = await shown(world, endpoint)
    assert (now["retry"], now["rate_per_second"]) == ({"base_seconds": seconds}, seconds)
