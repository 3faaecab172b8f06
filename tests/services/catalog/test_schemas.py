"""Tests for the schema catalog routes."""

import asyncio
import hashlib
import json
import socket
from typing import Any

import pytest

from relay.services.catalog.schemas import MAX_SCHEMA_BYTES
from relay.store.catalog.schemas import MAX_SCHEMAS
from tests.gateway.api.harness import JSON, Harness
from tests.support.asgi import Reply, call

SCHEMA = b'{ "type": "object",\n  "required": ["amount"] }'


async def put(harness: Harness, name: str, schema: Any, *headers: tuple[str, str]) -> Reply:
    text = schema if isinstance(schema, bytes) else json.dumps(schema).encode()
    return await call(harness.app, "PUT", f"/v1/schemas/{name}", headers=headers or (JSON,), body=text)


def field_errors(reply: Reply) -> list[tuple[str, str]]:
    assert (reply.status, reply.code) == (422, "invalid"), reply.body
    return [(each["pointer"], each["detail"]) for each in reply.json()["errors"]]


async def test_schema_is_returned_verbatim(harness: Harness) -> None:
    reply = await put(harness, "invoice.paid/v3", SCHEMA)
    assert reply.status == 201
    view = reply.json()
    assert view.pop("created_at").endswith("Z")
    assert view == {
        "name": "invoice.paid/v3",
        "type": "invoice.paid",
        "version": "v3",
        "size_bytes": len(SCHEMA),
        "sha256": hashlib.sha256(SCHEMA).hexdigest(),
    }
    got = await harness.get("/v1/schemas/invoice.paid/v3")
    assert (got.status, got.body, got.headers["content-type"]) == (200, SCHEMA, "application/schema+json")


async def test_put_is_idempotent_and_rejects_changed_content(harness: Harness) -> None:
    first = await put(harness, "invoice.paid/v3", SCHEMA)
    again = await put(harness, "invoice.paid/v3", SCHEMA + b"\n")
    assert (first.status, again.status) == (201, 200)
    assert first.json() == again.json()
    other = await put(harness, "invoice.paid/v3", b"{}")
    assert (other.status, other.code) == (409, "schema_exists")
    assert (await harness.get("/v1/schemas/invoice.paid/v3")).body == SCHEMA


async def test_one_concurrent_put_wins(harness: Harness) -> None:
    texts = [b'{"title":"%d"}' % (number % 4) for number in range(12)]
    replies = await asyncio.gather(*(put(harness, "invoice.paid/v1", text) for text in texts))
    stored = (await harness.get("/v1/schemas/invoice.paid/v1")).body
    assert sorted(reply.status for reply in replies) == [200] * 2 + [201] + [409] * 9
    assert [reply.status < 300 for reply in replies] == [text == stored for text in texts]


async def test_type_may_contain_slashes(harness: Harness) -> None:
    assert (await put(harness, "a/b/v1.c/v2", SCHEMA)).status == 201
    (listed,) = (await harness.get("/v1/schemas")).json()["data"]
    assert (listed["type"], listed["version"]) == ("a/b/v1.c", "v2")
    assert (await harness.get("/v1/schemas/a/b/v1.c/v2")).body == SCHEMA


@pytest.mark.parametrize("name", ["invoice.paid/3", "invoice;paid/v3", "invoice.paid/v0", "invoice%20paid/v3"])
async def test_invalid_name_fails_put_and_get(harness: Harness, name: str) -> None:
    assert field_errors(await put(harness, name, SCHEMA))
    assert (await harness.get(f"/v1/schemas/{name}")).status == 404


@pytest.mark.parametrize("body", [b"[]", b"5", b'"x"', b"null"])
async def test_non_object_schema_is_rejected_at_root(harness: Harness, body: bytes) -> None:
    ((pointer, _),) = field_errors(await put(harness, "invoice.paid/v1", body))
    assert pointer == ""


@pytest.mark.parametrize("number", [b"1e999", b"9" * 5000], ids=["1e999", "5,000 digits"])
async def test_out_of_range_number_error_names_limit(harness: Harness, number: bytes) -> None:
    reply = await put(harness, "invoice.paid/v1", b'{"minimum":%b}' % number)
    assert (reply.status, reply.code) == (400, "malformed")
    assert "1.8e308" in reply.json()["detail"]


