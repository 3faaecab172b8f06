"""A sender without idempotency keys repeats a request that got a 4xx. No ingest route stores an event unannounced."""

import json
import re

import pytest

from relay.extras.svix.api.app import SvixApi
from relay.extras.svix.api.resources import ROUTES
from tests.gateway.api.harness import JSON, MAX_BODY_BYTES
from tests.services.sources.management import create_source
from tests.support.asgi import call
from tests.support.credentials import bearer
from tests.support.organizations import create_organization
from tests.support.vendor_requests import signed_request, source_fields

SVIX = "/api/v1"
CLOUDEVENTS = ("content-type", "application/cloudevents-batch+json")
TOO_LARGE = "x" * 2_000_000

# The fields of an event that Relay rejects, and the status. The source's key may publish `a` and `checked`.
INVALID_EVENTS = [
    ({"type": "not a type"}, 400),
    ({"type": "forbidden"}, 403),
    ({"tenant": "unknown"}, 404),
    ({"payload": TOO_LARGE}, 413),
    ({"type": "checked"}, 422),
]
VALID = {"type": "a", "tenant": "ada", "payload": {}}
OVER_LIMIT = VALID | {"tenant": "bob"}


def single(path, event):
    headers = [JSON, ("relay-event-type", event["type"]), ("relay-tenant", event["tenant"])]
    return path, headers, json.dumps(event["payload"])


def batch(path, event):
    return path, [JSON], json.dumps([VALID, event, VALID])


def svix_message(path, event):
    body = {"eventType": event["type"], "payload": {"value": event["payload"]}}
    return path.replace("{app}", event["tenant"]), [JSON], json.dumps(body)


PUBLISHERS = {"/v1/events": single, "/v1/events/batch": batch, f"{SVIX}/app/{{app}}/msg": svix_message}


@pytest.fixture
async def key(harness):
    """A source's key in an organization. Its customer bob has used up its rate limit."""
    organization = await create_organization(harness)
    assert (await harness.send("PUT", "/v1/schemas/checked/v1", {"required": ["missing"]})).status < 300
    await harness.sql("update tenants set events_per_second = 0.001 where id = $1", organization.customers["bob"])
    assert (await harness.send("POST", "/v1/events/batch", [OVER_LIMIT])).status == 202
    return bearer((await create_source(harness, auth=["bearer"], event_types=["a", "checked"]))["secret"])


async def repeat(harness, path, headers, body):
    """Post three times. Check that each response accounts for the new events, and return the statuses."""
    is_svix = path.startswith(SVIX)
    app = SvixApi(harness.api.state.deps, max_body_bytes=MAX_BODY_BYTES) if is_svix else harness.app
    statuses = set()
    for _ in range(3):
        before = await harness.count("journal")
        reply = await call(app, "POST", path, headers=headers, body=body.encode())
        added = await harness.count("journal") - before
        announced = re.search(rb"Relay stored (\d+) of", reply.body)
        # Only a rate limit, which applies during the write, can leave a part of these requests stored.
        assert added == (int(announced[1]) if announced and reply.status == 429 else 0), reply
        statuses.add(reply.status)
    return statuses


async def test_every_ingest_route_is_covered(harness):
    svix_routes = [SVIX + route.path for route in ROUTES if route.ingests]
    *publishing, ingest_url = harness.ingest
    assert ({*publishing, *svix_routes}, ingest_url.startswith("/in/")) == (PUBLISHERS.keys(), True)


@pytest.mark.parametrize("route", PUBLISHERS)
async def test_rejected_event(harness, key, route):
    for fields, status in [*INVALID_EVENTS, (OVER_LIMIT, 429)]:
        path, headers, body = PUBLISHERS[route](route, VALID | fields)
        if route.startswith(SVIX) and status == 400:
            status = 422  # noqa: PLW2901 - as Svix responds
        assert await repeat(harness, path, [key, *headers], body) == {status}, fields.keys()


@pytest.mark.parametrize("route", PUBLISHERS)
async def test_rejected_request(harness, key, route):
    path, headers, body = PUBLISHERS[route](route, VALID)
    assert await repeat(harness, path, [bearer("unknown"), *headers], body) == {401}
    assert await repeat(harness, path, [key, JSON], body[:-1]) <= {400, 422}
    if not route.startswith(SVIX):
        assert await repeat(harness, path, [key, ("content-type", "text/plain")], body) == {415}


@pytest.mark.parametrize("route", ["/v1/events", "/v1/events/batch"])
async def test_cloudevents_batch_says_how_many_it_stored_and_stores_them_once(harness, key, route):
    events = [{"specversion": "1.0", "source": "/shop", "id": each, "type": each} for each in ("a", "checked")]
    headers = [key, CLOUDEVENTS, ("relay-tenant", "ada")]
    for _ in range(3):
        reply = await call(harness.app, "POST", route, headers=headers, body=json.dumps(events).encode())
        assert (reply.status, "stored 1 of" in reply.json()["detail"]) == (422, True)
    assert await harness.count("journal where event_id in ('a', 'checked')") == 1


@pytest.mark.usefixtures("key")
async def test_ingest_url(harness):
    source = await create_source(harness, "pay", **source_fields("stripe"))
    path = source["ingest_url"][source["ingest_url"].index("/in/") :]
    unsigned = signed_request("stripe", source["ingest_url"], secret="whsec_another")
    large = signed_request("stripe", source["ingest_url"], json.dumps(TOO_LARGE * 20).encode())
    for target, request, status in [(path, unsigned, 401), ("/in/unknown", unsigned, 404), (path, large, 413)]:
        assert await repeat(harness, target, list(request.headers.items()), request.body.decode()) == {status}
