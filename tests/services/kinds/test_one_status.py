"""Render the same events through every view, in each state, and compare their statuses."""

import asyncio
import re
from datetime import datetime

import httpx
import pytest

from relay.cli.commands.resources.events import _state as listed_state
from relay.cli.output.endpoints import state_text
from relay.domain.endpoints.status import EndpointStatus
from relay.domain.events.status import ShownStatus
from relay.extras.mcp import events as assistant
from relay.extras.mcp.reader import Reader
from relay.extras.mcp.redaction import OutputRedactor
from relay.extras.ui.wording import DELIVERY_CHOICES, ENDPOINT_STATUSES, EVENT_CHOICES, STATUSES
from relay.store.stats.activity import read_customer_activity
from relay.store.stats.customers import CustomerHealthReader
from tests.extras.console.harness import Page
from tests.services.customers.signals import make_large
from tests.services.kinds.customer import PORTAL, SVIX_ENDPOINT, Customer
from tests.services.kinds.kinds import STATES
from tests.services.signals.doctor import _client as api_client
from tests.support.consistency import assert_consistent_through
from tests.support.failing import fail, gone, succeed

# Each kind's event status, delivery status, and the delivery's `state` in the API. The due ones come last.
EXPECTED = {
    "expired": ("expired", "expired", "discarded"),
    "arrived_then_canceled": ("canceled", "delivered", "delivered"),
    "canceled_then_arrived": ("canceled", "delivered", "delivered"),
    "canceled_then_failed": ("canceled", "canceled", "canceled"),
    "dead_then_canceled": ("canceled", "canceled", "discarded"),
    "skipped_then_canceled": ("canceled", "canceled", "discarded"),
    "skipped": ("dead", "dead", "dead"),
    **{kind: (state, state, state) for kind, state in STATES.items()},
    "erased": ("erased", "erased", "discarded"),
}

_STATUS_BY_LABEL = {badge.label: status for status, badge in STATUSES.items()}


@pytest.fixture
async def site(organization):
    return await Customer.create(organization)


async def cancel(site, delivery):
    await site.admin("POST /v1/receipts/cancel", receipt_ids=[delivery.receipt])


async def add(site, kind):
    harness, handler = site.harness, site.handler
    if kind in STATES:
        return await handler.add(kind)
    if kind.startswith("skipped"):
        await site.admin("PATCH /v1/endpoints/{id}", when_disabled="skip")
        await handler.add("pending")
        await gone(harness)
        delivery = await handler.add("pending")
        await site.admin("POST /v1/endpoints/{id}/resume")
    else:
        first_kinds = {"expired": "dead", "dead_then_canceled": "dead", "arrived_then_canceled": "delivered"}
        delivery = await handler.add(first_kinds.get(kind, "pending"))
    if kind == "expired":
        await harness.sql("select end_deliveries(array[$1::text::uuid], '{}', 'expired')", delivery.id)
    elif kind.endswith("_then_canceled"):
        await cancel(site, delivery)
    elif kind.startswith("canceled_then_"):
        in_flight = await harness.claim()
        await cancel(site, delivery)
        await (succeed if kind == "canceled_then_arrived" else fail)(harness, in_flight)
    return delivery


async def page(site, route):
    return Page(await site.call("GET", route))


def badge(markup, after=""):
    """Return the status of the first status badge that follows the text `after`."""
    labels = re.findall(r'class="state \w+">([^<]+)<', markup[markup.index(after) :])
    return next(_STATUS_BY_LABEL[label] for label in labels if not label.startswith("Test"))


def row_status(shown, delivery):
    """Return the status in a delivery's row of a table, or None if it has no row."""
    for row in shown.markup.split("<tr")[1:]:
        if delivery.receipt in row or delivery.id in row:
            return badge(row)
    return None


