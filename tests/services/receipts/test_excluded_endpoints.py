"""An event names the endpoints that did not get it, and real routing confirms each reason."""

import json
from itertools import count
from urllib.parse import urlsplit

import pytest
from hypothesis import HealthCheck, Phase, given, settings
from hypothesis import strategies as st

from relay.services.receipts.excluded import MAX_LISTED
from relay.store.journal.payload_memory import LARGE_BYTES
from tests.gateway.api.harness import ENDPOINTS, JSON
from tests.services.customers.access import use_own_key
from tests.services.endpoints.editing import sign_in
from tests.services.resending.replays import replay
from tests.services.sources.management import SOURCES, authenticate, create_source
from tests.support.asgi import call
from tests.support.credentials import bearer

LARGE_ORDERS = {"data": {"amount": {"$gte": 100}}}

_numbers = count()


async def publish(harness, event_type="order.paid", channels=(), source=None, **fields):
    headers = [JSON, *([bearer(source["secret"])] if source else harness.default_headers)]
    if channels:
        headers.append(("relay-channels", ",".join(channels)))
    body = json.dumps({"type": event_type, **fields}).encode()
    reply = await call(harness.app, "POST", "/v1/events", headers=headers, body=body)
    assert reply.status == 202, reply
    return reply.json()


async def excluded(harness, event, query=""):
    reply = await harness.get(f"/v1/receipts/{event['receipt_id']}/excluded-endpoints{query}")
    assert reply.status == 200, reply
    return reply.json()


async def reasons(harness, event, query=""):
    return {row["name"]: row["reason"] for row in (await excluded(harness, event, query))["data"]}


async def change(harness, method, endpoint, action="", body=None):
    reply = await harness.send(method, f"{ENDPOINTS}/{endpoint['id']}{action}", body)
    assert reply.status < 300, reply
    return reply


@pytest.fixture
async def sources(harness):
    """Provide the key of each of two sources."""
    await authenticate(harness)
    keys = {}
    for name in ("shop", "billing"):
        await create_source(harness, name, auth=["bearer"])
        keys[name] = (
            await harness.send("POST", "/v1/keys", {"name": name, "scopes": ["ingest"], "source": name})
        ).json()
    return keys


UNCONDITIONAL = {"event_types": ["*"], "source": None, "channels": [], "filter": None}
"""The value that lifts each condition, in the order in which the conditions are reported."""

TYPES = ["order.paid", "order.item.added", "cart.paid"]
CHANNELS = st.lists(st.sampled_from(["eu", "us", "v2"]), unique=True, max_size=2)
FILTERS = [LARGE_ORDERS, {"data": {"note": {"$exist": False}}}, {"type": "cart.paid"}, {"metadata": {"source": "shop"}}]
CONDITIONS = st.fixed_dictionaries(
    {
        "event_types": st.lists(
            st.sampled_from(["*", "order.*", "*.paid", *TYPES]), min_size=1, max_size=2, unique=True
        ),
        "source": st.sampled_from([None, None, "shop", "billing"]),
        "channels": CHANNELS,
        "filter": st.sampled_from([None, *FILTERS]),
    }
)
EVENTS = st.fixed_dictionaries(
    {"event_type": st.sampled_from(TYPES), "channels": CHANNELS, "source": st.sampled_from(["shop", "billing"])},
    optional={"amount": st.sampled_from([42, 100, "100"]), "note": st.just("gift")},
)


@settings(max_examples=40, deadline=None, phases=[Phase.generate], suppress_health_check=list(HealthCheck))
@given(CONDITIONS, st.sampled_from(["", "/pause", "/disable"]), st.booleans(), st.lists(EVENTS, min_size=3, max_size=6))
async def test_reason_is_the_first_condition_that_real_routing_fails(harness, sources, conditions, stop, skips, events):
    """Each condition also gets an endpoint of its own, so ingest itself shows which ones exclude an event."""
    when_disabled = "skip" if skips else "hold"
    subject = await harness.create(name=f"subject-{next(_numbers)}", when_disabled=when_disabled, **conditions)
    if stop:
        await change(harness, "POST", subject, stop)
    probes = {}
    for condition, value in conditions.items():
        fields = {**UNCONDITIONAL, condition: value}
        probes[condition] = await harness.create(name=f"probe-{next(_numbers)}", **fields)

    for event in events:
        accepted = await publish(harness, **{**event, "source": sources[event["source"]]})
        rows = await harness.sql(
            "select e.name from deliveries d join endpoints e on e.id = d.endpoint_id where d.receipt_id = $1::uuid",
            accepted["receipt_id"].removeprefix("rcp_"),
        )
        routed = {row["name"] for row in rows}
        failed = [condition for condition in UNCONDITIONAL if probes[condition]["name"] not in routed]
        expected = {probes[condition]["name"]: condition for condition in failed}
        if subject["name"] not in routed:
            expected[subject["name"]] = failed[0] if failed else "disabled"
        assert await reasons(harness, accepted) == expected

    for endpoint in (subject, *probes.values()):
        await change(harness, "DELETE", endpoint)


