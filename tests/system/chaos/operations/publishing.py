"""The ways to publish events that the model has accepted: in a batch, or one at a time."""

import json
import time
from datetime import datetime

from tests.system.chaos.violation import expect

PAUSES_SECONDS = (0, 0.04)
"""Only an idle dispatcher offers to lease an event as it is appended."""


def send(world, items, *, is_repeatable=False):
    """Publish pairs of a customer and an event, in the way that the seed chose for this operation."""
    if world.uses_batches:
        send_batch(world, items)
        return
    for customer, event in items:
        if is_repeatable or world.deal("has_idempotency_key", (True, False, False)):
            send_with_key(world, customer, event)
        else:
            _send_plain(world, customer, event)
        if world.offers_leases and not is_repeatable:
            time.sleep(world.deal("pause", PAUSES_SECONDS))


def send_batch(world, items):
    entries = []
    for customer, event in items:
        fields = {"tenant": customer.uid, "event_id": event.id, "type": event.type}
        fields |= {"ordering_key": event.key, "subject": event.subject, "deliver_at": deliver_at(event)}
        if event.channel:
            fields["channels"] = [event.channel]
        if event.schema_pin:
            fields["schema"] = event.schema_pin
        head = json.dumps(fields)
        entries.append(b'%b, "payload": %b}' % (head[:-1].encode(), event.body))
    results = world.call(None, "POST", "events/batch?atomic=false", b"[%b]" % b",".join(entries))["data"]
    for (_, event), result in zip(items, results, strict=True):
        expect("valid_requests_succeed", result.get("error"), None, event.id)
        remember_receipt(event, result)


def send_with_key(world, customer, event):
    remember_receipt(event, world.call(customer, "POST", "events", event.body, headers=headers_of(event)))


def _send_plain(world, customer, event):
    """Post with the customer's own API key. The type is in the body, and Relay chooses the event's ID."""
    event.body = b'{"type": "%b",%b' % (event.type.encode(), event.body[1:])
    headers = {"authorization": f"Bearer {customer.ingest_key}"} | _optional_headers(event)
    accepted = world.call(None, "POST", "events", event.body, headers=headers)
    world.note(f"{event.id} is {accepted['event_id']}")
    event.id = accepted["event_id"]
    remember_receipt(event, accepted)


def remember_receipt(event, accepted):
    if event.receipt:
        expect("idempotency_holds", accepted["receipt_id"], event.receipt, f"repeating {event.id}")
    event.receipt, event.received_at = accepted["receipt_id"], datetime.fromisoformat(accepted["received_at"])


def deliver_at(event):
    return event.deliver_at and event.deliver_at.isoformat()


def headers_of(event):
    return {"idempotency-key": event.id, "relay-event-type": event.type} | _optional_headers(event)


def _optional_headers(event):
    headers = {"relay-subject": event.subject, "relay-ordering-key": event.key, "relay-deliver-at": deliver_at(event)}
    headers |= {"relay-channels": event.channel, "relay-schema": event.schema_pin}
    return {name: value for name, value in headers.items() if value}
