"""Send and receive CloudEvents through Relay with the official Python SDK, and check trace context propagation."""

from base64 import b64decode
from datetime import UTC, datetime
from typing import Any
from uuid import uuid4

import pytest
from cloudevents.core.bindings import http
from cloudevents.core.bindings.http import HTTPMessage
from cloudevents.core.v1.event import CloudEvent

from relay.domain.delivery.trace_context import parse_traceparent
from relay.extras.testkit.arrivals import Arrival
from tests.support.installation import Service, add_endpoint, api
from tests.support.releases import RELEASES, ReleasedCode
from tests.support.servers.manual_receiver import ManualReceiver
from tests.support.servers.receiver import Receiver
from tests.system.conftest import SharedRelay

DELIVERED_SECONDS = 60.0

TRACE_ID = "4bf92f3577b34da6a3ce929d0e0e4736"
PARENT = f"00-{TRACE_ID}-00f067aa0ba902b7-01"
STATE = "rojo=00f067aa0ba902b7,congo=t61rcWkgMzE"

ATTRIBUTES: dict[str, Any] = {
    "type": "com.example.invoice.paid",
    "source": "https://example.com/a%20b?x=1#y",
    "id": 'Euro "€" 100% 😀',
    "subject": "caf\u00e9 / %41",
    "time": datetime(2026, 1, 31, 12, 0, 0, 123456, tzinfo=UTC),
    "dataschema": "https://example.com/schema.json",
    "myextension": "a, b; c",
}
EVENTS = {
    "json": CloudEvent({**ATTRIBUTES, "datacontenttype": "application/json"}, {"amount": 1.0, "text": "é\u2028"}),
    "text": CloudEvent({**ATTRIBUTES, "datacontenttype": "text/plain; charset=utf-8"}, "Grüße"),
    "bytes": CloudEvent({**ATTRIBUTES, "datacontenttype": "application/octet-stream"}, bytes(range(256))),
    "no content type": CloudEvent(dict(ATTRIBUTES), {"env": "prod"}),
    "required attributes only": CloudEvent(
        {"type": "a", "source": "/a", "id": "1", "datacontenttype": "application/json"}, {}
    ),
}
EMITTERS = {"binary": http.to_binary_event, "structured": http.to_structured_event}


def post(service: Service, message: HTTPMessage, **headers: str) -> dict[str, Any]:
    with api(service) as client:
        reply = client.post("/v1/events", content=message.body, headers={**message.headers, **headers})
    assert reply.status_code == 202, reply.text
    accepted: dict[str, Any] = reply.json()
    return accepted


def new_message() -> HTTPMessage:
    """Return an event with a new id, because Relay treats a repeated id as a retry."""
    event = EVENTS["json"]
    return http.to_binary_event(CloudEvent({**event.get_attributes(), "id": str(uuid4())}, event.get_data()))


def parse_delivery(arrival: Arrival) -> CloudEvent:
    """Parse a delivery with the SDK, in the mode that its content type indicates."""
    assert arrival.body is not None
    message = HTTPMessage(dict(arrival.headers), arrival.body)
    is_structured = (arrival.header("content-type") or "").startswith("application/cloudevents")
    parsed = (http.from_structured_event if is_structured else http.from_binary_event)(message)
    assert isinstance(parsed, CloudEvent)
    return parsed


