"""Relay does not guarantee order or delay deliveries for it, but its headers let receivers restore the order."""

from __future__ import annotations

from tests.support.gate import Gate
from tests.support.installation import add_endpoint, eventually
from tests.support.producer import Event, Producer
from tests.support.receiver import Receiver
from tests.system.conftest import Running

DEADLINE = 60.0


async def test_an_event_does_not_wait_for_the_retry_of_an_earlier_one_and_both_say_which_came_first(
    running: Running,
) -> None:
    """The second event is sent while the first one waits for a retry."""
    async with Gate() as gate:
        gateway = running.gateway
        add_endpoint(gateway, gate.url, retry={"base_seconds": 3600, "max_seconds": 3600, "window_seconds": 86_400})
        producer = Producer([gateway.url], connections=1)
        await producer.post([Event("first", b'{"state": "old"}')], DEADLINE)
        failed = await gate.visit(DEADLINE)
        failed.answer(500)
        await producer.post([Event("second", b'{"state": "new"}')], DEADLINE)
        overtaking = await gate.visit(DEADLINE)
        overtaking.answer(200)
        await eventually(lambda: running.value("select count(*) = 2 from delivery_attempts"), DEADLINE, "both attempts")
        await running.installation.fetch("update deliveries set due_at = now() where id = $1::uuid", failed.delivery_id)
        retried = await gate.visit(DEADLINE)
        retried.answer(200)
        await running.all_closed(2, DEADLINE)

    assert [visit.headers["relay-event-id"] for visit in (failed, overtaking, retried)] == ["first", "second", "first"]
    came = sorted((retried, overtaking), key=lambda visit: _number(visit.headers["relay-journal-position"]))
    assert [visit.headers["relay-event-id"] for visit in came] == ["first", "second"]
    assert retried.headers["relay-received-at"] <= overtaking.headers["relay-received-at"]


async def test_a_burst_to_a_slow_endpoint_is_not_slowed_down_further(running: Running, receiver: Receiver) -> None:
    """Each event is sent exactly once."""
    gateway = running.gateway
    add_endpoint(gateway, receiver.url("/slow?ms=50"), max_in_flight=8)
    await Producer([gateway.url]).post([Event(f"burst-{number}", b"{}") for number in range(30)], DEADLINE)
    await running.all_closed(30, DEADLINE)
    assert len(receiver.received()) == 30
    assert await running.value("select bool_and(attempts = 1) from deliveries")


def _number(position: str) -> int:
    return int(position.rpartition(":")[2])
