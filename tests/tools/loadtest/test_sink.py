"""Tests for the load-test sink, run as a real process."""

import json
import selectors
import signal
import socket
import subprocess
import sys
import time
import uuid
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

import pytest

from relay.tools.loadtest.sink import ArrivalLog, main, read_arrivals

TIMEOUT_SECONDS = 60.0
OK = b"\r\n\r\nok"


@dataclass
class Sink:
    """A running sink process. `line` reads its next line of output, with a timeout."""

    process: subprocess.Popen[bytes]
    port: int = 0

    def line(self) -> dict[str, float]:
        assert self.process.stdout is not None
        with selectors.DefaultSelector() as selector:
            selector.register(self.process.stdout, selectors.EVENT_READ)
            assert selector.select(TIMEOUT_SECONDS), "the sink printed nothing"
        printed: dict[str, float] = json.loads(self.process.stdout.readline())
        return printed

    def counts(self) -> dict[str, float]:
        self.process.send_signal(signal.SIGUSR1)
        return self.line()

    def stop(self, number: int = signal.SIGTERM) -> dict[str, float]:
        self.process.send_signal(number)
        counts = self.line()
        assert self.process.wait(TIMEOUT_SECONDS) == 0
        return counts

    def connect(self) -> socket.socket:
        return socket.create_connection(("127.0.0.1", self.port), timeout=TIMEOUT_SECONDS)


@contextmanager
def running(*options: str) -> Iterator[Sink]:
    command = [sys.executable, "-m", "relay.tools.loadtest.sink", "--bind", "127.0.0.1:0", *options]
    with subprocess.Popen(command, stdout=subprocess.PIPE, bufsize=0) as process:
        try:
            sink = Sink(process)
            sink.port = int(sink.line()["port"])
            yield sink
        finally:
            process.kill()


@pytest.fixture(scope="module")
def shared_sink() -> Iterator[Sink]:
    """Provide a sink for tests that neither stop it nor read its counts."""
    with running() as started:
        yield started


@pytest.fixture
def sink() -> Iterator[Sink]:
    with running() as started:
        yield started


def request(body: bytes = b"{}", *headers: bytes) -> bytes:
    lines = [b"POST /sink HTTP/1.1", b"Host: sink", b"Content-Length: %d" % len(body), *headers, b"", body]
    return b"\r\n".join(lines)


def read_responses(connection: socket.socket, count: int) -> bytes:
    received = b""
    while received.count(OK) < count:
        piece = connection.recv(65536)
        assert piece, received
        received += piece
    return received


def read_until_close(connection: socket.socket) -> bytes:
    received = b""
    while piece := connection.recv(65536):
        received += piece
    return received


def test_keep_alive_requests_all_get_200(sink: Sink) -> None:
    with sink.connect() as connection:
        for _ in range(3):
            connection.sendall(request())
            assert (
                read_responses(connection, 1)
                == b"HTTP/1.1 200 OK\r\nContent-Type: text/plain\r\nContent-Length: 2\r\n\r\nok"
            )

    assert sink.stop()["requests"] == 3


def test_pipelined_requests_each_get_a_response(shared_sink: Sink) -> None:
    with shared_sink.connect() as connection:
        connection.sendall(request() * 50)

        assert read_responses(connection, 50).count(b"HTTP/1.1 200 ") == 50


def test_response_waits_for_complete_request(shared_sink: Sink) -> None:
    with shared_sink.connect() as connection:
        connection.sendall(request(b"x" * 100)[:-1])
        connection.settimeout(0.1)
        with pytest.raises(TimeoutError):
            connection.recv(1)
        connection.settimeout(TIMEOUT_SECONDS)
        connection.sendall(b"x")
        read_responses(connection, 1)


def test_a_request_may_arrive_byte_by_byte(sink: Sink) -> None:
    with sink.connect() as connection:
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        for byte in request(b"body"):
            connection.sendall(bytes([byte]))
        read_responses(connection, 1)

    assert sink.stop()["requests"] == 1


def test_chunked_body_is_one_request(sink: Sink) -> None:
    with sink.connect() as connection:
        connection.sendall(b"POST / HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n2\r\n{}\r\n0\r\n\r\n")
        read_responses(connection, 1)

    assert sink.stop()["requests"] == 1


def test_connection_close_is_honored_after_response(sink: Sink) -> None:
    with sink.connect() as connection:
        connection.sendall(request(b"{}", b"Connection: close"))

        assert read_until_close(connection).count(b"HTTP/1.1 200 ") == 1
    assert sink.stop()["malformed"] == 0


