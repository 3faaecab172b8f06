"""The mocks in an application's own tests work as they did with version 0.2.0."""

from functools import partial
from unittest.mock import Mock

import httpx
import pytest

from relay_client import AsyncRelay, Relay

URL = "http://127.0.0.1:1"


@pytest.mark.parametrize("proxy", ["", URL])
async def test_a_patch_of_httpx_applies_to_the_default_client(monkeypatch, proxy):
    monkeypatch.setenv("http_proxy", proxy)
    transport = httpx.MockTransport(lambda _: httpx.Response(200, json="mocked"))
    for name in ("Client", "AsyncClient"):
        monkeypatch.setattr(httpx, name, partial(getattr(httpx, name), transport=transport))
    assert Relay(URL, max_retries=0).request("GET", "/") == "mocked"
    assert await AsyncRelay(URL, max_retries=0).request("GET", "/") == "mocked"


@pytest.mark.parametrize("response", [httpx.Response(200, json={}), httpx.Response(204)])
def test_a_mock_client_can_return_an_empty_response_to_an_ack(response):
    http = Mock(send=Mock(return_value=response), build_request=lambda method, url, **_: httpx.Request(method, url))
    Relay(URL, http_client=http).ack("ep_1", [Mock(lease="lse_1")])
    assert http.send.call_args.args[0].url.path == "/v1/endpoints/ep_1/ack"
