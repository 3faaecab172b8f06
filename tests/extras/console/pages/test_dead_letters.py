"""Test the dead letters page: grouping, filters, pagination and escaping."""

import re
from dataclasses import replace
from html import unescape
from urllib.parse import urlencode

import pytest

from relay.store.dead_letters.listing import DeadLetters
from tests.extras.console.harness import Browser, ConsoleHarness, Page
from tests.extras.console.pages.dead_letters import PATH, dead_letter_pending
from tests.extras.console.pages.event_list import HOSTILE, listed, page_links

GROUPS = f"{PATH}?by=endpoint"

_ROW = re.compile(r"<tr>\s*<th scope=\"row\"[^>]*>(.*?)</tr>", re.DOTALL)
_TAG = re.compile(r"<[^>]*>")


async def get_page(browser: Browser, **fields: str) -> Page:
    return await browser.get(f"{PATH}?{urlencode(fields)}")


def groups(page: Page) -> list[str]:
    """Return the text of each group's row."""
    return [" ".join(unescape(_TAG.sub(" ", row)).split()) for row in _ROW.findall(page.markup)]


async def test_dead_letters_are_grouped_by_consumer_and_reason_newest_first(
    harness: ConsoleHarness, browser: Browser
) -> None:
    await harness.relay.post_event("unmatched.event")
    for name in ("ledger", "mailer"):
        await harness.relay.create(name=name, event_types=["invoice.*"])
    await harness.relay.post_batch(3)
    await dead_letter_pending(harness, consumer="ledger")
    await dead_letter_pending(harness, "refused", consumer="mailer")
    # The page sorts by millisecond timestamps, and these steps can finish within one millisecond.
    await harness.relay.sql(
        "update deliveries set dead_at = dead_at + interval '1 second'"
        " * case dead_reason when 'refused' then 2 else 1 end"
    )
    page = await browser.get(GROUPS)
    displayed = groups(page)
    assert [row.split(" ")[0] for row in displayed[:2]] == ["mailer", "ledger"]
    assert " 3 " in displayed[0]
    assert " 3 " in displayed[1]
    assert page.values("data-cause")[::2] == ["refused", "no_route"]


async def test_group_links_to_its_receipts(harness: ConsoleHarness, browser: Browser) -> None:
    await harness.relay.create(name="ledger")
    (accepted,) = await harness.relay.post_batch(1)
    await dead_letter_pending(harness)
    page = await browser.get(GROUPS)
    href = re.search(r'<th scope="row"[^>]*><a href="([^"]*)"', page.markup)
    assert href
    assert listed(await browser.get(unescape(href[1]))) == [accepted["receipt_id"]]


async def test_capped_group_count_has_plus_sign(harness: ConsoleHarness) -> None:
    state = harness.relay.api.state
    state.deps = replace(state.deps, dead_letters=DeadLetters(harness.relay.database, max_per_group=2))
    browser = ConsoleHarness.wrapping(harness.relay).browser()
    await harness.relay.create(name="ledger")
    await harness.relay.post_batch(3)
    await dead_letter_pending(harness)
    assert "2+" in groups(await browser.get(GROUPS))[0]


async def test_reused_endpoint_name_forms_one_group(harness: ConsoleHarness, browser: Browser) -> None:
    """The filter is by name, so the group's count must match the list that it links to."""
    for _ in range(2):
        endpoint = await harness.relay.create(name="ledger")
        await harness.relay.post_batch(1)
        await dead_letter_pending(harness)
        if not await harness.relay.sql("select 1 from endpoints where removed_at is not null"):
            await harness.relay.send("DELETE", f"/v1/endpoints/{endpoint['id']}")
    (row,) = groups(await browser.get(GROUPS))
    assert " 2 " in row
    assert (await browser.get(GROUPS)).values("data-removed") == []


async def test_each_filter_selects_matching_dead_letters(harness: ConsoleHarness, browser: Browser) -> None:
    one = (await harness.relay.post_event("unmatched.event"))["receipt_id"]
    await harness.relay.create(name="ledger", event_types=["invoice.*"])
    other = (await harness.relay.post_event("invoice.paid"))["receipt_id"]
    await dead_letter_pending(harness)
    assert listed(await browser.get(PATH)) == [other, one]
    assert listed(await get_page(browser, consumer="ledger")) == [other]
    assert listed(await get_page(browser, reason="no_route")) == [one]
    assert listed(await get_page(browser, type="unmatched.*")) == [one]
    assert listed(await get_page(browser, since="2020-01-01")) == [other, one]
    assert listed(await get_page(browser, until="2020-01-01 00:00")) == []
    assert listed(await get_page(browser, receipt_id=one)) == [one]
    assert (await get_page(browser, since="2999-01-01")).is_empty


