"""A source with `event_types` can publish only those types, on every route and with every credential."""

import json

import pytest

from relay.extras.svix.api.app import SvixApi
from tests.gateway.api.harness import JSON, MAX_BODY_BYTES
from tests.services.sources.management import (
    EVENTS,
    SOURCES,
    authenticate,
    create_source,
    error_summary,
    patch,
    try_patch,
)
from tests.support.asgi import call
from tests.support.credentials import bearer, signature_headers
from tests.support.organizations import create_organization

OWN, OTHERS = "shipment.sent", "invoice.paid"
ACCEPTED, FORBIDDEN = "accepted", "type_forbidden"


def cloudevent(event_type, key):
    return {"specversion": "1.0", "id": key, "source": "/shipping", "type": event_type}


def request_for(route, event_type, key):
    """Return the path, headers and body that publish one event on a route."""
    keyed = [JSON, ("idempotency-key", key)]
    element = {"type": event_type, "event_id": key, "payload": {}}
    attributes = [(f"ce-{name}", value) for name, value in cloudevent(event_type, key).items()]
    return {
        "single": (EVENTS, keyed, {"type": event_type}),
        "header": (EVENTS, [*keyed, ("relay-event-type", event_type)], {"type": OWN}),
        "batch": (f"{EVENTS}/batch", [JSON], [element]),
        "atomic": (f"{EVENTS}/batch?atomic=true", [JSON], [element]),
        "binary": (EVENTS, [JSON, *attributes], {}),
        "structured": (EVENTS, [("content-type", "application/cloudevents+json")], cloudevent(event_type, key)),
        "cloudevents": (
            EVENTS,
            [("content-type", "application/cloudevents-batch+json")],
            [cloudevent(event_type, key)],
        ),
        "svix": ("/api/v1/app/ada/msg", keyed, {"eventType": event_type, "payload": {}}),
    }[route]


every_route = pytest.mark.parametrize(
    "route", ["single", "header", "batch", "atomic", "binary", "structured", "cloudevents", "svix"]
)


async def publish(harness, secret, route, event_type, key):
    """Publish an event for the customer ada, and return its error code or `ACCEPTED`."""
    path, headers, body = request_for(route, event_type, key)
    app = harness.app
    if route == "svix":
        app = SvixApi(harness.api.state.deps, max_body_bytes=MAX_BODY_BYTES)
    else:
        headers = [*headers, ("relay-tenant", "ada")]
    reply = await call(app, "POST", path, headers=[bearer(secret), *headers], body=json.dumps(body).encode())
    if reply.status != 202:
        assert reply.status == 403, reply
        return reply.json()["code"]
    (result,) = reply.json().get("data", [{}])
    return result["error"]["code"] if "error" in result else ACCEPTED


async def stored_types(harness):
    return [row["type"] for row in await harness.sql("select type from journal order by receipt_id")]


async def set_types_elsewhere(harness, patterns):
    """Change the types as another gateway would, which leaves this gateway's cache outdated."""
    await harness.sql(
        "with changed as (update sources set event_types = $1 where name = 'shipping')"
        " update versions set credentials = credentials + 1",
        patterns,
    )


@pytest.fixture
async def shipping(harness):
    await create_organization(harness, uids=("ada",))
    return await create_source(harness, "shipping", auth=["bearer"], event_types=["shipment.*"])


@every_route
async def test_other_types_are_forbidden_for_the_secret_and_for_a_key(harness, shipping, route):
    key = await harness.credentials.key("ingest", tenant="acct_org", source="shipping")
    for name, secret in (("secret", shipping["secret"]), ("key", key.secret)):
        assert await publish(harness, secret, route, OTHERS, name) == FORBIDDEN
        assert await publish(harness, secret, route, OWN, name) == ACCEPTED
    assert await stored_types(harness) == [OWN, OWN]


@every_route
async def test_a_change_applies_at_once_to_a_gateway_with_an_outdated_cache(harness, shipping, route):
    secret = shipping["secret"]
    assert await publish(harness, secret, route, OWN, "1") == ACCEPTED
    await set_types_elsewhere(harness, None)
    assert await publish(harness, secret, route, OTHERS, "2") == ACCEPTED
    await set_types_elsewhere(harness, [OWN])
    assert await publish(harness, secret, route, OTHERS, "3") == FORBIDDEN
    await set_types_elsewhere(harness, [OWN, "shipment.lost"])
    assert await publish(harness, secret, route, OWN, "4") == ACCEPTED
    assert await stored_types(harness) == [OWN, OTHERS, OWN]
    await harness.producers.flush()
    assert [tuple(row) for row in await harness.sql("select cause, events from producer_errors")] == [(FORBIDDEN, 1)]


