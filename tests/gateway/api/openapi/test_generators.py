"""The OpenAPI document lets a generated client send exactly what its program set.

tests/system/clients/test_generated.py runs the generators themselves.
"""

import re

from relay.services.endpoints.models import EndpointNew
from tests.gateway.api.openapi_document import DOCUMENT, operations

SCHEMAS = DOCUMENT["components"]["schemas"]


def objects(value, path):
    """Yield every object under any keyword, following references."""
    if isinstance(value, list):
        for index, each in enumerate(value):
            yield from objects(each, f"{path}/{index}")
    elif isinstance(value, dict):
        yield path, value
        for key in value.keys() - {"example", "examples", "properties"}:
            child = SCHEMAS[value[key].rpartition("/")[2]] if key == "$ref" else value[key]
            yield from objects(child, f"{path}/{key}")
        for name, field in value.get("properties", {}).items():
            yield from objects(field, f"{path}.{name}")


REQUESTS = {
    path: each
    for name, operation in operations().items()
    for path, each in objects([operation.get("parameters"), operation.get("requestBody")], name)
}


def test_every_object_is_either_a_model_or_a_map():
    """A generated model drops the fields that it does not list, and a map without values can become an empty model."""
    everything = dict(objects([DOCUMENT["paths"], list(SCHEMAS.values())], ""))
    assert SCHEMAS["TenantShown"]["properties"]["metadata"] in everything.values()
    for path, schema in everything.items():
        if schema.get("type") == "object" or "properties" in schema:
            assert ("properties" in schema) != bool(schema.get("additionalProperties")), path


def test_every_model_in_a_request_rejects_other_fields():
    """If Relay accepts other fields, the value is free-form, and must not be described as a model."""
    for path, schema in REQUESTS.items():
        if "properties" in schema:
            assert schema.get("additionalProperties") is False, path


def test_no_body_or_parameter_has_a_default():
    assert SCHEMAS["PortalChange"]["properties"]["transformations"] in REQUESTS.values()
    assert [path for path, each in REQUESTS.items() if "default" in each] == []


def test_exactly_the_optional_fields_are_omitted_when_unset():
    for path, schema in REQUESTS.items():
        for name, field in schema.get("properties", {}).items():
            assert field.get("x-omitempty", False) == (name not in schema.get("required", ())), f"{path}.{name}"


def test_no_request_has_a_list_of_types():
    """OpenAPI Generator drops `object` from such a list."""
    assert [path for path, each in REQUESTS.items() if isinstance(each.get("type"), list)] == []


def test_an_edit_requires_no_field():
    for name, operation in operations().items():
        if operation["method"] in {"PATCH", "PUT"}:
            schema = operation["requestBody"]["content"]["application/json"]["schema"]
            assert not SCHEMAS.get(schema.get("$ref", "").rpartition("/")[2], schema).get("required"), name


def test_null_remains_possible():
    assert {"type": "null"} in SCHEMAS["EndpointChange"]["properties"]["filter"]["anyOf"]


def test_descriptions_state_the_defaults():
    (limit,) = (each for each in operations()["list_endpoints"]["parameters"] if each["name"] == "limit")
    assert limit["description"].count("`50`") == 1
    for name in ("burst", "signature", "retry_on"):
        values = re.findall("`(.+?)`", SCHEMAS["EndpointNew"]["properties"][name]["description"])
        assert values[-1] == str(EndpointNew.model_fields[name].default)
