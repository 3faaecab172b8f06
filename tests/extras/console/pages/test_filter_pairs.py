"""Take the Events page's filters in pairs, and compare each list with a plain model of the data."""

from dataclasses import dataclass
from itertools import combinations, product
from urllib.parse import urlencode
from uuid import uuid4

from relay.domain.delivery.lifecycle import DeliveryTransition
from relay.domain.delivery.outcome import OutcomeClass
from relay.extras.console.pages.events.filters import STATES
from relay.extras.console.pages.events.listing import FIELDS, LIVE, PATH
from tests.extras.console.pages.event_list import listed
from tests.gateway.api.harness import attempt_record
from tests.support.claiming import claim_due
from tests.support.failing import exhaust, succeed
from tests.support.organizations import create_organization
from tests.support.runtime import next_millisecond

UNFINISHED = {"pending", "retrying", "dead"}
STORIES = [
    (None, "invoice.paid", {"crm": "delivered", "ledger": "dead"}),
    (None, "invoice.paid", {"crm": "retrying", "ledger": "delivered"}),
    ("ada", "invoice.paid", {"crm": "delivered"}),
    (None, "order.made", {"crm": "delivered"}),
    ("ada", "order.made", {}),
    ("ada", "invoice.paid", {"crm": "dead"}),
    (None, "invoice.paid", {"crm": "pending", "ledger": "pending"}),
]


@dataclass
class Event:
    """`deliveries` has the state of each delivery, by endpoint ID."""

    customer: str | None
    shown: dict
    deliveries: dict[str, str]

    def matches(self, filters):
        endpoint = filters.get("consumer")
        states = {state for each, state in self.deliveries.items() if endpoint in (None, each)}
        has_state = {
            "failed": bool(states & {"retrying", "dead"}),
            "waiting": bool(states & {"pending", "retrying"}),
            "open": bool(states & UNFINISHED),
            "closed": not states & UNFINISHED,
            "not_sent": not states,
        }
        rules = {
            "q": lambda text: text in self.shown["type"],  # The payload has the type.
            "state": has_state.get,
            "delivery_state": {"dead": "dead" in states, "delivered": states == {"delivered"}}.get,
            "type": lambda pattern: self.shown["type"].startswith(pattern.removesuffix("*")),
            "event_id": lambda event_id: event_id == self.shown["event_id"],
            "customer": lambda uid: uid == self.customer,
            "source": lambda name: name == self.shown["source"],
            "consumer": lambda each: each in self.deliveries,
            "since": lambda time: self.shown["received_at"] >= time,
            "until": lambda time: self.shown["received_at"] < time,
            "scope": lambda _: self.customer is None or "customer" in filters,  # One menu sets both, and a name wins.
        }
        return all(rules[name](value) for name, value in filters.items())


async def publish(relay, event_type, states):
    await next_millisecond()
    accepted = await relay.post_event(event_type)
    wanted = {delivery["id"]: states[delivery["consumer"]] for delivery in accepted["deliveries"]}
    for claimed in (await claim_due(relay.queue, batch=10, token=uuid4(), lease_seconds=600.0)).deliveries:
        match wanted[str(claimed.id)]:
            case "delivered":
                await succeed(relay, claimed)
            case "dead":
                await exhaust(relay, claimed)
            case "retrying":
                retry = attempt_record(
                    claimed, DeliveryTransition.RETRY, OutcomeClass.RETRYABLE, reason="503", delay_seconds=600.0
                )
                await relay.queue.record([retry])
    shown = (await relay.get(f"/v1/receipts/{accepted['receipt_id']}")).json()
    assert {each["consumer"]: each["state"] for each in shown["deliveries"]} == states
    return shown, {each["endpoint_id"]: each["state"] for each in shown["deliveries"]}


async def populate(harness, browser):
    """Return the events, newest first, and the IDs of the organization's `crm` and of a customer's."""
    relay = harness.relay
    organization = await create_organization(relay, uids=("ada",))
    await relay.sql("update tenants set unrouted = 'close'")
    own = await relay.create(name="crm")
    await relay.create(name="ledger", event_types=["invoice.*"])
    organization.act_in("ada")
    customers = await relay.create(name="crm", event_types=["invoice.*"])
    events = []
    for customer, event_type, states in STORIES:
        organization.act_in(customer)
        events.insert(0, Event(customer, *await publish(relay, event_type, states)))
    await browser.sign_in(organization.secret)
    return events, own["id"], customers["id"]


async def test_every_pair_of_filters_lists_the_events_that_match_both(harness, browser):
    events, own, customers = await populate(harness, browser)
    values = {
        "q": ["paid"],
        "state": list(STATES),
        "delivery_state": ["delivered", "dead"],
        "type": ["invoice.*", "order.made"],
        "event_id": [events[-1].shown["event_id"]],
        "customer": ["ada"],
        "source": [events[0].shown["source"], "other"],
        "consumer": [own, customers],
        "since": [events[-2].shown["received_at"]],
        "until": [events[1].shown["received_at"]],
        "scope": ["own"],
    }
    rejected = [
        {"state": "not_sent", "consumer": own},
        {"state": "not_sent", "consumer": customers},
        {"customer": "ada", "consumer": own},
        {"consumer": customers, "scope": "own"},
    ]
    wrong = []
    for names in combinations([name for name in FIELDS if name != LIVE], 2):
        for pair in product(*(values[name] for name in names)):
            filters = dict(zip(names, pair, strict=True))
            page = await browser.get(f"{PATH}?{urlencode(filters)}")
            found = listed(page) if page.status == 200 else page.status
            matching = [event.shown["receipt_id"] for event in events if event.matches(filters)]
            if found != (400 if filters in rejected else matching):
                wrong.append((filters, found, matching))
    assert not wrong, "\n".join(map(str, wrong))


async def test_endpoint_menu_selects_only_that_endpoint(harness, browser):
    events, own, customers = await populate(harness, browser)
    # The second list is empty, and its menu still has the customer's endpoints.
    for query, endpoint in (("", own), ("customer=ada&type=none", customers)):
        links = [link for link in (await browser.get(f"{PATH}?{query}")).values("href") if endpoint in link]
        page = await browser.get(links[0].replace("type=none", ""))
        assert listed(page) == [event.shown["receipt_id"] for event in events if endpoint in event.deliveries]
        assert not [link for link in page.values("href") if "state=not_sent" in link]
