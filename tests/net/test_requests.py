"""The sender transmits exactly the request that it was given."""

import asyncio
import threading
from dataclasses import replace

import pytest

from relay.domain.delivery.request import ErrorClass
from tests.net.conftest import LONG_TIMEOUTS, request, sending
from tests.support.servers.scripted_server import OK, ScriptedServer, responding


async def test_body_arrives_unchanged_including_nul_bytes() -> None:
    body = bytes(range(256)) * 40
    with ScriptedServer(responding(OK)) as server:
        async with sending() as harness:
            result = await harness.post(server.url(), body, ("Content-Type", "application/json"))
    assert (result.status_code, result.error_class, result.snippet) == (200, None, b"ok")
    assert server.requests[0].body == body
    assert server.requests[0].values("content-length") == [str(len(body))]


async def test_idle_handle_keeps_no_data_from_last_request() -> None:
    with ScriptedServer(responding(OK)) as server:
        async with sending() as harness:
            assert (await harness.post(server.url(), b"private", ("Authorization", "Bearer secret"))).status_code == 200
            (transfer,) = harness.sender._free
            await asyncio.to_thread(transfer.curl.perform)
    first, second = server.requests
    assert (first.body, first.values("authorization")) == (b"private", ["Bearer secret"])
    assert (second.body, second.values("authorization")) == (b"", [])


async def test_empty_body_is_sent_with_length_zero() -> None:
    with ScriptedServer(responding(OK)) as server:
        async with sending() as harness:
            assert (await harness.post(server.url(), b"")).status_code == 200
    assert server.requests[0].values("content-length") == ["0"]
    assert server.requests[0].line.startswith("POST /hook HTTP/1.1")


async def test_empty_header_value_is_sent() -> None:
    with ScriptedServer(responding(OK)) as server:
        async with sending() as harness:
            await harness.post(server.url(), b"{}", ("X-Empty", ""), ("X-Full", "a"))
    assert server.requests[0].values("x-empty") == [""]
    assert server.requests[0].values("x-full") == ["a"]


async def test_only_minimal_headers_are_added() -> None:
    with ScriptedServer(responding(OK)) as server:
        async with sending() as harness:
            await harness.post(server.url(), b"x" * 2_000_000)
    names = sorted(name.lower() for name, _ in server.requests[0].headers)
    assert names == ["accept", "content-length", "host"]
    assert server.requests[0].values("accept") == ["*/*"]


async def test_path_is_sent_unchanged() -> None:
    with ScriptedServer(responding(OK)) as server:
        async with sending() as harness:
            await harness.post(server.url("/a//b/;c=d/%7Euser?x=%2F&y=[1]"))
    assert server.requests[0].line == "POST /a//b/;c=d/%7Euser?x=%2F&y=[1] HTTP/1.1"


@pytest.mark.parametrize("value", ["a\r\nX-Injected: 1", "a\nb", "a\rb", "a\0b", "\ud800"])
async def test_invalid_header_value_is_never_sent(value: str) -> None:
    with ScriptedServer(responding(OK)) as server:
        async with sending() as harness:
            result = await harness.post(server.url(), b"{}", ("X-A", value))
    assert result.error_class is ErrorClass.REFUSED_URL
    assert server.connections == 0


@pytest.mark.parametrize(
    "name", ["Host", "content-length", "Transfer-Encoding", "CONNECTION", "expect", "X A", "X:A", "", "X\r\nY", "Ü"]
)
async def test_framing_or_invalid_header_name_is_never_sent(name: str) -> None:
    with ScriptedServer(responding(OK)) as server:
        async with sending() as harness:
            result = await harness.post(server.url(), b"{}", (name, "private-value"))
    assert result.error_class is ErrorClass.REFUSED_URL
    assert "private-value" not in result.detail
    assert server.connections == 0


async def test_sequential_requests_reuse_one_connection() -> None:
    with ScriptedServer(responding(OK)) as server:
        async with sending() as harness:
            for number in range(20):
                result = await harness.post(server.url(), b"%d" % number)
                assert result.status_code == 200
                assert result.phases.connect_ms is not None
                assert (result.phases.connect_ms == 0.0) is (number > 0)
    assert server.connections == 1
    assert [each.body for each in server.requests] == [b"%d" % number for number in range(20)]


async def test_simultaneous_results_arrive_in_one_batch() -> None:
    go = threading.Event()

    def script(peer):
        peer.read_request()
        assert go.wait(30)
        peer.send(OK)

    with ScriptedServer(script) as server:
        async with sending(limits=replace(LONG_TIMEOUTS, busy_seconds=60.0)) as harness:
            futures = harness.submit(*[request(server.url()) for _ in range(20)])
            await server.wait_until_async(lambda: len(server.requests) == 20)
            go.set()
            server.wait_until(lambda: server.finished_scripts == 20)  # Block the loop until every response is waiting.
            assert {result.status_code for result in await asyncio.gather(*futures)} == {200}
    assert harness.batches == [20]