def from_commands(relay, receipt_id):
    """Return an event's statuses and its delivery's, as `relay events list` and `relay mcp` show them."""
    reader = Reader(relay, "ada", OutputRedactor(None, payloads=False))
    (listed,) = (each for each in relay.call("GET", "/v1/receipts")["data"] if each["receipt_id"] == receipt_id)
    found = assistant.search_events(reader, search=receipt_id)["events"][0]
    event = {
        "events list": listed_state(relay, listed, None).plain.lower(),
        "search_events": found["status"],
        "explain_event": assistant.explain_event(reader, receipt_id=receipt_id)["status"],
    }
    return event, {"events list --endpoint": listed_state(relay, listed, "shop").plain.lower()}


@pytest.mark.parametrize("kind", EXPECTED)
async def test_every_view_shows_the_same_status(site, organization, kind):
    delivery = await add(site, kind)
    site.select(delivery)
    with api_client(httpx.ASGITransport(site.harness.app), organization.secret) as relay:
        of_event, of_delivery = await asyncio.to_thread(from_commands, relay, delivery.receipt)
    event_page = await page(site, "/console/receipts/{id}")
    of_event |= {
        "list": row_status(await page(site, "/console/events"), delivery),
        "page": badge(event_page.markup, 'id="summary"'),
        "panel": badge((await page(site, "/console/receipts/{id}/panel")).markup, 'id="summary"'),
    }
    of_delivery |= {
        "list by endpoint": row_status(await page(site, "/console/events?consumer=shop"), delivery),
        "endpoint": row_status(await page(site, "/console/endpoints/{id}"), delivery),
        "timeline": badge(event_page.markup, 'data-consumer="shop"'),
        "portal list": row_status(await page(site, f"{PORTAL}/deliveries"), delivery),
        "portal endpoint": row_status(await page(site, PORTAL + "/endpoints/{id}"), delivery),
        "portal delivery": badge((await page(site, PORTAL + "/deliveries/{id}")).markup),
        "portal event": badge((await page(site, f"{PORTAL}/events/{delivery.receipt}")).markup),
    }
    states = {
        "delivery": (await site.admin("GET /v1/deliveries/{id}"))["state"],
        "receipt": (await site.admin("GET /v1/receipts/{id}"))["deliveries"][0]["state"],
        "endpoint": (await site.admin("GET /v1/endpoints/{id}/deliveries"))["data"][0]["state"],
    }
    for views, expected in zip((of_event, of_delivery, states), EXPECTED[kind], strict=True):
        assert views == dict.fromkeys(views, expected)


@pytest.mark.parametrize(
    ("route", "choices"),
    [
        ("/console/events?delivery_state=", EVENT_CHOICES),
        ("/console/events?consumer=shop&delivery_state=", DELIVERY_CHOICES),
        (f"{PORTAL}/deliveries?status=", DELIVERY_CHOICES),
    ],
)
async def test_a_filter_selects_the_rows_that_show_its_status(site, route, choices):
    deliveries = {kind: await add(site, kind) for kind in EXPECTED}
    unfiltered = await page(site, route)
    shown = {kind: row_status(unfiltered, delivery) for kind, delivery in deliveries.items()}
    assert set(shown.values()) == set(DELIVERY_CHOICES)
    for status in choices:
        filtered = await page(site, route + status)
        selected = {kind for kind, delivery in deliveries.items() if row_status(filtered, delivery)}
        assert selected == {kind for kind in shown if shown[kind] == status}, status


async def test_event_without_deliveries_has_a_filter(site):
    await site.harness.sql("update tenants set unrouted = 'close'")
    receipt = (await site.harness.post_event())["receipt_id"].encode()
    other = await add(site, "pending")
    for route in (
        f"/console/events?delivery_state={ShownStatus.NO_SUBSCRIBERS}",
        f"{PORTAL}/deliveries?status=not_sent",
    ):
        reply = await site.call("GET", route)
        assert (receipt in reply.body, other.is_in(reply)) == (True, False)


