"""Tests for what a client sees on the connection in each receiver mode."""

import gzip
import http.client
import select
import socket
import time
from contextlib import ExitStack, suppress

import httpx
import pytest

from relay.portability.tls import client_context
from relay.web.anonymous import AnonymousLimits
from tests.extras.testkit.conftest import TIMEOUT_SECONDS
from tests.support.servers.receiver import Receiver


def post(path: str, body: bytes = b"{}") -> bytes:
    return b"POST %b HTTP/1.1\r\nHost: receiver\r\nContent-Length: %d\r\n\r\n%b" % (path.encode(), len(body), body)


def read_until(connection: socket.socket, end: bytes) -> bytes:
    received = b""
    while end not in received:
        piece = connection.recv(65536)
        assert piece, received
        received += piece
    return received


def read_until_reset(connection: socket.socket) -> bytes:
    received = b""
    while True:
        try:
            piece = connection.recv(65536)
        except ConnectionResetError:
            return received
        assert piece, "the connection was closed without a reset"
        received += piece


def test_slow_delays_response(client: httpx.Client) -> None:
    began = time.monotonic()
    response = client.post("/slow?ms=60&status=201")

    assert response.status_code == 201
    assert time.monotonic() - began >= 0.06


def test_connection_is_kept_alive(connection: socket.socket) -> None:
    for _ in range(3):
        connection.sendall(post("/ok"))
        assert read_until(connection, b"\r\n\r\nok\n").startswith(b"HTTP/1.1 200 ")


@pytest.mark.parametrize(
    "headers",
    [
        pytest.param(b"", id="no host"),
        pytest.param(b"Host: a\r\nHost: b\r\n", id="two hosts"),
        pytest.param(b"Host: a\r\n" + b"X: a\r\n" * 2000, id="many headers"),
        pytest.param(b"Host: a\r\nX: %b\r\n" % (b"a" * 1_000_000), id="large header"),
        pytest.param(b"Host: a\r\nTransfer-Encoding: gzip\r\n", id="transfer coding"),
    ],
)
def test_accepts_heads_that_a_gateway_rejects(connection: socket.socket, headers: bytes) -> None:
    connection.sendall(b"POST /ok HTTP/1.1\r\n%bTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n" % headers)

    assert read_until(connection, b"\r\n\r\n").startswith(b"HTTP/1.1 200 ")


@pytest.mark.parametrize("status", [204, 205, 304])
@pytest.mark.parametrize("mode", ["bigbody", "trickle"])
def test_streaming_mode_returns_a_status_that_allows_no_body(client: httpx.Client, mode: str, status: int) -> None:
    response = client.post(f"/{mode}?status={status}")
    assert (response.status_code, response.content) == (status, b"")


def test_pipelined_responses_are_in_order(connection: socket.socket) -> None:
    connection.sendall(post("/status/201") + post("/slow?ms=30&status=202") + post("/status/203"))
    received = read_until(connection, b"203 Non-Authoritative Information\n")

    assert [int(part[:3]) for part in received.split(b"HTTP/1.1 ")[1:]] == [201, 202, 203]


def test_bigbody_matches_content_length(client: httpx.Client) -> None:
    response = client.post("/bigbody?kb=300")

    assert len(response.content) == int(response.headers["content-length"]) == 300 * 1024


def test_abandoned_big_body_does_not_block_others(
    receiver: Receiver, connection: socket.socket, client: httpx.Client
) -> None:
    connection.sendall(post(f"/bigbody?kb={64 * 1024}"))
    read_until(connection, b"\r\n\r\n")
    connection.close()

    assert client.post("/ok").status_code == 200
    assert [arrival.status for arrival in receiver.wait_for(2, TIMEOUT_SECONDS)] == [200, 200]


