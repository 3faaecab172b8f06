"""Cancel an event on its page, and undo that."""

import pytest

from tests.support.failing import exhaust, fail


async def test_event_is_canceled_and_restored(harness, browser):
    await harness.relay.create()
    url = f"/console/receipts/{(await harness.relay.post_event())['receipt_id']}"
    await exhaust(harness.relay)

    for verb, offered in (("cancel", "uncancel"), ("uncancel", "cancel")):
        assert (await browser.get(f"{url}/{verb}-event")).values("data-arrived") == ["maybe"]
        page = await browser.get((await browser.post(f"{url}/{verb}-event")).location)
        assert f"{url}/{offered}-event" in page.values("href")
        assert (f"{url}/redrive" in page.markup) == (verb == "uncancel")


async def test_stale_undo_does_not_claim_a_change(harness, browser):
    await harness.relay.create()
    url = f"/console/receipts/{(await harness.relay.post_event())['receipt_id']}"
    await browser.get(f"{url}/cancel-event")
    said = [(await browser.post(f"{url}/{verb}-event")).location for verb in ("uncancel", "cancel", "cancel")]
    assert [each.rpartition("=")[2] for each in said] == ["nothing_uncanceled", "event_canceled", "nothing_canceled"]


@pytest.mark.parametrize("action", ["cancel", "send-now"])
async def test_stale_action_on_a_delivery_leads_to_its_event(harness, browser, action):
    await harness.relay.create(name="shop")
    url = f"/console/receipts/{(await harness.relay.post_event())['receipt_id']}"
    form = (await browser.get(f"{url}/{action}?consumer=shop")).form("delivery_id")
    await exhaust(harness.relay)
    assert (await browser.post(f"{url}/{action}", form)).location == f"{url}?said=not_waiting"


@pytest.mark.parametrize("was_tried", [False, True])
async def test_send_anyway_warns_of_a_duplicate_only_after_an_attempt(harness, browser, was_tried):
    await harness.relay.create(name="shop")
    url = f"/console/receipts/{(await harness.relay.post_event())['receipt_id']}"
    if was_tried:
        await fail(harness.relay)
    await browser.post(f"{url}/cancel", (await browser.get(f"{url}/cancel?consumer=shop")).form("delivery_id"))
    page = await browser.get(f"{url}/resend?consumer=shop")
    assert page.values("data-affected") == ["shop"]
    assert ("data-first-send" in page.markup) is not was_tried
