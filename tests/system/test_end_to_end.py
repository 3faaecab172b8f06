"""An end-to-end scenario with real processes and the CLI.

An `invoice.paid` event goes to three endpoints, one of which is down. That delivery becomes a dead letter with its
stage and reason. Re-driving it closes the receipt, without changing the envelope or sending to the other two endpoints
again.
"""

import hashlib
import json
import threading
from collections.abc import Iterator
from typing import Any

import pytest

from tests.support.installation import Installation, Service, add_endpoint, api, eventually, metrics, post
from tests.support.servers.receiver import Receiver
from tests.support.servers.scripted_server import Peer, ReceivedRequest, ScriptedServer
from tests.system.conftest import SharedRelay

EVENT = b'{"type": "invoice.paid", "invoice": "in_5521", "amount": 48000.00, "currency": "EUR"}'
EVENT_ID = "evt_7Q2M9KXD"
OTHERS = ("ledger-writer", "analytics-sink")
DOWN = "email-receipts"
ATTEMPTS = 6
RETRY = {"max_attempts": ATTEMPTS}
DEADLINE = 60.0


class Mailer:
    """A receiver script that returns 503 until `up` is set."""

    def __init__(self) -> None:
        self.up = threading.Event()

    def __call__(self, peer: Peer) -> None:
        while peer.read_request() is not None:
            peer.respond(200 if self.up.is_set() else 503)


def relay(installation: Installation, *args: str) -> Any:
    """Run a command that must succeed, and return its JSON."""
    result = installation.run(*args)
    assert result.returncode == 0, result.stderr
    return json.loads(result.stdout)


async def envelope(running: SharedRelay) -> tuple[object, ...]:
    """Return the event's journal row."""
    (row,) = await running.fetch("select * from journal")
    return tuple(row)


async def settled(running: SharedRelay, *, delivered: int, dead: int) -> None:
    """Wait until exactly this many deliveries are delivered and dead."""
    counts = "select count(*) filter (where status = 'delivered') = $1 and count(*) filter (where status = 'dead') = $2"
    await eventually(lambda: running.value(f"{counts} from deliveries", delivered, dead), DEADLINE, "deliveries settle")


def read_receipt(gateway: Service, receipt_id: str) -> Any:
    with api(gateway) as client:
        return client.get(f"/v1/receipts/{receipt_id}").raise_for_status().json()


def deliveries_by_endpoint(receipt: Any) -> dict[str, Any]:
    return {each["consumer"]: each for each in receipt["deliveries"]}


def timeline_after_routing(receipt: Any) -> list[tuple[str, str, str | None]]:
    """Return the timeline entries that follow routing."""
    steps = [(each["boundary"], each["what"], each["consumer"]) for each in receipt["timeline"]]
    return steps[steps.index(("B3", "routed", None)) + 1 :]


@pytest.fixture
def mailer() -> Iterator[tuple[Mailer, ScriptedServer]]:
    """The failing endpoint's script and server."""
    service = Mailer()
    with ScriptedServer(service) as server:
        yield service, server


async def test_redrive_to_the_failed_endpoint_closes_the_receipt(
    running: SharedRelay, receiver: Receiver, mailer: tuple[Mailer, ScriptedServer]
) -> None:
    installation, gateway = running.installation, running.gateway
    service, server = mailer
    for name in OTHERS:
        add_endpoint(gateway, receiver.url(f"/ok/{name}"), name=name, event_types=["invoice.*"])
    add_endpoint(gateway, server.url(), name=DOWN, event_types=["invoice.paid"], retry=RETRY)
    accepted = post(gateway, EVENT, idempotency_key=EVENT_ID).json()
    receipt_id = accepted["receipt_id"]
    journaled = await envelope(running)

    await settled(running, delivered=len(OTHERS), dead=1)
    watched = installation.run("events", "show", receipt_id, "--watch", "--json")
    assert watched.returncode == 1, "--watch must exit with 1 on a dead letter"
    receipt = json.loads(watched.stdout)
    delivery = deliveries_by_endpoint(receipt)[DOWN]
    assert (receipt["state"], receipt["event_id"], receipt["outcome"]) == ("open", EVENT_ID, None)
    assert (delivery["status"], delivery["reason"], delivery["boundary"]) == ("dead", "exhausted", "B3")
    assert delivery["attempts"] == ATTEMPTS
    assert "503" in delivery["last_error"]
    assert {
        (deliveries_by_endpoint(receipt)[name]["status"], deliveries_by_endpoint(receipt)[name]["attempts"])
        for name in OTHERS
    } == {("delivered", 1)}
    (dead_letter,) = relay(installation, "dlq", "list", "--consumer", DOWN)
    assert (dead_letter["consumer"], dead_letter["boundary"], dead_letter["attempts"]) == (DOWN, "B3", ATTEMPTS)
    assert dead_letter["receipt_id"] == receipt_id
    assert dead_letter["last_error"] == delivery["last_error"]

    service.up.set()
    again = relay(installation, "redrive", receipt_id, "--consumer", DOWN)
    assert [(each["consumer"], each["id"], each["generation"]) for each in again["redriven"]] == [
        (DOWN, delivery["id"], 1)
    ]
    receipt = relay(installation, "events", "show", receipt_id, "--watch")
    assert (receipt["state"], receipt["outcome"]) == ("closed", "delivered_after_redrive")
    assert [each["status"] for each in receipt["deliveries"]] == ["delivered"] * 3

    assert await envelope(running) == journaled
    assert relay(installation, "dlq", "list", "--consumer", DOWN) == []
    assert {len(receiver.received(f"/ok/{name}")) for name in OTHERS} == {1}
    assert [request.body for request in server.requests] == [EVENT] * (ATTEMPTS + 1)
    assert {header_values(server, "Relay-Delivery-Id"), header_values(server, "Relay-Receipt-Id")} == {
        (delivery["id"],) * (ATTEMPTS + 1),
        (receipt_id,) * (ATTEMPTS + 1),
    }
    assert header_values(server, "Relay-Generation") == ("0",) * ATTEMPTS + ("1",)
    assert receipt["payload_sha256"] == hashlib.sha256(EVENT).hexdigest()


