"""Relay delays deliveries only for an ordered endpoint. Other receivers can restore the order from its headers."""

from tests.support.installation import add_endpoint, eventually, post
from tests.support.producer import Event, Producer
from tests.support.servers.manual_receiver import ManualReceiver
from tests.support.servers.receiver import Receiver
from tests.system.conftest import SharedRelay

DEADLINE = 60.0


async def test_later_event_overtakes_a_retry_and_headers_reveal_the_order(
    running: SharedRelay,
) -> None:
    """The second event is sent while the first one waits for a retry."""
    async with ManualReceiver() as receiver:
        gateway = running.gateway
        add_endpoint(gateway, receiver.url, retry={"base_seconds": 3600, "max_seconds": 3600, "window_seconds": 86_400})
        producer = Producer([gateway.url], connections=1)
        await producer.post([Event("first", b'{"state": "old"}')], DEADLINE)
        failed = await receiver.next_request(DEADLINE)
        failed.respond(500)
        await producer.post([Event("second", b'{"state": "new"}')], DEADLINE)
        overtaking = await receiver.next_request(DEADLINE)
        overtaking.respond(200)
        await eventually(lambda: running.value("select count(*) = 2 from all_attempts"), DEADLINE, "both attempts")
        await running.installation.fetch("update deliveries set due_at = now() where id = $1::uuid", failed.delivery_id)
        retried = await receiver.next_request(DEADLINE)
        retried.respond(200)
        await running.wait_until_delivered(2, DEADLINE)

    assert [request.headers["relay-event-id"] for request in (failed, overtaking, retried)] == [
        "first",
        "second",
        "first",
    ]
    ordered = sorted(
        (retried, overtaking), key=lambda request: _sequence_number(request.headers["relay-journal-position"])
    )
    assert [request.headers["relay-event-id"] for request in ordered] == ["first", "second"]
    assert retried.headers["relay-received-at"] <= overtaking.headers["relay-received-at"]


async def test_retry_to_an_ordered_endpoint_holds_back_only_its_key(running: SharedRelay) -> None:
    def send(key: str, body: bytes) -> None:
        post(running.gateway, body, relay_event_type="counted", relay_ordering_key=key).raise_for_status()

    async with ManualReceiver() as receiver:
        add_endpoint(running.gateway, receiver.url, ordering="key")
        send("a", b"1")
        request = await receiver.next_request(DEADLINE)
        send("a", b"2")
        send("b", b"3")
        while request.body == b"1":
            request.respond(500)
            request = await receiver.next_request(DEADLINE)
        assert request.body == b"3"
        request.respond(200)
        for body in (b"1", b"2"):
            request = await receiver.next_request(DEADLINE)
            assert request.body == body
            request.respond(200)
        await running.wait_until_delivered(3, DEADLINE)


async def test_burst_to_a_slow_endpoint_needs_no_retries(running: SharedRelay, receiver: Receiver) -> None:
    """Each event is sent exactly once."""
    gateway = running.gateway
    add_endpoint(gateway, receiver.url("/slow?ms=50"), max_in_flight=8)
    await Producer([gateway.url]).post([Event(f"burst-{number}", b"{}") for number in range(30)], DEADLINE)
    await running.wait_until_delivered(30, DEADLINE)
    assert len(receiver.received()) == 30
    assert await running.value("select bool_and(attempts = 1) from deliveries")


def _sequence_number(position: str) -> int:
    return int(position.rpartition(":")[2])
