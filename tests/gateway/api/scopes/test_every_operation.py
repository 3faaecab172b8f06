"""Walk the OpenAPI document with an organization's key, so that no `/v1` operation escapes the router's rules."""

import json

from tests.gateway.api.harness import JSON
from tests.gateway.api.openapi_document import operations
from tests.support.asgi import call

V1 = {name: operation for name, operation in operations().items() if operation["path"].startswith("/v1/")}


async def stored_rows(harness):
    """Return every row of every table."""
    tables = await harness.sql("select tablename from pg_tables where schemaname = current_schema()")
    return {name: sorted(map(str, await harness.sql(f"table {name}"))) for (name,) in tables}


def example_body(operation):
    content = operation.get("requestBody", {}).get("content", {}).get("application/json")
    if content is None:
        return None
    if "example" in content:
        return content["example"]
    return next(iter(content["examples"].values()))["value"]


async def send(site, operation, body, query="", headers=()):
    """Call an operation on the customer's resources. The organization finds them by their IDs."""
    path = site.fill(operation["path"]) + query
    all_headers = [*site.organization.headers(), *headers]
    if body is None:
        return await call(site.app, operation["method"], path, headers=all_headers)
    return await call(site.app, operation["method"], path, headers=[*all_headers, JSON], body=json.dumps(body).encode())


async def test_every_operation_rejects_an_unknown_parameter_and_changes_nothing(site):
    before = await stored_rows(site.harness)

    for name, operation in V1.items():
        reply = await send(site, operation, example_body(operation), "?dry_run=true")
        assert reply.status == 400, name
        assert reply.json()["code"] == "bad_filter", name
        assert "'dry_run'" in reply.json()["detail"], name
        assert "bad_filter" in operation["responses"]["400"]["description"], name

    assert await stored_rows(site.harness) == before


async def test_no_operation_rejects_a_parameter_that_it_lists(site):
    for name, operation in V1.items():
        listed = [parameter["name"] for parameter in operation["parameters"] if parameter["in"] == "query"]
        query = "".join(f"&{parameter}=true" for parameter in listed)
        reply = await send(site, operation, example_body(operation), f"?unlisted=1{query}")
        rejected = reply.json()["detail"].partition(". ")[0]
        assert [each for each in (*listed, "unlisted") if f"'{each}'" in rejected] == ["unlisted"], name


async def test_document_has_every_v1_route(site):
    served = {route for route in site.routes() if " /v1/" in route}
    assert served == {f"{operation['method']} {operation['path']}" for operation in V1.values()}