async def test_receipt_timeline_records_every_step(
    running: SharedRelay, receiver: Receiver, mailer: tuple[Mailer, ScriptedServer]
) -> None:
    installation, gateway = running.installation, running.gateway
    dispatcher = installation.services[1]
    closed, redriven = 'receipts_closed_total{outcome="delivered_after_redrive"}', "receipts_redriven_total"
    closed_before, redriven_before = metrics(dispatcher)[closed], metrics(gateway)[redriven]
    service, server = mailer
    add_endpoint(gateway, receiver.url(), name=OTHERS[0])
    add_endpoint(gateway, server.url(), name=DOWN, retry=RETRY)
    receipt_id = post(gateway, EVENT).json()["receipt_id"]
    await settled(running, delivered=1, dead=1)
    service.up.set()
    with api(gateway) as client:
        client.post(f"/v1/receipts/{receipt_id}/redrive", json={}).raise_for_status()
    await settled(running, delivered=2, dead=0)
    receipt = read_receipt(gateway, receipt_id)
    assert set(timeline_after_routing(receipt)[:2]) == {("B4", "acked", OTHERS[0]), ("B3", "dead_lettered", DOWN)}
    assert timeline_after_routing(receipt)[2:] == [
        ("B4", "redriven", DOWN),
        ("B4", "acked", DOWN),
        ("B4", "closed", None),
    ]
    times = [each["at_ms"] for each in receipt["timeline"]]
    assert times == sorted(times)
    with api(gateway) as client:
        attempts = client.get(f"/v1/deliveries/{deliveries_by_endpoint(receipt)[DOWN]['id']}").json()["attempts"]
    sent = [each for each in attempts if each["outcome_class"] != "deferred"]
    assert [(each["attempt"], each["generation"]) for each in sent] == [
        *((number, 0) for number in range(1, ATTEMPTS + 1)),
        (ATTEMPTS + 1, 1),
    ]
    phases = ("wait_ms", "connect_ms", "send_ms", "first_byte_ms", "total_ms")
    assert all(each[phase] >= 0 for each in sent for phase in phases)

    async def counted() -> bool:
        return metrics(dispatcher)[closed] == closed_before + 1

    await eventually(counted, DEADLINE, "the closed receipt is counted once")
    assert metrics(gateway)[redriven] == redriven_before + 1


async def test_explicit_ack_closes_the_receipt(running: SharedRelay) -> None:
    gateway = running.gateway
    counters = ('receipts_closed_total{outcome="delivered"}', "relay_delivery_seconds_count")
    before = metrics(gateway)
    with Receiver(relay_url=gateway.url) as receiver:
        add_endpoint(gateway, receiver.url("/ack-later?ms=300"), name="slow-worker", ack="explicit")
        post(gateway, EVENT)
        await running.wait_until_delivered(1, DEADLINE)
    attempts = await eventually(lambda: running.fetch("select status_code from all_attempts"), DEADLINE, "an attempt")
    assert [attempt["status_code"] for attempt in attempts] == [202]
    assert len(receiver.received()) == 1

    async def counted() -> bool:
        after = metrics(gateway)
        return [after[name] - before[name] for name in counters] == [1, 1]

    await eventually(counted, DEADLINE, "the gateway counts the receipt that it closed")


@pytest.mark.slow
async def test_missing_ack_redelivers_only_to_that_endpoint(gateways_only: SharedRelay, receiver: Receiver) -> None:
    gateway = gateways_only.gateway
    dispatcher = gateways_only.installation.dispatcher(receipt_deadline_secs="1")
    add_endpoint(gateway, receiver.url("/ok/proved"), name="proved")
    add_endpoint(gateway, receiver.url("/ok/silent"), name="silent", ack="explicit")
    receipt_id = post(gateway, EVENT).json()["receipt_id"]
    await receiver.wait_for_async(1, DEADLINE, "/ok/silent")

    async def awaited() -> bool:
        return bool(deliveries_by_endpoint(read_receipt(gateway, receipt_id))["silent"]["waiting_for"] == "ack")

    await eventually(awaited, DEADLINE, "the receipt shows that it is waiting for an ack")
    await receiver.wait_for_async(2, DEADLINE, "/ok/silent")
    with api(gateway) as client:
        response = client.post(f"/v1/receipts/{receipt_id}/acks", json={"consumer": "silent"})
    assert (response.status_code, response.json()["outcome"]) == (200, "delivered_after_redrive")
    assert len(receiver.received("/ok/proved")) == 1

    async def counted() -> bool:
        return metrics(dispatcher)["receipts_redriven_total"] >= 1

    await eventually(counted, DEADLINE, "the reconciler's re-drive is counted")


def header_values(server: ScriptedServer, name: str) -> tuple[str, ...]:
    """Return a header's value from each request."""
    return tuple(value for request in server.requests for value in ReceivedRequest.values(request, name))
