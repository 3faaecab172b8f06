"""An event has the same badge in the list and on its page."""

from itertools import combinations

import pytest

from relay.domain.delivery.lifecycle import DeliveryState, DeliveryTransition
from relay.domain.delivery.outcome import OutcomeClass
from relay.extras.ui.wording import STATUSES
from tests.services.failures.disabling import act
from tests.services.receipts.diagnosis import Case
from tests.services.resending.recoveries import outage
from tests.services.resending.replays import replay
from tests.support.failing import exhaust, fail, fail_for, succeed

BADGE = 'class="state '
ATTEMPTED = ("delivered", "retrying", "dead", "discarded", "expired")
UNATTEMPTED = ("paused", "scheduled", "scheduled and paused", "canceled", "skipped")


async def shared_badge(browser, event):
    """Return the badge of the newest event, after checking that the list and the page agree."""
    in_list = (await browser.get("/console/events")).texts(BADGE)[0]
    on_page = (await browser.get(f"/console/receipts/{event['receipt_id']}")).texts(BADGE)[0]
    assert in_list == on_page
    return in_list


async def add_endpoint(relay, name, state):
    options = {"delay_seconds": 3600} if state.startswith("scheduled") else {}
    endpoint = await relay.create(name=name, when_disabled="skip", **options)
    if state == "skipped":
        await Case(relay).call("POST", f"/v1/endpoints/{endpoint['id']}/disable")
    elif state == "canceled" or state.endswith("paused"):
        await Case(relay).call("POST", f"/v1/endpoints/{endpoint['id']}/pause")


async def reach(relay, delivery, state):
    if state == "delivered":
        await succeed(relay)
    elif state == "retrying":
        await relay.attempt(DeliveryTransition.RETRY, OutcomeClass.RETRYABLE, reason="503", delay_seconds=600.0)
    elif state == "canceled":
        await Case(relay).call("POST", f"/v1/deliveries/{delivery['id']}/cancel")
    elif state in ("dead", "discarded", "expired"):
        await exhaust(relay)
    if state == "discarded":
        await Case(relay).call("POST", "/v1/dead-letters/discard", {})
    elif state == "expired":
        await relay.sql("select expire_dead_letters(0, 10)")


@pytest.mark.parametrize(
    "states", [pair for pair in combinations((*ATTEMPTED, *UNATTEMPTED), 2) if pair[1] in UNATTEMPTED], ids=", ".join
)
async def test_event_with_two_endpoints(harness, browser, states):
    by_name = dict(zip(("first", "second"), states, strict=True))
    for name, state in by_name.items():
        await add_endpoint(harness.relay, name, state)
    event = await harness.relay.post_event()
    await shared_badge(browser, event)
    for delivery in event["deliveries"]:
        await reach(harness.relay, delivery, by_name[delivery["consumer"]])
    await shared_badge(browser, event)
    await Case(harness.relay).call("DELETE", f"/v1/receipts/{event['receipt_id']}/payload")
    await shared_badge(browser, event)


@pytest.mark.parametrize("unrouted", ["close", "dead_letter"])
async def test_skipped_event_has_failed_until_it_is_sent(harness, browser, unrouted):
    await harness.relay.sql("update tenants set unrouted = $1", unrouted)
    endpoint, (_, skipped) = await outage(harness.relay, 1, "gone")
    assert await shared_badge(browser, skipped) == STATUSES[DeliveryState.DEAD].label
    await act(harness.relay, endpoint, "resume")
    await replay(harness.relay, endpoint, mode="missing")
    await succeed(harness.relay)
    assert await shared_badge(browser, skipped) == STATUSES[DeliveryState.DELIVERED].label


async def test_endpoint_page_gives_the_time_before_disabling_in_days(harness, browser):
    case = Case(harness.relay)
    await case.start(when_disabled="skip", disable_after_seconds=259_200)
    await fail(harness.relay)
    await fail_for(harness.relay, 259_201)
    endpoint = f"endpoints/{case.endpoint['id']}"
    assert "259200 s" in (await harness.relay.get(f"/v1/{endpoint}")).json()["state_reason"]
    text = (await browser.get(f"/console/{endpoint}")).text
    assert "for 3 days" in text
    assert "259200" not in text