def test_malformed_request_gets_400_after_earlier_responses(sink: Sink) -> None:
    with sink.connect() as connection:
        connection.sendall(request() + b"nonsense\r\n\r\n")
        received = read_until_close(connection)

    assert [int(part[:3]) for part in received.split(b"HTTP/1.1 ")[1:]] == [200, 400]
    counts = sink.stop()
    assert (counts["requests"], counts["malformed"]) == (1, 1)


def test_upgrade_request_gets_http_response(shared_sink: Sink) -> None:
    with shared_sink.connect() as connection:
        connection.sendall(request(b"", b"Connection: Upgrade", b"Upgrade: h2c"))

        assert read_until_close(connection).count(b"HTTP/1.1 200 ") == 1


def test_client_that_never_reads_gets_backpressure(sink: Sink) -> None:
    """The sink stops reading requests once its write buffers are full."""
    with sink.connect() as connection:
        connection.setblocking(False)
        block, send_requests, deadline = request() * 1000, 0, time.monotonic() + TIMEOUT_SECONDS
        blocked_since = None
        while blocked_since is None or time.monotonic() - blocked_since < 0.3:
            assert time.monotonic() < deadline, f"the sink accepted {send_requests} bytes without blocking"
            try:
                send_requests += connection.send(block)
                blocked_since = None
            except BlockingIOError:
                blocked_since = blocked_since or time.monotonic()
                time.sleep(0.01)
        requests = sink.counts()["requests"]

    assert requests < send_requests / len(request())


def test_counts_are_available_while_running(sink: Sink) -> None:
    with sink.connect() as connection:
        connection.sendall(request())
        read_responses(connection, 1)
        first = sink.counts()
        connection.sendall(request())
        read_responses(connection, 1)
        second = sink.counts()

    assert [(counts["requests"], counts["connections"]) for counts in (first, second)] == [(1, 1), (2, 1)]
    assert second["bytes_in"] == 2 * len(request())
    assert 0 < first["cpu_seconds"] <= second["cpu_seconds"]


@pytest.mark.parametrize("number", [signal.SIGTERM, signal.SIGINT])
def test_signal_prints_counts_and_exits_despite_open_connection(sink: Sink, number: int) -> None:
    with sink.connect() as connection:
        connection.sendall(request())
        read_responses(connection, 1)

        assert sink.stop(number)["requests"] == 1


def test_arrivals_are_recorded_in_order(tmp_path: Path) -> None:
    ids = [str(uuid.UUID(int=number)) for number in range(1, 6)]
    names = [
        b"Relay-Delivery-Id",
        b"relay-delivery-id",
        b"RELAY-DELIVERY-ID",
        b"Relay-Delivery-Id",
        b"Relay-Delivery-Id",
    ]
    before = time.monotonic()
    with running("--record", str(tmp_path / "arrivals")) as sink, sink.connect() as connection:
        pipelined = [request(b"{}", name + b": " + text.encode()) for name, text in zip(names, ids, strict=True)]
        connection.sendall(b"".join(pipelined))
        read_responses(connection, 5)
        after = time.monotonic()
        counts = sink.stop()

    recorded = list(read_arrivals(tmp_path / "arrivals"))
    assert [delivery for delivery, _ in recorded] == ids
    assert all(before <= at <= after for _, at in recorded)
    assert [at for _, at in recorded] == sorted(at for _, at in recorded)
    assert (counts["recorded"], counts["unrecorded"]) == (5, 0)


def test_request_without_id_does_not_reuse_previous_id(tmp_path: Path) -> None:
    delivery = str(uuid.UUID(int=1)).encode()
    with running("--record", str(tmp_path / "arrivals")) as sink, sink.connect() as connection:
        connection.sendall(request(b"", b"Relay-Delivery-Id: " + delivery) + request(b""))
        read_responses(connection, 2)
        counts = sink.stop()

    assert (counts["recorded"], counts["unrecorded"]) == (1, 1)


def test_arrivals_beyond_capacity_are_counted(tmp_path: Path) -> None:
    with running("--record", str(tmp_path / "arrivals"), "--capacity", "2") as sink, sink.connect() as connection:
        for number in range(3):
            connection.sendall(request(b"", b"Relay-Delivery-Id: " + str(uuid.UUID(int=number)).encode()))
            read_responses(connection, 1)
        counts = sink.stop()

    assert (counts["requests"], counts["recorded"], counts["unrecorded"]) == (3, 2, 1)
    assert len(list(read_arrivals(tmp_path / "arrivals"))) == 2


