"""The steps that operations share."""

from base64 import b64encode
from contextlib import contextmanager
from fnmatch import fnmatchcase

from tests.support.installation import UNLIMITED
from tests.system.chaos.model import LONG_WAIT, SHORT_WAIT, UNFINISHED, Customer, Endpoint, Event
from tests.system.chaos.operations import publishing
from tests.system.chaos.receiver import Hold
from tests.system.chaos.responses import (
    GONE,
    NOT_READY,
    OK,
    REDIRECTED,
    REJECTED,
    RESET,
    RETRY,
    RETRY_SOON,
    RETRY_TOO_LATE,
    SLOW_OK,
)
from tests.system.chaos.settling import is_postponed, is_scheduled, observe, settle
from tests.system.chaos.svix import native_id, svix_id
from tests.system.chaos.timeline import Timeline, now, wall_clock
from tests.system.chaos.transformations import CANCELS, THROWS, Script
from tests.system.chaos.violation import expect

TYPES = ("order.created", "order.paid", "invoice.sent")
SUBSCRIPTIONS = (["order.*"], ["order.*", "invoice.*"], ["*.paid", "invoice.sent"])
MIN_AMOUNTS = (0, 0, 30, 60)
ORDERINGS = (("none", "block"), ("key", "block"), ("key", "skip"), ("endpoint", "block"), ("endpoint", "skip"))
CHANNELS = ("v1", "v2")
SIGNATURES = ("relay", "standard", "svix", "stripe", "github", "ed25519")
SUBJECTS = tuple(f"subject-{name}" for name in ("ada", "bob", "cyd", "dee"))
WAITS = (*[None] * 20, -LONG_WAIT, SHORT_WAIT, LONG_WAIT)
STATUSES = (
    *[(OK,)] * 12,
    *[(SLOW_OK,)] * 3,
    (RETRY, OK),
    (RETRY,),
    (RESET, OK),
    (NOT_READY, SLOW_OK),
    (RETRY_SOON, OK),
    (RETRY_TOO_LATE, OK),
    (NOT_READY, NOT_READY, NOT_READY, OK),
    (REJECTED, OK),
    (REDIRECTED, OK),
    (OK, REJECTED, OK),
)


# Customers and endpoints


def create_customer(world, *, uses_ordering, **fields):
    customer = Customer(f"customer{next(world.numbers)}", uses_ordering)
    world.all_customers.append(customer)
    world.call(None, "PUT", f"tenants/{customer.uid}", fields)
    customer.ingest_key = create_ingest_key(world, customer)
    return customer


def create_ingest_key(world, customer):
    return world.call(customer, "POST", "keys", {"name": "app", "scopes": ["ingest"]})["secret"]


def choose_endpoint(world, needs=None):
    candidates = list(filter(needs, world.endpoints))
    endpoint = world.rng.choice(candidates) if candidates else create_random_endpoint(world, consumer="push")
    world.note(endpoint)
    return endpoint


def find_or_create_endpoint(world, options):
    def fits(endpoint):
        return all(getattr(endpoint, name) == value for name, value in options.items())

    return choose_endpoint(world, fits) if any(map(fits, world.endpoints)) else create_random_endpoint(world, **options)


def create_random_endpoint(world, customer=None, **given):
    deal = world.deal
    consumer = given.get("consumer") or deal("consumer", ("push", "push", "push", "pull", *world.queue_consumers))
    options = {
        "consumer": consumer,
        "types": deal("types", SUBSCRIPTIONS),
        "min_amount": deal("min_amount", MIN_AMOUNTS),
        "when_disabled": deal("when_disabled", ("hold", "skip")),
        "test_status": deal("test_status", (OK, GONE)),
    }
    customers = [each for each in world.customers if each.uses_ordering or "ordering" not in given]
    customer = customer or min(customers, key=lambda each: len(each.endpoints))
    if customer.uses_ordering:
        options["ordering"], options["on_dead_letter"] = deal("ordering", ORDERINGS)
        options["is_latest_only"] = options["ordering"] != "none" and deal("is_latest_only", (True, False, False))
        options["inherits_channel"] = deal("inherits_channel", (True, False, False))
    if consumer != "pull":
        options["has_script"] = deal(f"has_script {consumer}", (True, False))
        options["max_in_flight"] = deal("max_in_flight", (1, 2, 64))
    if consumer == "push":
        options["signature"] = deal("signature", SIGNATURES)
        options["method"] = deal("method", ("POST", "POST", "PUT"))
        options["ack"] = deal("ack", ("response", "response", "response", "explicit"))
        options["retry_on"] = deal("retry_on", ("transient", "transient", "transient", "any"))
        options["success_statuses"] = deal("success_statuses", ((), (), (REDIRECTED,)))
    return create_endpoint(world, customer, **options | given)


