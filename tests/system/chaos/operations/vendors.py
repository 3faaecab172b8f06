"""Operations on vendors' sources and their handlers. Every request of a vendor has a token header.

The organization has one source for the whole run, with two endpoints on its own server. One of them is the handler.
"""

from tests.support.vendor_requests import signed_request
from tests.system.chaos.model import TOKEN_HEADER, Source
from tests.system.chaos.operations import endpoints, publishing, redrives, steps
from tests.system.chaos.operations.registry import operation
from tests.system.chaos.responses import NOT_READY, OK, REDIRECTED, REJECTED, RETRY, RETRY_TOO_LATE
from tests.system.chaos.settling import settle
from tests.system.chaos.timeline import Timeline
from tests.system.chaos.violation import expect

_DOMAIN_HEADER = "x-shopify-shop-domain"


@operation(times=1)
def receive_from_vendor(world):
    """Send events to a customer's new source. Forge each one first, and redeliver it with other bytes. Then erase one.

    The first event meets more failures than an application's event survives. Neither the default nor an update of all
    endpoints may pin the endpoints that want only these events.
    """
    customer = world.rng.choice(world.customers)
    source = _create_source(world, customer, "order")
    options = {"consumer": "push", "types": ["order.*"], "inherits_channel": True}
    endpoint = steps.create_endpoint(world, customer, **options)
    handler = steps.create_endpoint(world, customer, source=source, is_handler=True, has_script=True, **options)
    world.update_all([], "--where", f"source={source.name}", "--channel", steps.CHANNELS[0])
    recovering = [each for each in steps.STATUSES if each[-1] != RETRY]  # Vendor retries outlast the test.
    for statuses in ((REJECTED, REDIRECTED, NOT_READY, OK), *world.rng.choices(recovering, k=2)):
        event = _new_event(world, source, statuses)
        steps.accept(world, customer, event)
        _send(world, event, 401, body=b"[]", secret="forged")
        _send(world, event, 200)
        _send(world, event, 200, body=b"{}")
        _find_receipt(world, customer, event)
    steps.erase(world, customer, event)
    for receiver in (endpoint, handler):
        steps.drain(world, receiver)
        steps.remove(world, receiver)


@operation(times=1)
def repeat_an_untrusted_id(world):
    """With its own `id_from`, a source takes only the same content for a redelivery, even after an erasure."""
    customer = world.rng.choice(world.customers)
    source = _create_source(world, customer, "ticket", id_from=f"header:{_DOMAIN_HEADER}")
    first, second = (_new_event(world, source, (OK,)) for _ in range(2))
    first.forwarded = second.forwarded = {_DOMAIN_HEADER: first.id}
    for event in (first, second):
        steps.accept(world, customer, event)
        _send(world, event, 200)
        event.id = first.id
        newest, *_ = world.rows(customer, "receipts", event_id=first.id)
        publishing.remember_receipt(event, newest)
    steps.erase(world, customer, world.rng.choice((first, second)))
    for event in (first, second):
        _send(world, event, 200)
    receipts = list(world.rows(customer, "receipts", event_id=first.id))
    expect("idempotency_holds", len(receipts), 2, f"counting the receipts of {first.id}")


def add_own_source(world):
    """Leave a retry waiting, so that its token has to outlast whatever comes next."""
    source = _create_source(world, world.organization, "shop")
    options = {"consumer": "push", "types": ["shop.*"], "source": source, "is_on_own_server": True}
    for is_handler in (True, False):
        steps.create_endpoint(world, world.organization, is_handler=is_handler, inherits_channel=True, **options)
    post_to_own_source(world, (RETRY_TOO_LATE, OK))


@operation(times=3)
def rotate_source_secret(world):
    """The vendor uses its new secret first. Relay keeps the repeated request once, and the secret retries it."""
    (source,) = world.organization.sources
    earlier = post_to_own_source(world, (RETRY, OK))
    event, secret = _new_event(world, source, (OK,)), world.rng.randbytes(16).hex()
    for _ in range(3):
        _send(world, event, 401, secret=secret)
    rejections = f"sources/{source.id}/rejections"
    # A response does not wait for a slow write.
    world.wait_for_no("unkept requests", lambda: [] if any(world.rows(None, rejections)) else [event])
    expect("rejections_are_kept_once", world.call(None, "GET", rejections)["total"], 1, "listing them")
    steps.accept(world, world.organization, event)
    _set_secret(world, source, secret)
    expect("rejections_are_kept_once", world.call(None, "GET", rejections)["total"], 0, "setting the secret")
    _find_receipt(world, world.organization, event)
    redrives.replay_since(world, _own_handler(world), "all", earlier)