def test_id_of_wrong_length_is_not_recorded(tmp_path: Path) -> None:
    record = ArrivalLog(2)
    record.add(b"short", 1.0)
    record.add(str(uuid.UUID(int=9)).encode(), 2.0)
    record.write(tmp_path / "arrivals")

    assert list(read_arrivals(tmp_path / "arrivals")) == [(str(uuid.UUID(int=9)), 2.0)]


@pytest.mark.parametrize("bind", ["127.0.0.1", ":0", "127.0.0.1:70000", "127.0.0.1:x"])
def test_invalid_bind_address_is_a_usage_error(bind: str, capsys: pytest.CaptureFixture[str]) -> None:
    with pytest.raises(SystemExit) as exited:
        main(["--bind", bind])

    assert exited.value.code == 2
    assert "127.0.0.1:9100" in capsys.readouterr().err


def send_requests(connection: socket.socket, number: int) -> list[int]:
    """Send `number` requests in sequence, each with its own delivery ID, and return their statuses."""
    statuses = []
    for each in range(number):
        connection.sendall(request(b"{}", b"Relay-Delivery-Id: " + str(uuid.UUID(int=each)).encode()))
        received = b""
        while b"\r\n\r\n" not in received:
            received += connection.recv(65536)
        statuses.append(int(received[9:12]))
    return statuses


def test_failure_shares_apply_and_only_200s_are_recorded(tmp_path: Path) -> None:
    options = ("--record", str(tmp_path / "arrivals"), "--fail", "0.3", "--throttle", "0.2:3", "--seed", "4")
    with running(*options) as sink, sink.connect() as connection:
        statuses = send_requests(connection, 400)
        counts = sink.stop()
    assert {status: statuses.count(status) for status in (500, 429)} == {
        500: counts["failed"],
        429: counts["throttled"],
    }
    assert 80 < counts["failed"] < 160
    assert 45 < counts["throttled"] < 115
    delivered = [str(uuid.UUID(int=index)) for index, status in enumerate(statuses) if status == 200]
    assert [delivery for delivery, _ in read_arrivals(tmp_path / "arrivals")] == delivered
    assert (counts["requests"], counts["unrecorded"]) == (400, 0)


def test_same_seed_fails_same_requests() -> None:
    runs = []
    for _ in range(2):
        with running("--fail", "0.5", "--seed", "9") as sink, sink.connect() as connection:
            runs.append(send_requests(connection, 60))
    assert runs[0] == runs[1]


def test_throttled_response_has_retry_after() -> None:
    with running("--throttle", "1:7") as sink, sink.connect() as connection:
        connection.sendall(request())
        assert b"\r\nRetry-After: 7\r\n" in connection.recv(65536)


def test_slow_responses_are_delayed_and_ordered(tmp_path: Path) -> None:
    record = tmp_path / "arrivals"
    with running("--record", str(record), "--slow", "1:0.2") as sink, sink.connect() as connection:
        began = time.monotonic()
        pipelined = [request(b"", b"Relay-Delivery-Id: " + str(uuid.UUID(int=each)).encode()) for each in range(3)]
        connection.sendall(b"".join(pipelined))
        read_responses(connection, 3)
        counts = sink.stop()
    arrivals = list(read_arrivals(record))
    assert [delivery for delivery, _ in arrivals] == [str(uuid.UUID(int=each)) for each in range(3)]
    assert [at - began >= 0.2 * (index + 1) for index, (_, at) in enumerate(arrivals)] == [True] * 3
    assert (counts["slow"], counts["requests"]) == (3, 3)


def test_slow_last_response_is_sent_before_close() -> None:
    with running("--slow", "1:0.1") as sink, sink.connect() as connection:
        connection.sendall(request(b"{}", b"Connection: close"))
        assert read_until_close(connection).endswith(OK)


def test_disconnect_before_slow_response_is_not_recorded(tmp_path: Path) -> None:
    with running("--record", str(tmp_path / "arrivals"), "--slow", "1:600") as sink:
        with sink.connect() as connection:
            connection.sendall(request(b"", b"Relay-Delivery-Id: " + str(uuid.UUID(int=1)).encode()))
        deadline = time.monotonic() + TIMEOUT_SECONDS
        while sink.counts()["cut"] < 1:
            assert time.monotonic() < deadline, "the sink did not count the disconnect"
            time.sleep(0.02)
        counts = sink.stop()
    assert (counts["requests"], counts["cut"], counts["recorded"]) == (1, 1, 0)
