"""The OpenAPI document describes every operation and its real responses."""

import jsonschema_rs
import pytest

from relay.extras.svix.api.resources import ROUTES
from relay.extras.svix.api.resources.attempts import Status
from tests.extras.svix.api.owners import hook_url, owner

__all__ = ["hook_url", "owner"]

DESCRIBED = [route for route in ROUTES if route.description]


@pytest.fixture
def document(server):
    return server.client(None).get("/openapi.json").raise_for_status().json()


def test_only_the_importers_operations_are_left_out(document):
    left_out = {each.path for each in ROUTES if each not in DESCRIBED and "import" not in each.handler.__module__}
    assert left_out == {"/openapi.json"}
    operations = {each["operationId"] for methods in document["paths"].values() for each in methods.values()}
    assert len(operations) == len(DESCRIBED)


def test_free_form_objects_list_no_fields(document):
    schemas = document["components"]["schemas"]
    assert schemas["MessageIn"]["properties"]["payload"]["additionalProperties"] is True
    for name, schema in schemas.items():
        assert not (schema.get("additionalProperties") and "properties" in schema), name


def test_every_delivery_status_is_described(document):
    fields = document["components"]["schemas"]["AttemptedMessageOut"]["properties"]
    assert fields["status"]["enum"] == [status.value for status in Status]
    assert fields["statusText"]["enum"] == [status.name.lower() for status in Status]


def test_requests_and_responses_match_their_schemas(document, owner):
    def check(part, value):
        schema = part["content"]["application/json"]["schema"]
        jsonschema_rs.validate(schema | {"components": document["components"]}, value)

    for name, schema in document["components"]["schemas"].items():
        if name.endswith(("Out", "List")):
            schema["additionalProperties"] = False
    for route in sorted(DESCRIBED, key=lambda route: (route.method == "DELETE", -len(route.path))):
        operation = document["paths"][f"/api/v1{route.path}"][route.method.lower()]
        if "requestBody" in operation:
            check(operation["requestBody"], owner.body)
        response = owner.call(owner.organization.api, route)
        described = operation["responses"]["default" if route.path == "/auth/logout" else str(response.status_code)]
        assert ("content" in described) == bool(response.content), route
        if response.content:
            check(described, response.json())
