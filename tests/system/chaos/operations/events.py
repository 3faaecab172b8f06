"""Operations that publish events, through every way in."""

import json

from tests.support.vendor_requests import signed_request, source_fields
from tests.system.chaos import consumers
from tests.system.chaos.model import LONG_WAIT, TEST_TYPE, Event
from tests.system.chaos.operations import publishing, steps
from tests.system.chaos.operations.registry import endpoint_operation, operation
from tests.system.chaos.responses import NOT_READY, OK, REDIRECTED, REJECTED, RETRY
from tests.system.chaos.svix import native_id, svix_id
from tests.system.chaos.timeline import now
from tests.system.chaos.violation import expect


@operation(times=4)
def publish(world):
    publishing.send(world, accept_random_events(world))


def accept_random_events(world):
    """Accept events of several customers in the model, and return them."""
    items = [
        (each, steps.random_event(world)) for each in world.rng.choices(world.customers, k=world.rng.randint(2, 8))
    ]
    for customer, event in items:
        steps.accept(world, customer, event)
    return items


@operation(times=2)
def repeat_idempotency_key(world):
    """A key creates one event for each customer, even after an erasure, and cannot be reused for other bytes."""
    endpoint = steps.choose_endpoint(world, lambda each: not each.customer.uses_ordering)
    customer = endpoint.customer
    other = world.rng.choice([each for each in world.customers if each is not customer])
    (event,) = steps.post(world, customer, [steps.random_event(world, endpoint)], is_repeatable=True)
    if world.deal("erases_before_repeat", (True, False)):
        steps.erase(world, customer, event)
    publishing.send_with_key(world, customer, event)
    publishing.send_batch(world, [(customer, event)] * 2)
    conflict = world.request(customer, "POST", "events", event.body + b" ", headers=publishing.headers_of(event))
    expect("idempotency_holds", conflict.status_code, 409, f"reusing the key of {event.id}")
    steps.post(world, other, [steps.random_event(world, id=event.id)], is_repeatable=True)


@endpoint_operation(times=3)
def send_test_event(world, endpoint, _):
    at, customer = now(), endpoint.customer
    accepted = world.call_endpoint(endpoint, "POST", "/test", {})
    body = world.request(customer, "GET", f"receipts/{accepted['receipt_id']}/payload").content
    event = Event(accepted["event_id"], TEST_TYPE, private="", body=body)
    publishing.remember_receipt(event, accepted)
    customer.events.append(event)
    endpoint.queue(event, at)
    endpoint.requested_probes += 1


@operation(times=3)
def run_consumers(world):
    for endpoint in world.endpoints:
        consumers.run(world, endpoint)


@operation(times=1)
def receive_from_vendor(world):
    """Send events to a new source. Forge each one first, and redeliver it with other bytes. Then erase one.

    The first event meets more failures than an application's event survives.
    """
    customer = world.rng.choice(world.customers)
    fields = {"name": f"shop{next(world.numbers)}", "type_prefix": "order", **source_fields("shopify")}
    url = world.call(customer, "POST", "sources", fields)["ingest_url"]
    endpoint = steps.create_endpoint(world, customer, consumer="push", types=["order.*"])
    deploy = (REJECTED, REDIRECTED, NOT_READY, OK)
    recovering = [each for each in steps.STATUSES if each[-1] != RETRY]  # Vendor retries outlast the test.
    for topic, statuses in (("created", deploy), ("paid", None), ("paid", None)):
        event = steps.new_event(world, f"order.{topic}", statuses=statuses or world.rng.choice(recovering))
        event.is_from_vendor = True
        event.forwarded = {"x-shopify-shop-domain": event.private}
        steps.accept(world, customer, event)
        headers = {"x-shopify-topic": topic, **event.forwarded}
        for body, secret, status in ((b"[]", "forged", 401), (event.body, None, 200), (b"{}", None, 200)):
            signed = signed_request("shopify", url, body, secret=secret, event_id=event.id, headers=headers)
            response = world.send("POST", url, headers=signed.headers, content=body)
            expect("vendors_are_verified", response.status_code, status, f"the body {body}")
        _find_receipt(world, customer, event)
    steps.erase(world, customer, event)
    steps.drain(world, endpoint)
    steps.remove(world, endpoint)


