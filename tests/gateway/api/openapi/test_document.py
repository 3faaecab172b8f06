"""Tests that the OpenAPI document and the docs page match the API."""

import html
import json
import re
from functools import cache
from pathlib import Path
from typing import Any

import jsonschema_rs
import pytest
from fastapi.openapi.utils import get_openapi
from fastapi.routing import APIRoute

from relay.gateway import ingest
from relay.gateway.api.json_route import JsonRoute
from relay.gateway.api.lazy_route import built_routes
from relay.gateway.api.openapi import document as documentation
from relay.gateway.api.openapi.examples import curl
from relay.gateway.api.openapi.packaged import read_document
from relay.gateway.api.parameters import body_parameter, query_names
from relay.web.errors import ERRORS, ErrorCode
from tests.gateway.api.harness import Harness
from tests.gateway.api.openapi_document import DOCUMENT, media_types, operations
from tests.support.credentials import bearer


async def document(harness: Harness) -> Any:
    reply = await harness.get("/openapi.json")
    assert reply.status == 200
    return reply.json()


def test_packaged_document_is_up_to_date():
    is_current = json.dumps(read_document("1.2.3")) == json.dumps(DOCUMENT)  # A diff of the two would take minutes.
    assert is_current, "Run `make reference`."


async def test_document_is_openapi_3_1_with_current_version(harness: Harness) -> None:
    spec = await document(harness)
    assert spec["openapi"].startswith("3.1")
    assert spec["info"]["version"] == "1.2.3"


async def test_requests_do_not_regenerate_document(harness: Harness, monkeypatch: pytest.MonkeyPatch) -> None:
    calls: list[object] = []
    monkeypatch.setattr(documentation, "describe", calls.append)
    for path in ("/v1/receipts", "/v1/dead-letters", "/docs", "/openapi.json"):
        assert (await harness.get(path)).status == 200
    assert calls == []


async def test_relay_and_fastapi_read_the_same_parameters_from_each_handler(harness: Harness) -> None:
    routes = [route for route in built_routes(harness.api.routes) if isinstance(route, JsonRoute)]
    generated = operations(get_openapi(title="Relay", version="1", routes=routes))
    assert routes
    for route in routes:
        operation = generated[route.operation_id]
        query = [each["name"] for each in operation.get("parameters", ()) if each["in"] == "query"]
        assert query_names(route.endpoint) == query, route.name
        body = body_parameter(route.endpoint)
        assert (body is not None) == ("requestBody" in operation), route.name
        if body is not None:
            assert (body.default is body.empty) == operation["requestBody"].get("required", False), route.name


async def test_document_matches_served_routes(harness: Harness) -> None:
    served = {
        (method, route.path_format)
        for route in built_routes(harness.api.routes)
        if isinstance(route, APIRoute) and route.include_in_schema
        for method in route.methods or ()
    }
    spec = {(each["method"], each["path"]) for each in operations(await document(harness)).values()}
    assert spec == served | {("POST", path) for path in harness.ingest}


def test_errors_are_documented_as_problem_documents() -> None:
    others = [
        (name, status)
        for name, operation in operations().items()
        for status, response in operation["responses"].items()
        if int(status) >= 400 and list(response["content"]) != ["application/problem+json"]
    ]
    assert others == [("readyz", "503")]


def test_operations_with_query_parameters_document_a_400() -> None:
    undocumented = [
        name
        for name, operation in operations().items()
        if any(each.get("in") == "query" and each["name"] != "tenant" for each in operation.get("parameters", []))
        and "400" not in operation["responses"]
    ]
    assert undocumented == []


def test_every_operation_has_descriptions() -> None:
    for name, operation in operations().items():
        assert re.fullmatch(r"[A-Z][a-z].+[^.]", operation["summary"]), name
        assert operation["summary"] != name.replace("_", " ").title(), f"{name} has FastAPI's default summary"
        for parameter in operation.get("parameters", ()):
            assert parameter["schema"].keys() & {"type", "enum", "$ref"}, (name, parameter["name"])
            assert parameter.get("description"), (name, parameter["name"])
        for response in operation["responses"].values():
            assert response["description"] != "Successful Response", name


@cache
def validator_for(schema_json):
    """Compile a schema once. Hundreds of responses share the schema of a problem document."""
    schema = {**json.loads(schema_json), "components": DOCUMENT["components"]}
    return jsonschema_rs.Draft202012Validator(schema, validate_formats=True)


def test_every_body_has_valid_example() -> None:
    errors = []
    for name, label, media in media_types():
        examples = [each["value"] for each in media["examples"].values()] if "examples" in media else [media["example"]]
        validator = validator_for(json.dumps(media.get("schema", {})))
        errors += [(name, label, str(error)) for example in examples for error in validator.iter_errors(example)]
    assert errors == []


