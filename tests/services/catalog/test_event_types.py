"""Tests for the event catalog."""

import json

import pytest

from tests.gateway.api.harness import JSON
from tests.support.asgi import call

PATH = "/v1/event-types"
ENTRY = {"description": "An order was placed.", "example": {"z": 1, "a": "\0"}, "archived": False}


async def test_entry_is_created_replaced_and_removed(harness):
    path = f"{PATH}/orders/create"
    created = await harness.send("PUT", path, ENTRY)
    shown = {"type": "orders/create", "newest": None, "versions": [], **ENTRY}
    shown |= {"payload_schema": None, "deprecated": False, "feature_flags": [], "channels": {}}
    assert (created.status, created.json()) == (201, shown)
    assert (await harness.get(path)).json() == shown
    replaced = await harness.send("PUT", path, {"archived": True})
    assert (replaced.status, replaced.json()["example"], replaced.json()["archived"]) == (200, None, True)
    assert [(await harness.send("DELETE", path)).status for _ in range(2)] == [204, 404]
    assert (await harness.get(path)).status == 404
    actions = [each["action"] for each in await harness.pages("/v1/audit")]
    assert actions == ["event_type.remove", "event_type.put", "event_type.put"]


async def test_list_merges_entries_and_schemas(harness):
    for name in "ab":
        await harness.send("PUT", f"{PATH}/{name}", ENTRY)
    for name in "bc":
        await harness.send("PUT", f"/v1/schemas/{name}/v1", {})
    listed = [(each["type"], each["newest"], bool(each["description"])) for each in await harness.pages(PATH, 1)]
    assert listed == [("a", None, True), ("b", "v1", True), ("c", "v1", False)]


@pytest.mark.parametrize(
    ("name", "body"),
    [
        ("a;b", {}),
        ("relay.endpoint.disabled", {}),
        ("a", {"description": "\0"}),
        ("a", {"archived": "yes"}),
        ("a", {"example": json.loads("[" * 65 + "]" * 65)}),
    ],
)
async def test_invalid_entry_is_rejected(harness, name, body):
    assert (await harness.send("PUT", f"{PATH}/{name}", body)).code == "invalid"
    assert await harness.count("event_types") == 0


async def test_example_keeps_its_digits(harness):
    async def put(example):
        headers = [*harness.default_headers, JSON]
        return await call(harness.app, "PUT", f"{PATH}/a", headers=headers, body=b'{"example":%b}' % example)

    test = f"/v1/endpoints/{(await harness.create())['id']}/test"
    for example in (b"19.90", b'{"a":[1.000000000000000001,1E+2,1e-400,-0.0,123456789012345678901234567890]}'):
        for reply in (await put(example), await harness.get(f"{PATH}/a"), await harness.get(PATH)):
            assert b'"example":%b,' % example in reply.body
        accepted = (await harness.send("POST", test, {"type": "a"})).json()
        assert (await harness.get(f"/v1/receipts/{accepted['receipt_id']}/payload")).body == example
    assert (await put(b"1e400")).code == "malformed"


async def test_test_event_sends_the_example(harness):
    await harness.send("PUT", f"{PATH}/orders/create", ENTRY)
    path = f"/v1/endpoints/{(await harness.create(event_types=['other']))['id']}/test"
    accepted = (await harness.send("POST", path, {"type": "orders/create"})).json()
    receipt = f"/v1/receipts/{accepted['receipt_id']}"
    assert (await harness.get(receipt)).json()["type"] == "orders/create"
    assert (await harness.get(f"{receipt}/payload")).body == b'{"z":1,"a":"\\u0000"}'
    assert (await harness.send("POST", path, {"type": "unknown"})).code == "invalid"


async def test_change_keeps_the_omitted_fields(harness):
    path = f"{PATH}/orders/create"
    assert (await harness.send("PATCH", path, {})).status == 404
    expected = (await harness.send("PUT", path, ENTRY)).json()
    for change in ({"archived": True}, {"description": "New"}, {}, {"example": {"n": 0.1}}, {"example": None}):
        expected |= change
        assert (await harness.send("PATCH", path, change)).json() == (await harness.get(path)).json() == expected
    for invalid in ({"example": []}, {"description": None}, {"archived": None}, {"other": 1}):
        assert (await harness.send("PATCH", path, invalid)).status == 422