@operation(times=1)
def retry_rejection(world):
    """A vendor repeats a request while its source has the wrong secret. Relay keeps it once, and a retry accepts it."""
    customer, fields = world.rng.choice(world.customers), source_fields("shopify")
    mistaken = fields | {"name": f"shop{next(world.numbers)}", "type_prefix": "order", "secret": "the-wrong-secret"}
    source = world.call(customer, "POST", "sources", mistaken)
    url, path = source["ingest_url"], f"sources/{source['id']}"
    event = steps.new_event(world, "order.paid", is_from_vendor=True)
    signed = signed_request("shopify", url, event.body, event_id=event.id, headers={"x-shopify-topic": "paid"})
    for _ in range(3):
        response = world.send("POST", url, headers=signed.headers, content=event.body)
        expect("vendors_are_verified", response.status_code, 401, "a request with another secret")
    # A response does not wait for a slow write.
    world.wait_for_no("unkept requests", lambda: [] if any(world.rows(customer, f"{path}/rejections")) else [event])
    expect("rejections_are_kept_once", world.call(customer, "GET", f"{path}/rejections")["total"], 1, "listing them")
    world.call(customer, "PATCH", path, {"secret": fields["secret"]})
    steps.accept(world, customer, event)
    retried = world.call(customer, "POST", f"{path}/rejections/retry")
    expect("rejections_are_kept_once", (retried["accepted"], retried["duplicates"]), (1, 0), "retrying them")
    _find_receipt(world, customer, event)


def _find_receipt(world, customer, event):
    receipts = list(world.rows(customer, "receipts", event_id=event.id))
    expect("idempotency_holds", len(receipts), 1, f"counting the receipts of {event.id}")
    publishing.remember_receipt(event, receipts[0])


@operation(times=1)
def use_svix_channels(world):
    """Send Svix messages to an endpoint that wants one channel, and expunge the last."""
    customer = world.rng.choice(world.customers)
    options = {"consumer": "push", "types": ["order.*"], "signature": "svix", "channel": "eu", "ordering": "key"}
    endpoint = steps.create_endpoint(world, customer, **options)
    for channel, statuses in (("eu", (RETRY, OK)), ("us", (OK,)), (None, (OK,)), ("eu", (OK,)), ("eu", (OK,))):
        event = steps.random_event(world, endpoint, channel=channel, key="a", statuses=statuses)
        _post_message(world, customer, event)
    steps.drain(world, endpoint)
    with customer.erasing([event]):
        world.call_svix(customer, "DELETE", f"msg/{svix_id(event.receipt)}/content")
    steps.remove(world, endpoint)


@operation(times=2)
def post_svix_message(world):
    event = steps.random_event(world, wait_seconds=world.deal("svix_wait", (None, LONG_WAIT)))
    _post_message(world, world.rng.choice(world.customers), event)


def _post_message(world, customer, event):
    """Post a message twice with the same idempotency key."""
    steps.accept(world, customer, event)
    fields = {"eventType": event.type, "eventId": event.id, "channels": event.channel and [event.channel]}
    head = json.dumps(fields | {"deliverAt": publishing.deliver_at(event)})
    in_body = ("relay-deliver-at", "relay-channels")
    headers = {name: value for name, value in publishing.headers_of(event).items() if name not in in_body}
    for _ in range(2):
        body = b'%b, "payload": %b}' % (head[:-1].encode(), event.body)
        message = world.call_svix(customer, "POST", "msg", body, headers=headers)
        publishing.remember_receipt(
            event, {"receipt_id": native_id("rcp", message["id"]), "received_at": message["timestamp"]}
        )