async def test_request_examples_are_accepted(harness: Harness) -> None:
    harness.default_headers.append(bearer((await harness.credentials.key("operator")).secret))
    endpoint, accepted = await harness.create(), await harness.post_event()
    bodies = {
        name: each["requestBody"]["content"]["application/json"]["example"]
        for name, each in operations().items()
        if "requestBody" in each
    }
    ids = {
        "endpoints": endpoint["id"],
        "receipts": accepted["receipt_id"],
        "sources": (await harness.send("POST", "/v1/sources", {"name": "older", "auth": ["hmac"]})).json()["id"],
        "tenants": bodies["create_tenant"]["id"],
    }
    vendor = (await harness.send("POST", "/v1/sources", {"name": "vendor", "provider": "token"})).json()
    test_path = f"/v1/sources/{vendor['id']}/test"
    customer = bodies["preview_stakes"]["id"]
    for name, body in bodies.items():
        operation = operations()[name]
        path = operation["path"].replace("{id}", ids.get(operation["path"].split("/")[2], ""))
        value = body
        if operation["tags"] == ["pull"]:
            path = operation["path"].format(id=(await harness.create(transport="pull", url=None))["id"])
        if name == "receive_webhook":
            path = path.format(token=vendor["ingest_url"].rpartition("/")[2])
        if name == "send_source_test":
            path = test_path
        if name == "sign_listened_event":
            value = body | {"receipt_id": (await harness.send("POST", test_path)).json()["receipt_id"]}
        if name == "acknowledge":
            value = {"delivery_id": accepted["deliveries"][0]["id"], "manual": True}
        if name in ("create_portal_session", "put_customer", "preview_stakes"):
            await harness.send("PATCH", "/v1/tenants/acct_default", {"kind": "organization"})
            await harness.send("POST", "/v1/tenants", {"name": "Ada", "uid": customer})
            path = operation["path"].format(id=customer)
        for each in operation.get("parameters", ()):
            if each["in"] == "path" and each["name"] != "id":
                path = path.replace(f"{{{each['name']}}}", each["schema"]["examples"][0])
        reply = await harness.send(operation["method"], path, value)
        assert str(reply.status) in operation["responses"], (name, reply)
        assert reply.status < 300, (name, reply)


async def test_problem_codes_match_error_table(harness: Harness) -> None:
    problem = (await document(harness))["components"]["schemas"]["Problem"]
    assert problem["properties"]["code"]["enum"] == [str(code) for code in ERRORS]


@pytest.mark.parametrize("name", ["post_event", "receive_webhook"])
def test_ingest_documents_all_its_error_codes(name) -> None:
    files = Path(ingest.__file__).parent.rglob("*.py")
    sources = "".join(each.read_text() for each in files if (each.parent.name == "vendors") == (name != "post_event"))
    codes = {str(ErrorCode[name]) for name in re.findall(r"ErrorCode\.([A-Z_]+)", sources)}
    responses = str(operations()[name]["responses"])
    # The other code belongs to other HTTP methods.
    assert {code for code in codes if f"`{code}`" not in responses} == {"method_not_allowed"}


async def test_references_and_schemas_match(harness: Harness) -> None:
    spec = await document(harness)
    referenced = set(re.findall(r"#/components/schemas/(\w+)", str(spec)))
    assert referenced == set(spec["components"]["schemas"])


def test_operation_ids_are_unique() -> None:
    names = [operation["operationId"] for methods in DOCUMENT["paths"].values() for operation in methods.values()]
    assert len(names) == len(set(names))


async def test_only_expected_schemas_have_secret_field(harness: Harness) -> None:
    schemas = (await document(harness))["components"]["schemas"]
    with_a_secret = {name for name, schema in schemas.items() if "secret" in schema.get("properties", {})}
    assert with_a_secret == {
        *("EndpointNew", "EndpointCreated", "SecretGiven", "SecretRotated", "SecretShown"),
        *("KeyCreated", "SourceChanged", "SourceCreated", "SourceRotated"),
        *("SourceNew", "SourceChange", "SourceRotation", "SourceEndpoint", "RecipientNew", "RecipientAdded"),
    }


async def test_docs_page_lists_every_path_and_code(harness: Harness) -> None:
    reply = await harness.get("/docs")
    page = reply.body.decode()
    assert reply.headers["content-type"] == "text/html; charset=utf-8"
    for path in (await document(harness))["paths"]:
        assert f"<code>{path}</code>" in page
    for code in ERRORS:
        assert f'id="{code}"' in page


async def test_docs_page_renders_summaries_parameters_and_examples(harness: Harness) -> None:
    page = (await harness.get("/docs")).body.decode()
    assert "`" not in page
    for operation in operations().values():
        assert f"<span>{html.escape(operation['summary'])}</span>" in page
        for parameter in operation.get("parameters", ()):
            assert f"<td><code>{parameter['name']}</code>" in page
        command = curl(operation["method"], operation["path"], operation)
        assert f"<pre>{html.escape(command)}</pre>" in page


async def test_docs_page_loads_no_external_resources(harness: Harness) -> None:
    reply = await harness.get("/docs")
    assert "default-src 'none'" in reply.headers["content-security-policy"]
    assert "unsafe" not in reply.headers["content-security-policy"]
    assert not re.search(rb"(?:src|href)=\"(?!/openapi\.json|/docs/static/|#)", reply.body)
    assert not re.search(rb"<script(?! src=)|<style", reply.body)
    assets = re.findall(r'"(/docs/static/[^"]+)"', reply.body.decode())
    assert [(await harness.get(each)).status for each in assets] == [200] * 3


async def test_every_operation_that_selects_a_tenant_declares_404(harness: Harness) -> None:
    selecting = []
    for operation in operations(await document(harness)).values():
        if any(parameter["name"] == "Relay-Tenant" for parameter in operation.get("parameters", ())):
            selecting.append(operation["path"])
            assert "not_found" in operation["responses"]["404"]["description"], operation["path"]
    assert "/v1/events" in selecting
