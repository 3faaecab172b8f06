"""What a customer sees of the catalog's schemas."""

import pytest

from relay.extras.portal.app import create_portal
from tests.extras.portal.customer import BASE, Customer, customer, new_session

SCHEMA = {"properties": {"total": {"type": "integer", "examples": [5], "description": "In **cents**."}}}


async def visitor(harness, organization):
    return Customer(create_portal(harness.api.state.deps), (await new_session(organization))["token"], {})


async def test_entrys_schema_gives_the_fields_and_the_example(harness, organization):
    await harness.send("PUT", "/v1/schemas/a/v1", {"properties": {"enforced_only": {}}})
    await harness.send("PUT", "/v1/event-types/a", {"payload_schema": SCHEMA})
    ada = await customer(organization, "ada")
    body = (await ada.open("GET", f"{BASE}/event-types/a")).reply.body
    assert b"<strong>cents</strong>" in body
    assert b"enforced_only" not in body
    sent = await harness.send("POST", ada.path("/v1/endpoints/{id}/test"), {"type": "a"})
    assert (await harness.get(f"/v1/receipts/{sent.json()['receipt_id']}/payload")).json() == {"total": 5}


@pytest.mark.parametrize(
    ("rule", "example"),
    [
        ({"pattern": "^(?!x)s"}, {"total": 5, "ref": "string"}),
        ({"pattern": "^in_"}, None),
        ({"not": {"const": "string"}}, None),
        ({"pattern": "("}, None),
    ],
)
async def test_assembled_example_is_valid_or_absent(harness, organization, rule, example):
    schema = {"properties": SCHEMA["properties"] | {"ref": {"type": "string", **rule}}, "required": ["ref"]}
    await harness.send("PUT", "/v1/event-types/a", {"payload_schema": schema})
    assert (await harness.get("/v1/event-types/a")).json()["example"] == example
    ada = await customer(organization, "ada")
    sent = await harness.send("POST", ada.path("/v1/endpoints/{id}/test"), {"type": "a"})
    assert (sent.status == 422) == (example is None)


async def test_download_omits_hidden_types_and_their_definitions(harness, organization):
    await harness.send("PUT", "/v1/event-types/a", {"payload_schema": SCHEMA})
    await harness.send("PUT", "/v1/event-types/b", {"payload_schema": SCHEMA, "feature_flags": ["beta"]})
    ada = await visitor(harness, organization)
    reply = (await ada.open("GET", f"{BASE}/openapi.json")).reply
    assert reply.headers["content-disposition"].startswith("attachment;")
    document = reply.json()
    assert (list(document["webhooks"]), list(document["components"]["schemas"])) == (["a"], ["APayload"])


async def test_short_description_cannot_become_a_large_table(harness, organization):
    description = "|a" * 30 + "\n" + "|-" * 30 + "\na" * 60
    await harness.send("PUT", "/v1/schemas/a/v1", {"properties": {"a": {"description": description}}})
    page = await (await visitor(harness, organization)).open("GET", f"{BASE}/event-types/a")
    assert page.reply.body.count(b"<td") == 2
