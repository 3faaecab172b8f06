"""At the `debug` level, real processes log one JSON object per line, with only documented events and fields."""

import json
import signal

import pytest

from scripts.docs.log_catalog import FIELDS, events
from tests.support.installation import Installation, Service, add_endpoint, eventually, free_port, kill, post
from tests.support.servers.receiver import Receiver
from tests.system.conftest import SharedRelay

DEADLINE = 60.0
TIMING_FIELDS = {"claim_ms", "gate_ms", "send_ms", "persist_ms", "total_ms"}
ID_FIELDS = {"delivery_id", "receipt_id", "event_id", "event_type", "tenant", "consumer", "attempt", "generation"}


def logged(*services: Service) -> list[dict]:
    """Return the complete lines of the services' logs."""
    return [json.loads(line) for each in services for line in each.log.read_text().split("\n")[:-1]]


def assert_documented(lines: list[dict]) -> None:
    assert {line["event"] for line in lines} - set(events()) == set()
    assert {name for line in lines for name in line} - set(FIELDS) == set()


async def test_log_lines_use_only_documented_events_and_fields(running: SharedRelay, receiver: Receiver) -> None:
    """The shared logs also contain lines from earlier tests."""
    gateway, dispatcher, *_commands_of_earlier_tests = running.installation.services
    add_endpoint(gateway, receiver.url("/ok"), name="ledger")
    add_endpoint(gateway, f"http://127.0.0.1:{free_port()}/gone", name="gone", retry={"max_attempts": 2})
    add_endpoint(gateway, receiver.url("/status/404"), name="refusing")
    post(gateway, b"no type")
    receipt_id = post(gateway, b"{}", relay_event_type="invoice.paid").json()["receipt_id"]

    async def outcomes() -> list[dict]:
        own = [line for line in logged(dispatcher) if line.get("receipt_id") == receipt_id]
        found = [line for line in own if line["event"].startswith("delivery_")]
        return found if len(found) >= 4 else []

    ended = await eventually(outcomes, DEADLINE, "all four attempts are logged")
    lines = logged(gateway, dispatcher)
    assert_documented(lines)
    assert {"request_served", "deliveries_claimed"} <= {line["event"] for line in lines}
    assert {line["event"] for line in ended} == {"delivery_acked", "delivery_retries", "delivery_dead"}
    assert [line for line in ended if not line.keys() >= ID_FIELDS | TIMING_FIELDS] == []
    assert {line["error_class"] or line["status_code"] for line in ended} == {200, 404, "connect_refused"}


@pytest.mark.slow
async def test_worker_crash_and_shutdown_logs_are_documented(installation: Installation) -> None:
    installation.environment["RELAY_LOG_LEVEL"] = "debug"
    gateway, dispatcher = installation.gateway(), installation.dispatcher()

    async def have_started(workers: int) -> bool:
        return dispatcher.log.read_text().count('"event":"process_started"') == workers

    # A worker can report that it is ready before it logs its start.
    await eventually(lambda: have_started(1), DEADLINE, "the first worker starts")
    kill(dispatcher.worker(), signal.SIGKILL)
    await eventually(lambda: have_started(2), DEADLINE, "the next worker starts")
    assert gateway.started
    assert gateway.stop() == dispatcher.stop() == 0

    lines = logged(gateway, dispatcher)
    assert_documented(lines)
    assert "notice" in {line["event"] for line in lines}
