"""Tests for the sink, run as a real process."""

import socket
import time
from collections import Counter
from collections.abc import Iterator
from urllib.parse import urlsplit

import httpx
import pytest

from relay.extras.loadtest.sink import Behavior, Sink, SinkCounts, start_sink
from tests.support.installation import NO_CA_CONTEXT

TIMEOUT_SECONDS = 60.0


@pytest.fixture
def sink() -> Iterator[Sink]:
    with start_sink() as started:
        yield started


def deliver(url: str, ids: list[str]) -> list[httpx.Response]:
    """Send a request for each delivery ID on one connection. An empty ID leaves out the header."""
    with httpx.Client(trust_env=False, verify=NO_CA_CONTEXT, timeout=TIMEOUT_SECONDS) as client:
        return [client.post(url, json={}, headers={"Relay-Delivery-Id": each} if each else {}) for each in ids]


def numbered(count: int) -> list[str]:
    return [str(number) for number in range(count)]


def test_each_delivery_arrives_once_at_its_first_request(sink: Sink) -> None:
    before = time.monotonic()
    deliver(sink.url(Behavior()), ["a", "b"])
    between = time.monotonic()
    responses = deliver(sink.url(Behavior()), ["a", ""])

    arrivals = sink.arrivals()
    assert [each.status_code for each in responses] == [200, 200]
    assert before <= arrivals["a"] <= arrivals["b"] <= between
    assert sink.counts() == SinkCounts(requests=4, connections=2, arrived=2)


@pytest.mark.parametrize(("arrival", "expected"), [("request", ["good", "bad"]), ("success", ["good"]), ("never", [])])
def test_url_decides_which_requests_are_arrivals(sink: Sink, arrival, expected: list[str]) -> None:
    deliver(sink.url(Behavior(arrival=arrival)), ["good"])
    deliver(sink.url(Behavior(arrival=arrival, fail=1)), ["bad"])

    assert list(sink.arrivals()) == expected


def test_shares_apply_and_are_counted(sink: Sink) -> None:
    behavior = Behavior(fail=0.3, throttle=0.2, retry_after=7, slow=0.5, delay=0.001, arrival="success")
    responses = deliver(sink.url(behavior), numbered(400))

    counts, statuses = sink.counts(), Counter(each.status_code for each in responses)
    assert statuses == {500: counts.failed, 429: counts.throttled, 200: counts.successes}
    assert 80 < counts.failed < 160
    assert 45 < counts.throttled < 115
    assert counts.slow == counts.successes
    assert {each.headers["retry-after"] for each in responses if each.status_code == 429} == {"7"}
    assert list(sink.arrivals()) == [str(index) for index, each in enumerate(responses) if each.status_code == 200]


def test_seed_decides_which_requests_fail() -> None:
    def statuses(seed: int) -> list[int]:
        with start_sink(seed=seed) as sink:
            return [each.status_code for each in deliver(sink.url(Behavior(fail=0.5)), numbered(60))]

    assert statuses(9) == statuses(9) != statuses(10)


def test_delayed_success_arrives_after_its_delay(sink: Sink) -> None:
    began = time.monotonic()
    deliver(sink.url(Behavior(delay=0.2, arrival="success")), ["a"])

    assert sink.arrivals()["a"] - began > 0.19  # The event loop's timers round to milliseconds.


def test_disconnect_before_a_delayed_response_is_no_success(sink: Sink) -> None:
    url = urlsplit(sink.url(Behavior(delay=600, arrival="success")))
    with socket.create_connection((url.hostname, url.port), timeout=TIMEOUT_SECONDS) as connection:
        connection.sendall(f"POST {url.path}?{url.query} HTTP/1.1\r\nRelay-Delivery-Id: a\r\n\r\n".encode())
    deadline = time.monotonic() + TIMEOUT_SECONDS
    while not sink.counts().cut:
        assert time.monotonic() < deadline, "the sink did not count the disconnect"
        time.sleep(0.02)

    assert sink.counts() == SinkCounts(requests=1, connections=1, cut=1)


def test_sqs_message_is_confirmed(sink: Sink) -> None:
    headers = {"X-Amz-Target": "AmazonSQS.SendMessage"}
    response = httpx.post(sink.origins[0], headers=headers, trust_env=False, timeout=TIMEOUT_SECONDS)

    assert "MessageId" in response.json()


def test_every_port_shares_the_counters() -> None:
    with start_sink(ports=3) as sink:
        for index in range(3):
            deliver(sink.url(Behavior(), index), [str(index)])

        assert (len(set(sink.origins)), sink.counts().arrived) == (3, 3)