def create_endpoint(world, customer, *, inherits_channel=False, **options):
    """Create an endpoint. One with Svix's signatures is created through Svix's API, and then given its options.

    With `inherits_channel`, the request omits `channels`, and Relay must decide whether the default applies.
    """
    endpoint = new_endpoint(world, customer, **options)
    fields, secret = endpoint_fields(world, endpoint), {"secret": endpoint.secrets.current[0]}
    if not inherits_channel:
        fields["channels"] = channels_of(endpoint)
    elif endpoint.can_be_pinned or endpoint.signature == "svix":  # Svix's endpoint starts with every type.
        endpoint.channel = world.default_channel
        world.note(f"it inherits the channel {endpoint.channel}")
    if endpoint.signature == "svix":
        created = world.call_svix(customer, "POST", "endpoint", {"url": fields["url"]} | secret)
        endpoint.id = native_id("ep", created["id"])
        world.call_endpoint(endpoint, "PATCH", body=fields)
    else:
        fields |= {"transport": "pull"} if endpoint.consumer == "pull" else secret
        endpoint.id = world.call(customer, "POST", "endpoints", fields)["id"]
    return endpoint


def new_endpoint(world, customer, *, has_script=False, is_latest_only=False, is_handler=False, **options):
    """Add an endpoint to the model only."""
    endpoint = Endpoint(f"endpoint{next(world.numbers)}", customer, dispatchers=len(world.dispatchers), **options)
    endpoint.secrets = Timeline((new_secret(world, endpoint),))
    endpoint.script = Timeline(Script(next(world.numbers), is_strict=True) if has_script else None)
    endpoint.latest_only = Timeline(is_latest_only)
    endpoint.signs_as_vendor = Timeline(is_handler)
    world.note(f"{customer.uid} {endpoint!r} {endpoint.script.current} {is_latest_only=} {is_handler=}")
    world.all_endpoints[endpoint.name] = endpoint
    customer.all_endpoints.append(endpoint)
    return endpoint


def channels_of(endpoint):
    return [endpoint.channel] if endpoint.channel else []


def endpoint_fields(world, endpoint):
    fields = {
        name: getattr(endpoint, name) for name in ("name", "filter", "ordering", "on_dead_letter", "when_disabled")
    }
    fields |= {"event_types": endpoint.types, "retry": {"preset": None}}  # Use the installation's fast retries.
    fields |= {"delay_seconds": endpoint.delay_seconds, "latest_only": endpoint.is_latest_only}
    if endpoint.consumer == "pull":
        return fields
    fields |= UNLIMITED | {"max_in_flight": endpoint.max_in_flight, "signature": endpoint.signature}
    fields |= {"timeout_seconds": None, "adaptive_concurrency": len(world.all_endpoints) % 2 == 0}
    if endpoint.has_script:
        fields["transformation"] = endpoint.script.current.fields
    if endpoint.source:
        fields |= {"source": endpoint.source.name, "sign_as_vendor": endpoint.signs_as_vendor.current}
    if endpoint.consumer == "push":
        fields |= {name: getattr(endpoint, name) for name in ("method", "ack", "retry_on", "success_statuses")}
        return fields | {"url": url_of(world, endpoint)}
    if endpoint.consumer == "sqs":
        aws = {"access_key_id": "dummy", "secret_access_key": "dummy", "endpoint_url": world.receiver.url}
        return fields | {"url": f"sqs://eu-west-1/123456789012/{endpoint.name}.fifo", "aws": aws}
    world.queues[endpoint] = world.queue_factories[endpoint.consumer]()
    return fields | world.queues[endpoint].fields


def url_of(world, endpoint):
    server = world.own_server if endpoint.is_on_own_server else world.receiver
    return f"{server.url}/{endpoint.name}"


def new_secret(world, endpoint):
    return ("whsk_" if endpoint.signature == "ed25519" else "whsec_") + b64encode(world.rng.randbytes(32)).decode()


def svix_path(endpoint):
    return f"endpoint/{svix_id(endpoint.id)}"


def pause(world, endpoint):
    if endpoint.state.current == "active":
        with endpoint.changing_state("paused"):
            world.call_endpoint(endpoint, "POST", "/pause")


def resume(world, endpoint):
    if endpoint.is_skipping:
        settle(world, endpoint)  # Its backlog must become dead letters.
    if endpoint.state.current != "active":
        for latest in map(endpoint.latest, endpoint.deliveries):
            if latest.outcome is None:
                latest.resumed_at = min(latest.resumed_at, now())
        with endpoint.changing_state("active"):
            world.call_endpoint(endpoint, "POST", "/resume")


def remove(world, endpoint):
    with endpoint.changing_state("removed"):
        world.call_endpoint(endpoint, "DELETE")