async def test_sdk_events_round_trip_in_both_modes(running: SharedRelay, receiver: Receiver) -> None:
    gateway = running.gateway
    add_endpoint(gateway, receiver.url())
    sent: dict[str, tuple[CloudEvent, HTTPMessage]] = {}
    for number, (event, emit) in enumerate((event, emit) for event in EVENTS.values() for emit in EMITTERS.values()):
        # Reusing a source and id in the other mode would be an idempotency conflict.
        attributes = {**event.get_attributes(), "id": f"{event.get_id()} {number}"}
        distinct = CloudEvent(attributes, event.get_data())
        message = emit(distinct)
        accepted = post(gateway, message)
        assert accepted["event_id"] == distinct.get_id()
        sent[accepted["receipt_id"]] = (distinct, message)
        again = post(gateway, message)
        assert again == accepted

    await running.wait_until_delivered(len(sent), DELIVERED_SECONDS)
    arrived = receiver.received()
    assert len(arrived) == len(sent)
    for arrival in arrived:
        event, message = sent[arrival.header("relay-receipt-id") or ""]
        assert arrival.body == message.body
        assert arrival.header("relay-event-type") == event.get_type()
        parsed = parse_delivery(arrival)
        assert parsed.get_attributes() == event.get_attributes()
        assert parsed.get_data() == event.get_data()
        ce_headers = {name: value for name, value in arrival.headers if name.startswith("ce-")}
        assert ce_headers == {name: value for name, value in message.headers.items() if name.startswith("ce-")}


def as_read(message):
    event = http.from_http_event(message)
    return event.get_attributes(), event.get_data()


def pulled_message(pulled):
    content_type = {"content-type": pulled["content_type"]} if pulled["content_type"] else {}
    return HTTPMessage(pulled["headers"] | content_type, b64decode(pulled["payload_base64"]))


@pytest.mark.parametrize("route", ["events", "ingest URL"])
async def test_sdk_reads_the_same_event_by_push_and_by_pull(installation, receiver, route):
    sent = {}
    for event in EVENTS.values():
        for emit in EMITTERS.values():
            event_id = str(uuid4())
            sent[event_id] = emit(CloudEvent({**event.get_attributes(), "id": event_id}, event.get_data()))
    installation.create_key()
    gateway, _ = installation.gateway(), installation.dispatcher()
    types = {"event_types": ["token.*"]} if route == "ingest URL" else {}
    with api(gateway) as client:
        url = "/v1/events"
        if route == "ingest URL":
            source = {"name": "shop", "provider": "token", "forward_to": receiver.url("/ok/handler")}
            url = client.post("/v1/sources", json=source).raise_for_status().json()["ingest_url"]
        add_endpoint(gateway, receiver.url(), **types)
        endpoint = client.post("/v1/endpoints", json={"transport": "pull", "name": "pull", **types}).json()["id"]
        for message in sent.values():
            client.post(url, content=message.body, headers=message.headers).raise_for_status()
        pulled = client.post(f"/v1/endpoints/{endpoint}/receive", json={"max": len(sent)}).json()["data"]

    copies = 1 if route == "events" else 2  # The source's handler gets one too.
    arrivals = receiver.wait_for(copies * len(sent), DELIVERED_SECONDS)
    assert len(pulled) == len(sent)
    for message in (*(HTTPMessage(dict(each.headers), each.body) for each in arrivals), *map(pulled_message, pulled)):
        attributes, data = as_read(message)
        assert (attributes, data) == as_read(sent[attributes["id"]])
        assert "relay-no-content-type" not in message.headers


async def test_only_a_cloudevent_with_its_own_body_has_no_content_type(running, receiver):
    script = {"code": "function handler(webhook) { webhook.payload = {a: 1}; return webhook }", "enabled": True}
    add_endpoint(running.gateway, receiver.url(), event_types=["plain"])
    add_endpoint(running.gateway, receiver.url(), event_types=["script"], transformation=script)
    add_endpoint(running.gateway, receiver.url(), event_types=["custom"], headers={"Content-Type": "text/plain"})
    post(running.gateway, HTTPMessage({"relay-event-type": "plain"}, b"{}"))
    for event_type in ("script", "custom"):
        post(running.gateway, http.to_binary_event(CloudEvent({"type": event_type, "source": "/a"}, {})))

    arrivals = receiver.wait_for(3, DELIVERED_SECONDS)
    assert {each.header("relay-event-type"): each.header("content-type") for each in arrivals} == {
        "plain": "application/octet-stream",
        "script": "application/json",
        "custom": "text/plain",
    }


