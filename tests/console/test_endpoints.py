"""Test the endpoint list and detail pages: state, health and redaction."""

from __future__ import annotations

import re
from html import unescape
from typing import Any

import pytest

from relay.console.pages.endpoints import routes as endpoints_page
from relay.console.pages.endpoints.view import breaker_words, success_of, why_of
from relay.domain.delivery.lifecycle import DeadReason, DeliveryMove
from relay.domain.delivery.outcome import OutcomeClass
from relay.services.endpoints.health import BreakerShown
from relay.services.endpoints.models import EndpointShown
from tests.console.world import Browser, ConsoleWorld, Page

PATH = "/console/endpoints"
HOSTILE = "<script>alert(1)</script>"

_ROW = re.compile(r'<a href="/console/endpoints/(ep_[0-9a-f]{32})">')
_OLDER = re.compile(r'<a href="([^"]*)" rel="next"')


def listed(page: Page) -> list[str]:
    """Return the endpoint IDs on a page, in order."""
    assert page.status == 200, page.text
    return _ROW.findall(page.markup)


async def detail(browser: Browser, endpoint: Any, query: str = "") -> Page:
    return await browser.get(f"{PATH}/{endpoint['id']}{query}")


async def succeed(world: ConsoleWorld) -> None:
    await world.relay.post_event()
    await world.relay.attempt(DeliveryMove.ACK, OutcomeClass.SUCCESS)


async def fail(world: ConsoleWorld, reason: str = "server_error", status_code: int = 503) -> str:
    """Post an event whose first attempt fails, and return its receipt ID."""
    accepted = await world.relay.post_event()
    await world.relay.attempt(
        DeliveryMove.RETRY, OutcomeClass.RETRYABLE, reason=reason, status_code=status_code, delay_seconds=600.0
    )
    return str(accepted["receipt_id"])


async def test_an_endpoint_is_a_row_that_leads_to_its_page(world: ConsoleWorld, browser: Browser) -> None:
    made = await world.relay.create(name="ledger", event_types=["invoice.*"])
    page = await browser.get(PATH)
    assert listed(page) == [made["id"]]
    assert page.states == ["good", "wait"]
    for shown in ("ledger", "invoice.*", "https://example.com/hook"):
        assert shown in page.text


async def test_a_list_without_endpoints_says_what_would_fill_it(browser: Browser) -> None:
    assert (await browser.get(PATH)).is_empty


async def test_the_list_says_how_each_endpoint_does(world: ConsoleWorld, browser: Browser) -> None:
    await world.relay.create(name="ledger")
    await succeed(world)
    await fail(world)
    await world.relay.post_event()
    text = (await browser.get(PATH)).text
    assert success_of(attempts=2, succeeded=1).label in text
    assert "7.0 ms / 7.0 ms" in text


async def test_dead_letters_of_an_endpoint_lead_to_them(world: ConsoleWorld, browser: Browser) -> None:
    await world.relay.create(name="led & ger")
    await world.relay.post_event()
    await world.relay.attempt(
        DeliveryMove.BURY, OutcomeClass.PERMANENT, status_code=422, dead_reason=DeadReason.PERMANENT_FAILURE
    )
    assert 'href="/console/dead-letters?consumer=led+%26+ger">1</a>' in (await browser.get(PATH)).markup


async def test_a_filter_leaves_the_endpoints_of_one_state(world: ConsoleWorld, browser: Browser) -> None:
    active = await world.relay.create(name="ledger")
    paused = await world.relay.create(name="archive")
    await world.relay.send("POST", f"/v1/endpoints/{paused['id']}/pause")
    assert listed(await browser.get(f"{PATH}?state=active")) == [active["id"]]
    page = await browser.get(f"{PATH}?state=paused")
    assert listed(page) == [paused["id"]]
    assert page.states[0] == "warn"
    assert page.texts("why-closed") == [why_of(EndpointShown.model_construct(state="paused"))]
    assert (await browser.get(f"{PATH}?state=disabled")).is_empty


async def test_a_state_that_there_is_not_is_said_beside_its_field(browser: Browser) -> None:
    page = await browser.get(f"{PATH}?state=ajar")
    assert page.status == 400
    assert "state-error" in page.markup


async def test_pages_have_every_endpoint_once(world: ConsoleWorld, browser: Browser) -> None:
    made = [(await world.relay.create(name=f"e{number}"))["id"] for number in range(endpoints_page.PAGE + 2)]
    seen: list[str] = []
    path: str | None = PATH
    while path:
        page = await browser.get(path)
        seen += listed(page)
        older = _OLDER.search(page.markup)
        path = unescape(older[1]) if older else None
    assert seen == made[::-1]


