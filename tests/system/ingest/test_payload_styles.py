"""Every body, whether or not it is JSON, arrives byte for byte and with a valid signature.

Each signature profile has a receiver that returns 204 only if the signature verifies, and that reports the hash of the
body. A closed receipt and matching hashes therefore prove both.
"""

import hashlib
import json
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from itertools import count
from typing import Any

import pytest

from tests.support.github_payloads import Payload
from tests.support.installation import add_endpoint, api, post
from tests.support.payload_styles import (
    EMPTY,
    STYLES,
    UNUSUAL_BYTES,
    UNUSUAL_JSON,
    UNUSUAL_TEXT,
    WITH_BOM,
    Body,
    restyled,
)
from tests.support.producer import Event, Producer
from tests.support.vendors import (
    DOCUMENTED,
    GITHUB_DOCUMENTED,
    GITHUB_NPM,
    RELAY_DOCUMENTED,
    STANDARD_NPM,
    STANDARD_PYPI,
    STRIPE_NPM,
    STRIPE_PYPI,
    VENDORS,
    Library,
    VendorHook,
    VendorReceivers,
)
from tests.system.conftest import SharedRelay

DEADLINE = 90.0

EACH_PROFILE = (RELAY_DOCUMENTED, STANDARD_NPM, STRIPE_NPM, GITHUB_NPM)
EACH_PROFILE_ALTERNATIVE = (RELAY_DOCUMENTED, STANDARD_PYPI, STRIPE_PYPI, GITHUB_DOCUMENTED)

BATCH_EVENTS = 500
BATCH_BYTES = 8_000_000

_endpoint_counter = count(1)


@dataclass(frozen=True, slots=True)
class Subscription:
    """An endpoint and the vendor receiver that it sends to."""

    library: Library
    hook: VendorHook
    secret: str


def subscribe(
    running: SharedRelay, vendors: VendorReceivers, libraries: Sequence[Library], *event_types: str
) -> list[Subscription]:
    """Create an endpoint for each library, subscribed to these event types."""
    vendors.start(libraries)
    subscribed = []
    for library in libraries:
        name = f"bodies-{next(_endpoint_counter)}"
        hook = vendors.hook(library, name)
        fields: dict[str, Any] = {"name": name, "signature": library.profile, "event_types": list(event_types)}
        secret = add_endpoint(running.gateway, hook.url, **fields)["secret"]
        hook.trust(secret)
        subscribed.append(Subscription(library, hook, secret))
    return subscribed


def assert_delivered_unchanged(events: Sequence[Event], subscribed: Iterable[Subscription]) -> None:
    """Assert that every receiver got every event unchanged, and verified its signature."""
    posted = {(event.key, hashlib.sha256(event.body).hexdigest()) for event in events}
    for each in subscribed:
        seen = each.hook.seen()
        assert [f"{one.headers['relay-event-id']}: {one.why}" for one in seen if one.status != 204] == [], each.library
        assert {(one.headers["relay-event-id"], one.sha256) for one in seen} == posted, each.library


def batches(events: Iterable[Event]) -> Iterator[list[Event]]:
    """Split the events into groups that each fit in one batch."""
    group: list[Event] = []
    for event in events:
        if len(group) == BATCH_EVENTS or sum(len(each.body) for each in [*group, event]) > BATCH_BYTES:
            yield group
            group = []
        group.append(event)
    yield group


def post_batches(running: SharedRelay, events: Sequence[Event]) -> dict[str, str]:
    """Post the events in batches, with whitespace around each payload. Return the receipt ids by event id."""
    receipts = {}
    with api(running.gateway) as client:
        for group in batches(events):
            elements = [
                b'{"type": "%b", "event_id": "%b", "payload":\t %b\r\n}'
                % (str(event.type).encode(), event.key.encode(), event.body)
                for event in group
            ]
            headers = {"content-type": "application/json"}
            response = client.post("/v1/events/batch", content=b"[ %b ]" % b",\n".join(elements), headers=headers)
            assert response.status_code == 202, response.text
            results = response.json()["data"]
            assert [result.get("event_id", result) for result in results] == [event.key for event in group]
            receipts.update({result["event_id"]: result["receipt_id"] for result in results})
    return receipts


def alternating_styles(number: int, offset: int = 0) -> list[str]:
    """Return every second style, alternating from one payload to the next."""
    return [style for index, style in enumerate(STYLES) if (number + index + offset) % 2 == 0]


