"""The clients accept every response of Relay's, and no other."""

import json
import re
from unittest.mock import Mock

import httpx
import pytest

from relay.api_client import recognition as cli
from relay_client import APIError, AsyncRelay, Event, NotFoundError, Relay, _recognition
from tests.clients.test_client import done, scripted
from tests.gateway.api.openapi_document import DOCUMENT, operations
from tests.support.installation import NO_CA_CONTEXT
from tests.support.releases import ROOT
from tests.support.servers.foreign_servers import LOGIN, RESPONSES, foreign_server

__all__ = ["scripted"]

PAYLOAD = "/v1/receipts/rcp_1/payload"
CALLS = (
    lambda relay: relay.customers.delete("ada"),
    lambda relay: relay.customers.put("ada"),
    lambda relay: relay.endpoints.get("ep_1"),
    lambda relay: relay.send("a", {}),
    lambda relay: relay.send_batch([Event("a", {})]),
    lambda relay: relay.receive("ep_1"),
    lambda relay: relay.ack("ep_1", [Mock(lease="lse_1")]),
    lambda relay: relay.consume("ep_1", print),
    lambda relay: relay.request("GET", PAYLOAD),
    lambda relay: (next if isinstance(relay, Relay) else anext)(relay.endpoints.list()),
)


@pytest.mark.parametrize("name", RESPONSES)
async def test_a_foreign_response_is_an_error(name):
    with foreign_server(name) as url, httpx.Client(verify=NO_CA_CONTEXT, trust_env=False) as http:
        async with httpx.AsyncClient(verify=NO_CA_CONTEXT, trust_env=False) as async_http:
            for relay in (Relay(url, http_client=http), AsyncRelay(url, http_client=async_http)):
                for call in CALLS:
                    with pytest.raises(APIError) as raised:
                        await done(call(relay))
                    error = raised.value
                    assert (type(error), error.status == 404, error.retryable) == (APIError, False, False)
                    assert (LOGIN in str(error)) == (name == "redirect")


async def test_another_apis_id_or_data_is_neither_a_deletion_nor_a_batch(scripted):
    response = (200, {"id": "req_1", "data": [{"id": "a"}]})
    async with scripted(response, response) as (relay, _):
        with pytest.raises(APIError):
            await done(relay.customers.delete("ada"))
        with pytest.raises(APIError):
            await done(relay.send_batch([Event("a", {})]))


async def test_an_html_payload_and_a_missing_customer_are_relays(scripted):
    html = (200, "<p>", b"Content-Type: text/html", b"Content-Security-Policy: default-src 'none'; sandbox")
    async with scripted(html, (404, {"code": "not_found"})) as (relay, _):
        assert await done(relay.request("GET", PAYLOAD)) == "<p>"
        with pytest.raises(NotFoundError):
            await done(relay.customers.delete("ada"))


@pytest.mark.parametrize("response", [httpx.Response(204), httpx.Response(200), httpx.Response(200, json={})])
def test_a_mocked_deletion_takes_one_request(response):
    handler = Mock(return_value=response)
    Relay("http://127.0.0.1:1", http_client=httpx.Client(transport=httpx.MockTransport(handler))).customers.delete("a")
    assert handler.call_count == 1


def test_every_documented_response_is_recognized():
    """Released clients keep their list of fields, so a new route's response must have one of them."""
    typescript = (ROOT / "clients/typescript/src/recognition.ts").read_text()
    assert list(cli.FIELDS) == re.findall(r'^  (\w+): "[A-Z]', typescript, re.MULTILINE)
    assert cli.FIELDS == _recognition.FIELDS
    for name, operation in operations().items():
        for status, response in operation["responses"].items():
            media = response.get("content", {}).get("application/json")
            if media and status.startswith("2") and operation["path"].startswith("/v1/"):
                schema = DOCUMENT["components"]["schemas"].get(media["schema"].get("$ref", "").rpartition("/")[2])
                properties = (schema or media["schema"])["properties"]
                assert any(_is_field(each, properties[each]) for each in properties), name


@pytest.mark.parametrize("recording", sorted(ROOT.glob("tests/released/*/interface/openapi.json")))
def test_every_released_response_is_recognized(recording):
    recognized = {}
    for key, schema in json.loads(recording.read_text()).items():
        if found := re.fullmatch(r"(/v1/\S+ \w+ response 2\d\d) application/json \$\.(\w+)", key):
            recognized[found[1]] = recognized.get(found[1]) or _is_field(found[2], schema)
    assert len(recognized) > 20
    assert [route for route, is_recognized in recognized.items() if not is_recognized] == []


def _is_field(name, schema):
    kinds = {"string": str, "array": list, "integer": int, "boolean": bool, "object": dict}
    kind = "object" if "$ref" in schema else str(schema.get("type"))
    return name in cli.FIELDS and kinds.get(kind) is cli.FIELDS[name]
