"""A query parameter or `Relay-*` header takes effect, is rejected, or is one that docs/reference/api.md lists."""

import json

import pytest

from relay.domain.telemetry.events import RejectReason, RequestRefused
from tests.gateway.api.openapi_document import DOCUMENT
from tests.gateway.api.unsatisfiable import UNSATISFIABLE
from tests.support.asgi import call
from tests.support.credentials import bearer

CLOUDEVENT = {"specversion": "1.0", "id": "1", "source": "/shop", "type": "invoice.paid"}
JSON = {"content-type": "application/json"}
FORMATS = {
    "single": ("/v1/events", JSON, {"type": "invoice.paid"}),
    "batch": ("/v1/events/batch", JSON, [{"type": "invoice.paid", "payload": {}}]),
    "binary": ("/v1/events", JSON | {f"ce-{name}": value for name, value in CLOUDEVENT.items()}, {}),
    "structured": ("/v1/events", {"content-type": "application/cloudevents+json"}, CLOUDEVENT),
    "cloudevents batch": ("/v1/events", {"content-type": "application/cloudevents-batch+json"}, [CLOUDEVENT]),
}


async def publish(harness, format_name, headers, query=""):
    path, own_headers, body = FORMATS[format_name]
    sent = (own_headers | headers).items()
    return await call(
        harness.app, "POST", path + query, headers=[*harness.default_headers, *sent], body=json.dumps(body).encode()
    )


def test_every_ingest_header_is_audited():
    names = {each["name"].lower() for each in DOCUMENT["paths"]["/v1/events"]["post"]["parameters"]}
    assert {name for name in names if name.startswith("relay-")} == UNSATISFIABLE.keys()


@pytest.mark.parametrize("format_name", FORMATS)
async def test_every_ingest_format_honors_every_header(harness, organization, format_name):
    for name, value in UNSATISFIABLE.items():
        assert (await publish(harness, format_name, {name: value})).status in range(400, 500), name
    assert await harness.count("journal") == 0

    organization.act_in("ada")
    headers = {"relay-subject": "someone", "relay-ordering-key": "order-1", "relay-hops": "2"}
    assert (await publish(harness, format_name, headers)).status == 202
    (stored,) = await harness.sql("select tenant, hops, ordering_key_of(forwarded) from journal")
    assert tuple(stored) == (organization.customers["ada"], 2, "order-1")
    assert (await harness.send("POST", "/v1/erasures", {"subject": "someone"})).json()["count"] == 1


@pytest.mark.parametrize("format_name", FORMATS)
@pytest.mark.parametrize("query", ["?tenant=*", "?tenant=ada", "?tenant=nobody", "?customer=ada", "?tenent=ada"])
@pytest.mark.usefixtures("organization")
async def test_ingest_rejects_a_tenant_in_the_query(harness, format_name, query):
    reply = await publish(harness, format_name, {}, query)
    assert (reply.status, reply.json()["code"], await harness.count("journal")) == (400, "bad_filter", 0)
    assert "Relay-Tenant" in reply.json()["detail"]
    assert RequestRefused(RejectReason.MALFORMED) in harness.recorder.events


@pytest.mark.parametrize("format_name", FORMATS)
@pytest.mark.usefixtures("organization")
async def test_every_ingest_format_rejects_an_unknown_header(harness, format_name):
    reply = await publish(harness, format_name, {"relay-customer": "ada"})
    assert (reply.status, reply.json()["code"], await harness.count("journal")) == (400, "malformed", 0)


@pytest.mark.parametrize(
    ("caller", "status"),
    [
        ("organization", 400),
        ("organization in ada", 400),
        ("operator", 400),
        ("operator in organization", 400),
        ("customer", 202),
        ("standard tenant", 202),
    ],
)
@pytest.mark.parametrize("format_name", ["single", "batch"])
async def test_only_a_publisher_with_one_tenant_can_add_parameters(harness, organization, format_name, caller, status):
    operator = bearer((await harness.credentials.key("operator")).secret)
    customer = await harness.credentials.key("ingest", tenant=organization.customers["ada"])
    standard = await harness.credentials.key("ingest")
    headers = {
        "organization": organization.headers(),
        "organization in ada": organization.headers("ada"),
        "operator": [operator],
        "operator in organization": [operator, ("relay-tenant", organization.id)],
        "customer": [bearer(customer.secret)],
        "standard tenant": [bearer(standard.secret)],
    }
    harness.default_headers[:] = headers[caller]
    assert (await publish(harness, format_name, {}, "?utm_source=shop")).status == status


@pytest.mark.parametrize(
    ("request_line", "remedy"),
    [
        ("GET /v1/endpoints?limt=1", "'limit'"),
        ("POST /v1/config/apply?dry_run=true", "field `dry_run`"),
        ("POST /v1/tenants/ada/portal-sessions?readOnly=true", "field `read_only`"),
        ("POST /v1/endpoints?tenant=ada", "Relay-Tenant"),
        ("POST /v1/keys?tenant=ada", "field `tenant`"),
        ("POST /v1/events?ordering_key=1", "Relay-Ordering-Key"),
        ("POST /v1/events/batch?atomc=true", "'atomic'"),
    ],
)
@pytest.mark.usefixtures("organization")
async def test_rejection_names_the_right_spelling_or_place(harness, request_line, remedy):
    method, path = request_line.split()
    body = [{"type": "invoice.paid", "payload": {}}] if "/batch" in path else {}
    reply = await harness.send(method, path, body)
    assert (reply.status, reply.json()["code"]) == (400, "bad_filter")
    assert remedy in reply.json()["detail"]


async def test_key_with_one_tenant_writes_there_despite_the_parameter(harness, organization):
    ada = organization.customers["ada"]
    harness.default_headers[:] = [bearer((await harness.credentials.key("admin", tenant=ada)).secret)]
    assert (await publish(harness, "single", {}, "?tenant=bob")).status == 202
    assert [row["tenant"] for row in await harness.sql("select tenant from journal")] == [ada]


@pytest.mark.usefixtures("organization")
async def test_other_operations_ignore_event_headers(harness):
    harness.default_headers.append(("relay-subject", "ada"))
    assert (await harness.send("POST", "/v1/tenants", {"name": "Eve"})).status == 201


@pytest.mark.parametrize("name", ["relay-tenent", "relay-customer", "x-relay-tenant"])
async def test_misspelled_tenant_header_creates_nothing_in_the_organization(harness, organization, name):
    harness.default_headers[:] = [*organization.headers(), (name, "ada")]
    reply = await harness.send("POST", "/v1/endpoints", {"url": "https://example.com/hooks"})
    assert (reply.status, await harness.count("endpoints")) == (400, 0)
    assert "Relay-Tenant?" in reply.json()["detail"]