def _set_secret(world, source, secret):
    way = world.deal("source_secret", ("update", "rotate", "apply"))
    world.note(way)
    if way == "apply":  # After a rotation elsewhere, apply sets only a secret that changed in the file.
        world.apply({"sources": {source.name: _source_fields(source)}})
    with source.secret.changing(secret):
        if way == "update":
            world.call(None, "PATCH", f"sources/{source.id}", {"secret": secret})
        elif way == "rotate":
            world.call(None, "POST", f"sources/{source.id}/rotate", {"secret": secret})
        else:
            world.apply({"sources": {source.name: _source_fields(source)}})


@operation(times=1)
def withhold_token(world):
    """Stop forwarding the token for one event. A change affects only later events, even in a replay."""
    (source,) = world.organization.sources
    earlier = post_to_own_source(world, (OK,))
    for forwards_token in (False, True):
        source.forwards_token = forwards_token
        world.call(None, "PATCH", f"sources/{source.id}", {"forward_headers": _forward_headers(source)})
        post_to_own_source(world, (OK,))
    redrives.replay_since(world, _own_handler(world), "all", earlier)


@operation(times=1)
def swap_handlers(world):
    """Make the other endpoint the handler while retries wait. Then erase one event, and recover the rest."""
    organization = world.organization
    erased, _ = (post_to_own_source(world, (RETRY_TOO_LATE, OK)) for _ in range(2))
    for endpoint in organization.endpoints:
        settle(world, endpoint)
        with endpoint.signs_as_vendor.changing(not endpoint.signs_as_vendor.current):
            world.edit(endpoint, sign_as_vendor=endpoint.signs_as_vendor.current)
    endpoints.rotate_secret(world, _own_handler(world), None)
    steps.erase(world, organization, erased)
    for endpoint in organization.endpoints:
        with redrives.recovering(world, [endpoint]) as (body, jobs):
            jobs.append(world.call(None, "POST", "recoveries", body | {"endpoint": endpoint.id}))
    post_to_own_source(world, (RETRY_TOO_LATE, OK))


def remove_own_handlers(world):
    """First replay every event since the start, with the tokens from before all restarts and rotations."""
    redrives.replay_since(world, _own_handler(world), "all", world.organization.events[0])
    for endpoint in world.organization.endpoints:
        steps.drain(world, endpoint)
        steps.remove(world, endpoint)


def post_to_own_source(world, statuses):
    (source,) = world.organization.sources
    event = _new_event(world, source, statuses)
    steps.accept(world, world.organization, event)
    _send(world, event, 200)
    _find_receipt(world, world.organization, event)
    return event


def _own_handler(world):
    return next(endpoint for endpoint in world.organization.endpoints if endpoint.signs_as_vendor.current)


def _create_source(world, customer, prefix, **options):
    source = Source(f"shop{next(world.numbers)}", prefix, Timeline(world.rng.randbytes(16).hex()))
    created = world.call(customer, "POST", "sources", {"name": source.name} | _source_fields(source) | options)
    source.id, source.url = created["id"], created["ingest_url"]
    customer.sources.append(source)
    return source


def _source_fields(source):
    fields = {"provider": "shopify", "type_prefix": source.prefix, "secret": source.secret.current}
    return fields | {"forward_headers": _forward_headers(source)}


def _forward_headers(source):
    return [_DOMAIN_HEADER, TOKEN_HEADER] if source.forwards_token else [_DOMAIN_HEADER]


def _new_event(world, source, statuses):
    topic = world.rng.choice(("created", "paid"))
    event = steps.new_event(world, f"{source.prefix}.{topic}", source=source, statuses=statuses)
    event.forwarded = {_DOMAIN_HEADER: event.private}
    event.token, event.is_token_forwarded = f"vendor-token-{next(world.numbers)}", source.forwards_token
    return event


def _send(world, event, status, *, body=None, secret=None):
    """Send the vendor's request, and expect this status."""
    source, body = event.source, body or event.body
    headers = {"x-shopify-topic": event.type.partition(".")[2], TOKEN_HEADER: event.token, **event.forwarded}
    secret = secret or source.secret.current
    signed = signed_request("shopify", source.url, body, secret=secret, event_id=event.id, headers=headers)
    response = world.send("POST", source.url, headers=signed.headers, content=body)
    expect("vendors_are_verified", response.status_code, status, f"the body {body} with the secret {secret}")


def _find_receipt(world, customer, event):
    receipts = list(world.rows(customer, "receipts", event_id=event.id))
    expect("idempotency_holds", len(receipts), 1, f"counting the receipts of {event.id}")
    publishing.remember_receipt(event, receipts[0])
