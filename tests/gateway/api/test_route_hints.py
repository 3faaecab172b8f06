"""A path that is guessed from the manual's words gets an error that names the right route."""

import re

import pytest

from relay.web.route_hints import HINTS
from tests.gateway.api.openapi_document import operations


def routes_in(reply):
    return re.findall(r"[A-Z]+ /v1/[^\s,.]+", reply.json()["detail"])


@pytest.mark.parametrize(
    ("guess", "route"),
    [
        ("GET /v1/events/evt_1", "GET /v1/receipts/{id}"),
        ("DELETE /v1/events/evt_1/payload", "DELETE /v1/receipts/{id}/payload"),
        ("POST /v1/events/", "POST /v1/events"),
        ("GET /v1/customers?limit=1", "GET /v1/tenants?kind=customer"),
        ("POST /v1/customers", "POST /v1/tenants"),
        ("PUT /v1/customers/cus_1", "PUT /v1/tenants/{id}"),
        ("POST /v1/customers/cus_1/portal-sessions", "POST /v1/tenants/{id}/portal-sessions"),
        ("GET /v1/organizations", "GET /v1/tenants?kind=organization"),
        ("PATCH /v1/organizations/acct_a", "PATCH /v1/tenants/{id}"),
        ("GET /v1/dlq", "GET /v1/dead-letters"),
    ],
)
async def test_404_names_the_equivalent_route(harness, guess, route):
    reply = await harness.send(*guess.split())
    assert (reply.status, reply.code, routes_in(reply)) == (404, "not_found", [route])


@pytest.mark.parametrize("method", ["GET", "DELETE"])
async def test_405_for_events_names_their_list(harness, method):
    reply = await harness.send(method, "/v1/events")
    assert (reply.status, reply.code, reply.headers["allow"]) == (405, "method_not_allowed", "POST")
    assert "GET /v1/receipts" in routes_in(reply)


async def test_guess_without_an_equivalent_gets_the_routes_of_its_resource(harness):
    assert "POST /v1/receipts/{id}/redrive" in routes_in(await harness.send("POST", "/v1/events/evt_1/resend"))


async def test_other_paths_get_no_hint(harness):
    for path in ("/v1/events/batch", "/v1/eventsource", "/v1/nothing/customers"):
        assert routes_in(await harness.get(path)) == []


async def test_every_suggested_route_exists(harness):
    existing = {f"{each['method']} {each['path']}" for each in operations().values()}
    for route in (route for hint in HINTS for route in hint.routes):
        assert route.partition("?")[0] in existing
        if "?" in route:
            assert (await harness.send(*route.split())).status == 200