async def test_later_changes_are_reported_as_such(harness):
    edited = await harness.create(name="edited", filter=LARGE_ORDERS)
    deleted = await harness.create(name="deleted", filter=LARGE_ORDERS)
    resumed = await harness.create(name="resumed", when_disabled="skip")
    await harness.create(name="same", filter=LARGE_ORDERS)
    await change(harness, "POST", resumed, "/disable")
    event = await publish(harness, amount=42)
    await change(harness, "PATCH", edited, body={"filter": None})
    await change(harness, "DELETE", deleted)
    await change(harness, "POST", resumed, "/resume")
    newer = await harness.create(name="newer")

    rows = (await excluded(harness, event))["data"]
    assert {row["name"]: (row["reason"], row["changed_after_event"]) for row in rows} == {
        "edited": ("matches_now", True),
        "resumed": ("disabled", True),
        "same": ("filter", False),
        "newer": ("created_after_event", True),
    }
    assert await replay(harness, newer) == 1
    assert set(await reasons(harness, event)) == {"edited", "resumed", "same"}


async def test_misspelled_filter_field_is_named(harness):
    await harness.create(filter={"data": {"amuont": 1}})
    (row,) = (await excluded(harness, await publish(harness, amount=1)))["data"]
    assert "amuont" in row["text"]


async def test_erased_event_gets_only_the_reasons_that_are_certain(harness):
    await harness.create(name="types", event_types=["cart.*"], filter=LARGE_ORDERS)
    await harness.create(name="filter", filter=LARGE_ORDERS)
    await harness.create(name="channels", channels=["us"])
    await harness.create(name="both", channels=["eu"], filter=LARGE_ORDERS)
    edited = await harness.create(name="edited", event_types=["cart.*"], channels=["eu"])
    event = await publish(harness, channels=["eu"], amount=42)
    await change(harness, "PATCH", edited, body={"event_types": ["*"]})
    await harness.send("DELETE", f"/v1/receipts/{event['receipt_id']}/payload")

    certain = {"types": "event_types", "filter": "filter", "channels": "channels"}
    assert await reasons(harness, event) == {**certain, "both": "unknown", "edited": "unknown"}


async def test_large_payload_is_not_read(harness):
    await harness.create(name="same", filter=LARGE_ORDERS)
    edited = await harness.create(name="edited", filter=LARGE_ORDERS)
    event = await publish(harness, amount=42)
    await harness.sql("update journal set payload = $1", json.dumps({"amount": 42, "x": "x" * LARGE_BYTES}).encode())
    await change(harness, "PATCH", edited, body={"filter": {"data": {"amount": 42}}})
    assert await reasons(harness, event) == {"same": "filter", "edited": "unknown"}


async def test_list_is_cut_after_the_nearest_misses(harness):
    for number in range(MAX_LISTED + 1):
        last = await harness.create(name=f"cart-{number:02}", event_types=["cart.*"])
    await harness.create(name="orders", filter=LARGE_ORDERS)
    event = await publish(harness, amount=42)

    listed = await excluded(harness, event)
    assert (len(listed["data"]), listed["total"], listed["data"][0]["name"]) == (MAX_LISTED, MAX_LISTED + 2, "orders")
    for reference in (last["name"], last["id"]):
        assert await reasons(harness, event, f"?endpoint={reference}") == {last["name"]: "event_types"}
    assert await excluded(harness, event, "?endpoint=typo") == {"data": [], "total": 0}


async def test_test_of_an_endpoint_goes_to_no_other(harness):
    tested = await harness.create(name="tested")
    await harness.create(name="other")
    event = (await change(harness, "POST", tested, "/test")).json()
    assert await reasons(harness, event) == {"other": "test_event"}


async def test_vendors_events_and_tests(harness):
    await authenticate(harness)
    live = await create_source(harness, "live", provider="token")
    await create_source(harness, "staging", provider="token")
    await harness.create(name="any", event_types=["cart.*"])
    await harness.create(name="own", source="live", event_types=["cart.*"])
    await harness.create(name="staging", source="staging")
    await call(harness.app, "POST", urlsplit(live["ingest_url"]).path, headers=[JSON], body=b'{"type": "paid"}')
    (real,) = (await harness.get("/v1/receipts")).json()["data"]
    assert await reasons(harness, real) == {"any": "event_types", "own": "event_types", "staging": "source"}

    test = (await harness.send("POST", f"{SOURCES}/{live['id']}/test", {})).json()
    assert await reasons(harness, test) == {"any": "test_event", "own": "event_types", "staging": "test_event"}


async def test_operational_event_ignores_filters_and_needs_its_prefix(harness, organization):
    await harness.create(name="operations", event_types=["relay.*"])
    await harness.create(name="everything")
    edited = await harness.create(name="edited", filter=LARGE_ORDERS)
    event = (await harness.get("/v1/receipts?type=relay.endpoint.created")).json()["data"][0]
    await change(harness, "PATCH", edited, body={"event_types": ["relay.*"]})
    assert await reasons(harness, event) == {"everything": "event_types", "edited": "matches_now"}


@pytest.mark.parametrize("become_customer", [use_own_key, sign_in])
async def test_customer_learns_only_of_its_own_endpoints(harness, organization, become_customer):
    await harness.create(name="organization", filter=LARGE_ORDERS)
    organization.act_in("bob")
    foreign = await harness.create(name="bobs", filter=LARGE_ORDERS)
    foreign_event = await publish(harness, amount=42)
    organization.act_in("ada")
    await harness.create(name="adas", filter=LARGE_ORDERS)
    event = await publish(harness, amount=42)
    assert await reasons(harness, event) == {"adas": "filter"}

    await become_customer(harness, organization)
    assert await reasons(harness, event) == {"adas": "filter"}
    assert await reasons(harness, event, f"?endpoint={foreign['id']}") == {}
    assert (await harness.get(f"/v1/receipts/{foreign_event['receipt_id']}/excluded-endpoints?tenant=*")).status == 404