def test_gzipbomb_is_small_and_unpacks_to_its_size(client: httpx.Client) -> None:
    with client.stream("POST", "/gzipbomb?mb=8") as response:
        packed = b"".join(response.iter_raw())

    assert response.headers["content-encoding"] == "gzip"
    assert len(packed) == int(response.headers["content-length"]) < 16 * 1024
    assert gzip.decompress(packed) == bytes(8 * 1024 * 1024)


def test_trickle_sends_200_and_never_finishes(connection: socket.socket) -> None:
    connection.sendall(post("/trickle?ms=1"))

    assert read_until(connection, b"\r\n\r\n").startswith(b"HTTP/1.1 200 ")
    assert read_until(connection, b"1\r\n.\r\n" * 2).count(b".") >= 2
    # Twenty more chunks arrive without the terminating one.
    dripped = b""
    while dripped.count(b".") < 20:
        dripped += connection.recv(65536)
    assert b"0\r\n\r\n" not in dripped


def test_hang_reads_request_and_never_responds(receiver: Receiver, connection: socket.socket) -> None:
    connection.sendall(post("/hang", b"held"))
    (arrival,) = receiver.wait_for(1, TIMEOUT_SECONDS)
    connection.settimeout(0.1)

    assert (arrival.body, arrival.status) == (b"held", None)
    with pytest.raises(TimeoutError):
        connection.recv(1)


def test_reset_interrupts_response(connection: socket.socket) -> None:
    connection.sendall(post("/reset"))
    head, _, body = read_until_reset(connection).partition(b"\r\n\r\n")

    assert head.startswith(b"HTTP/1.1 200 ")
    assert 0 < len(body) < int(head.lower().partition(b"content-length: ")[2].split(b"\r\n")[0])


def test_reset_can_come_before_the_first_byte(connection: socket.socket) -> None:
    connection.sendall(post("/reset?at=start"))

    assert read_until_reset(connection) == b""


def test_redirect_uses_requested_location(client: httpx.Client) -> None:
    response = client.post("/redirect?to=http://127.0.0.1:1/x&status=307")

    assert (response.status_code, response.headers["location"]) == (307, "http://127.0.0.1:1/x")


def test_429_has_requested_retry_after(client: httpx.Client) -> None:
    response = client.post("/429?retry_after=17")

    assert (response.status_code, response.headers["retry-after"]) == (429, "17")


def test_toggle_counts_each_path_separately(client: httpx.Client) -> None:
    paths = ["/toggle/a", "/toggle/a", "/toggle/b", "/toggle/a"]

    assert [client.post(path).status_code for path in paths] == [200, 500, 200, 200]


@pytest.mark.parametrize("path", ["/status/204", "/status/304"])
def test_bodyless_response_keeps_connection_usable(connection: socket.socket, path: str) -> None:
    connection.sendall(post(path) + post("/ok"))
    received = read_until(connection, b"\r\n\r\nok\n")

    assert received.count(b"HTTP/1.1 ") == 2
    assert received.endswith(b"\r\n\r\nok\n")


def test_invalid_option_error_names_the_option(client: httpx.Client) -> None:
    response = client.post("/slow?ms=soon")

    assert response.status_code == 400
    assert response.headers["content-type"] == "application/problem+json"
    assert "ms" in response.json()["detail"]


def test_an_unknown_mode_is_404_and_not_recorded(receiver: Receiver, client: httpx.Client) -> None:
    assert client.post("/nonsense").status_code == 404
    assert client.post("/ok").status_code == 200
    assert [arrival.path for arrival in receiver.received()] == ["/ok"]


def test_index_page_lists_every_mode(client: httpx.Client) -> None:
    page = client.get("/").text

    for mode in ("ok", "verify", "always500", "status", "slow", "flaky", "429", "bigbody", "trickle", "hang", "reset",
                 "redirect", "gzipbomb", "toggle", "ack-later"):  # fmt: skip
        assert f"/{mode}" in page


