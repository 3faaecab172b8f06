"""Test the endpoint list and detail pages: state, health and redaction."""

import re
from html import unescape
from typing import Any

import pytest

from relay.domain.delivery.lifecycle import DeadReason, DeliveryTransition
from relay.domain.delivery.outcome import OutcomeClass
from relay.extras.console.pages.endpoints import routes as endpoints_page
from relay.store.queue.ordering import OrderingStore
from tests.extras.console.harness import Browser, ConsoleHarness, Page
from tests.services.customers.signals import fail_all
from tests.support.failing import exhaust
from tests.support.organizations import create_organization

PATH = "/console/endpoints"
HOSTILE = "<script>alert(1)</script>"

_ROW = re.compile(r'<a href="/console/endpoints/(ep_[0-9a-f]{32})(?:\?tenant=\w+)?">')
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
    assert page.states == ["good"]
    for expected in ("ledger", "invoice.*", "example.com/hook"):
        assert expected in page.text


async def test_empty_list_shows_placeholder(browser: Browser) -> None:
    assert (await browser.get(PATH)).is_empty


async def test_endpoint_is_shown_by_its_description_or_url(harness: ConsoleHarness, browser: Browser) -> None:
    for fields, label in (({"description": "Billing"}, "Billing"), ({}, "example.com/hook")):
        endpoint = await harness.relay.create(**fields)
        assert f"<h1>{label}</h1>" in (await detail(browser, endpoint)).markup
        page = await browser.get(PATH)
        assert (f"<bdi>{label}</bdi>" in page.markup, endpoint["name"] in page.text) == (True, False)


@pytest.mark.parametrize("small", [0, 500], ids=["large organization", "small organization"])
async def test_organization_lists_its_customers_endpoints_with_the_failing_first(harness, monkeypatch, small):
    monkeypatch.setattr("relay.store.auth.small_organizations.MAX_CUSTOMERS", small)
    organization, other = await create_organization(harness.relay), await create_organization(harness.relay, "acct_b")
    await fail_all(harness.relay, other)
    await fail_all(harness.relay, organization)
    browser = harness.browser()
    await browser.sign_in(organization.secret)
    failing = listed(await browser.get(PATH))
    assert (len(failing), (await browser.get(f"{PATH}?scope=own")).is_empty) == (len(organization.customers), True)
    organization.act_in("ada")
    healthy = (await harness.relay.create(name="new"))["id"]
    assert listed(await browser.get(PATH)) == [*failing, healthy]
    assert listed(await browser.get(f"{PATH}?state=failing")) == failing
    assert listed(await browser.get(f"{PATH}?state=failing&search={failing[0]}")) == failing[:1]
    assert listed(await browser.get(f"{PATH}?state=failing&scope=own")) == []
    assert len(listed(await browser.get(f"{PATH}?state=failing&tenant=ada"))) == 1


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
    assert (await browser.get(f"{PATH}?state=disabled")).is_empty


async def test_unknown_state_shows_field_error(browser: Browser) -> None:
    page = await browser.get(f"{PATH}?state=ajar")
    assert page.status == 400
    assert "state-error" in page.markup


async def test_pagination_lists_every_endpoint_once(harness: ConsoleHarness, browser: Browser) -> None:
    created = [(await harness.relay.create(name=f"e{number}"))["id"] for number in range(endpoints_page.PAGE_SIZE + 2)]
    seen: list[str] = []
    path: str | None = PATH
    while path:
        page = await browser.get(path)
        seen += listed(page)
        older = _OLDER.search(page.markup)
        path = unescape(older[1]) if older else None
    assert seen == sorted(created, reverse=True)


async def test_the_detail_groups_failures_by_cause_with_an_example(harness: ConsoleHarness, browser: Browser) -> None:
    endpoint = await harness.relay.create(name="ledger")
    await fail(harness)
    last = await fail(harness)
    other = await fail(harness, "timed_out", 504)
    page = await detail(browser, endpoint)
    cells = re.findall(r'"failure"><a href="([^"]*)">.*?data-cause="(\w+)".*?(\d+)</span></dd>', page.markup)
    assert cells == [(f"/console/receipts/{last}", "http_503", "2"), (f"/console/receipts/{other}", "http_504", "1")]


async def test_detail_shows_health_and_folds_the_default_settings(harness: ConsoleHarness, browser: Browser) -> None:
    endpoint = await harness.relay.create(retry={"preset": "patient"}, disable_after_seconds=432000)
    await succeed(harness)
    await fail(harness)
    page = await detail(browser, endpoint)
    assert re.findall(r"\d+", page.texts('data-fact="success"')[0]) == ["1", "2"]
    (changed,), (default,) = page.texts('data-settings="changed"'), page.texts('data-settings="default"')
    assert [each in changed for each in ("Patient", "5 days", "Burst")] == [True, True, False]
    assert [each in default for each in ("Patient", "5 days", "Burst 20")] == [False, False, True]


async def test_open_circuit_breaker_is_explained(harness: ConsoleHarness, browser: Browser) -> None:
    endpoint = await harness.relay.create(name="ledger")
    await harness.relay.sql(
        "update endpoint_state set breaker = 'open', failures = 5, trips = 1, opened_at = now(),"
        " cooldown_until = now() + interval '1 minute'"
    )
    page = await detail(browser, endpoint)
    assert (page.states[0], page.values("data-breaker")) == ("bad", ["open"])
    assert (await browser.get(PATH)).states[0] == "bad"


async def test_failing_endpoint_shows_its_cause_and_next_try(harness: ConsoleHarness, browser: Browser) -> None:
    endpoint = await harness.relay.create(name="ledger")
    await fail(harness)
    for page in (await browser.get(PATH), await detail(browser, endpoint)):
        assert page.states[0] == "bad"
        assert set(page.values("data-fact")) >= {"since", "cause"}
        assert "503" in page.texts('data-fact="cause"')[0]
    assert "next" in page.values("data-fact")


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
    assert '<a class="button" href="/console/recoveries?endpoint=ledger">' in page.markup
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
    assert page.values("data-receipt") == [failed]
    assert f"/console/receipts/{failed}" in page.values("href")
    assert page.states[-1] == "warn"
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
    await harness.relay.sql(
        "update endpoints set status = 'disabled', status_cause = 'gone', status_reason = $1", f"410 {HOSTILE}"
    )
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
    await OrderingStore(relay.database).release(batch=10)
    await exhaust(relay)

    page, receipt = await detail(browser, endpoint), await browser.get(f"/console/receipts/{second['receipt_id']}")

    assert HOSTILE in unescape(page.markup)
    assert HOSTILE not in page.markup
    assert f'href="/console/receipts/{first["receipt_id"]}"' in receipt.markup
