"""The documented log events and fields, and the fields of the events that Relay really wrote during the run."""

from collections.abc import Iterator

from tests.released.interface import program
from tests.released.interface.checkout import reference_rows
from tests.released.interface.facts import Fact
from tests.released.interface.instance import Relay

_LEVELS = {"debug", "info", "warning", "error", "critical"}

# Every run writes these events. Whether it writes others depends on timing.
_EXPECTED_EVENTS = {
    "append_committed",
    "dead_lettered",
    "deliveries_claimed",
    "delivery_acked",
    "delivery_dead",
    "delivery_received",
    "delivery_retries",
    "durability_known",
    "endpoint_disabled",
    "events_accepted",
    "idempotent_replay",
    "loop_started",
    "loop_succeeded",
    "process_started",
    "receipts_closed",
    "receipts_redriven",
    "request_refused",
    "request_served",
    "retries_scheduled",
}


def collect(relay: Relay) -> Iterator[Fact]:
    yield from _documented()
    yield from _written(relay)


def _documented() -> Iterator[Fact]:
    # An event's row has a level and a description. A field's row has only a description.
    for name, *cells in reference_rows("append_committed"):
        if len(cells) > 1:
            yield f"event {name} level", cells[0] if cells[0] in _LEVELS else "varies"
    for name, *cells in reference_rows("persist_ms"):
        if len(cells) == 1:
            yield f"field {name}", True


def _written(relay: Relay) -> Iterator[Fact]:
    relay.add_endpoint("unavailable", "/status/503", event_types=["logged"])
    relay.add_endpoint("gone", "/status/410", event_types=["logged"])
    relay.add_endpoint("explicit", "/explicit", event_types=["logged"], ack="explicit")
    for delivery in relay.call("POST", "/v1/events", json={"type": "logged"})["deliveries"]:
        path = f"/v1/deliveries/{delivery['id']}"
        program.wait_for(f"an attempt of {path}", lambda path=path: relay.call("GET", path)["attempts"])
    # Stopping Relay flushes its log.
    yield "relay up: exit code after SIGTERM", relay.service.stop()
    for line in program.json_lines(relay.service.stderr):
        if line["event"] in _EXPECTED_EVENTS:
            yield from ((f"event {line['event']} field {field}", True) for field in line)