async def test_every_json_style_arrives_unchanged_and_verifies(
    running: SharedRelay, vendors: VendorReceivers, payloads: list[Payload]
) -> None:
    subscribed = subscribe(running, vendors, EACH_PROFILE, "styles.*")
    events = [
        Event(f"{len(payloads)}-{style}-{number}", restyled(payload.body, style), f"styles.{payload.event}")
        for number, payload in enumerate(payloads)
        for style in alternating_styles(number)
    ]
    assert len({event.body for event in events}) > len(events) * 0.9, "the styles must produce different bodies"

    await Producer([running.gateway.url]).post(events, DEADLINE)
    await running.wait_until_delivered(len(events), DEADLINE)
    assert_delivered_unchanged(events, subscribed)


async def test_payload_with_type_field_arrives_unchanged_and_verifies(
    running: SharedRelay, vendors: VendorReceivers, payloads: list[Payload]
) -> None:
    subscribed = subscribe(running, vendors, EACH_PROFILE, "typed.*")
    styles = list(STYLES)
    events = []
    for number, payload in enumerate(payloads):
        typed = json.dumps({**json.loads(payload.body), "type": f"typed.{payload.event}"}).encode()
        events.append(
            Event(f"typed-{len(payloads)}-{number}", restyled(typed, styles[number % len(styles)]), type=None)
        )

    await Producer([running.gateway.url]).post(events, DEADLINE)
    await running.wait_until_delivered(len(events), DEADLINE)
    assert_delivered_unchanged(events, subscribed)


async def test_batch_payloads_arrive_unchanged_in_every_json_style(
    running: SharedRelay, vendors: VendorReceivers, payloads: list[Payload]
) -> None:
    subscribed = subscribe(running, vendors, EACH_PROFILE_ALTERNATIVE, "batched.*")
    events = [
        Event(
            f"batched-{len(payloads)}-{style}-{number}",
            restyled(payload.body, style).strip(),
            f"batched.{payload.event}",
        )
        for number, payload in enumerate(payloads)
        for style in alternating_styles(number, offset=1)
    ]

    post_batches(running, events)
    await running.wait_until_delivered(len(events), DEADLINE)
    assert_delivered_unchanged(events, subscribed)


async def test_batch_preserves_values_that_reencoding_would_change(
    running: SharedRelay, vendors: VendorReceivers
) -> None:
    largest = UNUSUAL_TEXT["exactly the largest"]
    events = events_for({**UNUSUAL_JSON, "the largest": largest, "the largest again": largest}, "odd.batched")
    subscribed = subscribe(running, vendors, [*DOCUMENTED, *VENDORS], "odd.batched")
    receipts = post_batches(running, events)
    await running.wait_until_delivered(len(events), DEADLINE)
    assert_delivered_unchanged(events, subscribed)
    with api(running.gateway) as client:
        stored = {key: client.get(f"/v1/receipts/{receipt}/payload") for key, receipt in receipts.items()}
    assert {key: response.content for key, response in stored.items()} == {event.key: event.body for event in events}
    assert {response.headers["content-type"] for response in stored.values()} == {"application/json"}


def events_for(bodies: dict[str, Body], event_type: str) -> list[Event]:
    """Return an event for each body."""
    return [
        Event(f"{event_type}-{name}".replace(" ", "-"), body.bytes, event_type, body.content_type)
        for name, body in bodies.items()
    ]


async def test_unusual_text_verifies_with_every_vendor_library(running: SharedRelay, vendors: VendorReceivers) -> None:
    events = events_for({**UNUSUAL_JSON, **UNUSUAL_TEXT}, "odd.text")
    subscribed = subscribe(running, vendors, [*DOCUMENTED, *VENDORS], "odd.text")
    await Producer([running.gateway.url]).post(events, DEADLINE)
    await running.wait_until_delivered(len(events), DEADLINE)
    assert_delivered_unchanged(events, subscribed)


async def test_binary_bodies_verify_and_keep_their_content_type(running: SharedRelay, vendors: VendorReceivers) -> None:
    events = events_for({**UNUSUAL_BYTES, "marked": WITH_BOM, "empty": EMPTY}, "odd.bytes")
    subscribed = subscribe(running, vendors, DOCUMENTED, "odd.bytes")
    producer = Producer([running.gateway.url])
    await producer.post(events, DEADLINE)
    await running.wait_until_delivered(len(events), DEADLINE)
    assert_delivered_unchanged(events, subscribed)

    content_types = {event.key: event.content_type for event in events}
    for each in subscribed:
        seen = {one.headers["relay-event-id"]: one.headers["content-type"] for one in each.hook.seen()}
        assert seen == content_types
    with api(running.gateway) as client:
        for event in events:
            receipt = producer.accepted[event.key].json()["receipt_id"]
            assert client.get(f"/v1/receipts/{receipt}/payload").content == event.body


