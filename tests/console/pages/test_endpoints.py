"""Test the endpoint list and detail pages: state, health and redaction."""

from __future__ import annotations

import asyncio
import re
from html import unescape
from typing import Any

import pytest

from relay.console.pages.endpoints import routes as endpoints_page
from relay.console.pages.endpoints.view import blocked_reason, describe_breaker, success_status
from relay.domain.delivery.lifecycle import DeadReason, DeliveryTransition
from relay.domain.delivery.outcome import OutcomeClass
from relay.services.endpoints.health import BreakerShown
from relay.services.endpoints.models import EndpointShown
from relay.store.queue.ordering import OrderingStore
from tests.console.harness import Browser, ConsoleHarness, Page
from tests.support.failing import exhaust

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


async def succeed(harness: ConsoleHarness) -> None:
    await harness.relay.post_event()
    await harness.relay.attempt(DeliveryTransition.ACK, OutcomeClass.SUCCESS)


async def fail(harness: ConsoleHarness, reason: str = "server_error", status_code: int = 503) -> str:
    """Post an event whose first attempt fails, and return its receipt ID."""
    accepted = await harness.relay.post_event()
    await harness.relay.attempt(
        DeliveryTransition.RETRY, OutcomeClass.RETRYABLE, reason=reason, status_code=status_code, delay_seconds=600.0
    )
    return str(accepted["receipt_id"])


async def test_endpoint_row_links_to_its_page(harness: ConsoleHarness, browser: Browser) -> None:
    endpoint = await harness.relay.create(name="ledger", event_types=["invoice.*"])
    page = await browser.get(PATH)
    assert listed(page) == [endpoint["id"]]
    assert page.states == ["good", "wait"]
    for expected in ("ledger", "invoice.*", "https://example.com/hook"):
        assert expected in page.text


async def test_empty_list_shows_placeholder(browser: Browser) -> None:
    assert (await browser.get(PATH)).is_empty


async def test_list_shows_success_rate_and_latency(harness: ConsoleHarness, browser: Browser) -> None:
    await harness.relay.create(name="ledger")
    await succeed(harness)
    await fail(harness)
    await harness.relay.post_event()
    text = (await browser.get(PATH)).text
    assert success_status(attempts=2, succeeded=1).label in text
    assert "7.0 ms / 7.0 ms" in text


async def test_dead_letter_count_links_to_dead_letters(harness: ConsoleHarness, browser: Browser) -> None:
    await harness.relay.create(name="led & ger")
    await harness.relay.post_event()
    await harness.relay.attempt(
        DeliveryTransition.DEAD_LETTER,
        OutcomeClass.PERMANENT,
        status_code=422,
        dead_reason=DeadReason.PERMANENT_FAILURE,
    )
    assert 'href="/console/dead-letters?consumer=led+%26+ger">1</a>' in (await browser.get(PATH)).markup


async def test_state_filter_selects_matching_endpoints(harness: ConsoleHarness, browser: Browser) -> None:
    active = await harness.relay.create(name="ledger")
    paused = await harness.relay.create(name="archive")
    await harness.relay.send("POST", f"/v1/endpoints/{paused['id']}/pause")
    assert listed(await browser.get(f"{PATH}?state=active")) == [active["id"]]
    page = await browser.get(f"{PATH}?state=paused")
    assert listed(page) == [paused["id"]]
    assert page.states[0] == "warn"
    assert page.texts("why-closed") == [blocked_reason(EndpointShown.model_construct(state="paused"))]
    assert (await browser.get(f"{PATH}?state=disabled")).is_empty


async def test_unknown_state_shows_field_error(browser: Browser) -> None:
    page = await browser.get(f"{PATH}?state=ajar")
    assert page.status == 400
    assert "state-error" in page.markup


async def test_pagination_lists_every_endpoint_once(harness: ConsoleHarness, browser: Browser) -> None:
    endpoint = []
    for number in range(endpoints_page.PAGE_SIZE + 2):
        endpoint.append((await harness.relay.create(name=f"e{number}"))["id"])
        await asyncio.sleep(0.002)  # IDs from the same millisecond sort randomly.
    seen: list[str] = []
    path: str | None = PATH
    while path:
        page = await browser.get(path)
        seen += listed(page)
        older = _OLDER.search(page.markup)
        path = unescape(older[1]) if older else None
    assert seen == endpoint[::-1]


async def test_the_detail_groups_failures_by_cause_with_an_example(harness: ConsoleHarness, browser: Browser) -> None:
    endpoint = await harness.relay.create(name="ledger")
    await fail(harness)
    last = await fail(harness)
    other = await fail(harness, "timed_out", 504)
    page = await detail(browser, endpoint)
    cells = re.findall(
        r'<th scope="row" class="mono">([^<]*)</th>.*?class="number">(\d+)</td>.*?href="([^"]*)"',
        page.markup,
        re.DOTALL,
    )
    assert cells[:2] == [
        ("503, server_error", "2", f"/console/receipts/{last}"),
        ("504, timed_out", "1", f"/console/receipts/{other}"),
    ]


async def test_detail_shows_rates_latency_limits_and_configuration(harness: ConsoleHarness, browser: Browser) -> None:
    endpoint = await harness.relay.create(name="ledger", retry={"preset": "patient"}, timeout_seconds=7.5)
    await succeed(harness)
    await fail(harness)
    page = await detail(browser, endpoint)
    (attempts,), (rate_limit,) = page.texts('aria-labelledby="attempts"'), page.texts('aria-labelledby="bucket"')
    assert "50 %" in attempts
    assert "7.0 ms" in attempts
    assert "20" in rate_limit
    assert page.values("data-breaker") == ["closed"]
    assert "patient" in page.text
    assert "7.5" in page.text