@pytest.mark.parametrize(
    ("reason", "last_error", "cause"),
    [
        ("exhausted", "503 not now", "http_503"),
        ("exhausted", "tls_certificate: expired", "tls_certificate"),
        ("exhausted", None, "exhausted"),
        ("endpoint_disabled", "503 not now", "endpoint_disabled"),
    ],
)
async def test_dead_letter_shows_its_most_specific_cause(harness, browser, reason, last_error, cause):
    await harness.relay.create(name="ledger")
    await harness.relay.post_event("invoice.paid")
    await dead_letter_pending(harness, reason)
    await harness.relay.sql("update deliveries set last_error = $1", last_error)
    page = await browser.get(f"{PATH}?consumer=ledger")
    assert page.values("data-cause") == [cause]
    assert cause not in page.texts("data-cause")[0].split()
    assert all(each in page.text for each in ("invoice.paid", "ledger", " 3 "))


async def test_endpoint_is_shown_by_its_description_or_masked_url(harness, browser):
    await harness.relay.create(name="ledger", description="Billing")
    await harness.relay.create(name="example.com-9ca10f", url="https://example.com/in?token=abc")
    await harness.relay.post_event()
    await dead_letter_pending(harness)
    for path in (PATH, GROUPS, f"{PATH}/redrive"):
        text = (await browser.get(path)).text
        assert ("Billing" in text, "example.com/in?token=***" in text, "9ca10f" in text) == (True, True, False), path


async def test_pagination_works_in_both_directions(harness: ConsoleHarness, browser: Browser) -> None:
    await harness.relay.create(name="ledger")
    receipt_ids = [each["receipt_id"] for each in await harness.relay.post_batch(60)]
    await dead_letter_pending(harness)
    first = await get_page(browser, consumer="ledger")
    second = await browser.get(page_links(first)["next"])
    assert len(listed(first)) == 50
    assert sorted(listed(first) + listed(second)) == sorted(receipt_ids)
    assert listed(await browser.get(page_links(second)["prev"])) == listed(first)


@pytest.mark.parametrize(
    ("field", "value"),
    [
        ("since", "soon"),
        ("until", "99"),
        ("type", "a;b"),
        ("consumer", "unknown"),
        ("reason", "x"),
        ("receipt_id", "y"),
    ],
)
async def test_invalid_filter_shows_field_error(browser: Browser, field: str, value: str) -> None:
    page = await get_page(browser, **{field: value})
    assert page.status == 400
    assert f'id="{field}-error"' in page.markup
    assert value in page.markup


async def test_empty_list_shows_placeholder(browser: Browser) -> None:
    assert (await browser.get(PATH)).is_empty


async def test_read_key_sees_list_without_actions(harness: ConsoleHarness, browser: Browser) -> None:
    await harness.relay.create(name="ledger")
    await harness.relay.post_batch(1)
    await dead_letter_pending(harness)
    assert f"{PATH}/redrive" in (await browser.get(PATH)).markup
    await harness.relay.credentials.key("admin")
    await browser.sign_in((await harness.relay.credentials.key("read")).secret)
    page = await browser.get(PATH)
    assert len(listed(page)) == 1
    assert f"{PATH}/redrive" not in page.markup
    assert f"{PATH}/discard" not in page.markup


async def test_other_tenants_dead_letters_are_hidden(harness: ConsoleHarness, browser: Browser) -> None:
    await harness.relay.create(name="ledger")
    await harness.relay.post_batch(1)
    await dead_letter_pending(harness)
    await harness.relay.credentials.tenant("acct_other")
    await browser.sign_in((await harness.relay.credentials.key(tenant="acct_other")).secret)
    page = await browser.get(PATH)
    assert listed(page) == []
    assert "ledger" not in page.text


async def test_untrusted_text_is_escaped(harness: ConsoleHarness, browser: Browser) -> None:
    """The last error can contain the receiver's reason phrase."""
    await harness.relay.create(name="ledger")
    await harness.relay.post_event("invoice.paid")
    await dead_letter_pending(harness)
    await harness.relay.sql("update deliveries set last_error = $1", f"404 {HOSTILE}")
    await harness.relay.sql("update endpoints set name = $1", "<b>x</b>")
    page = await browser.get(PATH)
    assert HOSTILE in unescape(page.markup)
    assert HOSTILE not in page.markup
    assert "<b>x</b>" not in page.markup


@pytest.mark.parametrize("path", [PATH, f"{PATH}/discard"])
async def test_each_row_identifies_its_event(harness: ConsoleHarness, browser: Browser, path: str) -> None:
    await harness.relay.create(name="ledger")
    for invoice in ("in_1", "<b>in_2"):
        await harness.relay.send("POST", "/v1/events", {"type": "invoice.paid", "invoice": invoice})
    await dead_letter_pending(harness)
    page = await browser.get(path)
    hostile, plain = sorted(page.texts("data-preview"))
    assert "in_1" in plain
    assert "<b>in_2" in hostile
    assert "<b>in_2" not in page.markup
