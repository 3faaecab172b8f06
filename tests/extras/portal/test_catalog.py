"""What a customer sees of the catalog's schemas."""

import pytest

from relay.domain.schemas.fields import field_table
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
    offered = (await ada.open("GET", f"{BASE}/endpoints/{{id}}/test")).values("value")
    assert ("a" in offered) == (example is not None)


@pytest.mark.parametrize(
    ("path", "body", "is_visible"),
    [
        ("event-types/a", {"description": "A"}, True),
        ("schemas/a/v1", SCHEMA, True),
        ("event-types/a", {"feature_flags": ["beta"]}, False),
    ],
)
async def test_endpoint_page_reveals_only_a_visible_catalog(harness, organization, path, body, is_visible):
    await harness.send("PUT", f"/v1/{path}", body)
    ada = await visitor(harness, organization)
    organization.act_in("ada")
    url = f"{BASE}/endpoints/{(await harness.create(event_types=['a', 'b']))['id']}"
    page = await ada.open("GET", url)
    assert (f"{url}/test" in page.values("href")) is is_visible
    assert page.values("data-unlisted") == (["b"] if is_visible else [])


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


async def test_older_version_shows_its_own_example(harness, organization):
    await harness.send("PUT", "/v1/schemas/a/v1", {"properties": {"total": {"examples": ["from_v1"]}}})
    await harness.send("PUT", "/v1/schemas/a/v2", {"properties": {"total": {"type": "string"}}})
    await harness.send("PUT", "/v1/event-types/a", {"example": {"total": "from_entry"}})
    ada = await visitor(harness, organization)
    for version, expected in (("v1", "from_v1"), ("v2", "from_entry")):
        (example,) = (await ada.open("GET", f"{BASE}/event-types/a?version={version}")).texts('id="example"')
        assert expected in example


def test_fields_have_a_type_for_listed_values_and_a_mark_if_deprecated():
    schema = b'{"properties": {"a": {"enum": ["x"], "deprecated": true}, "b": {"const": 1, "deprecated": false}}}'
    fields = field_table(schema).fields
    assert [(each.type, each.is_deprecated) for each in fields] == [("string", True), ("integer", False)]
