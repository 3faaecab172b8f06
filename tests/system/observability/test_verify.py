"""`relay admin verify` passes on a system under load, and its counts are exact once the load stops."""

import asyncio
import json
from collections.abc import Iterator
from typing import Any

import pytest

from tests.support.installation import Installation, add_endpoint, api, eventually, post
from tests.support.producer import Event, Producer, numbered_events
from tests.support.servers.receiver import Receiver

pytestmark = pytest.mark.slow

DEADLINE = 90.0
ROUNDS = 3


def events_until(stopped: asyncio.Event) -> Iterator[Event]:
    """Yield events until `stopped` is set."""
    for event in numbered_events(1_000_000):
        if stopped.is_set():
            return
        yield event


async def verify(installation: Installation) -> dict[str, Any]:
    """Run `relay admin verify`, assert that it passes, and return its report."""
    result = await asyncio.to_thread(installation.run, "admin", "verify")
    assert (result.returncode, result.stderr) == (0, ""), f"{result.stdout}\n{result.stderr}"
    return dict(json.loads(result.stdout))


async def test_verify_passes_under_load(installation: Installation, receiver: Receiver) -> None:
    gateway = installation.gateway()
    installation.dispatcher()
    for path in ("/ok", "/flaky?pct=30", "/status/404"):
        add_endpoint(gateway, receiver.url(path))
    stopped = asyncio.Event()
    producer = Producer([gateway.url], connections=4)
    posting = asyncio.create_task(producer.post(events_until(stopped), DEADLINE))
    await producer.wait_for_accepted(200, DEADLINE)

    counted = []
    for _ in range(ROUNDS):
        before = len(producer.accepted)
        report = await verify(installation)
        assert before <= report["events"]
        assert report["events"] < len(producer.accepted) + 200, "verify must finish although events keep arriving"
        counted.append(report["events"])
        await producer.wait_for_accepted(len(producer.accepted) + 100, DEADLINE)
    assert counted == sorted(set(counted))

    stopped.set()
    await posting
    at_rest = await verify(installation)
    accepted = len(producer.accepted)
    assert (at_rest["events"], at_rest["matched"], at_rest["unaccounted"]) == (accepted, 3 * accepted, 0)


FAILING_ENDPOINTS: dict[str, dict[str, Any]] = {
    "/status/400": {},
    "/status/410": {},
    "/status/404": {"ack": "explicit"},
    "/always500": {"retry": {"max_attempts": 1}},
    "/status/503": {"ack": "explicit", "retry": {"max_attempts": 1}},
}
"""Endpoints that each dead-letter a delivery in a different way. After a 410, the next delivery stays pending."""

DEAD = 2 * len(FAILING_ENDPOINTS) - 1
"""The number of dead letters that two events produce."""


async def test_verify_accounts_for_acked_dead_letters(installation: Installation, receiver: Receiver) -> None:
    """Covers dead letters that are untouched, discarded, or belong to a removed endpoint."""
    gateway = installation.gateway()
    installation.dispatcher()
    for path, fields in FAILING_ENDPOINTS.items():
        add_endpoint(gateway, receiver.url(path), event_types=["acked"], **fields)
    removed = add_endpoint(gateway, receiver.url("/ok"), event_types=["acked"], ack="explicit")
    receipts = [post(gateway, b'{"type": "acked"}').json()["receipt_id"] for _ in range(2)]
    with api(gateway) as client:
        await eventually(lambda: _has_dead_letters(installation, DEAD), DEADLINE, "the failing deliveries are dead")
        assert client.delete(f"/v1/endpoints/{removed['id']}").is_success
        await eventually(
            lambda: _has_dead_letters(installation, DEAD + 2), DEADLINE, "the removed endpoint's deliveries are dead"
        )
        for receipt, discarded in zip(receipts, (False, True), strict=True):
            if discarded:
                assert client.post("/v1/dead-letters/discard", json={}).json()["count"] == len(FAILING_ENDPOINTS)
            for delivery in client.get(f"/v1/receipts/{receipt}").json()["deliveries"]:
                acked = client.post(
                    f"/v1/receipts/{receipt}/acks", json={"delivery_id": delivery["id"], "manual": True}
                )
                assert acked.is_success, acked.text
            assert client.get(f"/v1/receipts/{receipt}").json()["outcome"] == "delivered"
    report = await verify(installation)
    assert (report["matched"], report["unaccounted"]) == (2 * len(FAILING_ENDPOINTS) + 2, 0)


async def _has_dead_letters(installation: Installation, number: int) -> bool:
    return bool(await installation.value("select count(*) from deliveries where status = 'dead'") == number)