async def test_open_circuit_breaker_is_explained(harness: ConsoleHarness, browser: Browser) -> None:
    endpoint = await harness.relay.create(name="ledger")
    await harness.relay.sql(
        "update endpoint_state set breaker = 'open', failures = 5, trips = 1, opened_at = now(),"
        " cooldown_until = now() + interval '1 minute'"
    )
    page = await detail(browser, endpoint)
    assert (page.states[0], page.values("data-breaker")) == ("bad", ["open"])
    assert describe_breaker(BreakerShown.model_construct(state="open", failures=5)) in page.text
    assert (await browser.get(PATH)).states[0] == "bad"


async def test_failing_endpoint_shows_its_cause_and_next_try(harness: ConsoleHarness, browser: Browser) -> None:
    endpoint = await harness.relay.create(name="ledger")
    await fail(harness)
    for page in (await browser.get(PATH), await detail(browser, endpoint)):
        assert page.states[0] == "bad"
        assert set(page.values("data-fact")) >= {"since", "cause", "next"}
        assert "503" in page.texts('data-fact="cause"')[0]


async def test_try_now_ends_a_cooldown_but_not_a_pause(harness: ConsoleHarness, browser: Browser) -> None:
    endpoint = await harness.relay.create(name="ledger")
    url, api = f"{PATH}/{endpoint['id']}", f"/v1/endpoints/{endpoint['id']}"
    await harness.relay.post_event()
    assert f"{url}/try-now" not in (await browser.get(url)).markup
    await harness.relay.sql("update endpoint_state set held_until = now() + interval '1 hour'")
    assert f"{url}/resume" in (await browser.get(url)).markup
    await browser.get(f"{url}/resume")
    await browser.post(f"{url}/resume")
    await harness.relay.sql(
        "update endpoint_state set breaker = 'open', opened_at = now(), cooldown_until = now() + interval '1 hour'"
    )
    page = await browser.get(url)
    assert f"{url}/try-now" in page.values("action")
    assert f"{url}/resume" not in page.markup
    await harness.relay.sql("update endpoint_state set failing_since = now()")
    await browser.post(f"{url}/try-now")
    assert await harness.relay.count("endpoint_state where failing_since is not null")
    assert await harness.relay.count("audit where action = 'endpoint.resume'") == 1
    assert await harness.relay.claim()

    await harness.relay.send("POST", f"{api}/pause")
    assert (await browser.post(f"{url}/try-now")).status == 303
    assert (await harness.relay.get(api)).json()["state"] == "paused"


async def test_deliveries_link_to_receipts_and_filter_by_status(harness: ConsoleHarness, browser: Browser) -> None:
    endpoint = await harness.relay.create(name="ledger")
    failed = await fail(harness)
    await succeed(harness)
    page = await detail(browser, endpoint, "?status=pending")
    (only,) = set(re.findall(r'class="mono id" href="/console/receipts/(rcp_[0-9a-f]{32})"', page.markup))
    assert only == failed
    assert "retry" in page.texts('class="summary"')[0]
    assert (await detail(browser, endpoint, "?status=dead")).is_empty
    assert (await detail(browser, endpoint, "?status=odd")).status == 400


async def test_other_tenants_endpoint_is_hidden(harness: ConsoleHarness, browser: Browser) -> None:
    endpoint = await harness.relay.create(name="ledger")
    await harness.relay.credentials.tenant("acct_other")
    key = await harness.relay.credentials.key(tenant="acct_other")
    await browser.sign_in(key.secret)
    assert listed(await browser.get(PATH)) == []
    assert (await detail(browser, endpoint)).status == 404


@pytest.mark.parametrize("text", ["ep_" + "0" * 32, "ep_..%2F..", "health", "%3Cscript%3E"])
async def test_unknown_id_returns_404(browser: Browser, text: str) -> None:
    page = await browser.get(f"{PATH}/{text}")
    assert page.status == 404
    assert "<script>" not in page.markup.partition("<main")[2]


async def test_untrusted_text_is_escaped(harness: ConsoleHarness, browser: Browser) -> None:
    """Covers the endpoint list, the detail page and its table of failures."""
    endpoint = await harness.relay.create(name=HOSTILE, headers={"X-A": "<img src=x onerror=alert(2)>"})
    await fail(harness, HOSTILE)
    await harness.relay.sql("update endpoints set status = 'disabled', status_reason = $1", f"410 {HOSTILE}")
    for page in (await browser.get(PATH), await detail(browser, endpoint)):
        assert HOSTILE in unescape(page.markup)
        assert HOSTILE not in page.markup
        assert "<img" not in page.markup


async def test_credentials_are_redacted(harness: ConsoleHarness, browser: Browser) -> None:
    url = "https://example.com/hook?token=s3cr3t-value"
    endpoint = await harness.relay.create(name="ledger", url=url, headers={"Authorization": "Bearer h1dden-value"})
    for page in (await browser.get(PATH), await detail(browser, endpoint)):
        assert "s3cr3t-value" not in page.markup
        assert "h1dden-value" not in page.markup
        assert endpoint["secret"] not in page.markup


async def test_blocked_key_is_listed_and_its_dead_letter_is_linked(harness: ConsoleHarness, browser: Browser) -> None:
    relay = harness.relay
    endpoint = await relay.create(ordering="key")
    first, second = [await relay.post_event(relay_ordering_key=HOSTILE) for _ in range(2)]
    await OrderingStore(relay.database, relay.database).release(batch=10)
    await exhaust(relay)

    page, receipt = await detail(browser, endpoint), await browser.get(f"/console/receipts/{second['receipt_id']}")

    assert HOSTILE in unescape(page.markup)
    assert HOSTILE not in page.markup
    assert f'href="/console/receipts/{first["receipt_id"]}"' in receipt.markup