def test_chunked_body_is_recorded_whole(receiver: Receiver, client: httpx.Client) -> None:
    pieces = [bytes([number]) * 40_000 for number in range(10)]
    client.post("/ok", content=iter(pieces))

    assert receiver.bodies() == [b"".join(pieces)]


def test_incomplete_request_is_counted_but_not_recorded(
    receiver: Receiver, connection: socket.socket, client: httpx.Client
) -> None:
    connection.sendall(b"POST /ok HTTP/1.1\r\nHost: a\r\nContent-Length: 10\r\n\r\nhalf")
    connection.close()
    deadline = time.monotonic() + TIMEOUT_SECONDS
    while (listing := client.get("/received").json())["incomplete"] == 0:
        assert time.monotonic() < deadline

    assert (listing["total"], listing["incomplete"], receiver.received()) == (0, 1, [])


def test_oversized_body_returns_413(connection: socket.socket) -> None:
    connection.sendall(b"POST /ok HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n")
    chunk = b"1000000\r\n" + bytes(16 * 1024 * 1024) + b"\r\n"
    for _ in range(4):
        connection.sendall(chunk)
    connection.sendall(b"1\r\nx\r\n")

    assert read_until(connection, b"\r\n\r\n").startswith(b"HTTP/1.1 413 ")


def test_https_is_served_and_can_be_reset() -> None:
    with Receiver(tls=True) as secure:
        context = client_context(cafile=secure.ca_file)
        assert (
            httpx.post(secure.url("/ok"), verify=context, trust_env=False, timeout=TIMEOUT_SECONDS).status_code == 200
        )
        broken = http.client.HTTPSConnection("localhost", secure.port, timeout=TIMEOUT_SECONDS, context=context)
        broken.request("POST", "/reset", b"{}")
        with pytest.raises((ConnectionResetError, http.client.IncompleteRead)):
            broken.getresponse().read()
        broken.close()


def test_close_does_not_wait_for_open_connections() -> None:
    with Receiver() as running:
        held = [socket.create_connection(("127.0.0.1", running.port), timeout=TIMEOUT_SECONDS) for _ in range(4)]
        for connection, path in zip(held, ["/hang", "/trickle?ms=600000", "/slow?ms=600000", "/ok"], strict=True):
            connection.sendall(post(path))
        running.wait_for(4, TIMEOUT_SECONDS)
    for connection in held:
        with connection, suppress(ConnectionResetError):
            while connection.recv(65536):  # Raises TimeoutError if the receiver left the connection open.
                pass


def test_close_does_not_wait_for_incomplete_request() -> None:
    with (
        Receiver() as running,
        socket.create_connection(("127.0.0.1", running.port), timeout=TIMEOUT_SECONDS) as connection,
    ):
        connection.sendall(post("/ok") + b"POST /ok HTTP/1.1\r\nHost: a\r\nContent-Length: 10\r\n\r\nhalf")
        read_until(connection, b"\r\n\r\nok\n")
        running.close()
        assert connection.recv(1) == b""


def test_hanging_requests_are_not_shed_to_save_memory(receiver: Receiver, client: httpx.Client) -> None:
    body = bytes(AnonymousLimits().memory // 2)
    with ExitStack() as stack:
        held = [socket.create_connection(("127.0.0.1", receiver.port), timeout=TIMEOUT_SECONDS) for _ in range(3)]
        for connection in map(stack.enter_context, held):
            connection.sendall(post("/hang", body))
        receiver.wait_for(3, TIMEOUT_SECONDS)

        assert client.post("/ok").status_code == 200
        assert select.select(held, [], [], 0)[0] == []


def test_close_aborts_idle_https_connection(caplog: pytest.LogCaptureFixture) -> None:
    with Receiver(tls=True) as secure:
        context = client_context(cafile=secure.ca_file)
        with httpx.Client(verify=context, trust_env=False, timeout=TIMEOUT_SECONDS) as client:
            assert client.post(secure.url("/ok")).status_code == 200
            secure.close()

    assert "connections_cut_off" not in caplog.messages