@every_route
async def test_retry_of_an_accepted_event_succeeds_after_its_type_is_removed(harness, shipping, route):
    assert await publish(harness, shipping["secret"], route, OWN, "1") == ACCEPTED
    await set_types_elsewhere(harness, ["parcel.*"])
    for _ in ("outdated cache", "current cache"):
        assert await publish(harness, shipping["secret"], route, OWN, "1") == ACCEPTED
    assert await stored_types(harness) == [OWN]


async def test_a_used_idempotency_key_lets_no_other_type_through(harness, shipping):
    await publish(harness, shipping["secret"], "single", OWN, "1")
    headers = [JSON, bearer(shipping["secret"]), ("relay-tenant", "ada"), ("idempotency-key", "1")]
    reply = await call(harness.app, "POST", EVENTS, headers=headers, body=b'{"type": "invoice.paid"}')
    assert reply.code == "idempotency_key_reused"
    assert await stored_types(harness) == [OWN]


@pytest.mark.parametrize(("atomic", "stored"), [("false", [OWN, OWN]), ("prefix", [OWN]), ("true", []), (None, [])])
@pytest.mark.parametrize("is_cache_outdated", [False, True])
async def test_a_batch_keeps_its_atomicity(harness, shipping, atomic, stored, is_cache_outdated):
    if is_cache_outdated:
        await patch(harness, shipping, event_types=None)
        await harness.get(SOURCES)  # This refreshes the cache.
        await set_types_elsewhere(harness, [OWN])
    events = [{"type": each, "event_id": str(index), "payload": {}} for index, each in enumerate([OWN, OTHERS, OWN])]
    headers = [JSON, bearer(shipping["secret"])]
    path = f"{EVENTS}/batch?atomic={atomic}" if atomic else f"{EVENTS}/batch"
    reply = await call(harness.app, "POST", path, headers=headers, body=json.dumps(events).encode())
    assert (reply.status, reply.json()["data"][1]["error"]["code"]) == (202 if stored else 403, FORBIDDEN)
    assert await stored_types(harness) == stored


async def test_the_limit_is_the_senders_own_when_a_customer_has_a_source_of_its_name(harness, shipping):
    await create_source(harness, "shipping", auth=["bearer"], tenant="ada")
    assert await publish(harness, shipping["secret"], "single", OTHERS, "1") == FORBIDDEN
    await harness.producers.flush()
    assert [row["producer"] for row in await harness.sql("select producer from producer_errors")] == ["shipping"]


async def test_a_signed_request_is_limited_to_the_type_in_its_own_place(harness):
    await authenticate(harness)
    source = await create_source(harness, auth=["hmac"], event_types=[OWN], type_from="body:kind")
    statuses = []
    for kind, other in ((OTHERS, OWN), (OWN, OTHERS)):
        body = json.dumps({"kind": kind, "type": other}).encode()
        headers = [JSON, *signature_headers("billing", source["secret"], body)]
        statuses.append((await call(harness.app, "POST", EVENTS, headers=headers, body=body)).status)
    assert statuses == [403, 202]


async def test_types_are_kept_by_other_changes_and_removed_only_by_null(harness, shipping):
    assert (await patch(harness, shipping, type_from="body:kind"))["event_types"] == ["shipment.*"]
    assert (await harness.send("POST", f"{SOURCES}/{shipping['id']}/rotate")).status == 200
    assert error_summary(await try_patch(harness, shipping, event_types=[])) == (422, "invalid", ["/event_types"])
    assert error_summary(await try_patch(harness, shipping, event_types=[""])) == (422, "invalid", ["/event_types/0"])
    assert (await harness.get(f"{SOURCES}/{shipping['id']}")).json()["event_types"] == ["shipment.*"]
    assert (await patch(harness, shipping, event_types=None))["event_types"] is None
    latest = (await harness.get("/v1/audit")).json()["data"][0]
    assert [change["field"] for change in latest["changes"]] == ["event_types"]


async def test_a_vendor_source_rejects_the_field(harness):
    await authenticate(harness)
    reply = await harness.send("POST", SOURCES, {"name": "pay", "provider": "token", "event_types": ["a"]})
    assert error_summary(reply) == (422, "invalid", ["/event_types"])