def drain(world, endpoint):
    """Finish an active endpoint's deliveries. Resend postponed ones, discard blocking ones, and end planned waits."""
    while True:
        shown = settle(world, endpoint)
        waiting = {event: row for event, row in shown.items() if row["status"] in UNFINISHED}
        if not waiting:
            return
        awaited = {(row["waiting_for_event"] or {}).get("event_id") for row in waiting.values()}
        for event, row in shown.items():
            if event in waiting and is_postponed(endpoint, event, row):
                resend(world, endpoint, event, row)
            elif event.id in awaited and row["status"] == "dead":
                discard(world, endpoint, [event], receipt_id=event.receipt)
        for event, row in waiting.items():
            if is_scheduled(endpoint, event, row):
                send_now(world, endpoint, event, row)


# Events


def new_event(world, event_type, **fields):
    number = next(world.numbers)
    return Event(**{"id": f"event{number}", "type": event_type, "private": f"private-{number}."} | fields)


def event_for(world, endpoint, **fields):
    """Return an event that the endpoint subscribes to."""
    types = [each for each in TYPES if any(fnmatchcase(each, pattern) for pattern in endpoint.types)]
    return new_event(world, world.rng.choice(types or endpoint.types), **{"channel": endpoint.channel} | fields)


def random_event(world, endpoint=None, **given):
    fields = {
        "key": world.rng.choice(("a", "b", "c", None)),
        "subject": world.rng.choice(SUBJECTS) if world.deal("has_subject", (True, False, False)) else None,
        "statuses": world.deal("statuses", STATUSES),
        "script": world.deal("script", (*[None] * 10, THROWS, THROWS, CANCELS)),
        "wait_seconds": world.deal("wait_seconds", WAITS),
    } | given
    if endpoint:
        return event_for(world, endpoint, **fields)
    fields["channel"] = world.deal("channel", (None, *CHANNELS))
    return new_event(world, world.rng.choice(TYPES), amount=world.rng.choice(range(0, 100, 10)), **fields)


def burst(world, endpoint, **given):
    """Return several updates of one key and type, among events that share only one of the two."""
    event_type, key = event_for(world, endpoint).type, f"burst{next(world.numbers)}"
    series = [{"key": key}] * 3 + [{"key": None}] * 2 + [{"key": f"{key}b"}]
    events = [new_event(world, event_type, channel=endpoint.channel, **fields | given) for fields in series]
    events.append(event_for(world, endpoint, key=key, **given))
    return world.rng.sample(events, len(events))


def accept(world, customer, event):
    """Add an event to the model. Do this before posting it, because it can arrive before the response."""
    customer.accept(event)
    world.note(f"{customer.uid} {event}")


def post(world, customer, events, **options):
    for event in events:
        accept(world, customer, event)
    publishing.send(world, [(customer, event) for event in events], **options)
    return events


@contextmanager
def holding(world, endpoint, held, *followers):
    """Post events, and withhold the response to the first until the block ends."""
    world.receiver.hold = Hold(endpoint, held)
    # A follower could replace the event before it is sent.
    for events in [[held], followers] if endpoint.is_latest_only and followers else [[held, *followers]]:
        post(world, endpoint.customer, events)
        settle(world, endpoint)
    yield
    world.receiver.hold.release()
    world.receiver.hold = Hold()


def erase(world, customer, event):
    with customer.erasing([event]):
        world.call(customer, "DELETE", f"receipts/{event.receipt}/payload")


# Changes to a waiting delivery. Each returns whether the delivery was still waiting.


def send_now(world, endpoint, event, row):
    called_at = wall_clock()
    with endpoint.latest(event).sent_now.changing(None):
        was_waiting = _change_waiting(world, endpoint, row, "send-now")
    if was_waiting:
        endpoint.requested_probes += 1
        endpoint.scheduled_for[event] = min(endpoint.scheduled_for[event], called_at)
    return was_waiting


def cancel(world, endpoint, event, row):
    called_at = now()
    if was_waiting := _change_waiting(world, endpoint, row, "cancel"):
        endpoint.latest(event).excuses["canceled_by_user"] = called_at
        observe(world, endpoint, world.deliveries(endpoint))
    return was_waiting


def _change_waiting(world, endpoint, row, action):
    response = world.request(endpoint.customer, "POST", f"deliveries/{row['id']}/{action}")
    expect("valid_requests_succeed", response.status_code in (202, 409), True, f"{action} ({response.text})")
    return response.is_success


# Re-drives and discards. The endpoint must be settled.


def resend(world, endpoint, event, row, **options):
    endpoint.requested_probes += 1
    generation = endpoint.queue(event, now())
    world.call(endpoint.customer, "POST", f"deliveries/{row['id']}/redrive", **options)
    generation.confirmed_at = now()


def discard(world, endpoint, events, **filters):
    for event in events:
        endpoint.latest(event).discarded_at = now()
    world.call(endpoint.customer, "POST", "dead-letters/discard", {"consumer": endpoint.name, **filters})