async def test_0_14_sends_the_default_content_type_and_not_the_mark(installation, receiver, tmp_path_factory):
    gateway = installation.gateway()
    release = next(each for each in RELEASES if each.version == "0.14.0")
    with ReleasedCode(release, tmp_path_factory.mktemp("released")).running_in(installation):
        old_gateway, _ = installation.gateway(), installation.dispatcher()
    add_endpoint(gateway, receiver.url())
    with api(gateway) as client:
        endpoint = client.post("/v1/endpoints", json={"transport": "pull", "name": "pull"}).json()["id"]
    for service in (gateway, old_gateway):
        post(service, http.to_binary_event(CloudEvent({"type": "a", "source": "/a"}, {"env": "prod"})))
    marked = await installation.fetch("select from journal where forwarded::text like '%relay-no-content-type%'")
    assert len(marked) == 1

    first, second = receiver.wait_for(2, DELIVERED_SECONDS)
    assert dict(first.headers).keys() == dict(second.headers).keys()
    assert first.header("content-type") == second.header("content-type") == "application/octet-stream"
    with api(old_gateway) as client:
        pulled = client.post(f"/v1/endpoints/{endpoint}/receive", json={"max": 2}).json()["data"]
    assert [(each["content_type"], each["headers"]) for each in pulled] == [("application/octet-stream", {})] * 2


async def test_each_attempt_passes_the_trace_on_without_a_collector(running: SharedRelay) -> None:
    async with ManualReceiver() as receiver:
        gateway = running.gateway
        add_endpoint(gateway, receiver.url)
        post(gateway, new_message(), traceparent=PARENT, tracestate=STATE)
        first = await receiver.next_request(DELIVERED_SECONDS)
        first.respond(500)
        second = await receiver.next_request(DELIVERED_SECONDS)
        second.respond(200)
        await running.wait_until_delivered(1, DELIVERED_SECONDS)

    assert [request.headers["traceparent"] for request in (first, second)] == [PARENT] * 2
    assert [request.headers["tracestate"] for request in (first, second)] == [STATE] * 2


async def test_batch_events_continue_the_request_trace(running: SharedRelay, receiver: Receiver) -> None:
    gateway = running.gateway
    add_endpoint(gateway, receiver.url())
    payloads = [b'{ "n":1.0 }', b'"\\ud800"', b"[1e400]"]
    elements = b",".join(b'{"type":"a","event_id":"e%d","payload":%b}' % each for each in enumerate(payloads))
    headers = {"content-type": "application/json", "traceparent": PARENT, "tracestate": STATE}
    with api(gateway) as client:
        reply = client.post("/v1/events/batch", content=b"[%b]" % elements, headers=headers)
    assert reply.status_code == 202

    await running.wait_until_delivered(3, DELIVERED_SECONDS)
    arrived = sorted(receiver.received(), key=lambda arrival: arrival.header("relay-event-id") or "")
    assert [arrival.body for arrival in arrived] == payloads
    assert {arrival.header("content-type") for arrival in arrived} == {"application/json"}
    assert {arrival.header("traceparent") for arrival in arrived} == {PARENT}
    assert {arrival.header("tracestate") for arrival in arrived} == {STATE}


@pytest.mark.parametrize("traceparent", ["00-0-0-00", f"00-{'0' * 32}-00f067aa0ba902b7-01", "ff" + PARENT[2:]])
async def test_invalid_traceparent_starts_a_new_trace(
    running: SharedRelay, receiver: Receiver, traceparent: str
) -> None:
    gateway = running.gateway
    add_endpoint(gateway, receiver.url())
    post(gateway, new_message(), traceparent=traceparent, tracestate=STATE)
    await running.wait_until_delivered(1, DELIVERED_SECONDS)
    (arrival,) = receiver.received()
    parent = parse_traceparent(arrival.header("traceparent") or "")
    assert parent is not None
    assert parent.trace_id not in ("0" * 32, TRACE_ID)
    assert arrival.header("tracestate") is None