async def test_lists_are_sorted_and_paged(harness: Harness) -> None:
    for name in ("b/v10", "b/v2", "a.x/v1", "B/v1"):
        assert (await put(harness, name, SCHEMA)).status == 201
    names: list[str] = []
    path = "/v1/schemas?limit=2"
    while path:
        page = (await harness.get(path)).json()
        names += [each["name"] for each in page["data"]]
        path = page["next_cursor"] and f"/v1/schemas?limit=2&cursor={page['next_cursor']}"
    assert names == ["B/v1", "a.x/v1", "b/v2", "b/v10"]
    assert [each["name"] for each in (await harness.get("/v1/schemas?type=b")).json()["data"]] == ["b/v2", "b/v10"]
    types = (await harness.get("/v1/event-types?limit=2")).json()
    assert [each["type"] for each in types["data"]] == ["B", "a.x"]
    last = (await harness.get(f"/v1/event-types?cursor={types['next_cursor']}")).json()
    entry = {"description": "", "example": None, "archived": False}
    entry |= {"payload_schema": None, "deprecated": False, "feature_flags": [], "channels": {}}
    assert last == {"data": [{"type": "b", "newest": "v10", "versions": ["v2", "v10"], **entry}], "next_cursor": None}


async def test_foreign_cursor_is_rejected(harness: Harness) -> None:
    for cursor in ("x", "AhNoc2NoZW1hcw"):
        reply = await harness.get(f"/v1/schemas?cursor={cursor}")
        assert (reply.status, reply.code) == (400, "bad_cursor")


@pytest.mark.parametrize(
    ("schema", "pointer"),
    [
        ({"$ref": "REMOTE/latest"}, "/$ref"),
        ({"properties": {"a": {"$ref": "REMOTE/x"}}}, "/properties/a/$ref"),
        ({"$schema": "REMOTE/meta"}, "/$schema"),
        ({"$id": "file:///no/such/schema.json", "$ref": "#"}, "/$ref"),
        ({"$dynamicRef": "REMOTE/x#n"}, "/$dynamicRef"),
        ({"$ref": "#/$defs/x"}, "/$ref"),
        ({"$ref": "#"}, "/$ref"),
        ({"$defs": {"a": {"$ref": "#/$defs/b"}, "b": {"$ref": "#/$defs/a"}}, "$ref": "#/$defs/a"}, "/$defs/b/$ref"),
        ({"properties": {"s": {"pattern": "(?=a"}}}, "/properties/s/pattern"),
        ({"patternProperties": {"(a)\\2": {}}}, "/patternProperties/(a)\\2"),
        ({"pattern": "(((a{100}){100}){100})"}, ""),
        ({"pattern": "\\p{L}{900}"}, "/pattern"),
        ({"type": "strin"}, "/type"),
        ({"minLength": -1}, "/minLength"),
        ({"required": ["a", "a"]}, "/required"),
    ],
)
async def test_invalid_schema_is_rejected_with_pointer(harness: Harness, schema: object, pointer: str) -> None:
    """Remote references, reference cycles and expensive patterns are rejected, and nothing is fetched."""
    with socket.create_server(("127.0.0.1", 0)) as remote:
        text = json.dumps(schema).replace("REMOTE", f"http://127.0.0.1:{remote.getsockname()[1]}")
        ((reported, _),) = field_errors(await put(harness, "bad/v1", text.encode()))
        remote.setblocking(False)
        with pytest.raises(BlockingIOError):
            remote.accept()
    assert reported.startswith(pointer)
    assert (await harness.get("/v1/schemas/bad/v1")).status == 404


def doubling(levels: int) -> dict[str, Any]:
    defs: dict[str, Any] = {str(level): {"allOf": [{"$ref": f"#/$defs/{level + 1}"}] * 2} for level in range(levels)}
    return {"$ref": "#/$defs/0", "$defs": {**defs, str(levels): {"type": "object"}}}


async def test_exponential_references_are_rejected(harness: Harness) -> None:
    """Expanded, the second schema would have 2**30 subschemas."""
    assert (await put(harness, "doubling/v1", doubling(3))).status == 201
    assert len(field_errors(await put(harness, "doubling/v2", doubling(30)))) == 1


