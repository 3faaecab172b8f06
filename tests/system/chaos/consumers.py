"""The consumers that the test runs between operations: pull loops, explicit acks, and the readers of real brokers."""

import base64
from functools import partial

from tests.system.chaos.receiver import record_arrival, record_response
from tests.system.chaos.responses import OK, RETRY, SUCCESS
from tests.system.chaos.timeline import NEVER, now
from tests.system.chaos.violation import expect

LONG_LEASE_SECONDS = 900

_HEADERS_OF_FIELDS = {
    "event_id": "relay-event-id",
    "type": "relay-event-type",
    "receipt_id": "relay-receipt-id",
    "delivery_id": "relay-delivery-id",
    "ordering_key": "relay-ordering-key",
    "attempt": "relay-attempt",
    "content_type": "content-type",
}


def run(world, endpoint):
    """Give the endpoint's consumer one turn, and return the IDs of the events that it handled."""
    if endpoint.consumer == "pull":
        return _pull(world, endpoint)
    return _acknowledge(world, endpoint) if endpoint.ack == "explicit" else []


def receive(world, endpoint, **options):
    options = {"max": 100, "visibility_seconds": LONG_LEASE_SECONDS} | options
    return world.call_endpoint(endpoint, "POST", "/receive", options)["data"]


def record_pulled(endpoint, item):
    headers = {name: str(item[field]) for field, name in _HEADERS_OF_FIELDS.items() if item[field] is not None}
    return _record(endpoint, headers | (item.get("headers") or {}), base64.b64decode(item["payload_base64"]))


def read_broker(world, endpoint):
    if endpoint.is_seen_late:
        for headers, body in world.queues[endpoint].validate_new():
            record_response(_record(endpoint, headers, body))


def _record(endpoint, headers, body):
    """Record a message that names no generation. It is of the latest, because a re-drive waits for the earlier ones."""
    counts = [len(each) for event, each in endpoint.deliveries.items() if event.id == headers["relay-event-id"]]
    return record_arrival(endpoint, headers, body, max(counts, default=1) - 1)


def _pull(world, endpoint):
    taken = []
    for item in receive(world, endpoint):
        arrival = record_pulled(endpoint, item)
        if not world.receiver.hold.takes(endpoint, arrival, partial(_end_leases, world, endpoint, [(item, arrival)])):
            taken.append((item, arrival))
    _end_leases(world, endpoint, taken)
    return [arrival.event_id for _, arrival in taken]


def _end_leases(world, endpoint, taken):
    erased = {event.id for event in endpoint.deliveries if event.is_erased}
    for _, arrival in taken:
        record_response(arrival)
    for action, status in (("ack", OK), ("nack", RETRY)):
        if items := [item for item, arrival in taken if arrival.status == status]:
            result = world.call_endpoint(endpoint, "POST", f"/{action}", {"leases": [each["lease"] for each in items]})
            stale = sum(each["event_id"] in erased for each in items)
            expect("leases_hold", (result["applied"], result["stale"]), (len(items) - stale, stale), f"an {action}")


def _acknowledge(world, endpoint):
    acknowledged = []
    for event in endpoint.deliveries:
        latest = endpoint.latest(event)
        has_accepted = latest.last_class == SUCCESS and latest.arrivals[-1].responded_at != NEVER
        if has_accepted and latest.acked_at == NEVER and latest.outcome is None and "erased" not in latest.excuses:
            acknowledge(world, endpoint, event)
            acknowledged.append(event.id)
    return acknowledged


def acknowledge(world, endpoint, event, consume_key=None):
    """Send an explicit ack, as an admin unless the endpoint's own key is given."""
    latest = endpoint.latest(event)
    latest.acked_at = now()
    body = {"delivery_id": latest.arrivals[-1].headers["relay-delivery-id"]}
    if consume_key is None:
        world.call(endpoint.customer, "POST", f"receipts/{event.receipt}/acks", body)
    else:
        headers = {"authorization": f"Bearer {consume_key}"}
        world.call(None, "POST", f"receipts/{event.receipt}/acks", body, headers=headers)