async def test_request_that_succeeds_after_the_cancellation_has_arrived(site):
    site.select(await add(site, "canceled_then_arrived"))
    receipt = await site.admin("GET /v1/receipts/{id}")
    assert [entry["what"] for entry in receipt["timeline"] if entry["delivery_id"]] == ["acked"]
    await site.harness.sql("update delivery_attempts set total_ms = 3600000")
    acked_at = (await site.admin("GET /v1/deliveries/{id}"))["acked_at"]
    assert datetime.fromisoformat(acked_at) > datetime.fromisoformat(receipt["canceled_at"])
    assert "by no endpoint" not in (await page(site, "/console/receipts/{id}")).text
    stats = await site.admin(f"GET {SVIX_ENDPOINT}/stats")
    assert (stats["success"], stats["canceled"]) == (1, 0)
    assert [message["status"] for message in (await site.admin(f"GET {SVIX_ENDPOINT}/msg"))["data"]] == [0]
    await assert_consistent_through(site.harness.database)


async def test_stale_resend_of_a_canceled_event_leads_to_the_event(site):
    delivery = await add(site, "dead_then_canceled")
    site.select(delivery)
    for action in ("redrive", "resend"):
        assert (await page(site, "/console/receipts/{id}/" + action)).values("data-affected") == []
    assert delivery.receipt in Page(await site.call("POST", "/console/receipts/{id}/redrive")).location


async def test_dead_letter_of_a_deleted_endpoint_offers_no_resend(site):
    delivery = await add(site, "dead")
    site.select(delivery)
    routes = [
        "/console/dead-letters",
        "/console/dead-letters?by=endpoint",
        "/console/customers/dead-letters",
        "/console/receipts/{id}",
        PORTAL + "/deliveries/{id}",
        f"{PORTAL}/events/{delivery.receipt}",
    ]

    async def offering():
        pattern = re.compile(r'(href|action)="[^"]*/(redrive|resend)\b')
        return [route for route in routes if pattern.search((await page(site, route)).markup)]

    assert await offering() == routes
    await site.harness.send("DELETE", site.handler.path)
    assert await offering() == []


async def test_failing_lists_include_an_endpoint_with_only_an_open_breaker(site):
    await site.harness.sql("update endpoint_state set breaker = 'open', opened_at = now()")
    assert site.handler.id in (await page(site, "/console/endpoints?state=failing")).markup
    assert not (await page(site, "/console/customers/failing")).is_empty


@pytest.mark.parametrize("is_large", [False, True])
@pytest.mark.parametrize(
    ("action", "status", "failing_customers"),
    [(None, "failing", 1), ("pause", "paused", 0), ("disable", "disabled", 0), ("gone", "disabled", 1)],
)
async def test_every_view_shows_the_same_endpoint_status(
    site, organization, is_large, action, status, failing_customers
):
    await add(site, "dead")
    if is_large:
        await make_large(site.harness, organization)
    if action == "gone":
        await add(site, "pending")
        await gone(site.harness)
    elif action:
        await site.admin("POST /v1/endpoints/{id}/" + action)
    label = ENDPOINT_STATUSES[EndpointStatus(status)].label
    for route in ("/console/endpoints", "/console/endpoints/{id}", PORTAL, PORTAL + "/endpoints/{id}"):
        assert f">{label}<" in (await page(site, route)).markup, route
    assert state_text(await site.admin("GET /v1/endpoints/{id}")).plain == status
    for tab in ("failing", "paused", "disabled"):
        assert (site.handler.id in (await page(site, f"/console/endpoints?state={tab}")).markup) is (tab == status)

    reader = CustomerHealthReader(site.harness.database)
    listed = await reader.failing(organization.id, before=None, limit=10)
    async with site.harness.database.connection() as connection:
        counted = await read_customer_activity(connection, organization.id)
    assert len(listed) == counted.failing == failing_customers
    (customer,) = await reader.get_many([organization.customers["ada"]])
    counts = {"failing": customer.failing, "paused": customer.paused, "disabled": customer.disabled}
    assert counts == dict.fromkeys(counts, 0) | {status: 1}