NEED_UTF8 = set(UNUSUAL_BYTES)
UNSUPPORTED_BODIES = {
    "standard-pypi-standardwebhooks": set(),
    "standard-pypi-svix": set(),
    "stripe-pypi-stripe": NEED_UTF8,
    "standard-npm-standardwebhooks": set(),
    "stripe-npm-stripe": NEED_UTF8 | {"marked"},
    "github-npm-octokit": NEED_UTF8 | {"empty"},
}
"""Bodies that each library rejects despite a valid signature, because it decodes them first.

See docs/guides/verify-webhooks.md.
"""


@pytest.mark.slow
@pytest.mark.parametrize("library", VENDORS, ids=str)
async def test_vendor_libraries_reject_only_the_documented_bodies(
    running: SharedRelay, vendors: VendorReceivers, library: Library
) -> None:
    bodies = {**UNUSUAL_BYTES, "marked": WITH_BOM, "empty": EMPTY}
    documented = next(each for each in DOCUMENTED if each.profile == library.profile)
    event_type = f"limits.{library.registry}-{library.name}"
    (reference,) = subscribe(running, vendors, [documented], event_type)
    events = events_for(bodies, event_type)
    await Producer([running.gateway.url]).post(events, DEADLINE)
    await running.wait_until_delivered(len(events), DEADLINE)

    vendor_hook = vendors.hook(library, event_type)
    vendor_hook.trust(reference.secret)
    headers = {one.headers["relay-event-id"]: one.headers for one in reference.hook.seen()}
    statuses = {
        name: vendor_hook.deliver(headers[event.key], event.body) for name, event in zip(bodies, events, strict=True)
    }
    assert {name for name, status in statuses.items() if status == 401} == UNSUPPORTED_BODIES[str(library)]


RAW_FORMS: dict[str, tuple[dict[str, str], list[bytes]]] = {
    "a newline at the end": ({"content-type": "application/json"}, [b'{"type": "raw.form"}\n']),
    "spaces": ({"content-type": "application/json"}, [b' { "type" : "raw.form" }  ']),
    "a content type in odd case": ({"content-type": "Application/JSON; Charset=UTF-8"}, [b'{"type":"raw.form","n":1}']),
    "chunks": ({"content-type": "application/json"}, [b'{"type": ', b'"raw.', b'form", "n": 1.0}', b"\n"]),
    "a form": ({"content-type": "application/x-www-form-urlencoded", "relay-event-type": "raw.form"}, [b"a=%20&b=+"]),
    "nothing": ({"content-type": "application/json", "relay-event-type": "raw.form"}, [b""]),
}
"""Headers and body chunks that would change if they were parsed and serialized again."""


@pytest.mark.parametrize("chunked", [False, True], ids=["with-length", "chunked"])
async def test_signature_covers_the_raw_request_bytes(
    running: SharedRelay, vendors: VendorReceivers, chunked: bool
) -> None:
    subscribed = subscribe(running, vendors, DOCUMENTED, "raw.form")
    events = []
    with api(running.gateway) as client:
        for name, (headers, chunks) in RAW_FORMS.items():
            event = Event(
                f"raw-{chunked}-{name}".replace(" ", "-"), b"".join(chunks), content_type=headers["content-type"]
            )
            keyed_headers = {**headers, "idempotency-key": event.key}
            response = client.post("/v1/events", content=iter(chunks) if chunked else event.body, headers=keyed_headers)
            assert response.status_code == 202, response.text
            events.append(event)
    await running.wait_until_delivered(len(events), DEADLINE)
    assert_delivered_unchanged(events, subscribed)
    content_types = {event.key: event.content_type for event in events}
    for each in subscribed:
        assert {one.headers["relay-event-id"]: one.headers["content-type"] for one in each.hook.seen()} == content_types


async def test_byte_order_mark_is_rejected_without_a_type_header(running: SharedRelay) -> None:
    response = post(running.gateway, b'\xef\xbb\xbf{"type": "odd.marked"}')
    assert (response.status_code, response.json()["code"]) == (400, "malformed")


async def test_one_byte_over_the_limit_is_rejected(running: SharedRelay) -> None:
    response = post(running.gateway, UNUSUAL_TEXT["exactly the largest"].bytes + b" ", relay_event_type="odd.large")
    assert (response.status_code, response.json()["code"]) == (413, "payload_too_large")