async def test_the_detail_groups_failures_by_cause_with_an_example(world: ConsoleWorld, browser: Browser) -> None:
    made = await world.relay.create(name="ledger")
    await fail(world)
    last = await fail(world)
    other = await fail(world, "timed_out", 504)
    page = await detail(browser, made)
    cells = re.findall(
        r'<td class="mono">([^<]*)</td>.*?<td class="number">(\d+)</td>.*?href="([^"]*)"', page.markup, re.DOTALL
    )
    assert cells[:2] == [
        ("503, server_error", "2", f"/console/receipts/{last}"),
        ("504, timed_out", "1", f"/console/receipts/{other}"),
    ]


async def test_the_detail_has_rates_times_gates_and_the_configuration(world: ConsoleWorld, browser: Browser) -> None:
    made = await world.relay.create(name="ledger", retry={"preset": "patient"}, timeout_seconds=7.5)
    await succeed(world)
    await fail(world)
    page = await detail(browser, made)
    (attempts,), (bucket,) = page.texts('aria-labelledby="attempts"'), page.texts('aria-labelledby="bucket"')
    assert "50 %" in attempts
    assert "7.0 ms" in attempts
    assert "20" in bucket
    assert page.values("data-breaker") == ["closed"]
    assert "patient" in page.text
    assert "7.5" in page.text


async def test_an_open_breaker_is_said_in_words(world: ConsoleWorld, browser: Browser) -> None:
    made = await world.relay.create(name="ledger")
    await world.relay.sql(
        "update endpoint_state set breaker = 'open', failures = 5, trips = 1, opened_at = now(),"
        " cooldown_until = now() + interval '1 minute'"
    )
    page = await detail(browser, made)
    assert (page.states[0], page.values("data-breaker")) == ("bad", ["open"])
    assert breaker_words(BreakerShown.model_construct(state="open", failures=5)) in page.text
    assert (await browser.get(PATH)).states[0] == "bad"


async def test_deliveries_lead_to_their_receipts_and_are_filtered_by_status(
    world: ConsoleWorld, browser: Browser
) -> None:
    made = await world.relay.create(name="ledger")
    failed = await fail(world)
    await succeed(world)
    page = await detail(browser, made, "?status=pending")
    (only,) = set(re.findall(r'class="mono id" href="/console/receipts/(rcp_[0-9a-f]{32})"', page.markup))
    assert only == failed
    assert "retry" in page.texts('class="summary"')[0]
    assert (await detail(browser, made, "?status=dead")).is_empty
    assert (await detail(browser, made, "?status=odd")).status == 400


async def test_an_endpoint_of_another_tenant_is_not_there(world: ConsoleWorld, browser: Browser) -> None:
    made = await world.relay.create(name="ledger")
    await world.relay.credentials.tenant("acct_other")
    key = await world.relay.credentials.key(tenant="acct_other")
    await browser.sign_in(key.secret)
    assert listed(await browser.get(PATH)) == []
    assert (await detail(browser, made)).status == 404


@pytest.mark.parametrize("text", ["ep_" + "0" * 32, "ep_..%2F..", "health", "%3Cscript%3E"])
async def test_an_id_that_nobody_has_is_not_found(browser: Browser, text: str) -> None:
    page = await browser.get(f"{PATH}/{text}")
    assert page.status == 404
    assert "<script>" not in page.markup.partition("<main")[2]


async def test_what_a_sender_or_a_receiver_wrote_is_text(world: ConsoleWorld, browser: Browser) -> None:
    """Covers the endpoint list, the detail page and its table of failures."""
    made = await world.relay.create(name=HOSTILE, headers={"X-A": "<img src=x onerror=alert(2)>"})
    await fail(world, HOSTILE)
    await world.relay.sql("update endpoints set status = 'disabled', status_reason = $1", f"410 {HOSTILE}")
    for page in (await browser.get(PATH), await detail(browser, made)):
        assert HOSTILE in unescape(page.markup)
        assert HOSTILE not in page.markup
        assert "<img" not in page.markup


async def test_what_may_be_a_credential_is_not_shown(world: ConsoleWorld, browser: Browser) -> None:
    url = "https://example.com/hook?token=s3cr3t-value"
    made = await world.relay.create(name="ledger", url=url, headers={"Authorization": "Bearer h1dden-value"})
    for page in (await browser.get(PATH), await detail(browser, made)):
        assert "s3cr3t-value" not in page.markup
        assert "h1dden-value" not in page.markup
        assert made["secret"] not in page.markup