async def test_put_validates_json_and_content_type(harness: Harness) -> None:
    for text, code in ((b"{", "malformed"), (b"[]", "invalid"), (b'"x"', "invalid"), (b"", "malformed")):
        assert (await put(harness, "odd/v1", text)).code == code
    assert (await put(harness, "odd/v3", SCHEMA, ("Content-Type", "text/plain"))).code == "content_type"
    assert (await put(harness, "odd/v4", SCHEMA, ("Content-Type", "application/schema+json"))).status == 201
    assert (await put(harness, "odd/v5", True)).status == 201


async def test_schema_size_limit_is_exact(harness: Harness, resources) -> None:
    largest = b'{"title":"%b"}' % (b"x" * (MAX_SCHEMA_BYTES - 12))
    async with Harness.using(resources, max_body_bytes=2 * MAX_SCHEMA_BYTES) as large_limit:
        assert (await put(large_limit, "large/v1", largest)).status == 201
        reply = await put(large_limit, "large/v2", largest + b" ")
    assert (reply.status, reply.json()["limit_bytes"]) == (413, MAX_SCHEMA_BYTES)


async def test_schemas_per_tenant_are_limited(harness: Harness) -> None:
    await harness.sql(
        "insert into schemas (tenant, type, version, schema)"
        " select 'acct_default', 'filler', n, 'true' from generate_series(1, $1) n",
        MAX_SCHEMAS - 2,
    )
    assert [(await put(harness, f"a/v{n}", SCHEMA)).status for n in (1, 2, 3, 2)] == [201, 201, 422, 200]


async def test_receipt_names_validated_schema(harness: Harness) -> None:
    await put(harness, "invoice.paid/v2", {"required": ["amount"]})
    accepted = await harness.send("POST", "/v1/events", {"type": "invoice.paid", "amount": 1})
    receipt = (await harness.get(f"/v1/receipts/{accepted.json()['receipt_id']}")).json()
    assert receipt["schema"] == "invoice.paid/v2"
    rejected = await harness.send("POST", "/v1/events", {"type": "invoice.paid"})
    assert (rejected.status, rejected.code) == (422, "schema_violation")


async def test_other_tenants_schemas_are_hidden_and_not_enforced(harness: Harness) -> None:
    await harness.sql("insert into tenants (id, name, partition) values ('acct_other', 'other', 1)")
    await harness.sql("insert into schemas (tenant, type, version, schema) values ('acct_other', 'a', 1, 'false')")
    await harness.sql("update versions set schemas = schemas + 1")
    assert (await harness.get("/v1/schemas/a/v1")).status == 404
    assert (await harness.get("/v1/schemas")).json()["data"] == []
    assert (await harness.get("/v1/event-types")).json()["data"] == []
    assert (await harness.send("POST", "/v1/events", {"type": "a"})).status == 202


async def test_strict_mode_can_be_toggled(harness: Harness) -> None:
    tenant = "/v1/tenants/acct_default"
    assert (await harness.send("PATCH", tenant, {})).json()["strict_schemas"] is False
    assert (await harness.send("PATCH", tenant, {"strict_schemas": True})).json()["strict_schemas"] is True
    rejected = await harness.send("POST", "/v1/events", {"type": "a"})
    assert (rejected.status, rejected.code) == (422, "schema_violation")
    (view,) = (await harness.get("/v1/tenants")).json()["data"]
    assert view["strict_schemas"] is True
    assert (await harness.send("PATCH", tenant, {"strict_schemas": False})).status == 200
    assert (await harness.send("POST", "/v1/events", {"type": "a"})).status == 202


async def test_strict_mode_patch_validates_body_and_tenant(harness: Harness) -> None:
    for wrong in ({"strict_schemas": None}, {"strict_schemas": "yes"}, {"strict": True}):
        assert field_errors(await harness.send("PATCH", "/v1/tenants/acct_default", wrong))
    reply = await harness.send("PATCH", "/v1/tenants/acct_missing", {"strict_schemas": True})
    assert (reply.status, reply.code) == (404, "not_found")
