"""How the Python client's `consume` treats its leases, against a running Relay."""

import asyncio
import threading
import time
from uuid import uuid4

import httpx
import pytest

from relay_client import AsyncRelay, Event, Relay

WAIT = 60


@pytest.fixture
def relay(running):
    with Relay(running.gateway.url) as client:
        yield client


@pytest.fixture
def endpoint(relay):
    """A pull endpoint with the messages 0, 1 and 2."""
    created = relay.request("POST", "/v1/endpoints", json={"transport": "pull", "name": uuid4().hex})
    relay.send_batch([Event("a", number) for number in range(3)])
    return created["id"]


def take(relay, endpoint, count):
    """Receive and acknowledge messages as another consumer. Return the attempt number of each."""
    attempts = {}
    while len(attempts) < count:
        messages = relay.receive(endpoint, wait_seconds=WAIT)
        assert messages
        relay.ack(endpoint, messages)
        attempts |= {each.json(): each.attempt for each in messages}
    return attempts


@pytest.mark.parametrize("is_async", [False, True])
@pytest.mark.slow
async def test_a_hung_handler_releases_its_batch_and_later_loses_its_lease(running, relay, endpoint, is_async):
    stop, seen = threading.Event(), []
    options = {"stop": stop, "visibility_seconds": 2, "max_handler_seconds": 1.9}

    def handle(message):
        stop.set()
        started = time.monotonic()
        seen.append((message.json(), take(relay, endpoint, 3), time.monotonic() - started > 2.5))

    if is_async:
        async with AsyncRelay(running.gateway.url) as client:
            await client.consume(endpoint, lambda message: asyncio.to_thread(handle, message), **options)
    else:
        relay.consume(endpoint, handle, **options)
    assert seen == [(0, {0: 2, 1: 1, 2: 1}, True)]


async def test_messages_that_expired_behind_a_blocked_event_loop_are_skipped(running, relay, endpoint):
    stop, seen = asyncio.Event(), []

    async def handle(message):
        stop.set()
        seen.append(message.json())
        if len(seen) == 1:
            take(relay, endpoint, 3)

    async with AsyncRelay(running.gateway.url) as client:
        await client.consume(endpoint, handle, stop=stop, visibility_seconds=1)
    assert seen == [0]


@pytest.mark.parametrize("lost", [[1], [0, 1, 2]])
def test_leases_in_a_late_response_are_confirmed_first(running, relay, endpoint, lost):
    stop, seen, failures = threading.Event(), [], [httpx.ReadError("reset")]

    def interfere(response):
        if response.url.path.endswith("/receive"):
            stop.set()
            response.read()
            leases = [response.json()["data"][index]["lease"] for index in lost]
            relay.request("POST", f"/v1/endpoints/{endpoint}/ack", json={"leases": leases})
            time.sleep(0.5)  # A tenth of the lease.
        elif failures:
            raise failures.pop()

    with httpx.Client(event_hooks={"response": [interfere]}) as http:
        Relay(running.gateway.url, http_client=http).consume(endpoint, seen.append, stop=stop, visibility_seconds=5)
    assert [each.json() for each in seen] == [number for number in range(3) if number not in lost]


@pytest.mark.parametrize(("error", "released"), [(KeyboardInterrupt, {0: 1, 1: 1, 2: 1}), (SystemExit, {1: 1, 2: 1})])
def test_an_interruption_releases_the_unhandled_messages(relay, endpoint, error, released):
    def handle(_):
        raise error

    with pytest.raises(error):
        relay.consume(endpoint, handle)
    assert take(relay, endpoint, 1) == released


@pytest.mark.parametrize(("finishes", "released"), [(False, {0: 1, 1: 1, 2: 1}), (True, {1: 1, 2: 1})])
async def test_canceling_releases_the_unhandled_messages(running, relay, endpoint, finishes, released):
    async def handle(_):
        task.cancel()
        if not finishes:
            await asyncio.Future()

    async with AsyncRelay(running.gateway.url) as client:
        task = asyncio.create_task(client.consume(endpoint, handle))
        with pytest.raises(asyncio.CancelledError):
            await task
    assert take(relay, endpoint, 1) == released
    await running.wait_until_delivered(3, WAIT)


@pytest.mark.parametrize(("field", "response"), [(b'"reason"', "KeyError"), (b'"reazon"', "")], ids=["now", "0.14.0"])
def test_a_nack_names_the_exceptions_class_if_the_gateway_accepts_it(running, relay, endpoint, field, response):
    stop, failed = threading.Event(), []

    class Renaming(httpx.HTTPTransport):
        """Makes the gateway reject the field as unknown, as 0.14.0 does."""

        def handle_request(self, request):
            request.stream = httpx.ByteStream(request.content.replace(b'"reason"', field))
            return super().handle_request(request)

    def handle(message):
        stop.set()
        failed.append(message.delivery_id)
        raise KeyError("private")

    with httpx.Client(transport=Renaming()) as http:
        Relay(running.gateway.url, http_client=http).consume(endpoint, handle, stop=stop, max=1)
    (attempt,) = relay.request("GET", f"/v1/deliveries/{failed[0]}")["attempts"]
    assert (attempt["outcome_class"], attempt["snippet"]) == ("retryable", response)
